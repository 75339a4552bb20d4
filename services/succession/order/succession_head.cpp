#include "services/succession/order/succession_head.h"

#include "base/assert.h"
#include "base/names.h"
#include "services/succession/order/root_change.h"
#include "wire/features.h"

#include <algorithm>

namespace quorumor {
namespace {

static_assert(kSuccessionOrderMax <= kSignedContentMax);

// The byte `defense` is 0 for off, 1 for on, and this value if the defense also assumes an on-path attacker.
constexpr std::uint8_t kOnPathDefenseByte = 2;

// These are the cipher suite, the settings of the death quorum, the least time between two epochs, and the lowest value
// that this time may be set to.
void write_parameters(Writer& out, const ClusterParameters& parameters) noexcept {
  out.u8(static_cast<std::uint8_t>(parameters.suite));
  out.u8(parameters.path_attacker ? kOnPathDefenseByte : static_cast<std::uint8_t>(parameters.defense));
  out.u32(parameters.beta_ppm);
  out.u8(parameters.epsilon_exponent);
  out.u32(parameters.min_interval_s);
  out.u32(parameters.interval_floor_s);
}

// The parameters are read into an announcement of epoch 1, so that the rules for announcements validate them.
std::optional<ClusterParameters> read_parameters(Reader& in) {
  Announcement first;
  first.epoch = Epoch{1};
  ClusterParameters& parameters = first.parameters;
  parameters.suite = static_cast<Suite>(in.u8());
  const std::uint8_t defense = in.u8();
  parameters.defense = defense != 0;
  parameters.path_attacker = defense == kOnPathDefenseByte;
  parameters.beta_ppm = in.u32();
  parameters.epsilon_exponent = in.u8();
  parameters.min_interval_s = in.u32();
  parameters.interval_floor_s = in.u32();
  if (defense > kOnPathDefenseByte || !is_valid(first)) return std::nullopt;
  return parameters;
}

std::optional<SuccessionOrder> read_order(Reader& in, const Root& signers) {
  auto term = read_term(in);
  if (!term || !has_all(term->features, kBaseFeatures)) return std::nullopt;
  SuccessionOrder order{.term = std::move(*term), .previous = in.array<32>()};
  const std::uint8_t planned = in.u8();
  const std::int64_t at = in.i64();
  const auto parameters = read_parameters(in);
  order.body_size = in.u32();
  order.body_digest = in.array<32>();
  const std::size_t signatures = in.u8();
  if (in.failed() || planned > 1 || at < 0 || at > kSignedTimeMax || !parameters) return std::nullopt;
  if (order.body_size > kSuccessionBodyMax || signatures > signers.keys.size()) return std::nullopt;
  order.is_planned = planned == 1;
  order.at = wall_from_millis(at);
  order.parameters = *parameters;
  order.parameters.features = order.term.features;
  for (std::size_t i = 0; i < signatures; ++i) {
    const RootSignature one{in.u8(), in.array<64>()};
    if (one.key >= signers.keys.size() || (i > 0 && one.key <= order.signatures.back().key)) return std::nullopt;
    order.signatures.push_back(one);
  }
  return order;
}

// True if every signature that the order of this term has is valid.
bool has_valid_signatures(const SuccessionHead& head, std::uint32_t number) {
  const SuccessionOrder& order = head.orders[number - 2];
  const Root& root = head.term(number - 1).root;
  const ByteVector content = order.content();
  const ClusterId cluster = head.cluster();
  return std::ranges::all_of(order.signatures, [&](const RootSignature& one) {
    return verify(root.keys[one.key], SignDomain::succession, cluster, content, one.signature);
  });
}

std::string missing_signatures_text(const SuccessionHead& head) {
  const std::size_t newest = head.orders.size() - 1, proposed = first_proposed_order(head);
  const std::size_t index = first_unsigned_order(head).value_or(newest);
  if (index < proposed) return "an earlier order in this file lacks signatures; have the order proposed again";
  const char* const root = proposed == newest ? "root" : index == newest ? "new root" : "present root";
  return "this order has " + std::to_string(head.orders[index].signatures.size()) + " of the " +
         std::to_string(signers_of(head, index).threshold) + " signatures that the " + root +
         " needs; add one with `quorumor root sign FILE --key KEY`, or put signed copies into one file";
}

// The number of the term whose root is this one and has signed the next order; 0 if there is none.
std::uint32_t term_of_root(const SuccessionHead& head, const Digest& fingerprint) {
  for (std::uint32_t number = head.newest().number - 1; number >= 1; --number) {
    if (head.term(number).root.fingerprint() == fingerprint) return number;
  }
  return 0;
}

}  // namespace

ByteVector SuccessionOrder::content() const {
  ByteArray<kSuccessionOrderMax> buffer;
  Writer out(buffer);
  out.raw(encode_term(term));
  out.raw(previous);
  out.u8(is_planned ? 1 : 0);
  out.i64(unix_millis(at));
  write_parameters(out, parameters);
  out.u32(body_size);
  out.raw(body_digest);
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

Digest SuccessionHead::digest() const {
  return hash("quorumor succession", {orders.empty() ? encode_term(first) : orders.back().content()});
}

ByteVector SuccessionHead::term_record() const { return join_record(encode_term(newest()), term_signature); }

Authorities SuccessionHead::authorities() const {
  Authorities out(first.authority, cluster());
  out.carry(term_record());  // enters the newest term, on the strength of that record's own signature
  return out;
}

bool SuccessionHead::is_sound() const {
  const PublicKey& authority = newest().authority;
  if (!verify(authority, SignDomain::succession, cluster(), orders.back().content(), order_signature) ||
      !verify(authority, SignDomain::term, cluster(), encode_term(newest()), term_signature)) {
    return false;
  }
  return std::ranges::all_of(orders, [this](const auto& one) { return has_valid_signatures(*this, one.term.number); });
}

ByteVector encode_succession_head(const SuccessionHead& head) {
  QUORUMOR_ASSERT(!head.orders.empty());
  ByteVector encoded(kSuccessionHeadMax);
  Writer out(encoded);
  out.bytes8(as_bytes(head.label));
  out.bytes16(join_record(encode_term(head.first), head.first_signature));
  out.u8(static_cast<std::uint8_t>(head.orders.size()));
  for (const SuccessionOrder& order : head.orders) {
    out.raw(order.content());
    out.u8(static_cast<std::uint8_t>(order.signatures.size()));
    for (const RootSignature& one : order.signatures) {
      out.u8(one.key);
      out.raw(one.signature);
    }
  }
  out.raw(head.term_signature);
  out.raw(head.order_signature);
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

std::optional<SuccessionHead> decode_succession_head(Bytes encoded) {
  Reader in(encoded);
  SuccessionHead head{.label = std::string(as_text(in.bytes8()))};
  const Bytes record = in.bytes16();
  auto first = decode_term_record(record);
  const std::size_t orders = in.u8();
  if (!is_valid_label(head.label) || !first || first->number != 1 || orders == 0) return std::nullopt;
  head.first = std::move(*first);
  head.first_signature = signature_of(record);
  for (std::size_t i = 0; i < orders; ++i) {
    auto order = read_order(in, head.newest().root);
    if (!order || order->term.number != i + 2 || order->previous != head.digest()) return std::nullopt;
    // An authority's key must not return, or everything that it signed in its earlier term would be valid again.
    for (std::uint32_t earlier = 1; earlier < order->term.number; ++earlier) {
      if (head.term(earlier).authority == order->term.authority) return std::nullopt;
    }
    head.orders.push_back(std::move(*order));
  }
  head.term_signature = in.array<64>();
  head.order_signature = in.array<64>();
  if (!in.finish()) return std::nullopt;
  return head;
}

HeadVerdict judge_succession(const SuccessionHead& head, const Authorities& held, bool takes_named_root) {
  if (head.cluster() != held.cluster()) return HeadVerdict::foreign;
  const Term& own = held.term();
  const bool is_present = head.newest() == own;
  if (!is_present) {
    // Anybody can name the pinned root in an order, so only its signatures count.
    const auto& pin = held.pinned_root();
    const bool is_by_pin = pin.has_value();
    if (!is_by_pin && head.newest().number <= own.number) return HeadVerdict::older;
    // The chain of trust starts at this term, whose root must have signed the following order.
    const std::uint32_t from = is_by_pin ? term_of_root(head, *pin) : own.number;
    if (from == 0) return HeadVerdict::other_root;
    if (!held.trusted_root()) {
      const bool is_named = held.verify(SignDomain::term, encode_term(head.first), head.first_signature);
      if (!takes_named_root || !is_named) return HeadVerdict::no_root;
    } else if (!is_by_pin && head.term(from).root != own.root) {
      return HeadVerdict::other_root;
    }
    if (first_unsigned_order(head)) return HeadVerdict::too_few_signatures;
    // The trusted root's signatures are checked first. Anybody can sign the rest of a head, and so waste this node's
    // time.
    if (!has_valid_signatures(head, from + 1)) return HeadVerdict::forged;
  }
  if (first_unsigned_order(head)) return HeadVerdict::too_few_signatures;
  if (!head.is_sound()) return HeadVerdict::forged;
  return is_present ? HeadVerdict::present : HeadVerdict::next;
}

std::string refusal_text(HeadVerdict verdict, const SuccessionHead& head, const Authorities& held) {
  switch (verdict) {
    case HeadVerdict::older:
      return "this order begins term " + std::to_string(head.newest().number) + ", and this node is already in term " +
             std::to_string(held.term().number) +
             (head.newest().number == held.term().number ? " by another order" : "") +
             "; give that term's order, or propose a new one from this node's export";
    case HeadVerdict::foreign: return "this order is for another cluster, '" + head.label + "'";
    case HeadVerdict::no_root:
      return "this node has no root; if you trust this one, set root = \"" + to_hex(head.signers().fingerprint()) +
             "\" in its configuration and restart it";
    case HeadVerdict::other_root:
      return "another root has signed this order; this node obeys only the root " +
             to_hex(held.trusted_root().value_or(Digest{})) + ", so give it an order which that root has signed";
    case HeadVerdict::too_few_signatures: return missing_signatures_text(head);
    case HeadVerdict::next:
    case HeadVerdict::present:
    case HeadVerdict::forged: break;
  }
  return "this order has a wrong signature; get it from its signers again";
}

}  // namespace quorumor
