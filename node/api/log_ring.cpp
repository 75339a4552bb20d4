#include "node/api/log_ring.h"

#include "base/duration_text.h"
#include "base/utf8.h"
#include "node/api/json/line_writer.h"
#include "node/api/json/objects.h"

#include <utility>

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

void LogRing::add(WallTime at, LogLevel level, std::string_view key, std::string_view message, std::string_view member,
                  std::string_view summary) {
  api::LogLine line{api::U64(newest() + 1), to_text_ms(at),       to_string(level),
                    std::string(key),       std::string(message), api::only_if(!member.empty(), std::string(member))};
  if (!summary.empty()) line.summary = std::string(summary);
  std::string text;
  api::append_json(text, line);
  put(at, valid_utf8(std::move(text)));
}

}  // namespace quorumor
