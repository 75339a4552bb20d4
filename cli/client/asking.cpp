#include "cli/client/asking.h"

#include "base/names.h"
#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/client/json_fields.h"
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

Fallible<boost::json::object> ask_status(const std::string& dir) {
  BOOST_OUTCOME_TRY(const auto body, ask_agent(dir, "GET", "/v1/status"));
  return parse_status(body);
}

Fallible<boost::json::object> ask_why(const std::string& dir, const std::string& member) {
  if (!is_valid_name(member)) {
    return misuse("'" + member + "' is not a member's name; use 1 to 64 characters of a-z, 0-9, '.', '_' and '-'");
  }
  BOOST_OUTCOME_TRY(const auto body, ask_agent(dir, "GET", "/v1/why?name=" + member));
  return parse_status(body);
}

Fallible<int> exit_if_joined(const std::string& dir, const boost::json::object& status) {
  if (is_true(status, "joined")) return 0;
  return fail(
      "this node has not joined a cluster; the agent's log says why, and so do the 'seed' lines of `quorumor "
      "status --dir " +
      shell_word(dir) + "` if it has join addresses");
}

}  // namespace quorumor
