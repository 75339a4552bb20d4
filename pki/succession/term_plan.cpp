#include "pki/succession/term_plan.h"

#include "base/beta_text.h"
#include "base/text.h"
#include "pki/admission.h"
#include "pki/files/file_kind.h"
#include "pki/invitations/invitations.h"
#include "pki/succession/root_order.h"
#include "services/succession/order/planned_order.h"
#include "services/succession/order/root_change.h"
#include "services/views/chain/view_order.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorumor {
namespace {

// The first view decides whether a term has views, and who votes.
constexpr Features kViewFeatures = kViews | kVoters;

// Each option begins with a space.
std::string feature_options(Features features) {
  std::string out;
  for (const std::string& name : feature_names(features)) out += " --feature " + name;
  return out;
}

class TermPlanner {
 public:
  TermPlanner(const NodeReport& node, const FormerAuthority* former, const TermWishes& wishes)
      : node_(node), former_(former), wishes_(wishes) {}

  Fallible<TermPlan> run(WallTime now, Rng& rng) {
    if (now < WallTime{} || now > kRecordTimeMax) return fail("the clock is outside 1970 to 2200; set the clock");
    BOOST_OUTCOME_TRYV(check_former());
    BOOST_OUTCOME_TRY(auto before, term().number == 1 ? first_head() : later_head());
    if (term().number == kTermsMax) {
      return fail("this cluster has used all " + std::to_string(kTermsMax) + " terms; move the nodes to a new cluster");
    }
    const Root next_root = wishes_.new_root.value_or(before.newest().root);
    const std::uint32_t number = next_term_number(before, next_root);
    if (number > kTermsMax) return fail("a new root takes two terms, and only one is left; leave --new-root out");
    BOOST_OUTCOME_TRY(auto members,
                      choose_members(node_, former_ != nullptr ? &former_->ledger : nullptr, wishes_, now, rng));
    if (members.ledger.entries().size() > kSuccessionMembersMax) {
      return fail("an order lists at most " + std::to_string(kSuccessionMembersMax) +
                  " members; leave retired ones out with --drop NAME");
    }
    warnings_.insert(warnings_.end(), members.warnings.begin(), members.warnings.end());
    BOOST_OUTCOME_TRY(ViewPtr view, plan_view(members.ledger, first_era_of(number), rng));
    SuccessionOrder order{.is_planned = wishes_.is_planned, .at = wall_from_seconds(unix_seconds(now))};
    BOOST_OUTCOME_TRY(order.term.features, plan_features());
    if (view) order.term.features |= kViews;
    BOOST_OUTCOME_TRY(order.parameters, plan_parameters(before));
    order.parameters.features = order.term.features;
    order.term.root = next_root;
    if (order.term.root != before.newest().root) {
      warnings_.push_back("both roots must sign this order; then change the setting root to \"" +
                          to_hex(order.term.root.fingerprint()) + "\" wherever it is set");
    }
    warn_of_losses();
    warn_of_expired(members.left_out, now);
    if (view && node_.view) warn_of_view_settings(*node_.view, *view);
    std::vector<PublicKey> keys = authority_keys(before);
    for (const PublicKey& key : order.term.root.keys) {
      if (std::ranges::count(keys, key) == 0) continue;
      return fail("the root key " + to_hex(key) + " has been an authority's key; give --new-root other keys");
    }
    for (const Root* const root : {&before.newest().root, &std::as_const(order).term.root}) {
      keys.insert(keys.end(), root->keys.begin(), root->keys.end());
    }
    return TermPlan{std::move(before), std::move(order), std::move(members),
                    std::move(view),   std::move(keys),  std::move(warnings_)};
  }

 private:
  const Term& term() const noexcept { return node_.authorities.term(); }

  void warn_of_losses() {
    const bool has_standby = (former_ != nullptr && !former_->authorities.endorsed().empty()) ||
                             (wishes_.is_planned && !node_.authorities.endorsed().empty());
    if (has_standby) {
      warnings_.emplace_back("the new term drops all standby authorities; see `quorumor authority endorse --help`");
    }
    if (former_ != nullptr && !former_->ledger.invitations().empty()) {
      warnings_.emplace_back("the new term drops all invitations; see `quorumor authority invite --help`");
    }
  }

  void warn_of_expired(const std::vector<LeftOutMember>& left_out, WallTime now) {
    std::vector<std::string> names;
    for (const LeftOutMember& one : left_out) {
      if (one.can_be_kept && one.credential.not_after <= now) names.push_back(one.credential.name);
    }
    if (names.empty()) return;
    warnings_.push_back("the order leaves out these members, whose credentials have expired: " + some_of(names) +
                        "; before anybody signs, propose again with --keep NAME=KEY for each that is to stay");
  }

  void warn_of_view_settings(const AgreedView& held, const AgreedView& first) {
    if (held.voting == Voting::named && first.voting != Voting::named) {
      warnings_.emplace_back("all members vote in the new term; add --voters to keep named voters");
    }
    if (held.lease != first.lease || held.beta_ppm != first.beta_ppm) {
      warnings_.emplace_back(
          "the first view has the default lease and beta; to get others, start the views again afterwards");
    }
  }

  // Any keymaster can choose the parameters that a planned order copies.
  void warn_of_weak_defense(const ClusterParameters& held) {
    const ClusterParameters usual;
    std::string options;
    if (!held.defense) options += " --defense on";
    if (held.beta_ppm < usual.beta_ppm) options += " --beta " + beta_text(usual.beta_ppm);
    if (held.epsilon_exponent < usual.epsilon_exponent)
      options += " --epsilon 1e-" + std::to_string(usual.epsilon_exponent);
    if (options.empty()) return;
    warnings_.push_back("the order copies a weaker defense than the default from " + node_.place +
                        "; unless you chose that, run `quorumor keys rotate --dir KEYMASTERDIR" + options +
                        "` on a keymaster, and propose again from a new export");
  }

  Fallible<void> check_former() const {
    if (former_ == nullptr) return success();
    if (former_->authorities.cluster() != node_.authorities.cluster()) {
      return fail(former_->place + " is not the authority of the cluster of " + node_.place +
                  "; give --authority the right directory");
    }
    auto same = check_same_term(former_->authorities.term(), former_->place, term(), node_.place);
    if (same || wishes_.is_planned) return same;
    return fail(same.error().message + "; if the thief has begun that node's term, give --from another node");
  }

  // The operator's root goes first, then the authority's, and the node's only if there is no thief.
  Fallible<SuccessionHead> first_head() {
    SuccessionHead head{.label = node_.label, .first = {.authority = node_.authorities.root()}};
    const Authorities* const named =
        former_ != nullptr && !former_->authorities.term().root.empty() ? &former_->authorities : &node_.authorities;
    const Root& named_root = named->term().root;
    if (!wishes_.root && named_root.empty()) {
      return fail(node_.place + " has learnt no root; name one first with `quorumor authority root --threshold 2 KEY " +
                  "KEY KEY --authority DIR --out FILE`, or give --root KEY for each key of the root that the nodes " +
                  "have as a setting");
    }
    if (!wishes_.root && named == &node_.authorities && !wishes_.is_planned) {
      return fail("the thief may have named the root of " + node_.place +
                  "; give --root KEY for each key of your root, and its --threshold");
    }
    head.first.root = wishes_.root.value_or(named_root);
    if (named_root == head.first.root) head.first_signature = signature_of(named->term_record());
    if (term().root != head.first.root) {
      warnings_.push_back(node_.place + (term().root.empty() ? " has learnt no root" : " has learnt another root") +
                          "; a node that refuses the order needs root = \"" + to_hex(head.first.root.fingerprint()) +
                          "\" in its configuration");
    }
    if (node_.succession && node_.succession->head().first.root == head.first.root) return has_pending_order();
    return head;
  }

  Failure has_pending_order() const {
    return fail(node_.place + " holds the order for term " + std::to_string(node_.succession->term().number) +
                ", and has not entered it; start its agent first, or give --from another node");
  }

  // Each order names the one before. So a trusted authority or root vouches for all orders up to its own.
  Fallible<SuccessionHead> later_head() const {
    if (node_.succession && node_.succession->term().number > term().number) return has_pending_order();
    if (!node_.succession || node_.succession->term() != term()) {
      return fail(node_.place + " lacks the order that began its term; give --from an older member");
    }
    const SuccessionHead& head = node_.succession->head();
    Authorities trusted = former_ != nullptr ? former_->authorities : node_.authorities;
    if (wishes_.root) {
      trusted = Authorities(node_.authorities.root(), node_.authorities.cluster());
      trusted.pin_root(wishes_.root->fingerprint());
    } else if (former_ == nullptr && !wishes_.is_planned) {
      return fail("the thief may have begun the term of " + node_.place +
                  "; give --root KEY for each key of the root that signed your latest order, and its --threshold");
    }
    const HeadVerdict verdict = judge_succession(head, trusted, false);
    if (verdict == HeadVerdict::present || verdict == HeadVerdict::next) return head;
    return fail("your root has not signed the orders in " + node_.place +
                "; give --from another node, or --root the keys that signed your latest order");
  }

  std::vector<PublicKey> authority_keys(const SuccessionHead& before) const {
    std::vector<PublicKey> out;
    for (std::uint32_t number = 1; number <= term().number; ++number) out.push_back(before.term(number).authority);
    // The thief can endorse any key, so the node's standbys could bar an honest one.
    if (wishes_.is_planned) std::ranges::copy(node_.authorities.endorsed(), std::back_inserter(out));
    if (former_ != nullptr) std::ranges::copy(former_->authorities.endorsed(), std::back_inserter(out));
    return out;
  }

  // After a leak neither default is safe: the thief may have switched a feature on, and post-quantum must not vanish.
  Fallible<Features> plan_features() {
    if (const Features unknown = node_.features & ~kSupportedFeatures; unknown != 0) {
      warnings_.push_back("the order drops features that this release lacks: " + comma_list(feature_names(unknown)));
    }
    const Features held = node_.features & kSupportedFeatures & ~kViewFeatures;
    const Features doubtful = held & ~kBaseFeatures & ~term().features;
    if (!wishes_.features && !wishes_.is_planned && doubtful != 0) {
      return fail("the thief may have switched on " + comma_list(feature_names(doubtful)) +
                  "; give --feature NAME for each feature that you want, or only --feature protocol-3" +
                  feature_options(held & ~kBaseFeatures & ~doubtful));
    }
    const Features chosen = (wishes_.features.value_or(held) & ~kViewFeatures) | kBaseFeatures;
    if (const Features lost = held & ~chosen; lost != 0) {
      warnings_.push_back("the order switches off " + comma_list(feature_names(lost)) +
                          "; if that is not intended, add" + feature_options(lost));
    }
    return chosen;
  }

  Fallible<ClusterParameters> plan_parameters(const SuccessionHead& before) {
    if (!node_.parameters && before.orders.empty()) {
      return fail(node_.place + " has not been in its cluster; give --from an export of a member");
    }
    const ClusterParameters& held = node_.parameters ? *node_.parameters : before.orders.back().parameters;
    if (wishes_.is_planned) {
      warn_of_weak_defense(held);
      return held;
    }
    ClusterParameters out;
    out.interval_floor_s = (before.orders.empty() ? held : before.orders.back().parameters).interval_floor_s;
    out.min_interval_s = std::max(out.min_interval_s, out.interval_floor_s);
    ClusterParameters former = held;
    former.features = out.features;
    if (former != out) {
      warnings_.emplace_back(
          "the order resets the epoch parameters, because the thief may have chosen them; to set yours again, see "
          "`quorumor keys rotate --help`");
    }
    return out;
  }

  Fallible<std::vector<ViewMember>> named_view_members(const Ledger& staying) const {
    std::vector<ViewMember> out;
    for (const std::string& word : wishes_.first_view) {
      const auto id = array_from_hex<sizeof(NodeId)>(word);
      const LedgerEntry* const entry = id ? staying.find_id(*id) : staying.find_name(word);
      if (entry == nullptr) return fail("--first-view " + word + " is not among the members that stay");
      if (std::ranges::count(out, entry->id, &ViewMember::id) == 0) out.push_back(ViewMember::of(*entry));
    }
    return out;
  }

  // A node that is cut off may hold an outdated view. A stopped node does not know who answers.
  Fallible<void> check_view_quorum(const AgreedView& view) const {
    std::set<NodeId> answering;
    for (const auto& [id, presence] : node_.evidence.presence) {
      if (presence.answers) answering.insert(id);
    }
    const std::size_t missing = voters_missing_for_quorum(view, answering).size();
    if (!node_.evidence.is_running || missing == 0) return success();
    const std::size_t reached = view.voters.size() - missing;
    return fail(node_.place + " reaches " + std::to_string(reached) + " of the " + std::to_string(view.quorum()) +
                " voters that a view needs; start more of them, or give --from a node that reaches them");
  }

  Fallible<ViewPtr> plan_view(const Ledger& staying, std::uint32_t era, Rng& rng) {
    if (node_.view && node_.view->number.era >= era) {
      warnings_.push_back(node_.place + " is in era " + std::to_string(node_.view->number.era) +
                          ", so the new term's fencing tokens start lower; reset the services that check them");
    }
    const bool has_views = node_.view || has_all(node_.features, kViews);
    const AgreedView* const kept = wishes_.is_planned ? node_.view.get() : nullptr;
    BOOST_OUTCOME_TRY(auto members, named_view_members(staying));
    if (members.empty() && has_views && !wishes_.is_planned) {
      warnings_.emplace_back(
          "the term starts without views, because the thief may have chosen the present one; name running members with "
          "--first-view, or start the views afterwards");
    }
    if (members.empty() && !(has_views && wishes_.is_planned)) return ViewPtr();
    if (members.empty() && kept != nullptr) {
      BOOST_OUTCOME_TRYV(check_view_quorum(*kept));
      if (ViewPtr view = continued_view(*kept, era, [&](const NodeId& id) { return staying.find_id(id); })) return view;
    }
    const Voting kept_voting = kept != nullptr ? kept->voting : Voting::everybody;
    Digest seed{};
    rng.fill(seed);
    ViewPtr view = first_view(era, kept != nullptr ? kept->beta_ppm : ClusterParameters{}.beta_ppm, seed,
                              std::move(members), wishes_.has_named_voters ? Voting::named : kept_voting,
                              kept != nullptr ? kept->lease : kLeaseDefault);
    if (view) return view;
    return fail(
        "the first view would have no voter; name running voters with --first-view, or give --from another node");
  }

  const NodeReport& node_;
  const FormerAuthority* former_;
  const TermWishes& wishes_;
  std::vector<std::string> warnings_;
};

// A signer checks the list of members, so the view must say nothing else of them.
bool has_plain_first_view(const Succession& succession) {
  if (succession.first_view().empty()) return true;
  const auto order = decode_view_order(succession.first_view());
  if (!order || order->view->number.era != first_era_of(succession.term().number)) return false;
  const auto as_listed = [&succession](const NodeId& id, const PublicKey& key) -> std::optional<ViewMember> {
    const Succession::Listed* const listed = succession.find(id, key);
    if (listed == nullptr) return std::nullopt;
    return ViewMember::of(decode_credential(content_of(listed->record)).value());
  };
  const auto is_plain = [&](const ViewMember& member) {
    const auto listed = as_listed(member.id, member.identity);
    return listed && member.is_same(*listed);
  };
  const auto may_vote = [&](const ViewVoter& voter) {
    const auto listed = as_listed(voter.id, voter.identity);
    return listed && listed->may_vote(order->view->voting);
  };
  return std::ranges::all_of(order->view->members, is_plain) && std::ranges::all_of(order->view->retained, may_vote);
}

}  // namespace

Fallible<TermPlan> plan_term(const NodeReport& node, const FormerAuthority* former, const TermWishes& wishes,
                             WallTime now, Rng& rng) {
  return TermPlanner(node, former, wishes).run(now, rng);
}

Fallible<SuccessionPtr> sign_term_plan(const TermPlan& plan, const SigningKey& key) {
  if (std::ranges::count(plan.former_keys, key.public_key()) != 0) {
    return fail("that key has been an authority or a root key of this cluster; name another token or object");
  }
  const ClusterId cluster = plan.before.cluster();
  std::vector<ByteVector> credentials;
  credentials.reserve(plan.members.ledger.entries().size());
  for (const LedgerEntry& entry : plan.members.ledger.entries()) {
    const SignedCredential issued = issue_credential(key, cluster, credential_of(entry));
    credentials.push_back(join_record(issued.content, issued.signature));
  }
  const ByteVector view = plan.view ? encode_view_order(sign_view_order(key, cluster, plan.view)) : ByteVector();
  SuccessionPtr out =
      propose_succession(key, with_interim_order(plan.before, plan.order), plan.order, view, std::move(credentials));
  if (!out) return fail("the order would be too large; leave retired members out with --drop NAME");
  return out;
}

Fallible<SuccessionPtr> open_succession(Bytes bytes, const std::string& file) {
  SuccessionPtr out = Succession::decode(bytes);
  if (!out && decode_root_order(bytes)) {
    return fail(file + " names a root; publish it with `quorumor apply FILE`");
  }
  if (const auto mistake = wrong_kind(file, bytes, FileKind::succession)) return *mistake;
  if (!out) return fail(file + " is damaged, or is not an order from `quorumor root propose`");
  const auto lacking = first_unsigned_order(out->head());
  const bool hides_order = lacking && *lacking < first_proposed_order(out->head());
  if (hides_order || !out->head().is_sound() || !out->check_members() || !has_plain_first_view(*out)) {
    return fail(file + " is forged, or contradicts itself; do not use it, and have it proposed again");
  }
  return out;
}

}  // namespace quorumor
