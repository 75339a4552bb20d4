// The files of a node's and an authority's directory, and what operators pass on.
#include "base/codec.h"
#include "base/duration_text.h"
#include "base/magics.h"
#include "base/utf8.h"
#include "cli/inspect/decoded.h"
#include "cli/inspect/decoded_terms.h"
#include "cli/inspect/decoded_views.h"
#include "crypto/identity/authority.h"
#include "crypto/identity/request.h"
#include "defense/certificate/certificate.h"
#include "membership/table/floor_record.h"
#include "membership/table/member_log.h"
#include "membership/table/precedence.h"
#include "node/io/store/generation_file.h"
#include "node/io/store/old_formats/first_ring.h"
#include "node/io/store/old_formats/first_snapshot.h"
#include "pki/authority_record.h"
#include "pki/files/carried.h"
#include "pki/node_export.h"
#include "pki/pasted_request.h"
#include "pki/succession/root_order.h"
#include "services/addresses/addresses.h"
#include "services/admission/admission_book.h"
#include "services/admission/issued.h"
#include "services/admission/token/invitation_token.h"
#include "services/events/outbox_file.h"
#include "services/federation/trusted_pools.h"
#include "services/keys/keymaster/isolation.h"
#include "services/keys/protection/history_file.h"
#include "services/revocation/verdict_file.h"
#include "services/state/state_image.h"
#include "services/succession/bans.h"
#include "wire/renewals.h"

#include <boost/json/array.hpp>

#include <array>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 6> kSecretMagics = {kIdentityMagic, kAuthorityKeyMagic,   kRootKeyMagic,
                                                           kSealMagic,     kSealedIdentityMagic, kSealedRingMagic};

// A ring, a snapshot and a verdict file name their cluster behind six characters.
ClusterId cluster_named_in(Bytes bytes) {
  Reader r(bytes);
  r.raw(6);
  return r.array<32>();
}

// The first fields of a file that carries its own authority.
json::object issued_fields(const char* format, const auto& file) {
  json::object out{{"format", format},
                   {"label", file.label},
                   {"cluster", to_hex(file.cluster())},
                   {"authority", to_hex(file.authority)}};
  add_chain_fields(out, file.endorsements);
  return out;
}

std::optional<json::object> decoded_bundle(Bytes bytes) {
  const auto bundle = decode_bundle(bytes);
  if (!bundle) return std::nullopt;
  json::object out = issued_fields("bundle", bundle.value());
  out["credential"] = *decoded_record(RumorKind::credential, bundle.value().credential.content);
  const Introducers told = bundle.value().told();
  if (!told.empty()) out["introducers"] = json::array(told.addresses.begin(), told.addresses.end());
  if (told.members != 0) out["members"] = told.members;
  return out;
}

std::optional<json::object> decoded_token(Bytes bytes) {
  const auto request = find_request_token(bytes);
  if (!request) return std::nullopt;
  return json::object{{"format", "request token"},
                      {"identity_key", to_hex(request.value().key)},
                      {"tip_of_draws", request.value().tip ? to_hex(*request.value().tip) : "none"}};
}

std::optional<json::object> decoded_invitation(Bytes bytes) {
  const auto record = from_token_line(kInvitationPrefix, bytes, kInvitationTokenMax, "FILE");
  const auto token = record ? decode_invitation(record.value().view()) : std::nullopt;
  if (!token) return std::nullopt;
  json::object out = issued_fields("invitation", *token);
  out["id"] = to_hex(invitation_id(token->key.public_key()));
  out["key"] = "present, not shown";
  out["grants"] = token->grants.size();
  const Introducers told = token->told();
  out["introducers"] = json::array(told.addresses.begin(), told.addresses.end());
  return out;
}

std::optional<json::object> decoded_order(Bytes bytes) {
  const auto order = decode_record(bytes, "FILE");
  if (!order) return std::nullopt;
  json::object out = issued_fields("order of an authority", order.value());
  out[rumor_name(order.value().kind())] = *decoded_record(order.value().kind(), order.value().content);
  return out;
}

json::array entries_json(const std::vector<Keyring::Entry>& entries) {
  json::array out;
  for (const Keyring::Entry& entry : entries) {
    json::object one = *decoded_record(RumorKind::announcement, entry.announcement.content);
    one["epoch_tag"] = entry.has_key() ? to_hex(entry.secrets.tag) : "none";
    one["key"] = entry.has_key() ? "present, not shown" : "none";
    out.push_back(std::move(one));
  }
  return out;
}

std::optional<json::object> decoded_ring(Bytes bytes) {
  const auto ring = decode_stored_ring(cluster_named_in(bytes), bytes);
  if (!ring) return std::nullopt;
  return json::object{{"format", "ring"},
                      {"cluster", to_hex(ring.value().cluster())},
                      {"retired_through", std::to_string(ring.value().retired_floor().value)},
                      {"epochs", entries_json(ring.value().entries())},
                      {"retired", entries_json(ring.value().retired())},
                      {"links", ring.value().remembered().size()}};
}

json::object snapshot_json(const ClusterId& cluster, const Snapshot& held) {
  json::object out{{"format", "snapshot"},
                   {"cluster", to_hex(cluster)},
                   {"live_peak", held.live_peak},
                   {"heard_peak", held.heard_peak},
                   {"anchors", hex_list(held.anchors)},
                   {"event_windows", held.events ? held.events->delivered.size() : held.windows.size()}};
  json::array members;
  for (const SnapshotRecord& member : held.members) {
    if (is_floor_record(member)) continue;
    json::object one{{"credential", record_value(RumorKind::credential, member.credential)},
                     {"core", record_value(RumorKind::core, member.core)},
                     {"body", record_value(RumorKind::body, member.body)}};
    if (member.gone) one[to_string(member.gone->state)] = to_text(member.gone->since);
    members.push_back(std::move(one));
  }
  out["members"] = std::move(members);
  out["forgotten"] = held.floors.size();
  return out;
}

std::optional<json::object> decoded_members(Bytes bytes) {
  const ClusterId cluster = cluster_named_in(bytes.subspan(std::min(bytes.size(), kPieceHead)));
  const auto log = decode_members(cluster, bytes);
  if (!log) return std::nullopt;
  return snapshot_json(cluster, log.value().snapshot);
}

// One piece of a file of members.
std::optional<json::object> decoded_snapshot(Bytes bytes) {
  const auto decode = is_first_snapshot(bytes) ? decode_first_snapshot : decode_snapshot;
  const auto snapshot = decode(cluster_named_in(bytes), bytes);
  if (!snapshot) return std::nullopt;
  return snapshot_json(cluster_named_in(bytes), snapshot.value());
}

json::object verdict_fields(const VerdictRecord& verdict) {
  json::object out;
  out[rumor_name(verdict.kind)] = record_value(verdict.kind, verdict.record);
  return out;
}

std::optional<json::object> decoded_verdicts(Bytes bytes) {
  const auto verdicts = decode_verdicts(cluster_named_in(bytes), bytes);
  if (!verdicts) return std::nullopt;
  return json::object{{"format", "verdicts"},
                      {"cluster", to_hex(cluster_named_in(bytes))},
                      {"records", json_list(verdicts.value(), verdict_fields)}};
}

std::optional<json::object> decoded_generation(Bytes bytes) {
  const auto generation = decode_generation(bytes);
  if (!generation) return std::nullopt;
  return json::object{{"format", "generation"}, {"generation", std::to_string(generation->value)}};
}

std::optional<json::object> decoded_state(Bytes bytes) {
  const auto image = decode_state_file(cluster_named_in(bytes), bytes);
  if (!image) return std::nullopt;
  json::array keys;
  for (const auto& entry : image->entries()) {
    json::object one{{"key", text_or_hex(as_bytes(entry->key))}, {"version", std::to_string(entry->version)}};
    one["value"] = entry->value ? json::value(json::string(text_or_hex(bytes_of(entry->value)))) : json::value();
    keys.push_back(std::move(one));
  }
  return json::object{{"format", "member state"},
                      {"cluster", to_hex(cluster_named_in(bytes))},
                      {"keys", std::move(keys)}};
}

json::object accuser_fields(const Certificate::Accuser& accuser) {
  return {{"credential", record_value(RumorKind::credential, accuser.credential)},
          {"core", record_value(RumorKind::core, accuser.core)},
          {"accusation", record_value(RumorKind::accusation, accuser.accusation)}};
}

json::object death_json(const Certificate::Death& death) {
  const auto observer = [](const auto& ranked) {
    return to_hex(ranked.id) + (ranked.out_of_reach ? ", out of reach" : "");
  };
  return json::object{{"announcement", record_value(RumorKind::announcement, death.announcement)},
                      {"keymaster", record_value(RumorKind::credential, death.keymaster)},
                      {"members", death.members},
                      {"suspected", to_text(death.suspected)},
                      {"probed", to_text(death.probed)},
                      {"observers", json_list(death.ranked, observer)},
                      {"accusers", json_list(death.accusers, accuser_fields)}};
}

std::optional<json::object> decoded_certificate(Bytes bytes) {
  const auto file = decode_certificate(bytes);
  if (!file) return std::nullopt;
  const Certificate& c = file->certificate;
  json::object out{{"format", "certificate"},
                   {"cluster", to_hex(c.cluster)},
                   {"verdict", to_string(c.verdict)},
                   {"at", to_text(c.at)},
                   {"credential", record_value(RumorKind::credential, c.credential)},
                   {"core", record_value(RumorKind::core, c.core)}};
  add_chain_fields(out, c.endorsements);
  if (c.death) out["death"] = death_json(*c.death);
  if (!c.record.empty()) out["record"] = record_value(kind_of(c.verdict), c.record);
  out["maker"] = record_value(RumorKind::credential, c.maker);
  return out;
}

std::optional<json::object> decoded_root_order(Bytes bytes) {
  const auto order = decode_root_order(bytes);
  if (!order) return std::nullopt;
  json::object out{{"format", "order that names the root"},
                   {"label", order->label},
                   {"cluster", to_hex(order->authorities.cluster())}};
  add_chain_fields(out, order->authorities.chain());
  return out;
}

std::optional<json::object> decoded_renewals(Bytes bytes) {
  const auto list = decode_renewals(bytes);
  if (!list) return std::nullopt;
  json::array credentials;
  for (const Bytes record : list->credentials) credentials.push_back(record_value(RumorKind::credential, record));
  return json::object{{"format", "renewals"},
                      {"cluster", to_hex(list->cluster)},
                      {"credentials", std::move(credentials)}};
}

std::optional<json::object> decoded_member_change(Bytes bytes) {
  return decoded_snapshot(bytes.subspan(std::min(bytes.size(), kPieceHead)));
}

// The first fields of a file that names its cluster after the magic.
json::object cluster_file_fields(const char* format, Bytes bytes) {
  return {{"format", format}, {"cluster", to_hex(cluster_named_in(bytes))}};
}

std::optional<json::object> decoded_addresses(Bytes bytes) {
  const auto addresses = Addresses::decode(cluster_named_in(bytes), bytes);
  if (!addresses) return std::nullopt;
  json::object out = cluster_file_fields("addresses", bytes);
  out["members"] = json_list(*addresses, [](const auto& entry) {
    return json::object{{"id", to_hex(entry.first)}, {"address", entry.second.to_string()}};
  });
  return out;
}

std::optional<json::object> decoded_admission_book(Bytes bytes) {
  const auto book = AdmissionBook::decode(cluster_named_in(bytes), bytes);
  if (!book) return std::nullopt;
  json::object out = cluster_file_fields("admissions", bytes);
  out["invitations"] = json_list(book->next_numbers(), [](const auto& entry) {
    return json::object{{"id", to_hex(entry.first)}, {"next_number", entry.second}};
  });
  return out;
}

std::optional<json::object> decoded_issued(Bytes bytes) {
  const auto issued = Issued::decode(cluster_named_in(bytes), bytes);
  if (!issued) return std::nullopt;
  json::object out = cluster_file_fields("issued credentials", bytes);
  out["credentials"] = json_list(*issued, [](const AdmissionRecord& admission) {
    return record_value(RumorKind::credential, admission.record);
  });
  return out;
}

std::optional<json::object> decoded_isolation(Bytes bytes) {
  const auto since = Isolation::decode(cluster_named_in(bytes), bytes);
  if (!since) return std::nullopt;
  json::object out = cluster_file_fields("isolation", bytes);
  out["last_shared_epoch"] = std::to_string(since->value);
  return out;
}

// Payloads are private, so only the numbers are shown.
std::optional<json::object> decoded_outbox(Bytes bytes) {
  const auto outbox = decode_outbox(cluster_named_in(bytes), bytes);
  if (!outbox) return std::nullopt;
  json::object out = cluster_file_fields("outbox", bytes);
  out["sent"] = outbox->sent.size();
  out["waiting"] = outbox->unsent.size();
  out["torn_bytes"] = outbox->lost;
  return out;
}

std::optional<json::object> decoded_parameters(Bytes bytes) {
  const auto history = decode_history(cluster_named_in(bytes), bytes);
  if (!history) return std::nullopt;
  json::object out = cluster_file_fields("parameters", bytes);
  out["epoch"] = std::to_string(history->epoch.value);
  out["changes"] = json_list(history->changes, [](const ParameterChange& change) {
    return json::object{{"parameter", parameter_name(change.parameter)},
                        {"before", parameter_text(change.parameter, change.before)},
                        {"after", parameter_text(change.parameter, change.after)},
                        {"epoch", std::to_string(change.epoch.value)},
                        {"signer", to_hex(change.signer)},
                        {"name", change.name},
                        {"signer_revoked", change.is_revoked}};
  });
  return out;
}

std::optional<json::object> decoded_bans(Bytes bytes) {
  const auto bans = Bans::decode(cluster_named_in(bytes), bytes);
  if (!bans) return std::nullopt;
  json::object out = cluster_file_fields("bans", bytes);
  out["bans"] = json_list(*bans, [](const Ban& ban) {
    return json::object{{"name", text_or_hex(as_bytes(ban.name))}, {"id", to_hex(ban.id)},
                        {"identity_key", to_hex(ban.key)},         {"serial", std::to_string(ban.serial.value)},
                        {"authority", to_hex(ban.authority)},      {"settled", ban.is_settled}};
  });
  return out;
}

std::optional<json::object> decoded_foreign_revocations(Bytes bytes) {
  const auto envelopes = TrustedPools::decode_file(cluster_named_in(bytes), bytes);
  if (!envelopes) return std::nullopt;
  const auto revocation = [](const Envelope::Signed& one) { return record_value(RumorKind::revocation, one.record); };
  json::object out = cluster_file_fields("revocations of other pools", bytes);
  out["pools"] = json_list(*envelopes, [&](const Envelope& envelope) {
    return json::object{{"tag", std::to_string(envelope.pool)}, {"records", json_list(envelope.records, revocation)}};
  });
  return out;
}

// The runs hold the application's payloads, so they stay encrypted.
std::optional<json::object> decoded_pending(Bytes bytes) {
  return json::object{{"format", "pending handler runs"}, {"bytes", bytes.size()}, {"content", "encrypted, not shown"}};
}

std::optional<json::object> decoded_export(Bytes bytes) {
  const auto node = decode_export(bytes);
  if (!node) return std::nullopt;
  const auto part = [](const auto& entry) {
    return json::object{{"name", text_or_hex(as_bytes(entry.first))}, {"bytes", entry.second.size()}};
  };
  return json::object{{"format", "export"}, {"at", to_text(node->time)}, {"parts", json_list(node->parts, part)}};
}

struct FileFormat {
  std::string_view magic, name;
  std::optional<json::object> (*decode)(Bytes);
};

const FileFormat* format_of(Bytes file) noexcept {
  static constexpr FileFormat kFormats[] = {
      {any_version(kBundleMagic), "a bundle", decoded_bundle},
      {"qreq1-", "a request token", decoded_token},
      {"qreq2-", "a request token", decoded_token},
      {"qinv1-", "an invitation", decoded_invitation},
      {any_version(kSuccessionMagic), "an order of the root", decoded_succession},
      {any_version(kRootOrderMagic), "an order that names the root", decoded_root_order},
      {any_version(kAuthorityRecordMagic), "an order", decoded_order},
      {kRenewalsMagic, "a file of renewals", decoded_renewals},
      {any_version(kRingMagic), "a ring", decoded_ring},
      {kMemberLogMagic, "a snapshot", decoded_members},
      {any_version(kSnapshotMagic), "a snapshot", decoded_snapshot},
      {any_version(kVerdictMagic), "a file of verdicts", decoded_verdicts},
      {any_version(kGenerationMagic), "a generation", decoded_generation},
      {kStateMagic, "a member's state", decoded_state},
      {any_version(kCertificateMagic), "a certificate", decoded_certificate},
      {any_version(kViewChainMagic), "a chain of views", decoded_view_chain},
      {any_version(kEraOrderMagic), "an order to start views", decoded_era_order},
      {any_version(kViewOrderMagic), "the first view of an era", decoded_view_order},
      {any_version(kViewLogMagic), "a node's views", decoded_view_log},
      {kOrphanedLogMagic, "a node's views", decoded_view_log},
      {any_version(kVoteFileMagic), "a node's votes", decoded_vote_file},
      {kMemberChangeMagic, "a change of a snapshot", decoded_member_change},
      {any_version(kAddressesMagic), "a file of addresses", decoded_addresses},
      {any_version(kAdmissionBookMagic), "a keymaster's admissions", decoded_admission_book},
      {any_version(kIssuedMagic), "a keymaster's issued credentials", decoded_issued},
      {any_version(kIsolationMagic), "a keymaster's isolation", decoded_isolation},
      {any_version(kParametersMagic), "a file of parameter changes", decoded_parameters},
      {any_version(kBansMagic), "a file of bans", decoded_bans},
      {any_version(kForeignRevocationsMagic), "a file of other pools' revocations", decoded_foreign_revocations},
      {any_version(kPendingMagic), "a file of pending handler runs", decoded_pending},
      {any_version(kOutboxMagic), "a node's own events", decoded_outbox},
      {any_version(kExportMagic), "an export", decoded_export},
  };
  for (const FileFormat& format : kFormats) {
    if (as_text(file).starts_with(format.magic)) return &format;
  }
  return nullptr;
}

// Without keys, a datagram is known only by its first byte, which may be a letter.
bool is_plain_text(Bytes bytes) {
  std::string text(as_text(bytes));
  std::erase(text, '\r');
  return is_printable_utf8(text);
}

}  // namespace

bool is_secret_file(Bytes bytes) noexcept {
  return std::any_of(kSecretMagics.begin(), kSecretMagics.end(),
                     [&](std::string_view magic) { return as_text(bytes).starts_with(magic); });
}

std::string_view file_format_name(Bytes file) noexcept {
  const FileFormat* const format = format_of(file);
  return format != nullptr ? format->name : std::string_view();
}

std::optional<json::object> decoded_file(Bytes file) {
  const FileFormat* const format = format_of(file);
  return format != nullptr ? format->decode(file) : std::nullopt;
}

std::optional<json::object> decoded_bytes(Bytes bytes, const DatagramKeys* keys) {
  if (is_secret_file(bytes)) return std::nullopt;
  if (format_of(bytes) != nullptr) return decoded_file(bytes);
  if (auto rumor = decoded_rumor(bytes)) return rumor;
  if (auto message = decoded_message(bytes)) return message;
  if (auto introduction = decoded_introduction(bytes)) return introduction;
  if (auto stream = decoded_stream(bytes)) return stream;
  return is_plain_text(bytes) ? std::nullopt : decoded_datagram(bytes, keys);
}

}  // namespace quorumor
