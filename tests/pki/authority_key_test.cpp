#include "pki/authority_key.h"

#include "authority_fixture.h"

#include "crypto/primitives/external_signer.h"

#include <functional>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Signs with `key`, except that signature number `faulty` fails or is wrong.
class FaultySigner final : public ExternalSigner {
 public:
  FaultySigner(const SigningKey& key, int faulty, bool is_wrong)
      : ExternalSigner("the device", key.public_key()), key_(key), left_(faulty), is_wrong_(is_wrong) {}

 private:
  // SigningKey signs only under a domain, so this finds the one that the message has.
  Fallible<Signature> sign_unverified(Bytes message) override {
    if (left_-- == 0) return is_wrong_ ? Fallible<Signature>(Signature{}) : fail("the device was removed");
    const std::string_view name = as_text(message.first(16));
    const SignDomain domain = name.starts_with("quorumor cred")      ? SignDomain::credential
                              : name.starts_with("quorumor revoke")  ? SignDomain::revocation
                              : name.starts_with("quorumor feature") ? SignDomain::features
                                                                     : SignDomain::view_order;
    ClusterId cluster{};
    std::ranges::copy(message.subspan(16, cluster.size()), cluster.begin());
    return key_.sign(domain, cluster, message.subspan(16 + cluster.size()));
  }

  const SigningKey& key_;
  int left_;
  bool is_wrong_;
};

}  // namespace

TEST_CASE("an external key that fails at any signature changes no file") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const SigningKey key = authority.key(std::nullopt).value();
  REQUIRE(f.admit(authority, "n1").has_value());
  REQUIRE(f.admit(authority, "n2").has_value());
  const auto files = [&] {
    return slurp(authority.path() / "ledger") + (fs::exists(authority.path() / "era") ? "era" : "");
  };
  const RenewalRequest renewal{{}, f.now + std::chrono::hours{48}};
  const EraRequest era{{"n1"}};
  // Each makes two signatures.
  const std::function<bool(const SigningKey&)> operations[] = {
      [&](const SigningKey& k) { return authority.renew(renewal, k, f.now, f.rng).has_value(); },
      [&](const SigningKey& k) { return authority.reissue(f.ask("n2"), k, f.now, f.rng).has_value(); },
      [&](const SigningKey& k) { return authority.start_views(era, k, f.now, f.rng).has_value(); }};
  const auto external = [&key](int faulty, bool is_wrong) {
    return SigningKey::from_signer(std::make_shared<FaultySigner>(key, faulty, is_wrong));
  };
  for (const auto& operation : operations) {
    const std::string before = files();
    for (const int faulty : {0, 1}) {
      CHECK_THROWS_WITH_AS(operation(external(faulty, false)), "the device was removed", SigningError);
      CHECK_THROWS_AS(operation(external(faulty, true)), SigningError);
      CHECK(files() == before);
    }
    CHECK(operation(external(2, false)));
    CHECK(files() != before);
  }
}

TEST_CASE("a key at a place: private, never over another, and only for its role") {
  AuthorityFixture f;
  const std::string plain = (f.folder / "plain").string(), sealed = (f.folder / "sealed").string();
  const auto made = create_key_at(plain, KeyRole::root, std::nullopt, f.rng);
  REQUIRE(made.has_value());
  CHECK(mode_of(plain) == 0600);
  check_message(message_of(create_key_at(plain, KeyRole::root, std::nullopt, f.rng)), {"exists"});
  CHECK(open_key_at(plain, KeyRole::root, std::nullopt).value().public_key() == made.value().key.public_key());
  check_message(message_of(open_key_at((f.make("a").path() / "key").string(), KeyRole::root, std::nullopt)),
                {"not a root key"});

  const auto other = create_key_at(sealed, KeyRole::root, phrase("right"), f.rng);
  REQUIRE(other.has_value());
  check_message(message_of(open_key_at(sealed, KeyRole::root, std::nullopt)), {"is sealed"});
  CHECK(open_key_at(sealed, KeyRole::root, phrase("right")).value().public_key() == other.value().key.public_key());
}

TEST_CASE("a stored URI survives an editor, and never holds a PIN") {
  const std::string uri = "pkcs11:token=a%20b;id=%01?module-name=m&pin-source=/pin";
  for (const std::string& text : {uri, uri + "\n", "\xef\xbb\xbf " + uri + "\r\n\r\n"}) {
    CHECK(key_form_of(as_bytes(text)) == KeyForm::token);
    CHECK(key_uri_of(as_bytes(text), "F").value() == uri);
  }
  CHECK(key_uri_of(as_bytes("QAUTH1:"), "F").value().empty());
  for (const char* rest : {"?pin-value=4711", ";PIN-VALUE=4711", "?pin=4711", "?pin-source=/p&pin=4711",
                           "?pin-source=/p;pin=4711", " 4711", "\n4711"}) {
    CAPTURE(rest);
    const std::string message = message_of(key_uri_of(as_bytes(std::string("pkcs11:object=k") + rest), "F"));
    check_message(message, {"F: ", "PKCS#11 URI"});
    CHECK(message.find("4711") == std::string::npos);
  }
}
