// Queries of the core, and names for its values. Nothing here changes state.
#include "membership/parts/cluster_features.h"
#include "node/core/certify.h"
#include "node/core/explanation.h"
#include "node/core/impl.h"
#include "services/keys/foreign_chains.h"
#include "services/keys/keymaster/keys_view.h"

namespace quorumor {

Stats NodeCore::stats() const {
  const NodeParts& s = impl_->state;
  Stats out;
  out.counters = s.counters;
  out.over_budget = s.quotas.refused();
  if (const auto* newest = s.ring.newest_with_key()) out.epoch = newest->epoch();
  out.ring_live = s.ring.entries().size();
  for (const Keyring::Entry& entry : s.ring.entries()) out.ring_keys += entry.has_key() ? 1 : 0;
  out.ring_retired = s.ring.retired().size();
  out.retired_floor = s.ring.retired_floor();
  out.health = s.health.score();
  for (const auto& m : s.table.all()) {
    ++(m->lapsed ? out.lapsed : out.by_state[static_cast<std::size_t>(m->state)]);
    out.unconfirmed += m->state == MemberState::alive && !m->lapsed && !m->met ? 1 : 0;
    out.failed += m->is_failed() ? 1 : 0;
    out.failed_alive += m->is_failed() && m->state == MemberState::alive && !m->lapsed && m->met ? 1 : 0;
    out.protocol_1_members += m->is_live() && m->body && !has_all(m->body->features, kProtocol2) ? 1 : 0;
    out.keymasters += m->counts() && !m->is_failed() && m->credential->credential.is_keymaster ? 1 : 0;
  }
  out.hindrance = impl_->transitions.hindrance();
  out.floors = s.floors.size();
  out.quorum = s.policy->quorum();
  out.census = s.census.stated();
  out.knows_enough = quorumor::knows_enough(s);
  out.may_judge = quorumor::may_judge(s);
  out.holds_all = quorumor::holds_all(s);
  out.view = s.sampler.view().members().size();
  out.often_accused = impl_->self.is_often_accused();
  out.joined = s.joined;
  out.generation = s.generation;
  out.incarnation = s.self->core->core.at.incarnation;
  out.clones_outbid = impl_->self.clones_outbid();
  out.queued_rumors = s.queue.size();
  out.serial = s.self->credential->credential.serial;
  out.not_after = s.self->credential->credential.not_after;
  out.revocations = s.verdicts.revocations();
  out.proofs = s.verdicts.convictions();
  out.force_leaves = s.verdicts.force_leaves();
  out.features = cluster_features(s);
  out.address_conflicts = impl_->probes.conflicts().list();
  for (const ForeignChains::Chain& c : s.foreign.all()) out.foreign_chains += c.told ? 1 : 0;
  return out;
}

const EventRules& NodeCore::event_rules() const noexcept { return impl_->event_service.gate.rules; }
std::uint64_t NodeCore::events_refused() const noexcept { return impl_->event_service.gate.refused(); }

void NodeCore::for_each_member(const std::function<void(const MemberView&)>& visit) const {
  for (const auto& m : impl_->state.table.all()) {  // self was inserted first
    MemberView v;
    v.id = m->id();
    v.name = m->credential->credential.name;
    v.zone = m->credential->credential.zone;
    v.credential = Bytes(m->credential->record).first(m->credential->record.size() - limits::kSignature);
    v.state = m->state;
    v.not_after = m->credential->credential.not_after;
    v.since = m->state_since;
    if (m->core) v.at = m->core->core.at;
    if (m->body) {
      v.endpoints = &m->body->endpoints;
      v.metadata = m->body->metadata();
      v.protocol = m->body->protocol();
      v.features = m->body->features;
      v.release = m == impl_->state.self ? impl_->state.software.release : m->body->fields().release;
    }
    const Contact& contact = impl_->state.contacts[*m];
    const RoundTrips& trips = impl_->probes.round_trips(*m);
    v.proven = contact.proven;
    v.answers = contact.answers;
    if (contact.last_heard != Instant{}) v.heard = impl_->state.now - contact.last_heard;
    if (contact.unanswered_since) v.phi = trips.phi(impl_->state.now - *contact.unanswered_since);
    if (trips.samples() >= RoundTrips::kFew) v.round_trip = trips.mean();
    v.self = m == impl_->state.self;
    v.lapsed = m->lapsed;
    v.met = m->met;
    v.failed = m->is_failed();
    v.stated_epoch = contact.stated.epoch;
    v.stated_commitment = contact.stated.commitment;
    if (const auto* newest = impl_->state.ring.newest_with_key(); newest != nullptr && v.self) {
      v.stated_epoch = newest->epoch();
      v.stated_commitment = commitment_prefix(newest->commitment());
    }
    visit(v);
  }
}

void NodeCore::for_each_reached_seed(const std::function<void(const Endpoint&, std::string_view)>& visit) const {
  impl_->joiner.for_each_reached_seed([&](const Endpoint& at, const NodeId& by) {
    const Member* const member = impl_->state.table.find(by);
    if (member != nullptr && member->is_live()) visit(at, member->credential->credential.name);
  });
}

void NodeCore::for_each_peer(Instant now, const std::function<void(const PeerView&)>& visit) const {
  const NodeParts& s = impl_->state;
  for (const auto& m : s.table.all()) {
    PeerView v;
    bool is_known = false;
    for (std::size_t i = 0; i < declared_budgets().size(); ++i) {
      v.channels[i] = s.quotas.use_of(now, *m, static_cast<Channel>(i));
      is_known = is_known || v.channels[i].used != 0 || v.channels[i].refused != 0;
    }
    if (!is_known) continue;
    v.id = m->id();
    v.name = m->credential->credential.name;
    visit(v);
  }
}

const std::deque<SyncReport>& NodeCore::syncs() const noexcept { return impl_->sessions.log().all(); }

std::optional<Explanation> NodeCore::explain(Instant now, std::string_view name) const {
  return quorumor::explain(impl_->state, impl_->transitions, impl_->probes, name, now);
}

ByteVector NodeCore::certify(const NodeId& id) const {
  const Member* const member = impl_->state.table.find(id);
  return member != nullptr ? quorumor::certify(impl_->state, impl_->transitions, *member) : ByteVector{};
}

std::optional<KeysError> NodeCore::check_keymaster() const { return impl_->keymaster.check(); }
KeysView NodeCore::keys() const { return view_keys(impl_->state, impl_->epochs, impl_->keymaster); }
Laggards NodeCore::laggards(Epoch epoch, std::size_t most) const { return laggards_of(impl_->state, epoch, most); }

NodeId NodeCore::id() const noexcept { return impl_->state.id(); }
Credential NodeCore::credential() const { return impl_->state.self->credential->whole(); }
const Keyring& NodeCore::ring() const noexcept { return impl_->state.ring; }

Snapshot NodeCore::snapshot() const { return impl_->snapshot(); }
const Authorities& NodeCore::authorities() const noexcept { return impl_->state.authorities; }
const Verdicts& NodeCore::verdicts() const noexcept { return impl_->state.verdicts; }

const char* to_string(Cause::Kind kind) noexcept {
  switch (kind) {
    case Cause::Kind::none: return "none";
    case Cause::Kind::accusations: return "accusations";
    case Cause::Kind::silence: return "silence";
    case Cause::Kind::own_word: return "own_word";
    case Cause::Kind::force_leave: return "force_leave";
    case Cause::Kind::revocation: return "revocation";
    case Cause::Kind::proof: return "proof";
  }
  return "?";
}

const char* to_string(Event::Kind kind) noexcept {
  switch (kind) {
    case Event::Kind::member_alive: return "alive";
    case Event::Kind::member_suspect: return "suspect";
    case Event::Kind::member_unreachable: return "unreachable";
    case Event::Kind::member_dead: return "dead";
    case Event::Kind::member_left: return "left";
    case Event::Kind::member_updated: return "updated";
    case Event::Kind::member_evicted: return "evicted";
    case Event::Kind::joined: return "joined";
    case Event::Kind::join_refused: return "join-refused";
    case Event::Kind::seed_refused: return "seed-refused";
    case Event::Kind::peer_refused: return "peer-refused";
    case Event::Kind::join_failed: return "join-failed";
    case Event::Kind::refuted: return "refuted";
    case Event::Kind::clone_alarm: return "clone-alarm";
    case Event::Kind::revoked: return "revoked";
    case Event::Kind::left: return "leave-done";
    case Event::Kind::query: return "query";
    case Event::Kind::user_event: return "user-event";
    case Event::Kind::epoch_began: return "epoch-began";
    case Event::Kind::epoch_retired: return "epoch-retired";
    case Event::Kind::clock_warning: return "clock-warning";
    case Event::Kind::authority_endorsed: return "authority-endorsed";
    case Event::Kind::renewed: return "renewed";
    case Event::Kind::eclipsed: return "eclipsed";
    case Event::Kind::address_conflict: return "address-conflict";
    case Event::Kind::foreign_chain: return "foreign-chain";
    case Event::Kind::chain_adopted: return "chain-adopted";
    case Event::Kind::member_forgotten: return "forgotten";
    case Event::Kind::member_failed: return "failed";
    case Event::Kind::member_recovered: return "recovered";
    case Event::Kind::member_cloned: return "cloned";
    case Event::Kind::undeliverable: return "undeliverable";
  }
  return "?";
}

}  // namespace quorumor
