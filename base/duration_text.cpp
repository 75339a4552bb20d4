#include "base/duration_text.h"

#include <cstdio>

#include <charconv>

namespace quorumor {
namespace {

constexpr std::size_t kDigitsMax = 9;  // so that the count itself cannot overflow

struct Unit {
  std::string_view name;
  Duration size;
};
constexpr Unit kUnits[] = {{"h", 1h}, {"m", 1min}, {"s", 1s}, {"ms", 1ms}};

}  // namespace

std::optional<Duration> parse_duration(std::string_view text) noexcept {
  const std::size_t digits = text.find_first_not_of("0123456789");
  if (digits == 0 || digits > kDigitsMax) return std::nullopt;  // npos, no unit, is more too
  std::int64_t count = 0;
  std::from_chars(text.data(), text.data() + digits, count);
  for (const Unit& unit : kUnits) {
    if (text.substr(digits) != unit.name) continue;
    if (count > Duration::max() / unit.size) return std::nullopt;
    return count * unit.size;
  }
  return std::nullopt;
}

std::string to_text(Duration duration) {
  if (duration == Duration::zero()) return "0s";
  for (const Unit& unit : kUnits) {
    if (duration % unit.size == Duration::zero()) return std::to_string(duration / unit.size) + std::string(unit.name);
  }
  return std::to_string(duration.count()) + "ns";
}

std::string to_text_ms(WallTime time) {
  const std::chrono::sys_time<std::chrono::milliseconds> at{time.time_since_epoch()};
  const auto midnight = std::chrono::floor<std::chrono::days>(at);
  const std::chrono::year_month_day date{midnight};
  const auto ms = static_cast<int>((at - midnight).count());
  char text[64];
  std::snprintf(text, sizeof text, "%04d-%02u-%02uT%02d:%02d:%02d.%03dZ", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), ms / 3'600'000,
                ms / 60'000 % 60, ms / 1000 % 60, ms % 1000);
  return text;
}

std::string to_text(WallTime time) {
  const std::string text = to_text_ms(wall_from_seconds(unix_seconds(time)));
  return text.substr(0, text.find('.')) + 'Z';
}

}  // namespace quorumor
