#include "base/duration_text.h"

#include "base/result.h"
#include "base/typed_text.h"

#include <algorithm>
#include <cstdio>

namespace quorumor {
namespace {

struct Unit {
  std::string_view name;
  Duration size;
};
constexpr Unit kUnits[] = {{"h", 1h}, {"m", 1min}, {"s", 1s}, {"ms", 1ms}};  // that are written

// That are read. Each spelling stands between spaces. The micro sign and the Greek mu both occur.
constexpr Unit kSpellings[] = {{" y yr yrs year years ", 365 * 24h},
                               {" w wk wks week weeks ", 7 * 24h},
                               {" d day days ", 24h},
                               {" h hr hrs hour hours ", 1h},
                               {" m min mins minute minutes ", 1min},
                               {" s sec secs second seconds ", 1s},
                               {" ms msec msecs millisecond milliseconds ", 1ms},
                               {" us \xc2\xb5s \xce\xbcs usec microsecond microseconds ", 1us},
                               {" ns nsec nanosecond nanoseconds ", 1ns}};

enum class DurationError : std::uint8_t { malformed, no_unit, comma, months, order, too_long, too_fine };

constexpr std::string_view kDecimalDigits = "0123456789";

std::string_view take_until(std::string_view& text, std::size_t end) noexcept {
  const std::string_view out = text.substr(0, end);
  text.remove_prefix(out.size());
  return out;
}

std::optional<Duration> unit_named(std::string_view name) {
  if (name.find(' ') != std::string_view::npos) return std::nullopt;
  const std::string spaced = " " + lower_case(name) + " ";
  for (const Unit& unit : kSpellings) {
    if (unit.name.find(spaced) != std::string_view::npos) return unit.size;
  }
  return std::nullopt;
}

// Exact, without floating point.
Result<Duration, DurationError> scaled(std::string_view whole, std::string_view fraction, Duration unit) {
  const auto count = whole.empty() ? std::optional<std::uint64_t>(0) : parse_whole_number(whole);
  if (!count || *count >= static_cast<std::uint64_t>(Duration::max() / unit)) return DurationError::too_long;
  Duration out = static_cast<std::int64_t>(*count) * unit;
  for (const char digit : fraction.substr(0, fraction.find_last_not_of('0') + 1)) {
    if (unit.count() % 10 != 0) return DurationError::too_fine;
    unit /= 10;
    out += (digit - '0') * unit;
  }
  return out;
}

Result<Duration, DurationError> sum_of_parts(std::string_view text, Duration finest) {
  text = trim(text);
  if (text == "0") return Duration::zero();
  if (text.starts_with('+')) text.remove_prefix(1);
  Duration sum{}, previous = Duration::max();
  bool has_capital_m = false, has_clock_unit = false;
  do {
    const std::string_view whole = take_until(text, text.find_first_not_of(kDecimalDigits));
    std::string_view fraction;
    if (text.starts_with('.')) fraction = take_until(text, text.find_first_not_of(kDecimalDigits, 1)).substr(1);
    if (whole.empty() && fraction.empty()) return DurationError::malformed;
    if (text.starts_with(',')) return DurationError::comma;
    if (text.empty()) return DurationError::no_unit;
    const std::string_view name = trim(take_until(text, text.find_first_of("0123456789.")));
    const auto unit = unit_named(name);
    if (!unit) return lower_case(name).starts_with("mo") ? DurationError::months : DurationError::malformed;
    if (*unit >= previous) return DurationError::order;
    previous = *unit;
    has_capital_m = has_capital_m || name == "M";
    has_clock_unit = has_clock_unit || *unit == 1h || *unit == 1s;
    BOOST_OUTCOME_TRY(const Duration part, scaled(whole, fraction, *unit));
    if (part > Duration::max() - sum) return DurationError::too_long;
    sum += part;
  } while (!text.empty());
  if (has_capital_m && !has_clock_unit) return DurationError::months;
  if (sum % finest != Duration::zero()) return DurationError::too_fine;
  return sum;
}

}  // namespace

std::optional<Duration> parse_duration(std::string_view text, Duration finest) {
  const auto sum = sum_of_parts(text, finest);
  return sum ? std::optional(sum.value()) : std::nullopt;
}

std::string duration_problem(std::string_view text, Duration finest) {
  const auto sum = sum_of_parts(text, finest);
  switch (sum ? DurationError::malformed : sum.error()) {
    case DurationError::no_unit: return "has a number without a unit; add ms, s, m, h or d";
    case DurationError::comma: return "has a comma; write a decimal point, as in 1.5s, and no thousands separator";
    case DurationError::months: return "may mean months, which differ in length; write m for minutes, or d for days";
    case DurationError::order: return "has its units out of order; write each once, the largest first, as in 1m30s";
    case DurationError::too_long: return "is too long";
    case DurationError::too_fine: return "is not a multiple of " + to_text(finest);
    case DurationError::malformed: break;
  }
  return "is not a duration; write a number and a unit (ms, s, m, h or d), such as 500ms or 1m30s";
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
