#include "agent/rights_text.h"

#include "base/text.h"
#include "services/access/signatory.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

namespace quorumor {

std::string roles_phrase(const std::vector<std::string>& roles) {
  return roles.empty() ? "no role" : "roles " + comma_list(roles);
}

std::string use_facts(const Delivery& data, Hashing hashing) {
  constexpr std::size_t kQuickBytesMax = std::size_t{1} << 20;
  const Signatures* const signatures = signatures_of(data);
  std::vector<std::string> signers;
  for (std::size_t i = 0; signatures != nullptr && i < data.senders.size() && i < signatures->of_senders.size(); ++i) {
    const Principal& sender = data.senders[i];
    // A sender has no name among its rights if another member holds that name.
    signers.push_back((i == 0 ? data.name : sender.name) + " (" + to_hex(signatures->of_senders[i].id) + ", " +
                      roles_phrase(sender.roles) + ")");
  }
  std::string out = signers.empty() ? "" : "; signed by " + comma_list(signers);
  const Bytes payload = data.data();
  if (signatures == nullptr && payload.empty()) return out;
  if (hashing == Hashing::up_to_1_mib && payload.size() > kQuickBytesMax) return out;
  ByteArray<SHA256_DIGEST_LENGTH> digest{};
  // Finding the algorithm takes longer than hashing a small event.
  static const EVP_MD* const kSha256 = ::EVP_MD_fetch(nullptr, "SHA256", nullptr);
  if (::EVP_Digest(payload.data(), payload.size(), uchar(MutableBytes(digest)), nullptr, kSha256, nullptr) != 1)
    return out;
  return out + "; sha256 " + to_hex(digest);
}

std::string source_of(const Delivery& data) {
  const std::string pool = data.origin_pool.empty() ? "" : data.origin_pool + "/";
  return pool + (data.signers.empty() ? data.name : comma_list(data.signers));
}

}  // namespace quorumor
