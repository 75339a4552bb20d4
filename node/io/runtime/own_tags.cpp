#include "node/io/runtime/own_tags.h"

#include "node/io/runtime/tags_file.h"
#include "pki/files/file.h"

namespace quorumor {
namespace {

constexpr std::size_t kTagsFileMax = 64 * 1024;

Fallible<void> check_size(const Tags& tags) {
  if (encode_tags(tags)) return success();
  return misuse("the tags are too long: all keys and values together have " + std::to_string(limits::kMetadata) +
                " bytes at most, with 3 for each tag");
}

}  // namespace

Fallible<void> check_tag(std::string_view key, std::string_view value) {
  if (!is_tag_key(key)) {
    return misuse("'" + std::string(key) +
                  "' cannot be a tag's key; use 1 to 64 letters, digits, '_', '-', '.' and ':'");
  }
  if (!is_tag_value(value))
    return misuse("tag " + std::string(key) + ": the value must be one line of text without tabs");
  return success();
}

Fallible<void> check_tags(const Tags& tags) {
  for (const auto& [key, value] : tags) {
    BOOST_OUTCOME_TRYV(check_tag(key, value));
  }
  return check_size(tags);
}

Tags OwnTags::merged(const Tags& configured, const TagChanges& changes) {
  Tags out = configured;
  for (const auto& [key, value] : changes) {
    if (value) {
      out[key] = *value;
    } else {
      out.erase(key);
    }
  }
  return out;
}

Fallible<OwnTags> OwnTags::load(const std::filesystem::path& directory, const Tags& configured) {
  OwnTags out(directory / "tags");
  BOOST_OUTCOME_TRY(const auto bytes, read_file(out.file_, kTagsFileMax, Privacy::secret));
  auto changes = decode_tag_changes(bytes ? as_text(*bytes) : std::string_view{});
  if (!changes) return fail(out.file_.string() + " is damaged; remove it to go on with the tags of the configuration");
  out.changes_ = std::move(*changes);
  BOOST_OUTCOME_TRYV(check_tags(configured));
  for (const auto& [key, value] : configured) {
    Tags more = out.configured_;
    more[key] = value;
    if (check_size(merged(more, out.changes_))) {
      out.configured_ = std::move(more);
    } else {
      out.left_out_ += (out.left_out_.empty() ? "" : ", ") + key;
    }
  }
  return out;
}

std::string OwnTags::problem() const {
  if (left_out_.empty()) return {};
  return "of the configured tags, " + left_out_ + " are left out: with those that commands have set (" +
         file_.string() + ") they have more than " + std::to_string(limits::kMetadata) +
         " bytes; delete some by `quorumor tags --delete KEY --dir " + shell_word(file_.parent_path()) +
         "`, then restart";
}

Fallible<void> OwnTags::change(const TagChanges& changes) {
  TagChanges all = changes_;
  for (const auto& [key, value] : changes) {
    BOOST_OUTCOME_TRYV(check_tag(key, value.value_or("")));
    all[key] = value;
    if (!value && configured_.count(key) == 0) all.erase(key);  // nothing to hide: the file stays small
  }
  BOOST_OUTCOME_TRYV(check_size(merged(configured_, all)));
  changes_ = std::move(all);
  return success();
}

Fallible<void> OwnTags::store() const {
  return write_file_atomically(file_, as_bytes(encode_tag_changes(changes_)), Privacy::secret);
}

Fallible<void> OwnTags::configure(Tags configured) {
  BOOST_OUTCOME_TRYV(check_tags(configured));
  BOOST_OUTCOME_TRYV(check_size(merged(configured, changes_)));
  configured_ = std::move(configured);
  return success();
}

}  // namespace quorumor
