#include "services/access/rights.h"

#include "crypto/identity/record.h"
#include "membership/parts/twins.h"
#include "services/succession/order/succession.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

std::optional<Credential> read_held_credential(Bytes record) {
  if (!is_signed_record(record)) return std::nullopt;
  auto decoded = decode_credential(content_of(record));
  return decoded ? std::optional(std::move(decoded).value()) : std::nullopt;
}

void keep_common(Principal& member, const Credential& other) {
  if (member.name != other.name) member.name.clear();
  if (member.zone != other.zone) member.zone.clear();
  std::erase_if(member.roles, [&](const std::string& role) { return !other.has_role(role); });
}

Signatory signatory_under(const HeldCredential& held, const PublicKey& authority) {
  const HeldCredential::Parsed& parsed = held.credential;
  Signatory out{{.name = std::string(parsed.name), .zone = std::string(parsed.zone)},
                {parsed.id, parsed.identity, parsed.serial, authority}};
  if (!parsed.has_role && !parsed.is_invited) return out;
  Credential whole = held.whole();
  out.rights.roles = std::move(whole.roles);
  out.under.admitted = whole.admitted;
  return out;
}

bool has_serial_and_key(const HeldCredential& one, Serial serial, const HeldCredential& key_holder) noexcept {
  return one.credential.serial == serial && one.credential.identity == key_holder.credential.identity;
}

}  // namespace

// --- the judgement ---

bool Rights::judge(const SignedUnder& under, Principal& rights) const {
  if (!rights.pool.empty()) {
    const auto orders = foreign != nullptr ? foreign->orders_about(rights.pool, under.id) : std::nullopt;
    if (!orders || orders->authority != under.authority) return false;
    return orders->revoked_through == Serial{} || orders->revoked_through < under.serial;
  }
  SignedUnder present = under;
  bool stands = carry_into_term(present, rights) && !has_verdict(present);
  for_each_newer(present.id, present.serial, [&](Bytes, const Credential& newer) {
    keep_common(rights, newer);
    const bool has_other_key = present.key && newer.identity != *present.key;
    if (has_other_key && check_validity(newer, s_.wall_now()) != Validity::not_yet) stands = false;
  });
  const Member* const member = s_.table.find(under.id);
  // The signer loses its name if another member now holds that name.
  if (member != nullptr ? member->superseded : s_.table.find_name(rights.name) != nullptr) rights.name.clear();
  return stands;
}

// Applies the credential that another term gives to the signer. False if there is none. The order counts as soon as
// this node holds it, because the core still delivers events while it enters the term.
bool Rights::carry_into_term(SignedUnder& under, Principal& rights) const {
  const SuccessionPtr& order = *present_order;
  if (under.authority == (order ? order->term().authority : authority())) return true;
  Bytes record = known_credential(s_, under.id);
  if (order) {
    const auto listed = std::ranges::lower_bound(order->members(), under.id, {}, &Succession::Listed::id);
    record = listed != order->members().end() && listed->id == under.id ? listed->record : Bytes();
  }
  const auto next = read_held_credential(record);
  if (!next || (under.key && next->identity != *under.key)) return false;
  keep_common(rights, *next);
  under.serial = std::min(under.serial, next->serial);  // the order may undo a renewal
  return true;
}

bool Rights::has_verdict(const SignedUnder& under) const {
  if (s_.verdicts.is_evicted(under.id, under.key.value_or(PublicKey{}), under.serial)) return true;
  if (!under.admitted) return false;
  // `is_void` looks for a closure of the admission, and needs no other field.
  Credential invited;
  invited.admitted = under.admitted;
  return s_.verdicts.is_void(invited);
}

void Rights::for_each_newer(const NodeId& id, Serial serial, FunctionRef<void(Bytes, const Credential&)> visit) const {
  const auto visit_record = [&](Bytes record) {
    const auto credential = read_held_credential(record);
    if (credential && credential->serial > serial) visit(record, *credential);
  };
  const auto visit_held = [&](const HeldCredential* held) {
    if (held != nullptr && held->credential.serial > serial) visit_record(held->record);
  };
  for (const FormerCredentials::Entry& entry : former_.of(id)) {
    if (entry.authority == authority()) visit_held(&*entry.held);
  }
  if (const Member* const member = s_.table.find(id)) {
    visit_held(&*member->credential);
    visit_held(member->renewal());
  } else {
    visit_record(s_.floors.credential_of(id));
  }
  visit_record(renewals->find_newer(id, serial));
}

// --- the credential that signed ---

Signatory Rights::signatory_of(const Member& member) const { return signatory_under(*member.credential, authority()); }

// The credential in force always counts, also if the event names a renewal that waits or that an order has undone.
Signatory Rights::signatory_of(const HeldCredential& held, Serial serial) const {
  const Member* const member = s_.table.find(held.credential.id);
  const HeldCredential& in_force = member != nullptr ? *member->credential : held;
  const HeldCredential* const signing = find_signing(held, serial);
  Signatory out = signatory_under(signing != nullptr ? *signing : held, authority());
  if (signing == nullptr) out.rights.roles.clear();
  if (signing != &in_force) keep_common(out.rights, in_force.whole());
  out.under.serial = std::min(serial, member != nullptr ? member->newest_serial() : held.credential.serial);
  return out;
}

const HeldCredential* Rights::find_signing(const HeldCredential& held, Serial serial) const noexcept {
  if (held.credential.serial == serial) return &held;
  const Member* const member = s_.table.find(held.credential.id);
  if (member != nullptr && serial <= member->newest_serial()) {
    const HeldCredential& listed = member->credential_of(serial);
    if (has_serial_and_key(listed, serial, held)) return &listed;
  }
  const HeldCredential* newest = nullptr;
  for (const FormerCredentials::Entry& entry : former_.of(held.credential.id)) {
    if (has_serial_and_key(*entry.held, serial, held)) newest = &*entry.held;
  }
  return newest;
}

const HeldCredential* Rights::find_former(const HeldCredential& held, Serial serial) const noexcept {
  for (const FormerCredentials::Entry& entry : former_.of(held.credential.id)) {
    if (entry.authority == authority() && has_serial_and_key(*entry.held, serial, held)) return &*entry.held;
  }
  return nullptr;
}

Bytes Rights::credential_to_forward(const HeldCredential& held, Serial serial) const {
  const HeldCredential* const signing = held.credential.serial == serial ? &held : find_former(held, serial);
  if (signing == nullptr || signing->credential.not_after < s_.wall_now()) return {};
  const Principal as_signed = signatory_under(*signing, authority()).rights;
  Bytes out = signing->record;
  for_each_newer(held.credential.id, serial, [&](Bytes record, const Credential& newer) {
    Principal left = as_signed;
    keep_common(left, newer);
    if (left != as_signed && check_validity(newer, s_.wall_now()) == Validity::valid) out = record;
  });
  return out;
}

// A credential without a role matters only if the next one says something else.
void Rights::keep_former(const Shared<HeldCredential>& held, const HeldCredential* next) {
  const HeldCredential::Parsed& old = held->credential;
  const HeldCredential::Parsed& now = next != nullptr ? next->credential : old;
  if (old.has_role || now.has_role || old.name != now.name || old.zone != now.zone)
    former_.keep(s_.now, held, authority());
}

void Rights::offer_former(const HeldCredential& held, Serial serial, Bytes record) {
  if (find_signing(held, serial) != nullptr) return;
  const auto offered = read_held_credential(record);
  if (!offered || offered->admitted || offered->serial != serial) return;
  if (offered->id != held.credential.id || offered->identity != held.credential.identity) return;
  ++s_.counters.signature_checks;
  if (!verify_credential(s_.authorities, *offered, content_of(record), signature_of(record))) return;
  former_.keep(s_.now, HeldCredential(*offered, to_vector(record)), authority());
}

// --- runs that were stored without signatures ---

// Of several members with the name, an evicted one is assumed, so that a doubtful signature does not count.
std::optional<NodeId> Rights::find_id(std::string_view name) const {
  std::optional<NodeId> out;
  const auto consider = [&](const NodeId& id) {
    if (!out || s_.verdicts.evicted_through(id) != Serial{}) out = id;
  };
  if (const Member* const member = s_.table.find_name(name)) {
    consider(member->id());
    for (const Member* const other : s_.table.namesakes(*member)) consider(other->id());
    return out;
  }
  for (const Floor& floor : s_.floors.all()) {
    const auto kept = read_held_credential(s_.floors.credential_of(floor.id));
    if (kept && kept->name == name) consider(floor.id);
  }
  return out;
}

// Assumes the credential that this node holds if it is older than the event, and otherwise the oldest possible one.
SignedUnder Rights::infer(const NodeId& id, const Delivery& event) const {
  if (!event.origin_pool.empty()) {
    const auto orders = foreign != nullptr ? foreign->orders_about(event.origin_pool, id) : std::nullopt;
    return {.id = id, .authority = orders && orders->term_ordered_at < event.sent_at ? orders->authority : PublicKey{}};
  }
  const Bytes record = known_credential(s_, id);
  const auto known = read_held_credential(record);
  // An unknown signer is assumed to be of the first term, whose authority is the founding key.
  if (!known) return {.id = id, .authority = s_.authorities.root()};
  const HeldCredential held(*known, to_vector(record));
  SignedUnder out = signatory_under(held, authority()).under;
  if (held.credential.issued >= unix_seconds(event.sent_at)) out.serial = Serial{};
  return out;
}

void Rights::infer_signatures(Delivery& event) const {
  if (signatures_of(event) != nullptr || event.senders.empty()) return;
  Signatures out{{infer(event.id, event)}};
  // `signers` names the members that formed the event's quorum, so that many signatures must stay valid. `senders` has
  // the Principal of the member `event.id`, and then those of some other signers.
  if (event.needs_quorum) out.needed = std::clamp<std::size_t>(event.signers.size(), 1, event.senders.size());
  const bool is_direct = event.origin_pool.empty();
  const bool has_evictions = s_.verdicts.revocations() + s_.verdicts.convictions() > 0;
  for (auto other = event.senders.begin() + 1; other != event.senders.end();) {
    const auto id = is_direct ? find_id(other->name) : std::nullopt;
    if (!id && is_direct && has_evictions) {  // it may be one of the evicted
      other = event.senders.erase(other);
    } else {
      out.of_senders.push_back(infer(id.value_or(NodeId{}), event));
      ++other;
    }
  }
  // A member that ignored its renewal has signed under an older credential than the assumed one.
  for (std::size_t i = 0; is_direct && i < event.senders.size(); ++i) {
    const auto known = read_held_credential(known_credential(s_, out.of_senders[i].id));
    if (!known) continue;
    // Releases up to 0.4 stored no roles, and a run without one would now be dropped as untrusted.
    if (event.senders[i].roles.empty()) event.senders[i].roles = known->roles;
    keep_common(event.senders[i], *known);
  }
  event.detail = std::move(out);
}

}  // namespace quorumor
