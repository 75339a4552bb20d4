// The program's entry: hardens the process, and runs the one command that was chosen.
#include "cli/build_info.h"
#include "cli/command_line.h"
#include "cli/common/answer.h"
#include "crypto/primitives/secret.h"
#include "node/io/store/core_dumps.h"
#include "node/io/tls/openssl_secrets.h"
#include "quorumor/version.h"
#include "wire/limits.h"

#include <openssl/crypto.h>

#include <csignal>
#include <exception>
#include <string>
#include <utility>

namespace {

// Scripts read the first line, which is the same as the output of --version.
int print_version(bool as_json) {
  using quorumor::limits::kVersion;
  std::string text = std::string("quorumor ") + quorumor::kVersionText + "\ncommit: " + quorumor::build_commit() +
                     "\nprotocol: " + std::to_string(kVersion) + "\n";
  boost::json::object libraries;
  for (const auto& [name, version] : quorumor::library_versions()) {
    text += name + ": " + version + "\n";
    libraries[name] = version;
  }
  return quorumor::print_answer(as_json, text,
                                {{"version", quorumor::kVersionText},
                                 {"commit", quorumor::build_commit()},
                                 {"protocol_min", kVersion},
                                 {"protocol_max", kVersion},
                                 {"libraries", std::move(libraries)}});
}

}  // namespace

int main(int argc, char** argv) {
  // A reader that went away and a file that grew over its limit are errors to report, not reasons to die.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  quorumor::exit_when_out_of_memory();
  quorumor::make_openssl_wipe();
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CRYPTO_STRINGS, nullptr);  // 60 KB; the texts of TLS errors remain
  quorumor::crypto_init();
  // Every command: `node` and `authority` hold keys too, and their children (`dev`) harden themselves.
  if (const auto hardened = quorumor::forbid_core_dumps(); !hardened) return quorumor::report(hardened.error());
  try {
    return quorumor::parse_command_line(argc, argv, {quorumor::build_commit(), print_version})();
  } catch (const std::exception& error) {
    return quorumor::report(quorumor::fail(error.what()));
  }
}
