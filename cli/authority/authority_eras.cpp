// `authority start-views`: signs the first view of a new era.
#include "base/duration_text.h"
#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/authority/node_source.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/path_option.h"
#include "cli/common/value_options.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"
#include "services/keys/cluster_options.h"
#include "services/keys/keymaster/keys_json.h"
#include "services/views/operations.h"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>

namespace quorumor {
namespace {

struct EraOptions {
  CarriedOut out;
  std::string authority, passphrase_file, from, beta;
  std::vector<std::string> members;
  std::uint32_t era = 0;
  Duration lease{};  // zero: not given
  bool json = false, voters = false, no_voters = false;
};

// The ids of the members that the agent holds for alive. Those of its view keep their order, so a live leader stays.
std::vector<std::string> live_members_by_rank(api::Members members, const api::WholeView& view) {
  std::erase_if(members,
                [](const api::Member& m) { return m.state != "alive" || m.failed || m.lapsed || m.superseded; });
  std::map<std::string, std::uint64_t> ranks;
  for (const api::ViewEntry& member : view.members) ranks[member.id] = member.rank;
  const auto order = [&ranks](const api::Member& m) {
    const auto held = ranks.find(m.id);
    return std::tuple(held == ranks.end() ? std::numeric_limits<std::uint64_t>::max() : held->second, m.name);
  };
  std::ranges::sort(members, {}, order);
  return api::list_of(members, [](const api::Member& m) { return m.id; });
}

// Takes the era, beta and, unless they are named, the members from a running agent.
Fallible<void> complete_from_agent(const AuthorityDirectory& authority, const std::string& from, EraRequest& request) {
  BOOST_OUTCOME_TRY(const NodeSource source, read_source(from));
  const auto agent = source.agent();
  if (!agent || !agent->status.joined) {
    return fail(source.place +
                " is not of an agent that runs and has joined; export from one, or leave --from out and " +
                "name the members of the first view");
  }
  const auto& status = agent->status;
  if (status.cluster != to_hex(authority.cluster()))
    return fail("the agent of " + source.place + " is in another cluster");
  BOOST_OUTCOME_TRY(auto evidence, evidence_of(authority.cluster(), source));
  BOOST_OUTCOME_TRYV(learn_from(authority, from, std::move(evidence), {.is_quiet = true}));
  api::WholeView view;
  const boost::json::value* const section = status.source.if_contains(api::kViewsSection);
  if (section != nullptr && api::from_json<api::AgreedViews>(*section).view) {
    if (!agent->view) return fail("the agent of " + source.place + " has not told its view; export again");
    view = *agent->view;
    if (view.lease_ms > 0) request.lease = std::chrono::milliseconds{view.lease_ms};
  } else {
    const auto& epochs = agent->keys.epochs;
    const auto newest = std::ranges::find(epochs, "newest", &api::KeyEpoch::state);
    view.beta = newest == epochs.end() ? beta_text(request.beta_ppm) : newest->beta;
    if (status.protocol && std::ranges::count(status.protocol->features, "voters") != 0) view.voting = "named";
  }
  BOOST_OUTCOME_TRY(request.beta_ppm, parse_beta(view.beta, "the agent's beta"));
  if (view.voting == "named") request.voting = Voting::named;
  // A node that lies about its era could use up all eras, so only the operator can confirm an unsigned one.
  BOOST_OUTCOME_TRY(const std::uint32_t last, authority.last_era());
  if (view.era > std::max(last, first_era_of(authority.term().number)) && view.era >= request.era_least) {
    return fail(source.place + " is in era " + std::to_string(view.era) +
                ", but lacks the signed order that began it; " + "export from another node, or confirm it with --era " +
                std::to_string(std::uint64_t{view.era} + 1));
  }
  if (request.members.empty()) request.members = live_members_by_rank(agent->members, view);
  return success();
}

int print_era_order(const EraOptions& o, const AgreedView& view) {
  std::vector<ViewMember> members = view.members;
  std::ranges::sort(members, {}, &ViewMember::rank);
  const api::Texts names = api::list_of(members, [](const ViewMember& m) { return m.name; });
  boost::json::object out;
  out["view"] = to_string(view.number);
  out["token"] = view.number.token();
  out["beta"] = beta_text(view.beta_ppm);
  out["lease_ms"] = view.lease.count();
  out["members"] = to_array(names);
  out["order"] = o.out.place;
  std::erase_if(members, [&view](const ViewMember& m) { return !m.may_vote(view.voting); });
  const api::Texts voters = api::list_of(members, [](const ViewMember& m) { return m.name; });
  const bool is_named = view.voting == Voting::named;
  if (is_named) out["named_voters"] = to_array(voters);
  const std::string said = "View " + to_string(view.number) + ", beta " + beta_text(view.beta_ppm) +
                           (view.lease != kLeaseDefault ? ", lease " + to_text(Duration{view.lease}) : "") +
                           ", leader " + names.front() + ", members: " + comma_list(names) +
                           (is_named ? ".\nNamed voters: " + comma_list(voters) : ".\nAll members vote") + ".\nWrote " +
                           (o.out.is_standard() ? "the order" : o.out.place) +
                           " (no secret); pass it to any running node:\n  quorumor apply " + file_word(o.out.place) +
                           " --dir NODEDIR\n";
  return print_answer_beside(o.out, o.json, said, out);
}

Fallible<int> sign_era(const EraOptions& o) {
  if (o.members.empty() && o.from.empty()) return misuse("name the members of the first view, or give --from EXPORT");
  if (o.era > kEraMax) return misuse("--era takes at most " + std::to_string(kEraMax));
  BOOST_OUTCOME_TRYV(check_order_place(o.out.place));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  EraRequest request{o.members, ClusterParameters{}.beta_ppm, o.era};
  if (!o.from.empty()) {
    BOOST_OUTCOME_TRYV(complete_from_agent(authority, o.from, request));
  }
  if (o.voters || o.no_voters) request.voting = o.voters ? Voting::named : Voting::everybody;
  if (o.lease != Duration{}) request.lease = std::chrono::ceil<std::chrono::milliseconds>(o.lease);
  if (!o.beta.empty()) {
    BOOST_OUTCOME_TRY(request.beta_ppm, parse_beta(o.beta));
  }
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  const auto hand_over = [&o](const EraOrder& order) { return stage_carried(o.out, "ORDER", encode_era_order(order)); };
  SystemRng rng;
  BOOST_OUTCOME_TRY(const auto order, authority.start_views(request, key, wall_now(), rng, hand_over));
  if (o.from.empty() && !o.voters && !o.no_voters) {
    warn(
        "with this order all members vote, even if the cluster has named voters; to keep those, run this command "
        "again with --voters");
  }
  // The agent's beta may be a stolen keymaster's choice, and no later rotation changes the beta of an era.
  if (const std::uint32_t usual = ClusterParameters{}.beta_ppm; o.beta.empty() && request.beta_ppm < usual) {
    warn("this order copies beta " + beta_text(request.beta_ppm) + " from --from, so the views tolerate fewer liars " +
         "than by default; unless you chose that, run this command again with --beta " + beta_text(usual));
  }
  // A backup and a standby lack the last era, so they begin again with the term's second.
  const std::uint32_t era = order.first.view->number.era;
  if (o.from.empty() && o.era == 0 && era == first_era_of(authority.term().number) + 1) {
    warn("this order begins era " + std::to_string(era) + "; if this authority is restored or a standby, the cluster " +
         "may have used that era, so delete the order and run this command again with --from EXPORT");
  }
  return print_era_order(o, *order.first.view);
}

}  // namespace

void add_authority_eras(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("start-views", "Sign an order that starts or restarts agreed views in a new era");
  const auto o = std::make_shared<EraOptions>();
  c->add_option("NAME", o->members, "The members of the first view, the leader first; others are added as usual")
      ->transform(typed_member);
  add_authority_path(c, o->authority);
  add_carried_out(c, o->out, "Where to write the signed order")->required();
  add_from(c, o->from, "for a running node's era, its beta, who votes and, without NAME, its live members");
  c->add_option("--beta", o->beta, "The share of members that may lie (that of --from, otherwise 0.1)");
  add_duration(c, "--lease", o->lease, "The length of the leader's lease (that of --from, otherwise 5s)", kLeaseMin,
               kLeaseMax);
  auto* const voters =
      c->add_flag("--voters", o->voters,
                  "Only members with the role voter vote. Without --from, give it to keep named voters");
  c->add_flag("--no-voters", o->no_voters,
              "All members vote, even if --from has named voters (the default without --from)")
      ->excludes(voters);
  c->add_option("--era", o->era, "The least era to use; a standby or a restored authority needs it without --from")
      ->check(whole_number());
  add_key_passphrase(c, o->passphrase_file);
  c->footer(
      "Without --from or --voters, all members vote in the new era, even if the cluster has named voters now.\n"
      "Members that are cut off continue the old era until the order reaches them.\n"
      "Example:\n  quorumor authority start-views --from cluster.export --authority ~/authority --out views.order");
  run_with(c, o, chosen, sign_era);
}

}  // namespace quorumor
