#include "cli/root/succession_view.h"

#include "base/duration_text.h"
#include "cli/authority/authority_commands.h"
#include "cli/client/admin_views.h"
#include "cli/common/table.h"
#include "cli/root/root_commands.h"
#include "services/keys/cluster_options.h"
#include "services/succession/order/root_change.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kOrderTitleWidth = 15;

std::string order_line(const std::string& title, const std::string& value) {
  return padded(title, kOrderTitleWidth) + value + "\n";
}

Credential listed_credential(const Succession::Listed& member) {
  return decode_credential(content_of(member.record)).value();
}

std::vector<Credential> credentials_by_name(const Succession& succession) {
  std::vector<Credential> out;
  out.reserve(succession.members().size());
  for (const Succession::Listed& member : succession.members()) out.push_back(listed_credential(member));
  std::ranges::sort(out, {}, &Credential::name);
  return out;
}

ViewPtr ordered_view(const Succession& succession) {
  const auto order = decode_view_order(succession.first_view());
  return order ? order->view : nullptr;
}

std::vector<std::string> names_by_rank(const AgreedView& view) {
  std::vector<ViewMember> members = view.members;
  std::ranges::sort(members, {}, &ViewMember::rank);
  return api::list_of(members, [](const ViewMember& member) { return member.name; });
}

// A root, and those of its keys that have signed, in hexadecimal.
struct RootProgress {
  Root root;
  std::vector<std::string> signed_by{};
};

RootProgress progress_of_order(const SuccessionHead& head, std::size_t index) {
  RootProgress out{signers_of(head, index)};
  for (const RootSignature& one : head.orders[index].signatures)
    out.signed_by.push_back(to_hex(out.root.keys[one.key]));
  return out;
}

bool has_interim_order(const SuccessionHead& head) { return first_proposed_order(head) + 1 < head.orders.size(); }

RootProgress present_root_of(const SuccessionHead& head) { return progress_of_order(head, first_proposed_order(head)); }

// An order of release 0.5 can name a root that does not sign it.
RootProgress next_root_of(const SuccessionHead& head) {
  return has_interim_order(head) ? progress_of_order(head, head.orders.size() - 1) : RootProgress{head.newest().root};
}

std::string root_progress_text(const std::string& title, const RootProgress& progress) {
  const Root& root = progress.root;
  std::string out = order_line(title, to_hex(root.fingerprint()) + ", " + root.to_string() + " keys");
  for (const PublicKey& key : root.keys) {
    const bool has_signed = std::ranges::count(progress.signed_by, to_hex(key)) > 0;
    out += order_line("", to_hex(key) + (has_signed ? "  has signed" : ""));
  }
  return out;
}

std::string roots_text(const Succession& succession) {
  const RootProgress present = present_root_of(succession.head()), next = next_root_of(succession.head());
  return root_progress_text("signing root", present) +
         (next.root == present.root ? order_line("next root", "the same") : root_progress_text("NEW ROOT", next));
}

std::string signature_count_text(const std::string& root_name, const RootProgress& progress) {
  return text(progress.signed_by.size()) + ", and the " + root_name + " needs " +
         std::to_string(progress.root.threshold);
}

std::string parameters_text(const ClusterParameters& p) {
  return std::string(suite_text(p.suite)) + ", defense " + (p.defense ? "on" : "OFF") +
         (p.path_attacker ? " against an on-path attacker" : "") + ", beta " + beta_text(p.beta_ppm) + ", epsilon 1e-" +
         std::to_string(p.epsilon_exponent) + ", at least " + std::to_string(p.min_interval_s) + " s apart (floor " +
         std::to_string(p.interval_floor_s) + " s)";
}

std::vector<std::string> retained_names(const Succession& succession, const AgreedView& view) {
  return api::list_of(view.retained, [&succession](const ViewVoter& voter) {
    return listed_credential(*succession.find(voter.id, voter.identity)).name;
  });
}

std::string first_view_text(const Succession& succession) {
  const ViewPtr view = ordered_view(succession);
  if (!view) return order_line("first view", "none");
  const char* const voting = view->voting == Voting::named ? "named voters" : "all members vote";
  return order_line("first view", to_string(view->number) + ", " + voting + ", beta " + beta_text(view->beta_ppm) +
                                      " (" + std::to_string(view->liars) + " liars), lease " +
                                      to_text(Duration{view->lease})) +
         order_line("", "by rank: " + comma_list(names_by_rank(*view))) +
         (view->retained.empty() ? ""
                                 : order_line("", "absent voters: " + comma_list(retained_names(succession, *view))));
}

std::string draws_text(const Credential& c) {
  if (!c.draws) return "-";
  return to_hex(Bytes(c.draws->tip).first(4)) + " from hour " + std::to_string(c.draws->first.value);
}

boost::json::object root_json(const Root& root) {
  return {{"fingerprint", to_hex(root.fingerprint())},
          {"threshold", root.threshold},
          {"keys", to_array(api::list_of(root.keys, [](const PublicKey& key) { return to_hex(key); }))}};
}

boost::json::object listed_json(const Credential& c) {
  boost::json::object out{{"name", c.name},
                          {"id", to_hex(c.id)},
                          {"key", to_hex(c.identity)},
                          {"zone", c.zone},
                          {"roles", to_array(c.roles)},
                          {"serial", std::to_string(c.serial.value)},
                          {"not_before", to_text(c.not_before)},
                          {"not_after", to_text(c.not_after)}};
  if (c.draws) {
    out["first_draw"] = std::to_string(c.draws->first.value);
    out["draw_tip"] = to_hex(c.draws->tip);
  }
  return out;
}

}  // namespace

std::string listed_members_text(const Succession& succession) {
  std::vector<Row> rows;
  for (const Credential& c : credentials_by_name(succession)) {
    rows.push_back({c.name, text(c.zone), text(c.roles), to_hex(c.identity), to_hex(c.id), text(c.serial.value),
                    to_text(c.not_before), to_text(c.not_after), draws_text(c)});
  }
  return "Members that stay: " + text(rows.size()) + "\n" +
         render_table({"NAME", "ZONE", "ROLES", "KEY", "ID", "SERIAL", "VALID FROM", "VALID UNTIL", "DRAWS"}, rows);
}

std::string succession_text(const Succession& succession) {
  const SuccessionHead& head = succession.head();
  const SuccessionOrder& order = succession.order();
  std::string out = order_line("cluster", head.label + " (" + to_hex(head.cluster()) + ")");
  for (std::uint32_t number = 1; number < order.term.number; ++number) {
    const bool is_interim = number > 1 && head.orders[number - 2].body_size == 0;
    out += order_line("term " + text(number), is_interim ? "only changes the root"
                                                         : "had the authority " + to_hex(head.term(number).authority));
  }
  out += order_line("term " + text(order.term.number),
                    std::string(order.is_planned ? "planned" : "AFTER A LEAK") + ", proposed at " + to_text(order.at));
  out += order_line("new authority", to_hex(order.term.authority)) + roots_text(succession);
  out += order_line("features", comma_list(feature_names(order.term.features)));
  out += order_line("epochs", parameters_text(order.parameters)) + first_view_text(succession);
  return out + order_line("digest", to_hex(head.digest())) + "\n" + listed_members_text(succession);
}

boost::json::object succession_json(const Succession& succession) {
  const SuccessionHead& head = succession.head();
  const SuccessionOrder& order = succession.order();
  const ClusterParameters& p = order.parameters;
  boost::json::array members, former;
  for (const Credential& c : credentials_by_name(succession)) members.emplace_back(listed_json(c));
  for (std::uint32_t number = 1; number < order.term.number; ++number) {
    former.emplace_back(to_hex(head.term(number).authority));
  }
  boost::json::object out;
  out["label"] = head.label;
  out["cluster"] = to_hex(head.cluster());
  out["term"] = order.term.number;
  out["planned"] = order.is_planned;
  out["at"] = to_text(order.at);
  out["digest"] = to_hex(head.digest());
  out["authority"] = to_hex(order.term.authority);
  out["former_authorities"] = std::move(former);
  out["root"] = root_json(present_root_of(head).root);
  out["signed_by"] = to_array(present_root_of(head).signed_by);
  out["next_root"] = root_json(order.term.root);
  out["next_signed_by"] = to_array(next_root_of(head).signed_by);
  out["features"] = to_array(feature_names(order.term.features));
  out["epochs"] = boost::json::object{{"suite", suite_text(p.suite)},
                                      {"defense", p.defense},
                                      {"path_attacker", p.path_attacker},
                                      {"beta", beta_text(p.beta_ppm)},
                                      {"epsilon", "1e-" + std::to_string(p.epsilon_exponent)},
                                      {"interval_min_s", p.min_interval_s},
                                      {"interval_floor_s", p.interval_floor_s}};
  out["first_view"] = nullptr;
  if (const ViewPtr view = ordered_view(succession)) {
    out["first_view"] = boost::json::object{{"view", to_string(view->number)},
                                            {"voting", view->voting == Voting::named ? "named" : "everybody"},
                                            {"beta", beta_text(view->beta_ppm)},
                                            {"lease_ms", view->lease.count()},
                                            {"members", to_array(names_by_rank(*view))},
                                            {"retained", to_array(retained_names(succession, *view))}};
  }
  out["members"] = std::move(members);
  return out;
}

std::string changes_text(const ShownChanges& shown) {
  using Kind = MemberChange::Kind;
  if (!shown.changes) return "\nThe file does not say who is dropped and who is new; add --from EXPORT to see that.\n";
  std::string out = shown.node.empty()
                        ? "\nChanges, by the proposer's unsigned note (add --from with your own export to check it):\n"
                        : "\nChanges, compared with " + shown.node + ":\n";
  for (const Kind kind : {Kind::dropped, Kind::added, Kind::changed}) {
    std::vector<std::string> members;
    for (const MemberChange& one : *shown.changes) {
      if (one.kind == kind) members.push_back(one.name + " (" + to_hex(one.id) + ")");
    }
    out += order_line(to_string(kind), members.empty() ? "nobody" : comma_list(members));
  }
  return out;
}

boost::json::value changes_json(const ShownChanges& shown) {
  if (!shown.changes) return nullptr;
  boost::json::object out{{"source", shown.node.empty() ? "proposer" : "node"}};
  for (const char* const kind : {"dropped", "new", "changed"}) out[kind] = boost::json::array();
  for (const MemberChange& one : *shown.changes) {
    out[to_string(one.kind)].as_array().emplace_back(boost::json::object{{"name", one.name}, {"id", to_hex(one.id)}});
  }
  return out;
}

Fallible<Finish> stage_succession(const std::string& place, const Succession& succession,
                                  const std::optional<MemberChanges>& note) {
  std::string content = to_text_block(kSuccessionKind, succession.file()) + (note ? encode_changes_note(*note) : "");
  if (place != kStandardStream) return stage_file(place, as_bytes(content), Privacy::secret);
  return Finish([all = std::move(content)] { return write_standard_output(as_bytes(all)); });
}

std::string succession_next_step(const Succession& succession, const std::string& place) {
  const SuccessionHead& head = succession.head();
  const std::string file = place == kStandardStream ? "FILE" : shell_word(place);
  std::string count = "Signatures: " + signature_count_text("root", present_root_of(head)) + ". ";
  if (has_interim_order(head)) count += "By new keys: " + signature_count_text("new root", next_root_of(head)) + ". ";
  if (!first_unsigned_order(head))
    return count + "Carry it out at any member:\n  quorumor apply " + file + " --dir NODEDIR\n";
  return count + "Each signer compares the digest with the proposer's, and runs:\n  quorumor root sign " + file +
         " --key KEY\n";
}

}  // namespace quorumor
