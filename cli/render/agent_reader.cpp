#include "cli/render/agent_reader.h"

#include "cli/client/asking.h"
#include "cli/render/escape.h"
#include "services/addresses/addresses.h"
#include "services/state/check_results.h"
#include "services/state/operations.h"
#include "services/views/operations.h"

#include <algorithm>

namespace quorumor::render {
namespace {

constexpr std::chrono::seconds kSettleMin{5};
constexpr std::chrono::seconds kSettleMax{30};
constexpr std::chrono::seconds kAskingMax{10};
constexpr std::chrono::seconds kLinePatience{5};

std::string process_of(const api::Status& status) { return status.id + "/" + status.generation; }

// The agent has neither met the member nor given it up. Another member's suspicion decides nothing.
bool is_undecided(const api::Member& member) { return !member.usable && may_answer(member); }

StateValues state_of(const api::Member& member, const Snapshot& snapshot) {
  const auto state = snapshot.state.find(member.id);
  return state == snapshot.state.end() ? StateValues{} : state->second;
}

std::set<std::string> facts_of(const api::Member& member, const StateValues& state) {
  std::set<std::string> out;
  for (const auto& [check, result] : member.checks.value_or(api::Keyed<api::Text>{})) {
    if (result == check_word(true)) out.insert("checks." + check);
  }
  for (const auto& entry : state) out.insert("state." + entry.first);
  return out;
}

// An estimate, because the status has only the uptime: how long the agent has listed another live member.
std::chrono::milliseconds time_since_join(const api::Status& status, const Snapshot& snapshot) {
  std::optional<api::Integer> longest;
  for (const api::Member& member : snapshot.members) {
    if (!member.self && may_answer(member)) longest = std::max(longest.value_or(0), member.since_ms);
  }
  return std::chrono::milliseconds(std::min(status.uptime_ms, longest.value_or(status.uptime_ms)));
}

bool has_view(const api::Received<api::Status>& status) {
  const boost::json::value* const section = status.source.if_contains(api::kViewsSection);
  return section != nullptr && api::from_json<api::AgreedViews>(*section).view.has_value();
}

}  // namespace

bool may_answer(const api::Member& member) {
  return !member.failed && !member.lapsed && !member.superseded && member.state != "dead" && member.state != "left" &&
         member.state != "evicted";
}

void AgentReader::set_wanted(Wanted wanted) {
  if (wanted.addresses && !wanted_.addresses) asks_until_ = Steady::now() + kAskingMax;
  wanted_ = std::move(wanted);
}

Fallible<std::optional<Snapshot>> AgentReader::look() {
  const bool is_first = !std::exchange(has_looked_, true);
  BOOST_OUTCOME_TRY(const auto status, ask_status(directory_));
  BOOST_OUTCOME_TRYV(exit_if_joined(directory_, status));
  BOOST_OUTCOME_TRY(Snapshot snapshot, read(status));
  const Steady::time_point now = Steady::now();
  if (process_of(status) != process_) {
    process_ = process_of(status);
    ready_since_ = is_first ? now - time_since_join(status, snapshot) : now;
    asks_until_ = now + kAskingMax;
    is_settled_ = false;
  }
  const Steady::duration age = now - ready_since_;
  is_settled_ = is_settled_ || age >= kSettleMax || (age >= kSettleMin && is_complete(status, snapshot));
  if (!is_settled_ || (snapshot.is_asking && now < asks_until_)) return std::optional<Snapshot>();
  asks_until_ = now;
  remember(snapshot);
  return std::optional(std::move(snapshot));
}

Fallible<Snapshot> AgentReader::read(const api::Received<api::Status>& status) const {
  Snapshot out;
  BOOST_OUTCOME_TRY(out.members, ask_members(directory_));
  if (wanted_.addresses) {
    BOOST_OUTCOME_TRYV(read_addresses(out));
  }
  for (const std::string& key : wanted_.state_keys) {
    BOOST_OUTCOME_TRYV(read_state(key, out));
  }
  if (wanted_.leader && has_view(status)) {
    GetView scope{};
    if (!wanted_.role.empty()) scope.role = wanted_.role;
    if (!wanted_.zone.empty()) scope.zone = wanted_.zone;
    BOOST_OUTCOME_TRY(const api::WholeView view, call_agent(directory_, scope));
    if (view.leader && !view.members.empty()) out.leader_id = view.members.front().id;
  }
  // Asked last, so that they cover the answers above.
  BOOST_OUTCOME_TRYV(ask_agent(directory_, "GET", "/readyz"));
  BOOST_OUTCOME_TRY(const auto after, ask_status(directory_));
  if (process_of(after) != process_of(status)) return fail("the agent of " + directory_ + " has just restarted");
  return out;
}

Fallible<void> AgentReader::read_addresses(Snapshot& out) const {
  BOOST_OUTCOME_TRY(const auto answer, call_agent(directory_, AskAddresses{}));
  for (const api::AnsweredAddress& one : answer) {
    if (one.address) out.addresses[one.id] = *one.address;
    out.is_asking = out.is_asking || one.asking;
  }
  return success();
}

Fallible<void> AgentReader::read_state(const std::string& key, Snapshot& out) const {
  ListState request{};
  request.prefix = key;
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(directory_));
  BOOST_OUTCOME_TRYV(client.follow(request_of(request)));
  for (;;) {
    BOOST_OUTCOME_TRY(const auto line, client.next_line(kLinePatience));
    if (!line) return success();
    BOOST_OUTCOME_TRY(const auto entry, read_answer<api::StateLine>(*line));
    if (entry.key != key) continue;
    const bool fits = entry.value && entry.value->size() <= kValueMax && entry.value_encoding == "text";
    out.state[entry.id][key] = fits ? entry.value : std::nullopt;
  }
}

bool AgentReader::is_complete(const api::Status& status, const Snapshot& snapshot) const {
  if (has_old_file_ || (status.census && !status.census->knows_enough)) return false;
  std::size_t found = 0;
  for (const api::Member& member : snapshot.members) {
    if (is_undecided(member)) return false;
    const auto before = known_.find(member.id);
    if (before == known_.end()) continue;
    ++found;
    if (member.usable && !std::ranges::includes(facts_of(member, state_of(member, snapshot)),
                                                facts_of(before->second.member, before->second.state))) {
      return false;
    }
  }
  return found == known_.size();
}

void AgentReader::remember(Snapshot& snapshot) {
  std::map<std::string, Known> known;
  for (api::Member& member : snapshot.members) {
    const auto before = known_.find(member.id);
    if (before != known_.end() && is_undecided(member)) {
      auto checks = std::move(member.checks);  // these arrive by gossip, so they may be newer
      member = before->second.member;
      if (checks) member.checks = std::move(checks);
      snapshot.state[member.id] = before->second.state;
    } else if (before != known_.end() && member.usable && member.endpoints.empty()) {
      // New endpoints and tags can arrive after the claim that voids the old ones, so the old ones stay until then.
      member.endpoints = before->second.member.endpoints;
      member.tags = before->second.member.tags;
    }
    if (member.usable) known.emplace(member.id, Known{member, state_of(member, snapshot)});
  }
  known_ = std::move(known);
  has_old_file_ = false;
}

}  // namespace quorumor::render
