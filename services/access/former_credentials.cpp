#include "services/access/former_credentials.h"

#include "wire/records.h"

#include <algorithm>
#include <iterator>

namespace quorumor {
namespace {

constexpr Duration kFormerExpiryPause = std::chrono::minutes{1};
// The longest life of an event, with a margin: `expire` sees only once in each pause whether a credential is in force.
constexpr Duration kFormerKeptFor = kEventTtlMax + 2 * kFormerExpiryPause;

}  // namespace

void FormerCredentials::keep(Instant now, const Shared<HeldCredential>& held, const PublicKey& authority) {
  if (size_ == kCredentialsMax) return;
  std::vector<Entry>& kept = entries_[held->credential.id];
  size_ -= kept.size();
  std::erase_if(kept, [&held](const Entry& entry) { return entry.held->record == held->record; });
  if (kept.size() == kOfMemberMax) kept.erase(kept.begin());
  kept.push_back({held, authority, now + kFormerKeptFor});
  size_ += kept.size();
}

std::span<const FormerCredentials::Entry> FormerCredentials::of(const NodeId& id) const noexcept {
  const auto found = entries_.find(id);
  return found != entries_.end() ? std::span<const Entry>(found->second) : std::span<const Entry>();
}

void FormerCredentials::expire(Instant now, const MemberTable& table) {
  if (now < expire_at_) return;
  expire_at_ = now + kFormerExpiryPause;
  for (auto at = entries_.begin(); at != entries_.end();) {
    const Member* const member = table.find(at->first);
    for (Entry& entry : at->second) {
      if (member != nullptr && member->credential->record == entry.held->record) entry.until = now + kFormerKeptFor;
    }
    size_ -= std::erase_if(at->second, [now](const Entry& entry) { return entry.until <= now; });
    at = at->second.empty() ? entries_.erase(at) : std::next(at);
  }
}

}  // namespace quorumor
