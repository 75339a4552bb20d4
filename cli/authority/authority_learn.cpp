// `authority learn`: takes into the ledger what nodes have on their disks of this authority's decisions. A ledger from
// a backup lacks those that came after the backup: it would give a member a second id, and renew the credentials of
// revoked nodes.
#include "cli/authority/authority_commands.h"
#include "cli/client/closures.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "crypto/identity/record.h"
#include "membership/table/member_log.h"
#include "pki/files/file.h"
#include "pki/times.h"
#include "services/revocation/verdict_file.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

struct LearnOptions {
  std::string authority, from;
  bool json = false;
};

using Evidence = AuthorityDirectory::Evidence;

// Adds the signed records of a node's file `verdicts`, `members` or `credential`.
Fallible<void> add_evidence(const ClusterId& cluster, Bytes bytes, const std::string& file, Evidence& out) {
  const Failure foreign = fail(file + " is of another cluster");
  const auto verdicts = decode_verdicts(cluster, bytes);
  if (verdicts) {
    for (const VerdictRecord& held : verdicts.value()) {
      if (held.kind == RumorKind::endorsement) out.endorsements.push_back(held.record);
      if (held.kind == RumorKind::revocation) out.revocations.push_back(held.record);
      if (held.kind == kClosureRumor) out.closures.push_back(held.record);
    }
    return success();
  }
  if (verdicts.error() == VerdictFileError::wrong_cluster) return foreign;
  const auto log = decode_members(cluster, bytes);
  if (log) {
    for (const SnapshotRecord& member : log.value().snapshot.members) out.credentials.push_back(member.credential);
    return success();
  }
  if (log.error() == SnapshotError::wrong_cluster) return foreign;
  if (log.error() == SnapshotError::other_layout) {
    return fail(file + " was written by another version of quorumor; run its node with this version first");
  }
  if (const auto listed = parse_admissions(as_text(bytes))) {
    out.credentials.insert(out.credentials.end(), listed->begin(), listed->end());
    return success();
  }
  const auto bundle = decode_bundle(bytes);
  if (!bundle)
    return fail(file +
                " is damaged, or is not a node's `verdicts` or `members` file, or the output of `quorumor admissions`");
  if (bundle.value().cluster() != cluster) return foreign;
  out.credentials.push_back(join_record(bundle.value().credential.content, bundle.value().credential.signature));
  return success();
}

// `from`: a node's directory, or a copy of one of the three files in it that matter. A node that knows of no revocation
// has no file `verdicts`.
Fallible<Evidence> read_evidence(const ClusterId& cluster, const std::string& from) {
  std::error_code ignored;
  std::vector<std::string> files{from};
  if (std::filesystem::is_directory(from, ignored)) {
    files.clear();
    for (const char* name : {"verdicts", "members", "credential"}) {
      files.push_back((std::filesystem::path(from) / name).string());
    }
  }
  Evidence out;
  for (const std::string& file : files) {
    BOOST_OUTCOME_TRY(const auto bytes, read_file(file, std::max(kVerdictBytesMax, kMemberLogBytesMax), Privacy::open));
    if (!bytes && files.size() > 1) continue;
    if (!bytes) return fail(file + " does not exist; give a node's directory, or `verdicts` or `members` of one");
    BOOST_OUTCOME_TRYV(add_evidence(cluster, *bytes, file, out));
  }
  // A running agent writes `members` only every few seconds.
  if (const auto running = ask_admissions(from); files.size() > 1 && running) {
    out.credentials.insert(out.credentials.end(), running.value().begin(), running.value().end());
  }
  return out;
}

Fallible<int> learn(const LearnOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto learned, learn_from(authority, o.from));
  const std::size_t credentials = learned.verified_credentials, revocations = learned.verified_revocations;
  boost::json::object out;
  out["credentials"] = credentials;
  out["revocations"] = revocations;
  out["learned_credentials"] = learned.credentials;
  out["learned"] = learned.revocations;
  return print_answer(o.json,
                      o.from + " has " + std::to_string(credentials) + " credentials and " +
                          std::to_string(revocations) + " revocations; " + std::to_string(learned.credentials) +
                          " and " + std::to_string(learned.revocations) + " of them were not in the ledger.\n",
                      out);
}

}  // namespace

Fallible<AuthorityDirectory::Learned> learn_from(const AuthorityDirectory& authority, const std::string& from,
                                                 bool even_closed) {
  BOOST_OUTCOME_TRY(auto evidence, read_evidence(authority.cluster(), from));
  evidence.even_closed = even_closed;
  BOOST_OUTCOME_TRY(auto learned, authority.learn(evidence, wall_now()));
  for (const std::string& name : learned.conflicts) {
    warn("a credential of '" + name +
         "' is left out: this ledger has given the name or the key to another id; `quorumor members --json` shows both "
         "ids: "
         "revoke the wrong one by its id, not by the name");
  }
  if (!learned.displaced.empty()) {
    warn(
        std::to_string(learned.displaced.size()) + " invited members, such as '" + learned.displaced.front() +
        "', share their name with a later admission, and will not be renewed; if one still runs, give it another name");
  }
  return learned;
}

void add_authority_learn(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("learn", "Import a node's admissions and revocations into the ledger");
  const auto o = std::make_shared<LearnOptions>();
  add_path(c, "--authority", o->authority, "The authority's directory")->required();
  add_path(c, "--from", o->from, "A node's directory, or a copy of its file `members` or `verdicts`")->required();
  c->footer(
      "Run this after a restore, to recover decisions made since the backup.\n"
      "Example:\n"
      "  quorumor authority learn --authority ~/authority --from /var/lib/quorumor");
  run_with(c, o, chosen, learn);
}

}  // namespace quorumor
