#include "membership/table/floor_record.h"
#include "node/core/impl.h"
#include "services/joining/own_clock.h"

#include <algorithm>
#include <utility>

namespace quorumor {

namespace {

// Snapshots are written at most this often: they cost an fsync and only save time at a restart.
constexpr Duration kSnapshotInterval = 10s;
// After a delivery the snapshot is due sooner, because a crash before the write repeats the event.
constexpr Duration kDeliveryInterval = 1s;

}  // namespace

void NodeCore::Impl::begin(Instant now) {
  QUORUMOR_ASSERT(now >= state.now);
  state.now = now;
  state.out.begin();
  state.has_met_old_key = false;
  if (due && now > *due + state.config.probe_timeout) on_gap();
}

// This process did not run when it should have: it was stopped, or its machine was. What it did not hear meanwhile
// waits in its sockets, so nothing is concluded from it: probes are forgotten, windows start again.
void NodeCore::Impl::on_gap() {
  ++state.counters.gaps;
  each(*this, [](auto& m) {
    if constexpr (requires { m.on_gap(); }) m.on_gap();
  });
  due = state.now;  // this gap is seen; whatever comes of it begins now
}

void NodeCore::Impl::erase(Member& member) {
  QUORUMOR_ASSERT(&member != state.self);
  each(*this, [&](auto& m) {
    if constexpr (requires { m.on_erase(member); }) m.on_erase(member);
  });
  state.queue.erase_about(member.id());
  if (const auto link = state.contacts[member].link; link != Links::kNone) state.links.remove(link);
  state.table.erase(member.id());
  state.snapshot_dirty = true;
}

void NodeCore::Impl::forget(Member& member) {
  ++state.counters.members_forgotten;
  const bool is_known = member.state != MemberState::unknown;
  if (is_known) state.event(Event::Kind::member_forgotten, member, to_string(member.state));
  const WallTime until = std::min(member.credential->credential.not_after, kRecordTimeMax);
  if (member.core) state.floors.add({member.id(), member.core->core.at, until});
  state.floors.keep_credential(member.credential->record);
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
  if (ring_written != state.ring.version() && !own.is_pending()) {
    ring_written = state.ring.version();
    const bool is_first = std::exchange(is_first_epoch, false);
    if (!own.is_on_disk(ring_written)) state.out.push(Persist{Persist::What::ring, is_first, state.ring.serialize()});
  }
  state.services.tell(&Service::on_call_end);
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
  if (what == Persist::What::ring) keymaster.on_written(on_disk);
  if (what == Persist::What::generation) self.on_written(on_disk);
  if (what == Persist::What::credential) renewal.on_written(on_disk);
  for (const auto& [declaration, service] : state.services.all()) {
    if (declaration->file && declaration->file->slot == what) service->on_written(on_disk);
  }
  if (what == Persist::What::members && !on_disk) {  // the file is gone: changes cannot follow what is not there
    writer.whole_bytes = 0;
    state.snapshot_dirty = true;
  }
}

std::optional<Instant> NodeCore::Impl::earliest() const {
  std::optional<Instant> best;
  if (state.silent) return best;
  each(*this, [&](const auto& m) {
    if constexpr (requires { m.next_deadline(); }) keep_earlier(best, m.next_deadline());
  });
  if (state.snapshot_dirty) keep_earlier(best, snapshot_due());
  return best;
}

NodeCore::NodeCore(CoreOptions options, const ValidatedConfig& config, Instant now, WallTime wall) {
  Snapshot snapshot = std::move(options.snapshot);
  const std::vector<VerdictRecord> verdicts = std::move(options.verdicts);
  const std::vector<ByteVector> endorsements = std::move(options.endorsements);
  const std::vector<Endpoint> seeds = options.seeds;
  EventRules event_rules = std::move(options.event_rules);
  const bool had_ring = options.ring.has_value();
  impl_ = std::make_unique<Impl>(std::move(options), *config, now, wall);
  Impl& i = *impl_;
  i.event_service.gate.rules = std::move(event_rules);
  i.ring_told = i.ring_written = had_ring ? i.state.ring.version() : 0;
  i.snapshot_at = now + kSnapshotInterval;
  i.revocations.restore(verdicts, endorsements);
  for (const SnapshotRecord& record : snapshot.members) {
    if (!is_floor_record(record)) i.intake.restore(record);
  }
  for (const Floor& floor : snapshot.floors) {
    const Member* const member = i.state.table.find(floor.id);
    if (member == nullptr || !member->core) i.state.floors.add(floor);  // only a claim ends a floor
  }
  for (const SnapshotRecord& record : snapshot.members) {
    if (is_floor_record(record)) i.state.floors.keep_credential(record.body);
  }
  i.events.restore(snapshot);
  i.self.begin();
  i.transitions.standing().restore(snapshot.live_peak, snapshot.absences);
  i.epochs.begin();
  i.keymaster.on_ring();
  i.anchors.restore(snapshot.anchors);
  i.joiner.add_seeds(seeds, false);
  i.joiner.remember_members();
  i.roll_call.begin();
}

NodeCore::~NodeCore() = default;

std::span<const Output> NodeCore::start(Instant now) {
  impl_->begin(now);
  Impl& i = *impl_;
  i.state.services.tell(&Service::on_start);
  if (i.state.silent) return i.end();
  if (const auto doubt = doubt_of_own_clock(i.state)) i.state.event(Event::Kind::clock_warning, *i.state.self, *doubt);
  i.probe_cycle.start();
  i.joiner.on_timer();
  // The only member that is left, started again: there is nobody to ask.
  if (i.state.ring.newest_with_key() != nullptr && !i.joiner.may_find_others()) i.joiner.set_joined("alone");
  return i.end();
}

std::span<const Output> NodeCore::on_datagram(Instant now, const Endpoint& from, Bytes datagram) {
  impl_->begin(now);
  // Garbage costs no more than its rejection: what else is due is due as before.
  if (!impl_->receiver.on_datagram(from, datagram)) return impl_->state.out.list();
  return impl_->end();
}

std::span<const Output> NodeCore::on_stream(Instant now, StreamId stream, const StreamEvent& event) {
  impl_->begin(now);
  impl_->connections.on_stream(stream, event);
  return impl_->end();
}

std::span<const Output> NodeCore::on_timer(Instant now) {
  Impl& i = *impl_;
  i.begin(now);
  if (i.state.silent) return i.end();
  if (i.state.links.needs_new_session_key()) {
    // More peers were forgotten than their marks can be kept for: with a new key nothing captured opens any more.
    // Two keys in one generation are the proof of a copy: the key goes with a later generation.
    i.state.links.set_session(SessionKey::generate(i.state.secret_rng));
    i.self.advance();
    i.self.outlive(i.state.generation);
    return i.end();
  }
  // Each turn is over, with what follows from it, before the next machine has its own: a sweep that did not know of the
  // probes that have just ended would begin them again.
  Impl::each(i, [&i](auto& m) {
    if constexpr (requires { m.on_timer(); }) {
      m.on_timer();
      i.settle();
    }
  });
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
  i.state.public_rng = Drbg(entropy, "public");
  i.state.secret_rng = Drbg(entropy, "secret");
  i.state.links.set_session(SessionKey::generate(i.state.secret_rng));
  i.self.advance();  // others need the new key, whatever the disk does
  i.self.outlive(i.state.generation);
  return i.end();
}

void NodeCore::set_wall_clock(Instant now, WallTime wall) {
  impl_->state.wall_offset = wall.time_since_epoch() - now.time_since_epoch();
}

}  // namespace quorumor
