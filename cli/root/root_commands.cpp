// The group `quorumor root`, with the signers' commands `show` and `sign`.
#include "cli/root/root_commands.h"

#include "base/typed_text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/value_options.h"
#include "cli/root/node_report.h"
#include "cli/root/succession_view.h"
#include "pki/authority_key.h"
#include "pki/files/turn.h"
#include "pki/handover.h"
#include "pki/succession/term_plan.h"
#include "services/succession/order/root_change.h"

#include <unistd.h>
#include <boost/json/value.hpp>

#include <algorithm>
#include <iostream>

namespace quorumor {
namespace {

struct RootSignOptions {
  std::string file, key, out, digest, from, passphrase_file;
  bool json = false;
};

Fallible<SuccessionPtr> open_copies(Bytes content, const std::string& name) {
  BOOST_OUTCOME_TRY(const auto copies, all_carried(content, name, StrayEnd::skipped));
  SuccessionPtr joined;
  for (const ByteVector& record : copies) {
    BOOST_OUTCOME_TRY(SuccessionPtr order, open_succession(record, name));
    if (joined) {
      BOOST_OUTCOME_TRY(order, join_copies(*joined, *order, name));
    }
    joined = std::move(order);
  }
  return joined;
}

struct OrderToSign {
  SuccessionPtr order;
  std::optional<MemberChanges> note;
  ShownChanges shown;
};

Fallible<OrderToSign> read_order_to_sign(const RootSignOptions& o) {
  if (o.from == kStandardStream && (o.file == kStandardStream || o.passphrase_file == kStandardStream)) {
    return misuse("only one of FILE, --from and --passphrase-file can be '-', standard input");
  }
  BOOST_OUTCOME_TRY(const auto content, read_carrier(o.file, kSuccessionBytesMax));
  BOOST_OUTCOME_TRY(const SuccessionPtr order, open_copies(content.view(), input_name(o.file)));
  const auto note = decode_changes_note(saved_text(as_text(content.view())).value_or(""));
  if (o.from.empty()) return OrderToSign{order, note, {note}};
  BOOST_OUTCOME_TRY(const NodeReport node, read_public_node_report(o.from));
  if (node.authorities.cluster() != order->head().cluster()) {
    return fail(node.place + " is of another cluster than " + input_name(o.file) + "; export from a member of '" +
                order->head().label + "'");
  }
  return OrderToSign{order, note, {member_changes(node, *order, wall_now()), node.place}};
}

Fallible<int> show_succession(const RootSignOptions& o) {
  BOOST_OUTCOME_TRY(const OrderToSign read, read_order_to_sign(o));
  boost::json::object out = succession_json(*read.order);
  out["changes"] = changes_json(read.shown);
  return print_answer(o.json,
                      succession_text(*read.order) + changes_text(read.shown) + "\n" +
                          succession_next_step(*read.order, o.file),
                      out);
}

bool can_ask_signer() { return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0; }

// Succeeds if there is neither --digest nor a terminal, because existing scripts sign that way.
Fallible<void> confirm_succession(const RootSignOptions& o, const Succession& order, const ShownChanges& shown) {
  if (!o.digest.empty()) {
    const auto digest = array_from_hex<sizeof(Digest)>(o.digest);
    if (!digest) return misuse("--digest takes the 64 hexadecimal digits that `quorumor root propose` printed");
    if (*digest == order.head().digest()) return success();
    return fail(input_name(o.file) + " has another digest, so it is not the proposer's order; nothing was signed");
  }
  if (!can_ask_signer()) return success();
  std::cerr << succession_text(order) << changes_text(shown)
            << "\nCompare the digest with the proposer's. Sign this order? [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return success();
  return fail("nothing was signed");
}

Fallible<int> sign_succession(const RootSignOptions& o) {
  if (o.file == kStandardStream && o.passphrase_file == kStandardStream) {
    return misuse("only one of FILE and --passphrase-file can be '-', standard input");
  }
  if (o.key.ends_with(".pub")) return misuse("--key takes the private key; give its file, which has no .pub");
  BOOST_OUTCOME_TRY(const OrderToSign read, read_order_to_sign(o));
  const SuccessionPtr& before = read.order;
  const CarriedOut place{!o.out.empty()            ? o.out
                         : is_stream_place(o.file) ? std::string(kStandardStream)
                                                   : o.file,
                         true};
  BOOST_OUTCOME_TRYV(confirm_succession(o, *before, read.shown));
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.passphrase_file, {}}));
  BOOST_OUTCOME_TRY(const SigningKey key, open_key_at(o.key, KeyRole::root, passphrase));
  SuccessionPtr order = add_root_signature(*before, key);
  if (!order) {
    return fail("the key " + to_hex(key.public_key()) + " is not in the root that must sign " + input_name(o.file) +
                "; `quorumor root show FILE` lists that root's keys");
  }
  const bool is_new = !equal(order->encoded_head(), before->encoded_head());
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(place.is_standard() ? "" : folder_of(place.place)));
  if (!place.is_standard() && place.place == o.file) {  // another key may have signed the file meanwhile
    BOOST_OUTCOME_TRY(const SuccessionPtr present, read_succession(o.file));
    BOOST_OUTCOME_TRY(order, join_copies(*order, *present, o.file));
  }
  BOOST_OUTCOME_TRYV(check_succession_place(place.place, order.get()));
  BOOST_OUTCOME_TRY(const Finish finish, stage_succession(place.place, *order, read.note));
  BOOST_OUTCOME_TRYV(finish());
  if (o.digest.empty() && !can_ask_signer()) {
    warn(
        "signed without asking, because there is no terminal; compare the digest with the proposer's before you pass "
        "the order on, and give --digest in scripts");
  }
  boost::json::object out = succession_json(*order);
  out["order"] = place.place;
  out["changes"] = changes_json(read.shown);
  return print_answer_beside(place, o.json,
                             succession_text(*order) + changes_text(read.shown) +
                                 (is_new ? "\nSigned" : "\nThis key had signed already") +
                                 ". If anything above is wrong, do not pass " +
                                 (place.is_standard() ? "the order" : place.place) + " on.\n" +
                                 succession_next_step(*order, place.place),
                             out);
}

void add_root_signing(CLI::App* group, Chosen& chosen) {
  const char* const kOrder = "The order from `quorumor root propose` ('-': standard input)";
  auto* c = group->add_subcommand("show", "Check an order for a new term, and show everything that it says");
  auto o = std::make_shared<RootSignOptions>();
  add_path(c, "FILE", o->file, kOrder)->required();
  add_from(c, o->from, "to see who is dropped and who is new");
  c->footer("Example:\n  quorumor root show order.txt");
  run_with(c, o, chosen, show_succession);

  c = group->add_subcommand("sign", "Show an order for a new term, and add one root key's signature");
  o = std::make_shared<RootSignOptions>();
  add_path(c, "FILE", o->file, kOrder)->required();
  add_from(c, o->from, "to see who is dropped and who is new");
  add_path(c, "--key", o->key, "The root key's file, or its PKCS#11 URI")->required();
  add_key_passphrase(c, o->passphrase_file);
  c->add_option("--digest", o->digest,
                "Sign only the order with this digest, from the proposer (default: ask on a terminal)");
  add_path(c, "--out", o->out, "Where to write the signed order ('-': standard output; default: FILE itself)");
  c->footer("Example:\n  quorumor root sign order.txt --key alice --passphrase-file pass.txt");
  run_with(c, o, chosen, sign_succession);
}

}  // namespace

Fallible<SuccessionPtr> join_copies(const Succession& one, const Succession& other, const std::string& name) {
  if (one.head().digest() != other.head().digest()) {
    return fail(name + " holds different orders; only copies of one order can be joined");
  }
  SuccessionHead head = one.head();
  for (std::size_t i = first_proposed_order(head); i < head.orders.size(); ++i) {
    std::vector<RootSignature>& both = head.orders[i].signatures;
    both.clear();
    std::ranges::set_union(one.head().orders[i].signatures, other.head().orders[i].signatures, std::back_inserter(both),
                           {}, &RootSignature::key, &RootSignature::key);
  }
  return Succession::assemble(std::move(head), one.body());
}

Fallible<SuccessionPtr> read_succession(const std::string& place) {
  BOOST_OUTCOME_TRY(const auto content, read_carrier(place, kSuccessionBytesMax));
  return open_copies(content.view(), input_name(place));
}

Fallible<void> check_succession_place(const std::string& place, const Succession* signed_order) {
  if (place == kStandardStream) return success();
  BOOST_OUTCOME_TRYV(check_names_file(place));
  if (holds_identity(folder_of(place))) {
    return fail(place + " is in a node's directory; give --out a file elsewhere");
  }
  if (!may_exist(place)) return success();
  const auto content = read_succession(place);
  const SuccessionPtr held = content ? content.value() : nullptr;
  if (!held) return fail(place + " exists and is not an order for a new term; give --out another name");
  const SuccessionHead& head = held->head();
  const bool is_copy = signed_order != nullptr && signed_order->head().digest() == head.digest();
  for (std::size_t i = first_proposed_order(head); i < head.orders.size(); ++i) {
    for (const RootSignature& one : head.orders[i].signatures) {
      if (is_copy && std::ranges::count(signed_order->head().orders[i].signatures, one.key, &RootSignature::key) > 0)
        continue;
      return fail(place + " has signatures that would be lost; give --out another name");
    }
  }
  return success();
}

void add_root_commands(CLI::App& app, Chosen& chosen) {
  auto* group = app.add_subcommand("root", "Replace a cluster's authority, with a root of offline keys");
  group->require_subcommand(0, 1);
  group->footer(
      "Example, to name a root while the authority is safe:\n"
      "  quorumor root keygen --key alice\n"
      "  quorumor authority root --threshold 2 alice.pub bob.pub carol.pub --authority ~/authority --dir "
      "/var/lib/quorumor\n"
      "And to begin a new term, with a new authority:\n"
      "  quorumor root propose --planned --authority ~/authority --from cluster.export --new-authority "
      "~/authority-2 --out order.txt\n"
      "  quorumor root sign order.txt --key alice\n"
      "  quorumor root sign order.txt --key bob\n"
      "  quorumor apply order.txt --dir /var/lib/quorumor");
  add_root_keys(group, chosen);
  add_root_propose(group, chosen);
  add_root_signing(group, chosen);
}

}  // namespace quorumor
