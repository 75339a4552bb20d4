// An authority's own files, whole and wrong in one value: the sealed box of its key, its description, backup and log.
#include "wire/messages/record_samples.h"

#include "authority.h"
#include "pki/authority_formats.h"
#include "pki/authority_log.h"
#include "sealed_box.h"
#include "services/admission/account.h"
#include "services/admission/admission_book.h"
#include "services/admission/decision.h"
#include "services/admission/issued.h"
#include "wire/renewals.h"
#include "wrong.h"

namespace quorumor::fuzz {
namespace {

constexpr std::size_t kBox = 13, kDescription = 14, kBackup = 15, kLog = 16, kRenewals = 17,
                      kInvitations = 18;  // the readers in files.cpp

void make_boxes() {
  const ByteVector box = sealed_box();
  const auto key = PassphraseKey::of(box, as_bytes(kBoxPassphrase)).value();
  const Wrong wrong("files/box", kBox, box,
                    [&](Bytes bytes) { return key.has_salt_of(bytes) && key.open(bytes, kBoxPurpose).has_value(); });
  constexpr std::size_t kPasses = 6, kMemory = kPasses + 4, kSalt = kMemory + 4;
  wrong.at(0, "magic", byte('X'));
  wrong.at(kPasses, "no_pass", little_endian(0U));
  wrong.at(kPasses, "other_passes", little_endian(kPassesMax));
  wrong.at(kPasses, "passes", little_endian(kPassesMax + 1));
  wrong.at(kMemory, "little_memory", little_endian(kBoxCost.memory_kib - 1));
  wrong.at(kMemory, "other_memory", little_endian(kMemoryKibMax));
  wrong.at(kMemory, "memory", little_endian(kMemoryKibMax + 1));
  wrong.at(kSalt, "salt", ByteVector(16));
}

void make_descriptions(const AuthorityDescription& root, Rng& rng) {
  save_chosen("files/description", kDescription, as_bytes(encode_description(root)));
  save_chosen("files/key_uri", kDescription, as_bytes("pkcs11:token=a;object=b?module-name=c&pin-source=/d\n"));
  AuthorityDescription standby = root;
  standby.key = SigningKey::generate(rng).public_key();
  const ByteVector endorsement = sign_endorsement(authority(), root.authorities.cluster(), {standby.key, kThen});
  QUORUMOR_ASSERT(standby.authorities.endorse(endorsement) == Authorities::Fit::news);
  const Wrong wrong("files/description_standby", kDescription, to_vector(as_bytes(encode_description(standby))),
                    [](Bytes bytes) { return decode_description(as_text(bytes)).has_value(); });
  for (const std::string field : {"label", "key", "cluster", "root", "endorsements"}) {
    wrong.in_place_of("\"" + field + "\":", "no_" + field, "\"other\":");
  }
  wrong.in_place_of("prod", "label", "p od");
  wrong.in_place_of(to_hex(standby.key), "key", std::string(64, '0'));
  wrong.in_place_of(to_hex(standby.key), "key_of_another", to_hex(SigningKey::generate(rng).public_key()));
  wrong.in_place_of("[", "endorsements", "1,\"other\":[");
  wrong.in_place_of("[", "endorsement_of_a_number", "[1,");
  wrong.in_place_of("[", "endorsement", "[\"00\",");
}

// The target puts the checksum right.
void make_backups(const AuthorityDescription& root, Rng& rng) {
  Ledger ledger(root.authorities.cluster());
  ledger.put(test::random_credential(rng));
  const WipedBytes file = encode_backup({root, WipedBytes(sealed_box()), ledger});
  const Bytes line = file.view().first(file.view().size() - 1);  // a backup is whole without its newline
  const Wrong wrong("files/backup", kBackup, to_vector(line),
                    [](Bytes bytes) { return decode_backup(bytes, "FILE").has_value(); });
  for (const std::string field : {"format", "authority", "ledger", "check"}) {
    wrong.in_place_of("\"" + field + "\":", "no_" + field, "\"other\":");
  }
  wrong.in_place_of("\"key\":\"", "key", "\"key\":\"x");
  wrong.in_place_of("ledger-1", "ledger", "ledger-9");
}

void make_logs() {
  const std::string id = R"(,"name":"n1","id":")" + to_hex(NodeId{}) + R"(","serial":"3",)";
  const std::string text = R"({"at":"2023-11-14T22:13:20Z","did":"revoked")" + id + R"("until":"","reason":"stolen"})" +
                           "\n" + R"({"at":"2023-11-13T22:13:20Z","did":"admitted")" + id +
                           R"("until":"2024-11-13T22:13:20Z","reason":""})";
  const Wrong wrong("files/log", kLog, to_vector(as_bytes(text)), [](Bytes bytes) {
    return parse_authority_log(as_text(bytes), Ledger(ClusterId{}), "FILE").has_value();
  });
  wrong.in_place_of("\"at\":", "no_time", "\"other\":");
  wrong.in_place_of("\"3\"", "serial_of_a_number", "3");
}

// The decoders check only the size of a record.
void make_renewal_seeds() {
  const ByteVector credential(170, std::byte{1}), endorsement(kEndorsementRecord, std::byte{2});
  save_chosen("files/renewals", kRenewals, encode_renewals({ClusterId{}, {endorsement}, {credential, credential}}));
  save_chosen("files/renewals_ask", kRenewals, encode_renewal_message({RenewalMessage::Type::ask}));
  save_chosen("files/renewals_batch", kRenewals,
              encode_renewal_message({RenewalMessage::Type::batch, {}, {credential}}));
}

void make_invitation_seeds() {
  InvitationToken token{authority().public_key(), "prod", {}, SigningKey::from_seed(Digest{}), {}, {}};
  const PublicKey key = token.key.public_key();
  const LedgerInvitation kept{key, kThen, 24h, "web-*", "eu", {{key, 0, 4, false}}, {{1, {{}, kThen}}}};
  const Grant grant = kept.grant(kept.ranges.front());
  token.grants = {sign_grant(authority(), token.cluster(), grant)};
  token.introducers = sign_introducers(authority(), token.cluster(), invitation_id(key), {{"seed:7947"}});
  const ByteVector application = sign_application(token.key, token.cluster(), token.grants.front(), key, "web-1");
  AdmissionBook book;
  book.add({key, "web-1", grant}, {}, 0, kThen);
  const auto admit = [&](const PublicKey& identity) {
    const ByteVector asked = sign_application(token.key, token.cluster(), token.grants.front(), identity, "web-1");
    return decode_admission_record(sign_admission(token.key, token.cluster(), asked, 0, kThen)).value();
  };
  const AdmissionRecord admitted = admit(key);
  const ByteVector repeat = encode_repeat(admitted, admit(authority().public_key())).value();
  const std::string account =
      encode_account({{AccountLine::Mark::answers, admitted.record}, {AccountLine::Mark::repeat, repeat}});
  save_chosen("files/invitation_account", kInvitations, to_vector(as_bytes(account)));
  save_chosen("files/invitation_issued", kInvitations, Issued::encode({}, {admitted}));
  save_chosen("files/invitation_repeat", kInvitations, repeat);
  save_chosen("files/invitation", kInvitations, encode_invitation(token));
  save_chosen("files/invitation_application", kInvitations, application);
  save_chosen("files/invitation_book", kInvitations, book.encode({}));
  save_chosen("files/invitation_closure", kInvitations, encode_closure({key, 0, 4, kThen, {AdmissionDigest{}}}));
  save_chosen("files/invitation_decision", kInvitations, encode_decision({Outcome::used_up, {}, ByteVector(64)}));
  save_chosen("files/invitation_ledger", kInvitations, encode_ledger_invitation(kept));
}

}  // namespace

void make_authority_seeds() {
  make_invitation_seeds();
  make_renewal_seeds();
  auto rng = test::test_rng("seeds of an authority");
  const PublicKey key = authority().public_key();
  const AuthorityDescription root{"prod", key, Authorities(key, make_cluster_id(key, "prod"))};
  make_boxes();
  make_descriptions(root, rng);
  make_backups(root, rng);
  make_logs();
}

}  // namespace quorumor::fuzz
