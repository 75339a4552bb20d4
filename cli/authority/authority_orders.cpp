#include "base/text.h"
#include "base/typed_text.h"
#include "cli/authority/authority_commands.h"
#include "cli/authority/revoked_members.h"
#include "cli/client/closures.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/path_option.h"
#include "cli/common/value_options.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

namespace json = boost::json;

struct VerdictOptions {
  CarriedOut out;
  std::string authority, member, reason, passphrase_file, from;
  std::vector<std::string> features;
  std::uint64_t generation = 0;
  Closing closing;
  bool json = false, anew = false;
};

Fallible<int> sign_revoke(const VerdictOptions& o) {
  if (!is_valid_reason(o.reason))
    return misuse("--reason takes at most " + std::to_string(limits::kRevocationReason) +
                  " printable ASCII characters: every node keeps and shows it");
  BOOST_OUTCOME_TRYV(check_order_place(o.out.place));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto found, learn_before_revoking(authority, o.member, o.from, o.closing, o.anew));
  const std::vector<Credential>& members = found.members;
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  RevocationRequest request{ids_of_members(members), o.reason, {}, o.closing};
  request.closing.is_informed = !o.from.empty();
  if (o.anew) request.anew.insert(request.ids.begin(), request.ids.end());
  const auto hand_over = [&o](const AuthorityDirectory::Orders& all) { return stage_orders(o.out, all); };
  BOOST_OUTCOME_TRY(const auto orders, authority.revoke_all(request, key, wall_now(), hand_over));
  const Revocation& revocation = std::get<Revocation>(orders.back().what);
  const NodeId& id = revocation.id;
  if (members.back().name.empty()) {
    warn("this authority has admitted no node with the id " + to_hex(id) +
         "; if that is a typing mistake, the node that "
         "you mean is still in the cluster");
  }
  json::object out;
  out["id"] = to_hex(id);
  out["serial"] = std::to_string(revocation.serial.value);
  out["at"] = to_text(revocation.at);
  out["reason"] = revocation.reason;
  out["order"] = o.out.place;
  BOOST_OUTCOME_TRY(const std::string several, report_revoked(authority, members, out));
  BOOST_OUTCOME_TRY(const auto kept, report_kept(authority, orders, found.running));
  out["kept"] = kept.all;
  std::string said;
  for (const AuthorityRecord& order : orders) {
    said += "Revoked " + revoked_member_text(members, order.id()) + ", serials up to " +
            std::to_string(std::get<Revocation>(order.what).serial.value) + ".\n" + closures_text(order);
  }
  return print_answer_beside(o.out, o.json,
                             said + kept.text + several + "Wrote " + (o.out.is_standard() ? "the order" : o.out.place) +
                                 " (no secret); pass it to any running node of the cluster:\n"
                                 "  quorumor apply " +
                                 file_word(o.out.place) +
                                 " --dir NODEDIR\n"
                                 "Then rotate the cluster key on a keymaster, because the revoked member knows it:\n"
                                 "  quorumor keys rotate --dir KEYMASTERDIR\n",
                             out);
}

Fallible<int> sign_force_leave(const VerdictOptions& o) {
  BOOST_OUTCOME_TRYV(check_order_place(o.out.place));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto id, authority.find_member(o.member));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  warn_of_heir(ledger, o.member);
  const ForceLeave order{id, Generation{o.generation}, wall_from_seconds(unix_seconds(wall_now()))};
  BOOST_OUTCOME_TRYV(authority.write_order(o.out.place, key, order, o.out.text));
  json::object out;
  out["id"] = to_hex(id);
  out["generation"] = std::to_string(o.generation);
  out["order"] = o.out.place;
  return print_answer_beside(o.out, o.json,
                             "Wrote " + (o.out.is_standard() ? "the order" : o.out.place) + ": generation " +
                                 std::to_string(o.generation) + " of " + o.member +
                                 " counts as left. Pass it to any running node:\n"
                                 "  quorumor apply " +
                                 file_word(o.out.place) + " --dir NODEDIR\n",
                             out);
}

Fallible<int> sign_enable(const VerdictOptions& o) {
  BOOST_OUTCOME_TRY(const Features features, parse_features(o.features));
  if ((features & (kViews | kVoters)) != 0)
    return misuse("views need a first view; use `quorumor authority start-views --from EXPORT`");
  BOOST_OUTCOME_TRYV(check_order_place(o.out.place));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  const FeatureOrder order{features, wall_from_seconds(unix_seconds(wall_now()))};
  BOOST_OUTCOME_TRYV(authority.write_order(o.out.place, key, order, o.out.text));
  json::object out;
  out["features"] = to_array(feature_names(features));
  out["order"] = o.out.place;
  return print_answer_beside(
      o.out, o.json,
      "Wrote " + (o.out.is_standard() ? "the order" : o.out.place) +
          " (no secret). When every member is upgraded, pass it to any running node. This cannot be "
          "undone:\n  quorumor apply " +
          file_word(o.out.place) + " --dir NODEDIR\n",
      out);
}

void add_member(CLI::App* c, VerdictOptions& o) {
  c->add_option("NAME", o.member, "The member's name, or its id")->transform(typed_member)->required();
}

void add_places(CLI::App* c, VerdictOptions& o) {
  add_authority_path(c, o.authority);
  add_carried_out(c, o.out, "Where to write the signed order")->required();
  add_key_passphrase(c, o.passphrase_file);
}

}  // namespace

Fallible<Features> parse_features(const std::vector<std::string>& names) {
  Features out = 0;
  for (const std::string& name : names) {
    const auto feature = parse_feature(word_from(name));
    if (!feature)
      return misuse("there is no feature '" + name +
                    "'; this release has: " + comma_list(feature_names(kSupportedFeatures)));
    out |= has_all(kBaseFeatures, *feature) ? kBaseFeatures : *feature;
  }
  return out;
}

void add_authority_orders(CLI::App* group, Chosen& chosen) {
  auto* c =
      group->add_subcommand("revoke", "Sign an order that permanently excludes a member, and closes its invitation");
  auto o = std::make_shared<VerdictOptions>();
  add_member(c, *o);
  add_places(c, *o);
  c->add_option("--reason", o->reason, "The reason; every node keeps it")->required();
  add_from(c, o->from, "to learn the invited members from, so that they stay");
  add_close_invitation(c, add_closing(c, o->closing));
  c->add_flag("--anew", o->anew,
              "Sign a new order instead of repeating an earlier one; use it if the member was readmitted and this "
              "ledger is out of date");
  c->footer(
      "A name means every member that has it, also a replaced machine. Give an id to revoke only one.\n"
      "Example:\n  quorumor authority revoke n2 --reason stolen --authority ~/authority --out n2.revoked");
  run_with(c, o, chosen, sign_revoke);

  c = group->add_subcommand("force-leave", "Sign an order that marks a crashed member as left");
  o = std::make_shared<VerdictOptions>();
  add_member(c, *o);
  add_places(c, *o);
  c->add_option("--generation", o->generation, "Its generation, as `quorumor members --json` shows it")
      ->required()
      ->check(whole_number());
  c->footer(
      "Example:\n  quorumor authority force-leave n2 --generation 117653645279101907 --authority ~/authority "
      "--out n2.left");
  run_with(c, o, chosen, sign_force_leave);

  c = group->add_subcommand("enable", "Sign an order that switches on features for the whole cluster");
  o = std::make_shared<VerdictOptions>();
  c->add_option("FEATURE", o->features,
                "The features to switch on: post-quantum, which needs OpenSSL 3.5 on every member; event-rate-200, "
                "event-rate-1000 or event-rate-2000. A rate allows all members together that many events a second. The "
                "highest rate counts")
      ->required();
  add_places(c, *o);
  c->footer("Example:\n  quorumor authority enable event-rate-200 --authority ~/authority --out rate.order");
  run_with(c, o, chosen, sign_enable);
}

}  // namespace quorumor
