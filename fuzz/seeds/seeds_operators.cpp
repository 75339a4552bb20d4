// What people hand to each other, whole and wrong in one value: tokens, orders, ledgers, keys.
#include "wire/messages/record_samples.h"

#include "authority.h"
#include "crypto/identity/authority.h"
#include "crypto/identity/request.h"
#include "pki/authority_record.h"
#include "pki/files/pem_identity.h"
#include "pki/ledger.h"
#include "pki/succession/root_order.h"
#include "wrong.h"

#include <algorithm>

namespace quorumor::fuzz {
namespace {

// A token for any key, whose checksum is right.
std::string make_token(Bytes key, Bytes signature) {
  ByteVector content = to_vector(key);
  content.resize(64);
  const Digest digest = hash("quorumor request", {content, signature});
  return "qreq2-" + to_hex(content) + to_hex(signature) + to_hex(Bytes(digest).first(4));
}

void make_tokens() {
  const std::string token = make_request_token(authority());
  const Wrong wrong("files/token_of_another", 6, to_vector(as_bytes(token)),
                    [](Bytes bytes) { return parse_request_token(as_text(bytes)).has_value(); });
  wrong.at(0, "prefix", byte('X'));
  wrong.at(4, "former", byte('1'));
  wrong.at(6, "digit", byte('x'));
  wrong.at(token.size() - 1, "checksum", byte(token.back() == '0' ? '1' : '0'));
  const PublicKey key = authority().public_key();
  save_chosen("files/token_bad_key", 6, as_bytes(make_token(ByteVector(32), ByteVector(64))));
  save_chosen("files/token_unsigned", 6, as_bytes(make_token(key, ByteVector(64))));
}

void make_bundle_of(const std::string& name, const Bundle& bundle) {
  const ByteVector file = encode_bundle(bundle);
  const Wrong wrong("files/bundle_" + name, 5, file, [](Bytes bytes) { return decode_bundle(bytes).has_value(); });
  constexpr std::size_t kKey = 6, kLabel = kKey + 32 + 1, kNotAfter = 1 + 16 + 32 + 2 * 8;
  const std::size_t introducers = file.size() - (bundle.introducers.empty() ? 0 : bundle.introducers.size() + 2);
  const std::size_t signature = introducers - sizeof(Signature);
  const std::size_t content = signature - bundle.credential.content.size();
  wrong.at(0, "magic", byte('X'));
  wrong.at(kKey, "authority", ByteVector(32));
  wrong.at(kLabel, "label", byte(' '));
  wrong.at(content + kNotAfter, "never_valid", ByteVector(8));
  wrong.at(signature, "signature", ByteVector(64));
  if (!bundle.introducers.empty()) wrong.at(introducers + 2, "introducers_of_another", ByteVector(16));
  if (bundle.endorsements.empty()) return;
  const std::size_t endorsements = kLabel + bundle.label.size();
  wrong.at(endorsements, "no_endorsement", byte(0));
  wrong.at(endorsements, "endorsements", byte(kChainRecordsMax + 1));
  wrong.at(endorsements + 1 + 2, "endorsement", byte(0x7f));
}

// As an authority signs it; the target does so again.
void make_introducers(const Introducers& told) {
  const ByteVector record = sign_introducers(authority(), ClusterId{}, NodeId{}, told);
  const ByteVector content = to_vector(content_of(record));
  const auto save_content = [](const std::string& name, Bytes bytes) {
    save_chosen("files/introducers" + name, 5, bytes);
  };
  save_content("", content);
  const auto save_changed = [&](const std::string& name, std::size_t at, unsigned value) {
    ByteVector changed = content;
    changed[at] = static_cast<std::byte>(value);
    save_content(name, changed);
  };
  save_changed("_many", 16, kIntroducersMax + 1);
  save_changed("_without_an_address", 17, 0);
  ByteVector of_nobody = content;
  std::fill(of_nobody.end() - 4, of_nobody.end(), std::byte{0});
  save_content("_of_no_members", of_nobody);
}

void make_bundles(Rng& rng) {
  Bundle bundle{authority().public_key(), "prod", {}};
  bundle.credential = issue_credential(authority(), bundle.cluster(), test::random_credential(rng));
  make_bundle_of("plain", bundle);
  const Introducers told{{"seed.example:7947", "192.0.2.7:7947"}, 500};
  const NodeId& id = bundle.credential.credential.id;
  bundle.introducers = sign_introducers(authority(), bundle.cluster(), id, told);
  make_bundle_of("introduced", bundle);
  const SigningKey standby = SigningKey::generate(rng);
  bundle.endorsements = {sign_endorsement(authority(), bundle.cluster(), {standby.public_key(), kThen})};
  bundle.credential = issue_credential(standby, bundle.cluster(), bundle.credential.credential);
  bundle.introducers = sign_introducers(standby, bundle.cluster(), id, told);
  make_bundle_of("endorsed", bundle);
  make_introducers(told);
}

void make_order_of(const std::string& name, const AuthorityRecord& record) {
  const ByteVector file = encode_record(record);
  const Wrong wrong(name, 7, file, [](Bytes bytes) { return decode_record(bytes, "FILE").has_value(); });
  constexpr std::size_t kKey = 6, kLabel = kKey + 32 + 1;
  const std::size_t content = file.size() - 64 - record.content.size();
  wrong.at(0, "magic", byte('X'));
  wrong.at(kKey, "authority", ByteVector(32));
  wrong.at(kLabel, "label", byte(' '));
  wrong.at(content - 3, "kind", byte(static_cast<unsigned>(RumorKind::core)));
  wrong.at(content, "version", byte(0x7f));
  wrong.at(file.size() - 1, "signature", byte(0xff));
  if (record.endorsements.empty()) return;
  const std::size_t endorsements = kLabel + record.label.size();
  wrong.at(endorsements, "no_endorsement", byte(0));
  wrong.at(endorsements, "endorsements", byte(kChainRecordsMax + 1));
  wrong.at(endorsements + 1 + 2, "endorsement", byte(0x7f));
}

void make_orders(Rng& rng) {
  const std::string label = "prod";
  const Revocation revocation{NodeId{}, Serial{3}, kThen, "stolen"};
  const ForceLeave leave{NodeId{}, Generation{3}, kThen};
  make_order_of("files/order_revocation", sign_record(authority(), label, revocation));
  make_order_of("files/order_leave", sign_record(authority(), label, leave));
  const SigningKey standby = SigningKey::generate(rng);
  Authorities authorities(authority().public_key(), make_cluster_id(authority().public_key(), label));
  const ByteVector endorsement = sign_endorsement(authority(), authorities.cluster(), {standby.public_key(), kThen});
  QUORUMOR_ASSERT(authorities.endorse(endorsement) == Authorities::Fit::news);
  make_order_of("files/order_endorsed", sign_record(standby, authorities, label, revocation));
  const Term term{.authority = authorities.root(), .root = {1, {standby.public_key()}}};
  authorities.endorse(sign_term(authority(), authorities.cluster(), term));
  save_chosen("files/order_root", 7, encode_root_order({label, authorities}));
}

// Lines that are each in order, and do not belong into one ledger.
void make_ledgers_of_several(const Credential& entry) {
  const auto save_two = [&](const std::string& name, auto change) {
    Ledger ledger(ClusterId{});
    ledger.put(entry);
    Credential other = entry;
    other.id[0] ^= std::byte{1};
    other.identity[0] ^= std::byte{1};
    other.name = "other";
    change(other);
    ledger.put(other);
    save_chosen("files/ledger_" + name, 8, as_bytes(ledger.serialize()));
  };
  save_two("without_revocations", [](Credential&) {});
  save_two("key_twice", [&](Credential& c) { c.identity = entry.identity; });
  save_two("prefix_twice", [&](Credential& c) {
    c.id = entry.id;
    c.id[15] ^= std::byte{1};
  });
  Ledger ledger(ClusterId{});
  ledger.remember(entry);
  save_chosen("files/ledger_with_namesake", 8, as_bytes(ledger.serialize()));
  ledger.put(Revocation{NodeId{}, Serial{3}, kThen, "two\nlines"});
  save_chosen("files/ledger_reason_of_two_lines", 8, as_bytes(ledger.serialize()));
}

void make_ledgers(Rng& rng) {
  Ledger ledger(ClusterId{});
  Credential entry = test::random_credential(rng);
  entry.name = "n1";
  entry.roles = {"keymaster"};
  entry.draws = DrawOrigin{DrawNumber{7}, {}};
  ledger.put(entry);
  ledger.put(Revocation{entry.id, Serial{3}, kThen, "stolen"});
  const std::string text = ledger.serialize();
  const Wrong wrong("files/ledger_of_two", 8, to_vector(as_bytes(text)),
                    [](Bytes bytes) { return Ledger::parse(ClusterId{}, as_text(bytes), "FILE").has_value(); });
  const std::size_t first = text.find('\n') + 1, second = text.find('\n', first) + 1;
  wrong.in_place_of("ledger-1", "format", "ledger-9");
  wrong.in_place_of("\"cluster\":\"00", "cluster", "\"cluster\":\"11");
  wrong.in_place_of("\"entries\":1", "no_count", "\"entries\":-1");
  wrong.in_place_of("\"entries\":1", "count_of_text", "\"entries\":\"1\"");
  wrong.in_place_of("\"entries\":1", "too_many", "\"entries\":99999999");
  wrong.in_place_of("\"entries\":1", "count", "\"entries\":2");
  wrong.in_place_of("\"revocations\":1", "more_revocations", "\"revocations\":2");
  wrong.in_place_of("\"revocations\":1", "fewer_revocations", "\"revocations\":0");
  wrong.in_place_of("\"name\"", "field", "\"mane\"");
  wrong.in_place_of("\"n1\"", "name", "\"n2\"");
  wrong.in_place_of("[\"keymaster\"]", "roles", "\"keymaster\"");
  wrong.in_place_of("[\"keymaster\"]", "role", "[1]");
  wrong.in_place_of("\"stolen\"", "reason", "\"broken\"");
  wrong.in_place_of("\"draw_tip\"", "draw", "\"draw_pit\"");
  wrong.in_place_of("\"serial\":\"", "serial", "\"serial\":\"x");
  wrong.in_place_of("\"serial\":\"", "serial_and_more", "\"serial\":\"1x");
  wrong.in_place_of("\"id\":\"", "id", "\"id\":\"x");
  for (const std::string field : {"id", "zone", "roles", "key", "not_before", "not_after", "revoked", "at", "reason"}) {
    wrong.in_place_of("\"" + field + "\":", "no_" + field, "\"other\":");
  }
  wrong.instead(first, second - first, "no_entry", as_bytes("[]\n"));
  wrong.instead(second, text.size() - second, "no_revocation", as_bytes("[]\n"));
  make_ledgers_of_several(entry);
  // One line twice, and a first line that counts both.
  const auto twice = [&](std::string_view count, std::size_t from, std::size_t to) {
    std::string out = text.substr(0, to) + text.substr(from, to - from) + text.substr(to);
    out[out.find(count) + count.size()] = '2';
    return to_vector(as_bytes(out));
  };
  save_chosen("files/ledger_entry_twice", 8, twice("\"entries\":", first, second));
  save_chosen("files/ledger_revocation_twice", 8, twice("\"revocations\":", second, text.size()));
}

// Made by openssl: a key of another type, and one under the passphrase "secret" that the target knows.
constexpr std::string_view kOtherType =
    "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VuBCIEIJgqGeLvmUfWX4gNi5cjzEe0SKkfQE57J8RubE6UUslo\n"
    "-----END PRIVATE KEY-----\n";
constexpr std::string_view kEncrypted =
    "-----BEGIN ENCRYPTED PRIVATE KEY-----\n"
    "MIGaMFYGCSqGSIb3DQEFDTBJMCgGCSqGSIb3DQEFDDAbBAguy/P/i40m2gIBZDAM\n"
    "BggqhkiG9w0CCQUAMB0GCWCGSAFlAwQBAgQQflO9mS1tKevHYED0i1t0KgRA0sn0\n"
    "2eXHZ+4N7hVgkTghaAkNOaZJCQLm/I5QcB3XUg/JcfqSZn5X/+a4U3Ks8DbSzVAa\n"
    "vs9bABFUBanRtanCSQ==\n"
    "-----END ENCRYPTED PRIVATE KEY-----\n";

void make_keys() {
  save_chosen("files/pem_other_type", 9, as_bytes(kOtherType));
  save_chosen("files/pem_encrypted", 9, as_bytes(kEncrypted));
  std::string damaged(kEncrypted);
  damaged[200] = 'A';
  save_chosen("files/pem_of_nothing", 9, as_bytes(std::string_view("-----BEGIN PRIVATE KEY-----\n")));
  save_chosen("files/pem_encrypted_damaged", 9, as_bytes(damaged));
}

}  // namespace

void make_operators_seeds(Rng& rng) {
  make_tokens();
  make_orders(rng);
  make_ledgers(rng);
  make_keys();
  make_bundles(rng);
}

}  // namespace quorumor::fuzz
