#include "services/views/chain/view_vote.h"

namespace quorumor {
namespace {

constexpr std::uint8_t kStatementVersion = 1;
constexpr std::size_t kVoterSignatureBytes = 2 + sizeof(Signature);

using ViewStatementContent = ByteArray<2 + 4 * 4 + 32>;  // the layout is in view_vote.h

ViewStatementContent statement_content(const ViewStatement& statement) noexcept {
  ViewStatementContent content{};
  Writer out(content);
  out.u8(kStatementVersion);
  out.u8(static_cast<std::uint8_t>(statement.kind));
  out.u32(statement.number.era);
  out.u32(statement.number.count);
  out.u32(statement.round);
  out.u32(statement.valid_round);
  out.raw(statement.value);
  return content;
}

}  // namespace

Signature ViewStatement::sign(const SigningKey& key, const ClusterId& cluster) const noexcept {
  return key.sign(SignDomain::view_vote, cluster, statement_content(*this));
}

bool ViewStatement::is_signed_by(const PublicKey& key, const ClusterId& cluster,
                                 const Signature& signature) const noexcept {
  return verify(key, SignDomain::view_vote, cluster, statement_content(*this), signature);
}

std::size_t view_step_size(const ViewStep& step) noexcept {
  return 4 + step.change.size() + 4 + 2 + step.precommits.size() * kVoterSignatureBytes;
}

void write_view_step(Writer& out, const ViewStep& step) noexcept {
  out.u32(static_cast<std::uint32_t>(step.change.size()));
  out.raw(step.change);
  out.u32(step.round);
  out.u16(static_cast<std::uint16_t>(step.precommits.size()));
  for (const VoterSignature& precommit : step.precommits) {
    out.u16(precommit.voter);
    out.raw(precommit.signature);
  }
}

ByteVector encode_view_step(const ViewStep& step) {
  ByteVector encoded(view_step_size(step));
  Writer out(encoded);
  write_view_step(out, step);
  return encoded;
}

std::optional<ViewStep> read_view_step(Reader& in) {
  const Bytes change = in.raw(in.u32());
  const std::uint32_t round = in.u32();
  const std::size_t count = in.u16();
  if (in.failed() || count > in.left() / kVoterSignatureBytes) return std::nullopt;
  ViewStep step{ByteVector(change.begin(), change.end()), round, std::vector<VoterSignature>(count)};
  for (std::size_t i = 0; i < count; ++i) {
    step.precommits[i] = {in.u16(), in.array<64>()};
    if (i > 0 && step.precommits[i - 1].voter >= step.precommits[i].voter) return std::nullopt;
  }
  return step;
}

std::optional<ViewStep> decode_view_step(Bytes encoded) {
  Reader in(encoded);
  auto step = read_view_step(in);
  if (!in.finish()) return std::nullopt;
  return step;
}

ViewPtr follow_step(const AgreedView& before, const ViewStep& step, const ClusterId& cluster) {
  if (step.precommits.size() != before.quorum()) return nullptr;
  const ViewStatement statement{ViewStatement::Kind::precommit, before.number.next(), step.round,
                                change_value(before, step.change)};
  std::size_t voter_min = 0;  // the indexes must ascend, so that no voter counts twice
  for (const VoterSignature& precommit : step.precommits) {
    if (precommit.voter < voter_min || precommit.voter >= before.voters.size()) return nullptr;
    if (!statement.is_signed_by(before.voters[precommit.voter].identity, cluster, precommit.signature)) return nullptr;
    voter_min = std::size_t{precommit.voter} + 1;
  }
  const auto change = decode_view_change(step.change);
  return change ? apply_change(before, *change) : nullptr;
}

}  // namespace quorumor
