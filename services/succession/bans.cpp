#include "services/succession/bans.h"

#include "base/magics.h"
#include "membership/parts/twins.h"
#include "services/succession/terms.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

constexpr std::string_view kBansDomain = "quorumor bans";

}  // namespace

std::string ban_ending_command(const std::string& id_in_hex) {
  return "quorumor evict " + id_in_hex + " --reason banned --authority DIR --dir NODEDIR";
}

constexpr ServiceDeclaration Bans::kDeclaration{.name = "bans", .make = make_service<Bans>, .file = kFile};

ByteVector Bans::encode(const ClusterId& cluster, std::span<const Ban> bans) {
  std::size_t size = kContainerOverhead + sizeof(ClusterId);
  for (const Ban& ban : bans) size += kFixedBytes + ban.name.size();
  ByteVector file(size);
  ContainerWriter out(file, kBansMagic);
  out.raw(cluster);
  for (const Ban& ban : bans) {
    out.raw(ban.authority);
    out.raw(ban.id);
    out.raw(ban.key);
    out.u64(ban.serial.value);
    out.u8(ban.is_settled ? 1 : 0);
    out.bytes8(as_bytes(ban.name));
  }
  out.close(kBansDomain);
  return file;
}

std::optional<std::vector<Ban>> Bans::decode(const ClusterId& cluster, Bytes file) {
  ContainerReader in(file, kBansDomain);
  if (in.magic() != kBansMagic || in.array<32>() != cluster || in.failed()) return std::nullopt;
  std::vector<Ban> out;
  while (in.left() > 0) {
    Ban ban{in.array<32>(), in.array<16>(), in.array<32>(), Serial{in.u64()}};
    const std::uint8_t settled = in.u8();
    ban.is_settled = settled == 1;
    ban.name = as_text(in.bytes8());
    if (in.failed() || settled > 1 || !is_valid_member_name(ban.name) || out.size() == kBansMax) return std::nullopt;
    out.push_back(std::move(ban));
  }
  return out;
}

Bans::Bans(const ServiceHost& host)
    : s_(host), slot_(host.own_slot), bans_(decode(host.cluster, host.own_file).value_or(std::vector<Ban>{})) {
  enforce();
}

// Members compare a digest of their verdicts, which omits the convictions of invited members. A ban must not change
// that digest, so it is marked `is_invited` whether or not its member was invited.
void Bans::enforce() {
  revoked_since_.clear();
  for (const Ban& ban : bans_) {
    const Conviction conviction{.id = ban.id, .key = ban.key, .serial = ban.serial, .is_invited = true};
    if (ban.authority != s_.authorities.term().authority) continue;
    // `news` means that the verdicts lack this conviction and can take it.
    if (s_.verdicts.judge(conviction) == Verdicts::Fit::news) s_.verdicts.add(conviction, /*proof=*/{});
    // This extends the conviction of the key to the listed credential's serial.
    s_.verdicts.note_credential(ban.id, ban.key, ban.serial);
  }
}

bool Bans::is_out(const Succession::Listed& listed, WallTime proposed_at) const {
  // Asking with the highest serial finds only the verdicts that no renewal of this key can lift.
  const Serial highest{std::numeric_limits<std::uint64_t>::max()};
  if (s_.verdicts.is_evicted(listed.id, listed.identity, highest)) return true;  // convicted, or banned already
  const Bytes known = known_credential(s_, listed.id);
  const auto held = is_signed_record(known) ? decode_credential(content_of(known)) : CredentialError::malformed;
  const bool has_key = held && held.value().identity == listed.identity;
  if (has_key && s_.verdicts.is_void(held.value())) return true;  // a closure has voided its admission
  const Serial through = s_.verdicts.revoked_through(listed.id);  // the highest revoked serial; 0 if none
  if (through == Serial{} || (has_key && held.value().serial > through)) return false;
  // The authority may have readmitted the member by a renewal that this node has missed. In that case the order was
  // proposed after the revocation, and lists a credential that expires later than the revoked one.
  const Revocation revocation = decode_revocation(s_.verdicts.revocation_of(listed.id).content()).value();
  const bool is_renewed = held && held.value().serial == through &&
                          decode_credential(content_of(listed.record)).value().not_after > held.value().not_after;
  return !is_renewed || revocation.at >= proposed_at;
}

std::vector<Ban> Bans::bans_for(const Succession& order) const {
  // A node that was away may skip terms. If any order on the way followed a leak, this node's verdicts may be a
  // thief's, and it bans nobody.
  const std::uint32_t from = std::min(s_.authorities.term().number, order.term().number - 1);
  const auto skipped = std::span(order.head().orders).subspan(from - 1);  // the orders of the terms after `from`
  std::vector<Ban> out;
  if (!std::ranges::all_of(skipped, &SuccessionOrder::is_planned)) return out;
  for (const Succession::Listed& listed : order.members()) {
    if (!is_out(listed, order.order().at)) continue;
    out.push_back({order.term().authority, listed.id, listed.identity, listed.serial, /*is_settled=*/false,
                   decode_credential(content_of(listed.record)).value().name});
  }
  return out;
}

bool Bans::prepare(const Succession& order) {
  std::vector<Ban> both = bans_;
  std::erase_if(both, [this](const Ban& ban) { return ban.authority != s_.authorities.term().authority; });
  for (Ban& ban : bans_for(order)) both.push_back(std::move(ban));
  if (both == bans_) return false;
  s_.out.push(Persist{slot_, /*before_sending=*/true, encode(s_.cluster, both)});
  prepared_ = std::move(both);
  return true;
}

void Bans::on_written(bool on_disk) {
  auto written = std::exchange(prepared_, std::nullopt);
  if (!written) return;
  if (on_disk) bans_ = std::move(*written);
  s_.services.get<Terms>().on_bans_written(on_disk);
}

std::size_t Bans::unproven() const noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(bans_, [this](const Ban& ban) {
    return ban.authority == s_.authorities.term().authority && s_.verdicts.proof_of(ban.id).record.empty();
  }));
}

bool Bans::is_open(const Ban& ban) const noexcept {
  return !ban.is_settled && ban.authority == s_.authorities.term().authority;
}

std::vector<NodeId> Bans::open_ids() const {
  std::vector<NodeId> out;
  for (const Ban& ban : bans_) {
    if (is_open(ban)) out.push_back(ban.id);
  }
  return out;
}

// Settles each ban whose member is revoked, once the cluster key has been rotated. A node that was away may never see
// the epoch that names the revocation, so any epoch signed after this node learned of the revocation counts too.
void Bans::settle() {
  bool is_changed = false;
  for (Ban& ban : bans_) {
    if (!is_open(ban) || s_.verdicts.revoked_through(ban.id) < ban.serial) continue;
    const WallTime since = revoked_since_.try_emplace(ban.id, s_.wall_now()).first->second;
    const Digest revocation = revocation_digest(s_.verdicts.revocation_of(ban.id).content());
    ban.is_settled = std::ranges::any_of(s_.ring.entries(), [&](const Keyring::Entry& entry) {
      const Announcement& epoch = entry.announcement.announcement;
      return std::ranges::count(epoch.revocations, revocation) > 0 || epoch.signed_at > since;
    });
    is_changed = is_changed || ban.is_settled;
  }
  if (is_changed && !prepared_) s_.out.push(Persist{slot_, /*before_sending=*/false, encode(s_.cluster, bans_)});
}

std::string Bans::trouble() const {
  const auto is_unrevoked = [this](const Ban& ban) { return is_open(ban) && !revoked_since_.contains(ban.id); };
  if (const auto ban = std::ranges::find_if(bans_, is_unrevoked); ban != bans_.end()) {
    return "the order lists the evicted member " + ban->name + ", and members without its ban accept it; run `" +
           ban_ending_command(to_hex(ban->id)) + "` with the new authority";
  }
  const auto ban = std::ranges::find_if(bans_, [this](const Ban& one) { return is_open(one); });
  if (ban == bans_.end()) return {};
  return "the evicted member " + ban->name +
         " may have the cluster key; run `quorumor keys rotate --dir KEYMASTERDIR` " + "at a keymaster";
}

}  // namespace quorumor
