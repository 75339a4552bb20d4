#include "services/access/access.h"

#include "services/operations/interface.h"

#include <algorithm>

namespace quorumor {
namespace {

const ServiceInterface& access_interface() {
  static const ServiceInterface offered{
      .notices = {{.kind = kRefusedNotice,
                   .name = "access_refused",
                   .text = "An `[[allow]]` rule has refused what a member sent. Comes at a limited rate."},
                  {.kind = kSignersNotice,
                   .name = "signers_awaited",
                   .text = "An event waits until as many members have sent it as its `[[allow]]` rule needs.",
                   .level = LogLevel::info}}};
  return offered;
}

void keep_common(Principal& member, const Credential& newer) {
  if (member.name != newer.name) member.name.clear();
  if (member.zone != newer.zone) member.zone.clear();
  std::erase_if(member.roles, [&](const std::string& role) { return !newer.has_role(role); });
}

}  // namespace

constexpr ServiceDeclaration Access::kDeclaration{.name = "access",
                                                  .make = make_service<Access>,
                                                  .counters = kCounters,
                                                  .interface = access_interface};

void Access::set_rules(AllowRules rules) {
  rules_ = std::move(rules);
  ++changes_;
}

Access::Version Access::version() const noexcept { return {changes_, rules_.empty() ? 0 : renewals_->version()}; }

Principal Access::narrowed(const HeldCredential& in_use, bool holds_name, const HeldCredential* renewal) const {
  const HeldCredential::Parsed& parsed = in_use.credential;
  Principal out{.name = std::string(holds_name ? parsed.name : ""), .zone = std::string(parsed.zone)};
  if (parsed.has_role) out.roles = in_use.whole().roles;
  if (renewal != nullptr) keep_common(out, renewal->whole());
  if (const Bytes record = renewals_->find_newer(parsed.id, parsed.serial); !record.empty()) {
    const auto newer = decode_credential(record.first(record.size() - limits::kSignature));
    keep_common(out, newer ? newer.value() : Credential{});
  }
  return out;
}

Principal Access::principal_of(const Member& member) const {
  return narrowed(*member.credential, !member.superseded, member.renewal());
}

Principal Access::principal_of(const HeldCredential& held) const {
  if (const Member* const member = s_.table.find(held.credential.id)) return principal_of(*member);
  return narrowed(held, s_.table.find_name(held.credential.name) == nullptr, nullptr);
}

std::optional<Principal> Access::find_principal(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  return member != nullptr ? std::optional(principal_of(*member)) : std::nullopt;
}

Clearance Access::clearance_of(const Member& member) const {
  return rules_.empty() ? Clearance{} : Clearance(rules_, principal_of(member));
}

bool Access::counts(const Principal& signer, std::string_view name) const noexcept {
  const auto rule = rules_.find(AllowKind::user, name);
  return !rule || (!signer.name.empty() && rules_.all()[*rule].admits(signer));
}

void Access::add_signers(Event& event, std::vector<Principal> others) const {
  std::erase_if(others, [](const Principal& one) { return one.name.empty(); });
  std::ranges::stable_sort(others, {}, [&](const Principal& one) {
    return std::pair(!counts(one, event.topic), one.roles.empty());
  });
  others.resize(std::min(others.size(), AllowRule::kSignersMax));
  event.senders.insert(event.senders.end(), others.begin(), others.end());
}

bool Access::admits(const Event& event) {
  const auto rule = rules_.refusing(event);
  if (!rule) return true;
  note_refusal(event.id, event.name, {allow_kind_of(event), event.topic, false}, *rule, event.origin_pool);
  return false;
}

void Access::note_refusal(const NodeId& id, std::string sender, const AllowTarget& what, std::size_t rule,
                          const std::string& pool) {
  ++counters_["access_refused"];
  if (!notices_.take(s_.now, kNotices)) return;
  Event notice;
  notice.kind = kRefusedNotice;
  notice.id = id;
  notice.reason =
      allow_rule_name(rule) + " refuses " + what.text() + " of " + sender + (pool.empty() ? "" : " in pool " + pool);
  notice.name = std::move(sender);
  s_.out.push(std::move(notice));
}

}  // namespace quorumor
