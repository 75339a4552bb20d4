#include "agent/log.h"

#include "base/text.h"
#include "base/utf8.h"

#include <spdlog/details/null_mutex.h>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>

#include <poll.h>

#include <algorithm>
#include <climits>
#include <utility>

namespace quorumor {
namespace {

// Together at most 3,600 lines in 30 s, and 15,000 in 600 s. By default, journald drops a service's lines beyond 10,000
// in 30 s, and rsyslog drops all lines beyond 20,000 in 600 s.
constexpr Rate kJournalLines{5, 1s, 1000}, kReservedJournalLines{15, 1s, 2000};

class FileSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit FileSink(std::FILE* out) : out_(out) {}
  // Lines since the last call that nobody took; 0 as long as the next would be lost too.
  std::size_t take_lost() { return lost_ > 0 && is_ready() ? std::exchange(lost_, 0) : 0; }

 protected:
  // A full disk, a closed pipe, or a reader that stands still must not stop a member of a cluster: what cannot be
  // written at once is lost. A pipe that is ready takes PIPE_BUF bytes.
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    for (std::size_t at = 0; at < line.size(); at += PIPE_BUF) {
      if (!is_ready()) {
        ++lost_;
        return;
      }
      static_cast<void>(std::fwrite(line.data() + at, 1, std::min<std::size_t>(PIPE_BUF, line.size() - at), out_));
      flush_();
    }
  }
  void flush_() override { static_cast<void>(std::fflush(out_)); }

 private:
  bool is_ready() const {
    pollfd watched{::fileno(out_), POLLOUT, 0};
    return watched.fd < 0 || ::poll(&watched, 1, 0) != 0;
  }

  std::FILE* out_;
  std::size_t lost_ = 0;
};

spdlog::level::level_enum to_spdlog(LogLevel level) noexcept {
  switch (level) {
    case LogLevel::debug: return spdlog::level::debug;
    case LogLevel::info: return spdlog::level::info;
    case LogLevel::warning: return spdlog::level::warn;
    case LogLevel::error: return spdlog::level::err;
  }
  return spdlog::level::err;
}

const char* priority(LogLevel level) noexcept {
  switch (level) {
    case LogLevel::debug: return "<7>";
    case LogLevel::info: return "<6>";
    case LogLevel::warning: return "<4>";
    case LogLevel::error: break;
  }
  return "<3>";
}

std::string json_quoted(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text.data(), text.size()));
}

}  // namespace

struct Log::Backend {
  Backend(std::FILE* out, LogFormat format) : logger("agent", std::make_shared<FileSink>(out)) {
    const char* pattern = format == LogFormat::json   ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l",%v})"
                          : format == LogFormat::text ? "%Y-%m-%dT%H:%M:%S.%eZ %-7l %v"
                                                      : "%v";
    logger.set_formatter(std::make_unique<spdlog::pattern_formatter>(pattern, spdlog::pattern_time_type::utc));
    logger.set_level(spdlog::level::trace);
    logger.flush_on(spdlog::level::trace);
  }
  std::size_t take_lost() { return static_cast<FileSink&>(*logger.sinks().front()).take_lost(); }
  spdlog::logger logger;
};

LogFormat parse_log_format(std::string_view text) noexcept {
  if (text == "json") return LogFormat::json;
  return text == "journal" ? LogFormat::journal : LogFormat::text;
}

std::optional<LogLevel> parse_log_level(std::string_view text) noexcept {
  if (text == "debug") return LogLevel::debug;
  if (text == "info") return LogLevel::info;
  if (text == "warning") return LogLevel::warning;
  if (text == "error") return LogLevel::error;
  return std::nullopt;
}

Log::Log(std::FILE* out, LogFormat format, LogLevel least, std::string pool)
    : format_(format), least_(least), pool_(std::move(pool)), backend_(std::make_unique<Backend>(out, format)) {}
// Windows that are still open have left lines out too: nobody would ever hear of these.
Log::~Log() { tell_suppressed(Instant::max()); }

void Log::put(LogLevel level, std::string_view key, std::string_view message, std::string_view member) {
  if (const std::size_t lost = backend_->take_lost(); lost > 0) {
    put(LogLevel::warning, "suppressed", std::to_string(lost) + " lines are lost, because nobody read this log", {});
  }
  std::string line = one_line(std::string(message));
  if (!pool_.empty() && format_ != LogFormat::json) line.insert(0, "[" + pool_ + "] ");
  if (format_ == LogFormat::journal) line.insert(0, priority(level));
  if (format_ == LogFormat::json) {
    line = "\"event\":" + json_quoted(key) + ",\"message\":" + json_quoted(line);
    if (!member.empty()) line += ",\"member\":" + json_quoted(one_line(std::string(member)));
    if (!pool_.empty()) line += ",\"pool\":" + json_quoted(pool_);
  }
  repair_utf8(line);
  backend_->logger.log(to_spdlog(level), spdlog::string_view_t(line.data(), line.size()));
}

void Log::write(Instant now, LogLevel level, std::string_view key, std::string_view message, std::string_view member) {
  write_limited_by(key, now, level, key, message, member);
}

void Log::write_limited_by(std::string_view limit_key, Instant now, LogLevel level, std::string_view key,
                           std::string_view message, std::string_view member) {
  if (level < least_) return;
  tell_suppressed(now);
  if (limiter_.admit(limit_key, now)) put(level, key, message, member);
}

void Log::write_from(std::string_view source, std::string_view limit_key, Instant now, LogLevel level,
                     std::string_view key, std::string_view message, std::string_view member, unsigned burst) {
  if (level < least_) return;
  tell_suppressed(now);
  const SourceWindows::key_type name(limit_key, source);
  if (source_windows_.size() >= kSourceWindowsMax && !source_windows_.contains(name)) {
    return write_limited_by(limit_key, now, level, key, message, member);
  }
  const auto [at, is_new] =
      source_windows_.try_emplace(name, RateLimiter::Window{{}, now + RateLimiter::kLogLines.length});
  if (is_new) source_order_.push_back(at);
  RateLimiter::Window& window = at->second;
  if (window.written < burst && fits_journal(now, is_new || burst > RateLimiter::kLogLines.burst)) {
    ++window.written;
    return put(level, key, message, member);
  }
  if (window.suppressed++ == 0) ++sources_suppressed_;
}

bool Log::fits_journal(Instant now, bool may_use_reserve) {
  return format_ != LogFormat::journal ||
         (may_use_reserve && reserved_journal_lines_.take(now, kReservedJournalLines)) ||
         journal_lines_.take(now, kJournalLines);
}

void Log::write_unlimited(LogLevel level, std::string_view key, std::string_view message, std::string_view member) {
  if (level >= least_) put(level, key, message, member);
}

void Log::write_last(LogLevel level, std::string_view key, std::string_view message) { put(level, key, message, {}); }

void Log::tell_suppressed(Instant now) {
  for (const RateLimiter::Window& s : limiter_.collect(now)) {
    put(LogLevel::info, "suppressed", std::to_string(s.suppressed) + " more lines about '" + s.key + "' were left out",
        {});
  }
  for (; !source_order_.empty() && source_order_.front()->second.ends <= now; source_order_.pop_front()) {
    const auto& [name, window] = *source_order_.front();
    if (window.suppressed > 0) --sources_suppressed_;
    const bool is_last_call = now == Instant::max();
    if (window.suppressed > 0 &&
        (is_last_call || fits_journal(now, /*may_use_reserve=*/false) || limiter_.admit("suppressed", now))) {
      put(LogLevel::info, "suppressed",
          std::to_string(window.suppressed) + " more lines about '" + name.first + "' were left out, all of " +
              name.second,
          {});
    }
    source_windows_.erase(source_order_.front());
  }
}

std::optional<Instant> Log::next_due() const {
  const std::optional<Instant> next = limiter_.next_due();
  if (sources_suppressed_ == 0) return next;
  return std::min(next.value_or(Instant::max()), source_order_.front()->second.ends);
}

}  // namespace quorumor
