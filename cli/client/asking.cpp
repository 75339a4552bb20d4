#include "cli/client/asking.h"

#include "base/names.h"
#include "cli/client/waiting_agent.h"
#include "node/api/readings.h"
#include "pki/files/file.h"

#include <cerrno>
#include <cstdio>

namespace quorumor {

bool print_now(const std::string& text) {
  const bool written = std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  return std::fflush(stdout) == 0 && written;
}

Fallible<int> print_all(const std::string& text) {
  if (!print_now(text) && errno != EPIPE) return fail("cannot write to standard output");
  return 0;
}

Fallible<api::Members> ask_members(const std::string& dir, const std::string& match) {
  api::GetMembers request{};
  if (!match.empty()) request.match = match;
  return call_agent(dir, request);
}

Fallible<boost::json::value> next_entry(AdminClient& client, const std::string& ended) {
  BOOST_OUTCOME_TRY(const auto line, client.next_line());
  if (!line) return fail(ended);
  BOOST_OUTCOME_TRY(auto entry, read_answer<api::Received<api::Error>>(*line));
  if (entry.error) return fail(text(entry.error));
  return boost::json::value(std::move(entry.source));
}

Fallible<void> check_member_name(const std::string& name) {
  if (is_valid_member_name(name)) return success();
  return misuse("'" + name + "' is not a member's name; use 1 to 253 characters of a-z, 0-9, '.', '_' and '-'");
}

Fallible<api::Received<api::Status>> ask_status(const std::string& dir) {
  BOOST_OUTCOME_TRY(auto status, ask_any_status(dir));
  const auto waiting = waiting_status(status);
  if (waiting) return fail(api::waiting_line(*waiting));
  return status;
}

Fallible<api::Received<api::Status>> ask_any_status(const std::string& dir) { return ask_for(dir, api::GetStatus{}); }

Fallible<api::Received<api::Why>> ask_why(const std::string& dir, const std::string& member) {
  BOOST_OUTCOME_TRYV(check_member_name(member));
  return ask_for(dir, api::GetWhy{member});
}

Fallible<int> exit_if_joined(const std::string& dir, const api::Status& status) {
  if (status.joined) return 0;
  return fail(
      "this node has not joined a cluster; the agent's log says why, and so do the 'seed' lines of `quorumor "
      "status --dir " +
      shell_word(dir) + "` if it has join addresses");
}

}  // namespace quorumor
