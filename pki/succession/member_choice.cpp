#include "pki/succession/member_choice.h"

#include "pki/admission.h"
#include "pki/invitations/invitations.h"
#include "pki/member_names.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr std::chrono::hours kKeptValidity{24 * 365};   // where the former expiry is past, or is not trusted
constexpr std::chrono::hours kSerialLeadMax{24 * 365};  // a serial is a time, so one further ahead is the thief's
constexpr std::uint64_t kDrawsLeftLeast = 24 * 30;

struct Candidate {
  Credential credential;
  bool is_in_ledger = false;
  std::string why_out{};  // empty: it stays
  bool is_barred = false;
};

bool has_draws_left(const Credential& credential, WallTime now) noexcept {
  const std::uint64_t hour = draw_number(now).value;
  return credential.draws && hour >= credential.draws->first.value &&
         hour - credential.draws->first.value + kDrawsLeftLeast <= kDrawLinks;
}

bool is_called(const Credential& credential, const std::string& word) {
  return credential.name == word || to_hex(credential.id) == word;
}

class MemberChooser {
 public:
  MemberChooser(const NodeReport& node, const Ledger* former, const TermWishes& wishes, WallTime now)
      : node_(node),
        wishes_(wishes),
        now_(now),
        known_(former != nullptr ? *former : Ledger(node.authorities.cluster())),
        out_{Ledger(node.authorities.cluster())} {}

  Fallible<MemberChoice> run(Rng& rng) {
    if (wishes_.is_planned) learn_from_node();
    gather();
    for (const std::string& word : wishes_.dropped) {
      BOOST_OUTCOME_TRYV(drop(word));
    }
    for (const auto& [name, key] : wishes_.kept) {
      BOOST_OUTCOME_TRYV(keep(name, key));
    }
    BOOST_OUTCOME_TRYV(name_keymasters());
    for (Candidate& one : candidates_) {
      if (one.why_out.empty()) {
        BOOST_OUTCOME_TRYV(add_to_ledger(one, rng));
      } else {
        out_.left_out.push_back({std::move(one.credential), std::move(one.why_out), !one.is_barred});
      }
    }
    BOOST_OUTCOME_TRYV(check_keymasters());
    if (!wishes_.is_planned) {
      warn_of_differences();
      warn_of_returning_roles();
    }
    return std::move(out_);
  }

 private:
  bool is_trusted(const Candidate& one) const noexcept { return one.is_in_ledger || wishes_.is_planned; }

  void learn_from_node() {
    // Renewals that were applied to a stopped node bring the endorsement of their standby.
    Authorities signers = node_.authorities;
    signers.endorse_all(node_.evidence.endorsements);
    const Learned learned = learn_evidence(known_, node_.evidence, signers, now_);
    if (const auto unknown = unknown_admissions(known_, now_); !unknown.empty()) {
      out_.warnings.push_back("the order leaves out " + describe_unknown(known_, unknown) +
                              "; give --from an export of that keymaster or of an older member");
    }
    if (learned.unasked.empty()) return;
    out_.warnings.push_back(node_.place + " may not know every member that " + some_of(learned.unasked) +
                            " admitted; to be sure, give --from an export of a running node");
  }

  // One credential for each id and key. After a leak it is the oldest, which is the least likely to be the thief's.
  void read_credentials() {
    for (const ByteVector& record : node_.evidence.credentials) {
      if (!is_signed_record(record)) continue;
      const auto verified = verify_credential(node_.authorities, content_of(record), signature_of(record));
      if (!verified) continue;
      const Credential& read = verified.value().credential;
      Credential& held = seen_.try_emplace({read.id, read.identity}, read).first->second;
      if (wishes_.is_planned ? read.serial > held.serial : read.serial < held.serial) held = read;
    }
    for (const ByteVector& record : node_.evidence.revocations) {
      if (!is_signed_record(record)) continue;
      const auto revocation = decode_revocation(content_of(record));
      if (!revocation) continue;
      Serial& through = revoked_at_node_[revocation.value().id];
      through = std::max(through, revocation.value().serial);
    }
  }

  bool is_revoked_at_node(const Credential& credential) const {
    const auto found = revoked_at_node_.find(credential.id);
    return found != revoked_at_node_.end() && credential.serial <= found->second;
  }

  bool is_force_left(const NodeId& id) const {
    const auto seen = node_.evidence.presence.find(id);
    const bool has_started = seen != node_.evidence.presence.end() && seen->second.started;
    if (seen != node_.evidence.presence.end() && seen->second.answers) return false;
    const auto order = node_.force_leaves.find(id);
    return order != node_.force_leaves.end() && (!has_started || *seen->second.started <= began_at(order->second));
  }

  void judge(Candidate& one) const {
    const Credential& c = one.credential;
    const bool is_convicted =
        node_.convicted.contains(c.identity) || (wishes_.is_planned && node_.convicted_by_draws.contains(c.identity));
    // Only the ledger can pardon, because the thief can issue a higher serial.
    const bool is_revoked = one.is_in_ledger ? known_.is_revoked(c) : known_.find_revocation(c.id) != nullptr;
    one.is_barred = is_convicted || is_revoked;
    if (one.is_barred) {
      one.why_out = node_.convicted.contains(c.identity) ? "convicted" : is_revoked ? "revoked" : "convicted or banned";
    } else if (!one.is_in_ledger && wishes_.is_planned) {
      one.why_out = "superseded, or its admission is void";
    } else if (!one.is_in_ledger) {
      one.why_out = is_revoked_at_node(c) ? "not in the ledger, and revoked at the node" : "not in the ledger";
    } else if (wishes_.is_planned && wishes_.suspects.contains(c.id)) {
      one.why_out = "possible leak";
    } else if (c.not_after <= now_) {
      one.why_out = "expired";
    } else if (wishes_.is_planned && is_force_left(c.id)) {
      one.why_out = "forced to leave";
    }
  }

  void gather() {
    read_credentials();
    if (wishes_.is_planned) {
      // The ledger has learnt their renewals.
      for (const Credential& namesake : known_.namesakes()) {
        Credential& held = seen_.try_emplace({namesake.id, namesake.identity}, namesake).first->second;
        if (namesake.serial > held.serial) held = namesake;
      }
    }
    for (const auto& [key, stated] : wishes_.stated) {
      Credential& held = seen_[{stated.id, key}];
      held.id = stated.id;
      held.identity = key;
      if (stated.draw_tip && held.draws && held.draws->tip != *stated.draw_tip) held.draws.reset();
    }
    std::set<std::pair<NodeId, PublicKey>> in_ledger;
    for (const LedgerEntry& entry : known_.entries()) {
      in_ledger.emplace(entry.id, entry.identity);
      candidates_.push_back({entry, true});
    }
    for (const auto& [id_and_key, credential] : seen_) {
      if (!in_ledger.contains(id_and_key)) candidates_.push_back({credential});
    }
    for (Candidate& one : candidates_) {
      judge(one);
      one.credential.admitted.reset();
      std::erase(one.credential.roles, kSharedSecretRole);
      if (is_trusted(one)) continue;
      one.credential.roles.clear();
      one.credential.zone.clear();
    }
  }

  Fallible<void> drop(const std::string& word) {
    bool is_found = false;
    for (Candidate& one : candidates_) {
      if (!is_called(one.credential, word)) continue;
      is_found = one.is_barred = true;
      one.why_out = "dropped";
    }
    if (is_found) return success();
    return fail("--drop " + word + ": neither the ledger nor " + node_.place + " has a member of this name or id");
  }

  // The ledger's entry excludes all other credentials for its key or its id, and a stated id all other ids.
  bool is_meant_by(const Candidate& one, const PublicKey& key) const {
    const Credential& c = one.credential;
    const auto stated = wishes_.stated.find(key);
    if (c.identity != key || (stated != wishes_.stated.end() && stated->second.id != c.id)) return false;
    return one.is_in_ledger || (known_.find_key(key) == nullptr && known_.find_id(c.id) == nullptr);
  }

  Fallible<void> keep(const std::string& name, const PublicKey& key) {
    std::vector<Candidate*> open;
    std::string barred;
    const LedgerEntry* const named = known_.find_name(name);  // decides between entries that share the key
    for (Candidate& one : candidates_) {
      if (!is_meant_by(one, key)) continue;
      if (named != nullptr && named->identity == key && named->id != one.credential.id) continue;
      if (one.is_barred) barred = one.why_out;
      if (!one.is_barred) open.push_back(&one);
    }
    const std::string option = "--keep " + name + ": ";
    if (open.empty() && !barred.empty()) return fail(option + "this key is " + barred + "; leave the option out");
    if (open.empty() && wishes_.stated.contains(key)) {
      return fail(option + "the ledger has this id with another key, or this key with another id; check both");
    }
    const std::string advice = "give --keep " + name + "=ID:REQUEST, as `quorumor node show --json` prints them there";
    if (open.empty()) {
      return fail(option + node_.place + " knows no member with this key; check it on the member, or " + advice);
    }
    if (open.size() > 1) {
      return fail(option + "this key has several ids, such as " + to_hex(open[0]->credential.id) + " and " +
                  to_hex(open[1]->credential.id) + "; go to the member, and " + advice);
    }
    open.front()->why_out.clear();
    open.front()->credential.name = name;
    return success();
  }

  Fallible<void> name_keymasters() {
    if (wishes_.keymasters.empty()) return success();
    for (Candidate& one : candidates_) std::erase(one.credential.roles, kKeymasterRole);
    for (const std::string& word : wishes_.keymasters) {
      const auto is_meant = [&](const Candidate& one) {
        return one.why_out.empty() && is_called(one.credential, word);
      };
      const auto found = std::ranges::find_if(candidates_, is_meant);
      if (found == candidates_.end()) return fail("--keymaster " + word + " is not among the members that stay");
      if (wishes_.is_planned && !wishes_.kept.contains(word)) {
        BOOST_OUTCOME_TRYV(find_one_member(known_, word));
      }
      if (!found->credential.has_role(kKeymasterRole)) found->credential.roles.emplace_back(kKeymasterRole);
    }
    return success();
  }

  Fallible<void> add_to_ledger(const Candidate& one, Rng& rng) {
    LedgerEntry entry = one.credential;
    // Members of the ledger may share a key.
    const bool has_taken_key = !taken_.insert("key " + to_hex(entry.identity)).second && !one.is_in_ledger;
    if (!taken_.insert("name " + entry.name).second || has_taken_key ||
        !taken_.insert("id " + to_hex(Bytes(entry.id).first(8))).second) {
      return fail("'" + entry.name + "' has the name, key or id of another member that stays; leave one out with " +
                  "--drop ID, such as " + to_hex(entry.id));
    }
    const auto second = [](WallTime at) { return Serial{static_cast<std::uint64_t>(unix_seconds(at))}; };
    const bool is_honest = wishes_.is_planned || (one.is_in_ledger && entry.serial <= second(now_ + kSerialLeadMax));
    // Any credential that the ledger lacks has a serial up to the present second.
    entry.serial = is_honest ? std::max(entry.serial, second(now_)) : second(now_);
    if (!is_trusted(one) && !entry.has_role(kKeymasterRole)) entry.draws.reset();
    Admission admission;
    admission.key = entry.identity;
    admission.name = entry.name;
    admission.roles = entry.roles;
    const auto stated = wishes_.stated.find(entry.identity);
    if (stated != wishes_.stated.end() && !entry.draws && entry.has_role(kKeymasterRole)) {
      admission.draw_tip = stated->second.draw_tip;
      out_.warnings.push_back("the draws of '" + entry.name + "' start again; if it has been a keymaster, its " +
                              "former draws repeat, so replace it after the succession");
    }
    const bool keeps_expiry = is_trusted(one) && entry.not_after > now_;
    admission.not_after = keeps_expiry ? entry.not_after : wall_from_seconds(unix_seconds(now_)) + kKeptValidity;
    Ledger own(node_.authorities.cluster());
    own.put(std::move(entry));
    auto renewed = plan_admission(own, admission, now_, rng);
    if (!renewed) return fail("'" + admission.name + "' cannot stay: " + renewed.error().message);
    out_.ledger.put(std::move(renewed).value());
    return success();
  }

  Fallible<void> check_keymasters() {
    std::size_t able = 0;
    std::vector<std::string> unable;
    for (const LedgerEntry& entry : out_.ledger.entries()) {
      if (!entry.has_role(kKeymasterRole)) continue;
      if (has_draws_left(entry, now_)) ++able;
      if (!has_draws_left(entry, now_)) unable.push_back(entry.name);
    }
    if (out_.ledger.entries().empty()) {
      return fail(
          "no member would stay; give --authority DIR, or name each with --keep NAME=KEY, where KEY is what its own "
          "directory shows with `quorumor node public-key`");
    }
    const std::string lack = "the keymasters " + some_of(unable) + " lack draws for the next 30 days by this clock";
    if (able == 0) {
      return fail((unable.empty() ? "no keymaster would stay" : lack) +
                  ", so the term could not begin; choose a member with --keymaster NAME" +
                  (unable.empty() ? "" : ", and give its draws with --keep NAME=ID:REQUEST if the ledger lacks it"));
    }
    if (!unable.empty()) out_.warnings.push_back(lack + "; replace them after the succession");
    return success();
  }

  // These may be the thief's work, or the operator's own decisions that an old ledger lacks.
  void warn_of_differences() {
    std::vector<std::string> revoked, changed;
    for (const Candidate& one : candidates_) {
      const LedgerEntry* const entry = one.is_in_ledger ? known_.find_id(one.credential.id) : nullptr;
      if (entry == nullptr || out_.ledger.find_id(entry->id) == nullptr) continue;
      if (is_revoked_at_node(*entry)) revoked.push_back(entry->name);
      const auto seen = seen_.find({entry->id, entry->identity});
      if (seen == seen_.end() || seen->second.serial <= entry->serial) continue;
      if (seen->second.roles != entry->roles || seen->second.zone != entry->zone) changed.push_back(entry->name);
    }
    const std::size_t all = kSuccessionMembersMax;
    if (!revoked.empty()) {
      out_.warnings.push_back("these members stay, although " + node_.place + " holds revocations that the ledger " +
                              "lacks: " + some_of(revoked, all) + "; add --drop NAME for each that you have revoked");
    }
    if (!changed.empty()) {
      out_.warnings.push_back("these members get the ledger's zone and roles, although " + node_.place +
                              " holds other ones: " + some_of(changed, all));
    }
  }

  void warn_of_returning_roles() {
    std::set<std::string> names;
    for (const ByteVector& record : node_.evidence.renewals) {
      if (!is_signed_record(record)) continue;
      const auto verified = verify_credential(node_.authorities, content_of(record), signature_of(record));
      if (!verified) continue;
      const Credential& renewal = verified.value().credential;
      const LedgerEntry* const entry = known_.find_id(renewal.id);
      if (entry == nullptr || renewal.serial < entry->serial || out_.ledger.find_id(entry->id) == nullptr) continue;
      const auto is_kept = [&renewal](const std::string& role) { return renewal.has_role(role); };
      if (!std::ranges::all_of(entry->roles, is_kept)) names.insert(entry->name);
    }
    if (names.empty()) return;
    out_.warnings.push_back(
        "these members get roles back that a renewal at " + node_.place + " has removed: " +
        some_of({names.begin(), names.end()}, names.size()) + "; if that was your decision, repeat it with " +
        "`quorumor authority renew NAME --remove-role ROLE --authority DIR --out FILE`, and propose again");
  }

  const NodeReport& node_;
  const TermWishes& wishes_;
  WallTime now_;
  Ledger known_;
  std::map<std::pair<NodeId, PublicKey>, Credential> seen_;
  std::map<NodeId, Serial> revoked_at_node_;
  std::vector<Candidate> candidates_;
  std::set<std::string> taken_;
  MemberChoice out_;
};

}  // namespace

Fallible<MemberChoice> choose_members(const NodeReport& node, const Ledger* former, const TermWishes& wishes,
                                      WallTime now, Rng& rng) {
  return MemberChooser(node, former, wishes, now).run(rng);
}

}  // namespace quorumor
