#include "membership/load/overload.h"
#include "membership/parts/services/cluster_features.h"
#include "membership/state/tag_pacer.h"
#include "membership/table/floor_record.h"
#include "node/core/certify.h"
#include "node/core/explanation.h"
#include "node/core/impl.h"
#include "services/clocks/own_clock.h"
#include "services/events/sync_progress.h"
#include "services/keys/foreign_chains.h"
#include "services/keys/protection/protection_watch.h"
#include "services/keys/provisional.h"
#include "services/succession/bans.h"
#include "services/views/operations.h"
#include "services/views/views.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quorumor {

namespace {

// Snapshots are written at most this often: they cost an fsync and only save time at a restart.
constexpr Duration kSnapshotInterval = 10s;
// After a delivery the snapshot is due sooner, because a crash before the write repeats the event.
constexpr Duration kDeliveryInterval = 1s;
// The value of `ring_written` while the ring holds an announcement of this node that the disk has refused.
constexpr std::uint64_t kRingRefused = std::numeric_limits<std::uint64_t>::max();

bool is_for_network(const Output& output) noexcept {
  return std::holds_alternative<Transmit>(output) || std::holds_alternative<StreamRequest>(output);
}

// A quorum of the voters runs the views whatever happens to other members. Several voters join through each other. A
// single voter has nobody to join through if the others are gone, so it gives its seeds one round to answer.
// Where everybody votes, a node that was given seeds waits for them: its view may be from an early backup.
bool goes_on_as_only_voter(const NodeParts& state, const Joiner& joiner) {
  if (state.joined || state.leaving || state.ring.newest_with_key() == nullptr) return false;
  if (state.now < state.self->state_since + Joiner::kRedraw) return false;
  const ViewStatus status = ReadViewStatus{}.read(state.services);
  if (!status.is_voter || !status.in_touch || status.view->quorum() != 1) return false;
  return status.view->voting == Voting::named || !joiner.was_given_seeds();
}

}  // namespace

void NodeCore::Impl::begin(Instant now) {
  QUORUMOR_ASSERT(now >= state.now);
  const Instant before = std::exchange(state.now, now);
  state.out.begin();
  state.has_met_old_key = false;
  state.quotas.set_event_rate(event_rate(cluster_features(state)));
  if (!due || now <= *due) return;
  const Duration delay = now - *std::exchange(due, now);  // each stall counts once
  state.services.get<Overload>().on_late(delay);
  // A program may call its node while it reads no socket, so the backlog can be older than this stall.
  overdue_for += delay;
  if (overdue_for > state.config.probe_timeout) {
    state.quotas.on_pause(std::min(before, now - overdue_for), now);
    network.on_backlog();
  }
  if (delay > state.config.probe_timeout) on_gap(delay);
}

// This process did not run when it should have: it was stopped, or its machine was. What it did not hear meanwhile
// waits in its sockets, so nothing is concluded from it: probes and windows start again.
// The probes of an overloaded node outwait its stalls instead. If each stall ended them, it would detect no crash.
// It also keeps the nacks that it owes as a relay. Without them, the last probes of others would all be extended.
void NodeCore::Impl::on_gap(Duration delay) {
  ++state.counters.gaps;
  state.services.get<SyncProgress>().on_stall(delay);
  if (delay >= state.services.get<Overload>().patience()) return forget_silence();
  each(*this, []<class Machine>(Machine& m) {
    constexpr bool kDetects = std::is_same_v<Machine, Probes> || std::is_same_v<Machine, Relayer> ||
                              std::is_same_v<Machine, Watch> || std::is_same_v<Machine, Transitions>;
    if constexpr (!kDetects && requires { m.on_gap(); }) m.on_gap();
  });
}

void NodeCore::Impl::forget_silence() {
  each(*this, [](auto& m) {
    if constexpr (requires { m.on_gap(); }) m.on_gap();
  });
}

void NodeCore::Impl::erase(Member& member) {
  QUORUMOR_ASSERT(&member != state.self);
  each(*this, [&](auto& m) {
    if constexpr (requires { m.on_erase(member); }) m.on_erase(member);
  });
  transitions.names().release(member);
  state.queue.erase_about(member.id());
  if (const auto link = state.contacts[member].link; link != Links::kNone) state.links.remove(link);
  state.table.erase(member.id());
  state.snapshot_dirty = true;
}

void NodeCore::Impl::forget(Member& member) {
  for (Member* const former : transitions.names().former_holders(member)) forget(*former);
  ++state.counters.members_forgotten;
  const bool is_known = member.state != MemberState::unknown;
  if (is_known) state.event(Event::Kind::member_forgotten, member, to_string(member.state));
  const WallTime until = std::min(member.credential->credential.not_after, kRecordTimeMax);
  if (member.core) state.floors.add({member.id(), member.core->core.at, until});
  state.floors.keep_credential(member.credential->record);
  if (member.core) state.floors.keep_core(member.core->record);
  if (const Floor* const floor = state.floors.find(member.id())) writer.floors.push_back(*floor);
  erase(member);
}

std::span<const Output> NodeCore::Impl::end() {
  settle();
  persist();
  note_due();
  return state.out.list();
}

void NodeCore::Impl::note_due() {
  // What has just become due may carry a time long past (a tick that nothing needed): lateness counts from now, or
  // any datagram after it would pass for the end of a pause.
  due = earliest();
  if (due) due = std::max(*due, state.now);
}

Instant NodeCore::Impl::snapshot_due() const noexcept {
  return events.is_unwritten() ? snapshot_at - (kSnapshotInterval - kDeliveryInterval) : snapshot_at;
}

void NodeCore::Impl::persist() {
  // Behind an announcement of this node that is being written, the ring would take its place on disk.
  if (ring_written != state.ring.version() && ring_written != kRingRefused && !own.is_pending()) {
    ring_written = state.ring.version();
    const bool is_first = std::exchange(is_first_epoch, false);
    const bool has_own_news = own.take_news();
    if (!own.is_on_disk(ring_written)) {
      if (has_own_news) state.out.push(Persist{Persist::What::ring, true, state.ring.serialize()});
      // The driver repeats only a write of this kind. A first epoch that could not be written is given up.
      if (!is_first) state.out.push(Persist{Persist::What::ring, false, state.ring.serialize()});
    }
  }
  state.services.tell(&Service::on_call_end);
  if (ring_written == kRingRefused && !own.is_pending() && std::ranges::any_of(state.out.list(), is_for_network)) {
    ring_written = state.ring.version();
    own.take_news();
    state.out.push(Persist{Persist::What::ring, true, state.ring.serialize()});
  }
  if (state.snapshot_dirty && state.now >= snapshot_due()) {
    state.snapshot_dirty = false;
    snapshot_at = state.now + kSnapshotInterval;
    if (!writes_snapshots) {
      writer.floors.clear();
    } else if (ByteVector news = next_members(); !news.empty()) {
      state.out.push(Persist{Persist::What::members, false, std::move(news)});
    }
    events.note_written();
  }
}

// An announcement and a generation are this node's once they are on disk.
void NodeCore::Impl::on_written(Persist::What what, bool on_disk) {
  if (what == Persist::What::ring && !on_disk && !own.is_pending() && !writes_term_epoch) ring_written = kRingRefused;
  if (what == Persist::What::ring) keymaster.on_written(on_disk);
  if (what == Persist::What::ring && std::exchange(writes_term_epoch, false)) on_term_epoch_written(on_disk);
  if (what == Persist::What::generation) self.on_written(on_disk);
  if (what == Persist::What::credential) renewal.on_written(on_disk);
  if (what == Persist::What::credential) {
    if (const SuccessionPtr next = terms.on_credential_written(on_disk)) enter_term(*next);
  }
  for (const auto& [declaration, service] : state.services.all()) {
    if (declaration->file && &*declaration->file == declared_file(what)) service->on_written(on_disk);
  }
  if (terms.is_waiting() && !must_ask_for_term()) stop_asking_for_term();
  if (what == Persist::What::members && !on_disk) {  // the file is gone: changes cannot follow what is not there
    writer.whole_bytes = 0;
    state.snapshot_dirty = true;
  }
}

std::optional<Instant> NodeCore::Impl::earliest() const {
  std::optional<Instant> best;
  if (terms.is_waiting()) {
    keep_earlier(best, connections.next_deadline());
    keep_earlier(best, term_courier.next_deadline());
  }
  if (state.silent) return best;
  each(*this, [&](const auto& m) {
    if constexpr (requires { m.next_deadline(); }) keep_earlier(best, m.next_deadline());
  });
  if (state.snapshot_dirty) keep_earlier(best, snapshot_due());
  return best;
}

NodeCore::NodeCore(CoreOptions options, const ValidatedConfig& config, Instant now, WallTime wall) {
  Snapshot snapshot = std::move(options.snapshot);
  const std::vector<VerdictRecord> verdicts = options.verdicts;
  const std::vector<Endpoint> seeds = options.seeds;
  EventRules event_rules = std::move(options.event_rules);
  AllowRules allow_rules = std::move(options.allow_rules);
  const bool had_ring = options.ring.has_value();
  impl_ = std::make_unique<Impl>(std::move(options), *config, now, wall);
  Impl& i = *impl_;
  Impl::each(i, [&i](auto& machine) { i.state.services.add_machine(machine); });
  i.state.adapt_policy();  // with the stored history, which ProtectionWatch has just read
  i.events.gate.rules = std::move(event_rules);
  i.events.gate.access.set_rules(std::move(allow_rules));
  i.events.gate.access.rights.present_order = &i.terms.present();
  i.state.services.set_probes(i.probes);
  i.ring_told = i.ring_written = had_ring ? i.state.ring.version() : 0;
  i.own.take_news();
  i.snapshot_at = now + kSnapshotInterval;
  i.revocations.restore(verdicts);
  i.carry_over(snapshot);
  for (const SnapshotRecord& record : snapshot.members) {
    if (is_floor_record(record)) continue;
    i.intake.restore(record);
    i.reaper.restore(record);
  }
  for (const Floor& floor : snapshot.floors) {
    const Member* const member = i.state.table.find(floor.id);
    if (member == nullptr || !member->core) i.state.floors.add(floor);  // only a claim ends a floor
  }
  for (const SnapshotRecord& record : snapshot.members) {
    if (!is_floor_record(record)) continue;
    i.state.floors.keep_credential(record.body);
    i.state.floors.keep_core(record.core);
  }
  i.events.restore(snapshot);
  i.self.begin(i.events.former_events());
  i.transitions.standing().restore(snapshot.live_peak, snapshot.absences);
  i.transitions.names().on_period();
  i.epochs.begin();
  i.keymaster.on_ring();
  i.anchors.restore(snapshot.anchors);
  i.joiner.add_seeds(seeds, false);
  i.joiner.remember_members();
  i.roll_call.begin();
  if (had_ring && i.joiner.may_find_others()) i.sender.pacer().assume_earlier_process();
}

NodeCore::~NodeCore() = default;

void NodeCore::Impl::start() {
  if (terms.present()) state.services.get<Views>().recover_first_view(*terms.present());
  state.services.tell(&Service::on_start);
  if (state.silent) return;
  if (const auto doubt = doubt_of_own_clock(state)) state.event(Event::Kind::clock_warning, *state.self, *doubt);
  probe_cycle.start();
  term_courier.on_start();
  joiner.on_timer();
  // The only member that is left, started again: there is nobody to ask.
  if (state.ring.newest_with_key() != nullptr && !joiner.may_find_others()) joiner.set_joined("alone");
}

std::span<const Output> NodeCore::start(Instant now) {
  impl_->begin(now);
  impl_->must_ask_for_term() ? impl_->ask_for_term() : impl_->start();
  return impl_->end();
}

std::span<const Output> NodeCore::on_datagram(Instant now, const Endpoint& from, Bytes datagram) {
  impl_->begin(now);
  const auto end_early = [&i = *impl_] { return i.ring_written == kRingRefused ? i.end() : i.state.out.list(); };
  if (impl_->visits.on_datagram(from, datagram)) return end_early();
  // Services answer at the end of the call, so the limit lasts until then.
  const Sender::Metering metering(impl_->sender, from, datagram.size());
  // Garbage costs no more than its rejection: what else is due is due as before.
  if (!impl_->receiver.on_datagram(from, datagram)) return end_early();
  return impl_->end();
}

std::span<const Output> NodeCore::on_refused(Instant now, const Endpoint& to, Bytes quote, bool is_by_router) {
  impl_->begin(now);
  if (impl_->state.silent) return impl_->end();
  const Services& services = impl_->state.services;
  is_by_router ? services.tell(&Service::on_rejected, to) : services.tell(&Service::on_refused, to, quote);
  return impl_->end();
}

std::span<const Output> NodeCore::on_stream(Instant now, StreamId stream, const StreamEvent& event) {
  impl_->begin(now);
  if (!impl_->network.on_stream(stream, event)) impl_->connections.on_stream(stream, event);
  return impl_->end();
}

std::span<const Output> NodeCore::on_timer(Instant now) {
  Impl& i = *impl_;
  i.begin(now);
  i.overdue_for = {};
  if (i.terms.is_waiting()) {
    i.connections.on_timer();
    i.term_courier.has_asked_in_vain() ? i.stop_asking_for_term() : i.term_courier.on_timer();
    return i.end();
  }
  if (i.state.silent) return i.end();
  if (i.term_courier.is_first_epoch_due()) {
    i.begin_term_epoch();
    return i.writes_term_epoch ? i.state.out.list() : i.end();  // nothing follows from the epoch until it is on disk
  }
  if (i.state.links.needs_new_session_key()) {
    // More peers were forgotten than their marks can be kept for: with a new key nothing captured opens any more.
    // Two keys in one generation are the proof of a copy: the key goes with a later generation.
    i.state.links.set_session(SessionKey::generate(i.state.secret_rng));
    i.transitions.on_session_key_replaced();
    i.self.advance();
    i.self.outlive(i.state.generation);
    return i.end();
  }
  if (goes_on_as_only_voter(i.state, i.joiner))
    i.joiner.set_joined("alone: it is the only voter, and no member answers");
  // Each turn is over, with what follows from it, before the next machine has its own: a sweep that did not know of the
  // probes that have just ended would begin them again.
  Impl::each(i, [&i](auto& m) {
    if constexpr (requires { m.on_timer(); }) {
      m.on_timer();
      i.settle();
    }
  });
  i.order.on_timer();  // last, because tunnels and resumed channels hand over received payloads in their timers
  return i.end();
}

std::optional<Instant> NodeCore::next_deadline() const { return impl_->due; }

std::span<const Output> NodeCore::on_written(Instant now, Persist::What what, bool on_disk) {
  impl_->begin(now);
  impl_->on_written(what, on_disk);
  return impl_->end();
}

std::span<const Output> NodeCore::resume(Instant now, WallTime wall, const ByteArray<32>& entropy) {
  set_wall_clock(now, wall);
  Impl& i = *impl_;
  i.begin(now);
  if (i.state.silent) return i.end();
  i.state.services.tell(&Service::on_gap);
  i.state.services.get<SyncProgress>().on_resume();
  i.state.public_rng = Drbg(entropy, "public");
  i.state.secret_rng = Drbg(entropy, "secret");
  i.state.links.set_session(SessionKey::generate(i.state.secret_rng));
  i.transitions.on_session_key_replaced();
  i.self.advance();  // others need the new key, whatever the disk does
  i.channels.reopen_all();
  i.self.outlive(i.state.generation);
  return i.end();
}

bool NodeCore::needs_entropy() const noexcept { return impl_->session_renewal.needs_entropy(); }

std::span<const Output> NodeCore::renew_session_key(Instant now, const ByteArray<32>& entropy) {
  impl_->begin(now);
  impl_->session_renewal.renew(entropy);
  return impl_->end();
}

std::span<const Output> NodeCore::set_addresses(Instant now, std::span<const Endpoint> endpoints) {
  Impl& i = *impl_;
  i.begin(now);
  if ((i.state.silent && !i.terms.is_waiting()) || std::ranges::equal(endpoints, i.state.advertise)) return i.end();
  i.state.advertise.assign(endpoints.begin(), endpoints.end());
  i.network.on_moved();
  i.self.advance();
  return i.end();
}

void NodeCore::set_wall_clock(Instant now, WallTime wall) {
  impl_->state.wall_offset = wall.time_since_epoch() - now.time_since_epoch();
}

// --- commands from an operator or an embedding program --------------------------------------------------------------

void NodeCore::Impl::begin_first_epoch(const ClusterParameters& parameters, std::uint32_t census) {
  EpochKey key = EpochKey::generate(state.secret_rng);
  Announcement a;
  a.signer = state.id();
  a.signer_serial = state.self->credential->credential.serial;
  a.generation = state.generation;
  a.epoch = Epoch{1};
  a.commitment = key.commitment(state.ring.cluster());
  a.parameters = state.services.get<ProtectionWatch>().raise_first_epoch(parameters);
  a.parameters.features |= kBaseFeatures;
  // Whoever begins with a shorter interval than the usual floor has chosen a lower one.
  a.parameters.interval_floor_s = std::min(parameters.interval_floor_s, parameters.min_interval_s);
  a.signed_at = state.wall_now();
  a.census = census;
  const auto link = state.draws.link(state.self->credential->whole().draws, a.signed_at);
  QUORUMOR_ASSERT(link.has_value());
  a.link = *link;
  state.ring.bootstrap(sign_announcement(state.identity, state.ring.cluster(), std::move(a)), std::move(key),
                       state.self->credential->record);
  is_first_epoch = true;
}

std::span<const Output> NodeCore::bootstrap(Instant now, const ClusterParameters& parameters) {
  Impl& i = *impl_;
  QUORUMOR_ASSERT(i.state.ring.newest() == nullptr);
  QUORUMOR_ASSERT(i.state.self->credential->whole().has_role(kKeymasterRole));
  i.begin(now);
  i.begin_first_epoch(parameters, 1);
  i.state.provisional.end();
  i.joiner.set_joined("started a new cluster");
  return i.end();
}

std::span<const Output> NodeCore::tell_members(Instant now, std::uint32_t members, WallTime told_at) {
  impl_->begin(now);
  impl_->state.members_told = members;
  impl_->state.members_told_at = told_at;
  Census& census = impl_->state.census;
  const std::size_t before = census.stated();
  impl_->state.adapt_census();
  if (census.stated() > before) census.judge_anew();
  return impl_->end();
}

std::span<const Output> NodeCore::leave(Instant now) {
  impl_->begin(now);
  impl_->leave.begin();
  return impl_->end();
}

void NodeCore::begin_call(Instant now) { impl_->begin(now); }
std::span<const Output> NodeCore::end_call() { return impl_->end(); }

Fallible<std::span<const Output>> NodeCore::call(Instant now, const AnyOperation& operation, Ticket ticket) {
  impl_->begin(now);
  BOOST_OUTCOME_TRY(std::any result, operation.start(impl_->state.services, ticket));
  impl_->end();
  // Last, so that the driver knows by then whether the call's writes have failed.
  if (result.has_value() && ticket != kNoTicket) impl_->state.out.push(OperationNews{ticket, std::move(result)});
  return impl_->state.out.list();
}

const Services& NodeCore::services() const noexcept { return impl_->state.services; }

bool NodeCore::set_metadata(Instant now, Bytes metadata) {
  if (metadata.size() > limits::kMetadata) return false;
  impl_->begin(now);
  impl_->state.services.get<TagPacer>().set(metadata);
  impl_->note_due();  // there is something to gossip now
  return true;
}

// --- queries, and names for values ----------------------------------------------------------------------------------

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
    out.failed_live += m->is_failed() && m->counts() ? 1 : 0;
    out.old_protocol_members += speaks_old_protocol(s, *m) ? 1 : 0;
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
  out.often_accused = impl_->self.is_often_accused() && s.reach.relays.empty();
  out.joined = s.joined;
  out.generation = s.generation;
  out.incarnation = s.self->core->core.at.incarnation;
  out.clones_outbid = impl_->self.clones_outbid();
  out.lag = s.services.get<Overload>().lag();
  out.recent_lag = s.services.get<Overload>().recent_lag();
  out.queued_rumors = s.queue.size();
  out.serial = s.self->credential->credential.serial;
  out.not_after = s.self->credential->credential.not_after;
  out.revocations = s.verdicts.revocations();
  out.proofs = s.verdicts.convictions() - s.services.get<Bans>().unproven();
  out.force_leaves = s.verdicts.force_leaves();
  out.features = cluster_features(s);
  out.network = impl_->network.view();
  out.address_conflicts = impl_->probes.conflicts().list();
  for (const ForeignChains::Chain& c : s.foreign.all()) out.foreign_chains += c.told ? 1 : 0;
  return out;
}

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
      v.features = m == impl_->state.self ? impl_->state.software.features() : m->body->features;
      v.release = m == impl_->state.self ? impl_->state.software.release : m->body->fields().release;
    }
    // The application reads its own tags back, even while their claim waits.
    if (m == impl_->state.self && impl_->state.services.get<TagPacer>().is_waiting())
      v.metadata = impl_->state.metadata;
    const Contact& contact = impl_->state.contacts[*m];
    const RoundTrips& trips = impl_->probes.round_trips(*m);
    if (contact.proven && contact.proven->is_ip()) v.proven = contact.proven;
    v.source = contact.source;
    v.answers = contact.answers;
    v.path = kind_of_path(impl_->state, *m);
    v.is_hidden = has_relays(*m);
    if (v.path == PathKind::relayed) {
      v.relay = impl_->state.table.find(member_of(*path_to(impl_->state, *m)))->credential->credential.name;
    }
    if (contact.last_heard != Instant{}) v.heard = impl_->state.now - contact.last_heard;
    if (contact.unanswered_since) v.phi = trips.phi(impl_->state.now - *contact.unanswered_since);
    if (trips.samples() >= RoundTrips::kFew) v.round_trip = trips.mean();
    v.self = m == impl_->state.self;
    v.lapsed = m->lapsed;
    v.met = m->met;
    v.failed = m->is_failed();
    v.superseded = m->superseded;
    v.stated_epoch = contact.stated.epoch;
    v.stated_commitment = contact.stated.commitment;
    if (const auto* newest = impl_->state.ring.newest_with_key(); newest != nullptr && v.self) {
      v.stated_epoch = newest->epoch();
      v.stated_commitment = commitment_prefix(newest->commitment());
    }
    visit(v);
  }
}

void NodeCore::for_each_peer(Instant now, const std::function<void(const PeerView&)>& visit) const {
  const NodeParts& s = impl_->state;
  PeerView v;
  v.channels.resize(declared_budgets().size());
  for (const auto& m : s.table.all()) {
    bool is_known = false;
    for (std::size_t i = 0; i < v.channels.size(); ++i) {
      v.channels[i] = s.quotas.use_of(now, *m, static_cast<Channel>(i));
      is_known = is_known || v.channels[i].used != 0 || v.channels[i].refused != 0;
    }
    if (!is_known) continue;
    v.id = m->id();
    v.name = m->credential->credential.name;
    visit(v);
  }
}

std::optional<Explanation> NodeCore::explain(Instant now, std::string_view name) const {
  return quorumor::explain(impl_->state, impl_->transitions, impl_->probes, name, now);
}

ByteVector NodeCore::certify(const NodeId& id) const {
  const Member* const member = impl_->state.table.find(id);
  return member != nullptr ? quorumor::certify(impl_->state, impl_->transitions, *member) : ByteVector{};
}

NodeId NodeCore::id() const noexcept { return impl_->state.id(); }
Credential NodeCore::credential() const { return impl_->state.self->credential->whole(); }
const Keyring& NodeCore::ring() const noexcept { return impl_->state.ring; }

Snapshot NodeCore::snapshot() const { return impl_->snapshot(); }
const Authorities& NodeCore::authorities() const noexcept { return impl_->state.authorities; }
bool NodeCore::asks_for_term() const noexcept { return impl_->terms.is_waiting(); }
const Verdicts& NodeCore::verdicts() const noexcept { return impl_->state.verdicts; }

const char* to_string(PathKind kind) noexcept {
  switch (kind) {
    case PathKind::none: return "none";
    case PathKind::direct: return "direct";
    case PathKind::punched: return "punched";
    case PathKind::relayed: return "relayed";
    case PathKind::stream: return "tcp";
  }
  return "?";
}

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

namespace {

struct EventNames {
  const char* name;
  const char* in_traces = name;  // the simulator's spelling
};

EventNames names_of(Event::Kind kind) noexcept {
  switch (kind) {
    case Event::Kind::member_alive: return {"alive"};
    case Event::Kind::member_suspect: return {"suspect"};
    case Event::Kind::member_unreachable: return {"unreachable"};
    case Event::Kind::member_dead: return {"dead"};
    case Event::Kind::member_left: return {"left"};
    case Event::Kind::member_updated: return {"updated"};
    case Event::Kind::member_evicted: return {"evicted"};
    case Event::Kind::joined: return {"joined"};
    case Event::Kind::join_refused: return {"join_refused", "join-refused"};
    case Event::Kind::seed_refused: return {"seed_refused", "seed-refused"};
    case Event::Kind::peer_refused: return {"peer_refused", "peer-refused"};
    case Event::Kind::join_failed: return {"join_failed", "join-failed"};
    case Event::Kind::refuted: return {"refuted"};
    case Event::Kind::clone_alarm: return {"clone_alarm", "clone-alarm"};
    case Event::Kind::revoked: return {"revoked"};
    case Event::Kind::left: return {"leave_done", "leave-done"};
    case Delivery::Kind::user_event: return {"user_event", "user-event"};
    case Delivery::Kind::query: return {"query"};
    case Event::Kind::epoch_began: return {"epoch_began", "epoch-began"};
    case Event::Kind::epoch_retired: return {"epoch_retired", "epoch-retired"};
    case Event::Kind::clock_warning: return {"clock_warning", "clock-warning"};
    case Event::Kind::authority_endorsed: return {"authority_endorsed", "authority-endorsed"};
    case Event::Kind::renewed: return {"renewed"};
    case Event::Kind::eclipsed: return {"eclipsed"};
    case Event::Kind::address_conflict: return {"address_conflict", "address-conflict"};
    case Event::Kind::foreign_chain: return {"foreign_chain", "foreign-chain"};
    case Event::Kind::chain_adopted: return {"chain_adopted", "chain-adopted"};
    case Event::Kind::member_forgotten: return {"forgotten"};
    case Event::Kind::member_failed: return {"failed"};
    case Event::Kind::member_recovered: return {"recovered"};
    case Event::Kind::member_cloned: return {"cloned"};
    case Event::Kind::undeliverable: return {"undeliverable"};
  }
  const DeclaredNotice* const declared = declared_notice(kind);
  return declared != nullptr ? EventNames{declared->word.c_str(), declared->in_traces.c_str()} : EventNames{"unknown"};
}

}  // namespace

const char* event_name(Event::Kind kind) noexcept { return names_of(kind).name; }
const char* to_string(Event::Kind kind) noexcept { return names_of(kind).in_traces; }

}  // namespace quorumor
