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

bool is_evicted_holder(const Member* member) { return member->state == MemberState::evicted; }

// Sorted by key. Of one key, evicted members come last.
std::vector<const Member*> proven_key_holders(const MemberTable& table) {
  std::vector<const Member*> out;
  for (const Member* const member : table.all()) {
    if (member->core) out.push_back(member);
  }
  std::ranges::sort(out, {}, [](const Member* member) {
    const HeldCredential::Parsed& held = member->credential->credential;
    return std::tuple(as_text(held.identity), is_evicted_holder(member), held.name, as_text(held.id));
  });
  return out;
}

boost::json::value shared_keys_section(const Services& services) {
  const std::vector<const Member*> all = proven_key_holders(services.get<Admissions>().table());
  SharedKeysSection out{};
  std::span<const Member* const> worst;
  std::ptrdiff_t unevicted_max = 0;
  for (auto first = all.begin(), end = first; first != all.end(); first = end) {
    const HeldCredential::Parsed& held = (*first)->credential->credential;
    const auto has_key = [&](const Member* other) { return other->credential->credential.identity == held.identity; };
    const auto has_name = [&](const Member* other) { return other->credential->credential.name == held.name; };
    end = std::find_if_not(first, all.end(), has_key);
    const std::ptrdiff_t unevicted = std::find_if(first, end, is_evicted_holder) - first;
    if (unevicted == 0 || std::all_of(first, end, has_name)) continue;
    ++out.count;
    if (unevicted > unevicted_max) worst = {first, end};
    unevicted_max = std::max(unevicted_max, unevicted);
  }
  if (worst.empty()) return nullptr;
  out.member_count = worst.size();
  for (const Member* const member : worst.first(std::min(worst.size(), kKeyHoldersShownMax))) {
    out.members.push_back(
        {std::string(member->credential->credential.name), to_hex(member->id()), is_evicted_holder(member)});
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
  // The operator may have wiped the evicted copies, and then the last member is safe.
  if (std::ranges::count(section.members, false, &KeyHolder::evicted) < 2)
    return CheckResult::warning("identities", text);
  return {"identities", false, text};
}

std::string shared_keys_line(const boost::json::value& section) { return check_shared_keys(section).text; }

}  // namespace

StatusSection shared_keys_status() {
  return {"shared_keys", shared_keys_section, "identities", shared_keys_line, check_shared_keys};
}

}  // namespace quorumor
