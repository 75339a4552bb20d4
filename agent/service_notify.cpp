#include "agent/service_notify.h"

#include "base/utf8.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string_view>

namespace quorumor {
namespace {

constexpr std::int64_t kWatchdogMaxUs = 3'600'000'000;  // a Duration cannot hold every number of microseconds

std::string take_variable(const char* name) {
  const char* const value = std::getenv(name);
  std::string out = value == nullptr ? "" : value;
  ::unsetenv(name);
  return out;
}

// Closed unless the path is one: "/run/..." or "@..." for an abstract name.
Descriptor connect_to(const std::string& path) {
  sockaddr_un address{};
  const bool is_path = path.size() > 1 && path.size() < sizeof address.sun_path && (path[0] == '/' || path[0] == '@');
  if (!is_path) return Descriptor();
  Descriptor out(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.data(), path.size());
  if (path[0] == '@') address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  if (::connect(out.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0) out.close();
  return out;
}

}  // namespace

ServiceNotify::ServiceNotify() : socket_(connect_to(take_variable("NOTIFY_SOCKET"))) {
  const std::string interval = take_variable("WATCHDOG_USEC"), watched = take_variable("WATCHDOG_PID");
  if (!is_wanted() || (!watched.empty() && watched != std::to_string(::getpid()))) return;
  std::int64_t us = 0;
  const auto [end, error] = std::from_chars(interval.data(), interval.data() + interval.size(), us);
  if (error == std::errc{} && us > 1) watchdog_ = std::chrono::microseconds(std::min(us / 2, kWatchdogMaxUs));
}

void ServiceNotify::status(const std::string& line) {
  if (line == told_) return;
  told_ = line;
  send("STATUS=" + valid_utf8(line));
}

void ServiceNotify::send(const std::string& text) {
  if (!is_wanted()) return;
  const std::string variable = text.substr(0, text.find('=') + 1);
  std::erase_if(waiting_, [&variable](const std::string& older) { return older.starts_with(variable); });
  waiting_.push_back(text);
  while (!waiting_.empty()) {
    const std::string& next = waiting_.front();
    const bool has_failed = ::send(socket_.get(), next.data(), next.size(), MSG_NOSIGNAL) < 0;
    if (has_failed && (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM || errno == EINTR)) return;
    waiting_.erase(waiting_.begin());  // sent, or the manager is gone
  }
}

}  // namespace quorumor
