#include "node/embed/told.h"

#include "membership/table/precedence.h"
#include "node/embed/notice_kinds.h"
#include "node/io/runtime/event_name.h"
#include "services/access/access.h"
#include "services/calls/operations.h"
#include "services/keys/keymaster/commands.h"
#include "services/operations/notice.h"
#include "services/state/operations.h"
#include "wire/tags.h"

#include <algorithm>

namespace quorumor {

namespace {

State to_state(MemberState state, bool met) noexcept {
  switch (state) {
    case MemberState::suspect: return State::suspect;
    case MemberState::unreachable: return State::unreachable;
    case MemberState::dead: return State::dead;
    case MemberState::left: return State::left;
    case MemberState::evicted: return State::evicted;
    case MemberState::unknown:
    case MemberState::alive: break;
  }
  return met ? State::alive : State::unconfirmed;
}

std::chrono::system_clock::time_point to_system(WallTime at) noexcept {
  return std::chrono::system_clock::time_point{
      std::chrono::duration_cast<std::chrono::system_clock::duration>(at.time_since_epoch())};
}

MemberInfo to_info(const NodeCore& core, const MemberView& view) {
  MemberInfo out;
  out.id = to_hex(view.id);
  out.name = view.name;
  out.zone = view.zone;
  out.state = to_state(view.state, view.met);
  out.generation = view.at.generation.value;
  out.incarnation = view.at.incarnation.value;
  out.tags = decode_tags(view.metadata);
  out.self = view.self;
  out.failed = view.failed;
  out.protocol = view.protocol;
  out.release = view.release;
  out.features = feature_names(view.features);
  if (!view.self) out.path = to_string(view.path);
  out.relay = view.relay;
  out.hidden = view.is_hidden;
  out.superseded = view.superseded;
  if (auto signed_for = core.services().get<Access>().find_principal(view.id);
      signed_for && view.state != MemberState::evicted) {
    out.roles = std::move(signed_for->roles);
  }
  for (const auto& check : core.read(ReadChecks{view.id})) out.checks.insert(check);
  if (view.endpoints == nullptr) return out;
  for (const Endpoint& e : *view.endpoints) out.endpoints.push_back(e.to_string());
  return out;
}

}  // namespace

Notice to_notice(const Event& event, WallTime at) {
  Notice out;
  out.at = to_system(at);
  out.kind = event_name(event.kind);
  out.type = to_notice_kind(out.kind);
  out.member = event.name;
  if (event.id != NodeId{}) out.id = to_hex(event.id);
  out.reason = event_reason(event);
  if (event.endpoint.family != Endpoint::Family::none) out.endpoint = event.endpoint.to_string();
  if (event.cause.kind == Cause::Kind::none) return out;
  out.cause = to_string(event.cause.kind);
  out.accusers = event.cause.accusers;
  out.accusers_needed = event.cause.needed;
  return out;
}

UserEvent to_header(const Delivery& event) {
  UserEvent out;
  out.sent = to_system(event.sent_at);
  out.name = event.topic;
  out.member = event.name;
  out.id = to_hex(event.id);
  out.generation = event.generation.value;
  out.sequence = event.sequence.value;
  out.signers = event.signers;
  out.zone = event.zone;
  out.origin_pool = event.origin_pool;
  out.gateway = event.gateway;
  out.member_roles = sender_of(event).roles;
  out.member_zone = sender_of(event).zone;
  out.is_call = event.kind == kCallNotice;
  if (out.is_call) out.deadline = to_system(event.sent_at + event.ttl);
  return out;
}

UserEvent to_user_event(const Delivery& event) {
  UserEvent out = to_header(event);
  out.payload = std::string(as_text(event.data()));  // no spare capacity, so a sanitizer sees a read past its end
  return out;
}

Payload to_payload(const Delivery& event) { return event.large ? event.large : make_payload(Bytes(event.payload)); }

StateUpdate to_state_update(const Delivery& event) {
  StateUpdate out{event.name, to_hex(event.id), {}};
  for (const StateChange& change : event.details<StateChangeList>()) {
    out.changes[change.key] = change.value ? std::optional(*change.value) : std::nullopt;
  }
  return out;
}

PublishedState to_published(const StateView& view) {
  PublishedState out{view.member, to_hex(view.id), view.generation.value, view.version, {}};
  for (const auto& [key, value] : view.values) out.values.emplace(key, as_text(bytes_of(value)));
  return out;
}

std::vector<StateChange> to_changes(const StateChanges& changes) {
  std::vector<StateChange> out;
  out.reserve(changes.size());
  for (const auto& [key, value] : changes) out.push_back({key, value ? make_payload(*value) : nullptr});
  return out;
}

Duration to_wait(std::chrono::milliseconds timeout) { return std::clamp<std::chrono::milliseconds>(timeout, 0s, 1h); }

Question to_question(const std::string& name, const std::string& payload, const QueryOptions& options) {
  Question out{0, name, to_vector(as_bytes(payload)), options.timeout, {options.names, options.tags, true}};
  out.wants_large_answers = options.large_answers;
  out.of.zone = options.zone;
  return out;
}

void add_news(const QueryNews& news, Answers& to) {
  if (news.is_over) to.missing = news.missing;
  if (news.is_over || news.status == AnswerStatus::working) return;
  Answer answer;
  answer.member = news.member;
  if (news.status != AnswerStatus::received) answer.payload = as_text(news.data());
  answer.failed = news.status == AnswerStatus::failed;
  answer.truncated = news.is_truncated;
  answer.pool = news.pool;
  to.answers.push_back(std::move(answer));
}

std::vector<MemberInfo> members_of(const NodeCore& core) {
  std::vector<MemberInfo> out;
  core.for_each_member([&](const MemberView& view) {
    if (view.state != MemberState::unknown) out.push_back(to_info(core, view));
  });
  return out;
}

KeysInfo keys_of(const NodeCore& core) {
  constexpr std::size_t kNamesMax = 16;  // in each of two lists
  const KeysView view = core.read(ReadKeys{});
  KeysInfo out{.retired_through = view.retired_floor.value,
               .alive = view.alive,
               .keymaster = view.keymaster,
               .rotation_allowed_in = std::chrono::ceil<std::chrono::milliseconds>(view.rotation_allowed_in)};
  const auto newest = std::ranges::find(view.epochs, true, &EpochView::is_newest);
  if (newest == view.epochs.end()) return out;
  out.epoch = newest->epoch.value;
  out.holders = newest->holders;
  const Laggards laggards = core.read(ReadLaggards{newest->epoch, kNamesMax});
  out.laggards = laggards.lacking;
  out.laggards.insert(out.laggards.end(), laggards.unheard.begin(), laggards.unheard.end());
  return out;
}

TermInfo term_of(const NodeCore& core) {
  const Term& term = core.authorities().term();
  const auto root = core.authorities().trusted_root();
  return {term.number, to_hex(term.authority), root ? to_hex(*root) : ""};
}

std::optional<RoundTripInfo> to_round_trip(const std::optional<RoundTripFigure>& figure) {
  if (!figure) return std::nullopt;
  return RoundTripInfo{std::chrono::duration_cast<std::chrono::microseconds>(figure->time), figure->is_measured};
}

std::vector<NearMember> nearest_to(const NodeCore& core, const NodeId& from) {
  std::map<NodeId, MemberInfo> members;
  core.for_each_member([&](const MemberView& view) { members.emplace(view.id, to_info(core, view)); });
  std::vector<NearMember> out;
  for (const Distance& distance : core.read(DistancesFrom{from})) {
    out.push_back({std::move(members[distance.id]), to_round_trip(distance.round_trip)});
  }
  return out;
}

std::map<std::string, std::uint64_t> to_map(const Stats& stats, const DriverCounters& driver, std::size_t streams,
                                            std::uint64_t callback_failures) {
  const Counters& c = stats.counters;
  std::uint64_t dropped = 0;
  for (const std::uint64_t n : c.dropped) dropped += n;
  std::map<std::string, std::uint64_t> out{
      {"datagrams_dropped", dropped},
      {"callback_failures", callback_failures},
      {"epoch", stats.epoch.value},
      {"health", static_cast<std::uint64_t>(stats.health)},
      {"lag_milliseconds", static_cast<std::uint64_t>(stats.recent_lag / 1ms)},
      {"joined", stats.joined ? 1U : 0U},
      {"generation", stats.generation.value},
      {"incarnation", stats.incarnation.value},
      {"open_streams", streams},
      {"queued_rumors", stats.queued_rumors},
  };
  add_counters(out, list_counters(c));
  // Both have `streams_refused`. Here it is the driver's.
  for (const CounterValue& one : list_counters(driver)) out[std::string(one.name)] = one.value;
  for (std::size_t i = 1; i < stats.by_state.size(); ++i) {
    out["members_" + std::string{to_string(static_cast<MemberState>(i))}] = stats.by_state[i];
  }
  out["members_alive"] -= stats.unconfirmed;
  out["members_unconfirmed"] = stats.unconfirmed;
  out["members_failed"] = stats.failed;
  return out;
}

const char* to_string(State state) noexcept {
  switch (state) {
    case State::alive: return "alive";
    case State::unconfirmed: return "unconfirmed";
    case State::suspect: return "suspect";
    case State::unreachable: return "unreachable";
    case State::dead: return "dead";
    case State::left: return "left";
    case State::evicted: return "evicted";
  }
  return "?";
}

}  // namespace quorumor
