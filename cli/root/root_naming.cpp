// `quorumor authority root` signs the order that names the root, and `quorumor apply` gives it to an agent.
#include "cli/authority/authority_commands.h"
#include "cli/client/agent_term.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "cli/root/root_commands.h"
#include "services/succession/operations.h"
#include "services/views/view_objects.h"

#include <algorithm>
#include <thread>

namespace quorumor {
namespace {

constexpr std::chrono::milliseconds kRootLookPause{200};

struct RootNamingOptions {
  CarriedOut out;
  std::string authority, dir, passphrase_file;
  std::vector<std::string> keys;
  std::size_t threshold = 0;
  Duration timeout = 5s;
  bool json = false;
};

std::string root_line(const Root& root) {
  return "The root is " + root.to_string() + " keys, with the fingerprint " + to_hex(root.fingerprint()) + ".\n";
}

// The agent itself refuses a second root.
Fallible<void> hand_in_root(const std::string& dir, const RootOrder& order, const std::string& signer) {
  BOOST_OUTCOME_TRY(const auto status, ask_status(dir));
  if (status.cluster != to_hex(order.authorities.cluster())) {
    return fail(signer + " belongs to another cluster ('" + order.label + "') than the agent in " + dir +
                "; use a node of that cluster");
  }
  BOOST_OUTCOME_TRYV(exit_if_joined(dir, status));
  BOOST_OUTCOME_TRYV(check_agent_term(dir, status, order.authorities.term(), signer));
  const boost::json::value* const views = status.source.if_contains(api::kViewsSection);
  if (views != nullptr && order.authorities.term().number == 1) {
    const std::uint64_t token = api::from_json<api::AgreedViews>(*views).token.value_or(0);
    BOOST_OUTCOME_TRYV(check_era_allows_root(static_cast<std::uint32_t>(token >> 32)));
  }
  const auto in_hex = [](const ByteVector& record) { return to_hex(record); };
  BOOST_OUTCOME_TRYV(call_agent(dir, NameRoot{api::list_of(order.authorities.chain(), in_hex)}));
  return success();
}

std::string counted_names(const api::Texts& names, std::size_t count) {
  return printable(comma_list(names)) + (count > names.size() ? " and " + text(count - names.size()) + " more" : "");
}

Fallible<int> report_root_spread(const RootNamingOptions& o, const Root& root) {
  const auto until = std::chrono::steady_clock::now() + o.timeout;
  BOOST_OUTCOME_TRY(auto term, call_agent(o.dir, GetTerm{}));
  while (term.lacking_root_count > 0 && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(kRootLookPause);
    BOOST_OUTCOME_TRY(term, call_agent(o.dir, GetTerm{}));
  }
  BOOST_OUTCOME_TRY(const auto members, ask_members(o.dir));
  api::Texts left;  // the agent does not report on these
  for (const api::Member& member : members) {
    if (member.state == "left" && !member.superseded && term.number == 1) left.push_back(member.name);
  }
  std::string said = root_line(root);
  if (term.lacking_root_count > 0) {
    said += "These members do not have it yet: " + counted_names(term.lacking_root, term.lacking_root_count) + "\n";
  }
  if (!left.empty()) said += "These members have left, and may lack it: " + printable(some_of(left)) + "\n";
  if (term.lacking_root_count > 0 || !left.empty()) {
    said += "Each gets it when it is back, and is not protected until then. Repeat this command to check.\n";
  } else if (term.other_root_count == 0) {
    said += "Every member has it.\n";
  }
  const int code = print_answer(o.json, said,
                                {{"root", to_hex(root.fingerprint())},
                                 {"lacking", to_array(term.lacking_root)},
                                 {"lacking_count", term.lacking_root_count},
                                 {"left", to_array(left)},
                                 {"other_root", to_array(term.other_root)}});
  if (term.other_root_count == 0) return code;
  return fail("another root is obeyed by " + counted_names(term.other_root, term.other_root_count) +
              ", so the authority's key may have leaked; set root = \"" + to_hex(root.fingerprint()) +
              "\" in their configuration");
}

Fallible<int> sign_root_order(const RootNamingOptions& o) {
  if (o.dir.empty() == o.out.place.empty()) return misuse("give either --dir NODEDIR of a running node, or --out FILE");
  BOOST_OUTCOME_TRY(const Root root, read_root(o.keys, o.threshold, "--threshold"));
  if (o.dir.empty()) {
    BOOST_OUTCOME_TRYV(check_order_place(o.out.place));
  }
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  const auto hand_over = [&o](const RootOrder& order) -> Fallible<Finish> {
    if (o.dir.empty()) return stage_carried(o.out, "ORDER", encode_root_order(order));
    return Finish([&o, &order] { return hand_in_root(o.dir, order, o.authority); });
  };
  BOOST_OUTCOME_TRYV(authority.name_root(root, key, hand_over));
  if (!o.dir.empty()) return report_root_spread(o, root);
  return print_answer_beside(o.out, o.json,
                             root_line(root) + "Wrote " + (o.out.is_standard() ? "the order" : o.out.place) +
                                 " (no secret); pass it to any running node:\n  quorumor apply " +
                                 file_word(o.out.place) + " --dir NODEDIR\n",
                             {{"root", to_hex(root.fingerprint())}, {"order", o.out.place}});
}

}  // namespace

Fallible<int> apply_root_order(const OrderOptions& o) {
  RootNamingOptions own;
  own.dir = o.dir;
  own.json = o.json;
  if (o.timeout != Duration{}) own.timeout = o.timeout;
  const RootOrder order = decode_root_order(o.content).value();
  BOOST_OUTCOME_TRYV(hand_in_root(o.dir, order, input_name(o.file)));
  return report_root_spread(own, order.authorities.term().root);
}

void add_authority_root(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("root", "Name the root: offline keys that can replace this authority");
  const auto o = std::make_shared<RootNamingOptions>();
  c->add_option("KEY", o->keys, "The root's 1 to 7 public keys, or their files")->required();
  c->add_option("--threshold", o->threshold, "How many of them must sign")->required();
  add_authority_path(c, o->authority);
  add_path(c, "--dir", o->dir, "A running node's directory on this machine, to publish the order at once");
  add_carried_out(c, o->out, "Without --dir: where to write the signed order");
  add_duration(c, "--timeout", o->timeout, "How long to wait until all members have the root (5s)", 1ms, 24h);
  add_key_passphrase(c, o->passphrase_file);
  c->footer(
      "Only the root itself can name another root later.\n"
      "Example:\n  quorumor authority root --threshold 2 alice.pub bob.pub carol.pub --authority ~/authority --dir "
      "/var/lib/quorumor");
  run_with(c, o, chosen, sign_root_order);
}

}  // namespace quorumor
