#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/table.h"
#include "pki/authority_log.h"
#include "pki/member_names.h"
#include "pki/stored_json.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <map>

namespace quorumor {
namespace {

namespace json = boost::json;

struct ViewOptions {
  std::string authority;
  bool json = false;
};

const char* validity_of(const Ledger& ledger, const LedgerEntry& e, WallTime now) {
  if (ledger.is_revoked(e)) return "revoked";
  return e.not_after < now ? "expired" : "valid";
}

json::object member_json(const Ledger& ledger, const LedgerEntry& e, WallTime now) {
  json::object out = entry_fields(e);
  out["validity"] = validity_of(ledger, e, now);
  return out;
}

json::object revocation_json(const Ledger& ledger, const Revocation& r) {
  const LedgerEntry* entry = ledger.find_newest(r.id);
  json::object out;
  out["id"] = to_hex(r.id);
  out["name"] = entry != nullptr ? entry->name : "";
  out["serial"] = std::to_string(r.serial.value);
  out["at"] = to_text(r.at);
  out["reason"] = r.reason;
  out["pardoned"] = entry != nullptr && !ledger.is_revoked(*entry);
  return out;
}

std::string zone_and_roles(const LedgerEntry& e) {
  std::string out = e.zone.empty() ? "" : "zone " + e.zone;
  for (const std::string& role : e.roles) out += (out.empty() ? "" : ", ") + role;
  return out;
}

json::array members_json(const Ledger& ledger, WallTime now) {
  json::array out;
  for (const LedgerEntry& e : ledger.entries()) out.push_back(member_json(ledger, e, now));
  return out;
}

Fallible<int> show_authority(const ViewOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const bool sealed, authority.is_sealed());
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const WallTime now = wall_now();
  json::object out;
  describe(out, authority);
  BOOST_OUTCOME_TRY(const std::string key, describe_key(out, authority));
  const Term& term = authority.term();
  const std::string root = term.root.empty()
                               ? ""
                               : "\nterm        " + std::to_string(term.number) + "\nroot        " +
                                     to_hex(term.root.fingerprint()) + ", " + term.root.to_string() + " keys";
  // Other pools name a cluster by the key that founded it.
  const std::string founder = to_hex(authority.authorities().root());
  if (term.number > 1) out["founded_by"] = founder;
  std::string text =
      "label       " + authority.label() + "\ncluster id  " + to_hex(authority.cluster()) + "\npublic key  " +
      to_hex(authority.public_key()) + (authority.is_standby() ? "\nstandby of  " + to_hex(term.authority) : "") +
      root + (term.number > 1 ? "\nfounded by  " + founder : "") +
      (out.contains("key_uri") ? "\nkey         " : "\nkey file    ") + key + (sealed ? " with a passphrase" : "") +
      "\nmembers     " + std::to_string(ledger.entries().size()) + "\n";
  std::vector<Row> rows;
  for (const LedgerEntry& e : ledger.entries()) {
    rows.push_back({e.name, to_hex(e.id), to_text(e.not_after), validity_of(ledger, e, now), zone_and_roles(e)});
  }
  if (!rows.empty()) text += "\n" + render_table({"NAME", "ID", "VALID UNTIL", "VALIDITY", "ZONE, ROLES"}, rows);
  out["members"] = members_json(ledger, now);
  warn_of_leak(authority);
  return print_answer(o.json, text, out);
}

// Adds `namesakes` to `out`, and returns the same as a table.
std::string list_namesakes(const Ledger& ledger, WallTime now, json::object& out) {
  const auto invited = ledger.invited();
  json::array listed;
  std::vector<Row> rows;
  for (const Credential& one : ledger.namesakes()) {
    if (ledger.is_revoked(one)) continue;
    listed.push_back(member_json(ledger, one, now));
    rows.push_back({one.name, to_hex(one.id), to_text(admission_time(invited, one)), to_text(one.not_after)});
  }
  out["namesakes"] = std::move(listed);
  if (rows.empty()) return {};
  return "\nReplaced under their names, and not revoked:\n" +
         render_table({"NAME", "ID", "ADMITTED", "VALID UNTIL"}, rows);
}

// By id. Only the log has the name of a machine that was first revoked and then replaced.
std::map<std::string, std::string> names_in_log(const AuthorityDirectory& authority, const Ledger& ledger) {
  std::map<std::string, std::string> out;
  const auto lines = read_authority_log(authority.path(), ledger);
  if (!lines) return out;
  for (const json::object& line : lines.value()) {
    const auto id = text_at(line, "id"), name = text_at(line, "name");
    if (id && name && !name->empty()) out.emplace(*id, *name);
  }
  return out;
}

Fallible<int> list_admitted(const ViewOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const WallTime now = wall_now();
  json::object out;
  out["members"] = members_json(ledger, now);
  json::array revocations;
  for (const Revocation& r : ledger.revocations()) revocations.push_back(revocation_json(ledger, r));
  out["revocations"] = std::move(revocations);

  std::vector<Row> rows;
  for (const LedgerEntry& e : ledger.entries()) {
    const Revocation* r = ledger.find_revocation(e.id);
    std::string revoked = r == nullptr ? "" : to_text(r->at) + (r->reason.empty() ? "" : " (" + r->reason + ")");
    if (r != nullptr && !ledger.is_revoked(e)) revoked += ", pardoned";
    rows.push_back({e.name, to_hex(e.id), std::to_string(e.serial.value), to_text(e.not_after), revoked});
  }
  const auto logged = names_in_log(authority, ledger);
  for (const Revocation& r : ledger.revocations()) {
    if (ledger.find_id(r.id) != nullptr) continue;
    std::string name = last_name_of(ledger, r.id);
    if (name.empty()) name = logged.contains(to_hex(r.id)) ? logged.at(to_hex(r.id)) : "(name not recorded)";
    rows.push_back({name, to_hex(r.id), "", "", to_text(r.at) + " (" + r.reason + ")"});
  }
  const std::string text = rows.empty() ? "This authority has admitted no node yet.\n"
                                        : render_table({"NAME", "ID", "SERIAL", "VALID UNTIL", "REVOKED"}, rows);
  const std::string namesakes = list_namesakes(ledger, now, out);
  add_leak_report(out, warn_of_leak(authority));
  return print_answer(o.json, text + namesakes, out);
}

// The authority's own statements come before the reason, which a thief of its key may have written.
std::string log_detail(const AuthorityLine& line) {
  std::string out;
  const auto add = [&out](const std::string& title, const std::string& value) {
    if (!value.empty()) out += (out.empty() ? "" : "; ") + title + value;
  };
  const auto list = [&line](const char* key) {
    return comma_list(words_of(line, key).value_or(std::vector<std::string>{}));
  };
  const std::string source = field_of(line, "source"), doubt = field_of(line, "doubt");
  const std::string learnt_at = field_of(line, "learnt_at");
  add("", doubt == kDoubtLeak ? "POSSIBLE LEAK" : doubt == kDoubtUnknown ? "CANNOT TELL WHO DID IT" : "");
  add("", source == "ledger"   ? "from the ledger"
          : source == "learnt" ? "learnt" + (learnt_at.empty() ? "" : " " + learnt_at)
                               : "");
  add("signed by ", field_of(line, "by"));
  if (is_credential_line(line)) add("invitation ", field_of(line, "invitation"));
  add("until ", field_of(line, "until"));
  add("roles ", is_credential_line(line) && !line.contains("roles") ? "not recorded" : list("roles"));
  add("adds ", list("roles_added"));
  add("removes ", list("roles_removed"));
  add("zone ", field_of(line, "zone"));
  if (!is_credential_line(line)) add("key ", field_of(line, "key"));
  add("", field_of(line, "detail"));
  add("", field_of(line, "reason"));
  return out;
}

Fallible<int> show_log(const ViewOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto lines, authority.log());
  warn_of_leak(authority);
  std::vector<Row> rows;
  json::array log;
  for (const json::object& line : lines) {
    const auto cell = [&line](const char* key, const std::string& otherwise) {
      const std::string value = field_of(line, key);
      return value.empty() ? otherwise : value;
    };
    rows.push_back({cell("at", "unknown"), cell("did", "-"), cell("name", "-"), cell("id", cell("invitation", "-")),
                    log_detail(line)});
    log.push_back(line);
  }
  json::object out;
  out["log"] = std::move(log);
  const std::string text = rows.empty() ? "This authority has done nothing yet.\n"
                                        : render_table({"AT", "DID", "NAME", "ID", "DETAIL"}, rows);
  return print_answer(o.json, text, out);
}

template <class Run>
void add_view(CLI::App* group, Chosen& chosen, const char* name, const char* help, Run run) {
  auto* c = group->add_subcommand(name, help);
  const auto o = std::make_shared<ViewOptions>();
  add_authority_path(c, o->authority);
  run_with(c, o, chosen, run);
}

}  // namespace

void describe(json::object& out, const AuthorityDirectory& authority) {
  out["label"] = authority.label();
  out["cluster"] = to_hex(authority.cluster());
  out["key"] = to_hex(authority.public_key());
  if (authority.is_standby()) out["standby_of"] = to_hex(authority.term().authority);
  if (authority.term().root.empty()) return;
  out["term"] = authority.term().number;
  out["root"] = to_hex(authority.term().root.fingerprint());
}

void add_authority_views(CLI::App* group, Chosen& chosen) {
  add_view(group, chosen, "show", "Show label, cluster id, public key and admitted nodes", show_authority);
  add_view(group, chosen, "list", "List admitted and revoked nodes: name, id, serial, expiry", list_admitted);
  add_view(group, chosen, "log", "List what this authority has signed and learnt, oldest first", show_log);
}

}  // namespace quorumor
