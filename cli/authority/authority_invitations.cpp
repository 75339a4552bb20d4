// `quorumor authority invite`, `invitations` and `close`.
#include "base/pattern_advice.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/path_option.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "crypto/identity/record.h"
#include "node/io/store/host_port.h"
#include "pki/files/system_rng.h"
#include "pki/member_names.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace quorumor {
namespace {

struct InviteOptions {
  std::string authority, passphrase_file, out, pattern = "*", zone;
  std::vector<std::string> introducers, keymasters;
  std::size_t uses = 1;
  Duration expires = 24h;
  unsigned days = 365;
  std::uint32_t members = 0;
  bool json = false;
};

struct CloseOptions {
  CarriedOut out;
  std::string authority, passphrase_file, from, invitation;
  Voiding voiding;
  bool json = false;
};

// Only an older invitation is replaced, so that a mistyped path destroys nothing.
Fallible<void> check_invitation_place(const std::string& place) {
  if (place == kStandardStream) return success();
  BOOST_OUTCOME_TRYV(check_names_file(place));
  if (!may_exist(place) || read_token_line(kInvitationPrefix, place, kInvitationTokenMax, Privacy::open)) {
    return success();
  }
  return fail(place + " exists and is not an invitation; give --out another name");
}

// The authority does not know the cluster's beta, so this assumes the default.
void warn_of_thieves(const Ledger& ledger, std::size_t uses) {
  const auto is_member = [&ledger](const LedgerEntry& entry) { return !ledger.is_revoked(entry); };
  const auto members = static_cast<std::size_t>(std::ranges::count_if(ledger.entries(), is_member));
  const std::size_t tolerated = members / 10;
  if (uses <= tolerated) return;
  warn("a thief of this invitation could add " + std::to_string(uses) +
       (uses == 1 ? " lying member" : " lying members") + ", which may be more than the cluster tolerates");
}

Fallible<int> invite(const InviteOptions& o) {
  for (const std::string& address : o.introducers) {
    BOOST_OUTCOME_TRYV(parse_seed(address, "--introduce"));
  }
  BOOST_OUTCOME_TRYV(check_days(o.days));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  const std::int64_t now = unix_seconds(wall_now());
  const WallTime expires = wall_from_seconds(now + std::chrono::ceil<std::chrono::seconds>(o.expires).count());
  const Introducers told{o.introducers, o.members, o.members != 0 ? static_cast<std::uint32_t>(now) : 0};
  const InvitationRequest request{member_name_from(o.pattern),     o.zone,       o.uses, expires,
                                  std::chrono::hours{24} * o.days, o.keymasters, told};
  const bool overwrites = o.out != kStandardStream && may_exist(o.out);
  BOOST_OUTCOME_TRY(const std::string id, write_invitation(authority, key, request, o.out));
  if (overwrites) {
    warn("overwrote the earlier invitation in " + o.out +
         ", which does not close it; `quorumor authority invitations` shows whether its copies still admit nodes");
  }
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  if (const auto advice = advise_on_wildcard(request.pattern)) warn("--name " + *advice);
  warn_of_thieves(ledger, o.uses);
  const boost::json::object out{
      {"id", id}, {"name", request.pattern}, {"uses", o.uses}, {"expires", to_text(expires)}, {"invitation", o.out}};
  const std::string file = file_word(o.out);
  const std::string named = request.pattern == "*" ? "" : " named '" + request.pattern + "'";
  return print_answer_beside(
      {o.out, true}, o.json,
      "Invitation " + id + " admits " + std::to_string(o.uses) + (o.uses == 1 ? " node" : " nodes") + named +
          " until " + to_text(expires) +
          ".\nNote that date: members warn of the expiry only after the invitation has been used.\n" +
          "Keep it secret. Copy it to each new node, and run there:\n" +
          "  quorumor agent --dir NODEDIR --invitation " + file + "\n",
      out);
}

const char* state_of(const LedgerInvitation& invitation, WallTime now) {
  if (invitation.is_closed()) return "closed";
  if (invitation.used() >= invitation.uses()) return "used up";
  return now > invitation.expires ? "expired" : "open";
}

std::vector<Closure> closures_at(const NodeEvidence& node, const Authorities& signers) {
  std::vector<Closure> out;
  for (const ByteVector& record : node.closures) {
    if (!is_signed_record(record) || !signers.verify(SignDomain::closure, content_of(record), signature_of(record))) {
      continue;
    }
    if (auto closure = decode_closure(content_of(record))) out.push_back(std::move(closure).value());
  }
  return out;
}

// The ledger records a closure when it is signed. Only a node can show that `apply` has published it.
bool is_closing(const LedgerInvitation& invitation, const std::vector<Closure>& published, WallTime now) {
  const auto may_admit = [&](const LedgerInvitation::Range& range) {
    const auto last = static_cast<std::uint16_t>(range.end - 1);
    const auto ends_share = [&](const Closure& closure) { return closure.covers(invitation.key, last); };
    return invitation.next_number(range) < range.end && std::ranges::none_of(published, ends_share);
  };
  return invitation.is_closed() && now <= invitation.expires && std::ranges::any_of(invitation.ranges, may_admit);
}

// An authority that has learnt the invitation from a node lacks the shares that have admitted nobody.
bool may_have_unknown_shares(const Ledger& ledger, const LedgerInvitation& invitation) {
  const auto is_keymaster = [](const LedgerEntry& entry) { return entry.has_role(kKeymasterRole); };
  return std::ssize(invitation.ranges) < std::ranges::count_if(ledger.entries(), is_keymaster);
}

boost::json::array invited_names(const Ledger& ledger, const LedgerInvitation& invitation) {
  boost::json::array out;
  for (const auto& [number, use] : invitation.admitted) {
    const LedgerEntry* const entry = ledger.find_id(invited_id(invitation.key, number));
    if (entry != nullptr) out.emplace_back(entry->name);
  }
  return out;
}

Fallible<int> list_invitations(const CloseOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  Learned learned;
  std::vector<Closure> published;
  if (!o.from.empty()) {
    BOOST_OUTCOME_TRY(auto node, read_evidence(authority.cluster(), o.from));
    published = closures_at(node, authority.authorities());
    BOOST_OUTCOME_TRY(learned, learn_from(authority, o.from, std::move(node), {}));
  } else {
    warn_of_leak(authority);
  }
  BOOST_OUTCOME_TRY(const auto unknown, warn_of_unknown(authority));
  const std::vector<std::string> excluded = warn_of_excluded(learned, o.from);
  BOOST_OUTCOME_TRY(auto ledger, authority.ledger());
  std::vector<Row> rows;
  boost::json::array list;
  std::string doubts;
  bool has_closing = false;
  for (LedgerInvitation& one : ledger.invitations()) {
    for (const Credential& member : learned.excluded) {  // these count in USED, but are not stored
      if (member.admitted && member.admitted->invitation == one.key) one.admitted[member.admitted->number];
    }
    const char* const state = state_of(one, wall_now());
    if (std::string_view(state) != "open" && wall_now() <= one.expires && may_have_unknown_shares(ledger, one)) {
      doubts += one.id() +
                " may be open at other keymasters if this ledger is from an earlier backup; if so, close it, unless "
                "you have done that since.\n";
    }
    const bool closing = is_closing(one, published, wall_now());
    has_closing = has_closing || closing;
    rows.push_back({one.id(), one.pattern, one.zone.empty() ? "-" : one.zone, std::to_string(one.used()),
                    std::to_string(one.uses()), to_text(one.expires), closing ? "closing" : state});
    list.emplace_back(boost::json::object{{"id", one.id()},
                                          {"name", one.pattern},
                                          {"zone", one.zone},
                                          {"used", one.used()},
                                          {"uses", one.uses()},
                                          {"expires", to_text(one.expires)},
                                          {"state", state},
                                          {"closing", closing},
                                          {"members", invited_names(ledger, one)}});
  }
  std::string text = render_table({"ID", "NAME", "ZONE", "USED", "USES", "EXPIRES", "STATE"}, rows) + doubts;
  if (has_closing) {
    text +=
        "closing: the closure is signed, but the invitation admits nodes until `quorumor apply FILE --dir NODEDIR` "
        "publishes it. ";
    text += o.from.empty() ? "Add --from EXPORT to check.\n" : input_name(o.from) + " does not have it.\n";
  }
  if (o.from.empty() && !rows.empty()) text += "USED may be out of date; add --from EXPORT.\n";
  boost::json::object out;
  out["invitations"] = std::move(list);
  out["unknown"] = to_array(unknown);
  out["excluded"] = to_array(excluded);
  return print_answer(o.json, text, out);
}

// True if an earlier closure has voided an admission with this name. The ledger keeps only its number.
bool is_left_out(const std::string& name, const LedgerInvitation& invitation, const NodeEvidence& node) {
  const auto shows_it = [&](const ByteVector& record) {
    if (!is_signed_record(record)) return false;
    const auto member = decode_credential(content_of(record));
    if (!member || member.value().name != name) return false;
    return std::ranges::any_of(invitation.admitted, [&](const auto& use) {
      return use.second.is_void() && invited_id(invitation.key, use.first) == member.value().id;
    });
  };
  return std::ranges::any_of(node.credentials, shows_it) || std::ranges::any_of(node.issued, shows_it);
}

Fallible<int> write_closure(const CloseOptions& o) {
  if (o.from.empty() && !o.voiding.all) {
    return misuse("give --from EXPORT, so that the members that this invitation has admitted stay; or --keep-none");
  }
  BOOST_OUTCOME_TRYV(check_order_place(o.out.place));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  Voiding voiding = o.voiding;
  if (!o.from.empty()) {
    BOOST_OUTCOME_TRY(const auto node, read_evidence(authority.cluster(), o.from));
    BOOST_OUTCOME_TRY(const auto learned,
                      learn_from(authority, o.from, node, {true, voiding.all, {}, voiding.members}));
    BOOST_OUTCOME_TRY(const auto known, authority.ledger());
    BOOST_OUTCOME_TRY(const std::size_t index, find_invitation(known, o.invitation));
    std::erase_if(voiding.members, [&](const std::string& word) {
      if (learned.choices.contains(word)) return true;
      return known.find_name(word) == nullptr && is_left_out(word, known.invitations()[index], node);
    });
  }
  const auto hand_over = [&o](const AuthorityRecord& order) {
    return stage_carried(o.out, "ORDER", encode_record(order));
  };
  BOOST_OUTCOME_TRYV(authority.close(o.invitation, voiding, key, wall_now(), hand_over));
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  BOOST_OUTCOME_TRY(const std::size_t index, find_invitation(ledger, o.invitation));
  const LedgerInvitation& closed = ledger.invitations()[index];
  const auto kept = std::ranges::count_if(closed.admitted, [](const auto& use) {
    return !use.second.is_void() && !use.second.is_unknown();
  });
  const boost::json::array names = invited_names(ledger, closed);
  if (o.voiding.all && !names.empty()) {
    warn(std::to_string(names.size()) + " members, such as '" + std::string(names.front().as_string()) +
         "', stay because they were renewed; use `quorumor authority revoke NAME --reason TEXT` for each");
  }
  for (const std::string& word : voiding.members) {
    auto staying = members_to_revoke(ledger, word);
    if (!staying || staying.value().back().name != word || ledger.is_revoked(staying.value().back())) continue;
    warn("other members named '" + word + "' stay, because they were renewed or not admitted by this invitation: " +
         ids_with_admission_times(ledger, staying.value()) + "; revoke any that are not yours");
  }
  const bool evicts = o.voiding.all || !o.voiding.members.empty();
  const boost::json::object out{{"id", closed.id()}, {"kept", names}, {"order", o.out.place}};
  return print_answer_beside(o.out, o.json,
                             "The order closes invitation " + closed.id() +
                                 ". Admissions that stay valid: " + std::to_string(kept) +
                                 ".\nIt is not secret; pass it to any running node:\n  quorumor apply " +
                                 file_word(o.out.place) + (evicts ? " --force" : "") + " --dir NODEDIR\n",
                             out);
}

void add_void_unknown(CLI::App* command, bool& flag) {
  command->add_flag("--void-unknown", flag, "Also evict invited members that neither the authority nor the node knows");
}

void add_invite(CLI::App* group, Chosen& chosen) {
  auto* c =
      group->add_subcommand("invite", "Write an invitation, with which new nodes join while the authority is offline");
  const auto o = std::make_shared<InviteOptions>();
  add_authority_path(c, o->authority);
  c->add_option("--name", o->pattern, "The names that it admits; * stands for any characters (*)");
  c->add_option("--uses", o->uses, "How many nodes it admits, 1 to 4096 (1)");
  add_duration(c, "--expires", o->expires, "How long it admits nodes (24h)", 1s, 24h * 3650);
  c->add_option("--introduce", o->introducers, "HOST:PORT of a member for new nodes to contact; may repeat")
      ->required();
  c->add_option("--zone", o->zone, "The failure zone of the admitted nodes");
  c->add_option("--days", o->days, "How long each credential is valid after its admission (365)");
  c->add_option("--keymaster", o->keymasters, "A keymaster that gets a share of the uses; may repeat (all)")
      ->transform(typed_member);
  c->add_option("--members", o->members, "The cluster's current size, as for `admit`");
  add_path(c, "--out", o->out, "Where to write the invitation, one secret line ('-': standard output)")->required();
  add_key_passphrase(c, o->passphrase_file);
  c->footer(
      "Example:\n  quorumor authority invite --authority ~/authority --name 'web-*' --uses 20 --expires 1h "
      "--introduce 10.0.0.1:7947 --out web.invitation");
  run_with(c, o, chosen, invite);
}

}  // namespace

Fallible<std::string> write_invitation(const AuthorityDirectory& authority, const SigningKey& key,
                                       const InvitationRequest& request, const std::string& place) {
  BOOST_OUTCOME_TRYV(check_invitation_place(place));
  const auto hand_over = [&place](const InvitationToken& token) -> Fallible<Finish> {
    return Finish([&place, &token] {
      const WipedBytes record(encode_invitation(token));
      const WipedBytes line(to_vector(as_bytes(to_token_line(kInvitationPrefix, record.view()) + "\n")));
      return place == kStandardStream ? write_standard_output(line.view())
                                      : write_file_atomically(place, line.view(), Privacy::secret);
    });
  };
  SystemRng rng;
  BOOST_OUTCOME_TRY(const auto token, authority.invite(request, key, wall_now(), rng, hand_over));
  LedgerInvitation named;
  named.key = token.key.public_key();
  return named.id();
}

CLI::Option* add_closing(CLI::App* command, Closing& into) {
  add_void_unknown(command, into.voids_unknown);
  return command->add_flag("--keep-invitation", into.keeps_invitation,
                           "Leave the member's invitation open, although a copy on its disk can admit it again");
}

void add_close_invitation(CLI::App* command, CLI::Option* keep) {
  command->add_flag("--close-invitation")
      ->description("Close the member's invitation too, which is the default")
      ->excludes(keep);
}

Fallible<MembersToRevoke> learn_before_revoking(const AuthorityDirectory& authority, const std::string& member,
                                                const std::string& from, const Closing& closing, bool even_revoked) {
  Learned learned;
  std::set<NodeId> running;
  if (!from.empty()) {
    BOOST_OUTCOME_TRY(const auto before, authority.ledger());
    const auto typed = array_from_hex<sizeof(NodeId)>(member);
    const LedgerEntry* const known = typed ? before.find_newest(*typed) : before.find_name(member);
    const bool may_be_invited = known == nullptr || find_unexpired_invitation(before, known->id, wall_now());
    const bool closes =
        (may_be_invited && !closing.keeps_invitation) || (known != nullptr && known->has_role(kKeymasterRole));
    // Any admission that the node lacks may have this name. An invited member cannot use a name that has a role.
    const bool may_have_namesakes = !typed && (known == nullptr || known->roles.empty());
    BOOST_OUTCOME_TRY(auto node, read_evidence(authority.cluster(), from));
    for (const auto& [id, presence] : node.presence) {
      if (presence.listing == NodeEvidence::Presence::Listing::running) running.insert(id);
    }
    BOOST_OUTCOME_TRY(learned, learn_from(authority, from, std::move(node), {closes, !closes && !may_have_namesakes}));
    if (may_have_namesakes) {
      BOOST_OUTCOME_TRYV(warn_of_unknown(authority));
    }
  } else {
    warn_of_leak(authority);
  }
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  BOOST_OUTCOME_TRY(auto members, members_to_revoke(ledger, member, learned.excluded, even_revoked));
  if (!from.empty()) return MembersToRevoke{std::move(members), std::move(running)};
  const auto invited = ledger.invited();
  for (const Credential& one : members) {
    if (one.name == member && invited.contains(one.id)) {
      return misuse("an invitation may have given the name '" + member + "' to a new member; add --from EXPORT, or " +
                    "give the id from `quorumor members --json`");
    }
  }
  warn_of_heir(ledger, member);
  return MembersToRevoke{std::move(members)};
}

void warn_of_heir(const Ledger& ledger, const std::string& member) {
  const LedgerEntry* const entry = ledger.find_name(member);
  const auto may_give_name = [&member](const LedgerInvitation& one) {
    return !one.is_closed() && one.admitted.size() < one.uses() && matches_pattern(one.pattern, member);
  };
  if (entry == nullptr || !entry->roles.empty() || std::ranges::none_of(ledger.invitations(), may_give_name)) return;
  warn("'" + member + "' means " + to_hex(entry->id) + " here; if an invitation has given that name to a new member, " +
       "run `quorumor authority learn --from EXPORT` first");
}

void add_authority_invitations(CLI::App* group, Chosen& chosen) {
  add_invite(group, chosen);

  auto* c = group->add_subcommand("invitations", "List the invitations and their use");
  auto o = std::make_shared<CloseOptions>();
  add_authority_path(c, o->authority);
  add_from(c, o->from, "to learn the admissions from");
  c->footer("Example:\n  quorumor authority invitations --authority ~/authority --from cluster.export");
  run_with(c, o, chosen, list_invitations);

  c = group->add_subcommand("close", "Sign an order that closes an invitation");
  o = std::make_shared<CloseOptions>();
  c->add_option("ID", o->invitation, "The invitation's id, or its beginning")->required()->transform(typed_member);
  add_authority_path(c, o->authority);
  add_from(c, o->from, "to learn the admissions from");
  c->add_option("--except", o->voiding.members, "A member of this invitation to evict; may repeat")
      ->transform(typed_member);
  c->add_flag("--keep-none", o->voiding.all, "Evict all members of this invitation that were not renewed");
  add_void_unknown(c, o->voiding.unknown);
  add_carried_out(c, o->out, "Where to write the signed order")->required();
  add_key_passphrase(c, o->passphrase_file);
  c->footer("Example:\n  quorumor authority close 3fa9c04d --authority ~/authority --from cluster.export --out closed");
  run_with(c, o, chosen, write_closure);
}

}  // namespace quorumor
