// The files that a node and an authority read. kReaders has their first bytes. Whoever can write to a node's directory
// acts as the node; but a disk damages files, and bundles, tokens and orders come from strangers. Each input is read as
// it is, and again with the checksum or the signature that it lacks, so that mutations get past them. What is accepted
// encodes to the same bytes.
#include "authority.h"
#include "base/codec.h"
#include "base/text.h"
#include "certificate.h"
#include "cli/inspect/certificate_view.h"
#include "cli/keys/order_commands.h"
#include "crypto/identity/authority.h"
#include "crypto/identity/request.h"
#include "crypto/keys/keyring.h"
#include "defense/certificate/check.h"
#include "input.h"
#include "membership/state/renewal_file.h"
#include "membership/table/member_log.h"
#include "node/io/store/generation_file.h"
#include "node/io/store/old_formats/first_ring.h"
#include "node/io/store/old_formats/first_snapshot.h"
#include "pki/authority_formats.h"
#include "pki/authority_key.h"
#include "pki/authority_log.h"
#include "pki/authority_record.h"
#include "pki/files/later_format.h"
#include "pki/files/pem_identity.h"
#include "pki/files/sealed_file.h"
#include "pki/files/seed_file.h"
#include "pki/ledger.h"
#include "pki/stored_json.h"
#include "pki/succession/member_changes.h"
#include "pki/succession/root_order.h"
#include "reasons.h"
#include "sealed_box.h"
#include "services/addresses/addresses.h"
#include "services/admission/account.h"
#include "services/admission/admission_book.h"
#include "services/admission/decision.h"
#include "services/admission/issued.h"
#include "services/keys/keymaster/isolation.h"
#include "services/revocation/verdict_file.h"
#include "services/succession/bans.h"
#include "target.h"
#include "wire/renewals.h"

#include <boost/json/serialize.hpp>

#include <algorithm>

using namespace quorumor;

namespace {

using fuzz::Outcomes;
using fuzz::Reasons;

auto rings =
    Reasons::of<RingError>("Keyring::deserialize", {{{RingError::buried, RingError::gap, RingError::wrong_predecessor,
                                                      RingError::too_soon, RingError::bad_parameters, RingError::known,
                                                      RingError::unknown_epoch, RingError::wrong_key},
                                                     "they are reasons against an announcement"}});
auto snapshots = Reasons::of<SnapshotError>("decode_snapshot");
auto first_snapshots = Reasons::of<SnapshotError>("decode_first_snapshot");
auto member_logs = Reasons::of<SnapshotError>("decode_members");
auto verdicts = Reasons::of<VerdictFileError>("decode_verdicts");
auto bundles = Reasons::of<CredentialError>("decode_bundle");
auto tokens = Reasons::of<RequestError>("parse_request_token");
auto boxes = Reasons::of<PassphraseError>("a sealed box",
                                          {{{PassphraseError::out_of_memory}, "no key is derived from an input"}});
Outcomes opened_boxes("PassphraseKey::open"), generations("decode_generation"), seeds("decode_seed"),
    sealed_files("parse_sealed_file"), renewals("decode_renewal"), introducers("verify_introducers"),
    orders("decode_record"), ledgers("Ledger::parse"), pems("parse_pem_identity"), certificates("decode_certificate"),
    descriptions("decode_description"), backups("decode_backup"), logs("parse_authority_log");

// A ring, a snapshot and a verdict file name their cluster after six characters.
ClusterId cluster_in(Bytes bytes) {
  Reader r(bytes);
  r.raw(6);
  return r.array<32>();
}

ClusterId other_than(ClusterId cluster) {
  cluster[0] ^= std::byte{1};
  return cluster;
}

void read_ring(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes);
  const auto ring = rings.note(decode_stored_ring(cluster, bytes));
  if (!ring) return;
  QUORUMOR_ASSERT(rings.note(decode_stored_ring(other_than(cluster), bytes)).error() == RingError::wrong_cluster);
  const ByteVector again = ring.value().serialize();
  QUORUMOR_ASSERT(equal(again, bytes) || is_first_ring(bytes));
  QUORUMOR_ASSERT(Keyring::deserialize(cluster, again).value().serialize() == again);
  if (const auto* newest = ring.value().newest_with_key()) {
    QUORUMOR_ASSERT(ring.value().find_tag(newest->secrets.tag) != nullptr);
  }
}

// What a migration writes must open, with nothing lost.
void read_first_snapshot(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes);
  const auto snapshot = first_snapshots.note(decode_first_snapshot(cluster, bytes));
  if (!snapshot) return;
  QUORUMOR_ASSERT(!first_snapshots.note(decode_first_snapshot(other_than(cluster), bytes)));
  QUORUMOR_ASSERT(decode_members(cluster, encode_members(cluster, snapshot.value())).value().snapshot ==
                  snapshot.value());
}

void read_snapshot(Bytes bytes) {
  read_first_snapshot(bytes);
  const ClusterId cluster = cluster_in(bytes);
  const auto snapshot = snapshots.note(decode_snapshot(cluster, bytes));
  if (!snapshot) return;
  QUORUMOR_ASSERT(equal(encode_snapshot(cluster, snapshot.value()), bytes));
  QUORUMOR_ASSERT(snapshots.note(decode_snapshot(other_than(cluster), bytes)).error() == SnapshotError::wrong_cluster);
  // The same again as a change says nothing new, and what is torn behind it is passed over.
  ByteVector log = encode_members(cluster, snapshot.value());
  QUORUMOR_ASSERT(!member_logs.note(decode_members(cluster, Bytes(log).first(log.size() - 1))));
  QUORUMOR_ASSERT(member_logs.note(decode_members(other_than(cluster), log)).error() == SnapshotError::wrong_cluster);
  const ByteVector change = encode_member_change(cluster, snapshot.value());
  QUORUMOR_ASSERT(is_member_change(change) && !is_member_change(log));
  log.insert(log.end(), change.begin(), change.end());
  log.insert(log.end(), change.begin(), change.begin() + static_cast<std::ptrdiff_t>(change.size() / 2));
  const auto members = decode_members(cluster, log);
  QUORUMOR_ASSERT(members && members.value().lost == change.size() / 2);
  QUORUMOR_ASSERT(members.value().snapshot.members.size() == snapshot.value().members.size());
}

// With the checksum that the snapshot in each whole piece needs.
ByteVector with_checksums(Bytes log) {
  ByteVector out;
  while (log.size() > kPieceHead) {
    const std::size_t length = load_le<std::uint32_t>(log.data() + kPieceHead - 4);
    const Bytes piece = log.first(std::min(log.size(), kPieceHead + length));
    const ByteVector checked = fuzz::with_checksum(piece, [](Bytes body) {
      return hash("quorumor snapshot", {body.subspan(std::min(body.size(), kPieceHead))});
    });
    out.insert(out.end(), checked.begin(), checked.end());
    log = log.subspan(piece.size());
  }
  out.insert(out.end(), log.begin(), log.end());
  return out;
}

void read_member_log(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes.subspan(std::min(bytes.size(), kPieceHead)));
  const auto log = member_logs.note(decode_members(cluster, bytes));
  if (!log) return;
  QUORUMOR_ASSERT(log.value().lost < bytes.size());
  // As a node writes it when the changes have outgrown the whole.
  const ByteVector whole = encode_members(cluster, log.value().snapshot);
  const auto again = decode_members(cluster, whole);
  QUORUMOR_ASSERT(again && again.value().lost == 0);
  QUORUMOR_ASSERT(equal(encode_members(cluster, again.value().snapshot), whole));
}

void read_members(Bytes bytes) {
  read_member_log(bytes);
  read_member_log(with_checksums(bytes));
}

void read_verdicts(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes);
  const auto records = verdicts.note(decode_verdicts(cluster, bytes));
  if (!records) return;
  QUORUMOR_ASSERT(endorsements_of(records.value()).size() <= records.value().size());
  QUORUMOR_ASSERT(verdicts.note(decode_verdicts(other_than(cluster), bytes)).error() ==
                  VerdictFileError::wrong_cluster);
  ByteVector growing = to_growing_verdicts(bytes);
  QUORUMOR_ASSERT(decode_verdicts(cluster, to_plain_verdicts(growing)).value() == records.value());
  if (const auto growth = plan_verdict_growth(growing, bytes)) QUORUMOR_ASSERT(growth->records.empty());
  // The input chooses a byte of the growing layout to change. The header's checksum is then made right again.
  growing[std::to_integer<std::size_t>(cluster[0]) % growing.size()] ^= cluster[1];
  const MutableBytes header = MutableBytes(growing).first(kGrowingVerdictHeaderBytes);
  const Digest checksum = hash("quorumor verdicts", {header.first(header.size() - sizeof(Digest))});
  std::ranges::copy(checksum, header.last(sizeof(Digest)).begin());
  if (const auto again = decode_verdicts(cluster, growing)) QUORUMOR_ASSERT(again.value() == records.value());
}

void read_generation(Bytes bytes) {
  const auto generation = generations.note(decode_generation(bytes));
  if (generation) QUORUMOR_ASSERT(equal(encode_generation(*generation), bytes));
}

constexpr SeedLayout kIdentity{"QIDEN1", "quorumor identity"};

void read_identity(Bytes bytes) {
  const auto key = seeds.note(decode_seed(kIdentity, bytes));
  if (key) QUORUMOR_ASSERT(equal(encode_seed(kIdentity, *key).view(), bytes));
  static_cast<void>(parse_sealed_file(kSealedIdentity, bytes));
  // A sealed file has a checksum of another domain.
  const auto sealed = fuzz::with_checksum(bytes, [](Bytes body) { return hash("quorumor sealed file", {body}); });
  const auto file = sealed_files.note(parse_sealed_file(kSealedIdentity, sealed));
  if (file) QUORUMOR_ASSERT(is_passphrase_box(file->box) && file->box.size() < bytes.size());
}

void read_renewal(Bytes bytes) {
  const auto renewal = renewals.note(decode_renewal(bytes));
  if (renewal) QUORUMOR_ASSERT(equal(encode_renewal(renewal->credential, renewal->endorsements), bytes));
}

// What an authority tells a new node, if this authority signs it.
void read_introducers(Bytes content) {
  if (content.empty() || content.size() > kSignedContentMax) return;
  const SigningKey& key = fuzz::authority();
  const Authorities authorities(key.public_key(), ClusterId{});
  const ByteVector record = join_record(content, key.sign(SignDomain::introducers, ClusterId{}, content));
  Reader r(content);
  const NodeId id = r.array<16>();
  const Introducers told = verify_introducers(authorities, id, record);
  if (!introducers.note(!told.empty())) return;
  QUORUMOR_ASSERT(equal(sign_introducers(key, ClusterId{}, id, told), record));
  QUORUMOR_ASSERT(verify_introducers(authorities, id, join_record(content, {})).empty());
}

void read_bundle_bytes(Bytes bytes) {
  read_introducers(bytes);
  if (const auto bundle = bundles.note(decode_bundle(bytes)))
    QUORUMOR_ASSERT(equal(encode_bundle(bundle.value()), bytes));
  // The same bytes as a credential's content, which this authority signs.
  const auto credential = decode_credential(bytes);
  if (!credential) return;
  Bundle made{fuzz::authority().public_key(), "fuzz", {to_vector(bytes), {}, credential.value()}};
  made.credential.signature = fuzz::authority().sign(SignDomain::credential, made.cluster(), bytes);
  const bool has_key = is_valid_public_key(credential.value().identity);
  QUORUMOR_ASSERT(decode_bundle(encode_bundle(made)).has_value() == has_key);
}

void read_token(Bytes bytes) {
  const auto key = tokens.note(parse_request_token(as_text(bytes)));
  if (key) QUORUMOR_ASSERT(is_valid_public_key(key.value().key));
}

void read_order(Bytes bytes) {
  if (const auto found = find_orders(bytes, "FILE")) {
    for (const FoundOrder& order : found.value()) QUORUMOR_ASSERT(order.kind->matches(order.content));
  }
  if (const auto root = decode_root_order(bytes))
    QUORUMOR_ASSERT(decode_root_order(encode_root_order(*root)).has_value());
  if (const auto order = orders.note(decode_record(bytes, "FILE"))) {
    QUORUMOR_ASSERT(equal(encode_record(order.value()), bytes));
    QUORUMOR_ASSERT(is_record_size(order.value().kind(), order.value().rumor().size()));
  }
  const auto revocation = decode_revocation(bytes);
  if (!revocation) return;
  const AuthorityRecord made = sign_record(fuzz::authority(), "fuzz", revocation.value());
  QUORUMOR_ASSERT(decode_record(encode_record(made), "FILE").has_value());
}

void read_ledger(Bytes bytes) {
  const auto ledger = ledgers.note(Ledger::parse(ClusterId{}, as_text(bytes), "FILE"));
  if (!ledger) return;
  const Ledger& l = ledger.value();
  for (const LedgerEntry& entry : l.entries()) {
    QUORUMOR_ASSERT(l.find_id(entry.id) == &entry && l.find_name(entry.name) == &entry);
    QUORUMOR_ASSERT(l.find_key(entry.identity) != nullptr && l.has_prefix_of(entry.id));
  }
  QUORUMOR_ASSERT(!l.first_lacking(l));
  Ledger copy = l;
  for (const LedgerEntry& entry : l.entries()) copy.put(entry);
  for (const Revocation& revocation : l.revocations()) copy.put(revocation);
  QUORUMOR_ASSERT(copy.serialize() == l.serialize());
  for (const Revocation& revocation : l.revocations()) copy.forget(revocation.id);
  for (const LedgerEntry& entry : l.entries()) {
    if (copy.find_id(entry.id) == nullptr) QUORUMOR_ASSERT(copy.has_prefix_of(entry.id));
  }
  QUORUMOR_ASSERT(!l.first_lacking(copy));
  static_cast<void>(copy.first_lacking(l));  // an entry that was admitted again after its revocation
  const bool is_empty = l.entries().empty() && l.revocations().empty();
  QUORUMOR_ASSERT(Ledger(ClusterId{}).first_lacking(l).has_value() == !is_empty);
  const std::string text = l.serialize();
  const auto again = Ledger::parse(ClusterId{}, text, "FILE");
  QUORUMOR_ASSERT(again && again.value().serialize() == text);
}

void read_pem(Bytes bytes) {
  if (bytes.size() > kPemMax) return;
  const auto key = pems.note(parse_pem_identity(as_text(bytes), "FILE", std::nullopt));
  if (key) QUORUMOR_ASSERT(!public_key_pem(key.value().public_key()).empty());
  // A key is encrypted or not: one of the two ways refuses it.
  const Passphrase passphrase(to_vector(as_bytes("secret")));
  const auto encrypted = parse_pem_identity(as_text(bytes), "FILE", passphrase);
  QUORUMOR_ASSERT(!key || !encrypted);
}

// True if `quorumor verify` says that the verdict follows.
bool convinces(Bytes file) {
  const CertificateReport report = check_certificate(fuzz::authority().public_key(), file);
  QUORUMOR_ASSERT(report.follows == (report.findings.back().rests != Finding::Rests::nowhere));
  const std::string text = certificate_text(report);
  QUORUMOR_ASSERT(std::all_of(text.begin(), text.end(), [](char c) { return c == '\n' || (c >= ' ' && c != 0x7f); }));
  return report.follows;
}

void read_certificate(Bytes bytes) {
  const bool follows = convinces(bytes);
  const auto read = certificates.note(decode_certificate(bytes));
  QUORUMOR_ASSERT(read || !follows);
  if (!read) return;
  const Certificate& c = read->certificate;
  const SigningKey& key = fuzz::authority();
  const ByteVector again = encode_certificate(c, key);  // all but the signature, which is the maker's
  QUORUMOR_ASSERT(equal(content_of(again), content_of(bytes)));
  const ByteVector one_signer = encode_certificate(fuzz::OneSigner(key, c.cluster).sign(c), key);
  QUORUMOR_ASSERT(one_signer.size() == bytes.size());
  static_cast<void>(convinces(one_signer));
}

// Only the unchanged box opens. A cost beyond the bounds is refused before Argon2id runs.
void read_box(Bytes bytes) {
  static const ByteVector kBox = fuzz::sealed_box();
  static const PassphraseKey kKey = PassphraseKey::of(kBox, as_bytes(fuzz::kBoxPassphrase)).value();
  if (kKey.has_salt_of(bytes)) {
    const auto opened = opened_boxes.note(boxes.note(kKey.open(bytes, fuzz::kBoxPurpose)));
    return QUORUMOR_ASSERT(opened.has_value() == equal(bytes, kBox));
  }
  Reader r(bytes);
  r.raw(6);
  const std::uint32_t passes = r.u32(), memory_kib = r.u32();
  if (passes >= 1 && passes <= kPassesMax && memory_kib >= fuzz::kBoxCost.memory_kib && memory_kib <= kMemoryKibMax)
    return;
  const auto refused = boxes.note(open_with_passphrase(bytes, as_bytes(fuzz::kBoxPassphrase), fuzz::kBoxPurpose));
  QUORUMOR_ASSERT(!refused && refused.error() == PassphraseError::damaged);
}

// An accepted URI is printable, holds no PIN, and reads the same when it is stored again.
void read_key_uri(Bytes bytes) {
  const auto uri = key_uri_of(bytes, "FILE");
  if (!uri || uri.value().empty()) return;
  QUORUMOR_ASSERT(one_line(uri.value()) == uri.value() && uri.value().find("pin-value") == std::string::npos);
  QUORUMOR_ASSERT(key_uri_of(as_bytes(uri.value()), "FILE").value() == uri.value());
}

// The input is also read as the key file beside the description.
void read_description(Bytes bytes) {
  read_key_uri(bytes);
  const auto description = descriptions.note(decode_description(as_text(bytes)));
  if (description) QUORUMOR_ASSERT(equal(as_bytes(encode_description(*description)), bytes));
}

// JSON has many ways to say the same, so only the second encoding must equal the first.
void read_backup_as_it_is(Bytes bytes) {
  const auto backup = backups.note(decode_backup(bytes, "FILE"));
  if (!backup) return;
  const WipedBytes file = encode_backup(backup.value());
  const auto again = decode_backup(file.view(), "FILE");
  QUORUMOR_ASSERT(again && equal(encode_backup(again.value()).view(), file.view()));
}

void read_backup(Bytes bytes) {
  read_backup_as_it_is(bytes);
  auto object = parse_stored_object(as_text(bytes));
  if (!object) return;
  object->erase("check");
  const std::string check = to_hex(hash("quorumor authority backup", {as_bytes(boost::json::serialize(*object))}));
  (*object)["check"] = check;
  read_backup_as_it_is(as_bytes(boost::json::serialize(*object)));
}

// The ledger's revocation appears, whether the file has it or not; the lines come in the order of their times.
void read_log(Bytes bytes) {
  Ledger ledger(ClusterId{});
  Credential admitted;
  admitted.name = "n1";
  ledger.put(admitted);
  ledger.put(Revocation{NodeId{}, Serial{3}, WallTime{}, "stolen"});
  const auto log = logs.note(parse_authority_log(as_text(bytes), ledger, "FILE"));
  if (!log) return;
  const auto& lines = log.value();
  QUORUMOR_ASSERT(
      std::any_of(lines.begin(), lines.end(), [](const auto& line) { return text_at(line, "did") == "revoked"; }));
  QUORUMOR_ASSERT(std::is_sorted(lines.begin(), lines.end(),
                                 [](const auto& a, const auto& b) { return text_at(a, "at") < text_at(b, "at"); }));
}

void read_changes_note(Bytes bytes) {
  const auto changes = decode_changes_note(as_text(bytes));
  if (changes) QUORUMOR_ASSERT(decode_changes_note(encode_changes_note(*changes)) == changes);
}

void read_renewals(Bytes bytes) {
  if (const auto list = decode_renewals(bytes)) QUORUMOR_ASSERT(equal(encode_renewals(*list), bytes));
  if (const auto message = decode_renewal_message(bytes))
    QUORUMOR_ASSERT(equal(encode_renewal_message(*message), bytes));
}

// Each of these formats has a decoder of its own.
void read_invitation_formats(Bytes bytes) {
  if (const auto token = decode_invitation(bytes)) QUORUMOR_ASSERT(equal(encode_invitation(*token), bytes));
  if (const auto closure = decode_closure(bytes)) QUORUMOR_ASSERT(equal(encode_closure(closure.value()), bytes));
  if (const auto decision = decode_decision(bytes))
    QUORUMOR_ASSERT(decode_decision(encode_decision(*decision)) == decision);
  if (const auto book = AdmissionBook::decode({}, bytes))
    QUORUMOR_ASSERT(AdmissionBook::decode({}, book->encode({})).has_value());
  if (const auto repeat = decode_repeat(bytes)) {
    QUORUMOR_ASSERT(encode_repeat(repeat->back(), repeat->front()) == to_vector(bytes));
  }
  if (const auto issued = Issued::decode({}, bytes)) QUORUMOR_ASSERT(equal(Issued::encode({}, *issued), bytes));
  if (const auto account = parse_account(as_text(bytes))) {
    QUORUMOR_ASSERT(parse_account(encode_account(*account)) == account);
  }
  if (const auto kept = decode_ledger_invitation({}, bytes)) {
    QUORUMOR_ASSERT(decode_ledger_invitation({}, encode_ledger_invitation(*kept)) == kept);
  }
  const auto application = decode_application(bytes);
  if (!application) return;
  const Grant& grant = application->grant;
  QUORUMOR_ASSERT(application->name.size() <= longest_name(grant));
  const ByteVector record = sign_admission(fuzz::authority(), {}, bytes, grant.first, grant.expires);
  QUORUMOR_ASSERT(decode_credential(content_of(record)).has_value() ==
                  matches_pattern(grant.pattern, application->name));
}

void read_addresses(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes);
  if (const auto stored = Addresses::decode(cluster, bytes))
    QUORUMOR_ASSERT(equal(Addresses::encode(cluster, *stored), bytes));
}

void read_bans(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes);
  if (const auto bans = Bans::decode(cluster, bytes)) QUORUMOR_ASSERT(equal(Bans::encode(cluster, *bans), bytes));
}

void read_isolation(Bytes bytes) {
  const ClusterId cluster = cluster_in(bytes);
  if (const auto since = Isolation::decode(cluster, bytes))
    QUORUMOR_ASSERT(equal(Isolation::encode(cluster, *since), bytes));
}

struct FileReader {
  void (*read)(Bytes);
  std::string_view checksum;  // its domain; empty: the file has none, or one that anybody can compute
};
constexpr FileReader kReaders[] = {
    {read_ring, "quorumor ring"},                      // '0'
    {read_snapshot, "quorumor snapshot"},              // '1'
    {read_verdicts, "quorumor verdicts"},              // '2'
    {read_generation, "quorumor generation"},          // '3'
    {read_identity, "quorumor identity"},              // '4'
    {read_bundle_bytes, ""},                           // '5'
    {read_token, ""},                                  // '6'
    {read_order, ""},                                  // '7'
    {read_ledger, ""},                                 // '8'
    {read_pem, ""},                                    // '9'
    {read_renewal, ""},                                // ':'
    {read_certificate, ""},                            // ';'
    {read_members, ""},                                // '<'
    {read_box, ""},                                    // '='
    {read_description, ""},                            // '>'
    {read_backup, ""},                                 // '?'
    {read_log, ""},                                    // '@'
    {read_renewals, "quorumor renewals"},              // 'A'
    {read_invitation_formats, "quorumor admissions"},  // 'B'
    {read_addresses, "quorumor addresses"},            // 'C'
    {read_bans, "quorumor bans"},                      // 'D'
    {read_isolation, "quorumor isolation"},            // 'E'
};

}  // namespace

FUZZ_TARGET(files) {
  const FileReader& reader = kReaders[fuzz::choose(input, std::size(kReaders))];
  reader.read(input);
  // These two take a file of any kind.
  read_changes_note(input);
  if (const auto format = later_format_name(input)) QUORUMOR_ASSERT(as_text(input).find(*format) != std::string::npos);
  if (reader.checksum.empty()) return;
  reader.read(fuzz::with_checksum(input, [&](Bytes body) { return hash(reader.checksum, {body}); }));
}
