#include "services/views/chain/view_chain.h"

#include "base/assert.h"
#include "crypto/identity/evidence_chain.h"
#include "services/views/chain/ownership.h"

#include <algorithm>
#include <map>

namespace quorumor {
namespace {

constexpr std::size_t kConfirmationBytes = 16 + sizeof(Signature);

std::size_t records_size(const std::vector<ByteVector>& records) noexcept {
  std::size_t size = 0;
  for (const ByteVector& record : records) size += 2 + record.size();
  return size;
}

bool read_records(Reader& in, std::size_t count, std::size_t count_max, std::vector<ByteVector>& out) {
  if (count > count_max) return false;
  for (std::size_t i = 0; i < count; ++i) {
    const Bytes record = in.bytes16();
    if (!is_signed_record(record)) return false;
    out.emplace_back(record.begin(), record.end());
  }
  return true;
}

CheckedChain::Entry entry_of(const AgreedView& view, std::size_t signers, std::size_t voters) {
  return {view.number, view.members.size(), signers, voters, leader_of(view)->name};
}

// The names of the signers whose credential is in the chain and verifies. Each key and each id counts once, because a
// keymaster can sign many credentials for an invited member's id.
std::vector<std::string> vouchers_of(const ViewChain& chain, const Authorities& authorities,
                                     std::map<PublicKey, NodeId> signers) {
  std::vector<std::string> names;
  for (const ByteVector& record : chain.credentials) {
    const auto verified = verify_credential(authorities, content_of(record), signature_of(record));
    if (!verified) continue;
    const Credential& credential = verified.value().credential;
    const auto signer = signers.find(credential.identity);
    if (signer == signers.end() || signer->second != credential.id) continue;
    std::erase_if(signers, [&](const auto& other) { return other.second == credential.id; });
    names.push_back(credential.name);
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace

ByteVector encode_view_chain(const ViewChain& chain) {
  const ByteVector first = encode_view(*chain.first);
  std::size_t size = kViewChainMagic.size() + 32 + 4 + first.size() + 1 + (chain.order ? sizeof(Signature) : 0) + 4 +
                     2 + chain.confirmations.size() * kConfirmationBytes + 2 + records_size(chain.credentials) + 1 +
                     records_size(chain.endorsements);
  for (const ViewStep& step : chain.steps) size += view_step_size(step);
  ByteVector encoded(size);
  Writer out(encoded);
  out.raw(as_bytes(kViewChainMagic));
  out.raw(chain.cluster);
  out.u32(static_cast<std::uint32_t>(first.size()));
  out.raw(first);
  out.u8(chain.order ? 1 : 0);
  if (chain.order) out.raw(*chain.order);
  out.u32(static_cast<std::uint32_t>(chain.steps.size()));
  for (const ViewStep& step : chain.steps) write_view_step(out, step);
  out.u16(static_cast<std::uint16_t>(chain.confirmations.size()));
  for (const ViewConfirmation& confirmation : chain.confirmations) {
    out.raw(confirmation.id);
    out.raw(confirmation.signature);
  }
  out.u16(static_cast<std::uint16_t>(chain.credentials.size()));
  for (const ByteVector& record : chain.credentials) out.bytes16(record);
  out.u8(static_cast<std::uint8_t>(chain.endorsements.size()));
  for (const ByteVector& record : chain.endorsements) out.bytes16(record);
  QUORUMOR_ASSERT(out.finish().size() == size);
  return encoded;
}

std::optional<ViewChain> decode_view_chain(Bytes encoded) {
  if (encoded.size() > kViewChainBytesMax) return std::nullopt;
  Reader in(encoded);
  if (!std::ranges::equal(in.raw(kViewChainMagic.size()), as_bytes(kViewChainMagic))) return std::nullopt;
  ViewChain chain{.cluster = in.array<32>()};
  chain.first = decode_view(in.raw(in.u32()));
  const std::uint8_t is_ordered = in.u8();
  if (is_ordered == 1) chain.order = in.array<64>();
  const std::size_t steps = in.u32();
  if (!chain.first || is_ordered > 1 || steps > kViewChainStepsMax) return std::nullopt;
  for (std::size_t i = 0; i < steps; ++i) {
    auto step = read_view_step(in);
    if (!step) return std::nullopt;
    chain.steps.push_back(std::move(*step));
  }
  const std::size_t confirmations = in.u16();
  if (confirmations > std::min(kViewMembersMax, in.left() / kConfirmationBytes)) return std::nullopt;
  chain.confirmations.resize(confirmations);
  for (ViewConfirmation& confirmation : chain.confirmations) confirmation = {in.array<16>(), in.array<64>()};
  if (!read_records(in, in.u16(), kViewMembersMax, chain.credentials)) return std::nullopt;
  if (!read_records(in, in.u8(), kChainRecordsMax, chain.endorsements) || !in.finish()) return std::nullopt;
  return chain;
}

Fallible<CheckedChain> check_view_chain(const ViewChain& chain, const PublicKey& authority) {
  // Starting from the trusted key, the endorsements give the term and the standby authorities.
  BOOST_OUTCOME_TRY(const Authorities authorities, trust_evidence_chain(authority, chain.cluster, chain.endorsements));
  const std::uint32_t term = authorities.term().number;
  // A thief of an earlier authority's key may have ordered views, which honest members then signed. So signatures of
  // present members do not vouch for the views of an earlier term.
  if (!is_era_of_term(chain.first->number.era, authorities)) {
    return fail("view " + to_string(chain.first->number) + " is not of term " + std::to_string(term));
  }
  if (chain.order && !is_ordered_view(*chain.first, *chain.order, authorities)) {
    return fail("this authority has not signed view " + to_string(chain.first->number) + "; " +
                wrong_authority_advice(term));
  }
  CheckedChain checked{.views = {entry_of(*chain.first, /*signers=*/0, /*voters=*/0)},
                       .last = chain.first,
                       .term = term,
                       .is_ordered = chain.order.has_value()};
  std::map<PublicKey, NodeId> signers;
  for (const ViewStep& step : chain.steps) {
    const ViewPtr before = checked.last;
    checked.last = follow_step(*before, step, chain.cluster);
    if (!checked.last) return fail("view " + to_string(before->number.next()) + " has no valid certificate");
    checked.views.push_back(entry_of(*checked.last, step.precommits.size(), before->voters.size()));
    for (const VoterSignature& precommit : step.precommits) {
      signers.emplace(before->voters[precommit.voter].identity, before->voters[precommit.voter].id);
    }
  }
  const ViewStatement confirming = ViewStatement::confirming(*checked.last);
  for (const ViewConfirmation& confirmation : chain.confirmations) {
    const ViewMember* const member = checked.last->find(confirmation.id);
    if (member == nullptr) continue;  // a node outside the view may have exported the chain
    if (!confirming.is_signed_by(member->identity, chain.cluster, confirmation.signature)) {
      return fail("the confirmation of view " + to_string(confirming.number) + " by " + member->name + " is forged");
    }
    signers.emplace(member->identity, member->id);
  }
  checked.vouchers = vouchers_of(chain, authorities, std::move(signers));
  return checked;
}

}  // namespace quorumor
