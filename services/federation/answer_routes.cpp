#include "services/federation/answer_routes.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr std::size_t kReplyOverhead = 128;  // bytes of bookkeeping
constexpr Duration kReplyRetryPause = 200ms;

}  // namespace

AnswerRoutes::Route& AnswerRoutes::open(const Digest& query, Instant until, const NodeId& from) {
  if (routes_.size() == kRoutesMax && !routes_.contains(query)) {
    const auto oldest = std::ranges::min_element(routes_, {}, [](const auto& entry) { return entry.second.since; });
    bytes_ -= oldest->second.bytes;
    routes_.erase(oldest);
  }
  Route& route = routes_.try_emplace(query, Route{s_.now, until}).first->second;
  keep_earlier(due_, route.until);
  if (from == s_.id()) {
    route.ends_here = true;
  } else if (route.hops.size() < kHopsMax && std::ranges::count(route.hops, from, &Route::Hop::member) == 0) {
    route.hops.push_back({from});
    flush(route);
  }
  return route;
}

AnswerRoutes::Route* AnswerRoutes::find(const Digest& query) noexcept {
  const auto found = routes_.find(query);
  return found != routes_.end() && s_.now < found->second.until ? &found->second : nullptr;
}

bool AnswerRoutes::charge(Route& route, std::size_t bytes) noexcept {
  while (bytes > kBytesMax - bytes_) {
    const auto largest = std::ranges::max_element(routes_, {}, [](const auto& entry) { return entry.second.bytes; });
    if (largest->second.bytes <= route.bytes) return false;
    bytes_ -= largest->second.bytes;
    routes_.erase(largest);
  }
  bytes_ += bytes;
  route.bytes += bytes;
  return true;
}

bool AnswerRoutes::pass(Route& route, const Digest& key, const Payload& reply) {
  if (route.passed.contains(key) || !charge(route, kReplyOverhead + reply->size())) return false;
  route.passed.insert(key);
  route.replies.push_back(reply);
  flush(route);
  return true;
}

bool AnswerRoutes::take(Route& route, const Digest& key) {
  return !route.taken.contains(key) && charge(route, kReplyOverhead) && route.taken.insert(key).second;
}

void AnswerRoutes::flush(Route& route) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(route.until - s_.now);
  if (left <= 0ms) return;
  for (Route::Hop& hop : route.hops) {
    const auto send_next = [&] { return messages_.send_forwarded_answer(hop.member, route.replies[hop.sent], left); };
    while (hop.sent < route.replies.size() && send_next()) ++hop.sent;
    if (hop.sent < route.replies.size()) keep_earlier(due_, s_.now + kReplyRetryPause);
  }
}

void AnswerRoutes::on_restart(const NodeId& member) {
  for (auto& [query, route] : routes_) {
    for (Route::Hop& hop : route.hops) {
      if (member != hop.member && member != s_.id()) continue;
      hop.sent = 0;
      keep_earlier(due_, s_.now + kReplyRetryPause);
    }
  }
}

void AnswerRoutes::on_timer() {
  if (std::exchange(generation_, s_.generation) != s_.generation) on_restart(s_.id());
  if (!due_ || s_.now < *due_) return;
  due_.reset();
  for (auto at = routes_.begin(); at != routes_.end();) {
    if (at->second.until <= s_.now) {
      bytes_ -= at->second.bytes;
      at = routes_.erase(at);
      continue;
    }
    flush(at->second);
    keep_earlier(due_, at->second.until);
    ++at;
  }
}

}  // namespace quorumor
