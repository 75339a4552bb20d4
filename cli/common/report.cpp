#include "base/text.h"
#include "base/utf8.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/suggestions.h"

#include <boost/json/serialize.hpp>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <new>

namespace quorumor {

int report(const Failure& failure) {
  std::fprintf(stderr, "quorumor: %s\n", valid_utf8(one_line(complete_suggestions(failure.message))).c_str());
  return failure.is_usage() ? 2 : 1;
}

void warn(const std::string& message) {
  std::fprintf(stderr, "quorumor: warning: %s\n", valid_utf8(one_line(complete_suggestions(message))).c_str());
}

void exit_when_out_of_memory() noexcept {
  std::set_new_handler([] {
    static std::mutex first_thread;
    first_thread.lock();
    std::fflush(stdout);
    std::fputs("quorumor: out of memory; free some, or raise this process's limit (ulimit -v)\n", stderr);
    std::_Exit(1);
  });
}

int print_answer(bool as_json, const std::string& text, const boost::json::object& json) {
  const std::string out = as_json ? valid_utf8(boost::json::serialize(json)) + "\n" : text;
  const bool written = std::fwrite(out.data(), 1, out.size(), stdout) == out.size();
  if (std::fflush(stdout) != 0 || !written) {
    if (errno == EPIPE) return 0;  // `| head` has seen enough
    return report(fail("cannot write the answer to standard output; the command itself succeeded"));
  }
  return 0;
}

}  // namespace quorumor
