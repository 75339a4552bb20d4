#include "pki/succession/root_order.h"

#include "base/assert.h"
#include "base/magics.h"
#include "crypto/identity/endorsement_list.h"
#include "services/views/chain/view_order.h"

namespace quorumor {

ByteVector encode_root_order(const RootOrder& order) {
  ByteArray<kRootOrderMax> buffer;
  Writer out(buffer);
  out.raw(as_bytes(kRootOrderMagic));
  out.raw(order.authorities.root());
  out.bytes8(as_bytes(order.label));
  write_endorsements(out, order.authorities.chain());
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

std::optional<RootOrder> decode_root_order(Bytes bytes) {
  Reader in(bytes);
  if (as_text(in.raw(kRootOrderMagic.size())) != kRootOrderMagic) return std::nullopt;
  const PublicKey founder = in.array<32>();
  const std::string label(as_text(in.bytes8()));
  if (!is_valid_label(label) || !is_valid_public_key(founder)) return std::nullopt;
  RootOrder out{label, Authorities(founder, make_cluster_id(founder, label))};
  if (!read_endorsements(in, out.authorities) || !in.finish() || out.authorities.term().root.empty()) {
    return std::nullopt;
  }
  return out;
}

Fallible<void> check_era_allows_root(std::uint32_t era) {
  if (era <= kErasOfTerm) return success();
  return fail("the cluster's views are in era " + std::to_string(era) + ", and a root needs an era of at most " +
              std::to_string(kErasOfTerm) + "; this cluster cannot get a root");
}

Fallible<void> check_same_term(const Term& of_signer, const std::string& signer, const Term& of_node,
                               const std::string& node) {
  if (of_signer.is_same_term(of_node)) return success();
  const std::string belongs = signer + " belongs to term " + std::to_string(of_signer.number);
  const std::string node_term = "term " + std::to_string(of_node.number);
  if (of_node.number > of_signer.number) {
    return fail(belongs + ", and has been succeeded: " + node + " is in " + node_term +
                "; use that term's authority, " + to_hex(of_node.authority));
  }
  if (of_node.number < of_signer.number) {
    return fail(belongs + ", and " + node + " is still in " + node_term +
                "; first give that node the root's order with `quorumor apply FILE`");
  }
  return fail(belongs + ", but " + node + " has entered that term under another authority; use that one, " +
              to_hex(of_node.authority));
}

}  // namespace quorumor
