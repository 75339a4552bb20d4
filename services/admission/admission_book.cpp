#include "services/admission/admission_book.h"

#include "base/magics.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kBookDomain = "quorumor admissions";

ByteArray<16> name_digest(std::string_view name) noexcept {
  return Reader(hash("quorumor admitted name", {as_bytes(name)})).array<16>();
}

// Accepts times up to the year 2200, the bound that endorsements have too.
bool read_book_time(Reader& r, WallTime& out) noexcept {
  const std::int64_t seconds = r.i64();
  if (r.failed() || seconds < 0 || seconds > unix_seconds(kEndorsementTimeMax)) return false;
  out = wall_from_seconds(seconds);
  return true;
}

}  // namespace

std::uint16_t AdmissionBook::next_number(const Grant& grant) const noexcept {
  const auto found = uses_.find(invitation_id(grant.invitation));
  return found == uses_.end() ? grant.first : std::max(found->second.next, grant.first);
}

std::map<NodeId, std::uint16_t> AdmissionBook::next_numbers() const {
  std::map<NodeId, std::uint16_t> out;
  for (const auto& [invitation, use] : uses_) out.emplace(invitation, use.next);
  return out;
}

AdmissionBook::Uses::const_iterator AdmissionBook::first_to_expire() const noexcept {
  return std::min_element(uses_.begin(), uses_.end(),
                          [](const auto& a, const auto& b) { return a.second.expires < b.second.expires; });
}

bool AdmissionBook::has_room(const Grant& grant, WallTime now) const noexcept {
  return uses_.size() < kInvitationsMax || uses_.contains(invitation_id(grant.invitation)) ||
         first_to_expire()->second.expires + kClockTolerance < now;
}

const AdmissionBook::Recent& AdmissionBook::add(const Application& application, const Digest& digest,
                                                std::uint16_t number, WallTime now) {
  const Grant& grant = application.grant;
  const NodeId invitation = invitation_id(grant.invitation);
  if (uses_.size() == kInvitationsMax && !uses_.contains(invitation)) uses_.erase(first_to_expire());
  uses_[invitation] = {static_cast<std::uint16_t>(number + 1), grant.expires};
  if (recent_.size() == kRecentMax) recent_.pop_front();
  recent_.push_back({digest, name_digest(application.name), invited_id(grant.invitation, number), number,
                     wall_from_seconds(unix_seconds(now))});
  return recent_.back();
}

const AdmissionBook::Recent* AdmissionBook::find(const Digest& application) const noexcept {
  const auto found =
      std::find_if(recent_.begin(), recent_.end(), [&](const Recent& r) { return r.application == application; });
  return found == recent_.end() ? nullptr : &*found;
}

const AdmissionBook::Recent* AdmissionBook::find_name(std::string_view name) const noexcept {
  const ByteArray<16> wanted = name_digest(name);
  const auto found = std::find_if(recent_.rbegin(), recent_.rend(), [&](const Recent& r) { return r.name == wanted; });
  return found == recent_.rend() ? nullptr : &*found;
}

ByteVector AdmissionBook::encode(const ClusterId& cluster) const {
  ByteVector out(kBytesMax);
  ContainerWriter w(out, kAdmissionBookMagic);
  w.raw(cluster);
  w.u32(static_cast<std::uint32_t>(uses_.size()));
  for (const auto& [invitation, use] : uses_) {
    w.raw(invitation);
    w.u16(use.next);
    w.i64(unix_seconds(use.expires));
  }
  w.u32(static_cast<std::uint32_t>(recent_.size()));
  for (const Recent& r : recent_) {
    w.raw(r.application);
    w.raw(r.name);
    w.raw(r.id);
    w.u16(r.number);
    w.i64(unix_seconds(r.at));
  }
  out.resize(w.close(kBookDomain));
  return out;
}

std::optional<AdmissionBook> AdmissionBook::decode(const ClusterId& cluster, Bytes bytes) {
  ContainerReader r(bytes, kBookDomain);
  const ClusterId stored_cluster = r.array<32>();
  const std::size_t invitations = r.u32();
  if (r.magic() != kAdmissionBookMagic || stored_cluster != cluster || invitations > kInvitationsMax)
    return std::nullopt;
  AdmissionBook out;
  for (std::size_t i = 0; i < invitations; ++i) {
    Use& use = out.uses_[r.array<16>()];
    use.next = r.u16();
    if (!read_book_time(r, use.expires)) return std::nullopt;
  }
  const std::size_t recent = r.u32();
  if (recent > kRecentMax) return std::nullopt;
  for (std::size_t i = 0; i < recent; ++i) {
    Recent& entry = out.recent_.emplace_back(Recent{r.array<32>(), r.array<16>(), r.array<16>(), r.u16(), {}});
    if (!read_book_time(r, entry.at)) return std::nullopt;
  }
  if (!r.finish()) return std::nullopt;
  return out;
}

}  // namespace quorumor
