#include "cli/authority/authority_commands.h"
#include "cli/authority/revoked_members.h"
#include "cli/client/agent_term.h"
#include "cli/client/asking.h"
#include "cli/client/closures.h"
#include "cli/client/voters.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/number_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/value_options.h"
#include "cli/keys/rotation.h"
#include "cli/node/node_commands.h"
#include "pki/authority_directory.h"
#include "pki/member_names.h"
#include "pki/times.h"
#include "services/keys/keymaster/operations.h"
#include "services/operations/request_text.h"
#include "services/revocation/operations.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <thread>

namespace quorumor {
namespace {

namespace json = boost::json;

struct KeyOptions {
  std::string dir, chain, suite, beta, epsilon, defense, path_attacker, interval, authority, member, reason,
      passphrase_file;
  std::string timeout = "60s";
  std::uint64_t epoch = 0;
  Closing closing;
  bool keep = false;
  bool force = false;
  bool watch = false;
  bool json = false;
};

RotateKeys rotate_request(const KeyOptions& o) {
  RotateKeys body;
  if (!o.suite.empty()) body.suite = o.suite;
  if (!o.beta.empty()) body.beta = o.beta;
  if (!o.epsilon.empty()) body.epsilon = o.epsilon;
  if (!o.interval.empty()) body.epoch_interval_min = o.interval;
  if (!o.defense.empty()) body.defense = o.defense == "on";
  if (!o.path_attacker.empty()) body.path_attacker = o.path_attacker == "on";
  return body;
}

RotationOrder order_of(const KeyOptions& o) {
  RotationOrder out;
  out.dir = o.dir;
  out.request = rotate_request(o);
  out.keep = o.keep;
  out.quiet = o.json;
  out.timeout = parse_duration(o.timeout).value_or(out.timeout);
  return out;
}

std::string rotated_text(const RotationResult& done, bool kept) {
  char seconds[32];
  std::snprintf(seconds, sizeof seconds, "%.1f", done.seconds);
  std::string notes;
  for (const std::string& line : done.notes.value_or(api::Texts{})) notes += line + "\n";
  return "Epoch " + text(done.epoch) + ": every alive member (" + text(done.alive) + ") held it after " + seconds +
         " s; " +
         (kept ? complete_suggestions("the older epochs are kept: `quorumor keys retire " +
                                      text(done.epoch.value() - 1) + "` retires them.\n")
               : "epochs up to " + text(done.retired_through) + " retire by themselves now.\n") +
         notes;
}

// What the agent would refuse only once the minimum interval is over; after an eviction, with the member revoked and no
// new key.
Fallible<void> check_options(const KeyOptions& o, const api::Keys& keys) {
  RotateKeys wanted = rotate_request(o);
  BOOST_OUTCOME_TRYV(wanted.validate());
  if (!wanted.options.min_interval_s) return success();
  for (const api::KeyEpoch& epoch : keys.epochs) {
    if (epoch.state != "newest") continue;
    const std::chrono::milliseconds now{epoch.epoch_interval_min_ms};
    const std::chrono::seconds next{*wanted.options.min_interval_s};
    if (next <= 2 * now && now <= 2 * next) continue;
    return misuse("--epoch-interval-min " + o.interval + " is too far from the current " + to_text(Duration(now)) +
                  "; a rotation may at most double or halve it");
  }
  return success();
}

Fallible<int> rotate(const KeyOptions& o) {
  BOOST_OUTCOME_TRY(const auto keys, ask_keys(o.dir));
  BOOST_OUTCOME_TRYV(check_options(o, keys));
  BOOST_OUTCOME_TRY(const auto done, run_rotation(order_of(o)));
  return print_answer(o.json, rotated_text(done, o.keep), api::to_object(done));
}

Fallible<int> list_keys(const KeyOptions& o) {
  BOOST_OUTCOME_TRY(const auto keys, ask_keys(o.dir));
  return print_answer(o.json, keys_text(keys), keys.source);
}

// Until Ctrl-C, or until the agent ends.
Fallible<int> watch_keys(const KeyOptions& o) {
  LiveText live;
  for (;; std::this_thread::sleep_for(std::chrono::seconds{1})) {
    BOOST_OUTCOME_TRY(const auto keys, ask_keys(o.dir));
    if (!o.json) {
      live.show(keys_text(keys), keys_text(keys));
    } else if (print_answer(true, "", keys.source) != 0) {
      return 1;
    }
  }
}

Fallible<int> key_status(const KeyOptions& o) { return o.watch ? watch_keys(o) : list_keys(o); }

Fallible<int> retire(const KeyOptions& o) {
  BOOST_OUTCOME_TRYV(retire_through(o.dir, o.epoch));
  json::object out;
  out["accepted"] = true;
  out["through"] = std::to_string(o.epoch);
  return print_answer(o.json,
                      "Announced: epochs up to " + std::to_string(o.epoch) +
                          " retire, at each member once enough others have answered it under a newer key. See:\n"
                          "  quorumor keys status --watch --dir " +
                          shell_word(o.dir) + "\n",
                      out);
}

// The agent asks those that hold it; it is done when its own chain has changed.
Fallible<int> adopt(const KeyOptions& o) {
  if (o.chain.size() != 16 || !from_hex(o.chain)) {
    return misuse("'" + o.chain +
                  "' is not a chain's name; give the 16 hexadecimal digits that `quorumor keys list` shows");
  }
  BOOST_OUTCOME_TRY(const auto before, ask_keys(o.dir));
  if (const auto asked = call_agent(o.dir, AdoptKeys{o.chain}); !asked) {
    BOOST_OUTCOME_TRY(const auto keys, ask_keys(o.dir));
    if (keys.chain != o.chain) return asked.error();
    return print_answer(o.json, "This node is on chain " + text(keys.chain) + " already.\n", keys.source);
  }
  const auto timeout = parse_duration(o.timeout).value_or(60s);
  for (const auto end = std::chrono::steady_clock::now() + timeout; std::chrono::steady_clock::now() < end;) {
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
    BOOST_OUTCOME_TRY(const auto keys, ask_keys(o.dir));
    if (keys.chain == before.chain) continue;
    return print_answer(o.json, "This node is on chain " + text(keys.chain) + " now.\n", keys.source);
  }
  return fail("no member that holds chain " + o.chain + " has answered in time; the agent keeps trying for 5 minutes");
}

// All that an eviction needs but the authority's word. Asked before anything is decided.
Fallible<MembersToRevoke> check_eviction(const KeyOptions& o, const AuthorityDirectory& authority) {
  BOOST_OUTCOME_TRY(const auto agent, ask_status(o.dir));
  if (agent.cluster != to_hex(authority.cluster())) {
    return fail(o.authority + " is not the authority of the cluster of the agent in " + o.dir +
                "; give --authority the right directory");
  }
  BOOST_OUTCOME_TRYV(check_agent_term(o.dir, agent, authority.term(), o.authority));
  BOOST_OUTCOME_TRY(const auto keys, ask_keys(o.dir));
  if (!keys.keymaster) {
    return fail("the agent of " + o.dir + " is not a keymaster, so it cannot rotate; use the directory of a keymaster");
  }
  BOOST_OUTCOME_TRYV(check_options(o, keys));
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const auto admissions = ask_admissions(o.dir);
  BOOST_OUTCOME_TRY(auto listed, ask_members(o.dir));
  std::erase_if(listed, [&o](const api::Member& m) { return m.name != o.member || m.state == "evicted"; });
  const LedgerEntry* const holder = ledger.find_name(o.member);
  const auto is_namesake = [holder](const api::Member& m) { return holder != nullptr && m.id != to_hex(holder->id); };
  const bool must_learn = !ledger.invitations().empty() || std::ranges::any_of(listed, is_namesake) ||
                          (admissions && std::ranges::any_of(admissions.value(), &AccountLine::is_admission));
  MembersToRevoke found;
  if (must_learn) {
    BOOST_OUTCOME_TRY(found, learn_before_revoking(authority, o.member, o.dir, o.closing));
  } else {
    const auto node = read_evidence(authority.cluster(), o.dir);
    warn_of_leak(authority, node ? &node.value() : nullptr);
    BOOST_OUTCOME_TRY(found.members, members_to_revoke(ledger, o.member));
  }
  const std::vector<Credential>& members = found.members;
  const auto is_covered = [&members](const std::string& id) {
    return std::ranges::any_of(members, [&id](const Credential& one) { return to_hex(one.id) == id; });
  };
  if (is_covered(agent.id)) {
    return fail(
        o.member + " is the node of " + o.dir +
        " itself, which cannot announce its own revocation; use the directory of another keymaster" +
        (members.size() > 1 ? ", or give one id of this name: " + ids_with_admission_times(ledger, members) : ""));
  }
  for (const api::Member& member : listed) {
    if (is_covered(member.id) || is_covered(o.member)) continue;
    return fail("the cluster has a member " + o.member + " with the id " + member.id +
                ", which this authority cannot account for; evict that id first");
  }
  return found;
}

// True unless the agent shows the member as still in: an answer may be lost, or an order be in force on a full disk.
bool may_be_revoked(const std::string& dir, const NodeId& id) {
  const auto member = find_member_of(dir, id);
  return !member || !member.value() || member.value()->state == "evicted";
}

// Order matters: the new key must not be given to the evicted: the revocation is first and the announcement names it.
Fallible<int> evict(const KeyOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto found, check_eviction(o, authority));
  const std::vector<Credential>& members = found.members;
  RevocationRequest request{ids_of_members(members), o.reason, {}, o.closing};
  if (!o.force) {
    BOOST_OUTCOME_TRYV(check_voters_remain(o.dir, request.ids, VoteEnding::at_once));
  }
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  std::optional<Failure> doubt;
  const auto tell = [&](const AuthorityDirectory::Orders& orders) -> Fallible<Finish> {
    return Finish([&]() -> Fallible<void> {
      for (const AuthorityRecord& order : orders) {
        const auto told = call_agent(o.dir, PublishRevocation{OrderBody::of(order.rumor(), order.endorsements)});
        if (told) continue;
        // The ledger may take the decision back only if no order has left.
        if (&order == &orders.front() && !may_be_revoked(o.dir, order.id())) return told.error();
        doubt = told.error();
      }
      return success();
    });
  };
  // A ledger from a backup may have it as revoked, and not know that it was pardoned.
  const auto is_still_in = [&o](const NodeId& id) { return !may_be_revoked(o.dir, id); };
  std::ranges::copy_if(request.ids, std::inserter(request.anew, request.anew.end()), is_still_in);
  BOOST_OUTCOME_TRY(const auto revoked, authority.revoke_all(request, key, wall_now(), tell));
  json::object reported;
  BOOST_OUTCOME_TRY(const std::string several, report_revoked(authority, members, reported));
  BOOST_OUTCOME_TRY(const auto kept, report_kept(authority, revoked, found.running));
  reported["kept"] = kept.all;
  std::string said;
  for (const AuthorityRecord& one : revoked) {
    said += revoked_member_text(members, one.id()) + " is revoked" +
            (&one == &revoked.back() ? "; rotating the key.\n" : ".\n");
  }
  const auto closed = close_after_revoking(o.dir, revoked, /*is_forced=*/false);
  if (!closed && !doubt) doubt = closed.error();
  if (doubt) {
    return fail(o.member + " is revoked, but the key is not rotated: " + doubt->message +
                "; fix that and run the same command again");
  }
  if (std::ranges::any_of(request.ids, is_still_in)) {
    return fail(o.member +
                " is still a member and has no new key: its credential is newer than this machine's clock; set the "
                "clock, then run the same command again");
  }
  if (!o.json) print_now(said + closed.value().text + kept.text + several);

  RotationOrder order = order_of(o);
  order.patient = true;
  const auto done = run_rotation(order);
  if (!done) return fail(o.member + " is revoked, but the rotation is not finished: " + done.error().message);
  if (!closed.value().withheld.empty()) return fail(withheld_text(closed.value()) + "; run the same command again");
  json::object out = api::to_object(done.value());
  out["id"] = to_hex(request.ids.back());
  for (const auto& field : reported) out[field.key()] = field.value();
  return print_answer(o.json, rotated_text(done.value(), o.keep), out);
}

std::shared_ptr<KeyOptions> add(CLI::App* c, Chosen& chosen, Fallible<int> (*run)(const KeyOptions&)) {
  auto o = std::make_shared<KeyOptions>();
  add_node_directory(c, o->dir, "The running node's directory")->required();
  run_with(c, o, chosen, run);
  return o;
}

void add_rotation(CLI::App* c, KeyOptions& o) {
  c->add_option("--suite", o.suite, "chacha20-poly1305 or aes-256-gcm (default: unchanged)");
  c->add_option("--beta", o.beta, "The fraction of members that may lie, 0 to 0.333333 (default: unchanged)");
  c->add_option("--epsilon", o.epsilon,
                "Accepted probability of a bad draw of observers per epoch, 1e-2 to 1e-18 (default: unchanged)");
  c->add_option("--defense", o.defense, "on, or off for plain SWIM (default: unchanged)")
      ->check(CLI::IsMember({"on", "off"}));
  c->add_option("--path-attacker", o.path_attacker,
                "on draws more observers, to resist liars aided by an on-path attacker (default: unchanged)")
      ->check(CLI::IsMember({"on", "off"}));
  c->add_option("--epoch-interval-min", o.interval,
                "The shortest time to the next rotation, from half to twice the current one (default: unchanged)");
  c->add_flag("--keep", o.keep, "Leave the older epochs to automatic retirement");
  c->add_option("--timeout", o.timeout,
                "How long to wait for the minimum interval, and then until all members hold the new key (60s)")
      ->check(duration_between(1s, 24h));
}

}  // namespace

void add_key_commands(CLI::App& app, Chosen& chosen) {
  auto* group = app.add_subcommand("keys", "Rotate, list, retire or adopt the cluster's keys");
  group->require_subcommand(0, 1);
  group->footer(
      "Examples:\n"
      "  quorumor keys rotate --dir /var/lib/quorumor\n"
      "  quorumor keys rotate --suite aes-256-gcm --dir /var/lib/quorumor\n"
      "  quorumor keys status --watch --dir /var/lib/quorumor");
  auto* c =
      group->add_subcommand("rotate",
                            "Give the cluster a new key, wait until all members hold it, then retire the old ones");
  add_rotation(c, *add(c, chosen, rotate));
  c->footer(
      "Needs a node whose credential has the role keymaster. Ending this command does not end the rotation. "
      "Commands that run at the same time share a rotation if their options agree. "
      "A rotation also restores the protection that a revoked keymaster has lowered, and never goes below this node's "
      "minimum.");
  c = group->add_subcommand("list", "List epochs, and which members hold and use them; prints no key");
  add(c, chosen, list_keys);
  c = group->add_subcommand("status", "Like `list`; --watch refreshes the list");
  c->add_flag("--watch", add(c, chosen, key_status)->watch, "Update the list until Ctrl-C");
  c = group->add_subcommand("retire", "Retire an epoch and all before it");
  c->add_option("EPOCH", add(c, chosen, retire)->epoch, "The highest epoch to retire")
      ->required()
      ->check(whole_number());

  c = group->add_subcommand("adopt", "Replace this node's keys with those of another half of the cluster");
  const auto adopted = add(c, chosen, adopt);
  c->add_option("CHAIN", adopted->chain,
                "The chain's name, as `keys list` shows it at a member of the half that keeps its keys")
      ->required();
  c->add_option("--timeout", adopted->timeout, "How long to wait for a member that holds it (60s)")
      ->check(duration_between(1s, 24h));
  c->footer("Run this at each member of the half that gives up its keys. Take the name from a node that you trust.");

  c = app.add_subcommand("evict",
                         "Revoke a member and rotate the key (needs the authority and a keymaster on one machine)");
  const auto o = add(c, chosen, evict);
  c->add_option("NAME", o->member, "A name, which means every member that has it, or one member's id")
      ->transform(typed_member)
      ->required();
  add_authority_path(c, o->authority);
  c->add_option("--reason", o->reason, "The reason; every node keeps it")->required();
  c->add_flag("--force", o->force, "Go on even if the views would lose their quorum of named voters");
  add_path(c, "--passphrase-file", o->passphrase_file,
           "File with the passphrase of a sealed authority key, or its token's PIN ('-': standard input)");
  add_close_invitation(c, add_closing(c, o->closing));
  add_rotation(c, *o);
}

}  // namespace quorumor
