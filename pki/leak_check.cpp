#include "pki/leak_check.h"

#include "base/text.h"
#include "crypto/identity/signer.h"
#include "pki/invitations/invitations.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <set>

namespace quorumor {
namespace {

std::string subject_of(const AuthorityLine& line) {
  const std::string did = field_of(line, "did");
  return field_of(line, did == "invited" ? "invitation" : did == "endorsed" ? "key" : "id");
}

bool is_learnt_line(const AuthorityLine& line) { return field_of(line, "source") == "learnt"; }

// An old line lacks some of the fields.
bool agrees_in(std::initializer_list<const char*> keys, const AuthorityLine& line, const AuthorityLine& wanted) {
  return std::ranges::all_of(keys,
                             [&](const char* key) { return !line.contains(key) || line.at(key) == wanted.at(key); });
}

bool grants_the_same(const AuthorityLine& line, const AuthorityLine& wanted) {
  return is_credential_line(line) && agrees_in({"name", "key", "zone", "roles"}, line, wanted);
}

// Requires: an invited member's credential that `signers` verify.
PublicKey grant_signer(const Authorities& signers, const ByteVector& record) {
  for (const PublicKey& standby : signers.endorsed()) {
    if (verify_credential(Authorities(standby, signers.cluster()), content_of(record), signature_of(record)))
      return standby;
  }
  return signers.term().authority;
}

}  // namespace

LeakCheck::LeakCheck(const AuthorityDescription& authority, const Ledger& ledger, const Ledger& own,
                     AuthorityHistory history)
    : authority_(authority),
      ledger_(ledger),
      own_(own),
      history_(std::move(history)),
      first_new_(history_.lines.size()) {
  for (std::size_t i = 0; i < history_.lines.size(); ++i) by_subject_.emplace(subject_of(history_.lines[i]), i);
  gap_ = find_gap();
  for (AuthorityLine& line : history_.lines) {
    if (!is_learnt_line(line) || line.contains("doubt")) continue;
    // The signer is not known, and may be a standby. The next export that has the record shows it.
    line["doubt"] = serial_of(line) == kInvitedSerial.value || authority_.has_shared_secret ? "" : kDoubtUnknown;
  }
}

std::vector<const AuthorityLine*> LeakCheck::lines_about(const std::string& subject) const {
  std::vector<const AuthorityLine*> out;
  for (auto [at, end] = by_subject_.equal_range(subject); at != end; ++at) out.push_back(&history_.lines[at->second]);
  return out;
}

std::string LeakCheck::find_gap() const {
  const auto has_line = [this](const char* did) {
    return std::ranges::any_of(history_.lines,
                               [did](const AuthorityLine& line) { return field_of(line, "did") == did; });
  };
  if (authority_.key != authority_.authorities.term().authority) return "it is a standby";
  if (has_line("restored")) return "it was restored from a backup";
  const auto is_first = [](const AuthorityLine* line) {
    const std::string did = field_of(*line, "did");
    return field_of(*line, "source") == "own" && (did == "admitted" || did == "kept");
  };
  const auto is_logged = [&](const LedgerEntry& entry) {
    return std::ranges::any_of(lines_about(to_hex(entry.id)), is_first);
  };
  const bool is_whole =
      history_.damaged_line == 0 && !has_line("truncated") && std::ranges::all_of(own_.entries(), is_logged);
  return is_whole ? "" : "its log is incomplete, as after a restore";
}

std::string LeakCheck::doubt_of_own_key() const {
  if (authority_.has_shared_secret) return {};
  return gap_.empty() ? kDoubtLeak : kDoubtUnknown;
}

// What a standby signs is as doubtful as that standby.
LeakCheck::Origin LeakCheck::origin_of(const PublicKey& signer) const {
  if (signer == authority_.key) return {"this authority's key", doubt_of_own_key()};
  const bool is_standby = signer != authority_.authorities.term().authority;
  const auto is_leak = [](const AuthorityLine* line) { return field_of(*line, "doubt") == kDoubtLeak; };
  const bool has_leaked = std::ranges::any_of(lines_about(to_hex(signer)), is_leak);
  return {(is_standby ? "the standby " : "the authority ") + to_hex(signer), authority_.has_shared_secret ? ""
                                                                             : has_leaked                 ? kDoubtLeak
                                                                                          : kDoubtUnknown};
}

void LeakCheck::add(AuthorityLine line, const Origin& origin, WallTime now) {
  line["source"] = "learnt";
  line["learnt_at"] = to_text(now);
  line["by"] = origin.by;
  line["doubt"] = origin.doubt;
  by_subject_.emplace(subject_of(line), history_.lines.size());
  history_.lines.push_back(std::move(line));
}

void LeakCheck::add_standbys(const Authorities& signers, WallTime now) {
  for (const ByteVector& record : signers.endorsements()) {
    const auto endorsement = decode_endorsement(content_of(record));
    const auto signer = signer_of(signers, SignDomain::endorsement, record);
    if (!endorsement || !signer || authority_.authorities.holds(endorsement->key)) continue;
    if (by_subject_.contains(to_hex(endorsement->key))) continue;
    AuthorityLine line = plain_line("endorsed", endorsement->at);
    line["key"] = to_hex(endorsement->key);
    Origin origin = origin_of(*signer);
    // Releases up to 0.6 did not log their standbys.
    if (history_.has_old_lines && origin.doubt == kDoubtLeak && *signer == authority_.key) origin.doubt = kDoubtUnknown;
    add(std::move(line), origin, now);
  }
}

// A log with a gap has only the newest credential of a member, which stands for the earlier ones with its rights.
// A thief can use a serial that the authority has used too.
bool LeakCheck::is_accounted_for(const Credential& credential) const {
  const AuthorityLine wanted = credential_line("issued", credential, {});
  return std::ranges::any_of(lines_about(to_hex(credential.id)), [&](const AuthorityLine* line) {
    if (!grants_the_same(*line, wanted)) return false;
    if (agrees_in({"serial", "until"}, *line, wanted)) return !lacks_signer(*line);
    return !credential.admitted && field_of(*line, "source") == "ledger" &&
           serial_of(*line) > credential.serial.value && !gap_.empty();
  });
}

// Returns the doubt about the invitation. A grant does not tell when it was signed.
std::string LeakCheck::add_invitation(const Authorities& signers, const ByteVector& record, WallTime now) {
  const Grant grant = grant_of(record);
  const std::string id = invitation_text(grant.invitation);
  if (const auto known = lines_about(id); !known.empty()) return field_of(*known.front(), "doubt");
  AuthorityLine line = plain_line("invited", std::nullopt, "names " + grant.pattern);
  line["until"] = to_text(grant.expires);
  line["zone"] = grant.zone;
  line["invitation"] = id;
  const Origin origin = origin_of(grant_signer(signers, record));
  add(std::move(line), origin, now);
  return origin.doubt;
}

void LeakCheck::add_credential(const Authorities& signers, const ByteVector& record, WallTime now) {
  const auto decoded = decode_credential(content_of(record));
  if (!decoded || is_accounted_for(decoded.value())) return;
  const Credential& c = decoded.value();
  if (!verify_credential(signers, content_of(record), signature_of(record))) return;
  if (c.admitted) {
    const std::string doubt = add_invitation(signers, record, now);
    AuthorityLine line = credential_line("admitted", c, signing_time(c));
    line["invitation"] = invitation_text(c.admitted->invitation);
    return add(std::move(line), {"the keymaster " + keymaster_name(ledger_, c.admitted->keymaster), doubt}, now);
  }
  const auto signer = signer_of(signers, SignDomain::credential, record);
  if (!signer) return;
  // The first credential that this authority sees of a member need not be the member's first.
  const bool is_renewal = std::ranges::any_of(lines_about(to_hex(c.id)), [&c](const AuthorityLine* line) {
    return is_credential_line(*line) && serial_of(*line) < c.serial.value;
  });
  add(credential_line(is_renewal ? "renewed" : "issued", c, signing_time(c)), origin_of(*signer), now);
}

void LeakCheck::add_revocation(const Authorities& signers, const ByteVector& record, WallTime now) {
  const auto decoded = is_signed_record(record) ? decode_revocation(content_of(record)) : RecordError::malformed;
  if (!decoded) return;
  const Revocation& r = decoded.value();
  std::string name;
  for (const AuthorityLine* const line : lines_about(to_hex(r.id))) {
    if (is_credential_line(*line)) name = field_of(*line, "name");
    if (field_of(*line, "did") == "revoked" && serial_of(*line) == r.serial.value && !lacks_signer(*line)) return;
  }
  if (const auto signer = signer_of(signers, SignDomain::revocation, record)) {
    add(revocation_line(r, name), origin_of(*signer), now);
  }
}

AuthorityLines LeakCheck::add_news(const NodeEvidence& node, WallTime now) {
  const std::size_t before = history_.lines.size();
  Authorities signers = authority_.authorities;
  signers.endorse_all(node.endorsements);
  add_standbys(signers, now);
  std::set<std::pair<Serial, ByteVector>> credentials;  // oldest first
  for (const auto* const list : {&node.credentials, &node.renewals, &node.issued}) {
    for (const ByteVector& record : *list) {
      if (!is_signed_record(record)) continue;
      if (const auto decoded = decode_credential(content_of(record)))
        credentials.emplace(decoded.value().serial, record);
    }
  }
  for (const auto& [serial, record] : credentials) add_credential(signers, record, now);
  for (const ByteVector& record : node.revocations) add_revocation(signers, record, now);
  return {history_.lines.begin() + static_cast<std::ptrdiff_t>(before), history_.lines.end()};
}

LeakReport LeakCheck::report(WallTime now) const {
  std::set<std::string> leaks, unknown, leaked_members;
  std::set<NodeId> suspects;
  const std::string today = to_text(now);
  for (std::size_t i = 0; i < history_.lines.size(); ++i) {
    const AuthorityLine& line = history_.lines[i];
    const std::string doubt = field_of(line, "doubt");
    if (doubt.empty()) continue;
    const std::string did = field_of(line, "did");
    const std::string member = field_of(line, "name") + " (" + field_of(line, "id") + ")";
    const bool is_new = i >= first_new_;
    if (!is_credential_line(line)) {
      if (doubt != kDoubtLeak) continue;
      if (did == "revoked" && is_new) leaks.insert("the revocation of " + member);
      if (did == "endorsed") leaks.insert("the standby " + field_of(line, "key"));
      continue;
    }
    const NodeId id = array_from_hex<sizeof(NodeId)>(field_of(line, "id")).value_or(NodeId{});
    const Revocation* const revoked = own_.find_revocation(id);
    if (!is_new && revoked != nullptr && revoked->serial.value >= serial_of(line)) continue;
    if (doubt == kDoubtLeak) {
      const auto roles = words_of(line, "roles").value_or(std::vector<std::string>{});
      leaked_members.insert(member);
      suspects.insert(id);
      leaks.insert(member + (roles.empty() ? "" : " with the roles " + comma_list(roles)));
      continue;
    }
    const Credential* const newest = ledger_.find_newest(id);
    const bool is_in_force =
        newest != nullptr && newest->serial.value == serial_of(line) && !ledger_.is_revoked(*newest);
    if (is_new || (is_in_force && field_of(line, "until") > today)) unknown.insert(member);
  }
  std::erase_if(unknown, [&](const std::string& member) { return leaked_members.contains(member); });
  return {{leaks.begin(), leaks.end()},
          {unknown.begin(), unknown.end()},
          gap_.empty() ? "a standby may have signed them" : gap_,
          std::move(suspects)};
}

AuthorityLines learnt_closure_lines(const Ledger& before, const Ledger& after, const NodeEvidence& node,
                                    const Authorities& signers, WallTime now) {
  AuthorityLines out;
  for (std::size_t i = 0; i < after.invitations().size(); ++i) {
    const LedgerInvitation& invitation = after.invitations()[i];
    auto line =
        closure_line(before, i < before.invitations().size() ? &before.invitations()[i] : nullptr, invitation, now);
    if (!line) continue;
    std::optional<WallTime> latest;
    for (const ByteVector& record : node.closures) {
      const auto closure = is_signed_record(record) ? decode_closure(content_of(record)) : RecordError::malformed;
      if (!closure || closure.value().invitation != invitation.key) continue;
      if (signer_of(signers, SignDomain::closure, record)) latest = std::max(latest, std::optional(closure.value().at));
    }
    (*line)["at"] = latest ? to_text(*latest) : "";
    (*line)["source"] = "learnt";
    (*line)["learnt_at"] = to_text(now);
    (*line)["doubt"] = "";
    out.push_back(std::move(*line));
  }
  return out;
}

}  // namespace quorumor
