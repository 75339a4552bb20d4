// A member's state changes only here. This class decides by precedence, updates the live count, the probe schedule, the
// policy's view and the timers, and tells the operator. State is local; only evidence is sent to others.
//
// Rule: a reader declares a member dead only after k accusations under one epoch, the reader's own full window without
// a refutation, and the reader's own failed last probe. The probe begins at a random moment of the window's last probe
// period, so that no attacker can predict when to block it; the window does not end before the probe has. If an
// authenticated frame of the subject arrives after the k-th accusation, the death is deferred by one minimal window,
// twice at most, and the probe is repeated. An answered last probe never leads to Dead. If a condition is missing, the
// member becomes Unreachable instead, and the probe is repeated as long as k accuse it.
//
// Beside its state a member has the flag `failed`. A death sets it, and so do this node's own probes
// (membership/detect/failure_watch.h). It ends with a frame from the member; a dead member also needs a newer claim.
#pragma once

#include "membership/parts/results/hindrance.h"
#include "membership/state/causes.h"
#include "membership/state/doubt.h"
#include "membership/state/name_holders.h"
#include "membership/state/standing.h"
#include "membership/table/precedence.h"

#include <algorithm>
#include <queue>

namespace quorumor {

struct Transition {
  Instant at;
  MemberState state = MemberState::unknown;
  std::string reason;
};

class Transitions {
 public:
  static constexpr std::size_t kHistory = 8;  // transitions of a member that are remembered

  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesSecretRng, ReadsRing, UsesTable, ReadsContacts,
                      ReadsMuting, ReadsVerdicts, ReadsAblation, UsesPolicy, ReadsJoined, UsesLive, UsesUnanswering,
                      UsesCensus, UsesSnapshot, UsesSyncs, UsesOutputs, UsesEffects, UsesServices>;

  explicit Transitions(const Needs& needs) : s_(needs) {}

  // A newer core (or a first one) was accepted for `member`: its state starts anew, Alive or Left.
  void on_new_core(Member& member);
  // A duplicate of a floor's core was seen: the remembered core is still current.
  void on_confirmed(Member& member);
  // A frame or a stream of the member arrived, directly or by a relay: the member is met, and a floor's core is
  // confirmed. An Unreachable member whose accusations have lapsed with their epochs, or that was silent without being
  // accused, has nothing to refute and is Alive again.
  void on_heard(Member& member);
  // The member is Alive, and this node's own probes have failed for a longest window (silence.h).
  void on_unheard(Member& member);
  static constexpr const char* kUnheard = "this node's own probes failed for a longest window, and too few accuse it";
  // This node's own probes show that the member has failed.
  static constexpr const char* kNoAnswer = "no answer to this node's probes";
  void on_failed(Member& member, const char* reason = kNoAnswer);
  // How often a frame came from a member that had stopped answering.
  std::uint64_t recoveries() const noexcept { return recoveries_; }
  // A member that this node drew for a probe has acknowledged it with the same digest as this node's.
  void on_digest_confirmed(const NodeId& member);
  bool lacks_confirmations() const noexcept { return confirmed_by_.size() < confirmed_by_.capacity(); }
  // A new accusation by `accuser` against the held core was taken.
  void on_accused(Member& member, const Member& accuser);
  // Judges an accused member again, once a period: which accusers count may have changed.
  void reconsider(Member& member);
  // Begins a window, and draws the moment of its last probe.
  Doubt& begin_doubt(const Member& member);
  // The member's last probe has begun; has ended.
  void on_probing(const Member& member) { doubt_of(member)->probe = LastProbe::running; }
  void on_probed(Member& member, bool answered);
  // A proof that the member was copied is held, or its core has changed: does it rank?
  void judge_copies(Member& member) {
    const Generation through = s_.verdicts.copied_through(member.id());
    standing_.set_copied(member, member.core && member.core->core.at.generation <= through);
  }
  // A verdict on the member was taken: evidence that needs no accuser.
  void on_verdict(Member& member, const std::string& reason);
  // Drops all accusations by `accuser`.
  void on_accuser_gone(const NodeId& accuser, const char* reason);
  // The member is about to leave the table: it no longer counts, and its accusations are dropped.
  void on_erase(Member& member);
  // The member has been gone since then, and that is no news: a snapshot says so, or it was forgotten and speaks again
  // with the claim that it had. Only a newer claim, or a frame of an Unreachable member, shows that it is back.
  void hold_gone(Member& member, MemberState state, Instant since);
  // The ring changed: accusations whose epochs have retired lapse.
  void on_ring();
  // A new term has begun: all accusations lapse. For kTrucePeriods, members that have not entered it are `awaited`, and
  // so are all members while this node has no key. Probes of an awaited member cannot be answered, and show nothing.
  static constexpr int kTrucePeriods = 30;
  void on_term();
  bool awaits(const Member& member) const noexcept {
    return s_.now < truce_until_ && (!s_.joined || member.has_former_claim());
  }
  // This process was paused: it could hear no refutation meanwhile, so every window starts again.
  void on_gap();
  // This node has dropped all its session keys, and opens no frame of a member until that member has the new one. For
  // kTrucePeriods, a member whose frames arrive and do not open is neither failed nor dead. Such frames are not
  // authenticated, so an attacker can hide a crash for that long.
  void on_session_key_replaced();
  void on_unopened(const Member& sender);
  // Handles windows and probes that are due.
  void on_timer();
  std::optional<Instant> next_deadline() const;

  const Doubt* doubt(const Member& member) const noexcept { return doubts_[member].get(); }  // nullptr: no doubt
  // The last kHistory transitions, oldest first, without the member's first appearance.
  const std::vector<Transition>& history(const Member& member) const noexcept { return history_[member]; }
  const Causes& causes() const noexcept { return causes_; }
  Tally judge(const Member& member) const;
  // The one gate for every decision by quorum: has this node compared its list with enough members, and does it know
  // enough of its cluster?
  Hindrance hindrance() const noexcept;
  bool may_declare() const noexcept { return hindrance() == Hindrance::none; }
  // Candidates count here until they are Unreachable: a node that is cut off from most members lacks their evidence.
  std::size_t syncs_to_declare() const noexcept { return std::min(kSyncsToDeclare, s_.live + s_.unanswering - 1); }
  Duration window_min() const noexcept;
  Duration last_probe_timeout() const noexcept { return s_.config.probe_timeout; }
  ProbeSchedule& schedule() noexcept { return standing_.schedule(); }
  Standing& standing() noexcept { return standing_; }
  const Standing& standing() const noexcept { return standing_; }
  NameHolders& names() noexcept { return names_; }

 private:
  struct Timer {
    Instant at;
    NodeId id;
    friend bool operator<(const Timer& a, const Timer& b) { return a.at > b.at; }  // earliest on top
  };
  Doubt* doubt_of(const Member& member) const noexcept { return doubts_[member].get(); }
  bool is_confirmed() const noexcept;
  bool may_lack_session_key(const Member& member) const noexcept;
  void revive(Member& member);
  void tell_failed(Member& member, bool was_failed, const char* reason);
  std::string missing(const Member& member, const Tally& tally) const;
  void apply(Member& member, const StateInputs& inputs, const std::string& reason);
  void set(Member& member, MemberState state, const std::string& reason);
  void plan(Member& member, const Tally& tally);
  void step(Member& member, const Tally* judged = nullptr);  // judged: the result of `judge`, if known
  void end_window(Member& member, const Tally& tally);
  StateInputs inputs_of(const Member& member, const Tally& tally) const;
  void note(const Member& member, const std::string& reason);

  Needs s_;
  Standing standing_{s_};
  NameHolders names_{s_};
  Causes causes_{s_};
  PerMember<std::unique_ptr<Doubt>> doubts_{s_.table};  // from Suspect on, until the core moves
  PerMember<std::vector<Transition>> history_{s_.table};
  std::priority_queue<Timer> timers_;  // stale ones are dropped when they reach the top
  mutable std::vector<NodeId> muted_;  // scratch
  UsesSyncs::List confirmed_by_;
  std::uint64_t recoveries_ = 0;
  Instant truce_until_;
  Instant new_key_until_;                     // until then, members may still use a session key that is dropped here
  PerMember<Instant> unopened_at_{s_.table};  // the last frame in that time that named the member and did not open
};

}  // namespace quorumor
