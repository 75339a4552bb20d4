#include "services/succession/order/succession.h"

#include "services/succession/order/root_change.h"
#include "services/views/chain/view_order.h"
#include "wire/features.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kSuccessionDomain = "quorumor succession file";

Digest succession_body_digest(Bytes body) noexcept { return hash("quorumor succession body", {body}); }

// Compares two encoded credentials. The id follows the version byte.
bool has_lower_id(const ByteVector& one, const ByteVector& other) {
  return std::ranges::lexicographical_compare(Bytes(one).subspan(1, sizeof(NodeId)),
                                              Bytes(other).subspan(1, sizeof(NodeId)));
}

ByteVector encode_succession_body(Bytes first_view, std::vector<ByteVector> credentials) {
  std::ranges::sort(credentials, has_lower_id);
  std::size_t size = 4 + first_view.size() + 4;
  for (const ByteVector& record : credentials) size += 2 + record.size();
  ByteVector body(size);
  Writer out(body);
  out.u32(static_cast<std::uint32_t>(first_view.size()));
  out.raw(first_view);
  out.u32(static_cast<std::uint32_t>(credentials.size()));
  for (const ByteVector& record : credentials) out.bytes16(record);
  return body;
}

}  // namespace

SuccessionPtr Succession::decode(Bytes file) {
  if (file.size() > kSuccessionBytesMax) return nullptr;
  ContainerReader in(file, kSuccessionDomain);
  auto head = decode_succession_head(in.raw(in.u32()));
  if (in.magic() != kSuccessionMagic || !head) return nullptr;
  return assemble(std::move(*head), in.raw(in.left()));
}

SuccessionPtr Succession::assemble(SuccessionHead head, Bytes body) {
  const SuccessionOrder& order = head.orders.back();
  if (body.size() != order.body_size || succession_body_digest(body) != order.body_digest) return nullptr;
  const ByteVector encoded = encode_succession_head(head);
  const std::shared_ptr<Succession> out(new Succession);
  out->head_ = std::move(head);
  out->file_.resize(kContainerOverhead + 4 + encoded.size() + body.size());
  ContainerWriter writer(out->file_, kSuccessionMagic);
  writer.u32(static_cast<std::uint32_t>(encoded.size()));
  writer.raw(encoded);
  writer.raw(body);
  writer.close(kSuccessionDomain);
  out->encoded_head_ = out->file().subspan(kMagicBytes + 4, encoded.size());
  out->body_ = out->file().subspan(kMagicBytes + 4 + encoded.size(), body.size());
  return out->read_body() ? out : nullptr;
}

bool Succession::read_body() {
  Reader in(body_);
  first_view_ = in.raw(in.u32());
  const std::size_t count = in.u32();
  if (in.failed() || count > kSuccessionMembersMax) return false;
  // The body has a first view exactly if the term has agreed views.
  if (first_view_.empty() == has_all(term().features, kViews)) return false;
  for (std::size_t i = 0; i < count; ++i) {
    const Bytes record = in.bytes16();
    if (!is_signed_record(record)) return false;
    const auto decoded = decode_credential(content_of(record));
    // The new authority signs each credential itself, so none is from an invitation or a shared secret.
    if (!decoded || decoded.value().admitted) return false;
    const Credential& credential = decoded.value();
    if (credential.has_role(kSharedSecretRole) || (i > 0 && credential.id <= members_.back().id)) return false;
    members_.push_back({credential.id, credential.identity, credential.serial, credential.draws.has_value(), record});
  }
  return in.finish() && std::ranges::any_of(members_, &Listed::is_keymaster);
}

const Succession::Listed* Succession::find(const NodeId& id, const PublicKey& identity) const noexcept {
  const auto found = std::ranges::lower_bound(members_, id, {}, &Listed::id);
  return found != members_.end() && found->id == id && found->identity == identity ? &*found : nullptr;
}

bool Succession::check_members() const {
  const Authorities authorities = head_.authorities();
  if (!first_view_.empty()) {
    const auto order = open_view_order(first_view_, authorities);
    // `open_view_order` has verified the signature. The view may name only members that stay.
    const auto is_listed = [this](const ViewMember& member) { return find(member.id, member.identity) != nullptr; };
    if (!order || !std::ranges::all_of(order->view->members, is_listed)) return false;
  }
  return std::ranges::all_of(members_, [&authorities](const Listed& member) {
    return verify_credential(authorities, content_of(member.record), signature_of(member.record)).has_value();
  });
}

SuccessionPtr propose_succession(const SigningKey& authority, SuccessionHead before, SuccessionOrder order,
                                 Bytes first_view, std::vector<ByteVector> credentials) {
  if (before.newest().number >= kTermsMax || !std::ranges::all_of(credentials, is_signed_record)) return nullptr;
  const ByteVector body = encode_succession_body(first_view, std::move(credentials));
  if (body.size() > kSuccessionBodyMax) return nullptr;
  order.term.number = before.newest().number + 1;
  order.term.authority = authority.public_key();
  order.previous = before.digest();
  order.body_size = static_cast<std::uint32_t>(body.size());
  order.body_digest = succession_body_digest(body);
  order.signatures.clear();
  before.term_signature = authority.sign(SignDomain::term, before.cluster(), encode_term(order.term));
  before.order_signature = authority.sign(SignDomain::succession, before.cluster(), order.content());
  before.orders.push_back(std::move(order));
  // Decoding checks all rules of the format.
  auto head = decode_succession_head(encode_succession_head(before));
  return head ? Succession::assemble(std::move(*head), body) : nullptr;
}

SuccessionPtr add_root_signature(const Succession& succession, const SigningKey& key) {
  SuccessionHead head = succession.head();
  bool is_signer = false;
  for (std::size_t i = first_proposed_order(head); i < head.orders.size(); ++i) {
    const std::vector<PublicKey>& keys = signers_of(head, i).keys;
    const auto found = std::ranges::find(keys, key.public_key());
    if (found == keys.end()) continue;
    is_signer = true;
    const auto index = static_cast<std::uint8_t>(found - keys.begin());
    SuccessionOrder& order = head.orders[i];
    const auto place = std::ranges::lower_bound(order.signatures, index, {}, &RootSignature::key);
    if (place != order.signatures.end() && place->key == index) continue;
    order.signatures.insert(place, {index, key.sign(SignDomain::succession, head.cluster(), order.content())});
  }
  return is_signer ? Succession::assemble(std::move(head), succession.body()) : nullptr;
}

}  // namespace quorumor
