// An agreed view: a numbered list of members, and the voters that decide the next one (docs/protocol/views.md).
//
// This folder has the data of the views and their rules, without network or disk. services/views/views.h defines the
// terms. This is the file to start with. The others are:
//   view_change.h  the difference between a view and the next
//   view_vote.h    what voters sign, and the step: a change with its certificate
//   view_order.h   the authority's order that begins an era
//   view_chain.h   a view with the steps after it, as a file
//   voter_draw.h   which members vote
//   ownership.h    the leader, and the owners of a key
//
// Everything here follows from the encoding, so all members that hold one digest find the same voters, leader and
// owners.
//
//   version u8 | era u32 | count u32 | previous 32 | seed 32 | beta ppm u32 | liars u16 | next rank u64
//   | member count u16 | {member | rank u64} ... (ascending by id) | retained count u16 | {id 16 | identity 32} ...
//   | lease ms u32, or nothing for kLeaseDefault
//   member: id 16 | identity 32 | name str8 | zone str8 | role count u8 | role str8 ...
//
// The version is 1 if everybody votes, and 2 with named voters. A str8 is a length byte and the text.
#pragma once

#include "base/codec.h"
#include "base/time.h"
#include "crypto/identity/credential.h"

#include <compare>
#include <memory>

namespace quorumor {

inline constexpr std::size_t kViewMembersMax = 16'384;
inline constexpr std::size_t kDrawnVotersMin = 100;  // up to this many candidates all vote; no draw yields fewer
inline constexpr std::uint32_t kEraMax = 1U << 20;   // keeps fencing tokens below 2^53, so exact in JSON
// The length of the leader's lease (services/lease).
inline constexpr std::chrono::milliseconds kLeaseDefault = 5s, kLeaseMin = 1s, kLeaseMax = 10min;

// Who votes. It is the same in all views of an era.
enum class Voting : std::uint8_t {  // wire values
  everybody = 1,
  named = 2  // the members with kVoterRole
};

struct ViewNumber {
  std::uint32_t era = 0;    // 1 from a bootstrap; only the authority raises it
  std::uint32_t count = 0;  // from 1 in each era

  // The fencing token: the number as one integer, which is higher for each later view.
  std::uint64_t token() const noexcept { return std::uint64_t{era} << 32 | count; }
  ViewNumber next() const noexcept { return {era, count + 1}; }
  friend auto operator<=>(const ViewNumber&, const ViewNumber&) = default;
};
std::string to_string(const ViewNumber& number);  // "1.17"

// What a member's credential says of it.
struct ViewMember {
  NodeId id{};
  PublicKey identity{};
  std::string name{}, zone{};
  std::vector<std::string> roles{};
  std::uint64_t rank = 0;  // in the order of entry; a member that returns gets a new one

  static ViewMember of(const Credential& credential);
  // True if all but the rank is equal.
  bool is_same(const ViewMember& other) const noexcept;
  bool may_vote(Voting voting) const noexcept;
};

struct ViewVoter {
  NodeId id{};
  PublicKey identity{};
  friend bool operator==(const ViewVoter&, const ViewVoter&) = default;
};

struct AgreedView {
  ViewNumber number{};
  Digest previous{};            // the digest of the view before; zero for the first of an era
  Digest seed{};                // from which the voters are drawn
  std::uint32_t beta_ppm = 0;   // the share of the candidates that may lie, in parts per million
  std::size_t liars = 0;        // assumed among the candidates: the members that may vote, and the retained voters
  std::uint64_t next_rank = 0;  // the rank that the next new member gets
  std::vector<ViewMember> members{};  // at least one, ascending by id
  // Former members that keep their vote, newest first (view_change.h).
  std::vector<ViewVoter> retained{};
  Voting voting = Voting::everybody;
  std::chrono::milliseconds lease = kLeaseDefault;  // the same in all views of an era

  // Derived by `seal_view`:
  Digest digest{};
  std::vector<ViewVoter> voters{};  // ascending by id; a vote names its voter by the index
  std::size_t tolerated = 0;        // f: liars among the voters

  std::size_t quorum() const noexcept { return (voters.size() + tolerated) / 2 + 1; }
  std::size_t candidates() const noexcept;
  const ViewMember* find(const NodeId& id) const noexcept;
  const ViewVoter* find_retained(const NodeId& id) const noexcept;
  bool lists(const NodeId& id) const noexcept { return find(id) != nullptr || find_retained(id) != nullptr; }
  std::optional<std::size_t> voter_index(const NodeId& id) const noexcept;
};
using ViewPtr = std::shared_ptr<const AgreedView>;  // null: no view

// The votes that a view needs with this many named voters.
std::size_t named_quorum(std::size_t voters, std::uint32_t beta_ppm) noexcept;

// Derives the digest and the voters. Requires: the other fields satisfy what decode_view checks.
ViewPtr seal_view(AgreedView view);
// The first view of an era. Members rank in the order given, so the first one leads. Null if there is no voter or
// there are too many members, if an id repeats, or if the era, beta or the lease is out of range.
ViewPtr first_view(std::uint32_t era, std::uint32_t beta_ppm, const Digest& seed, std::vector<ViewMember> members,
                   Voting voting = Voting::everybody, std::chrono::milliseconds lease = kLeaseDefault);

ByteVector encode_view(const AgreedView& view);
// The digest of an encoding, to compare with a trusted one before decoding.
Digest view_digest(Bytes encoded) noexcept;
// Null unless the bytes are the exact encoding of a view.
ViewPtr decode_view(Bytes encoded);

// The encoding of a member without its rank, which changes use too. The shortest has a name of one byte.
inline constexpr std::size_t kViewMemberBytesMin = 16 + 32 + 2 + 1 + 1;
std::size_t view_member_size(const ViewMember& member) noexcept;
void write_view_member(Writer& out, const ViewMember& member) noexcept;
std::optional<ViewMember> read_view_member(Reader& in);

}  // namespace quorumor
