// What frames have shown about each member: where it can be reached, whether it answers, which epochs it holds. Several
// machines communicate with members and share this; data that one machine alone needs stays in that machine
// (per_member.h). A member that this node never communicated with has no Contact. Times are this reader's monotonic
// clock.
#pragma once

#include "base/endpoint.h"
#include "base/shared.h"
#include "crypto/keys/epoch.h"
#include "membership/parts/peers/silence.h"
#include "membership/table/member_table.h"
#include "wire/links.h"

#include <map>
#include <optional>

namespace quorumor {

// How a member's answer to the last probe of it came.
enum class AnswerPath : std::uint8_t {
  none,    // it did not, or was never asked
  direct,  // from the member itself
  relay,   // only by another member: the direct way is broken in one direction at least
  stream   // only over TLS
};
const char* to_string(AnswerPath path) noexcept;  // "none", "direct", "relay", "tls"

struct Contact {
  Links::Handle link = Links::kNone;        // set by the first frame to or from the member
  Instant last_heard;                       // when its newest frame, or an answer to a probe, last arrived
  Instant last_heard_directly;              // when its newest frame last came on a proven, first-hand path
  std::optional<Instant> unanswered_since;  // when the oldest unanswered ping was sent to it
  std::optional<Instant> introduced_at;     // when an introduction was last sent to it
  Instant sent_at;                          // when a datagram was last sent to it without a relay
  std::optional<Endpoint> proven;           // the path in use; an address has passed a challenge (return_path.h)
  Endpoint source{};                        // of its newest direct frame or connection; only for the log
  Endpoint former_address{};                // in use until a relay replaced it, or a newer core removed the body
  EntryName stated;                         // the newest epoch that its present process states that it holds
  EntryName used;                           // the newest epoch under which it sent a frame
  EntryName last_frame;                     // the epoch of its last frame
  bool answered_last_ping = false;
  bool was_prompt = false;     // one of its acks has come in time (membership/load/congestion.h)
  std::uint8_t late_acks = 0;  // first-hand ones since then, up to Congestion::kLongPathAcks
  AnswerPath answers = AnswerPath::none;
};

// A plain array, 8 bytes per member: each frame needs several lookups here, and most members have a Contact.
class Contacts final : BesideTable {
 public:
  explicit Contacts(const MemberTable& table) : BesideTable(table) {}

  const Contact& operator[](const Member& member) const noexcept {
    return member.slot < kept_.size() ? *kept_[member.slot] : *Shared<Contact>();  // a shared empty Contact
  }
  Contact& own(const Member& member) { return place(member).own(); }
  // A frame that `from` made has authenticated under the epoch `under`, directly or through a relay. `is_newest`: none
  // that it made later was there before (wire/links.h).
  void on_frame(Instant now, const Member& from, const EntryName& under, bool is_newest);
  // The member has shown that it runs, which ends its silence.
  void on_heard(Instant now, const Member& member);
  // The member has a newer claim. That of a new process ends its silence, and any other only the doubt.
  void on_claim(const Member& member, bool is_restart);
  // The member has a new process: forgets what the previous process stated or used of epochs.
  void on_restart(const Member& member);

  // nullptr unless the member is silent.
  const Silence* silence(const Member& member) const noexcept;
  // Begins the member's silence if it has none.
  Silence& own_silence(const Member& member) { return silences_[member.slot]; }
  std::map<Member::Slot, Silence>& silences() noexcept { return silences_; }
  // True if the member has missed a probe since it was last heard.
  bool has_missed(const Member& member) const noexcept;

  // For simulated clusters that start formed: all nodes share one Contact of a member.
  void share(const Member& member, const Shared<Contact>& contact) { place(member) = contact; }
  void reserve(std::size_t members) { kept_.reserve(members); }

 private:
  Shared<Contact>& place(const Member& member) {
    if (kept_.size() <= member.slot) kept_.resize(member.slot + 1);
    return kept_[member.slot];
  }
  void erase(Member::Slot slot) noexcept override {
    if (slot < kept_.size()) kept_[slot].reset();
    silences_.erase(slot);
  }

  std::vector<Shared<Contact>> kept_;  // by slot
  std::map<Member::Slot, Silence> silences_;
};

}  // namespace quorumor
