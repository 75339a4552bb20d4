#include "cli/common/weak_passphrase.h"

#include "cli/common/answer.h"
#include "crypto/identity/authority.h"
#include "pki/files/hidden_characters.h"

namespace quorumor {
namespace {

// Argon2id with 64 MiB makes a guess cost about 0.1 s: 50 bits are then millions of core years.
constexpr unsigned kStrengthEnough = 50;

}  // namespace

void warn_if_weak(const Passphrase& passphrase) {
  if (const char* const hidden = passphrase ? hidden_characters(passphrase->view()) : nullptr) {
    warn(std::string("the passphrase ") + hidden + "; that counts as part of it, so keep the file as it is");
  }
  if (!passphrase) return;
  const unsigned bits = estimate_strength_bits(as_text(passphrase->view()));
  if (bits >= kStrengthEnough) return;
  warn("the passphrase is weak (about " + std::to_string(bits) +
       " bits): anyone who gets the sealed file can guess it");
}

}  // namespace quorumor
