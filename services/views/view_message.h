// The datagrams of agreed views (docs/protocol/views.md; views.h defines the terms). Each states the view that its
// sender holds. A *ticket* is a number that an answer repeats from its question.
//
//   type u8 | era u32 | count u32 | body          era 0: the sender has no view
//
//   1 notice
//   2 check     ticket u32
//   3 reply     ticket u32 | digest 32 | on disk u8
//   4 proposal  round u32 | valid round u32 | value 32 | signature 64 | change, if it fits
//   5 vote      kind u8 | round u32 | value 32 | signature 64
//   6 backed    round u32 | value 32
//   7 request   ticket u32 | offset u32 | kind u8 | era u32 | count u32 | round u32 | digest 32
//   8 part      ticket u32 | offset u32 | total u32 | bytes
#pragma once

#include "services/views/chain/view_vote.h"
#include "wire/message.h"

#include <variant>

namespace quorumor {

// Parts have a kind of their own, because the receiver has asked for them and charges no budget.
inline constexpr MessageKind kViewMessage{68}, kViewPartMessage{69};

inline constexpr std::size_t kViewPartBytes = 896;  // fits a relayed datagram
inline constexpr std::size_t kViewInlineMax = 768;  // of a change inside a proposal

// Reserved tickets tell the purpose of a check: a poll (view_poll.h), the sender's copied files (abstention.h), its
// leave (view_leave.h), or only to learn the member's view and whether it can vote. Checks that collect evidence
// (view_evidence.h) count from 1.
inline constexpr std::uint32_t kPollTicket = 0, kCopyTicket = 0xffff'fffd, kLeaveTicket = 0xffff'fffe,
                               kStatusTicket = 0xffff'ffff;

// Names something that may be too large for a datagram. Fields that the kind does not use are zero.
struct Parcel {
  enum class Kind : std::uint8_t {  // wire values
    step = 1,                       // the step that leads to `number`
    view = 2,                       // the view with `digest`
    order = 3,                      // the authority's order for the era of `number`
    change = 4,                     // the proposed change whose value is `digest`
    backing = 5                     // that change with a quorum of prevotes of `round`, in the layout of a step
  };
  Kind kind = Kind::step;
  ViewNumber number{};
  std::uint32_t round = 0;
  Digest digest{};
  friend bool operator==(const Parcel&, const Parcel&) = default;
};

struct ViewMessage {
  struct Notice {};  // only states the sender's view, so that a member that is behind catches up
  struct Check {     // asks for a Reply
    std::uint32_t ticket = 0;
  };
  struct Reply {
    std::uint32_t ticket = 0;
    Digest digest{};          // of the view held
    bool is_on_disk = false;  // the sender has stored that view, and can write its votes
  };
  // Proposals and votes are the sender's own, for the view after `held`.
  struct Proposal {
    std::uint32_t round = 0;
    std::uint32_t valid_round = ViewStatement::kNoRound;
    Digest value{};
    Signature signature{};
    Bytes change{};  // empty: ask for the parcel
  };
  struct Vote {
    ViewStatement::Kind kind = ViewStatement::Kind::prevote;  // or precommit
    std::uint32_t round = 0;
    Digest value{};  // zero for nil
    Signature signature{};
  };
  struct Backed {  // the sender has a quorum of prevotes for this value, as a parcel of the kind `backing`
    std::uint32_t round = 0;
    Digest value{};
  };
  struct Request {  // asks for a window of parts from `offset` on (parcels.h)
    std::uint32_t ticket = 0;
    std::uint32_t offset = 0;
    Parcel parcel{};
  };
  struct Part {
    std::uint32_t ticket = 0;
    std::uint32_t offset = 0;  // a multiple of kViewPartBytes
    std::uint32_t total = 0;   // 0: the sender lacks the parcel
    Bytes bytes{};             // kViewPartBytes, or the rest
  };
  using Body = std::variant<Notice, Check, Reply, Proposal, Vote, Backed, Request, Part>;  // in the order of the types

  ViewNumber held{};  // the sender's view
  Body body{};

  MessageKind kind() const noexcept { return std::holds_alternative<Part>(body) ? kViewPartMessage : kViewMessage; }
};

// Requires: byte strings within their limits.
ByteVector encode_view_message(const ViewMessage& message);
// Empty unless the bytes are an exact encoding. The result points into them.
std::optional<ViewMessage> decode_view_message(Bytes encoded) noexcept;

// What the signature covers.
inline ViewStatement statement_of(const ViewNumber& held, const ViewMessage::Proposal& proposal) noexcept {
  return {ViewStatement::Kind::proposal, held.next(), proposal.round, proposal.value, proposal.valid_round};
}
inline ViewStatement statement_of(const ViewNumber& held, const ViewMessage::Vote& vote) noexcept {
  return {vote.kind, held.next(), vote.round, vote.value};
}

// The note on a ping (NoteTag::view): era u32 | count u32.
ByteArray<8> encode_view_note(const ViewNumber& held) noexcept;
std::optional<ViewNumber> decode_view_note(Bytes note) noexcept;

// The note that goes with it (NoteTag::view_state): the first 4 bytes of the view's digest | flags u8.
struct ViewStateNote {
  ByteArray<4> digest{};
  bool is_disk_failing = false;  // flag 1
  bool is_orphaned = false;      // flag 2 (fork_watch.h)
};
ByteArray<5> encode_view_state_note(const ViewStateNote& state) noexcept;
// Skips unknown flags and further bytes.
std::optional<ViewStateNote> decode_view_state_note(Bytes note) noexcept;

}  // namespace quorumor
