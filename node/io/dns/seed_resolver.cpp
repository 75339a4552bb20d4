#include "node/io/dns/seed_resolver.h"

#include "node/io/clock.h"

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;

struct SeedResolver::Name {
  HostPort name;
  asio::steady_timer timer;
  std::vector<Endpoint> last;  // what it resolved to when it last did, news first
  bool asking = false;
  bool is_all_news = false;  // whatever it resolves to next
  std::string failure{};
  WallTime failed_at{};
};

SeedResolver::SeedResolver(asio::io_context& loop, Found found, Note note, Ask ask, const Times& times)
    : loop_(loop), found_(std::move(found)), note_(std::move(note)), ask_(std::move(ask)), times_(times) {}

SeedResolver::~SeedResolver() { close(); }

void SeedResolver::add(const HostPort& name) {
  if (closed_) return;
  const auto same = [&name](const auto& known) { return known->name.to_string() == name.to_string(); };
  const auto known = std::find_if(names_.begin(), names_.end(), same);
  if (known != names_.end()) {
    (*known)->is_all_news = true;
    return ask(static_cast<std::size_t>(known - names_.begin()));
  }
  if (names_.size() >= kNamesMax) {
    note_("not joining by " + name.to_string() + ": at most " + std::to_string(kNamesMax) + " names are kept");
    return;
  }
  names_.push_back(std::make_unique<Name>(Name{name, asio::steady_timer{loop_}, {}, false}));
  ask(names_.size() - 1);
}

void SeedResolver::ask(std::size_t index) {
  Name& name = *names_[index];
  if (name.asking) return;
  name.asking = true;
  name.timer.cancel();
  ask_(name.name, [self = weak_from_this(), index](const Answer& answer) {
    if (const auto resolver = self.lock()) resolver->on_answer(index, answer);
  });
}

void SeedResolver::on_answer(std::size_t index, const Answer& answer) {
  if (closed_) return;
  Name& name = *names_[index];
  name.asking = false;
  name.failure = answer ? std::string() : answer.error().message;
  if (!answer) {
    name.failed_at = Clock::wall_now();
    note_(answer.error().message + "; asking again every " +
          std::to_string(std::chrono::duration_cast<std::chrono::seconds>(times_.retry).count()) + " s");
    return again_after(index, times_.retry);
  }
  std::vector<Endpoint> now;
  for (const Endpoint& e : answer.value()) {
    if (!e.is_unusable() && now.size() < kEndpointsMax) now.push_back(e);
  }
  if (now.empty()) {
    name.failure = "'" + name.name.host + "' resolves to no address that a member can have";
    name.failed_at = Clock::wall_now();
  }
  const bool is_all_news = std::exchange(name.is_all_news, false);
  const auto held = std::stable_partition(now.begin(), now.end(), [&](const Endpoint& e) {
    return is_all_news || std::find(name.last.begin(), name.last.end(), e) == name.last.end();
  });
  const std::vector<Endpoint> news(now.begin(), held);
  name.last = std::move(now);
  again_after(index, times_.again);
  if (!news.empty()) found_(news, shares());
}

// The first address of each name, then the second of each, and so on.
std::vector<Endpoint> SeedResolver::shares() const {
  std::vector<Endpoint> out;
  for (std::size_t i = 0; i < kEndpointsMax; ++i) {
    for (const auto& name : names_) {
      if (out.size() == kEndpointsMax) return out;
      const auto& has = name->last;
      if (i < has.size() && std::find(out.begin(), out.end(), has[i]) == out.end()) out.push_back(has[i]);
    }
  }
  return out;
}

void SeedResolver::again_after(std::size_t index, Duration delay) {
  asio::steady_timer& timer = names_[index]->timer;
  timer.expires_after(delay);
  timer.async_wait([self = weak_from_this(), index](const boost::system::error_code& error) {
    const auto resolver = self.lock();
    if (resolver && !error && !resolver->closed_) resolver->ask(index);
  });
}

std::vector<SeedResolver::View> SeedResolver::views() const {
  std::vector<View> out;
  for (const auto& name : names_) out.push_back({name->name.to_string(), name->last, name->failure, name->failed_at});
  return out;
}

void SeedResolver::close() {
  if (closed_) return;
  closed_ = true;
  for (const auto& name : names_) name->timer.cancel();
}

}  // namespace quorumor
