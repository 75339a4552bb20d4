// Tests a new content, puts it in place, and runs --exec.
//
// A value can be one harmless word and still be wrong for its reader, as in `weight=abc`. So if the test fails, a
// bisection looks for the members that cause it, and the file follows the others. If more than half of the members
// fail, the fault is rather in the template or the test, and the old file stays.
//
// The bisection never blames an entry that is unchanged since the last good file. So a member cannot push out another
// by copying a value that must be unique. If the unchanged entries fail by themselves, the old file stays.
#pragma once

#include "cli/render/output_file.h"
#include "cli/render/template.h"

#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace quorumor::render {

struct Commands {
  std::string test, exec;  // empty: none
};

struct Published {
  bool has_changed = false;
  std::size_t members = 0;
  std::vector<std::pair<std::string, std::string>> rejected;  // member and reason
};

// Fails if `members` is less than the value of --min.
Fallible<void> check_minimum(std::size_t members, std::size_t min);

class Publisher {
 public:
  // Each one costs several runs of the test.
  static constexpr std::size_t kRejectedMax = 32;

  // Requires: `form` outlives this object.
  Publisher(const Template& form, Values options, OutputFile file, Commands commands, std::size_t members_min)
      : form_(form),
        options_(std::move(options)),
        file_(std::move(file)),
        commands_(std::move(commands)),
        members_min_(members_min) {}

  const OutputFile& file() const noexcept { return file_; }
  std::string content(const Entries& members) const { return form_.expand(options_, members); }
  // On error the old file stays.
  Fallible<Published> publish(const Entries& members);
  // Runs --exec if it has not succeeded since the last change.
  Fallible<void> finish() const;

 private:
  struct Search;
  // The reason why the content is wrong; empty if it passes.
  Fallible<std::string> test(const Entries& members) const;
  Fallible<void> admit(std::span<const Entry* const> members, Search& search) const;
  Fallible<Published> replace(const Entries& members);
  void remember(const Entries& members);

  const Template& form_;
  Values options_;
  OutputFile file_;
  Commands commands_;
  std::size_t members_min_;
  std::set<std::pair<std::string, Values>> good_;  // the file's entries; empty before the first `publish`
};

}  // namespace quorumor::render
