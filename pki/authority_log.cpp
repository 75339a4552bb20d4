#include "pki/authority_log.h"

#include "base/text.h"
#include "pki/files/file.h"
#include "pki/invitations/invitations.h"
#include "pki/stored_json.h"
#include "pki/times.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <map>
#include <tuple>
#include <unordered_set>

namespace quorumor {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr const char* kLog = "log";
constexpr const char* kLogArchive = "log-archive";
constexpr const char* kLogFields[] = {"at", "did", "name", "id", "serial", "until", "reason"};

// The same for a line of the file and for what the ledger says.
std::string key_of(const json::object& line) {
  const std::string did = field_of(line, "did");
  if (did == "invited") return "i" + field_of(line, "invitation");
  if (did != "revoked" && !is_credential_line(line)) return {};
  return (did == "revoked" ? "-" : "+") + field_of(line, "id") + field_of(line, "serial");
}

bool is_whole(const json::object& line) {
  return std::all_of(std::begin(kLogFields), std::end(kLogFields),
                     [&](auto* key) { return text_at(line, key).has_value(); });
}

std::map<std::string, const Credential*> entries_by_id(const Ledger& ledger) {
  std::map<std::string, const Credential*> out;
  for (const LedgerEntry& entry : ledger.entries()) out.emplace(to_hex(entry.id), &entry);
  return out;
}

std::string name_in(const Ledger& ledger, const NodeId& id) {
  const Credential* const member = ledger.find_newest(id);
  return member != nullptr ? member->name : "";
}

// The first beginning of a line at or after the offset.
std::size_t line_start_from(std::string_view text, std::size_t offset) {
  if (offset == 0) return 0;
  const std::size_t end = text.find('\n', offset - 1);
  return end == std::string_view::npos ? text.size() : end + 1;
}

Fallible<std::string> read_log_file(const fs::path& file, std::size_t limit) {
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, limit, Privacy::secret));
  return bytes ? std::string(as_text(*bytes)) : std::string();
}

Fallible<void> write_log_file(const fs::path& file, std::string_view text) {
  if (!text.empty()) return write_file_atomically(file, as_bytes(text), Privacy::secret);
  std::error_code error;
  fs::remove(file, error);
  if (error) return fail("cannot remove " + file.string() + ": " + error.message());
  return success();
}

// Completes the lines of releases up to 0.6 from the ledgers, and adds what only the ledger has.
class LedgerFacts {
 public:
  LedgerFacts(const Ledger& ledger, const Ledger* own)
      : ledger_(ledger), entries_(entries_by_id(ledger)), decided_(own != nullptr ? entries_by_id(*own) : entries_) {
    for (const auto& [id, invited] : ledger.invited()) invited_.emplace(to_hex(id), invited);
    for (const Revocation& r : (own != nullptr ? *own : ledger).revocations()) revoked_[to_hex(r.id)] = r.serial;
  }

  // Those releases gave a learnt credential the time of its import. An own credential's serial is never below its time.
  void complete(json::object& line) const {
    const std::string id = field_of(line, "id");
    line["source"] = is_learnt_revocation(line) ? "learnt" : "own";
    if (!is_credential_line(line)) return;
    const auto entry = entries_.find(id);
    const bool is_newest = entry != entries_.end() && entry->second->serial.value == serial_of(line);
    if (is_newest) {
      for (const auto& field : credential_line("", *entry->second, {})) line.emplace(field.key(), field.value());
    }
    const auto at = parse_rfc3339(field_of(line, "at"));
    const bool is_earlier = at && serial_of(line) < static_cast<std::uint64_t>(unix_seconds(*at));
    const bool is_stranger = field_of(line, "did") == "admitted" && entry != entries_.end() && !decided_.contains(id);
    const auto decided = decided_.find(id);
    const bool is_ahead = decided != decided_.end() && decided->second->serial.value < serial_of(line);
    if (!is_earlier && !is_stranger && !is_ahead) return;
    line["source"] = "learnt";
    line["learnt_at"] = field_of(line, "at");
    if (serial_of(line) == kInvitedSerial.value) return add_invitation(line);
    if (is_earlier) line["at"] = to_text(wall_from_seconds(static_cast<std::int64_t>(serial_of(line))));
  }

  AuthorityLines lines_beyond(const std::unordered_set<std::string>& told) const {
    AuthorityLines out;
    for (const LedgerInvitation& invitation : ledger_.invitations()) {
      if (!told.contains("i" + invitation.id())) out.push_back(invitation_line(ledger_, invitation, std::nullopt));
    }
    const auto add = [&](const Credential& c) {
      if (told.contains("+" + to_hex(c.id) + std::to_string(c.serial.value))) return;
      out.push_back(credential_line(c.serial == kInvitedSerial ? "admitted" : "issued", c, signing_time(c)));
      if (c.serial == kInvitedSerial) add_invitation(out.back());
    };
    for (const LedgerEntry& entry : ledger_.entries()) add(entry);
    for (const Credential& namesake : ledger_.namesakes()) add(namesake);
    for (const Revocation& r : ledger_.revocations()) {
      if (told.contains("-" + to_hex(r.id) + std::to_string(r.serial.value))) continue;
      out.push_back(revocation_line(r, name_in(ledger_, r.id)));
    }
    for (json::object& line : out) {
      line["source"] = is_learnt_revocation(line) || is_learnt_credential(line) ? "learnt" : "ledger";
    }
    std::ranges::stable_sort(out, {}, serial_of);
    return out;
  }

 private:
  bool is_learnt_revocation(const json::object& line) const {
    if (field_of(line, "did") != "revoked") return false;
    const auto own = revoked_.find(field_of(line, "id"));
    return own == revoked_.end() || own->second.value < serial_of(line);
  }

  // The own ledger lacks invited members even after it has renewed them.
  bool is_learnt_credential(const json::object& line) const {
    if (!is_credential_line(line)) return false;
    const std::string id = field_of(line, "id");
    if (invited_.contains(id)) return serial_of(line) == kInvitedSerial.value;
    const auto own = decided_.find(id);
    return own == decided_.end() || own->second->serial.value < serial_of(line);
  }

  void add_invitation(json::object& line) const {
    const auto invited = invited_.find(field_of(line, "id"));
    if (invited == invited_.end()) return;
    line["at"] = to_text(invited->second.at);
    line["invitation"] = invitation_text(invited->second.invitation);
  }

  const Ledger& ledger_;
  std::map<std::string, const Credential*> entries_, decided_;
  std::map<std::string, Ledger::Invited> invited_;
  std::map<std::string, Serial> revoked_;  // in the own ledger
};

// Requires: the lines are sorted.
void add_role_changes(AuthorityLines& lines) {
  std::map<std::string, std::optional<std::vector<std::string>>> roles_by_id;
  const auto lacking = [](std::vector<std::string> roles, const std::vector<std::string>& others) {
    std::erase_if(roles, [&others](const std::string& role) { return std::ranges::count(others, role) > 0; });
    return json::array(roles.begin(), roles.end());
  };
  for (json::object& line : lines) {
    if (!is_credential_line(line)) continue;
    const auto roles = words_of(line, "roles");
    const auto before = std::exchange(roles_by_id[field_of(line, "id")], roles);
    // The ledger has only the newest credential, so an earlier one may have made the change.
    if (!roles || !before || field_of(line, "source") == "ledger") continue;
    line["roles_added"] = lacking(*roles, *before);
    line["roles_removed"] = lacking(*before, *roles);
  }
}

}  // namespace

std::string field_of(const AuthorityLine& line, std::string_view key) { return text_at(line, key).value_or(""); }

std::optional<std::vector<std::string>> words_of(const AuthorityLine& line, std::string_view key) {
  const json::value* const value = line.if_contains(key);
  if (value == nullptr || !value->is_array()) return std::nullopt;
  std::vector<std::string> out;
  for (const json::value& word : value->get_array()) {
    if (word.is_string()) out.emplace_back(word.get_string());
  }
  return out;
}

std::uint64_t serial_of(const AuthorityLine& line) {
  return parse_unsigned<std::uint64_t>(field_of(line, "serial")).value_or(0);
}

bool is_credential_line(const AuthorityLine& line) {
  const std::string did = field_of(line, "did");
  return did == "admitted" || did == "renewed" || did == "pardoned" || did == "issued" || did == "kept";
}

bool lacks_signer(const AuthorityLine& line) {
  if (field_of(line, "source") != "learnt" || line.contains("by")) return false;
  return field_of(line, "did") == "revoked" || (is_credential_line(line) && serial_of(line) != kInvitedSerial.value);
}

// The authority makes a credential valid from five minutes before its issue. A credential that is issued as expired has
// an earlier validity, so its serial tells the time instead.
WallTime signing_time(const Credential& credential) {
  if (credential.serial == kInvitedSerial) return credential.not_before;
  const auto second = std::min(credential.serial.value, static_cast<std::uint64_t>(kLatestSecond));
  const WallTime by_serial = wall_from_seconds(static_cast<std::int64_t>(second));
  const WallTime by_validity = credential.not_before + std::chrono::minutes{5};
  const bool was_expired = credential.not_after - credential.not_before == std::chrono::hours{1};
  return was_expired ? by_serial : by_validity;
}

AuthorityLine plain_line(const char* did, std::optional<WallTime> at, const std::string& detail) {
  json::object out;
  for (const char* const key : kLogFields) out[key] = "";
  if (at) out["at"] = to_text(*at);
  out["did"] = did;
  out["source"] = "own";
  if (!detail.empty()) out["detail"] = detail;
  return out;
}

AuthorityLine credential_line(const char* did, const Credential& credential, WallTime at) {
  json::object out = plain_line(did, at);
  out["name"] = credential.name;
  out["id"] = to_hex(credential.id);
  out["serial"] = std::to_string(credential.serial.value);
  out["until"] = to_text(credential.not_after);
  out["roles"] = json::array(credential.roles.begin(), credential.roles.end());
  out["zone"] = credential.zone;
  out["key"] = to_hex(credential.identity);
  return out;
}

AuthorityLine revocation_line(const Revocation& revocation, const std::string& name) {
  json::object out = plain_line("revoked", revocation.at);
  out["name"] = name;
  out["id"] = to_hex(revocation.id);
  out["serial"] = std::to_string(revocation.serial.value);
  out["reason"] = revocation.reason;
  return out;
}

AuthorityLine invitation_line(const Ledger& ledger, const LedgerInvitation& invitation, std::optional<WallTime> at) {
  std::vector<std::string> keymasters;
  for (const auto& range : invitation.ranges) keymasters.push_back(keymaster_name(ledger, range.keymaster));
  json::object out = plain_line("invited", at,
                                "names " + invitation.pattern + "; uses " + std::to_string(invitation.uses()) +
                                    "; keymasters " + comma_list(keymasters));
  out["until"] = to_text(invitation.expires);
  out["zone"] = invitation.zone;
  out["invitation"] = invitation.id();
  return out;
}

std::optional<AuthorityLine> closure_line(const Ledger& ledger, const LedgerInvitation* before,
                                          const LedgerInvitation& after, WallTime at) {
  std::vector<std::string> shares, voided;
  for (std::size_t i = 0; i < after.ranges.size(); ++i) {
    const bool was_closed = before != nullptr && i < before->ranges.size() && before->ranges[i].is_closed;
    if (after.ranges[i].is_closed && !was_closed) shares.push_back(keymaster_name(ledger, after.ranges[i].keymaster));
  }
  for (const auto& [number, use] : after.admitted) {
    const bool was_void =
        before != nullptr && before->admitted.contains(number) && before->admitted.at(number).is_void();
    if (!use.is_void() || was_void) continue;
    const NodeId id = invited_id(after.key, number);
    const std::string name = name_in(ledger, id);
    voided.push_back(name.empty() ? to_hex(id) : name);
  }
  if (shares.empty() && voided.empty()) return std::nullopt;
  const std::string of_shares = shares.empty() ? "" : "shares of " + comma_list(shares) + "; ";
  json::object out = plain_line("closed", at, of_shares + "evicts " + (voided.empty() ? "nobody" : comma_list(voided)));
  out["invitation"] = after.id();
  return out;
}

AuthorityLines decision_lines(const Ledger& before, const Ledger& after, WallTime now) {
  AuthorityLines out;
  for (std::size_t i = 0; i < after.revocations().size(); ++i) {  // none is ever removed
    const Revocation& r = after.revocations()[i];
    const bool is_old = i < before.revocations().size() && before.revocations()[i].serial == r.serial;
    if (!is_old) out.push_back(revocation_line(r, name_in(before, r.id)));
  }
  for (std::size_t i = 0; i < after.invitations().size(); ++i) {  // likewise
    const LedgerInvitation& invitation = after.invitations()[i];
    if (i >= before.invitations().size()) {
      out.push_back(invitation_line(after, invitation, now));
    } else if (auto closed = closure_line(before, &before.invitations()[i], invitation, now)) {
      out.push_back(std::move(*closed));
    }
  }
  std::map<NodeId, const Credential*> entries;
  for (const LedgerEntry& entry : before.entries()) entries.emplace(entry.id, &entry);
  for (const LedgerEntry& entry : after.entries()) {
    const auto found = entries.find(entry.id);
    const Credential* const known = found != entries.end() ? found->second : before.find_newest(entry.id);
    if (known != nullptr && known->serial == entry.serial) continue;
    const char* const did = known == nullptr ? "admitted" : before.is_revoked(*known) ? "pardoned" : "renewed";
    out.push_back(credential_line(did, entry, now));
  }
  return out;
}

Fallible<std::string> read_log_text(const fs::path& folder) {
  BOOST_OUTCOME_TRY(std::string text, read_log_file(folder / kLogArchive, kAuthorityHistoryMax));
  BOOST_OUTCOME_TRY(const std::string recent, read_log_file(folder / kLog, kAuthorityLogMax));
  return text + recent;
}

// The archive grows in large steps, so that most commands write only the small file.
Fallible<void> write_log_text(const fs::path& folder, std::string_view text) {
  constexpr std::size_t kStep = kAuthorityLogMax / 2;
  const std::size_t steps = text.size() <= kAuthorityLogMax ? 0 : (text.size() - kAuthorityLogMax - 1) / kStep + 1;
  const std::string_view archive = text.substr(0, line_start_from(text, steps * kStep));
  BOOST_OUTCOME_TRY(const std::string archived, read_log_file(folder / kLogArchive, kAuthorityHistoryMax));
  // A crash between the two writes leaves lines in both files, and never in neither.
  const bool shrinks = archive.size() < archived.size();
  if (!shrinks && archive != archived) {
    BOOST_OUTCOME_TRYV(write_log_file(folder / kLogArchive, archive));
  }
  BOOST_OUTCOME_TRYV(write_log_file(folder / kLog, text.substr(archive.size())));
  return shrinks ? write_log_file(folder / kLogArchive, archive) : success();
}

std::string with_log_lines(std::string text, const AuthorityLines& lines) {
  if (!text.empty() && text.back() != '\n') text += '\n';
  for (const json::object& line : lines) text += json::serialize(line) + "\n";
  if (text.size() <= kAuthorityHistoryMax) return text;
  text.erase(0, line_start_from(text, text.size() - kAuthorityHistoryMax / 4 * 3));
  return json::serialize(plain_line("truncated", std::nullopt, "earlier lines are only in earlier backups")) + "\n" +
         text;
}

Fallible<void> log_and_act(const fs::path& folder, const AuthorityLines& lines, FunctionRef<Fallible<void>()> act) {
  if (lines.empty()) return act();
  BOOST_OUTCOME_TRY(const std::string before, read_log_text(folder));
  BOOST_OUTCOME_TRYV(write_log_text(folder, with_log_lines(before, lines)));
  auto done = act();
  if (done) return done;
  const auto undone = write_log_text(folder, before);
  if (!undone) done.error().message += "; the log still records the decision (" + undone.error().message + ")";
  return done;
}

AuthorityHistory parse_history(std::string_view text, const Ledger& ledger, const Ledger* own) {
  const LedgerFacts facts(ledger, own);
  AuthorityHistory out;
  AuthorityLines written;
  std::unordered_set<std::string> told, with_signer;
  std::unordered_set<std::string_view> seen;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view one = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(one.size() + 1, text.size()));
    if (!seen.insert(one).second) continue;
    auto line = parse_stored_object(one);
    if (!line || !is_whole(*line)) {
      if (out.damaged_line == 0) out.damaged_line = number;
      continue;
    }
    if (!text_at(*line, "source")) {
      out.has_old_lines = true;
      // Those releases logged a credential again when its member got its name back.
      if (told.contains(key_of(*line))) continue;
      facts.complete(*line);
    }
    told.insert(key_of(*line));
    if (line->contains("by")) with_signer.insert(key_of(*line));
    written.push_back(std::move(*line));
  }
  std::erase_if(written,
                [&](const json::object& line) { return lacks_signer(line) && with_signer.contains(key_of(line)); });
  out.lines = facts.lines_beyond(told);
  out.unwritten = out.lines.size();
  std::ranges::move(written, std::back_inserter(out.lines));
  return out;
}

AuthorityLines lines_to_preserve(const AuthorityHistory& history, const Ledger& after) {
  if (history.unwritten == 0) return {};
  std::unordered_set<std::string> held;
  for (const json::object& line : parse_history({}, after, nullptr).lines) held.insert(key_of(line));
  AuthorityLines out;
  std::copy_if(history.lines.begin(), history.lines.begin() + static_cast<std::ptrdiff_t>(history.unwritten),
               std::back_inserter(out), [&held](const json::object& line) { return !held.contains(key_of(line)); });
  return out;
}

Fallible<AuthorityLines> sorted_history(AuthorityHistory history, const std::string& file) {
  if (history.damaged_line != 0) {
    return fail(file + " line " + std::to_string(history.damaged_line) +
                " is damaged; delete that line, or move the file away: the ledger still has the newest credential of "
                "each node");
  }
  AuthorityLines& lines = history.lines;
  std::multimap<std::string, std::size_t> revocations;                         // by time and id
  std::vector<std::tuple<std::string, std::size_t, bool, std::size_t>> order;  // time, place, is a revocation, index
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string at = field_of(lines[i], "at");  // RFC 3339 in UTC sorts as text
    const std::string key = at + field_of(lines[i], "id");
    const bool is_revocation = field_of(lines[i], "did") == "revoked";
    if (is_revocation) revocations.emplace(key, i);
    // Within one second, a credential goes before the revocation that covers it, even if it was learnt later.
    std::size_t place = i;
    for (auto [one, end] = revocations.equal_range(key); one != end && is_credential_line(lines[i]); ++one) {
      if (serial_of(lines[i]) <= serial_of(lines[one->second])) place = std::min(place, one->second);
    }
    order.emplace_back(at, place, is_revocation, i);
  }
  std::ranges::sort(order);
  AuthorityLines out;
  std::map<std::string, std::string> names;  // by id
  for (const json::object& line : lines) {
    if (is_credential_line(line)) names[field_of(line, "id")] = field_of(line, "name");
  }
  for (const auto& one : order) {
    json::object& line = out.emplace_back(std::move(lines[std::get<3>(one)]));
    const auto name = names.find(field_of(line, "id"));
    if (field_of(line, "name").empty() && name != names.end()) line["name"] = name->second;
  }
  add_role_changes(out);
  return out;
}

Fallible<AuthorityLines> read_authority_log(const fs::path& folder, const Ledger& ledger) {
  BOOST_OUTCOME_TRY(const std::string text, read_log_text(folder));
  return parse_authority_log(text, ledger, (folder / kLog).string());
}

Fallible<AuthorityLines> parse_authority_log(std::string_view text, const Ledger& ledger, const std::string& file) {
  return sorted_history(parse_history(text, ledger, nullptr), file);
}

}  // namespace quorumor
