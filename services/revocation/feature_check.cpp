#include "services/revocation/feature_check.h"

#include "crypto/identity/record.h"
#include "membership/parts/results/stats.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kNamedMax = 20;  // members in one message

// A member that this node has not heard since its start, or cannot reach, may still be running.
// The states before `unreachable` are unknown, alive and suspect.
bool may_be_running(MemberState state) noexcept { return state <= MemberState::unreachable; }

std::string sorted_name_list(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  std::string out;
  for (std::size_t i = 0; i < std::min(names.size(), kNamedMax); ++i) out += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > kNamedMax) out += " and " + std::to_string(names.size() - kNamedMax) + " more";
  return out;
}

}  // namespace

Fallible<void> check_members_support(const RouteContext& context, Bytes order) {
  if (!is_record_size(RumorKind::features, order.size())) return success();
  const auto decoded = decode_feature_order(content_of(order));
  // Publishing refuses these orders with a better message, because --force would not help.
  if (!decoded || !has_all(kSupportedFeatures, decoded.value().features)) return success();
  const Stats stats = context.stats();
  const Features added = decoded.value().features & ~stats.features;
  if (added == 0) return success();
  if (!stats.joined)
    return fail(ErrorCode::not_joined,
                "this node has not joined, so it cannot check the members' versions; use another node");

  std::vector<std::string> too_old;
  context.for_each_member([&](const MemberView& member) {
    const bool has_claim = member.at != Coordinate{};
    if (!has_claim || !may_be_running(member.state) || has_all(member.features, added)) return;
    std::string version = member.release.empty() ? "version unknown" : "release " + std::string(member.release);
    // This member's release is new enough, so only its TLS library can lack the post-quantum key exchange.
    if (has_all(member.features, kBaseFeatures) && (added & ~member.features) == kPostQuantum) version = "its OpenSSL";
    too_old.push_back(std::string(member.name) + " (" + version + ")");
  });
  if (too_old.empty()) return success();
  const std::string target = has_all(added, kPostQuantum) ? " to this release and OpenSSL 3.5 or later" : "";
  return fail(ErrorCode::unsupported, "too old for " + sorted_name_list(feature_names(added)) + ": " +
                                          sorted_name_list(std::move(too_old)) + "; upgrade these members" + target +
                                          " first, or give --force to cut them off");
}

}  // namespace quorumor
