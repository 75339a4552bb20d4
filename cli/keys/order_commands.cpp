#include "cli/keys/order_commands.h"

#include "base/magics.h"
#include "base/typed_text.h"
#include "cli/client/agent_term.h"
#include "cli/client/asking.h"
#include "cli/client/closures.h"
#include "cli/client/embedded_node.h"
#include "cli/client/voters.h"
#include "cli/common/answer.h"
#include "cli/common/value_options.h"
#include "cli/keys/renewal_command.h"
#include "cli/keys/rotation.h"
#include "cli/root/root_commands.h"
#include "node/api/operations.h"
#include "node/io/store/state_directory.h"
#include "pki/authority_record.h"
#include "pki/era_order.h"
#include "pki/files/carried.h"
#include "pki/files/file_kind.h"
#include "pki/files/later_format.h"
#include "pki/files/turn.h"
#include "pki/succession/root_order.h"
#include "pki/succession/term_plan.h"
#include "services/revocation/operations.h"
#include "services/views/operations.h"
#include "wire/verdict_kinds.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::size_t kOrderFileBytesMax = std::max({kRenewalsBytesMax, kEraOrderMax, kSuccessionBytesMax});
constexpr int kOrderCutsMax = 64;  // marks inside one order; each costs a decoding

Fallible<void> check_order_cluster(const OrderOptions& o, const AuthorityRecord& record) {
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
  if (status.cluster != to_hex(record.cluster())) {
    constexpr std::size_t kShown = 16;  // digits of a cluster's id
    return fail(o.file + " is for another cluster ('" + record.label + "', " +
                to_hex(record.cluster()).substr(0, kShown) + ") than that of the agent in " + o.dir + " ('" +
                text(status.label) + "', " + text(status.cluster).substr(0, kShown) +
                "); check --authority or the shared secret, or use a node of that cluster");
  }
  return check_agent_term(o.dir, status, record.authorities().term(), "the signer of " + input_name(o.file));
}

// Compares the order's cluster with the agent's, so that a mixed-up file gets a clear line.
Fallible<AuthorityRecord> read_order(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto record, decode_record(o.content, input_name(o.file)));
  BOOST_OUTCOME_TRYV(check_order_cluster(o, record));
  return record;
}

OrderBody order_body_of(const AuthorityRecord& record) { return OrderBody::of(record.rumor(), record.endorsements); }

// Names the member by its id alone if the agent knows no such member or has ended. An order is about one id, so it
// leaves other members of that name as they are.
Fallible<int> report(const OrderOptions& o, const AuthorityRecord& record, const std::string& done) {
  const std::string id = to_hex(record.id());
  const json::object out{{"accepted", true}, {"id", id}};
  const auto member = find_member_of(o.dir, record.id());
  if (!member || !member.value()) return print_answer(o.json, id + " " + done, out);
  const std::string& name = member.value()->name;
  const auto members = o.is_last ? ask_members(o.dir, name) : api::Members{};
  if (!members) return print_answer(o.json, id + " " + done, out);
  std::string said = text(name) + " (" + id + ") " + done;
  for (const api::Member& other : members.value()) {
    if (other.name != name || other.id == id || other.state == "evicted") continue;
    said += "This order does not cover the other " + text(name) + " (" + text(other.id) + ").\n";
  }
  return print_answer(o.json, said, out);
}

// The agent takes any order that the authority has signed, an old one too, and one for an id that nobody has.
Fallible<void> check_effect(const OrderOptions& o, const AuthorityRecord& record) {
  const auto answer = find_member_of(o.dir, record.id());
  if (!answer) return success();  // the agent itself was revoked, and has ended
  const auto& member = answer.value();
  if (!member) {
    warn("the agent of " + o.dir + " knows no member " + to_hex(record.id()) +
         "; `quorumor members` lists those it knows");
  } else if (member->state != "evicted") {
    return fail(o.file + " has no effect: " + text(member->name) +
                " has a newer credential than this revocation covers; write a new one: `quorumor authority revoke " +
                to_hex(record.id()) + " --anew --reason TEXT`");
  }
  return success();
}

// The authority may have written the order before the latest admissions. Returns the members that it evicts.
Fallible<api::Texts> check_voided(const OrderOptions& o, const AuthorityRecord& record) {
  BOOST_OUTCOME_TRY(auto voided, voided_members(o.dir, record));
  if (voided.empty() || o.force) return voided;
  return fail("this order also evicts " + text(voided) +
              ", because it does not list their admissions; add --force if you mean that. Otherwise delete it, and "
              "have the authority "
              "write it again from a new export");
}

Fallible<int> close_invited(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto record, read_order(o));
  BOOST_OUTCOME_TRY(const auto voided, check_voided(o, record));
  BOOST_OUTCOME_TRYV(call_agent(o.dir, PublishRevocation{order_body_of(record)}));
  BOOST_OUTCOME_TRYV(publish_closures(o.dir, record));
  json::object out;
  out["accepted"] = true;
  out["evicted"] = api::to_json(voided);
  std::string said = "The invitation is closed here. This node passes the order on to the other members.\n";
  if (!voided.empty()) {
    said += "Evicted: " + text(voided) + ". Next, rotate the cluster key on a keymaster, because they know it:\n" +
            "  quorumor keys rotate --dir KEYMASTERDIR\n";
  }
  return print_answer(o.json, said, out);
}

Fallible<void> check_vote_ending(const OrderOptions& o, const NodeId& id, VoteEnding ending) {
  return o.force ? success() : check_voters_remain(o.dir, {&id, 1}, ending);
}

// Leaves the order's closures to close_after_revoking.
Fallible<int> revoke(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto record, read_order(o));
  if (auto checked = check_vote_ending(o, record.id(), VoteEnding::at_once); !checked) {
    if (const auto voided = voided_members(o.dir, record); voided && !voided.value().empty()) {
      checked.error().message +=
          "; --force would also evict " + text(voided.value()) + ", so first write the order again from a new export";
    }
    return checked.error();
  }
  BOOST_OUTCOME_TRYV(call_agent(o.dir, PublishRevocation{order_body_of(record)}));
  BOOST_OUTCOME_TRYV(check_effect(o, record));
  return report(o, record,
                "is revoked here. This node passes the order on to the other members.\n"
                "Next, rotate the cluster key on a keymaster, because the revoked member knows it:\n"
                "  quorumor keys rotate --dir KEYMASTERDIR\n");
}

// An order for a generation that the member never had says nothing now, or is about a process that is still to come.
Fallible<void> check_generation(const OrderOptions& o, const AuthorityRecord& record) {
  BOOST_OUTCOME_TRY(const auto member, find_member_of(o.dir, record.id()));
  if (!member) {
    return fail("the agent of " + o.dir + " knows no member " + to_hex(record.id()) +
                "; `quorumor members` lists the members that it knows");
  }
  const std::string ordered = std::to_string(std::get<ForceLeave>(record.what).generation.value);
  const std::string known = text(member->generation);
  if (ordered == known) return success();
  return fail(o.file + " is for generation " + ordered + " of " + text(member->name) + ", whose newest is " + known +
              "; have the authority write it again with --generation " + known);
}

Fallible<int> force_leave(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto record, read_order(o));
  BOOST_OUTCOME_TRYV(check_generation(o, record));
  BOOST_OUTCOME_TRYV(check_vote_ending(o, record.id(), VoteEnding::at_once));
  BOOST_OUTCOME_TRYV(call_agent(o.dir, PublishForceLeave{order_body_of(record)}));
  return report(o, record, "counts as left here. This node passes the order on to the other members.\n");
}

bool lists_all(const api::Texts& held, const api::Texts& features) {
  return std::all_of(features.begin(), features.end(), [&held](const std::string& name) {
    return std::find(held.begin(), held.end(), name) != held.end();
  });
}

// The members that lack one of the features, whatever their state: those that are gone are refused when they return.
Fallible<api::Texts> members_without(const OrderOptions& o, const api::Texts& features) {
  BOOST_OUTCOME_TRY(const auto members, ask_members(o.dir));
  api::Texts out;
  for (const api::Member& member : members) {
    if (member.state != "evicted" && !lists_all(member.features, features)) out.push_back(member.name);
  }
  return out;
}

Fallible<int> enable(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto record, read_order(o));
  const Features ordered = std::get<FeatureOrder>(record.what).features;
  const std::vector<std::string> features = feature_names(ordered);
  BOOST_OUTCOME_TRY(auto too_old, members_without(o, feature_names(ordered & ~kBaseFeatures)));
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
  const api::Protocol protocol = status.protocol.value_or(api::Protocol{});
  const bool was_on = lists_all(protocol.features, features) && protocol.members_old_protocol == 0;
  BOOST_OUTCOME_TRYV(call_agent(o.dir, PublishFeatures{order_body_of(record), o.force}));
  json::object out;
  out["accepted"] = true;
  out["features"] = api::to_json(features);
  out["too_old"] = api::to_json(too_old);
  std::string said =
      was_on ? "Already on: " + text(features) + ".\n"
             : "Switched on " + text(features) + " here. This node passes the order on to the other members.\n";
  const bool is_post_quantum = has_all(ordered, kPostQuantum);
  if (!too_old.empty()) {
    const std::string target = is_post_quantum ? " to this release and OpenSSL 3.5 or later" : "";
    said += "These members cannot rejoin until they are upgraded" + target + ": " + text(too_old) + "\n";
  }
  if (is_post_quantum && !was_on) {
    said +=
        "Frames are protected once the present cluster key has retired. Keymasters replace it within minutes, unless "
        "rotate_interval is 0. To replace it now, run this on a keymaster:\n  quorumor keys rotate --dir "
        "KEYMASTERDIR\n";
  }
  return print_answer(o.json, said, out);
}

// An order cannot be taken back, and it ends an era that may still have its quorum.
Fallible<void> check_quorum_lives(const OrderOptions& o, const AgreedView& view) {
  BOOST_OUTCOME_TRY(const auto members, ask_members(o.dir));
  std::set<std::string> live;
  for (const api::Member& member : members) {
    if ((member.state == "alive" || member.state == "suspect") && !member.failed) live.insert(member.id);
  }
  const auto is_live = [&live](const ViewVoter& voter) { return live.contains(to_hex(voter.id)); };
  const auto voting = static_cast<std::size_t>(std::ranges::count_if(view.voters, is_live));
  if (voting >= view.quorum()) return success();
  return fail("views would stop at once: only " + text(voting) + " of the order's " + text(view.voters.size()) +
              " voters are alive, and a change needs " + text(view.quorum()) +
              "; make an order of live members, or give --force if the others will start");
}

// The feature order goes first: it checks the members' versions, and carries the endorsements that the view may need.
Fallible<int> publish_era(const OrderOptions& o) {
  const EraOrder order = decode_era_order(o.content).value();
  BOOST_OUTCOME_TRYV(check_order_cluster(o, order.features));
  if (!o.force) {
    BOOST_OUTCOME_TRYV(check_quorum_lives(o, *order.first.view));
  }
  BOOST_OUTCOME_TRYV(call_agent(o.dir, PublishFeatures{order_body_of(order.features), o.force}));
  BOOST_OUTCOME_TRYV(call_agent(o.dir, TakeViewOrder{make_payload(Bytes(encode_view_order(order.first)))}));
  const std::string view = to_string(order.first.view->number);
  return print_answer(o.json,
                      "Views continue from view " + view +
                          " here. This node passes the order on to the other members.\n",
                      {{"accepted", true}, {"view", view}});
}

// A running agent that refuses a credential, and still uses another, goes on with that one at its next start too.
Fallible<void> take_back(const OrderOptions& o, const std::optional<ByteVector>& before, const std::string& refused) {
  const auto status = ask_status(o.dir);
  if (!before || !status || status.value().serial == refused) return success();
  return write_file_atomically(std::filesystem::path(o.dir) / "credential", *before, Privacy::secret);
}

Fallible<int> renew_listed(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto directory, StateDirectory::open(o.dir));
  return renew_members(directory, o.content, input_name(o.file), o.json, o.force);
}

// Installs first: what a running agent takes is what its next start would take.
Fallible<int> renew_own(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const auto directory, StateDirectory::open(o.dir));
  const Bundle bundle = decode_bundle(o.content).value();
  if (const Credential& renewed = bundle.credential.credential; !renewed.has_role(kVoterRole)) {
    BOOST_OUTCOME_TRYV(check_vote_ending(o, renewed.id, VoteEnding::by_a_view));
  }
  BOOST_OUTCOME_TRY(const auto before,
                    read_file(std::filesystem::path(o.dir) / "credential", kBundleMax, Privacy::secret));
  BOOST_OUTCOME_TRYV(directory.install_bundle(bundle));
  const std::string serial = std::to_string(bundle.credential.credential.serial.value);
  json::object out;
  out["serial"] = serial;
  auto client = AdminClient::connect(o.dir);
  out["running"] = client.has_value();
  if (!client) {
    const char* const who = is_held(o.dir) ? "the program that embeds this node uses it from its Node::renew on"
                                           : "no agent runs there now";
    return print_answer(o.json, "Installed serial " + serial + " in " + o.dir + "; " + who + ".\n", out);
  }
  if (const auto taken = client.value().request(request_of(api::LoadCredential{})); !taken) {
    BOOST_OUTCOME_TRYV(take_back(o, before, serial));
    return taken.error();
  }
  return print_answer(o.json, "Installed serial " + serial + " in " + o.dir + ", and its agent uses it.\n", out);
}

Fallible<int> apply_succession(const OrderOptions& o) {
  BOOST_OUTCOME_TRY(const SuccessionPtr order, open_succession(o.content, input_name(o.file)));
  return carry_out_succession(o, *order);
}

template <RumorKind kKind>
constexpr OrderKind verdict_order(Fallible<int> (*run)(const OrderOptions&)) {
  const auto matches = [](Bytes content) {
    const auto record = decode_record(content, {});
    return record && record.value().kind() == kKind;
  };
  return {find_verdict(kKind)->noun, matches, run};
}

constexpr OrderKind kOrderKinds[] = {
    verdict_order<RumorKind::revocation>(revoke),
    verdict_order<kClosureRumor>(close_invited),
    verdict_order<RumorKind::force_leave>(force_leave),
    verdict_order<RumorKind::features>(enable),
    {"the start of an era of views", [](Bytes b) { return decode_era_order(b).has_value(); }, publish_era},
    {"a list of renewals", [](Bytes b) { return decode_renewals(b).has_value(); }, renew_listed},
    {"one node's credential", [](Bytes b) { return decode_bundle(b).has_value(); }, renew_own},
    {"the naming of a root", [](Bytes b) { return decode_root_order(b).has_value(); }, apply_root_order},
    {"a succession", [](Bytes b) { return Succession::decode(b) != nullptr; }, apply_succession},
};

constexpr std::string_view kOrderMarks[] = {any_version(kAuthorityRecordMagic),
                                            any_version(kEraOrderMagic),
                                            any_version(kRenewalsMagic),
                                            any_version(kBundleMagic),
                                            any_version(kRootOrderMagic),
                                            any_version(kSuccessionMagic),
                                            "-----BEGIN QUORUMOR"};

bool starts_like_order(std::string_view text) {
  return std::ranges::any_of(kOrderMarks, [text](std::string_view mark) { return text.starts_with(mark); });
}

// The next place after `from` at which a file of these kinds may begin, or the end.
std::size_t next_order_mark(std::string_view text, std::size_t from) {
  for (std::size_t at = from + 1; at < text.size(); ++at) {
    if (text[at] != 'Q' && text[at] != '-') continue;
    if (starts_like_order(text.substr(at))) return at;
  }
  return text.size();
}

// `piece`: one binary order, or text.
Fallible<std::vector<FoundOrder>> orders_in_piece(Bytes piece, const std::string& name) {
  BOOST_OUTCOME_TRY(auto records, all_carried(piece, name, StrayEnd::refused));
  std::vector<FoundOrder> out;
  for (ByteVector& record : records) {
    const auto* const kind = std::ranges::find_if(kOrderKinds, [&](const OrderKind& k) { return k.matches(record); });
    if (kind == std::end(kOrderKinds)) {
      if (const auto later = later_format(name, record)) return *later;
      const auto mistake = wrong_kind(name, record, FileKind::order);
      if (mistake && !starts_like_order(as_text(record))) return *mistake;
      return fail(name + " is damaged, or is not an order; give the file that the authority wrote, unchanged. " +
                  "Mail and editors may change a binary file, so have it written with --text");
    }
    out.push_back({kind, std::move(record)});
  }
  return out;
}

// Copies of a succession that were signed in parallel become one order. It goes last, because it ends
// the term of the others, and its guard must see them.
Fallible<void> join_successions(std::vector<FoundOrder>& orders, const std::string& name) {
  const auto is_succession = [](const FoundOrder& order) { return order.kind->carry_out == apply_succession; };
  const auto first = std::ranges::find_if(orders, is_succession);
  if (first == orders.end()) return success();
  BOOST_OUTCOME_TRY(SuccessionPtr joined, open_succession(first->content, name));
  for (auto other = first + 1; other != orders.end(); ++other) {
    if (!is_succession(*other)) continue;
    BOOST_OUTCOME_TRY(const SuccessionPtr copy, open_succession(other->content, name));
    BOOST_OUTCOME_TRY(joined, join_copies(*joined, *copy, name));
  }
  const OrderKind* const kind = first->kind;
  std::erase_if(orders, is_succession);
  orders.push_back({kind, to_vector(joined->file())});
  return success();
}

Fallible<void> close_with_revocations(const OrderOptions& o, const std::vector<AuthorityRecord>& revocations) {
  const auto closed = close_after_revoking(o.dir, revocations, o.force);
  if (!closed) return fail("the revocation is published, but not its closures: " + closed.error().message);
  if (!o.json) print_now(closed.value().text);
  if (closed.value().withheld.empty()) return success();
  return fail(withheld_text(closed.value()) +
              "; add --force if you mean that. Otherwise have the authority write the order again, with --from a new "
              "export");
}

// Stops at the first order that fails, because a later one may depend on it. A revocation's closures stop nothing.
Fallible<int> apply_orders(const OrderOptions& given) {
  const std::string name = input_name(given.file);
  BOOST_OUTCOME_TRY(const auto file, read_carrier(given.file, kOrderFileBytesMax));
  BOOST_OUTCOME_TRY(auto orders, find_orders(file.view(), name));
  BOOST_OUTCOME_TRYV(join_successions(orders, name));
  // A member that enters the term before it hears of an eviction lacks the ban. Only the guard prevents that.
  if (given.force && orders.size() > 1 && orders.back().kind->carry_out == apply_succession) {
    return fail("a forced succession could overtake and undo the other orders in " + name +
                "; apply those first, and the succession alone once every member has them");
  }
  Descriptor turn;
  OrderOptions o = given;
  std::vector<AuthorityRecord> revocations;  // published, but not yet their closures
  std::optional<Failure> withheld;
  for (std::size_t i = 0; i < orders.size(); ++i) {
    // These wait for other members, which must not hold up a revocation. A succession takes the turn by itself.
    if (orders[i].kind->carry_out == apply_succession || orders[i].kind->carry_out == apply_root_order) {
      turn = Descriptor();
    } else if (!turn.is_open()) {
      BOOST_OUTCOME_TRY(turn, wait_for_turn(o.dir));
    }
    const std::string which = "order " + text(i + 1) + " of " + text(orders.size());
    if (!o.json) print_now((orders.size() > 1 ? which + " in " : "") + name + " is " + orders[i].kind->noun + ".\n");
    o.content = std::move(orders[i].content);
    o.is_last = i + 1 == orders.size();
    auto done = orders[i].kind->carry_out(o);
    if (!done && orders.size() > 1) done.error().message.insert(0, "stopped at " + which + ": ");
    if (done && orders[i].kind->carry_out == revoke) revocations.push_back(decode_record(o.content, name).value());
    const bool stops = !done || done.value() != 0;
    // A closure may void a member that the next order revokes anyway.
    if (!stops && !o.is_last && orders[i + 1].kind->carry_out == revoke) continue;
    if (const auto closed = close_with_revocations(o, std::exchange(revocations, {})); !closed) {
      if (withheld) warn(withheld->message);
      withheld = closed.error();
    }
    if (!stops) continue;
    if (withheld) warn(withheld->message);
    return done;
  }
  if (withheld) return *withheld;
  return 0;
}

}  // namespace

// A binary order does not state its length. It ends at the first mark up to which it decodes, signatures included.
Fallible<std::vector<FoundOrder>> find_orders(Bytes file, const std::string& name) {
  const bool is_text = is_utf16(as_text(file)) || as_text(file).find('\0') == std::string_view::npos;
  std::vector<FoundOrder> out;
  std::size_t begin = 0, end = 0;
  for (int cuts = 0; out.empty() || begin < file.size();) {
    end = is_text || ++cuts > kOrderCutsMax ? file.size() : next_order_mark(as_text(file), end);
    auto found = orders_in_piece(file.subspan(begin, end - begin), name);
    if (!found && end == file.size()) return found.error();
    if (!found) continue;
    for (FoundOrder& order : found.value()) {
      if (std::ranges::count(out, order.content, &FoundOrder::content) == 0) out.push_back(std::move(order));
      if (out.size() > kFileOrdersMax)
        return fail(name + " has more than " + text(kFileOrdersMax) + " orders; split it");
    }
    begin = end;
    cuts = 0;
  }
  return out;
}

void add_apply_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("apply", "Carry out orders and renewals that the authority or the root has signed");
  const auto o = std::make_shared<OrderOptions>();
  add_path(c, "FILE", o->file, "One order, or several joined with cat ('-': standard input)")->required();
  add_node_directory(c, o->dir, "A member's directory; only renewals and a succession work without its agent")
      ->required();
  c->add_flag("--force", o->force, "Go on after a refusal that names this option; it holds for every order in FILE");
  c->add_option("--root", o->root, "For a succession at a stopped node that has the setting root: its value");
  add_duration(c, "--timeout", o->timeout, "How long to wait until all members have a root (5s) or a new term (10s)",
               1ms, 24h);
  c->footer(
      "Nothing is carried out if any order is damaged. Orders run in the sequence of the file, until one fails.\n"
      "A succession runs last, and needs its own file for --force. With --json, each order prints one line.\n"
      "Example:\n  quorumor apply n5.revoked --dir /var/lib/quorumor");
  run_with(c, o, chosen, apply_orders);
}

}  // namespace quorumor
