#include "wire/strangers.h"

#include <utility>

namespace quorumor {

const Secret<32>* Strangers::secret_with(const SessionKey& own, std::uint64_t prefix, const SessionPublicKey& theirs) {
  auto found = known_.find(prefix);
  if (found == known_.end()) {
    if (order_.size() < kMost) {
      order_.push_back(prefix);
    } else {
      known_.erase(order_[next_]);
      order_[next_] = prefix;
      next_ = (next_ + 1) % kMost;
    }
    found = known_.emplace(prefix, Known{}).first;
  } else if (found->second.key == theirs) {
    return found->second.secret ? &found->second.secret : nullptr;
  }
  found->second.key = theirs;
  auto secret = own.shared_with(theirs);
  found->second.secret = secret ? std::move(*secret) : Secret<32>{};
  return found->second.secret ? &found->second.secret : nullptr;
}

Secret<32> Strangers::take(std::uint64_t prefix, const SessionPublicKey& theirs) {
  const auto found = known_.find(prefix);
  if (found == known_.end() || found->second.key != theirs) return {};
  Secret<32> out = std::move(found->second.secret);
  known_.erase(found);
  return out;
}

void Strangers::copy_secrets(std::vector<Secret<32>>& out) const {
  for (const auto& [prefix, known] : known_) {
    if (known.secret) out.push_back(known.secret.clone());
  }
}

}  // namespace quorumor
