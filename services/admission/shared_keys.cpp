#include "services/admission/shared_keys.h"

#include "services/admission/admissions.h"
#include "services/operations/described.h"
#include "services/operations/fields.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <vector>

namespace quorumor {
namespace {

constexpr std::size_t kKeyHoldersShownMax = 8;

QUORUMOR_JSON_OBJECT(KeyHolder, (api::Text, name), (api::Text, id), (bool, evicted));
// `count` keys are shared. The other fields describe the one with the most members that are not evicted.
QUORUMOR_JSON_OBJECT(SharedKeysSection, (api::Count, count), (api::Count, member_count),
                     (api::vector<KeyHolder>, members));

// A member that has shown, by signing a claim, that it has its credential's private key.
struct ProvenHolder {
  Shared<HeldCredential> held;
  bool is_evicted = false;
};

// Sorted by key, and within one key with evicted members last. Those count even after this node has forgotten them.
std::vector<ProvenHolder> proven_key_holders(const Needs<ReadsTable, ReadsFloors, ReadsVerdicts>& node) {
  std::vector<ProvenHolder> out;
  for (const Member* const member : node.table.all()) {
    if (member->core) out.push_back({member->credential, member->state == MemberState::evicted});
  }
  for (const Floor& floor : node.floors.all()) {
    const Bytes record = node.floors.credential_of(floor.id);
    if (!node.verdicts.is_evicted(floor.id, floor.at.serial) || !is_signed_record(record)) continue;
    if (const auto credential = decode_credential(content_of(record)))
      out.push_back({HeldCredential(credential.value(), to_vector(record)), /*is_evicted=*/true});
  }
  std::ranges::sort(out, {}, [](const ProvenHolder& holder) {
    const HeldCredential::Parsed& held = holder.held->credential;
    return std::tuple(as_text(held.identity), holder.is_evicted, held.name, as_text(held.id));
  });
  return out;
}

boost::json::value shared_keys_section(const Services& services) {
  const std::vector<ProvenHolder> all = proven_key_holders(services.get<Admissions>().state());
  SharedKeysSection out{};
  std::span<const ProvenHolder> worst;
  std::ptrdiff_t unevicted_max = 0;
  // Each pass handles the holders of one key, from `first` to `end`.
  for (auto first = all.begin(), end = first; first != all.end(); first = end) {
    const HeldCredential::Parsed& held = first->held->credential;
    const auto has_key = [&](const ProvenHolder& other) { return other.held->credential.identity == held.identity; };
    const auto has_name = [&](const ProvenHolder& other) { return other.held->credential.name == held.name; };
    end = std::find_if_not(first, all.end(), has_key);
    const std::ptrdiff_t unevicted = std::ranges::count(first, end, false, &ProvenHolder::is_evicted);
    if (unevicted == 0 || std::all_of(first, end, has_name)) continue;
    ++out.count;
    if (unevicted > unevicted_max) worst = {first, end};
    unevicted_max = std::max(unevicted_max, unevicted);
  }
  if (worst.empty()) return nullptr;
  out.member_count = worst.size();
  for (const auto& [held, is_evicted] : worst.first(std::min(worst.size(), kKeyHoldersShownMax))) {
    out.members.push_back({std::string(held->credential.name), to_hex(held->credential.id), is_evicted});
  }
  return api::to_json(out);
}

CheckResult check_shared_keys(const boost::json::value& value) {
  const auto section = api::from_json<SharedKeysSection>(value);
  std::string text, ids;
  for (std::size_t i = 0; i < section.members.size(); ++i) {
    const KeyHolder& member = section.members[i];
    if (i > 0) text += i + 1 == section.member_count ? " and " : ", ";
    text += member.name + (member.evicted ? " (evicted)" : "");
    if (!member.evicted) ids += (ids.empty() ? "" : ", ") + member.id;
  }
  if (section.member_count > section.members.size()) {
    text += " and " + std::to_string(section.member_count - section.members.size()) + " more";
  }
  text +=
      " have the same private key; run `quorumor evict ID --reason copied --authority DIR --dir NODEDIR` for each of " +
      ids + ", and admit those machines again with empty directories";
  if (section.count > 1) text += "; " + std::to_string(section.count) + " keys are shared in all";
  return {"identities", /*is_well=*/false, text};
}

std::string shared_keys_line(const boost::json::value& section) { return check_shared_keys(section).text; }

}  // namespace

StatusSection shared_keys_status() {
  return {"shared_keys", shared_keys_section, "identities", shared_keys_line, check_shared_keys};
}

}  // namespace quorumor
