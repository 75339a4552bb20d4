#include "sim/check/least_quorum.h"

#include <algorithm>

namespace quorumor::sim {

LeastQuorum::Process& LeastQuorum::process_of(const Stage& stage, World::Index node) {
  processes_.resize(stage.world.size());
  Process& process = processes_[node];
  if (process.boot != stage.world.boot(node) || process.term != stage.world.term_of(node)) {
    process = {};
    process.boot = stage.world.boot(node);
    process.term = stage.world.term_of(node);
  }
  process.peers.resize(stage.world.size());
  return process;
}

void LeastQuorum::set(Process& process, World::Index peer, Peer state, Instant now) {
  process.live -= process.peers[peer] == Peer::live ? 1 : 0;
  process.live += state == Peer::live ? 1 : 0;
  process.peers[peer] = state;
  if (process.live < process.peak && now < process.peak_at + kPeakFor) return;
  process.peak = process.live;
  process.peak_at = now;
}

void LeastQuorum::note_ring(const Stage& stage, World::Index node) {
  const NodeParts& state = look_into(stage.world, node);
  for (const Keyring::Entry& entry : state.ring.drawing()) {
    const ClusterParameters& p = entry.announcement.announcement.parameters;
    const DrawnBy by = p.path_attacker ? DrawnBy::path_attacker : DrawnBy::chance;
    tables_.try_emplace({p.beta_ppm, p.epsilon_exponent, by}, p.beta_ppm, p.epsilon_exponent, by);
  }
  const Keyring::Entry* const newest = state.ring.newest_with_key();
  std::size_t census = newest != nullptr ? newest->announcement.announcement.census : 0;
  if (state.members_told != 0) census = std::min<std::size_t>(census, state.members_told);
  Process& process = process_of(stage, node);
  if (std::exchange(process.census, census) != census) process.census_at = stage.world.now();
  if (census >= kQuorumMembersMin) least_census_ = std::min(census, least_census_.value_or(census));
}

void LeastQuorum::on_second(const Stage& stage) {
  for (World::Index i = 0; i < stage.world.size(); ++i) {
    if (stage.world.is_running(i)) note_ring(stage, i);
  }
}

void LeastQuorum::on_event(const Stage& stage, const Recorded& r) {
  note_ring(stage, r.node);
  const MemberState told = state_told_by(r.event.kind);
  if (told == MemberState::left) left_at_.try_emplace(r.event.id, r.at);
  const auto peer = stage.world.find(r.event.id);
  Process& process = process_of(stage, r.node);
  if (!peer || process.peers[*peer] == Peer::unheard) return;
  if (r.event.kind == Event::Kind::member_forgotten) return set(process, *peer, Peer::unheard, r.at);
  if (told == MemberState::unknown) return;
  set(process, *peer, told == MemberState::alive || told == MemberState::suspect ? Peer::live : Peer::gone, r.at);
}

// A liar may send a frame that another member sealed, so only honest senders count.
void LeastQuorum::on_delivery(const Stage& stage, World::Index from, World::Index to) {
  accepted_.reset();
  if (from >= stage.cast.size() || from == to || !stage.cast.is_honest(from)) return;
  if (process_of(stage, to).peers[from] == Peer::unheard) accepted_ = accepted_messages(look_into(stage.world, to));
}

void LeastQuorum::on_delivered(const Stage& stage, World::Index from, World::Index to) {
  const auto before = std::exchange(accepted_, std::nullopt);
  if (!before || !stage.world.is_running(to) || accepted_messages(look_into(stage.world, to)) == *before) return;
  const Member* const member = held_by(stage.world, to, stage.world.id(from));
  if (member != nullptr && member->is_live()) set(process_of(stage, to), from, Peer::live, stage.world.now());
}

std::size_t LeastQuorum::members(const Stage& stage, World::Index node) {
  const Instant now = stage.world.now();
  const Process& process = process_of(stage, node);
  const Duration peak_for = stage.world.clock(node).world_duration_of(kPeakFor);
  std::size_t before = now < process.peak_at + peak_for ? process.peak : 1;
  // The census may have come after the decision, in the same call. A node may have heard its quarter long ago.
  const bool knew_census = process.census >= kQuorumMembersMin && process.census_at < now;
  if (knew_census && now < stage.began + peak_for - stage.scenario.warm_up) {
    before = std::max(before, (*least_census_ + 3) / 4);
  }
  const auto has_left = [now](const auto& entry) { return entry.second + kLeftFor <= now; };
  const auto left = static_cast<std::size_t>(std::count_if(left_at_.begin(), left_at_.end(), has_left));
  return std::max(process.live, before - std::min(before, left));
}

Committee LeastQuorum::quorum(const Stage& stage, World::Index node) {
  std::optional<Committee> out;
  const std::size_t least = members(stage, node);
  for (auto& [parameters, table] : tables_) {
    for (std::size_t n = least; n <= stage.world.size(); ++n) {
      const Committee each = table.at(n);
      if (!out) out = each;
      out->observers = std::min(out->observers, each.observers);
      out->threshold = std::min(out->threshold, each.threshold);
      out->tolerated = std::min(out->tolerated, each.tolerated);
    }
  }
  return out.value_or(Committee{});
}

}  // namespace quorumor::sim
