#include "pki/times.h"

#include "base/text.h"
#include "base/typed_text.h"

#include <algorithm>

namespace quorumor {
namespace {

using std::chrono::day;
using std::chrono::month;
using std::chrono::sys_days;
using std::chrono::year;
using std::chrono::year_month_day;

// Reads a time from left to right. A missing number spoils the whole reading.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) noexcept : rest_(text) {}

  bool skip(std::string_view word) noexcept {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  void skip_blanks() noexcept { rest_ = trim_front(rest_); }
  std::size_t digits() const noexcept { return std::min(rest_.find_first_not_of("0123456789"), rest_.size()); }
  void skip_digits() noexcept { rest_.remove_prefix(digits()); }
  // A number of `least` to `most` digits, up to `greatest`.
  int number(std::size_t least, std::size_t most, int greatest) noexcept {
    const std::size_t size = std::min(digits(), most);
    const int out = parse_unsigned<std::uint16_t>(rest_.substr(0, size)).value_or(0);
    require(size >= least && out <= greatest);
    rest_.remove_prefix(size);
    return out;
  }
  void require(bool condition) noexcept { is_good_ = is_good_ && condition; }
  bool is_at_end() const noexcept { return rest_.empty(); }
  bool is_good() const noexcept { return is_good_; }

 private:
  std::string_view rest_;
  bool is_good_ = true;
};

// The seconds from 1970 to the start of the day.
std::int64_t read_date(TimeReader& r) {
  const bool is_compact = r.digits() == 8;
  const int y = r.number(4, 4, 9999);
  const std::string_view separator = is_compact ? "" : r.skip("/") ? "/" : r.skip(".") ? "." : "-";
  r.require(separator != "-" || r.skip(separator));
  const auto m = static_cast<unsigned>(r.number(1, 2, 12));
  r.require(r.skip(separator));
  const year_month_day date{year{y}, month{m}, day{static_cast<unsigned>(r.number(1, 2, 31))}};
  r.require(date.ok() && r.digits() == 0);
  return r.is_good() ? std::int64_t{sys_days{date}.time_since_epoch().count()} * 86'400 : 0;
}

// The seconds from the start of the day in UTC. Fractions of a second are dropped.
int read_time_of_day(TimeReader& r) {
  int seconds = r.number(1, 2, 23) * 3600;
  r.require(r.skip(":"));
  seconds += r.number(2, 2, 59) * 60;
  if (r.skip(":")) {
    seconds += r.number(2, 2, 59);
    if (r.skip(".") || r.skip(",")) r.skip_digits();
  }
  r.skip_blanks();
  if (r.skip("z") || r.skip("utc") || r.skip("gmt")) return seconds;
  const int sign = r.skip("+") ? 1 : r.skip("-") ? -1 : 0;
  if (sign == 0) return seconds;
  int offset = r.number(2, 2, 23) * 3600;
  if (r.skip(":") || !r.is_at_end()) offset += r.number(2, 2, 59) * 60;
  return seconds - sign * offset;
}

std::optional<std::int64_t> seconds_of_date(std::string_view text) {
  const std::string lower = word_from(text);
  TimeReader r(lower);
  std::int64_t seconds = read_date(r);
  if (r.is_at_end()) {
    seconds += 86'399;
  } else {
    if (!r.skip("t")) r.skip_blanks();
    seconds += read_time_of_day(r);
  }
  return r.is_good() && r.is_at_end() ? std::optional(seconds) : std::nullopt;
}

}  // namespace

WallTime wall_now() {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return wall_from_millis(std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count());
}

std::optional<WallTime> parse_rfc3339(std::string_view text) {
  const auto time = parse_time(text);
  return time && to_text(*time) == text ? time : std::nullopt;
}

std::optional<WallTime> parse_time(std::string_view text) {
  text = trim(text);
  std::optional<std::int64_t> seconds = seconds_of_date(text);
  // Eight digits are a date: as Unix seconds they would end in 1973.
  if (const auto number = parse_unsigned<std::uint64_t>(text); number && text.size() != 8) {
    seconds = static_cast<std::int64_t>(std::min(*number, std::uint64_t{kLatestSecond} + 1));
  }
  if (!seconds || *seconds < 0 || *seconds > kLatestSecond) return std::nullopt;
  return wall_from_seconds(*seconds);
}

std::string time_problem(std::string_view text) {
  text = trim(text);
  const std::size_t separator = text.find_first_not_of("0123456789");
  const bool is_year_last = (separator == 1 || separator == 2) && text.find_first_of("/.-") == separator;
  if (is_year_last) return "does not begin with the year, so day and month could be swapped; write 2026-12-31";
  return "is not a time from 1970 to 9999; write 2026-12-31, 2026-12-31T23:59:59Z or seconds since 1970";
}

}  // namespace quorumor
