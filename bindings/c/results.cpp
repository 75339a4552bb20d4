#include "bindings/c/results.h"

#include <unistd.h>

namespace quorumor::c {
namespace {

// An array with the converted elements of `values`.
template <class Values, class Convert>
auto array_of(Arena& arena, const Values& values, const Convert& convert) {
  std::vector<decltype(convert(*values.begin()))> out;
  out.reserve(values.size());
  for (const auto& value : values) out.push_back(convert(value));
  return arena.keep(std::move(out)).data();
}

// The same as an array of pointers, so that a later release can add fields to the elements.
template <class Values, class Convert>
auto pointers_to(Arena& arena, const Values& values, const Convert& convert) {
  auto next = array_of(arena, values, convert);
  return array_of(arena, values, [&next](const auto& /*value*/) { return next++; });
}

quorumor_pair to_pair(const std::string& key, const std::string& value) {
  return {key.c_str(), value.c_str(), value.size()};
}

quorumor_pair to_pair(const std::string& key, const std::optional<std::string>& value) {
  return value ? to_pair(key, *value) : quorumor_pair{key.c_str(), nullptr, 0};
}

template <class Map>
quorumor_pairs to_pairs(Arena& arena, const Map& map) {
  return {map.size(), array_of(arena, map, [](const auto& entry) { return to_pair(entry.first, entry.second); })};
}

std::int64_t to_milliseconds(std::chrono::system_clock::time_point time) {
  return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

quorumor_texts names_of_checks(Arena& arena, const MemberInfo& member, bool passes) {
  std::vector<const char*> names;
  for (const auto& [name, result] : member.checks) {
    if (result == passes) names.push_back(name.c_str());
  }
  const auto& kept = arena.keep(std::move(names));
  return {kept.size(), kept.data()};
}

}  // namespace

quorumor_texts to_c(Arena& arena, const std::vector<std::string>& texts) {
  return {texts.size(), array_of(arena, texts, [](const std::string& text) { return text.c_str(); })};
}

quorumor_member to_c(Arena& arena, const MemberInfo& member) {
  return {.id = member.id.c_str(),
          .name = member.name.c_str(),
          .zone = member.zone.c_str(),
          .state = to_string(member.state),
          .path = member.path.c_str(),
          .endpoints = to_c(arena, member.endpoints),
          .tags = to_pairs(arena, member.tags),
          .generation = member.generation,
          .incarnation = member.incarnation,
          .self = member.self,
          .failed = member.failed,
          .superseded = member.superseded,
          .roles = to_c(arena, member.roles),
          .checks_passing = names_of_checks(arena, member, true),
          .checks_failing = names_of_checks(arena, member, false)};
}

quorumor_round_trip to_c(Arena& /*arena*/, const std::optional<RoundTripInfo>& round_trip) {
  if (!round_trip) return {};
  return {.time_us = static_cast<std::uint64_t>(round_trip->time.count()),
          .known = true,
          .measured = round_trip->measured};
}

quorumor_near_members to_c(Arena& arena, const std::vector<NearMember>& members) {
  const auto convert = [&arena](const NearMember& near) {
    return quorumor_near_member{&arena.keep(to_c(arena, near.member)), &arena.keep(to_c(arena, near.round_trip))};
  };
  return {members.size(), pointers_to(arena, members, convert)};
}

quorumor_call_result to_c(Arena& /*arena*/, const CallInfo& call) {
  return {.status = static_cast<quorumor_call_status>(call.status),
          .code = call.answered() ? QUORUMOR_ERROR_NONE : static_cast<quorumor_error_code>(call.code),
          .reason = call.reason.c_str(),
          .status_name = call.status_name(),
          .payload = call.payload->c_str(),
          .size = call.payload->size()};
}

quorumor_members to_c(Arena& arena, const std::vector<MemberInfo>& members) {
  const auto convert = [&arena](const MemberInfo& member) { return to_c(arena, member); };
  return {members.size(), pointers_to(arena, members, convert)};
}

quorumor_notice to_c(Arena& arena, const Notice& notice) {
  return {.time_ms = to_milliseconds(notice.at),
          .kind = notice.kind.c_str(),
          .member = notice.member.c_str(),
          .id = notice.id.c_str(),
          .reason = notice.reason.c_str(),
          .endpoint = notice.endpoint.c_str(),
          .cause = notice.cause.c_str(),
          .accusers = to_c(arena, notice.accusers),
          .type = static_cast<quorumor_notice_kind>(notice.type)};
}

quorumor_event to_c(Arena& arena, const UserEvent& event, const std::string& payload) {
  return {.sent_ms = to_milliseconds(event.sent),
          .name = event.name.c_str(),
          .member = event.member.c_str(),
          .id = event.id.c_str(),
          .zone = event.zone.c_str(),
          .origin_pool = event.origin_pool.c_str(),
          .gateway = event.gateway.c_str(),
          .payload = payload.c_str(),
          .size = payload.size(),
          .generation = event.generation,
          .sequence = event.sequence,
          .signers = to_c(arena, event.signers),
          .member_roles = to_c(arena, event.member_roles),
          .member_zone = event.member_zone.c_str(),
          .is_call = event.is_call,
          .deadline_ms = to_milliseconds(event.deadline)};
}

quorumor_answers to_c(Arena& arena, const Answers& answers) {
  const auto convert = [](const Answer& answer) {
    return quorumor_answer{.member = answer.member.c_str(),
                           .pool = answer.pool.c_str(),
                           .payload = answer.payload ? answer.payload->c_str() : nullptr,
                           .size = answer.payload ? answer.payload->size() : 0,
                           .failed = answer.failed,
                           .truncated = answer.truncated};
  };
  return {answers.answers.size(), pointers_to(arena, answers.answers, convert), to_c(arena, answers.missing)};
}

quorumor_state to_c(Arena& arena, const StateUpdate& update) {
  return {update.member.c_str(), update.id.c_str(), to_pairs(arena, update.changes)};
}

quorumor_states to_c(Arena& arena, const std::vector<PublishedState>& states) {
  const auto convert = [&arena](const PublishedState& state) {
    return quorumor_state{state.member.c_str(), state.id.c_str(), to_pairs(arena, state.values)};
  };
  return {states.size(), pointers_to(arena, states, convert)};
}

quorumor_view to_c(Arena& arena, const ViewInfo& view) {
  const auto convert = [&arena](const ViewMemberInfo& member) {
    return quorumor_view_member{.id = member.id.c_str(),
                                .name = member.name.c_str(),
                                .zone = member.zone.c_str(),
                                .roles = to_c(arena, member.roles),
                                .self = member.self,
                                .voter = member.voter};
  };
  return {view.token, view.members.size(), pointers_to(arena, view.members, convert)};
}

quorumor_quorum to_c(Arena& /*arena*/, const QuorumInfo& quorum) {
  return {.reason = quorum.reason.c_str(),
          .voters = quorum.voters,
          .voters_reachable = quorum.voters_reachable,
          .voters_needed = quorum.voters_needed,
          .enabled = quorum.enabled,
          .in_touch = quorum.in_touch};
}

quorumor_lease to_c(Arena& /*arena*/, const LeaseInfo& lease) {
  return {.leader = lease.leader.c_str(),
          .reason = lease.reason.c_str(),
          .token = lease.token,
          .until_ms = static_cast<std::uint64_t>(std::chrono::floor<std::chrono::milliseconds>(lease.until).count()),
          .wait_ms = static_cast<std::uint64_t>(lease.wait.count()),
          .held = lease.held};
}

quorumor_keys to_c(Arena& arena, const KeysInfo& keys) {
  return {.epoch = keys.epoch,
          .retired_through = keys.retired_through,
          .rotation_allowed_in_ms = static_cast<std::uint64_t>(keys.rotation_allowed_in.count()),
          .alive = keys.alive,
          .holders = keys.holders,
          .laggards = to_c(arena, keys.laggards),
          .keymaster = keys.keymaster};
}

quorumor_term to_c(Arena& /*arena*/, const TermInfo& term) {
  return {.authority = term.authority.c_str(), .root = term.root.c_str(), .number = term.number};
}

quorumor_stats to_c(Arena& arena, const std::map<std::string, std::uint64_t>& stats) {
  return {{stats.size(), array_of(arena, stats, [](const auto& entry) { return entry.first.c_str(); })},
          array_of(arena, stats, [](const auto& entry) { return entry.second; })};
}

quorumor_log_entry to_c(Arena& /*arena*/, const LogEntry& entry) {
  return {.time_ms = to_milliseconds(entry.at),
          .level = entry.level_name(),
          .kind = entry.kind.c_str(),
          .member = entry.member.c_str(),
          .message = entry.message.c_str()};
}

}  // namespace quorumor::c

void quorumor_free(const void* result) {
  if (result == nullptr) return;
  auto* const arena = const_cast<quorumor::c::Arena*>(&quorumor::c::arena_of(result));
  if (arena->reply && arena->process != ::getpid()) return;  // its destructor would use the parent's node
  arena->~Arena();
  ::operator delete(arena);
}
