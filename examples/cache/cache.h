// A sharded, replicated key-value cache. main.cpp runs it on real nodes, and test.cpp in a simulated cluster.
//
// The agreed view gives each key three owners. A write needs all of them, and a read needs a majority. Each request
// carries the token of its view, and an owner with another view refuses it. When the view changes or a member restarts,
// every member copies its keys to their owners, and drops those that it no longer owns.
//
// A key survives if at most one owner changes or fails between two hand-overs. The cache never evicts, and believes
// every member: limit the callers with NodeOptions::allow.
#pragma once

#include <quorumor/asio.h>
#include <quorumor/asio_time.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <iomanip>
#include <sstream>

namespace cache {

namespace asio = boost::asio;
using namespace std::chrono_literals;

// The greater entry wins. The token comes first, so a write beats all older ones even before they are handed over.
struct Entry {
  std::uint64_t token = 0, count = 0;
  std::string value{};

  auto operator<=>(const Entry&) const = default;
  friend std::ostream& operator<<(std::ostream& out, const Entry& entry) {
    return out << entry.token << ' ' << entry.count << ' ' << std::quoted(entry.value);
  }
  friend std::istream& operator>>(std::istream& in, Entry& entry) {
    return in >> entry.token >> entry.count >> std::quoted(entry.value);
  }
};

// Use it only on its executor, and destroy it only after that has stopped.
class Cache {
 public:
  static constexpr std::size_t kReplicas = 3;

  Cache(const asio::any_io_executor& executor, quorumor::NodeOptions options, bool has_planted_bug = false)
      : has_planted_bug_(has_planted_bug), node_(executor, with_views(std::move(options)), callbacks()) {}

  // The value, which is "" for an unknown key. Empty if too few owners have answered.
  asio::awaitable<std::optional<std::string>> get(std::string key) {
    const quorumor::OwnersInfo owners = node_->owners(key, kReplicas);
    const Outcome read = co_await exchange(owners, key, std::nullopt);
    if (2 * read.answers <= owners.members.size()) co_return std::nullopt;
    co_return read.newest.value;
  }

  // False if an owner has not answered. The value may then be stored or not.
  asio::awaitable<bool> put(std::string key, std::string value) {
    const quorumor::OwnersInfo owners = node_->owners(key, kReplicas);
    const Outcome read = co_await exchange(owners, key, std::nullopt);
    if (!read.is_complete) co_return false;
    const Entry entry{owners.token, read.newest.count + 1, std::move(value)};
    const Outcome written = co_await exchange(owners, key, entry);
    co_return written.is_complete;
  }

  const std::map<std::string, Entry>& entries() const { return entries_; }
  quorumor::Node& node() const { return node_.node(); }

 private:
  struct Outcome {
    Entry newest{};
    std::size_t answers = 0;
    bool is_complete = false;  // all owners have answered
  };

  static quorumor::NodeOptions with_views(quorumor::NodeOptions options) {
    options.views = true;
    return options;
  }

  quorumor::Callbacks callbacks() {
    quorumor::Callbacks out;
    out.on_view = [this](const quorumor::ViewInfo&) { start_hand_over(); };
    // A member that restarts quickly stays in the view, but has lost its entries.
    out.on_notice = [this](const quorumor::Notice& notice) {
      using Kind = quorumor::NoticeKind;
      if (notice.type == Kind::updated || notice.type == Kind::alive) start_hand_over();
    };
    out.on_call = [this](const quorumor::UserEvent& call, const quorumor::Payload& request,
                         const quorumor::Reply& reply) {
      if (call.name != "cache") return reply.decline();
      const std::optional<std::string> answer = serve(*request);
      answer ? reply.answer(*answer) : reply.fail("the request is invalid, or for another view");
    };
    return out;
  }

  // A request is TOKEN KEY [ENTRY]. The answer is the entry that this owner holds afterwards.
  std::optional<std::string> serve(const std::string& request) {
    std::istringstream in(request);
    std::uint64_t token = 0;
    std::string key;
    if (!(in >> token >> std::quoted(key)) || token != node_->owners(key).token) return std::nullopt;
    if (Entry offered; in >> offered) entries_[key] = std::max(entries_[key], offered);
    std::ostringstream answer;
    answer << (entries_.contains(key) ? entries_[key] : Entry{});
    return answer.str();
  }

  // Asks each owner for its entry, after offering it a new one if that is given.
  asio::awaitable<Outcome> exchange(quorumor::OwnersInfo owners, std::string key, std::optional<Entry> offered) {
    std::ostringstream request;
    request << owners.token << ' ' << std::quoted(key);
    if (offered) request << ' ' << *offered;
    Outcome out;
    for (const quorumor::ViewMemberInfo& owner : owners.members) {
      const auto result = co_await node_.async_call(owner.id, "cache", request.str(), 1s, asio::use_awaitable);
      Entry held;
      if (!result.answered() || !(std::istringstream(*result.payload) >> held)) continue;
      out.newest = std::max(out.newest, held);
      out.is_complete = ++out.answers == owners.members.size();
    }
    co_return out;
  }

  void start_hand_over() {
    asio::co_spawn(node_.get_executor(), hand_over(++latest_hand_over_), [](const std::exception_ptr& error) {
      if (error) std::rethrow_exception(error);
    });
  }

  // Ends early if a later hand-over has begun, because that one covers all keys again.
  asio::awaitable<void> hand_over(std::uint64_t number) {
    std::vector<std::string> keys;
    keys.reserve(entries_.size());
    for (const auto& entry : entries_) keys.push_back(entry.first);
    while (!keys.empty() && number == latest_hand_over_) {
      const std::string key = keys.back();
      const quorumor::OwnersInfo owners = node_->owners(key, kReplicas);
      const bool is_owner = std::ranges::any_of(owners.members, &quorumor::ViewMemberInfo::self);
      // The planted bug hands over only the keys that this node loses. After a crash, no running node loses any.
      if (has_planted_bug_ && is_owner) {
        keys.pop_back();
        continue;
      }
      const Outcome copied = co_await exchange(owners, key, entries_.at(key));
      if (number != latest_hand_over_ || owners.token != node_->owners(key).token) continue;
      if (copied.is_complete) {
        if (!is_owner) entries_.erase(key);
        keys.pop_back();
      } else {
        const auto pause = std::chrono::milliseconds(200 + quorumor::random_bits(node_.get_executor()) % 200);
        co_await quorumor::async_sleep(node_.get_executor(), pause, asio::use_awaitable);
      }
    }
  }

  bool has_planted_bug_;
  std::map<std::string, Entry> entries_;
  std::uint64_t latest_hand_over_ = 0;
  quorumor::AsioNode node_;
};

}  // namespace cache
