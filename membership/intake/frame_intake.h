// The only entry for frames that members have sealed for this node: in a datagram of their own
// (node/core/receiver.cpp), or carried by a relay (membership/detect/relayer.cpp). Both are checked and processed in
// the same way; the caller answers what the message asks for.
//
// A rumor that depends on a missing credential or core waits here (membership/spread/pen.h), and is taken again once
// that record is held, whatever its source.
#pragma once

#include "membership/intake/digest_watch.h"
#include "membership/intake/intake.h"
#include "membership/spread/pen.h"
#include "membership/state/reaper.h"

namespace quorumor {

class FrameIntake {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsRing, UsesTable, UsesContacts, ReadsVerdicts, UsesQuotas,
                                UsesCounters, UsesLinks, UsesEffects, UsesPolicy, UsesServices>;

  FrameIntake(const Needs& needs, Reaper& reaper, Sender& sender, Intake& intake)
      : s_(needs), reaper_(reaper), sender_(sender), intake_(intake) {}

  struct Opened {
    Member* sender = nullptr;
    EntryName under;
    Bytes plain;             // in the buffer
    bool is_newest = false;  // of this member's frames so far (wire/links.h); if it was split, its last part decides
  };
  // Opens a short frame whose head was parsed. The checks are in order of cost, and nothing changes before the last one
  // has passed: length, type, epoch tag; unmask the header; find the sender; replay window; AEAD. The one exception
  // is Transitions::on_unopened.
  Result<Opened, DropReason> open(const Result<FrameHead, DropReason>& head, Bytes frame, MutableBytes buffer);

  // Processes everything in a message except its request: that the sender is there, what it holds, its rumors, and its
  // belief of this node. `from`: the source address; nullopt if a relay carried the frame, and then questions go to the
  // sender's known endpoint.
  WayBack::Answer take(const Opened& frame, const Message& message, const std::optional<Endpoint>& from);

  // Call when a datagram begins. In all that it contains (an introduction, a message, a carried frame) nothing is taken
  // after the first record with a bad signature: a liar's datagram costs one failed check. While a peer is over its
  // budget of forgeries, its rumors are not verified at all.
  void begin_datagram() noexcept { has_met_forgery_ = false; }
  // `owner`: whose record it is, if known.
  IntakeResult take_introduced(const Rumor& rumor, const NodeId* owner = nullptr);

  // Takes one record that `sender` has passed on. `orphaned`: it waits for the record that intake_.missing() names.
  IntakeResult take(const NodeId& sender, const Rumor& rumor);
  // A record that was missing is held now.
  void on_held(const RecordHeld& record);
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return pen_.next_deadline(); }
  std::size_t waiting() const noexcept { return pen_.size(); }  // at most Pen::kHeldMax
  // The digest in the next frame of each of these members is its second look (digest_watch.h).
  void ask_for_second_look(const DigestWatch::Asked& whom, Instant ignored_until) { digests_.ask(whom, ignored_until); }
  bool has_restless_member() const noexcept { return intake_.has_restless_member(); }
  std::optional<Instant> differs_since() const noexcept { return digests_.differs_since(); }
  // This node has synced with a member of its own choice: the difference that caused it does not count again until
  // then.
  void on_synced(Instant until) { digests_.on_synced(until, s_.table.find(digests_.shown_by())); }

 private:
  using Wants = boost::container::static_vector<WantItem, limits::kWants>;
  void note_sender(const Opened& frame, const Message& message);
  void apply_rumors(const Member& sender, const Message& message, Wants& missing);
  bool may_verify(const Member& sender, const Rumor& rumor);
  bool is_late(const WantItem& missing) const;
  void ask(Member& sender, const Wants& missing, const std::optional<Endpoint>& at);

  Needs s_;
  Reaper& reaper_;
  Sender& sender_;
  Intake& intake_;
  Pen pen_;
  std::vector<Pen::Waiting> released_;                 // scratch
  bool has_met_forgery_ = false;                       // in this datagram
  PerMember<std::optional<Instant>> asked_{s_.table};  // when each member was last asked for missing records
  DigestWatch digests_{s_.table};
};

}  // namespace quorumor
