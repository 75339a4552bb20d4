// The authority's log: everything that it has signed, and what it has learnt from nodes (docs/protocol/authority.md).
// It is for people, and for leak_check.h.
//
// JSON lines, in the order of writing. Every line has these texts, which are all that releases up to 0.6 write or need:
//   {"at":time,"did":word,"name":..,"id":hex,"serial":"u64","until":time,"reason":..}
// A text that does not apply is empty. "at" is the time of the signature. Later releases add:
//   "source"      "own": this authority did it; "learnt": a node showed it, at "learnt_at", and "by" names the signer;
//                 "ledger": only the ledger has it, as in a standby
//   "roles", "zone", "key"   of a credential; "key" also of a standby
//   "invitation", "detail"
//   "doubt"       of a learnt line: kDoubtLeak or kDoubtUnknown
//
// The newest lines are in the file `log`, within the size that release 0.6 reads. Older ones are in `log-archive`.
#pragma once

#include "base/function_ref.h"
#include "pki/ledger.h"

#include <boost/json/object.hpp>

#include <filesystem>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kAuthorityLogMax = 4 * 1024 * 1024;  // of the file `log`
// Of both files. Beyond it, the oldest quarter makes way for one line that says so.
inline constexpr std::size_t kAuthorityHistoryMax = 16 * kAuthorityLogMax;

inline constexpr const char* kDoubtLeak = "possible_leak";   // this authority has never signed it
inline constexpr const char* kDoubtUnknown = "cannot_tell";  // it has no record of it, but cannot have all records

using AuthorityLine = boost::json::object;
using AuthorityLines = std::vector<AuthorityLine>;

// --- making lines; their source is "own" ---

// An empty `at` means that the time is not known.
AuthorityLine plain_line(const char* did, std::optional<WallTime> at, const std::string& detail = {});
AuthorityLine credential_line(const char* did, const Credential& credential, WallTime at);
AuthorityLine revocation_line(const Revocation& revocation, const std::string& name);
AuthorityLine invitation_line(const Ledger& ledger, const LedgerInvitation& invitation, std::optional<WallTime> at);
// Empty unless `after` has closed a share or voided an admission of `before`, which may be nullptr.
std::optional<AuthorityLine> closure_line(const Ledger& ledger, const LedgerInvitation* before,
                                          const LedgerInvitation& after, WallTime at);
// The lines of the decision that has turned one ledger into the other.
AuthorityLines decision_lines(const Ledger& before, const Ledger& after, WallTime now);
// When the credential was signed, by its signer's clock.
WallTime signing_time(const Credential& credential);

// --- the files; writers hold the authority's lock ---

Fallible<std::string> read_log_text(const std::filesystem::path& folder);
// Replaces the whole log. An empty text removes the files.
Fallible<void> write_log_text(const std::filesystem::path& folder, std::string_view text);
std::string with_log_lines(std::string text, const AuthorityLines& lines);
// Writes the lines, and then calls `act`. If that fails, it removes them again.
Fallible<void> log_and_act(const std::filesystem::path& folder, const AuthorityLines& lines,
                           FunctionRef<Fallible<void>()> act);

// --- reading ---

struct AuthorityHistory {
  AuthorityLines lines;          // those that only the ledger has, then those of the files in their order
  std::size_t unwritten = 0;     // how many only the ledger has
  std::size_t damaged_line = 0;  // the number of the first line that is left out; 0: none
  bool has_old_lines = false;    // of a release that logged only credentials and revocations
};
// Ensures: every line has a source. `own`: the own ledger (own_ledger.h), or nullptr if it equals `ledger`.
AuthorityHistory parse_history(std::string_view text, const Ledger& ledger, const Ledger* own);
// The unwritten lines about what `after` no longer has, which would otherwise be lost.
AuthorityLines lines_to_preserve(const AuthorityHistory& history, const Ledger& after);
// Oldest first. A credential's line also gets "roles_added" and "roles_removed". Fails if a line is damaged.
Fallible<AuthorityLines> sorted_history(AuthorityHistory history, const std::string& file);

// Both combine the functions above. `file` is for messages.
Fallible<AuthorityLines> read_authority_log(const std::filesystem::path& folder, const Ledger& ledger);
Fallible<AuthorityLines> parse_authority_log(std::string_view text, const Ledger& ledger, const std::string& file);

// A text field; empty if the line lacks it.
std::string field_of(const AuthorityLine& line, std::string_view key);
std::optional<std::vector<std::string>> words_of(const AuthorityLine& line, std::string_view key);
std::uint64_t serial_of(const AuthorityLine& line);
bool is_credential_line(const AuthorityLine& line);
// True for an authority's credential that was learnt without a record of its signer. A later line may replace it.
bool lacks_signer(const AuthorityLine& line);

}  // namespace quorumor
