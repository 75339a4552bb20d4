// `quorumor root propose`: makes the authority of the next term, and the order that the root's keys then sign.
#include "base/typed_text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "cli/common/weak_passphrase.h"
#include "cli/root/node_report.h"
#include "cli/root/root_commands.h"
#include "cli/root/succession_view.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace quorumor {
namespace {

struct ProposeOptions {
  std::string from, from_passphrase_file, authority, new_authority, key, passphrase_file, out;
  std::vector<std::string> root, new_root, kept, dropped, keymasters, first_view, features;
  std::size_t threshold = 0, new_threshold = 0;
  bool planned = false, leaked = false, voters = false, dry_run = false, unused_key = false, trust_learnt = false,
       json = false;
};

Fallible<void> check_propose_usage(const ProposeOptions& o) {
  if (o.planned == o.leaked) {
    return misuse(
        "give either --planned, or --leaked if anybody else may have an authority's key or the shared secret");
  }
  if (o.root.empty() != (o.threshold == 0)) return misuse("--root and --threshold go together; give both");
  if (o.new_root.empty() != (o.new_threshold == 0)) {
    return misuse("--new-root and --new-threshold go together; give both");
  }
  if (o.unused_key && o.key.empty()) return misuse("--unused-key goes with --key URI");
  if (o.voters && o.first_view.empty()) return misuse("--voters goes with --first-view NAME");
  if (o.passphrase_file == kStandardStream && o.from_passphrase_file == kStandardStream) {
    return misuse("only one of --passphrase-file and --from-passphrase-file can be '-', standard input");
  }
  if (o.trust_learnt && (o.planned || o.authority.empty())) {
    return misuse("--trust-learnt goes with --leaked and --authority DIR");
  }
  if (o.out != kStandardStream && is_within(o.out, o.new_authority)) {
    return misuse("--out is inside --new-authority, which stays offline; give --out a file elsewhere");
  }
  if (is_within(o.new_authority, o.from)) {
    return misuse("--new-authority is inside --from; the authority belongs offline, in a directory of its own");
  }
  return success();
}

// KEY, or ID:REQUEST.
Fallible<PublicKey> read_kept_key(const std::string& word, TermWishes& out) {
  const std::size_t colon = word.find(":qreq");
  if (colon == std::string::npos) return read_public_key(word);
  const auto id = array_from_hex<sizeof(NodeId)>(word.substr(0, colon));
  if (!id) return misuse("the ID in --keep NAME=ID:REQUEST has 32 hexadecimal digits; see `quorumor node show`");
  Admission request;
  BOOST_OUTCOME_TRYV(take_request(word.substr(colon + 1), request));
  out.stated[request.key] = {*id, request.draw_tip};
  return request.key;
}

Fallible<void> read_kept_member(const std::string& word, TermWishes& out) {
  const std::size_t equals = word.find('=');
  const std::string name = member_name_from(word.substr(0, equals));
  if (equals == std::string::npos || !is_valid_member_name(name)) {
    return misuse(
        "--keep takes NAME=KEY, where KEY is what the member's own directory shows with `quorumor node "
        "public-key`");
  }
  BOOST_OUTCOME_TRY(const PublicKey key, read_kept_key(word.substr(equals + 1), out));
  const auto is_same = [&](const auto& other) { return other.first == name || other.second == key; };
  if (std::ranges::any_of(out.kept, is_same)) return misuse("--keep " + name + " repeats a name or a key");
  out.kept[name] = key;
  return success();
}

Fallible<TermWishes> read_term_wishes(const ProposeOptions& o) {
  TermWishes out{.is_planned = o.planned,
                 .dropped = o.dropped,
                 .keymasters = o.keymasters,
                 .first_view = o.first_view,
                 .has_named_voters = o.voters};
  if (!o.root.empty()) {
    BOOST_OUTCOME_TRY(out.root, read_root(o.root, o.threshold, "--threshold"));
  }
  if (!o.new_root.empty()) {
    BOOST_OUTCOME_TRY(out.new_root, read_root(o.new_root, o.new_threshold, "--new-threshold"));
  }
  for (const std::string& word : o.kept) {
    BOOST_OUTCOME_TRYV(read_kept_member(word, out));
  }
  if (o.features.empty()) return out;
  BOOST_OUTCOME_TRY(const Features features, parse_features(o.features));
  if ((features & (kViews | kVoters)) != 0) return misuse("views need a first view; give --first-view NAME instead");
  out.features = features;
  return out;
}

Fallible<TermPlan> plan_proposal(const ProposeOptions& o, std::optional<NodeReport>& node, Rng& rng) {
  BOOST_OUTCOME_TRY(TermWishes wishes, read_term_wishes(o));
  std::optional<AuthorityDirectory> authority;
  std::optional<FormerAuthority> former;
  if (!o.authority.empty()) {
    BOOST_OUTCOME_TRY(authority, AuthorityDirectory::open(o.authority));
    BOOST_OUTCOME_TRY(auto ledger, o.planned || o.trust_learnt ? authority->ledger() : authority->own_ledger());
    former = FormerAuthority{o.authority, authority->authorities(), std::move(ledger)};
  }
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.from_passphrase_file, {}}));
  BOOST_OUTCOME_TRY(node, read_node_report(o.from, passphrase));
  if (authority) {
    BOOST_OUTCOME_TRYV(authority->check_may_renew(&node->evidence));
    wishes.suspects = warn_of_leak(*authority, &node->evidence).suspects;
  }
  return plan_term(*node, former ? &*former : nullptr, wishes, wall_now(), rng);
}

// The node may never have met a member that the proposer drops from the ledger.
MemberChanges proposed_changes(const NodeReport& node, const Succession& order, const TermPlan& plan) {
  MemberChanges out = member_changes(node, order, wall_now());
  for (const LeftOutMember& one : plan.members.left_out) {
    if (one.reason == "dropped") out.insert({MemberChange::Kind::dropped, one.credential.name, one.credential.id});
  }
  return out;
}

// The keys are cut short on purpose: a key for --keep must come from the member, and not from this list.
std::string left_out_text(const std::vector<LeftOutMember>& left_out) {
  if (left_out.empty()) return {};
  std::vector<Row> rows;
  rows.reserve(left_out.size());
  for (const LeftOutMember& one : left_out) {
    const Credential& c = one.credential;
    rows.push_back({c.name, to_hex(c.id), to_hex(Bytes(c.identity).first(8)) + "...", one.reason});
  }
  std::ranges::sort(rows);
  std::string table =
      "\nLeft out: " + std::to_string(rows.size()) + "\n" + render_table({"NAME", "ID", "KEY", "REASON"}, rows);
  if (std::ranges::none_of(left_out, &LeftOutMember::can_be_kept)) return table;
  return table +
         "To keep a member that is yours, propose again with --keep NAME=KEY. Get its key on its own machine:\n" +
         "  quorumor node public-key --dir NODEDIR\n";
}

std::string trust_text(const ProposeOptions& o) {
  if (o.planned && o.authority.empty()) {
    return "Without a ledger, the list trusts " + o.from +
           " alone: it has every credential that this node holds, and lacks members that it has never met.\n";
  }
  if (o.planned) return "The list has the members of the ledger, and those that " + o.from + " knows.\n";
  const std::string source =
      o.authority.empty() ? "Without a ledger, the list has only the keys of --keep"
      : o.trust_learnt    ? "The list has the keys of the ledger and of --keep"
                          : "The list has the keys of --keep and of the ledger, without what it has learnt from nodes";
  return source + ". A stolen key on it stays a member.\n" +
         (o.kept.empty()
              ? ""
              : "Members of --keep that the ledger lacks lose their zone and roles. With NAME=KEY, their ids and draws "
                "come from the node.\n");
}

boost::json::object proposal_json(const Succession& order, const TermPlan& plan) {
  boost::json::object out = succession_json(order);
  boost::json::array left_out;
  for (const LeftOutMember& one : plan.members.left_out) {
    left_out.emplace_back(
        boost::json::object{{"name", one.credential.name}, {"id", to_hex(one.credential.id)}, {"reason", one.reason}});
  }
  out["left_out"] = std::move(left_out);
  out["warnings"] = to_array(plan.warnings);
  return out;
}

Fallible<int> show_dry_run(const ProposeOptions& o, const TermPlan& plan, Rng& rng) {
  BOOST_OUTCOME_TRY(const SuccessionPtr order, sign_term_plan(plan, SigningKey::generate(rng)));
  boost::json::object out = proposal_json(*order, plan);
  out.erase("authority");
  out.erase("digest");
  return print_answer(o.json,
                      listed_members_text(*order) + left_out_text(plan.members.left_out) + "\n" + trust_text(o) +
                          "Nothing was written.\n",
                      out);
}

// What an order decides, without the times, keys and signatures that differ between two runs.
boost::json::object decisions_of(const Succession& order) {
  boost::json::object out = succession_json(order);
  for (const char* const field : {"at", "digest", "authority", "signed_by", "next_signed_by"}) out.erase(field);
  for (boost::json::value& member : out["members"].as_array()) {
    for (const char* const field : {"serial", "not_before", "not_after", "first_draw"}) member.as_object().erase(field);
  }
  return out;
}

// Keeps the authority and the order of an earlier run, with the order's signatures, if this run would decide the same.
Fallible<int> keep_proposal(const ProposeOptions& o, const TermPlan& plan, const Passphrase& passphrase, Rng& rng) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.new_authority));
  BOOST_OUTCOME_TRY(const SuccessionPtr trial, sign_term_plan(plan, SigningKey::generate(rng)));
  const auto held = read_succession(o.out);
  if (!held || held.value()->term().authority != authority.public_key() ||
      decisions_of(*held.value()) != decisions_of(*trial)) {
    return fail(o.new_authority + " already holds an authority, but " + o.out +
                " is not its order with these members and options; give --new-authority another directory");
  }
  BOOST_OUTCOME_TRYV(check_kept_authority(authority, o.key, passphrase));
  const Succession& order = *held.value();
  boost::json::object out = proposal_json(order, plan);
  out["dir"] = o.new_authority;
  out["order"] = o.out;
  out["created"] = false;
  BOOST_OUTCOME_TRYV(describe_key(out, authority));
  return print_answer(o.json,
                      succession_text(order) + "\nKept the new authority in " + o.new_authority + ", and its order " +
                          o.out + ".\n" + succession_next_step(order, o.out),
                      out);
}

Fallible<int> propose_term(const ProposeOptions& o) {
  BOOST_OUTCOME_TRYV(check_propose_usage(o));
  if (!o.dry_run && !holds_authority(o.new_authority)) {
    BOOST_OUTCOME_TRYV(check_succession_place(o.out, nullptr));
  }
  SystemRng rng;
  std::optional<NodeReport> node;
  BOOST_OUTCOME_TRY(TermPlan plan, plan_proposal(o, node, rng));
  plan.takes_existing_key = o.unused_key;
  for (const std::string& warning : plan.warnings) warn(warning);
  if (o.dry_run) return show_dry_run(o, plan, rng);

  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.passphrase_file, {}}));
  if (o.key.empty()) warn_if_weak(passphrase);
  const CarriedOut place{o.out, true};
  SuccessionPtr order;
  const auto hand_over = [&](const SuccessionPtr& made) {
    order = made;
    return stage_succession(o.out, *made, proposed_changes(*node, *made, plan));
  };
  auto tried = AuthorityDirectory::create_successor(o.new_authority, plan, o.key, passphrase, rng, hand_over);
  if (!tried && !place.is_standard() && holds_authority(o.new_authority))
    return keep_proposal(o, plan, passphrase, rng);
  BOOST_OUTCOME_TRY(const auto authority, std::move(tried));
  if (!authority.key_warning().empty()) warn(authority.key_warning());
  boost::json::object out = proposal_json(*order, plan);
  out["dir"] = o.new_authority;
  out["order"] = o.out;
  out["created"] = true;
  BOOST_OUTCOME_TRY(const std::string key, describe_key(out, authority));
  return print_answer_beside(
      place, o.json,
      succession_text(*order) + left_out_text(plan.members.left_out) + "\n" + trust_text(o) +
          "Made the new authority in " + o.new_authority + ", its key " + key +
          ". Keep it offline and backed up.\n"
          "The new term drops all invitations, standbys and unpublished orders, and all that the "
          "present authority decides from now on.\nWrote " +
          (place.is_standard() ? "the order" : o.out) +
          ". Keep it secret once it is signed: any listed member can carry it out.\n" +
          succession_next_step(*order, o.out),
      out);
}

}  // namespace

void add_root_propose(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("propose", "Make a new authority, and write the order for the root to sign");
  const auto o = std::make_shared<ProposeOptions>();
  c->add_flag("--planned", o->planned, "No key has leaked, so trust the node; also for a lost key");
  c->add_flag("--leaked", o->leaked, "An authority's key or the shared secret has leaked, so trust only the ledger");
  add_from(c, o->from, "of a member")->required();
  add_path(c, "--from-passphrase-file", o->from_passphrase_file, "File with the passphrase of a sealed --from");
  add_path(c, "--authority", o->authority, "The present authority's directory, if it survives; its key is not needed");
  add_path(c, "--new-authority", o->new_authority, "The new authority's directory, to make")->required();
  add_key_uri(c, "--key", o->key, "the new authority's key");
  c->add_flag("--unused-key", o->unused_key, "With --key: take a key that exists, and has never signed anything");
  add_path(c, "--passphrase-file", o->passphrase_file,
           "Seal the new key with the passphrase in this file; with --key, the token's PIN ('-': standard input)");
  add_path(c, "--out", o->out, "Where to write the order, as text ('-': standard output)")->required();
  c->add_flag("--dry-run", o->dry_run, "Show who would stay, and write nothing");
  c->add_option("--keep", o->kept, "A further member that stays: NAME=KEY, or NAME=ID:REQUEST; may repeat");
  c->add_flag("--trust-learnt", o->trust_learnt,
              "With --leaked: the ledger has learnt nothing from nodes since the leak");
  c->add_option("--drop", o->dropped, "The name or id of a member to leave out; may repeat")->transform(typed_member);
  c->add_option("--keymaster", o->keymasters, "The keymasters of the new term (default: unchanged)")
      ->transform(typed_member);
  c->add_option("--feature", o->features, "The features of the new term (default: unchanged)");
  c->add_option("--first-view", o->first_view,
                "The members of the first view, the leader first (default: as now, but no views after a leak)")
      ->transform(typed_member);
  c->add_flag("--voters", o->voters, "With --first-view: only members with the role voter vote");
  c->add_option("--root", o->root, "The present root's public keys, for a shared secret or a leak without --authority");
  c->add_option("--threshold", o->threshold, "How many keys of --root must sign");
  c->add_option("--new-root", o->new_root, "The public keys of a root that replaces the present one; both must sign");
  c->add_option("--new-threshold", o->new_threshold, "How many keys of --new-root must sign");
  c->footer(
      "Example:\n  quorumor root propose --planned --authority ~/authority --from cluster.export --new-authority "
      "~/authority-2 --out order.txt");
  run_with(c, o, chosen, propose_term);
}

}  // namespace quorumor
