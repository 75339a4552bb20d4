// The nodes that an authority has admitted. The ledger keeps names unique and bound to keys, ids distinct, and serials
// rising. If it were lost or rolled back, one name could be given to two keys, so any damage is an error, never a
// shorter ledger.
//
// Text, JSON lines. The first: {"format":"quorumor-ledger-1","cluster":hex,"entries":count}: so a ledger cut at the end
// of a line is detected, and so is one of another cluster. Then one line per member (times in RFC 3339):
//   {"id":hex,"name":..,"zone":..,"roles":[..],"key":hex,"serial":"u64","not_before":..,"not_after":..,
//    "first_draw":"u64","draw_tip":hex,"check":hex}       (without draws if an older version admitted the node)
// `check` is the first 8 bytes of a hash over the other fields: so a flipped bit in a name is detected.
// If the authority has revoked members, the first line also has "revocations":count, and one line per revocation
// follows the members:
//   {"revoked":hex,"serial":"u64","at":..,"reason":..,"check":hex}
// A revocation covers all serials up to its own; a member whose entry has a higher serial was pardoned.
// If the authority has made invitations, the first line also has "invitations":count, and one line for each comes last:
//   {"invitation":hex,"data":hex,"check":hex}                     (the key, and the layout in ledger_invitation.h)
//
// Credentials stay valid when they leave the entries: those of *namesakes*, whose name has another holder, and earlier
// ones with a role or zone that the member's entry lacks or has for a shorter time. The first line has these as
// "others":[line, ...], where earlier releases ignore them. Several entries have one key if keymasters admitted copies
// of a disk.
//
// A full ledger drops one expired entry for each new node. The dropped name and key are free again. Revocations stay.
#pragma once

#include "base/failure.h"
#include "crypto/identity/credential.h"
#include "pki/invitations/ledger_invitation.h"
#include "wire/records.h"

#include <boost/json/object.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumor {

// A member's last issued credential. The ledger stores exactly the fields of a credential, so it uses the same type.
// It has the draws of every node, which may become a keymaster later.
using LedgerEntry = Credential;
// The fields of an entry's line from "id" to "not_after". Commands show the same.
boost::json::object entry_fields(const LedgerEntry& entry);

// Four times as many as a cluster's snapshot holds, to leave room for members that left.
inline constexpr std::size_t kLedgerEntriesMax = 65536;
inline constexpr std::size_t kLedgerBytesMax = 256 + kLedgerEntriesMax * 2048;

class Ledger {
 public:
  explicit Ledger(const ClusterId& cluster) : cluster_(cluster) {}

  const std::vector<LedgerEntry>& entries() const noexcept { return entries_; }  // in order of first admission
  const LedgerEntry* find_name(std::string_view name) const noexcept;
  const LedgerEntry* find_key(const PublicKey& key) const noexcept;
  const LedgerEntry* find_id(const NodeId& id) const noexcept;
  bool has_prefix_of(const NodeId& id) const noexcept;  // also among the revoked
  // The newest credential of an entry's or a namesake's id.
  const Credential* find_newest(const NodeId& id) const noexcept;
  // The newest credential of each id that has no entry, oldest first. An empty `name` means all names.
  std::vector<Credential> namesakes(std::string_view name = {}) const;
  // The latest expiry of this id's unrevoked credentials that have a role or zone which `next` lacks; zero if none has.
  WallTime narrowed_until(const Credential& next) const;
  // True if the entry of this id, or an earlier credential that the ledger remembers, has the role.
  bool has_had_role(const NodeId& id, std::string_view role) const;
  // A ledger with only the lines of this entry's id.
  Ledger part_for(const LedgerEntry& entry) const;
  // The newest revocation of each id, pardoned or not, in the order of first revocation.
  const std::vector<Revocation>& revocations() const noexcept { return revocations_; }
  const Revocation* find_revocation(const NodeId& id) const noexcept;
  // True if a revocation covers this entry's serial.
  bool is_revoked(const LedgerEntry& entry) const noexcept;
  // The first name (or id) for which `other` has newer data than this ledger: an additional entry, a greater serial, a
  // later revocation. Empty: this ledger can replace `other`. An entry that has expired by `now` may have been dropped,
  // so it is not lacking.
  std::optional<std::string> first_lacking(const Ledger& other, WallTime now = {}) const;
  // True if the ledger is not full, or if `make_room` can drop an entry.
  bool has_room(WallTime now) const noexcept;
  // If the ledger is full, drops the entry that expired first; a revoked entry only if no other has expired, because it
  // keeps its key out. Requires: has_room(now).
  void make_room(WallTime now);
  // Replaces the entry of this id, or adds it.
  void put(LedgerEntry entry);
  // As `put`, and remembers the replaced credential.
  void advance(LedgerEntry entry);
  // Keeps a credential beside the entries, unless a newer one of its id makes it redundant. Beyond kLedgerEntriesMax
  // of these, the one that expires first is dropped.
  void remember(Credential credential);
  // Turns the entry into a namesake, which frees its name. Requires: the id has an entry.
  void displace(const NodeId& id);
  // Drops the remembered credentials that no node accepts any more.
  void drop_expired_others(WallTime now);
  // Replaces the revocation of this id, or adds it. Requires: a time in whole seconds.
  void put(Revocation revocation);
  // Removes the id, which frees the name and the key. Requires: the id is revoked, was admitted by an
  // invitation, or has lost its name to an invited member, because nothing else of the entry remains.
  void forget(const NodeId& id);

  const std::vector<LedgerInvitation>& invitations() const noexcept { return invitations_; }  // oldest first
  std::vector<LedgerInvitation>& invitations() noexcept { return invitations_; }
  // The members that an invitation has admitted, with the invitation and the time.
  struct Invited {
    PublicKey invitation{};
    WallTime at;
  };
  std::map<NodeId, Invited> invited() const;
  // False if the grants for this member's key belong to a keymaster with another id. Any applicant can name that key.
  bool owns_grants(const Credential& member) const noexcept;

  bool operator==(const Ledger& other) const;

  std::string serialize() const;
  // `file` is for messages, which also give the line.
  static Fallible<Ledger> parse(const ClusterId& cluster, std::string_view text, const std::string& file);

 private:
  // Each value of one field, with the number of its entry.
  template <class Value>
  using Index = std::set<std::pair<Value, std::uint64_t>>;

  template <class Value>
  const LedgerEntry* find_in(const Index<Value>& index, const Value& value) const noexcept;
  const LedgerEntry& entry_numbered(std::uint64_t number) const noexcept;
  void index_entry(std::size_t at);
  void unindex_entry(std::size_t at);
  std::size_t place_of(const LedgerEntry& entry) const noexcept;
  Credential erase_entry(const LedgerEntry& entry);
  bool take_invitation(std::string_view line);
  bool take_others(const boost::json::object& header);
  void drop_others_implied_by(const Credential& newer);

  ClusterId cluster_;
  std::vector<LedgerEntry> entries_;
  std::multimap<NodeId, Credential> others_;
  std::vector<Revocation> revocations_;
  std::vector<LedgerInvitation> invitations_;

  // Commands look up each member of an export, so no lookup may search the whole ledger. Each entry has a number,
  // which rises along `entries_` and stays when other entries are erased.
  std::vector<std::uint64_t> numbers_;
  Index<NodeId> by_id_;
  Index<std::string> by_name_;
  Index<PublicKey> by_key_;
  std::map<NodeId, std::size_t> revocation_places_;
};

}  // namespace quorumor
