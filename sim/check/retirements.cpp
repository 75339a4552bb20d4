// An epoch is given up only by who can do without it: a member that obeys a retirement holds a newer key, and has heard
// enough distinct members speak under one: half of those that it holds for alive, 32 at most (docs/protocol/keys.md).
// Heard is any frame that it accepted, which is more than the acks to its own probes that the protocol counts, so this
// never accuses who obeyed rightly. Of a frame that an attacker on the path passed on, its sealer is heard. Frames
// inside relays' frames, parts and streams cannot be seen from outside: where those occur, the reader's own note of
// each member's newest epoch counts too. Bound: one epoch for each pair of members.
#include "sim/check/parts.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>

namespace quorumor::sim {
namespace {

class Retirements final : public Checker {
 public:
  explicit Retirements(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "retirement"; }

  void on_delivery(const Stage& stage, World::Index from, World::Index to, Bytes datagram) override {
    const NodeParts& state = look_into(stage.world, to);
    before_ = accepted_messages(state);
    const auto frame = short_frame_of(state, datagram);
    under_ = frame ? frame->under->epoch() : Epoch{};
    speaker_ = from;
    if (from == World::kNobody && frame) speaker_ = sealed_by(stage, to, *frame);
    acked_before_.clear();
    // Frames under the first epoch justify no retirement, so a cluster that has never rotated is spared the search.
    is_first_epoch_ = under_ == Epoch{1} && state.ring.entries().size() == 1;
    if (!may_carry(stage)) return;
    for (const Member* const m : state.table.all()) acked_before_[m] = acked_by(stage, to, *m);
  }

  void on_delivered(const Stage& stage, World::Index, World::Index to, Bytes) override {
    if (speaker_ == World::kNobody || accepted_messages(look_into(stage.world, to)) == before_) return;
    note(stage, to, speaker_, under_);
    if (may_carry(stage)) note_inner(stage, to);
  }

  void on_second(const Stage& stage) override {
    for (World::Index i = 0; i < stage.cast.size() && stage.world.is_routed(); ++i) note_wrapped(stage, i);
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind == Event::Kind::member_updated && r.event.reason == kRestarted) note_restart(stage, r);
    if (r.event.kind != Event::Kind::epoch_retired || !stage.cast.is_honest(r.node)) return;
    const NodeParts& state = look_into(stage.world, r.node);
    note_wrapped(stage, r.node);
    const Epoch floor = state.ring.retired_floor();
    const Keyring::Entry* newest = state.ring.newest_with_key();
    if (newest == nullptr || newest->epoch() <= floor) return complain(stage, r.node, "without a newer key");
    // Who was alive as it obeyed is not known where the same call has moved somebody.
    const auto& all = state.table.all();
    const bool has_moved = std::ranges::any_of(all, [&](const auto& m) { return m->state_since == state.now; });
    // A member's restart in the same call has erased the record of its wrapped frames before note_wrapped read it.
    if (!in_force(!has_moved && restart_seen_ != std::pair(r.node, r.at))) return;
    const std::size_t alive = alive_members(state.table);
    const std::size_t needed = std::min({(alive + 1) / 2, std::size_t{32}, alive > 0 ? alive - 1 : 0});
    std::size_t heard = 0;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      const auto found = heard_.find(pair_key(r.node, i));
      heard += found != heard_.end() && found->second.stint == stint_of(stage, r.node) && floor < found->second.under;
    }
    if (heard >= needed) return;
    complain(stage, r.node,
             "although only " + std::to_string(heard) + " of " + std::to_string(needed) +
                 " members needed have spoken to it under a newer one");
  }

 private:
  struct Heard {
    unsigned stint = 0;  // the reader's
    Epoch under;         // the greatest
  };
  void note(const Stage& stage, World::Index reader, World::Index speaker, Epoch under) {
    Heard& heard = heard_[pair_key(reader, speaker)];
    const unsigned stint = stint_of(stage, reader);
    if (heard.stint != stint) heard = {stint, {}};
    heard.under = std::max(heard.under, under);
  }
  void note_wrapped(const Stage& stage, World::Index reader) {
    if (!stage.world.is_running(reader)) return;
    const NodeParts& state = look_into(stage.world, reader);
    for (const Member* const m : state.table.all()) {
      const bool is_wrapped = stage.world.is_routed() || state.reach != Reach{} || reach_of(*m) != Reach{};
      const auto speaker = is_wrapped ? stage.world.find(m->id()) : std::nullopt;
      if (speaker) note(stage, reader, *speaker, state.contacts[*m].used.epoch);
    }
  }
  // Any pair may use a detour, so a relay's frame may contain another member's.
  bool may_carry(const Stage& stage) const {
    if (speaker_ == World::kNobody || is_first_epoch_) return false;
    return !stage.world.is_running(speaker_) || look_into(stage.world, speaker_).counters.frames_carried > 0;
  }
  // An inner ack that arrives out of order changes `last_heard` only if its probe still runs.
  void note_inner(const Stage& stage, World::Index reader) {
    const NodeParts& state = look_into(stage.world, reader);
    for (const Member* const m : state.table.all()) {
      const auto& contact = state.contacts[*m];
      const bool has_spoken = contact.last_heard == state.now || acked_by(stage, reader, *m) != acked_before_[m];
      const auto speaker = has_spoken ? stage.world.find(m->id()) : std::nullopt;
      if (speaker) note(stage, reader, *speaker, contact.used.epoch);
    }
  }
  // An ack that brings its sender's restart erases the note of its own frame, so only the note of the ack shows it.
  void note_restart(const Stage& stage, const Recorded& r) {
    restart_seen_ = {r.node, r.at};
    const Member* const member = held_by(stage.world, r.node, r.event.id);
    const auto speaker = stage.world.find(r.event.id);
    if (!stage.world.is_routed() || member == nullptr || !speaker) return;
    note(stage, r.node, *speaker, acked_by(stage, r.node, *member));
  }

  static Epoch acked_by(const Stage& stage, World::Index reader, const Member& member) {
    return CoreAccess::impl(stage.world.peek(reader)).epochs.acked_by(member);
  }
  static World::Index sealed_by(const Stage& stage, World::Index to, const ShortFrame& frame) {
    const auto prefix = unmask_short(frame.bytes, stage.world.id(to), frame.under->secrets).sender_prefix;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (id_prefix(stage.world.id(i)) == prefix) return i;
    }
    return World::kNobody;
  }
  void complain(const Stage& stage, World::Index node, const std::string& why) {
    violated(stage, name_of(stage, node) + " gave an epoch up " + why, shared_->trace.window(stage, node, node));
  }

  SharedPtr shared_;
  bool is_first_epoch_ = false;
  std::uint64_t before_ = 0;
  Epoch under_;
  World::Index speaker_ = World::kNobody;
  std::pair<World::Index, Instant> restart_seen_{World::kNobody, {}};  // by which node, and when
  boost::unordered_flat_map<std::uint64_t, Heard> heard_;              // by reader and speaker; never iterated
  boost::unordered_flat_map<const Member*, Epoch> acked_before_;       // before this delivery; never iterated
};

}  // namespace

std::unique_ptr<Checker> retirements_checker(SharedPtr shared) {
  return std::make_unique<Retirements>(std::move(shared));
}

}  // namespace quorumor::sim
