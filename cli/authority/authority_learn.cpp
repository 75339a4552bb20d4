// `authority learn`: takes into the ledger what nodes have on their disks of this authority's decisions. A ledger from
// a backup lacks those that came after the backup: it would give a member a second id, and renew the credentials of
// revoked nodes.
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "membership/table/member_log.h"
#include "pki/files/file.h"
#include "services/revocation/verdict_file.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

struct LearnOptions {
  std::string authority, from;
  bool json = false;
};

// What this authority has signed.
struct Found {
  std::vector<Credential> credentials;
  std::vector<Revocation> revocations;
};

void add_credential(const Authorities& authorities, Bytes record, Found& found) {
  if (!is_signed_record(record)) return;
  const Rumor rumor{RumorKind::credential, record, {}};
  auto verified = verify_credential(authorities, rumor.content(), rumor.signature());
  if (verified) found.credentials.push_back(std::move(verified.value().credential));
}

// False: it is no file of verdicts.
Fallible<bool> read_verdicts(Authorities& authorities, const ClusterId& cluster, Bytes bytes, const std::string& file,
                             Found& found) {
  const auto records = decode_verdicts(cluster, bytes);
  if (!records) {
    if (records.error() == VerdictFileError::wrong_cluster) return fail(file + " is of another cluster");
    return false;
  }
  authorities.endorse_all(endorsements_of(records.value()));
  for (const VerdictRecord& held : records.value()) {
    const Rumor rumor{held.kind, held.record, {}};
    if (held.kind != RumorKind::revocation || !is_signed_record(held.record)) continue;
    const auto revocation = decode_revocation(rumor.content());
    if (!revocation || !authorities.verify(SignDomain::revocation, rumor.content(), rumor.signature())) continue;
    found.revocations.push_back(revocation.value());
  }
  return true;
}

Fallible<bool> read_members(const Authorities& authorities, const ClusterId& cluster, Bytes bytes,
                            const std::string& file, Found& found) {
  const auto log = decode_members(cluster, bytes);
  if (!log) {
    if (log.error() == SnapshotError::wrong_cluster) return fail(file + " is of another cluster");
    if (log.error() == SnapshotError::other_layout) {
      return fail(file + " was written by another version of quorumor; run its node with this version first");
    }
    return false;
  }
  for (const SnapshotRecord& member : log.value().snapshot.members) {
    add_credential(authorities, member.credential, found);
  }
  return true;
}

bool read_own(const Authorities& authorities, Bytes bytes, Found& found) {
  const auto bundle = decode_bundle(bytes);
  if (!bundle) return false;
  const SignedCredential& own = bundle.value().credential;
  add_credential(authorities, join_record(own.content, own.signature), found);
  return true;
}

// `from`: a node's directory, or a copy of one of the three files in it that matter. A node that knows of no revocation
// has no file `verdicts`.
Fallible<Found> read_decisions(const AuthorityDirectory& authority, const std::string& from) {
  std::error_code ignored;
  std::vector<std::string> files{from};
  if (std::filesystem::is_directory(from, ignored)) {
    files.clear();
    for (const char* name : {"verdicts", "members", "credential"}) {  // the first names standby authorities
      files.push_back((std::filesystem::path(from) / name).string());
    }
  }
  Authorities authorities = authority.authorities();
  Found out;
  for (const std::string& file : files) {
    BOOST_OUTCOME_TRY(const auto bytes, read_file(file, std::max(kVerdictBytesMax, kMemberLogBytesMax), Privacy::open));
    if (!bytes && files.size() > 1) continue;
    if (!bytes) return fail(file + " does not exist; give a node's directory, or `verdicts` or `members` of one");
    BOOST_OUTCOME_TRY(const bool are_verdicts, read_verdicts(authorities, authority.cluster(), *bytes, file, out));
    if (are_verdicts) continue;
    BOOST_OUTCOME_TRY(const bool are_members, read_members(authorities, authority.cluster(), *bytes, file, out));
    if (are_members || read_own(authorities, *bytes, out)) continue;
    return fail(file + " is damaged, or is not a node's `verdicts` or `members` file");
  }
  return out;
}

Fallible<int> learn(const LearnOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(auto found, read_decisions(authority, o.from));
  const std::size_t credentials = found.credentials.size(), revocations = found.revocations.size();
  BOOST_OUTCOME_TRY(const auto learned, authority.learn(std::move(found.credentials), found.revocations, wall_now()));
  for (const std::string& name : learned.conflicts) {
    warn("a credential of '" + name +
         "' is left out: this ledger has given the name or the key to another id; `quorumor members --json` shows both "
         "ids: "
         "revoke the wrong one by its id, not by the name");
  }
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

void add_authority_learn(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("learn", "Import a node's admissions and revocations into the ledger");
  const auto o = std::make_shared<LearnOptions>();
  add_path(c, "--authority", o->authority, "The authority's directory")->required();
  add_path(c, "--from", o->from, "A node's directory, or a copy of its file `members` or `verdicts`")->required();
  c->footer(
      "Run this after a restore, to recover decisions made since the backup.\n"
      "Example:\n"
      "  quorumor authority learn --authority ~/authority --from /var/lib/quorumor");
  add_authority_common(c, o, chosen, [](const LearnOptions& options) { return finish(learn(options)); });
}

}  // namespace quorumor
