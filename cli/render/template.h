// A Mustache template, checked when it is read.
//
//  * Every name in it must exist. Unescaped tags and partials are refused: a partial would run a value as a template.
//  * Names are flat: `tags.name` is one key. A member's keys differ from those outside it, and lists of members do not
//    nest, so no tag can shadow a field, and no member inherits another's value.
//  * A blank line vanishes if it has a comment, a change of delimiters or a section's tag.
//  * `last` marks the last member for which its list prints more than blanks, so a condition can filter a list.
//  * The template declares the output's format, which decides how members' text is escaped (escape.h).
#pragma once

#include "base/failure.h"
#include "cli/render/escape.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor::render {

// By name. A flag is present, with an empty text, if it is true.
using Values = std::map<std::string, std::string>;

struct Entry {
  std::string member;  // its name, for messages
  Values values;       // escaped
};
using Entries = std::vector<const Entry*>;

class Template {
 public:
  static constexpr std::size_t kSizeMax = 32 * 1024;

  // `origin` names the text in errors.
  static Fallible<Template> parse(std::string_view source, const std::string& origin);

  Format format() const noexcept { return format_; }
  const std::set<std::string>& names() const noexcept { return names_; }
  // A value that the template would print for this member, and that the member lacks.
  std::optional<std::string> missing_in(const Values& member) const;
  std::string expand(const Values& options, const Entries& members) const;

 private:
  struct Section {
    std::string name;
    bool is_inverted = false;
  };
  struct Printed {
    std::string name;
    std::vector<Section> inside;
  };
  class Checker;

  std::string source_;
  Format format_ = Format::word;
  std::set<std::string> names_;
  std::vector<Printed> printed_;  // of members
};

}  // namespace quorumor::render
