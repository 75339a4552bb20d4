// This node's own tags: those of its configuration, under the changes that commands have made. NODEDIR/tags keeps only
// the changes, so a restart or a reload does not undo them, and later edits of the configuration still take effect.
//
//   NODEDIR/tags   text; a line for each change: "set KEY VALUE" or "delete KEY"
#pragma once

#include "base/failure.h"
#include "wire/tags.h"

#include <filesystem>

namespace quorumor {

using TagChanges = std::map<std::string, std::optional<std::string>>;  // empty: deleted

// A usage failure that names the tag.
Fallible<void> check_tag(std::string_view key, std::string_view value);
Fallible<void> check_tags(const Tags& tags);  // each, and their size

class OwnTags {
 public:
  // Reads the changes. On error: one line that says what to do. Tags that commands have set never keep a node from
  // starting: configured ones that no longer fit beside them are left out, and `problem` says so.
  static Fallible<OwnTags> load(const std::filesystem::path& directory, const Tags& configured);
  std::string problem() const;  // for the operator; empty: none

  Tags in_force() const { return merged(configured_, changes_); }
  // These two change this object only. On error nothing has changed.
  Fallible<void> change(const TagChanges& changes);
  Fallible<void> configure(Tags configured);
  Fallible<void> store() const;  // writes the changes; blocks (see tag_writer.h)
  ByteVector metadata() const { return encode_tags(in_force()).value_or(ByteVector{}); }

 private:
  explicit OwnTags(std::filesystem::path file) : file_(std::move(file)) {}
  static Tags merged(const Tags& configured, const TagChanges& changes);

  std::filesystem::path file_;
  Tags configured_;
  TagChanges changes_;
  std::string left_out_;  // keys
};

}  // namespace quorumor
