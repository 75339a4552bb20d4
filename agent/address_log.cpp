#include "agent/address_log.h"

#include "base/text.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

bool is_same_host(const Endpoint& a, const Endpoint& b) { return a.family == b.family && a.address == b.address; }

std::string claimed_text(const std::vector<Endpoint>& claimed) {
  std::vector<std::string> texts;
  texts.reserve(claimed.size());
  for (const Endpoint& one : claimed) texts.push_back(one.to_string());
  return texts.empty() ? "claims no address" : "is at " + comma_list(texts);
}

}  // namespace

AddressLog::AddressLog(boost::asio::io_context& loop, Table table, Write write)
    : table_(std::move(table)), write_(std::move(write)), timer_(loop, boost::asio::steady_timer::time_point::max()) {
  look_within(kInterval);
}

void AddressLog::on_notice(const ReportHeader& notice) {
  using enum ReportHeader::Kind;
  constexpr Duration kPausePerMember = std::chrono::microseconds{200};  // keeps a mass start from looking n times
  has_joined_ = has_joined_ || notice.kind == joined;
  if (notice.kind == joined || notice.kind == member_alive || notice.kind == member_updated)
    look_within(kPausePerMember * static_cast<Duration::rep>(logged_.size()));
}

void AddressLog::look_within(Duration pause) {
  const auto at = boost::asio::steady_timer::clock_type::now() + pause;
  if (timer_.expiry() <= at) return;
  timer_.expires_at(at);
  timer_.async_wait([weak = std::weak_ptr(alive_)](boost::system::error_code error) {
    const auto alive = weak.lock();
    if (error || !alive) return;
    AddressLog& self = **alive;
    self.timer_.expires_at(boost::asio::steady_timer::time_point::max());
    self.look();
    self.look_within(kInterval);
  });
}

void AddressLog::look() {
  table_([this](const MemberView& member) { look_at(member); });
  for (auto at = logged_.begin(); at != logged_.end();) {
    at = std::exchange(at->second.is_listed, false) ? std::next(at) : logged_.erase(at);
  }
  is_initial_ = !has_joined_;
}

void AddressLog::look_at(const MemberView& member) {
  const bool is_current = member.endpoints != nullptr && member.state != MemberState::unknown;
  if (member.self || (!is_current && !member.source.is_ip() && !logged_.contains(member.id))) return;
  const auto [at, is_new] = logged_.try_emplace(member.id, Logged{.generation = member.at.generation});
  Logged& logged = at->second;
  logged.is_listed = true;
  const bool has_restarted = std::exchange(logged.generation, member.at.generation) != member.at.generation;
  const bool has_moved = member.endpoints != nullptr && logged.claimed != *member.endpoints;
  if (has_moved) logged.claimed = *member.endpoints;

  // The source of a member that has moved stays the same until its next packet, and is no news.
  const auto is_source = [&member](const Endpoint& one) { return is_same_host(one, member.source); };
  const bool has_new_source = !is_source(std::exchange(logged.source, member.source)) && !is_source(logged.unclaimed) &&
                              std::ranges::none_of(logged.claimed, is_source);
  if (has_new_source) logged.unclaimed = member.source;
  if (!is_new && !has_restarted && !has_moved && !has_new_source) return;
  write_(member.name,
         "member " + std::string(member.name) + " (" + to_hex(member.id) + ") " + claimed_text(logged.claimed) +
             (has_restarted ? " after a restart" : "") +
             (has_new_source ? "; its traffic comes from " + member.source.to_string() : ""),
         is_initial_ && !has_new_source);
}

}  // namespace quorumor
