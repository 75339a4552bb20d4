#include "agent/rights_watch.h"

#include "agent/rights_text.h"
#include "base/duration_text.h"
#include "base/text.h"
#include "crypto/identity/signer.h"
#include "services/access/access.h"
#include "services/renewal/renewals.h"
#include "wire/features.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_logged_order(RumorKind kind) {
  return kind == RumorKind::revocation || kind == RumorKind::force_leave || kind == RumorKind::features ||
         kind == kClosureRumor;
}

// Empty if the newer credential gives the same rights.
std::string changed_rights(const Credential& before, const Credential& after) {
  std::string out;
  for (const std::string& role : after.roles) {
    if (!before.has_role(role)) out += "; gains the role " + role;
  }
  for (const std::string& role : before.roles) {
    if (!after.has_role(role)) out += "; loses the role " + role;
  }
  if (after.zone != before.zone) out += before.zone.empty() ? "; had no zone" : "; leaves the zone " + before.zone;
  if (after.name != before.name) out += "; had the name " + before.name;
  if (after.identity != before.identity) out += "; has a new key";
  return out;
}

}  // namespace

RightsWatch::RightsWatch(const NodeCore& core) : core_(core), authority_(core.authorities().term().authority) {
  core.services().get<Access>().for_each_credential([this](const HeldCredential& held, const HeldCredential*) {
    known_.emplace(held.credential.id, Known{held.whole()});
  });
  is_first_join_ = known_.size() <= 1 && core.ring().newest() == nullptr;
  for (const auto& [id, renewal] : core.services().get<Renewals>().store().all()) {
    if (auto credential = decode_credential(content_of(renewal.record))) {
      known_.try_emplace(id, Known{std::move(credential).value()});
    }
  }
  known_.erase(core.id());
  std::vector<RightsLine> stored;
  compare_orders(stored);
}

// In a mass start, both the cost of a call and the number of changes grow with the cluster.
Duration RightsWatch::pause() const {
  constexpr Duration kPausePerPair = std::chrono::microseconds{40}, kPauseMax = std::chrono::seconds{3};
  const auto members = static_cast<Duration::rep>(known_.size());
  return std::min<Duration>(kPausePerPair * members * members, kPauseMax);
}

std::vector<RightsLine> RightsWatch::take_news() {
  const PublicKey& authority = core_.authorities().term().authority;
  const bool is_new_term = std::exchange(authority_, authority) != authority;
  for (auto& [id, known] : known_) {
    known.is_held = false;
    if (is_new_term) known.credential.serial = {};  // a new authority may issue lower serials
  }
  std::vector<RightsLine> out;
  core_.services().get<Access>().for_each_credential([&](const HeldCredential& held, const HeldCredential* newer) {
    compare_credential(held.credential.id, held.credential.serial, held.record, out);
    if (newer != nullptr) compare_credential(held.credential.id, newer->credential.serial, newer->record, out);
  });
  for (const auto& [id, renewal] : core_.services().get<Renewals>().store().all()) {
    compare_credential(id, renewal.serial, renewal.record, out);
  }
  if (orders_sum_ != core_.verdicts().sum()) compare_orders(out);
  std::erase_if(known_, [](const auto& entry) { return !entry.second.is_held; });
  is_first_join_ = is_first_join_ && !core_.stats().joined;
  return out;
}

void RightsWatch::compare_credential(const NodeId& id, Serial serial, Bytes record, std::vector<RightsLine>& out) {
  const auto [at, is_new] = known_.try_emplace(id);
  Known& known = at->second;
  known.is_held = true;
  if (!is_new && serial <= known.credential.serial) return;
  auto decoded = decode_credential(content_of(record));
  if (!decoded) return;
  const Credential before = std::exchange(known.credential, std::move(decoded).value());
  const Credential& c = known.credential;
  std::string change = is_new ? "" : changed_rights(before, c);
  const Serial revoked = core_.verdicts().revoked_through(id);
  if (revoked != Serial{} && before.serial <= revoked && revoked < c.serial) change += "; is pardoned";
  if (is_new ? is_first_join_ && c.roles.empty() : change.empty()) return;
  const std::string signer = c.admitted ? admitter_text(*c.admitted) : signer_text(SignDomain::credential, record);
  out.push_back({LogLevel::info, "rights",
                 "credential of " + c.name + " (" + to_hex(id) + ") signed by " + signer + ": " +
                     roles_phrase(c.roles) + (c.zone.empty() ? "" : ", zone " + c.zone) + ", serial " +
                     std::to_string(c.serial.value) + change,
                 c.name});
}

void RightsWatch::compare_orders(std::vector<RightsLine>& out) {
  const Verdicts& verdicts = core_.verdicts();
  std::set<Signature> held;
  const bool is_history = is_first_join_ || !orders_sum_;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    const Rumor order = verdicts.at(i);
    if (!is_logged_order(order.kind)) continue;
    held.insert(order.signature());
    if (is_history || orders_.contains(order.signature())) continue;
    if (auto line = line_of_order(order)) out.push_back(std::move(*line));
  }
  orders_ = std::move(held);
  orders_sum_ = verdicts.sum();
}

// The core has verified the record, so only a cluster with standbys needs a second check.
std::string RightsWatch::signer_text(SignDomain domain, Bytes record) const {
  const Authorities& authorities = core_.authorities();
  const auto signer = authorities.endorsed().empty() ? std::nullopt : signer_of(authorities, domain, record);
  if (!signer || *signer == authority_) return "the authority";
  return "the standby authority " + to_hex(*signer);
}

std::string RightsWatch::admitter_text(const Admitted& admitted) const {
  std::string keymaster = "with the key " + to_hex(admitted.keymaster);
  // An invited member can state any key, so only the authority's credentials can name the keymaster.
  core_.services().get<Access>().for_each_credential([&](const HeldCredential& held, const HeldCredential*) {
    if (held.credential.identity == admitted.keymaster && held.credential.is_keymaster)
      keymaster = held.credential.name;
  });
  return "the keymaster " + keymaster + " under the invitation " + invitation_text(admitted.invitation);
}

std::optional<RightsLine> RightsWatch::line_of_order(const Rumor& order) const {
  const auto line = [&](SignDomain domain, WallTime at, const std::string& what, const NodeId* id) {
    const auto known = id != nullptr ? known_.find(*id) : known_.end();
    const std::string name = known != known_.end() ? known->second.credential.name : "";
    const std::string subject =
        id == nullptr ? "" : (name.empty() ? "an unlisted member" : name) + " (" + to_hex(*id) + ")";
    return RightsLine{LogLevel::info, "order",
                      "order signed by " + signer_text(domain, order.record) + " at " + to_text(at) + ": " + subject +
                          what,
                      name};
  };
  if (order.kind == RumorKind::revocation) {
    const auto read = decode_revocation(order.content());
    if (!read) return std::nullopt;
    const Revocation& r = read.value();
    return line(SignDomain::revocation, r.at, " is revoked" + (r.reason.empty() ? "" : ": " + r.reason), &r.id);
  }
  if (order.kind == RumorKind::force_leave) {
    const auto read = decode_force_leave(order.content());
    if (!read) return std::nullopt;
    return line(SignDomain::force_leave, read.value().at, " is forced to leave", &read.value().id);
  }
  if (order.kind == RumorKind::features) {
    const auto read = decode_feature_order(order.content());
    if (!read) return std::nullopt;
    return line(SignDomain::features, read.value().at, "enables " + comma_list(feature_names(read.value().features)),
                nullptr);
  }
  const auto read = decode_closure(order.content());
  if (!read) return std::nullopt;
  const Closure& c = read.value();
  return line(SignDomain::closure, c.at,
              "closes the numbers " + std::to_string(c.first) + " to " + std::to_string(c.end - 1) +
                  " of the invitation " + invitation_text(c.invitation) +
                  "; admissions that stay: " + std::to_string(c.kept.size()),
              nullptr);
}

}  // namespace quorumor
