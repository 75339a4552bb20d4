#include "pki/authority_formats.h"

#include "base/utf8.h"
#include "pki/files/later_format.h"
#include "pki/stored_json.h"
#include "pki/times.h"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::string_view kFormat = "quorumor-authority-1";
constexpr std::string_view kStandbyFormat = "quorumor-authority-standby-1";
constexpr std::string_view kTermFormat = "quorumor-authority-term-1";  // once the cluster has a root
constexpr std::string_view kBackupFormat = "quorumor-authority-backup-1";

Digest backup_checksum(std::string_view text) noexcept { return hash("quorumor authority backup", {as_bytes(text)}); }

// Nothing unless each record is signed by the term's authority or by a standby before it.
std::optional<Authorities> decode_chain(const json::object& object, const std::string& label) {
  const auto root = array_from_hex<32>(text_at(object, "root").value_or(""));
  const json::value* chain = object.if_contains("endorsements");
  if (!root || chain == nullptr || !chain->is_array()) return std::nullopt;
  Authorities out(*root, make_cluster_id(*root, label));
  for (const json::value& each : chain->get_array()) {
    const auto record = each.is_string() ? from_hex(std::string(each.get_string())) : std::nullopt;
    if (!record || out.carry(*record) != Authorities::Fit::news) return std::nullopt;
  }
  return out;
}

}  // namespace

std::string encode_description(const AuthorityDescription& description) {
  const auto& [label, key, authorities, has_shared_secret] = description;
  const bool is_standby = key != authorities.root();
  const bool has_root = !authorities.term_record().empty();
  json::object out;
  out["format"] = has_root ? kTermFormat : is_standby ? kStandbyFormat : kFormat;
  out["label"] = label;
  out["key"] = to_hex(key);
  out["cluster"] = to_hex(authorities.cluster());
  if (has_shared_secret) out["shared_secret"] = true;
  if (is_standby || has_root) {
    out["root"] = to_hex(authorities.root());
    json::array chain;
    for (const ByteVector& record : authorities.chain()) chain.push_back(json::string(to_hex(record)));
    out["endorsements"] = std::move(chain);
  }
  return json::serialize(out) + "\n";
}

std::optional<AuthorityDescription> decode_description(std::string_view text) {
  const auto object = parse_stored_object(text);
  if (!object) return std::nullopt;
  const auto label = text_at(*object, "label");
  const auto key = array_from_hex<32>(text_at(*object, "key").value_or(""));
  if (!label || !key || !is_valid_label(*label) || !is_valid_public_key(*key)) return std::nullopt;
  const bool has_chain = text_at(*object, "format") != kFormat;
  auto authorities =
      has_chain ? decode_chain(*object, *label) : std::optional(Authorities(*key, make_cluster_id(*key, *label)));
  if (!authorities || !authorities->holds(*key)) return std::nullopt;
  AuthorityDescription out{*label, *key, std::move(*authorities), object->contains("shared_secret")};
  if (encode_description(out) != text) return std::nullopt;
  return out;
}

WipedBytes encode_backup(const AuthorityBackup& backup) {
  json::object out;
  out["format"] = kBackupFormat;
  out["authority"] = encode_description(backup.description);
  out["key"] = to_hex(backup.key_file.view());
  out["ledger"] = backup.ledger.serialize();
  if (backup.own_ledger) out["own_ledger"] = backup.own_ledger->serialize();
  if (!backup.log.empty()) out["log"] = valid_utf8(backup.log);  // a damaged line must not spoil the backup
  if (backup.time != WallTime{}) out["time"] = to_text(backup.time);
  const std::string check = to_hex(backup_checksum(json::serialize(out)));
  out["check"] = check;
  std::string text = json::serialize(out) + "\n";
  WipedBytes content(to_vector(as_bytes(text)));
  wipe({reinterpret_cast<std::byte*>(text.data()), text.size()});
  return content;
}

Fallible<AuthorityBackup> decode_backup(Bytes bytes, const std::string& file) {
  if (const auto later = later_format(file, bytes)) return *later;
  const Failure damaged = fail(file + " is damaged or not a backup of an authority; use another backup");
  auto object = parse_stored_object(as_text(bytes));
  if (!object || text_at(*object, "format") != kBackupFormat) return damaged;
  const auto check = text_at(*object, "check");
  object->erase("check");
  if (!check || *check != to_hex(backup_checksum(json::serialize(*object)))) return damaged;
  const std::string described = text_at(*object, "authority").value_or("");
  if (const auto later = later_format(file, as_bytes(described))) return *later;
  auto description = decode_description(described);
  auto key = from_hex(text_at(*object, "key").value_or(""));
  const auto lines = text_at(*object, "ledger");
  if (!description || !key || !lines) return damaged;
  WipedBytes key_file(std::move(*key));
  BOOST_OUTCOME_TRY(auto ledger, Ledger::parse(description->authorities.cluster(), *lines, file + " (ledger)"));
  std::optional<Ledger> own;
  if (const auto own_lines = text_at(*object, "own_ledger")) {
    BOOST_OUTCOME_TRY(own, Ledger::parse(description->authorities.cluster(), *own_lines, file + " (own ledger)"));
  }
  return AuthorityBackup{std::move(*description),
                         std::move(key_file),
                         std::move(ledger),
                         std::move(own),
                         text_at(*object, "log").value_or(""),
                         parse_rfc3339(text_at(*object, "time").value_or("")).value_or(WallTime{})};
}

}  // namespace quorumor
