// The records and state of every member: signed records, byte for byte, and the local state that was decided from them.
// Insertion checks nothing: callers verify first. Indexed by id; iteration is in insertion order, so that nothing
// depends on a hash's order.
//
// A member is 56 bytes and what it points to: its records (held.h), which tables of one thread may share (shared.h); a
// dossier (dossier.h) for data that few members have. Other classes keep their own data of a member beside the table
// (per_member.h).
//
// Bound: `capacity` members (credential + core + body: about 1 KB; 128 bytes more once it has sent an event), and at
// most kWitnessesHeld accusations of each.
// A full table refuses new ids; the caller decides which member to erase first.
// Pointers to members stay valid until that member is erased. Not thread-safe.
#pragma once

#include "base/lazy.h"
#include "base/shared.h"
#include "membership/table/digest_sum.h"
#include "membership/table/dossier.h"
#include "membership/table/held.h"
#include "wire/links.h"
#include "wire/message.h"

#include <boost/unordered/unordered_flat_set.hpp>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// Accusations of one subject, from members that rank for it or soon may (Policy::may_count): a quorum admits 3m + 11
// ranks in each of four epochs, m being that of twice as many members. This limit holds whatever a policy says; further
// accusers are not held.
inline constexpr std::size_t kWitnessesHeld = 512;

struct Member {
  using Slot = std::uint32_t;  // a small number, used again after an erasure: for arrays beside the table
  explicit Member(Shared<HeldCredential> held) noexcept : credential(std::move(held)) {}

  Shared<HeldCredential> credential;  // always there: the one in force
  Shared<HeldCore> core;
  Shared<HeldBody> body;
  Lazy<Dossier> dossier;
  Instant state_since;
  std::uint64_t number = 0;  // of its insertion, which orders the table
  Slot slot = 0;
  MemberState state = MemberState::unknown;  // written by MemberTable::set_state, as long as it is in the table
  bool omitted = false;                      // from the digest; written by MemberTable alone
  // Whether the member counts; written by membership/state/standing.h alone:
  bool met : 1 = false;     // this process has heard it, or took a core newer than its first
  bool heard : 1 = false;   // this process has heard it; no other member can bring that about by showing records
  bool lapsed : 1 = false;  // it neither ranks nor counts
  bool lapse_planned : 1 = false;
  bool copied : 1 = false;    // two processes run as it: it does not rank, but counts
  bool expected : 1 = false;  // the stored member list had it, and it has not been met since the start
  // Written by membership/state/transitions.h alone: it stopped answering this node, and has sent no frame since.
  bool unanswering : 1 = false;
  bool has_namesake : 1 = false;  // another member has the same name; written by MemberTable alone
  bool superseded : 1 = false;    // it does not hold its name; written by membership/state/name_holders.h alone

  // A copy: the member's own frame can replace `credential` while its id is in use.
  NodeId id() const noexcept { return credential->credential.id; }
  bool is_live() const noexcept { return state == MemberState::alive || state == MemberState::suspect; }
  bool is_failed() const noexcept { return unanswering || state == MemberState::dead; }
  bool counts() const noexcept { return is_live() && !lapsed; }  // included in n
  // True if the member has made no claim under the credential in force, as after a change of term.
  bool has_former_claim() const noexcept { return core && core->core.at.serial < credential->credential.serial; }

  // Parts of the dossier.
  const Evidence& evidence() const noexcept { return *dossier->evidence; }
  Evidence& own_evidence() { return dossier.own().evidence.own(); }
  const HeldCredential* renewal() const noexcept { return dossier->renewal.get(); }  // nullptr: none waits (renewal.h)
  Serial newest_serial() const noexcept {
    return renewal() != nullptr ? renewal()->credential.serial : credential->credential.serial;
  }
  // The credential that applies to what was signed under `serial`. Requires: serial <= newest_serial().
  const HeldCredential& credential_of(Serial serial) const noexcept {
    return renewal() != nullptr && renewal()->credential.serial == serial ? *renewal() : *credential;
  }

  // Requires: core.
  EventsTaken& own_events();
};

class MemberTable;

// An array by slot beside a table; when the table erases a member, the array drops that member's entry (per_member.h).
// Requires: the table outlives it.
class BesideTable {
 public:
  BesideTable(const BesideTable&) = delete;
  BesideTable& operator=(const BesideTable&) = delete;

 protected:
  explicit BesideTable(const MemberTable& table);
  ~BesideTable();

 private:
  friend class MemberTable;
  virtual void erase(Member::Slot slot) noexcept = 0;
  const MemberTable& table_;
};

class MemberTable {
 public:
  using Slot = Member::Slot;

  explicit MemberTable(std::size_t capacity = kLinksMax) : capacity_(capacity) {}
  ~MemberTable();
  MemberTable(const MemberTable&) = delete;
  MemberTable& operator=(const MemberTable&) = delete;

  // nullptr if the table is full or the id's prefix belongs to another member. Requires: id not held.
  Member* insert(SignedCredential credential, ByteVector record);
  // Inserts a member of another table of this thread: shares its records and state.
  Member* adopt(const Member& original);
  void reserve(std::size_t members);  // allocates at once, for exactly this many
  void erase(const NodeId& id);       // and its entries in the arrays beside the table
  Member* find(const NodeId& id) noexcept;
  const Member* find(const NodeId& id) const noexcept;
  Member* find_prefix(std::uint64_t prefix) noexcept;
  Member& at(Slot slot) const noexcept { return chunks_[slot / kChunk][slot % kChunk]; }  // requires: a slot in use
  std::size_t size() const noexcept { return members_.size(); }
  bool full() const noexcept { return members_.size() >= capacity_; }
  // A member was refused for want of room, and no other has been erased since. So this table ranks other observers than
  // complete tables do.
  bool lacks_members() const noexcept { return lacks_members_; }
  void note_refused() noexcept { lacks_members_ = true; }
  const std::vector<Member*>& all() const noexcept { return members_; }

  // Any member with this name; membership/parts/names.h says which one the name means. Scans two bytes for each member.
  const Member* find_name(std::string_view name) const noexcept;
  // All members with this member's name, itself included. Empty if no other member has the name.
  std::span<Member* const> namesakes(const Member& member) const noexcept;
  using SharedNames = std::map<std::string, std::vector<Member*>, std::less<>>;
  const SharedNames& shared_names() const noexcept { return shared_names_; }  // those of two or more members
  // Insertion and erasure call these two. Call both when a new credential may have another name. `unlist_name` returns
  // one of the member's former namesakes, or nullptr.
  Member* unlist_name(Member& member);
  void list_name(Member& member);

  // Replaces the core, drops accusations of the old coordinate and a body that no longer matches, begins a window of
  // events for a new generation, and keeps the digest up to date.
  // False, and nothing changes, unless it takes precedence over the held one (a newer one, or preferred in a
  // conflict). Requires: the core is the member's own.
  bool set_core(Member& member, HeldCore core);
  // Drops the core and all evidence, so that any core takes precedence. The caller sets one at once.
  void drop_core(Member& member);
  // Omits a member that has left or is evicted from the digest, and counts it again once it is Alive. Other states,
  // which timers decide, change nothing there.
  void set_state(Member& member, MemberState state, Instant since);
  // Members compare in their digests who is there, not who was (membership/state/reaper.h).
  void set_omitted(Member& member, bool omitted);
  // False if that is no news. Requires: core.
  bool learn_witness(Member& member, const Witness& witness);

  // The members that something must still be done about (is_unsettled), in the order of insertion, so that the work of
  // a period grows with the unsettled members, not with all. Some may have settled since: `settle` drops them.
  const std::vector<Member*>& unsettled() const noexcept { return unsettled_; }
  void settle();
  static bool is_unsettled(const Member& member) noexcept;

  // The sum over the leaves H(id, core digest) of all members but those omitted: equal knowledge gives equal sums.
  using Sum = DigestSum;
  const Sum& sum() const noexcept { return sum_; }
  // What two members compare in a ping: 8 bytes, different for every pair. `beside`: the sum of what is held outside
  // the table.
  std::uint64_t pair_digest(const NodeId& a, const NodeId& b, const Sum& beside = {}) const noexcept;

 private:
  static constexpr std::size_t kChunk = 64;  // members, allocated together
  struct Prefix {
    std::uint64_t value = 0;
  };
  struct PrefixHash {
    using is_transparent = void;
    const MemberTable* table;
    std::size_t operator()(Prefix prefix) const noexcept;
    std::size_t operator()(Slot slot) const noexcept;
  };
  struct PrefixEqual {
    using is_transparent = void;
    const MemberTable* table;
    bool operator()(Slot a, Slot b) const noexcept { return a == b; }
    bool operator()(Prefix a, Slot b) const noexcept;
    bool operator()(Slot a, Prefix b) const noexcept { return (*this)(b, a); }
  };
  struct FreeChunk {
    void operator()(Member* chunk) const noexcept { std::allocator<Member>().deallocate(chunk, kChunk); }
  };

  Member* place(Shared<HeldCredential> credential);
  Slot new_slot();
  void note(Member& member);
  void add_leaf(const Member& member) noexcept;
  void remove_leaf(const Member& member) noexcept;

  std::size_t capacity_;
  std::vector<std::unique_ptr<Member[], FreeChunk>> chunks_;  // by slot; unused slots are raw memory
  std::vector<Slot> free_;
  Slot slots_ = 0;  // that were ever used
  std::uint64_t next_number_ = 0;
  bool lacks_members_ = false;
  friend class BesideTable;
  mutable std::vector<BesideTable*> beside_;  // mutable: an array may stand beside a const table
  std::vector<Member*> members_;              // ascending by number
  std::vector<Member*> unsettled_;            // the same
  std::vector<std::uint16_t> name_tags_;      // by slot: a hash of the name; 0 if the slot has no listed name
  SharedNames shared_names_;
  // A prefix belongs to one member. Never iterated.
  boost::unordered_flat_set<Slot, PrefixHash, PrefixEqual> by_prefix_{0, PrefixHash{this}, PrefixEqual{this}};
  Sum sum_;
};

}  // namespace quorumor
