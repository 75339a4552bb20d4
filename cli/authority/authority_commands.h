// Shared by the files that implement `quorumor authority ...`: each adds its commands to the group, and all answer in
// the same way.
#pragma once

#include "cli/common/run_with.h"
#include "pki/authority_directory.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

void add_authority_admission(CLI::App* group, Chosen& chosen);    // admit
void add_authority_views(CLI::App* group, Chosen& chosen);        // show | list
void add_authority_orders(CLI::App* group, Chosen& chosen);       // revoke | force-leave | enable
void add_authority_eras(CLI::App* group, Chosen& chosen);         // start-views
void add_authority_standby(CLI::App* group, Chosen& chosen);      // endorse
void add_authority_learn(CLI::App* group, Chosen& chosen);        // learn
void add_authority_renewal(CLI::App* group, Chosen& chosen);      // renew
void add_authority_invitations(CLI::App* group, Chosen& chosen);  // invite | invitations | close

struct LearnWishes {
  bool even_closed = false;                          // as in NodeEvidence
  bool is_quiet = false;                             // the command does not depend on knowing every admission
  std::vector<std::string> preferred{}, excepted{};  // as in NodeEvidence
  bool is_checked = false;                           // the caller has called warn_of_leak
};
// Adds --from. `use` says what the command takes from it.
CLI::Option* add_from(CLI::App* command, std::string& into, const std::string& use);
// `from`: as for read_source (node_source.h).
Fallible<NodeEvidence> read_evidence(const ClusterId& cluster, const std::string& from);
// What `authority learn --from` does, with its warnings.
Fallible<Learned> learn_from(const AuthorityDirectory& authority, const std::string& from,
                             const LearnWishes& wishes = {});
Fallible<Learned> learn_from(const AuthorityDirectory& authority, const std::string& from, NodeEvidence evidence,
                             const LearnWishes& wishes);
// Warns of signatures that the authority has not made, in its log and at the node, which may be nullptr.
// A failure of the check is only a warning, so that it holds up no revocation.
LeakReport warn_of_leak(const AuthorityDirectory& authority, const NodeEvidence* node = nullptr);
// Adds `possible_leak` and `cannot_tell`.
void add_leak_report(boost::json::object& out, const LeakReport& report);
// Warns of Learned::excluded. Returns those members as "NAME (ID)".
std::vector<std::string> warn_of_excluded(const Learned& learned, const std::string& from);
// Refuses to replace any file but one that begins with `magic`, so that a mistyped --out destroys nothing.
Fallible<void> check_output_place(const std::string& path, std::string_view magic, std::size_t limit, const char* noun);
// Warns of the members that keymasters have admitted and the ledger lacks. Returns their ids.
Fallible<std::vector<std::string>> warn_of_unknown(const AuthorityDirectory& authority);
// Warns if the word is a name that an invitation may have given to a member that the ledger lacks.
void warn_of_heir(const Ledger& ledger, const std::string& member);
// The ids that the node of --from lists as running. Has no value without --from.
using RunningMembers = std::optional<std::set<NodeId>>;
struct MembersToRevoke {
  std::vector<Credential> members;  // see members_to_revoke
  RunningMembers running{};
};
// Learns from `from`, if given, which id an invited member's name has now, and the admissions that the revocation's
// closures are to keep.
Fallible<MembersToRevoke> learn_before_revoking(const AuthorityDirectory& authority, const std::string& member,
                                                const std::string& from, const Closing& closing,
                                                bool even_revoked = false);
// Adds --keep-invitation and --void-unknown. Returns the first.
CLI::Option* add_closing(CLI::App* command, Closing& into);
// Adds --close-invitation, which states the default.
void add_close_invitation(CLI::App* command, CLI::Option* keep);
// Makes an invitation and writes its line. Returns its id.
Fallible<std::string> write_invitation(const AuthorityDirectory& authority, const SigningKey& key,
                                       const InvitationRequest& request, const std::string& place);
// An output's place as a word of a suggested command: FILE for standard output.
std::string file_word(const std::string& place);
// The name of either bit of kBaseFeatures gives both.
Fallible<Features> parse_features(const std::vector<std::string>& names);
// True if `inner` is `outer`, or lies below it.
bool is_within(const std::filesystem::path& inner, const std::filesystem::path& outer);
// Opens the key with the passphrase in this file, if one is named.
Fallible<SigningKey> key_of(const AuthorityDirectory& authority, const std::string& passphrase_file);
// As AuthorityDirectory::create_with, with warnings about the passphrase and the key.
Fallible<AuthorityDirectory> create_authority(const std::string& path, const std::string& label,
                                              const std::string& key_uri, const Passphrase& passphrase, Rng& rng);
// True if the directory is known to hold a whole authority. A command that has failed to make one checks this, because
// an earlier or a simultaneous run may have made it.
bool holds_authority(const std::filesystem::path& directory);
// Checks an authority that a repeated command keeps: its files must be usable, and its key must be at `key_uri` and
// open with `passphrase`, as far as these are given.
Fallible<void> check_kept_authority(const AuthorityDirectory& authority, const std::string& key_uri,
                                    const Passphrase& passphrase);
// An option that takes the PKCS#11 URI of a new key. `key` names that key in the help.
void add_key_uri(CLI::App* command, const std::string& name, std::string& into, const std::string& key);
inline constexpr const char* kTokenAdvice =
    "Back up the directory. No backup holds the key, so also make a standby with `quorumor authority endorse --out "
    "DIR`.";
// Adds `sealed`, and `key_uri` for a key in a token. Returns the same in words that follow "its key".
Fallible<std::string> describe_key(boost::json::object& out, const AuthorityDirectory& authority);
// Label, cluster id and public key; the term and the root, if the cluster has a root.
void describe(boost::json::object& out, const AuthorityDirectory& authority);
inline boost::json::array to_array(const std::vector<std::string>& items) {
  return boost::json::array(items.begin(), items.end());
}

}  // namespace quorumor
