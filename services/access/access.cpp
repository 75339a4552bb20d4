#include "services/access/access.h"

#include "services/access/operations.h"
#include "services/access/own_pool.h"
#include "services/operations/route_of.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

const ServiceInterface& access_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<GetOwnAccess>()},
      .notices = {{.kind = kRefusedNotice,
                   .name = "access_refused",
                   .text = "An `[[allow]]` rule has refused what a member sent, or a handler has not run because no "
                           "rule covers it and the sender is not trusted. Comes at a limited rate."},
                  {.kind = kSignersNotice,
                   .name = "signers_awaited",
                   .text = "An event waits until as many members have sent it as its `[[allow]]` rule needs.",
                   .level = LogLevel::info}}};
  return offered;
}

constexpr std::string_view kEarlierCredential =
    ", because it was signed with an earlier credential, before a renewal or a new authority; send it again if it is "
    "still needed";

// Says why an untrusted sender has run no handler, and gives the rule that would allow it.
std::string untrusted_text(const AllowTarget& what, const Delivery& data) {
  const std::string pool = data.origin_pool.empty() ? "" : data.origin_pool + "/";
  const std::string why = !pool.empty()       ? "the sender is in another pool"
                          : data.needs_quorum ? "no signer has the role ops or keymaster"
                                              : "the sender has neither the role ops nor keymaster";
  // A rule cannot name every key of state.
  const std::string on = parse_allow_targets(what.text()) ? what.text() : AllowTarget{what.kind}.text();
  return ", because " + why + "; to allow it, add an [[allow]] rule with on = \"" + on +
         R"(" and from = ["role:ops", "role:keymaster", ")" + pool + "name:" + data.name + "\"]";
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

bool Access::is_own_untrusted(AllowKind kind, std::string_view name) const {
  return !rules_.find(kind, name) && !is_trusted(principal_of(*s_.self));
}

bool Access::counts(const Principal& signer, std::string_view name) const noexcept {
  const auto rule = rules_.find(AllowKind::user, name);
  return !rule || (!signer.name.empty() && rules_.all()[*rule].admits(signer));
}

void Access::add_signers(Delivery& event, std::vector<Signatory> others) const {
  std::erase_if(others, [](const Signatory& one) { return one.rights.name.empty(); });
  std::ranges::stable_sort(others, {}, [&](const Signatory& one) {
    return std::tuple(!counts(one.rights, event.topic), !is_trusted_here(one.under.id, one.rights),
                      one.rights.roles.empty());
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
  return std::string(kEarlierCredential);
}

void Access::note_refusal(const NodeId& id, std::string sender, const AllowTarget& what, std::size_t rule,
                          std::string_view suffix) {
  std::string reason = allow_rule_name(rule) + " refuses " + what.text() + " of " + sender + std::string(suffix);
  report_refusal(id, std::move(sender), std::move(reason));
}

void Access::report_refusal(const NodeId& id, std::string sender, std::string reason) {
  ++counters_["access_refused"];
  const Member* const member = s_.table.find(id);
  if (!(member != nullptr ? notices_.own(*member) : notices_of_unlisted_).take(s_.now, kNotices)) return;
  Event notice;
  notice.kind = kRefusedNotice;
  notice.id = id;
  notice.reason = std::move(reason);
  notice.name = std::move(sender);
  s_.out.push(std::move(notice));
}

// --- handlers that no rule covers ---

bool Access::is_trusted(const Principal& member) const noexcept {
  const auto gives_trust = [](const std::string& role) { return role == kOpsRole || role == kKeymasterRole; };
  return member.pool.empty() &&
         (s_.self->credential->credential.admitted_itself || std::ranges::any_of(member.roles, gives_trust));
}

bool Access::is_trusted_here(const NodeId& id, const Principal& member) const noexcept {
  return is_trusted(member) || (member.pool.empty() && id == s_.self->id());
}

bool Access::is_trusted_now(const NodeId& id) const {
  const auto member = find_principal(id);
  return member && is_trusted(*member);
}

bool Access::may_run_handlers(AllowKind kind, const Delivery& data) const noexcept {
  if (rules_.find(kind, data.topic)) return !rules_.refusing(kind, data.topic, data.senders);
  if (!data.origin_pool.empty()) return false;
  const Signatures* const signatures = signatures_of(data);
  for (std::size_t i = 0; i < data.senders.size(); ++i) {
    if (is_trusted_here(signatures != nullptr ? signatures->of_senders[i].id : data.id, data.senders[i])) return true;
  }
  return false;
}

bool Access::is_kept_from_handlers(AllowKind kind, const Delivery& data) const {
  return has_handlers() && !may_run_handlers(kind, data) && has_handler_(data);
}

bool Access::admits_to_handlers(AllowKind kind, const Delivery& data) {
  if (!is_kept_from_handlers(kind, data)) return true;
  const AllowTarget what{kind, data.topic, /*is_prefix=*/false};
  const bool has_earlier_credential = data.origin_pool.empty() && is_trusted_now(data.id);
  std::string text = "no handler runs for " + what.text() + " of " + data.name +
                     (has_earlier_credential ? std::string(kEarlierCredential) : untrusted_text(what, data));
  std::erase_if(untrusted_, [&data](const Untrusted& one) { return one.id == data.id; });
  if (untrusted_.size() == kUntrustedMax) untrusted_.erase(untrusted_.begin());
  untrusted_.push_back({data.id, what, text, s_.now});
  report_refusal(data.id, data.name, std::move(text));
  return false;
}

std::vector<std::string> Access::untrusted_senders() const {
  std::vector<std::string> out;
  for (const Untrusted& one : untrusted_) {
    const Member* const sender = s_.table.find(one.id);
    const bool is_evicted = sender != nullptr && sender->state == MemberState::evicted;
    const bool is_settled = is_evicted || rules_.find(one.what.kind, one.what.name) || is_trusted_now(one.id);
    if (!is_settled && s_.now < one.at + kUntrustedKept) out.push_back(one.text);
  }
  return out;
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
