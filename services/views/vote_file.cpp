#include "services/views/vote_file.h"

#include "base/magics.h"
#include "crypto/primitives/container.h"

namespace quorumor {
namespace {

constexpr std::string_view kVoteFileDomain = "quorumor vote file";
constexpr std::size_t kVoteFileFixedMax = 512;  // room for everything but the proposed change and the backing

void write_backed(Writer& out, const std::optional<agreement::Backed>& backed) noexcept {
  out.u8(backed ? 1 : 0);
  if (!backed) return;
  out.u32(backed->round);
  out.raw(backed->value);
}

std::optional<agreement::Backed> read_backed(Reader& in) noexcept {
  if (in.u8() == 0) return std::nullopt;
  return agreement::Backed{in.u32(), in.array<32>()};
}

// A vote has the same layout as a backed value. Its phase follows from its place, and Agreement fills in the voter.
void write_vote(Writer& out, const std::optional<agreement::Vote>& vote) noexcept {
  write_backed(out,
               vote ? std::optional(agreement::Backed{vote->round, vote->value.value_or(Digest{})}) : std::nullopt);
}

std::optional<agreement::Vote> read_vote(Reader& in, agreement::Phase phase) noexcept {
  const auto read = read_backed(in);
  if (!read) return std::nullopt;
  return agreement::Vote{/*voter=*/0, read->round, phase, value_or_nil(read->value)};
}

}  // namespace

ByteVector encode_vote_file(const ClusterId& cluster, const VoteFile& file) {
  ByteVector content(kVoteFileFixedMax + file.proposed.size() + (file.backing ? view_step_size(*file.backing) : 0));
  ContainerWriter out(content, kVoteFileMagic);
  const agreement::Durable& state = file.state;
  out.raw(cluster);
  out.u32(file.number.era);
  out.u32(file.number.count);
  out.raw(file.view);
  out.u32(state.round);
  out.u8(state.proposal ? 1 : 0);
  if (state.proposal) {
    out.u32(state.proposal->round);
    out.u32(state.proposal->valid_round.value_or(ViewStatement::kNoRound));
    out.raw(state.proposal->value);
  }
  write_vote(out, state.prevote);
  write_vote(out, state.precommit);
  write_backed(out, state.locked);
  write_backed(out, state.valid);
  out.u32(static_cast<std::uint32_t>(file.proposed.size()));
  out.raw(file.proposed);
  out.u8(file.backing ? 1 : 0);
  if (file.backing) write_view_step(out, *file.backing);
  content.resize(out.close(kVoteFileDomain));
  return content;
}

std::optional<VoteFile> decode_vote_file(const ClusterId& cluster, Bytes content) {
  ContainerReader in(content, kVoteFileDomain);
  if (in.magic() != kVoteFileMagic || !equal(in.raw(cluster.size()), cluster)) return std::nullopt;
  VoteFile file{{in.u32(), in.u32()}, in.array<32>()};
  agreement::Durable& state = file.state;
  state.round = in.u32();
  if (in.u8() != 0) {
    state.proposal = agreement::Proposal{in.u32()};
    if (const std::uint32_t valid = in.u32(); valid != ViewStatement::kNoRound) state.proposal->valid_round = valid;
    state.proposal->value = in.array<32>();
  }
  state.prevote = read_vote(in, agreement::Phase::kPrevote);
  state.precommit = read_vote(in, agreement::Phase::kPrecommit);
  state.locked = read_backed(in);
  state.valid = read_backed(in);
  file.proposed = to_vector(in.raw(in.u32()));
  if (in.u8() != 0) {
    file.backing = read_view_step(in);
    if (!file.backing) return std::nullopt;
  }
  if (!in.finish() || state.round > agreement::kLastRound) return std::nullopt;
  return file;
}

}  // namespace quorumor
