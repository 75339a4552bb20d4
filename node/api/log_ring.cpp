#include "node/api/log_ring.h"

#include "node/api/json/answers.h"
#include "node/api/json/json_values.h"

#include <boost/json/serialize.hpp>

namespace quorumor {

const char* to_string(LogLevel level) noexcept {
  switch (level) {
    case LogLevel::debug: return "debug";
    case LogLevel::info: return "info";
    case LogLevel::warning: return "warning";
    case LogLevel::error: return "error";
  }
  return "?";
}

void LogRing::add(WallTime at, LogLevel level, std::string_view key, std::string_view message,
                  std::string_view member) {
  boost::json::object out;
  out["seq"] = json_u64(newest() + 1);
  out["time"] = json_text(rfc3339(at));
  out["level"] = to_string(level);
  out["event"] = json_text(key);
  out["message"] = json_text(message);
  out["member"] = member.empty() ? boost::json::value(nullptr) : boost::json::value(json_text(member));
  put(boost::json::serialize(out));
}

}  // namespace quorumor
