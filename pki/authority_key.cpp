#include "pki/authority_key.h"

#include "base/magics.h"
#include "base/typed_text.h"
#include "crypto/identity/passphrase.h"
#include "pki/files/hidden_characters.h"
#include "pki/files/later_format.h"
#include "pki/files/seed_file.h"
#include "pki/token/token_key.h"
#include "services/succession/order/succession_head.h"

namespace quorumor {
namespace {

// The domain is also the purpose of the seal.
SeedLayout key_layout(KeyRole role) noexcept {
  return role == KeyRole::root ? SeedLayout{kRootKeyMagic, "quorumor root key"}
                               : SeedLayout{kAuthorityKeyMagic, "quorumor authority key"};
}

// A root key signs only the order of a succession.
TokenKeyUse token_use(KeyRole role) noexcept {
  constexpr std::size_t kDomainAndCluster = 16 + sizeof(ClusterId);
  return role == KeyRole::root ? TokenKeyUse{"root", "authority", kDomainAndCluster + kSuccessionOrderMax}
                               : TokenKeyUse{"authority", "root", kDomainAndCluster + kSignedContentMax};
}

Failure damaged_key(KeyRole role, const std::filesystem::path& file) {
  if (role == KeyRole::authority) return needs_restore(file.string() + " is damaged");
  return fail(file.string() + " is damaged or not a root key; give the key's file, or a copy of it");
}

// Operators may edit a file that holds a URI. No other content is copied, because it may be a seed.
std::optional<std::string> uri_text(Bytes stored) {
  const std::string_view bytes = as_text(stored);
  if (!is_utf16(bytes) && !is_token_uri(bytes)) return std::nullopt;
  auto text = saved_text(bytes);
  if (text && is_token_uri(*text)) return text;
  return std::nullopt;
}

std::string token_warning(const TokenKey& made) {
  if (made.is_extractable) {
    return std::string(made.is_new ? "the token generated a key" : "using the key that the token already holds") +
           ", but it can be extracted";
  }
  return made.is_new ? "" : "using the key that the token already holds; for a new key, name another object";
}

}  // namespace

Failure needs_restore(const std::string& what) {
  return fail(what +
              "; restore the authority from its latest backup with `quorumor authority restore --from FILE --out DIR`");
}

Fallible<NewKey> create_key_at(const std::string& place, KeyRole role, const Passphrase& passphrase, Rng& secret_rng) {
  if (is_token_uri(place)) return make_key(place, role, passphrase, secret_rng);
  BOOST_OUTCOME_TRYV(check_may_create(place));
  if (may_exist(place)) return fail(place + " exists, and a new key overwrites no file; give another name");
  BOOST_OUTCOME_TRY(NewKey made, make_key({}, role, passphrase, secret_rng));
  BOOST_OUTCOME_TRYV(write_file_atomically(place, made.stored.view(), Privacy::secret));
  return made;
}

Fallible<SigningKey> open_key_at(const std::string& place, KeyRole role, const Passphrase& passphrase) {
  if (is_token_uri(place)) {
    BOOST_OUTCOME_TRY(const std::string uri, check_token_uri(place));
    return open_token_key(uri, passphrase);
  }
  BOOST_OUTCOME_TRY(const auto stored, read_existing_file(place, kKeyFileBytesMax, Privacy::provided));
  return open_key(stored.view(), role, passphrase, place);
}

KeyForm key_form_of(Bytes stored) {
  if (is_passphrase_box(stored)) return KeyForm::sealed;
  return uri_text(stored) ? KeyForm::token : KeyForm::plain;
}

Fallible<std::string> key_uri_of(Bytes stored, const std::filesystem::path& file) {
  const auto text = uri_text(stored);
  if (!text) return std::string();
  auto uri = check_token_uri(*text);
  if (!uri) return fail(file.string() + ": " + uri.error().message);
  return uri;
}

Fallible<NewKey> make_key(const std::string& uri, KeyRole role, const Passphrase& passphrase, Rng& secret_rng,
                          const std::filesystem::path& attempt) {
  if (uri.empty()) {
    SigningKey key = SigningKey::generate(secret_rng);
    BOOST_OUTCOME_TRY(auto stored, seal_key(key, role, passphrase, secret_rng));
    return NewKey{std::move(key), std::move(stored), {}};
  }
  BOOST_OUTCOME_TRY(const std::string checked, check_token_uri(uri));
  const std::string_view name = std::string_view(checked).substr(0, checked.find('?'));
  const auto note_attempt = [&]() -> Fallible<void> {
    return attempt.empty() ? success() : write_file_atomically(attempt, as_bytes(name), Privacy::secret);
  };
  BOOST_OUTCOME_TRY(TokenKey made, open_or_generate_token_key(checked, passphrase, token_use(role), note_attempt));
  if (!made.is_new && !attempt.empty()) {
    BOOST_OUTCOME_TRY(const auto noted, read_file(attempt, kKeyFileBytesMax, Privacy::secret));
    made.is_new = noted && as_text(*noted) == name;
  }
  std::string warning = token_warning(made);
  return NewKey{std::move(made.key), WipedBytes(to_vector(as_bytes(checked + "\n"))), std::move(warning), !made.is_new};
}

Fallible<WipedBytes> seal_key(const SigningKey& key, KeyRole role, const Passphrase& passphrase, Rng& secret_rng) {
  WipedBytes plain = encode_seed(key_layout(role), key);
  if (!passphrase) return plain;
  auto sealed = seal_with_passphrase(plain.view(), passphrase->view(), key_layout(role).domain, secret_rng);
  if (!sealed) return fail("not enough memory to seal the key (64 MiB); free some and try again");
  return WipedBytes(std::move(sealed).value());
}

Fallible<SigningKey> open_key(Bytes stored, KeyRole role, const Passphrase& passphrase,
                              const std::filesystem::path& file) {
  if (const auto later = later_format(file.string(), stored)) return *later;
  BOOST_OUTCOME_TRY(const std::string uri, key_uri_of(stored, file));
  if (!uri.empty()) {
    auto key = open_token_key(uri, passphrase);
    if (!key && key.error().is_usage()) return fail(file.string() + ": " + key.error().message);
    return key;
  }
  if (!is_passphrase_box(stored)) {
    auto key = decode_seed(key_layout(role), stored);
    if (!key) return damaged_key(role, file);
    return std::move(*key);
  }
  if (!passphrase) return fail(file.string() + " is sealed with a passphrase; give --passphrase-file FILE");
  auto opened = open_with_passphrase(stored, passphrase->view(), key_layout(role).domain);
  if (!opened && opened.error() == PassphraseError::out_of_memory) {
    return fail("not enough memory to open " + file.string() + "; free some and try again");
  }
  if (!opened && opened.error() == PassphraseError::wrong_passphrase) {
    return fail("the passphrase does not open " + file.string() + "; " +
                passphrase_advice(hidden_characters(passphrase->view()),
                                  "give the right one (a damaged file looks the same: then restore from a backup)"));
  }
  if (!opened) return damaged_key(role, file);
  const WipedBytes plain(std::move(opened).value());
  auto key = decode_seed(key_layout(role), plain.view());
  if (!key) return damaged_key(role, file);
  return std::move(*key);
}

}  // namespace quorumor
