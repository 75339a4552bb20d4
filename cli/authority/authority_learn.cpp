// `authority learn`: takes into the ledger what nodes have on their disks of this authority's decisions. A ledger from
// a backup lacks those that came after the backup: it would give a member a second id, and renew the credentials of
// revoked nodes.
#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/authority/node_source.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "crypto/identity/record.h"
#include "membership/table/floor_record.h"
#include "membership/table/member_log.h"
#include "node/io/store/given_renewals.h"
#include "node/io/store/old_formats/first_snapshot.h"
#include "pki/files/file.h"
#include "pki/files/file_kind.h"
#include "pki/files/later_format.h"
#include "pki/member_names.h"
#include "pki/times.h"
#include "services/admission/account.h"
#include "services/admission/admission_book.h"
#include "services/admission/issued.h"
#include "services/revocation/verdict_file.h"
#include "services/succession/bans.h"
#include "services/views/view_log.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

struct LearnOptions {
  std::string authority, from;
  bool json = false;
};

using Evidence = AuthorityDirectory::Evidence;
using MemberListing = Evidence::Presence::Listing;

void add_repeat(Bytes record, Evidence& out) {
  if (auto repeat = decode_repeat(record)) {
    for (AdmissionRecord& admission : *repeat) out.issued.push_back(std::move(admission.record));
  }
}

WallTime start_of(const Coordinate& claim) {
  return wall_from_millis(static_cast<std::int64_t>(claim.generation.value >> kGenerationRandomBits));
}

void add_members(const Snapshot& snapshot, Evidence& out) {
  out.has_member_list = true;
  for (const Floor& floor : snapshot.floors) out.presence[floor.id].started = start_of(floor.at);
  for (const SnapshotRecord& member : snapshot.members) {
    out.credentials.push_back(is_floor_record(member) ? member.body : member.credential);
    if (is_floor_record(member) || !is_signed_record(member.core)) continue;
    if (const auto core = decode_core(content_of(member.core))) {
      Evidence::Presence& presence = out.presence[core.value().id];
      presence.started = start_of(core.value().at);
      presence.listing = !member.gone                                 ? MemberListing::running
                         : member.gone->state == MemberState::evicted ? MemberListing::evicted
                                                                      : MemberListing::gone;
    }
  }
}

// False if the bytes are no admission book of this cluster.
bool add_book(const ClusterId& cluster, Bytes bytes, Evidence& out) {
  const auto book = AdmissionBook::decode(cluster, bytes);
  if (book) out.next_numbers = book->next_numbers();
  return book.has_value();
}

void add_account(const ClusterId& cluster, const Account& account, Evidence& out) {
  using Mark = AccountLine::Mark;
  for (const AccountLine& line : account) {
    if (line.mark == Mark::repeat) add_repeat(line.record, out);
    if (line.mark == Mark::book) add_book(cluster, line.record, out);
    const auto credential = decode_credential(content_of(line.record));
    if (!credential) continue;
    if (line.mark == Mark::keymaster) {
      out.answering_keymasters.insert(credential.value().identity);
      continue;
    }
    (line.mark == Mark::issued ? out.issued : out.credentials).push_back(line.record);
    if (line.mark == Mark::issued || line.mark == Mark::direct) continue;
    Evidence::Presence& presence = out.presence[credential.value().id];
    presence.answers = presence.answers || (line.mark != Mark::member && line.mark != Mark::namesake);
    presence.holds_name = presence.holds_name || line.mark == Mark::holder;
    if (line.mark != Mark::self && line.mark != Mark::current) continue;
    out.own_key = credential.value().identity;
    out.is_running = true;
    out.is_current = line.mark == Mark::current;
  }
}

// Adds what one of a node's files, or the output of `quorumor admissions`, says.
Fallible<void> add_evidence(const ClusterId& cluster, Bytes bytes, const std::string& file, Evidence& out) {
  if (const auto later = later_format(file, bytes)) return *later;
  const Failure foreign = fail(file + " is of another cluster");
  const auto verdicts = decode_verdicts(cluster, bytes);
  if (verdicts) {
    for (const VerdictRecord& held : verdicts.value()) {
      if (held.kind == RumorKind::endorsement) out.endorsements.push_back(held.record);
      if (held.kind == kTermRumor) out.term = decode_term_record(held.record);
      if (held.kind == RumorKind::revocation) out.revocations.push_back(held.record);
      if (held.kind == kClosureRumor) out.closures.push_back(held.record);
      if (held.kind == kLatestAdmissionRumor) out.issued.push_back(held.record);
      if (held.kind == kRepeatRumor) add_repeat(held.record, out);
    }
    return success();
  }
  if (verdicts.error() == VerdictFileError::wrong_cluster) return foreign;
  const auto log = decode_stored_members(cluster, bytes);
  if (log) {
    add_members(log.value().snapshot, out);
    return success();
  }
  if (log.error() == SnapshotError::wrong_cluster) return foreign;
  if (log.error() == SnapshotError::other_layout) {
    return fail(file + " was written by another version of quorumor; run its node with this version first");
  }
  if (const auto account = parse_account(as_text(bytes))) {
    add_account(cluster, *account, out);
    return success();
  }
  if (auto issued = Issued::decode(cluster, bytes)) {
    for (AdmissionRecord& admission : *issued) out.issued.push_back(std::move(admission.record));
    return success();
  }
  if (add_book(cluster, bytes, out)) return success();
  const auto bundle = decode_bundle(bytes);
  if (!bundle) {
    if (const auto mistake = wrong_kind(file, bytes, FileKind::node_export)) return *mistake;
    return fail(file + " is damaged, or is not an export; write one on a node with `quorumor export --out FILE`");
  }
  if (bundle.value().cluster() != cluster) return foreign;
  out.credentials.push_back(join_record(bundle.value().credential.content, bundle.value().credential.signature));
  out.own_key = bundle.value().credential.credential.identity;
  out.term = bundle.value().authorities().term();
  return success();
}

// The agent's list is newer than its file, but incomplete until the agent has joined.
void add_agent_members(const api::AgentAnswers& agent, Evidence& out) {
  if (agent.status.joined) {
    out.has_member_list = true;
    for (auto& [id, presence] : out.presence) presence.listing = MemberListing::forgotten;
  }
  for (const api::Member& member : agent.members) {
    const auto id = array_from_hex<sizeof(NodeId)>(member.id);
    if (!id) continue;
    const bool is_live = (member.state == "alive" || member.state == "suspect") && !member.failed;
    out.presence[*id].answers = is_live && !member.lapsed;
    out.presence[*id].listing = is_live                     ? MemberListing::running
                                : member.state == "evicted" ? MemberListing::evicted
                                                            : MemberListing::gone;
  }
}

// Requires: `out` has the node's term.
Fallible<void> add_decisions(const ClusterId& cluster, const NodeSource& source, Evidence& out) {
  for (const char* const name : {"renewals", kGivenRenewalsFile}) {
    const ByteVector* const part = source.find(name);
    if (part == nullptr) continue;
    const auto list = decode_renewals(*part);
    if (!list) return source.damage_in(name);
    for (const Bytes record : list->endorsements) out.endorsements.push_back(to_vector(record));
    for (const Bytes record : list->credentials) out.renewals.push_back(to_vector(record));
  }
  if (const ByteVector* const part = source.find("bans")) {
    const auto bans = Bans::decode(cluster, *part);
    if (!bans) return source.damage_in("bans");
    for (const Ban& ban : *bans) {
      if (out.term && ban.authority == out.term->authority) out.banned.insert(ban.key);
    }
  }
  if (const ByteVector* const part = source.find("views")) {
    const auto log = ViewLog::decode(cluster, *part);
    if (!log) return source.damage_in("views");
    out.era = log->view()->number.era;
    out.era_order = log->order();
  }
  return success();
}

// Warns of what the node states without a signature. Returns the banned members as "NAME (ID)".
Fallible<std::vector<std::string>> warn_of_unsigned(const AuthorityDirectory& authority, const Evidence& node,
                                                    const std::string& from) {
  BOOST_OUTCOME_TRY(const std::uint32_t era, authority.last_era());
  if (node.era > std::max(era, first_era_of(authority.term().number))) {
    warn(from + " is in era " + std::to_string(node.era) +
         ", but lacks the signed order that began it; learn from another node before you start the views again");
  }
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  std::vector<std::string> banned;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (node.banned.contains(entry.identity) && !ledger.is_revoked(entry)) banned.push_back(name_and_id(entry));
  }
  if (!banned.empty()) {
    warn(from + " bans these members, which a former term had evicted: " + comma_list(banned) +
         "; the ledger takes no ban, so revoke each of them");
  }
  return banned;
}

Fallible<int> learn(const LearnOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto node, read_evidence(authority.cluster(), o.from));
  const LeakReport leak = warn_of_leak(authority, &node);
  BOOST_OUTCOME_TRY(const auto learned, learn_from(authority, o.from, node, {.is_checked = true}));
  BOOST_OUTCOME_TRY(const auto banned, warn_of_unsigned(authority, node, input_name(o.from)));
  BOOST_OUTCOME_TRY(const auto unknown, warn_of_unknown(authority));
  if (const auto may_renew = authority.check_may_renew(); !may_renew) warn(may_renew.error().message);
  const std::size_t credentials = learned.verified_credentials, revocations = learned.verified_revocations;
  boost::json::object out;
  out["credentials"] = credentials;
  out["revocations"] = revocations;
  out["learned_credentials"] = learned.credentials;
  out["learned"] = learned.revocations;
  out["banned"] = to_array(banned);
  out["unknown"] = to_array(unknown);
  add_leak_report(out, leak);
  return print_answer(o.json,
                      o.from + " has " + std::to_string(credentials) +
                          (credentials == 1 ? " credential and " : " credentials and ") + std::to_string(revocations) +
                          (revocations == 1 ? " revocation; " : " revocations; ") +
                          std::to_string(learned.credentials) + " and " + std::to_string(learned.revocations) +
                          " of them were not in the ledger.\n",
                      out);
}

void warn_of_repeat(const Learned::Repeated& repeat) {
  const std::string others = comma_list(repeat.others);
  if (repeat.winner.empty()) {
    warn("a keymaster has admitted " + others + " under one id; choose the one that stays with `quorumor authority " +
         "renew NAME --from EXPORT`, or by its key if the names are equal");
  } else {
    warn("a keymaster has admitted " + repeat.winner + " and " + others +
         " under one id; a renewal or a closure keeps " +
         "only the first, so the other needs a new invitation and an empty directory");
  }
}

}  // namespace

// A node's credential decides its term, so that part comes after `verdicts`.
Fallible<NodeEvidence> evidence_of(const ClusterId& cluster, const NodeSource& source) {
  NodeEvidence out;
  for (const char* name : {"verdicts", "members", "credential", "admissions", "issued", "account", "file"}) {
    if (const ByteVector* const part = source.find(name)) {
      BOOST_OUTCOME_TRYV(add_evidence(cluster, *part, source.name_of(name), out));
    }
  }
  BOOST_OUTCOME_TRYV(add_decisions(cluster, source, out));
  if (source.find("credential") != nullptr) out.exported_at = source.time;
  if (const auto agent = source.agent()) {
    add_agent_members(*agent, out);
    if (agent->status.joined) out.known_until = source.time;
  }
  return out;
}

Fallible<NodeEvidence> read_evidence(const ClusterId& cluster, const std::string& from) {
  BOOST_OUTCOME_TRY(const NodeSource source, read_source(from));
  return evidence_of(cluster, source);
}

CLI::Option* add_from(CLI::App* command, std::string& into, const std::string& use) {
  return add_path(command, "--from", into, "The file from `quorumor export`, or a node's directory, " + use);
}

LeakReport warn_of_leak(const AuthorityDirectory& authority, const NodeEvidence* node) {
  const auto checked = authority.check_for_leak(node, wall_now());
  if (!checked) {
    warn("cannot check whether the authority's key has leaked: " + checked.error().message);
    return {};
  }
  const LeakReport& report = checked.value();
  if (!report.possible_leak.empty()) {
    warn("possible leak of the authority's key: this authority has never issued " + some_of(report.possible_leak) +
         "; unless you have used a copy of its directory, replace the authority: see `quorumor root --help`");
  }
  if (!report.cannot_tell.empty()) {
    warn("this authority cannot tell who issued the credentials of " + some_of(report.cannot_tell) + ", because " +
         report.why_unknown + "; compare them with your own records, and replace the authority if one is not yours");
  }
  return report;
}

void add_leak_report(boost::json::object& out, const LeakReport& report) {
  out["possible_leak"] = to_array(report.possible_leak);
  out["cannot_tell"] = to_array(report.cannot_tell);
}

std::vector<std::string> warn_of_excluded(const Learned& learned, const std::string& from) {
  std::vector<std::string> out;
  out.reserve(learned.excluded.size());
  for (const Credential& member : learned.excluded) out.push_back(name_and_id(member));
  if (out.empty()) return out;
  warn("these members get no renewal, because of an order that " + input_name(from) + " lacks: " + comma_list(out) +
       "; publish it with `quorumor apply FILE`. To keep members that joined after you closed their invitation, " +
       "first write that order again with --from");
  return out;
}

Fallible<std::vector<std::string>> warn_of_unknown(const AuthorityDirectory& authority) {
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const std::vector<UnknownAdmission> unknown = unknown_admissions(ledger, wall_now());
  std::vector<std::string> ids;
  ids.reserve(unknown.size());
  for (const UnknownAdmission& one : unknown) {
    ids.push_back(to_hex(invited_id(ledger.invitations()[one.invitation].key, one.number)));
  }
  if (!unknown.empty()) {
    warn("this leaves out " + describe_unknown(ledger, unknown) +
         "; give --from an export of that keymaster or of an older member");
  }
  return ids;
}

Fallible<Learned> learn_from(const AuthorityDirectory& authority, const std::string& from, const LearnWishes& wishes) {
  BOOST_OUTCOME_TRY(auto evidence, read_evidence(authority.cluster(), from));
  return learn_from(authority, from, std::move(evidence), wishes);
}

Fallible<Learned> learn_from(const AuthorityDirectory& authority, const std::string& from, NodeEvidence evidence,
                             const LearnWishes& wishes) {
  evidence.even_closed = wishes.even_closed;
  evidence.preferred = wishes.preferred;
  evidence.excepted = wishes.excepted;
  if (!wishes.is_checked) warn_of_leak(authority, &evidence);
  BOOST_OUTCOME_TRY(auto learned, authority.learn(evidence, wall_now()));
  for (const std::string& name : learned.conflicts) {
    warn("a credential of '" + name +
         "' is left out: this ledger has given the name to another id; `quorumor members --json` shows both "
         "ids: "
         "revoke the wrong one by its id, not by the name");
  }
  if (!learned.contested.empty()) {
    warn("renewals skip these members, because their names have newer holders: " + some_of(learned.contested) +
         "; they stay valid until they expire or are revoked");
  }
  for (const Learned::Repeated& repeat : learned.repeats) warn_of_repeat(repeat);
  if (wishes.even_closed && !wishes.is_quiet && !learned.unjoined.empty()) {
    warn(from + " has never seen these admitted nodes, which the order keeps: " + some_of(learned.unjoined) +
         "; revoke any that are not yours");
  }
  if (!learned.unasked.empty() && !wishes.is_quiet) {
    warn(from + " may not know every member that " + comma_list(learned.unasked) +
         " admitted; if that keymaster is lost or stolen, continue, and invite any missing member again; otherwise "
         "give --from its export");
  }
  return learned;
}

void add_authority_learn(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("learn", "Import a node's admissions, renewals, revocations and era");
  const auto o = std::make_shared<LearnOptions>();
  add_authority_path(c, o->authority);
  add_from(c, o->from, "to learn from")->required();
  c->footer(
      "Run this after a restore, to recover decisions made since the backup.\n"
      "Example:\n"
      "  quorumor authority learn --authority ~/authority --from cluster.export");
  run_with(c, o, chosen, learn);
}

}  // namespace quorumor
