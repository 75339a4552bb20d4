#include "cli/dashboard/dashboard_command.h"

#include "base/typed_text.h"
#include "cli/client/asking.h"
#include "cli/dashboard/server.h"
#include "pki/files/carried.h"

#include <algorithm>
#include <csignal>

namespace quorumor {
namespace {

struct DashboardOptions {
  std::string dir, token_file;
  dashboard::ServerSettings server;
};

// A token must fit into an HTTP header. Nothing limits the rate of guesses, so it must be long.
Fallible<std::string> read_dashboard_token(const std::string& file) {
  constexpr std::size_t kShortest = 16, kLongest = 256, kFileMax = 4096;
  BOOST_OUTCOME_TRY(const WipedBytes content, read_input(file, kFileMax, Privacy::provided));
  const std::string saved = saved_text(as_text(content.view())).value_or("");
  const std::string_view token = trim(saved);
  const bool is_printable = std::all_of(token.begin(), token.end(), [](char c) { return c > ' ' && c < 0x7f; });
  if (is_printable && token.size() >= kShortest && token.size() <= kLongest) return std::string(token);
  return fail("the token in " + input_name(file) +
              " must be one line of 16 to 256 ASCII characters without spaces, saved as UTF-8; "
              "make one with `openssl rand -hex 16`");
}

Fallible<int> serve_dashboard(const DashboardOptions& o) {
  dashboard::ServerSettings settings = o.server;
  if (!o.token_file.empty()) {
    BOOST_OUTCOME_TRY(settings.token, read_dashboard_token(o.token_file));
  }
  BOOST_OUTCOME_TRYV(ask_status(o.dir));  // reports a wrong directory
  BOOST_OUTCOME_TRY(const auto server, dashboard::Server::start(settings, o.dir));
  sigset_t ending;
  sigemptyset(&ending);
  for (const int signal : {SIGINT, SIGTERM}) sigaddset(&ending, signal);
  pthread_sigmask(SIG_BLOCK, &ending, nullptr);
  BOOST_OUTCOME_TRYV(print_all("Dashboard: " + server->url() + "\n" +
                               (settings.token.empty() ? "" : "The page asks for the token. ") + "Ctrl-C stops it.\n"));
  int received = 0;
  sigwait(&ending, &received);
  return 0;
}

}  // namespace

void add_dashboard_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<DashboardOptions>(app, chosen, "dashboard",
                                                "Serve a read-only web page about the cluster", serve_dashboard);
  CLI::App* const command = app.get_subcommand("dashboard");
  command->add_option("--listen", o->server.listen,
                      "HOST[:PORT], or :PORT for all IPv4 addresses; the page has no TLS (default: "
                      "127.0.0.1:9948, or a free port if that is taken)");
  add_path(command, "--token-file", o->token_file,
           "Read the token from this file, or - for standard input (default: a random one in the printed address)");
  command->add_option("--allow-host", o->server.hosts, "Also answer under this host name; repeatable");
}

}  // namespace quorumor
