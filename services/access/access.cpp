#include "services/access/access.h"

#include "services/access/operations.h"
#include "services/access/own_pool.h"
#include "services/operations/route_of.h"

#include <algorithm>

namespace quorumor {
namespace {

const ServiceInterface& access_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<GetOwnAccess>()},
      .notices = {{.kind = kRefusedNotice,
                   .name = "access_refused",
                   .text = "An `[[allow]]` rule has refused what a member sent. Comes at a limited rate."},
                  {.kind = kSignersNotice,
                   .name = "signers_awaited",
                   .text = "An event waits until as many members have sent it as its `[[allow]]` rule needs.",
                   .level = LogLevel::info}}};
  return offered;
}

// The next signer of an event takes the place of a removed first one.
void remove_sender(Delivery& event, Signatures& signatures, std::ptrdiff_t index, const std::string& name) {
  std::erase(event.signers, name);
  event.senders.erase(event.senders.begin() + index);
  signatures.of_senders.erase(signatures.of_senders.begin() + index);
  if (index > 0) return;
  event.id = signatures.of_senders.front().id;
  event.name = event.senders.front().name.empty() ? to_hex(event.id) : event.senders.front().name;
}

}  // namespace

constexpr ServiceDeclaration Access::kDeclaration{.name = "access",
                                                  .make = make_service<Access>,
                                                  .counters = kCounters,
                                                  .interface = access_interface};

Access::Access(const ServiceHost& host)
    : rights(host),
      s_(host),
      counters_(host.own_counters),
      pool_names_(own_pool_names(host.cluster, host.option<PoolNames>())) {}

void Access::set_rules(AllowRules rules) {
  rules_ = pool_names_.empty() ? std::move(rules) : without_pool_names(rules, pool_names_);
  ++changes_;
}

Access::Version Access::version() const noexcept { return {changes_, rules_.empty() ? 0 : rights.renewals->version()}; }

Principal Access::principal_of(const Member& member) const {
  Signatory out = rights.signatory_of(member);
  rights.judge(out.under, out.rights);
  return std::move(out.rights);
}

std::optional<Principal> Access::find_principal(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  return member != nullptr ? std::optional(principal_of(*member)) : std::nullopt;
}

std::optional<Signatory> Access::find_signatory(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  return member != nullptr ? std::optional(rights.signatory_of(*member)) : std::nullopt;
}

Clearance Access::clearance_of(const Member& member) const {
  return rules_.empty() ? Clearance{} : Clearance(rules_, principal_of(member));
}

std::optional<std::size_t> Access::refusing_own(AllowKind kind, std::string_view name) const {
  return clearance_of(*s_.self).refusing(kind, name);
}

bool Access::counts(const Principal& signer, std::string_view name) const noexcept {
  const auto rule = rules_.find(AllowKind::user, name);
  return !rule || (!signer.name.empty() && rules_.all()[*rule].admits(signer));
}

void Access::add_signers(Delivery& event, std::vector<Signatory> others) const {
  std::erase_if(others, [](const Signatory& one) { return one.rights.name.empty(); });
  std::ranges::stable_sort(others, {}, [&](const Signatory& one) {
    return std::pair(!counts(one.rights, event.topic), one.rights.roles.empty());
  });
  others.resize(std::min(others.size(), AllowRule::kSignersMax));
  for (Signatory& other : others) {
    event.senders.push_back(std::move(other.rights));
    signatures_of(event)->of_senders.push_back(other.under);
  }
}

bool Access::judge_senders(Delivery& event) const {
  Signatures* const signatures = signatures_of(event);
  if (signatures == nullptr) return true;
  // The loop runs backwards because it removes senders. If the only remaining signature is void, so is the event.
  for (std::size_t i = event.senders.size(); i-- > 0;) {
    if (event.senders.size() == 1) {
      if (!rights.judge(signatures->of_senders[i], event.senders[i])) return false;
      continue;
    }
    // Judging may clear the name, which the removal needs.
    const std::string name = event.senders[i].name;
    if (rights.judge(signatures->of_senders[i], event.senders[i])) continue;
    remove_sender(event, *signatures, static_cast<std::ptrdiff_t>(i), name);
  }
  return signatures->counted() >= signatures->needed;
}

bool Access::review(Delivery& event) const { return judge_senders(event) && !rules_.refusing(event); }

bool Access::admits(const Delivery& event) {
  const auto rule = rules_.refusing(event);
  if (!rule) return true;
  note_refusal(event.id, event.name, {allow_kind_of(event), event.topic, /*is_prefix=*/false}, *rule,
               refusal_suffix(event, *rule));
  return false;
}

bool Access::is_refused_for_earlier_credential(const Delivery& event, const AllowRule& rule) const {
  const Signatures* const signatures = signatures_of(event);
  const Member* const member = s_.table.find(event.id);
  if (signatures == nullptr || member == nullptr || event.senders.empty()) return false;
  return signatures->of_senders.front().serial < member->credential->credential.serial &&
         !rule.admits(event.senders.front()) && rule.admits(principal_of(*member));
}

std::string Access::refusal_suffix(const Delivery& event, std::size_t rule) const {
  if (!event.origin_pool.empty()) return " in pool " + event.origin_pool;
  if (!is_refused_for_earlier_credential(event, rules_.all()[rule])) return {};
  return ", because it was signed with an earlier credential, before a renewal or a new authority; send it again if it "
         "is still needed";
}

void Access::note_refusal(const NodeId& id, std::string sender, const AllowTarget& what, std::size_t rule,
                          std::string_view suffix) {
  ++counters_["access_refused"];
  const Member* const member = s_.table.find(id);
  if (!(member != nullptr ? notices_.own(*member) : notices_of_unlisted_).take(s_.now, kNotices)) return;
  Event notice;
  notice.kind = kRefusedNotice;
  notice.id = id;
  notice.reason = allow_rule_name(rule) + " refuses " + what.text() + " of " + sender + std::string(suffix);
  notice.name = std::move(sender);
  s_.out.push(std::move(notice));
}

// --- changes of rights ---

void Access::for_each_credential(FunctionRef<void(const HeldCredential&, const HeldCredential*)> visit) const {
  for (const Member* const member : s_.table.all()) visit(*member->credential, member->renewal());
}

void Access::keep_credentials() {
  for (const Member* const member : s_.table.all()) rights.keep_former(member->credential);
  is_changing_term_ = true;
}

// A renewal with the same key first waits beside the credential in force (membership/table/renewal.h).
void Access::on_credential(Member& member, bool /*is_restored*/) {
  if (member.renewal() != nullptr) rights.keep_former(member.credential, member.renewal());
  note_change();
}

// During a change of term, keep_credentials has already kept the credential, with the authority that signed it.
void Access::on_erase(const Member& member) {
  if (!is_changing_term_) rights.keep_former(member.credential);
}

void Access::on_effect(const Effect& effect) {
  if (std::holds_alternative<MemberEvicted>(effect) || std::holds_alternative<RevocationHeld>(effect)) note_change();
  // Any effect is an occasion to notice that this node's own credential was renewed.
  if (!own_credential_ || own_credential_->credential.serial == s_.self->credential->credential.serial) return;
  rights.keep_former(std::exchange(own_credential_, s_.self->credential), &*s_.self->credential);
  note_change();
}

void Access::on_term(const Succession& /*succession*/) {
  is_changing_term_ = false;
  own_credential_ = s_.self->credential;
  ++changes_;
  note_change();
}

void Access::on_call_end() {
  if (!wake_) return;
  // The verdicts' sum is a hash over all of them, so the pair changes with each new renewal or verdict.
  const std::pair held(rights.renewals->version(), s_.verdicts.sum());
  if (std::exchange(versions_at_last_wake_, held) != held) note_change();
  if (std::exchange(rights_may_have_changed_, false)) wake_();
}

}  // namespace quorumor
