#include "cli/render/template.h"

#include "base/suggest.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "base/utf8.h"

#include <kainjow/mustache.hpp>

#include <algorithm>
#include <string_view>
#include <utility>

namespace quorumor::render {
namespace {

namespace mustache = kainjow::mustache;
using Component = mustache::component<std::string>;

constexpr std::size_t kDepthMax = 16;

enum class Kind { list, option, member_text, member_flag };

struct Name {
  std::string_view text;  // if it ends in a dot, a key follows
  Kind kind;
};

constexpr Name kNames[] = {{"members", Kind::list},          {"leader", Kind::list},
                           {"service", Kind::option},        {"port", Kind::option},
                           {"domain", Kind::option},         {"name", Kind::member_text},
                           {"id", Kind::member_text},        {"host", Kind::member_text},
                           {"address", Kind::member_text},   {"target", Kind::member_text},
                           {"zone", Kind::member_text},      {"tags.", Kind::member_text},
                           {"state.", Kind::member_text},    {"checks.", Kind::member_flag},
                           {"roles.", Kind::member_flag},    {"usable", Kind::member_flag},
                           {"is_leader", Kind::member_flag}, {"last", Kind::member_flag}};

std::optional<Kind> kind_of(std::string_view name) {
  for (const Name& known : kNames) {
    const bool has_key = name.starts_with(known.text) && name != known.text && name.find(' ') == std::string_view::npos;
    if (known.text.ends_with('.') ? has_key : name == known.text) return known.kind;
  }
  return std::nullopt;
}

std::string unknown_name(const std::string& name) {
  constexpr std::size_t kShownMax = 64;
  std::vector<std::string> words;
  for (const Name& known : kNames) words.push_back(std::string(known.text) + (known.text.ends_with('.') ? "KEY" : ""));
  const std::string shown(utf8_start(name, kShownMax));
  const auto near = suggest(shown, words);
  return "there is no value '" + shown + "'; " + (near ? "did you mean '" + *near + "'?" : "use " + comma_list(words));
}

// Returns the library's error, or nothing.
std::string parse_tree(const std::string& source, Component& root) {
  mustache::context<std::string> context;
  mustache::context_internal<std::string> state(context);
  std::string error;
  const mustache::parser<std::string> parser(source, state, root, error);
  return error;
}

// Prints a checked parse tree. The library's own printer keeps the lines of comments, and cannot look ahead for `last`.
class Expansion {
 public:
  Expansion(const Values& options, const Entries& members) : options_(options), members_(members) {}

  std::string text_of(const Component& parent, const Entry* member = nullptr, bool is_last = false) && {
    add(parent, member, is_last);
    end_line("");
    return std::move(text_);
  }

 private:
  void add(const Component& parent, const Entry* member, bool is_last) {
    for (const Component& part : parent.children) {
      const std::string& name = part.tag.name;
      const Values& values = member != nullptr && member->values.contains(name) ? member->values : options_;
      if (part.is_newline()) {
        end_line(part.text);
      } else if (part.is_text()) {
        line_ += part.text;
      } else if (part.tag.type == mustache::tag_type::variable) {
        if (values.contains(name)) line_ += values.at(name);
      } else if (!part.tag.is_section_begin()) {
        has_tag_ = true;
      } else if (kind_of(name) == Kind::list) {
        add_list(part);
      } else {
        add_section(part, name == "last" ? is_last : values.contains(name), member, is_last);
      }
    }
  }

  void add_section(const Component& section, bool is_true, const Entry* member, bool is_last) {
    const bool is_entered = is_true == (section.tag.type == mustache::tag_type::section_begin);
    if (!is_entered && section.tag.section_text->find('\n') == std::string::npos) return;
    has_tag_ = true;
    if (is_entered) add(section, member, is_last);
    has_tag_ = true;
  }

  void add_list(const Component& section) {
    const bool is_leader = section.tag.name == "leader";
    Entries listed = members_;
    if (is_leader) std::erase_if(listed, [](const Entry* entry) { return !entry->values.contains("is_leader"); });
    if (listed.empty() || section.tag.type != mustache::tag_type::section_begin) {
      return add_section(section, !listed.empty(), nullptr, false);
    }
    const auto last = std::find_if(listed.rbegin(), listed.rend(), [&](const Entry* entry) {
      return !trim(Expansion(options_, members_).text_of(section, entry, true)).empty();
    });
    for (const Entry* const entry : listed) {
      add_section(section, true, entry, !is_leader && entry == (last != listed.rend() ? *last : listed.back()));
    }
  }

  void end_line(const std::string& end) {
    if (!std::exchange(has_tag_, false) || line_.find_first_not_of(" \t") != std::string::npos) text_ += line_ + end;
    line_.clear();
  }

  const Values& options_;
  const Entries& members_;
  std::string text_, line_;
  bool has_tag_ = false;  // in this line, apart from values
};

std::string with_unix_line_ends(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i, 2) != "\r\n") out += text[i];
  }
  return out;
}

}  // namespace

// Walks the library's parse tree, and fills in the template's fields.
class Template::Checker {
 public:
  Checker(Template& out, std::string origin) : out_(out), origin_(std::move(origin)) {}

  Fallible<void> run() {
    Component root;
    const std::string error = parse_tree(out_.source_, root);
    if (error.empty()) return check_children(root);
    constexpr std::string_view kAt = " at ";  // each message ends with an offset
    const std::size_t at = std::min(error.rfind(kAt), error.size());
    const auto offset = parse_unsigned<std::size_t>(error.substr(std::min(at + kAt.size(), error.size())));
    return problem(offset.value_or(0), error.substr(0, at) + "; write {{NAME}}, or {{#NAME}} and later {{/NAME}}");
  }

 private:
  Failure problem(std::size_t offset, const std::string& what) const {
    const auto line = std::ranges::count(std::string_view(out_.source_).substr(0, offset), '\n') + 1;
    return misuse(origin_ + ":" + std::to_string(line) + ": " + what);
  }

  bool is_in_member() const {
    return std::ranges::any_of(inside_,
                               [](const Section& s) { return !s.is_inverted && kind_of(s.name) == Kind::list; });
  }

  Fallible<void> check_children(const Component& parent) {
    using enum mustache::tag_type;
    for (const Component& child : parent.children) {
      const mustache::tag_type type = child.tag.type;
      if (type == unescaped_variable || type == partial) {
        return problem(child.position, "every value is escaped, and there are no partials; write {{NAME}}");
      }
      if (type == comment) {
        BOOST_OUTCOME_TRYV(read_comment(child));
      } else if (type == variable || child.tag.is_section_begin()) {
        BOOST_OUTCOME_TRYV(check_tag(child));
      }
    }
    return success();
  }

  Fallible<void> read_comment(const Component& comment) {
    constexpr std::string_view kFormat = "format:";
    const std::string text = word_from(comment.tag.name);
    if (!text.starts_with(kFormat)) return success();
    if (trim(std::string_view(text).substr(kFormat.size())) != "json") {
      return problem(comment.position, "write {{! format: json }}, or no format for a file of plain words");
    }
    out_.format_ = Format::json;
    return success();
  }

  Fallible<void> check_tag(const Component& part) {
    const std::string& name = part.tag.name;
    const auto kind = kind_of(name);
    if (!kind) return problem(part.position, unknown_name(name));
    const bool is_of_member = kind == Kind::member_text || kind == Kind::member_flag;
    if (is_of_member && !is_in_member()) {
      return problem(part.position, "'" + name + "' belongs to a member; put it inside {{#members}} or {{#leader}}");
    }
    if (kind == Kind::list && is_in_member()) {
      return problem(part.position, "'" + name + "' is inside a member's section; move it out, or use is_leader");
    }
    out_.names_.insert(name);
    if (!part.tag.is_section_begin()) {
      if (kind == Kind::member_text) out_.printed_.push_back({name, inside_});
      if (kind == Kind::member_text || kind == Kind::option) return success();
      return problem(part.position, "'" + name + "' has no text; write {{#" + name + "}}...{{/" + name + "}}");
    }
    if (inside_.size() == kDepthMax)
      return problem(part.position, "sections are nested too deeply; use 16 levels at most");
    inside_.push_back({name, part.tag.type == mustache::tag_type::section_begin_inverted});
    BOOST_OUTCOME_TRYV(check_children(part));
    inside_.pop_back();
    return success();
  }

  Template& out_;
  std::string origin_;
  std::vector<Section> inside_;
};

Fallible<Template> Template::parse(std::string_view source, const std::string& origin) {
  Template out;
  if (source.size() > kSizeMax) return misuse(origin + " is too large; a template has 32 KiB at most");
  const std::optional<std::string> saved = saved_text(source);
  out.source_ = with_unix_line_ends(saved.value_or(""));
  if (!saved || !is_printable_utf8(out.source_)) return misuse(origin + " is not plain text; save it as UTF-8");
  BOOST_OUTCOME_TRYV(Checker(out, origin).run());
  if (!out.names_.contains("members") && !out.names_.contains("leader")) {
    return misuse(origin + " is no template, because it lists no member; add {{#members}}...{{/members}}");
  }
  return out;
}

std::optional<std::string> Template::missing_in(const Values& member) const {
  const auto is_entered = [&member](const Section& section) {
    if (section.name == "leader") return section.is_inverted || member.contains("is_leader");
    const bool is_own = kind_of(section.name) != Kind::list && kind_of(section.name) != Kind::option;
    return !is_own || section.name == "last" || member.contains(section.name) != section.is_inverted;
  };
  for (const Printed& value : printed_) {
    if (!member.contains(value.name) && std::ranges::all_of(value.inside, is_entered)) return value.name;
  }
  return std::nullopt;
}

std::string Template::expand(const Values& options, const Entries& members) const {
  Component root;
  parse_tree(source_, root);
  return Expansion(options, members).text_of(root);
}

}  // namespace quorumor::render
