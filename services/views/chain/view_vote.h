// What voters sign, and the certificate that proves a decision. Rounds, prevotes, precommits and nil are those of
// Tendermint (services/views/agreement/agreement.h).
//
// Statement, signed under SignDomain::view_vote:
//   version u8 = 1 | kind u8 | era u32 | count u32 | round u32 | valid round u32 | value 32
// Step:  change length u32 | change (view_change.h) | round u32 | count u16 | {voter u16 | signature 64} ...
#pragma once

#include "services/views/chain/view_change.h"

namespace quorumor {

struct ViewStatement {
  enum class Kind : std::uint8_t {  // wire values
    proposal = 1,
    prevote = 2,
    precommit = 3,
    confirmation = 4  // "I hold this view": `value` is its digest, and the round is 0
  };
  static constexpr std::uint32_t kNoRound = 0xffff'ffff;

  Kind kind = Kind::prevote;
  ViewNumber number{};  // of the view that is being decided or confirmed
  std::uint32_t round = 0;
  Digest value{};                        // change_value; zero for nil
  std::uint32_t valid_round = kNoRound;  // of a proposal: an earlier round in which a quorum prevoted the value

  static ViewStatement confirming(const AgreedView& view) noexcept {
    return {Kind::confirmation, view.number, /*round=*/0, view.digest};
  }
  Signature sign(const SigningKey& key, const ClusterId& cluster) const noexcept;
  bool is_signed_by(const PublicKey& key, const ClusterId& cluster, const Signature& signature) const noexcept;
};

struct VoterSignature {
  std::uint16_t voter = 0;  // an index into the voters of the view before
  Signature signature{};
};

// A change with its certificate: the precommits of exactly a quorum, all of one round.
struct ViewStep {
  ByteVector change{};  // encoded
  std::uint32_t round = 0;
  std::vector<VoterSignature> precommits{};  // ascending by voter
};

std::size_t view_step_size(const ViewStep& step) noexcept;
void write_view_step(Writer& out, const ViewStep& step) noexcept;
ByteVector encode_view_step(const ViewStep& step);
// These check the layout and the order of the voters, not the change or the signatures.
std::optional<ViewStep> read_view_step(Reader& in);
std::optional<ViewStep> decode_view_step(Bytes encoded);

// The view that the step proves to follow `before`; null if it proves nothing. Checks the signatures before it decodes
// the change, and stops at the first wrong one.
ViewPtr follow_step(const AgreedView& before, const ViewStep& step, const ClusterId& cluster);

}  // namespace quorumor
