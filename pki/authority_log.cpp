#include "pki/authority_log.h"

#include "pki/files/file.h"
#include "pki/stored_json.h"
#include "pki/times.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <unordered_set>

namespace quorumor {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr const char* kLog = "log";
constexpr const char* kLogFields[] = {"at", "did", "name", "id", "serial", "until", "reason"};

json::object line_of_credential(const char* did, const LedgerEntry& entry, WallTime at) {
  return {{"at", to_text(at)},
          {"did", did},
          {"name", entry.name},
          {"id", to_hex(entry.id)},
          {"serial", std::to_string(entry.serial.value)},
          {"until", to_text(entry.not_after)},
          {"reason", ""}};
}

json::object line_of_revocation(const Revocation& r, const Ledger& before, const Ledger& after) {
  const LedgerEntry* entry = before.find_newest(r.id);
  if (entry == nullptr) entry = after.find_id(r.id);
  return {{"at", to_text(r.at)},
          {"did", "revoked"},
          {"name", entry != nullptr ? entry->name : ""},
          {"id", to_hex(r.id)},
          {"serial", std::to_string(r.serial.value)},
          {"until", ""},
          {"reason", r.reason}};
}

std::vector<json::object> changes(const Ledger& before, const Ledger& after, WallTime now) {
  std::vector<json::object> out;
  for (std::size_t i = 0; i < after.revocations().size(); ++i) {  // none is ever removed
    const Revocation& r = after.revocations()[i];
    const bool is_old = i < before.revocations().size() && before.revocations()[i].serial == r.serial;
    if (!is_old) out.push_back(line_of_revocation(r, before, after));
  }
  std::size_t i = 0;
  const std::vector<LedgerEntry>& known = before.entries();  // in the same order
  for (const LedgerEntry& entry : after.entries()) {
    while (i < known.size() && known[i].id != entry.id) ++i;  // forgotten
    if (i == known.size()) {
      out.push_back(line_of_credential("admitted", entry, now));
    } else if (known[i].serial != entry.serial) {
      out.push_back(line_of_credential(before.is_revoked(known[i]) ? "pardoned" : "renewed", entry, now));
    }
  }
  return out;
}

// The same for a line of the file and for what the ledger says.
std::string key_of(const json::object& line) {
  const bool is_revocation = text_at(line, "did") == "revoked";
  return (is_revocation ? "-" : "+") + text_at(line, "id").value_or("") + text_at(line, "serial").value_or("");
}

bool is_whole(const json::object& line) {
  return std::all_of(std::begin(kLogFields), std::end(kLogFields),
                     [&](auto* key) { return text_at(line, key).has_value(); });
}

}  // namespace

void add_to_authority_log(const fs::path& folder, const Ledger& before, const Ledger& after, WallTime now) {
  const auto old = read_file(folder / kLog, kAuthorityLogMax, Privacy::secret);
  if (!old) return;
  std::string lines = old.value() ? std::string(as_text(*old.value())) : std::string();
  for (const json::object& line : changes(before, after, now)) lines += json::serialize(line) + "\n";
  if (lines.size() > kAuthorityLogMax) lines.erase(0, lines.find('\n', lines.size() - kAuthorityLogMax) + 1);
  static_cast<void>(write_file_atomically(folder / kLog, as_bytes(lines), Privacy::secret));
}

Fallible<std::vector<json::object>> read_authority_log(const fs::path& folder, const Ledger& ledger) {
  const fs::path file = folder / kLog;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kAuthorityLogMax, Privacy::secret));
  return parse_authority_log(bytes ? as_text(*bytes) : std::string_view(), ledger, file.string());
}

Fallible<std::vector<json::object>> parse_authority_log(std::string_view text, const Ledger& ledger,
                                                        const std::string& file) {
  std::vector<json::object> out;
  std::unordered_set<std::string> told;
  std::string_view rest = text;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    auto line = parse_stored_object(rest.substr(0, end));
    if (!line || !is_whole(*line)) {
      return fail(file + " line " + std::to_string(out.size() + 1) +
                  " is damaged; move the file away: the ledger still has the newest credential of each node");
    }
    rest.remove_prefix(std::min(end + 1, rest.size()));
    told.insert(key_of(*line));
    out.push_back(std::move(*line));
  }
  const auto add = [&](json::object line) {
    if (told.insert(key_of(line)).second) out.push_back(std::move(line));
  };
  for (const LedgerEntry& entry : ledger.entries()) {
    // A serial is the time of issue, or a little later (admission.h).
    const auto issued = std::min(entry.serial.value, static_cast<std::uint64_t>(kLatestSecond));
    add(line_of_credential("issued", entry, wall_from_seconds(static_cast<std::int64_t>(issued))));
  }
  for (const Revocation& r : ledger.revocations()) add(line_of_revocation(r, ledger, ledger));
  std::stable_sort(out.begin(), out.end(), [](const json::object& a, const json::object& b) {
    return *text_at(a, "at") < *text_at(b, "at");  // RFC 3339 in UTC sorts as text
  });
  return out;
}

}  // namespace quorumor
