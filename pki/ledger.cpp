#include "pki/ledger.h"

#include "base/assert.h"
#include "base/text.h"
#include "pki/authority_key.h"
#include "pki/files/later_format.h"
#include "pki/stored_json.h"
#include "pki/times.h"
#include "services/operations/described.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <map>
#include <tuple>
#include <unordered_set>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::string_view kLedgerFormat = "quorumor-ledger-1";
constexpr std::size_t kCheckBytes = 8;

json::object to_json(const LedgerEntry& entry) {
  json::object out = entry_fields(entry);
  if (entry.draws) {
    out["first_draw"] = std::to_string(entry.draws->first.value);
    out["draw_tip"] = to_hex(entry.draws->tip);
  }
  return out;
}

std::string check_of(const json::object& fields) {
  const Digest digest = hash("quorumor ledger line", {as_bytes(json::serialize(fields))});
  return to_hex(Bytes(digest).first(kCheckBytes));
}

json::object to_json(const Revocation& revocation) {
  json::object out;
  out["revoked"] = to_hex(revocation.id);
  out["serial"] = std::to_string(revocation.serial.value);
  out["at"] = to_text(revocation.at);
  out["reason"] = revocation.reason;
  return out;
}

json::object to_json(const LedgerInvitation& invitation) {
  return {{"invitation", to_hex(invitation.key)}, {"data", to_hex(encode_ledger_invitation(invitation))}};
}

template <class Item>
std::string line_of(const Item& item) {
  json::object out = to_json(item);
  const std::string check = check_of(out);
  out["check"] = check;
  return json::serialize(out) + "\n";
}

template <class T, class Parse>
bool take(const json::object& object, std::string_view key, T& out, Parse parse) {
  const auto text = text_at(object, key);
  if (!text) return false;
  const auto value = parse(*text);
  if (value) out = *value;
  return value.has_value();
}

// Nothing unless the line is to the byte what line_of writes: then no field is missing, double, odd or
// altered.
std::optional<LedgerEntry> parse_entry(std::string_view line) {
  const auto object = parse_stored_object(line);
  if (!object) return std::nullopt;
  LedgerEntry out;
  const json::value* const roles = object->if_contains("roles");
  const auto same = [](const std::string& text) { return std::optional<std::string>(text); };
  const auto number = parse_unsigned<std::uint64_t>;
  const bool has_all = take(*object, "id", out.id, array_from_hex<16>) && take(*object, "name", out.name, same) &&
                       take(*object, "zone", out.zone, same) && roles != nullptr && api::read_json(*roles, out.roles) &&
                       take(*object, "key", out.identity, array_from_hex<32>) &&
                       take(*object, "serial", out.serial.value, number) &&
                       take(*object, "not_before", out.not_before, parse_rfc3339) &&
                       take(*object, "not_after", out.not_after, parse_rfc3339);
  if (!has_all) return std::nullopt;
  DrawOrigin draws{};
  if (take(*object, "first_draw", draws.first.value, number) &&
      take(*object, "draw_tip", draws.tip, array_from_hex<32>)) {
    out.draws = draws;
  }
  if (line_of(out) != std::string(line) + "\n") return std::nullopt;
  return out;
}

std::optional<Revocation> parse_revocation(std::string_view line) {
  const auto object = parse_stored_object(line);
  if (!object) return std::nullopt;
  Revocation out;
  const auto reason = text_at(*object, "reason");
  const bool has_all = take(*object, "revoked", out.id, array_from_hex<16>) &&
                       take(*object, "at", out.at, parse_rfc3339) &&
                       take(*object, "serial", out.serial.value, parse_unsigned<std::uint64_t>) && reason;
  if (!has_all) return std::nullopt;
  out.reason = *reason;
  if (!is_valid(out) || line_of(out) != std::string(line) + "\n") return std::nullopt;
  return out;
}

// A count of the first line; nothing if it is no sound one. A ledger without revocations does not state theirs.
std::optional<std::size_t> count_at(const json::object& header, std::string_view key, std::int64_t unless) {
  const json::value* count = header.if_contains(key);
  const std::int64_t out = count == nullptr ? unless : count->is_int64() ? count->get_int64() : -1;
  if (out < 0 || out > static_cast<std::int64_t>(kLedgerEntriesMax)) return std::nullopt;
  return static_cast<std::size_t>(out);
}

std::string header_of(const ClusterId& cluster, std::size_t entries, std::size_t revocations, std::size_t invitations,
                      const std::multimap<NodeId, Credential>& others) {
  json::object out;
  out["format"] = kLedgerFormat;
  out["cluster"] = to_hex(cluster);
  out["entries"] = entries;
  if (revocations > 0) out["revocations"] = revocations;
  if (invitations > 0) out["invitations"] = invitations;
  json::array lines;
  for (const auto& [id, other] : others) {
    std::string line = line_of(other);
    line.pop_back();
    lines.emplace_back(line);
  }
  if (!lines.empty()) out["others"] = std::move(lines);
  return json::serialize(out) + "\n";
}

// No node accepts the credential any more, the clocks' tolerance included.
bool has_expired(const LedgerEntry& entry, WallTime now) noexcept {
  return check_validity(entry, now) == Validity::expired;
}

// True if `earlier` has a role or zone that `next` lacks. The role of a shared secret is no right.
bool narrows_rights(const Credential& next, const Credential& earlier) noexcept {
  const auto is_lost = [&next](const std::string& role) { return role != kSharedSecretRole && !next.has_role(role); };
  return std::ranges::any_of(earlier.roles, is_lost) || (!earlier.zone.empty() && earlier.zone != next.zone);
}

// True if `earlier` gives no role or zone that `newer` does not give for as long.
bool implies_credential(const Credential& newer, const Credential& earlier) noexcept {
  if (newer.serial < earlier.serial || narrows_rights(newer, earlier)) return false;
  return newer.not_after >= earlier.not_after || (earlier.roles.empty() && earlier.zone.empty());
}

bool covers(const Revocation* revocation, const LedgerEntry& entry) noexcept {
  return revocation != nullptr && entry.serial <= revocation->serial;
}

// The first item whose `field` equals `value`, or nullptr.
template <class Items, class Field, class Value>
auto* find_by(Items& items, Field field, const Value& value) noexcept {
  const auto found = std::find_if(items.begin(), items.end(), [&](const auto& item) { return item.*field == value; });
  return found == items.end() ? nullptr : &*found;
}

Failure damaged(const std::string& file, std::size_t line, const std::string& what) {
  return needs_restore(file + " line " + std::to_string(line) + ": " + what);
}

}  // namespace

json::object entry_fields(const LedgerEntry& entry) {
  json::object out;
  out["id"] = to_hex(entry.id);
  out["name"] = entry.name;
  out["zone"] = entry.zone;
  out["roles"] = json::array(entry.roles.begin(), entry.roles.end());
  out["key"] = to_hex(entry.identity);
  out["serial"] = std::to_string(entry.serial.value);
  out["not_before"] = to_text(entry.not_before);
  out["not_after"] = to_text(entry.not_after);
  return out;
}

const LedgerEntry& Ledger::entry_numbered(std::uint64_t number) const noexcept {
  return entries_[static_cast<std::size_t>(std::ranges::lower_bound(numbers_, number) - numbers_.begin())];
}

// The first entry with this value, or nullptr.
template <class Value>
const LedgerEntry* Ledger::find_in(const Index<Value>& index, const Value& value) const noexcept {
  const auto found = index.lower_bound({value, 0});
  return found != index.end() && found->first == value ? &entry_numbered(found->second) : nullptr;
}

void Ledger::index_entry(std::size_t at) {
  by_id_.emplace(entries_[at].id, numbers_[at]);
  by_name_.emplace(entries_[at].name, numbers_[at]);
  by_key_.emplace(entries_[at].identity, numbers_[at]);
}

void Ledger::unindex_entry(std::size_t at) {
  by_id_.erase({entries_[at].id, numbers_[at]});
  by_name_.erase({entries_[at].name, numbers_[at]});
  by_key_.erase({entries_[at].identity, numbers_[at]});
}

std::size_t Ledger::place_of(const LedgerEntry& entry) const noexcept {
  return static_cast<std::size_t>(&entry - entries_.data());
}

Credential Ledger::erase_entry(const LedgerEntry& entry) {
  const std::size_t at = place_of(entry);
  unindex_entry(at);
  Credential erased = std::move(entries_[at]);
  entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(at));
  numbers_.erase(numbers_.begin() + static_cast<std::ptrdiff_t>(at));
  return erased;
}

bool Ledger::operator==(const Ledger& other) const {
  return std::tie(cluster_, entries_, others_, revocations_, invitations_) ==
         std::tie(other.cluster_, other.entries_, other.others_, other.revocations_, other.invitations_);
}

const LedgerEntry* Ledger::find_name(std::string_view name) const noexcept {
  return find_in(by_name_, std::string(name));
}

const LedgerEntry* Ledger::find_key(const PublicKey& key) const noexcept { return find_in(by_key_, key); }

const LedgerEntry* Ledger::find_id(const NodeId& id) const noexcept { return find_in(by_id_, id); }

const Credential* Ledger::find_newest(const NodeId& id) const noexcept {
  const Credential* newest = find_id(id);
  if (newest != nullptr) return newest;
  for (auto [at, end] = others_.equal_range(id); at != end; ++at) {
    if (newest == nullptr || newest->serial < at->second.serial) newest = &at->second;
  }
  return newest;
}

std::vector<Credential> Ledger::namesakes(std::string_view name) const {
  std::vector<Credential> out;
  for (const auto& [id, other] : others_) {
    if ((name.empty() || other.name == name) && find_newest(id) == &other) out.push_back(other);
  }
  std::ranges::sort(out, {}, [](const Credential& one) { return std::tuple(one.not_before, one.id); });
  return out;
}

WallTime Ledger::narrowed_until(const Credential& next) const {
  WallTime until{};
  const auto count = [&](const Credential& earlier) {
    if (narrows_rights(next, earlier) && !is_revoked(earlier)) until = std::max(until, earlier.not_after);
  };
  if (const LedgerEntry* const entry = find_id(next.id)) count(*entry);
  for (auto [at, end] = others_.equal_range(next.id); at != end; ++at) count(at->second);
  return until;
}

bool Ledger::has_had_role(const NodeId& id, std::string_view role) const {
  if (const LedgerEntry* const entry = find_id(id); entry != nullptr && entry->has_role(role)) return true;
  const auto [first, end] = others_.equal_range(id);
  return std::any_of(first, end, [role](const auto& earlier) { return earlier.second.has_role(role); });
}

Ledger Ledger::part_for(const LedgerEntry& entry) const {
  Ledger out(cluster_);
  out.put(entry);
  out.others_.insert(others_.lower_bound(entry.id), others_.upper_bound(entry.id));
  if (const Revocation* const revocation = find_revocation(entry.id)) out.put(*revocation);
  return out;
}

const Revocation* Ledger::find_revocation(const NodeId& id) const noexcept {
  const auto found = revocation_places_.find(id);
  return found != revocation_places_.end() ? &revocations_[found->second] : nullptr;
}

bool Ledger::is_revoked(const LedgerEntry& entry) const noexcept { return covers(find_revocation(entry.id), entry); }

bool Ledger::has_prefix_of(const NodeId& id) const noexcept {
  const auto is_alike = [&](const NodeId& other) { return id_prefix(other) == id_prefix(id); };
  return std::any_of(entries_.begin(), entries_.end(), [&](const LedgerEntry& e) { return is_alike(e.id); }) ||
         std::any_of(revocations_.begin(), revocations_.end(), [&](const Revocation& r) { return is_alike(r.id); });
}

std::optional<std::string> Ledger::first_lacking(const Ledger& other, WallTime now) const {
  for (const LedgerInvitation& theirs : other.invitations_) {
    const LedgerInvitation* ours = find_by(invitations_, &LedgerInvitation::key, theirs.key);
    if (ours == nullptr || (theirs.is_closed() && !ours->is_closed())) return "invitation " + theirs.id();
  }
  const auto of_invitations = invited();
  for (const LedgerEntry& theirs : other.entries_) {
    const LedgerEntry* ours = find_id(theirs.id);
    if (ours == nullptr && others_.contains(theirs.id)) ours = find_newest(theirs.id);
    // Its name has gone to another key, or it has made room.
    if (ours == nullptr &&
        (of_invitations.contains(theirs.id) || (theirs.serial == kInvitedSerial && !invitations_.empty())))
      continue;
    if (ours == nullptr && (is_revoked(theirs) || has_expired(theirs, now))) continue;
    const LedgerEntry* const heir = ours == nullptr && theirs.roles.empty() ? find_name(theirs.name) : nullptr;
    if (heir != nullptr && of_invitations.contains(heir->id)) continue;
    if (ours == nullptr || ours->serial < theirs.serial || ours->identity != theirs.identity) return theirs.name;
  }
  for (const Revocation& theirs : other.revocations_) {
    const Revocation* ours = find_revocation(theirs.id);
    if (ours != nullptr && ours->serial >= theirs.serial) continue;
    const LedgerEntry* entry = other.find_id(theirs.id);
    return entry != nullptr ? entry->name : to_hex(theirs.id);
  }
  return std::nullopt;
}

bool Ledger::has_room(WallTime now) const noexcept {
  return entries_.size() < kLedgerEntriesMax ||
         std::any_of(entries_.begin(), entries_.end(), [now](const LedgerEntry& e) { return has_expired(e, now); });
}

void Ledger::make_room(WallTime now) {
  if (entries_.size() < kLedgerEntriesMax) return;
  const auto order = [&](const LedgerEntry& e) { return std::tuple(!has_expired(e, now), is_revoked(e), e.not_after); };
  const auto first = std::min_element(entries_.begin(), entries_.end(),
                                      [&](const LedgerEntry& a, const LedgerEntry& b) { return order(a) < order(b); });
  QUORUMOR_ASSERT(has_expired(*first, now));
  others_.erase(first->id);
  erase_entry(*first);
}

void Ledger::put(LedgerEntry entry) {
  const LedgerEntry* const held = find_id(entry.id);
  const std::size_t at = held != nullptr ? place_of(*held) : entries_.size();
  if (held != nullptr) {
    unindex_entry(at);
  } else {
    entries_.emplace_back();
    numbers_.push_back(numbers_.empty() ? 0 : numbers_.back() + 1);
  }
  entries_[at] = std::move(entry);
  index_entry(at);
}

void Ledger::put(Revocation revocation) {
  const auto [place, is_new] = revocation_places_.try_emplace(revocation.id, revocations_.size());
  (is_new ? revocations_.emplace_back() : revocations_[place->second]) = std::move(revocation);
}

void Ledger::advance(LedgerEntry entry) {
  drop_others_implied_by(entry);
  const LedgerEntry* const held = find_id(entry.id);
  if (held == nullptr || implies_credential(entry, *held)) return put(std::move(entry));
  Credential former = *held;
  put(std::move(entry));
  remember(std::move(former));
}

void Ledger::drop_others_implied_by(const Credential& newer) {
  for (auto [at, end] = others_.equal_range(newer.id); at != end;) {
    at = implies_credential(newer, at->second) ? others_.erase(at) : std::next(at);
  }
}

void Ledger::remember(Credential credential) {
  const NodeId id = credential.id;
  const LedgerEntry* const entry = find_id(id);
  if (entry != nullptr && implies_credential(*entry, credential)) return;
  for (auto [at, end] = others_.equal_range(id); at != end; ++at) {
    if (implies_credential(at->second, credential)) return;
  }
  drop_others_implied_by(credential);
  others_.emplace(id, std::move(credential));
  if (others_.size() <= kLedgerEntriesMax) return;
  others_.erase(std::ranges::min_element(others_, {}, [](const auto& other) { return other.second.not_after; }));
}

void Ledger::displace(const NodeId& id) {
  const LedgerEntry* const entry = find_id(id);
  QUORUMOR_ASSERT(entry != nullptr);
  remember(erase_entry(*entry));
}

void Ledger::drop_expired_others(WallTime now) {
  std::erase_if(others_, [now](const auto& other) { return has_expired(other.second, now); });
}

void Ledger::forget(const NodeId& id) {
  others_.erase(id);
  if (const LedgerEntry* const entry = find_id(id)) erase_entry(*entry);
}

std::map<NodeId, Ledger::Invited> Ledger::invited() const {
  std::map<NodeId, Invited> out;
  for (const LedgerInvitation& invitation : invitations_) {
    for (const auto& [number, use] : invitation.admitted) {
      out[invited_id(invitation.key, number)] = {invitation.key, use.at};
    }
  }
  return out;
}

bool Ledger::owns_grants(const Credential& member) const noexcept {
  if (member.has_role(kKeymasterRole)) return true;
  for (auto at = by_key_.lower_bound({member.identity, 0}); at != by_key_.end() && at->first == member.identity; ++at) {
    if (entry_numbered(at->second).has_role(kKeymasterRole)) return false;
  }
  return true;
}

bool Ledger::take_others(const json::object& header) {
  for (const auto& field : header) {
    const json::array* const lines = field.value().if_array();
    if ((lines != nullptr) != (field.key() == "others")) return false;
    if (lines == nullptr) continue;
    if (lines->size() > kLedgerEntriesMax) return false;
    for (const json::value& line : *lines) {
      const auto other = line.is_string() ? parse_entry(std::string(line.get_string())) : std::nullopt;
      if (!other) return false;
      others_.emplace(other->id, *other);
    }
  }
  return true;
}

bool Ledger::take_invitation(std::string_view line) {
  const auto object = parse_stored_object(line);
  PublicKey key{};
  ByteVector data;
  if (!object || !take(*object, "invitation", key, array_from_hex<32>) || !take(*object, "data", data, from_hex)) {
    return false;
  }
  auto invitation = decode_ledger_invitation(key, data);
  if (!invitation || line_of(*invitation) != std::string(line) + "\n") return false;
  invitations_.push_back(std::move(*invitation));
  return true;
}

std::string Ledger::serialize() const {
  std::string out = header_of(cluster_, entries_.size(), revocations_.size(), invitations_.size(), others_);
  for (const LedgerEntry& entry : entries_) out += line_of(entry);
  for (const Revocation& revocation : revocations_) out += line_of(revocation);
  for (const LedgerInvitation& invitation : invitations_) out += line_of(invitation);
  return out;
}

Fallible<Ledger> Ledger::parse(const ClusterId& cluster, std::string_view text, const std::string& file) {
  if (const auto later = later_format(file, as_bytes(text))) return *later;
  std::size_t line_number = 0;
  const auto next_line = [&]() -> std::optional<std::string_view> {
    ++line_number;
    const auto end = text.find('\n');
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end + 1);
    return line;
  };
  const auto first = next_line();
  const auto header = first ? parse_stored_object(*first) : std::nullopt;
  if (!header || text_at(*header, "format") != kLedgerFormat) return damaged(file, 1, "not the beginning of a ledger");
  if (text_at(*header, "cluster") != to_hex(cluster)) return damaged(file, 1, "the ledger of another cluster");
  const auto entries = count_at(*header, "entries", -1);
  const auto revocations = count_at(*header, "revocations", 0);
  const auto invitations = count_at(*header, "invitations", 0);
  if (!entries || !revocations || !invitations) return damaged(file, 1, "no number of entries, or too many");

  Ledger out(cluster);
  if (!out.take_others(*header)) return damaged(file, 1, "damaged");
  std::unordered_set<std::uint64_t> prefixes;
  while (out.entries_.size() < *entries) {
    const auto line = next_line();
    if (!line) return damaged(file, line_number, "cut off, " + std::to_string(*entries) + " entries expected");
    auto entry = parse_entry(*line);
    if (!entry) return damaged(file, line_number, "damaged");
    const bool is_new = out.find_name(entry->name) == nullptr && prefixes.insert(id_prefix(entry->id)).second;
    if (!is_new) return damaged(file, line_number, "a name or id that an earlier line has");
    out.put(std::move(*entry));
  }
  while (out.revocations_.size() < *revocations) {
    const auto line = next_line();
    if (!line) return damaged(file, line_number, "cut off, " + std::to_string(*revocations) + " revocations expected");
    auto revocation = parse_revocation(*line);
    if (!revocation) return damaged(file, line_number, "damaged");
    if (out.find_revocation(revocation->id) != nullptr) {
      return damaged(file, line_number, "an id that an earlier line revokes");
    }
    out.put(std::move(*revocation));
  }
  while (out.invitations_.size() < *invitations) {
    const auto line = next_line();
    if (!line || !out.take_invitation(*line)) return damaged(file, line_number, "damaged or cut off");
  }
  if (!text.empty())
    return damaged(file, line_number + 1, "more than the " + std::to_string(*entries) + " entries expected");
  return out;
}

}  // namespace quorumor
