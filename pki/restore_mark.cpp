#include "pki/restore_mark.h"

#include "base/text.h"
#include "pki/authority_key.h"
#include "pki/files/file.h"

#include <algorithm>
#include <array>

namespace quorumor {
namespace {

constexpr const char* kRestoreMarkFile = "restored";
constexpr std::size_t kRestoreMarkBytesMax = 64;
constexpr std::chrono::hours kExportBeforeRestoreMax{24};

}  // namespace

WallTime RestoreMark::oldest_export() const noexcept {
  return std::max<WallTime>(backed_up, restored - kExportBeforeRestoreMax);
}

std::optional<RestoreMark> mark_after_learning(RestoreMark mark, const NodeEvidence& node) {
  if (!node.exported_at || *node.exported_at < mark.oldest_export()) return mark;
  if (node.known_until > mark.restored) return std::nullopt;
  mark.known_until = std::max({mark.known_until.value_or(wall_from_seconds(1)), mark.backed_up, node.known_until});
  return mark;
}

Fallible<std::optional<RestoreMark>> read_restore_mark(const std::filesystem::path& folder) {
  const std::filesystem::path file = folder / kRestoreMarkFile;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kRestoreMarkBytesMax, Privacy::secret));
  if (!bytes) return std::optional<RestoreMark>();
  std::string_view rest = as_text(*bytes);
  std::array<WallTime, 3> times{};
  for (WallTime& time : times) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
    const auto seconds = parse_unsigned<std::uint64_t>(word);
    if (!seconds || std::cmp_greater(*seconds, unix_seconds(kRecordTimeMax))) {
      return needs_restore(file.string() + " is damaged");
    }
    time = wall_from_seconds(static_cast<std::int64_t>(*seconds));
  }
  RestoreMark out{times[0], times[1]};
  if (times[2] != WallTime{}) out.known_until = times[2];
  return std::optional(out);
}

Fallible<void> write_restore_mark(const std::filesystem::path& folder, const std::optional<RestoreMark>& mark) {
  const std::filesystem::path file = folder / kRestoreMarkFile;
  if (mark) {
    const auto word = [](WallTime time) {
      return std::to_string(unix_seconds(std::clamp(time, WallTime{}, kRecordTimeMax)));
    };
    const std::string text =
        word(mark->backed_up) + " " + word(mark->restored) + " " + word(mark->known_until.value_or(WallTime{}));
    return write_file_atomically(file, as_bytes(text), Privacy::secret);
  }
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail("cannot remove " + file.string() + ": " + error.message());
  return success();
}

}  // namespace quorumor
