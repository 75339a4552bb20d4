// The file `votes`: what a voter must remember of the decision in progress, so that it never contradicts itself.
//
//   "QVOTE1" | cluster 32 | era u32 | count u32 | view 32 | round u32
//   | proposal? {round u32 | valid round u32 | value 32}
//   | prevote? | precommit? | locked? | valid?      each {round u32 | value 32}
//   | proposed length u32 | change | backing? step | checksum 32
//
// "x?" is a byte that says whether x is present, and then x if it is. agreement/agreement.h explains the fields.
#pragma once

#include "services/views/agreement/agreement.h"
#include "services/views/chain/view_vote.h"

namespace quorumor {

inline constexpr std::string_view kVoteFileName = "votes";
inline constexpr std::string_view kVoteStampName = "votes.stamp";  // node/io/store/votes_stamp.h
inline constexpr std::size_t kVoteFileBytesMax = std::size_t{8} << 20;

struct VoteFile {
  ViewNumber number{};                // of the view that is being decided
  Digest view{};                      // the digest of the view before it
  agreement::Durable state{};         // the voter's own index is not stored
  ByteVector proposed{};              // the change of state.proposal; may be empty
  std::optional<ViewStep> backing{};  // the change of state.valid, with its prevotes
};

ByteVector encode_vote_file(const ClusterId& cluster, const VoteFile& file);
// Empty if the file is damaged or of another cluster.
std::optional<VoteFile> decode_vote_file(const ClusterId& cluster, Bytes content);

// Signed statements and this file write nil, the vote for no value, as a digest of zeros.
inline std::optional<Digest> value_or_nil(const Digest& value) noexcept {
  return value == Digest{} ? std::nullopt : std::optional(value);
}

}  // namespace quorumor
