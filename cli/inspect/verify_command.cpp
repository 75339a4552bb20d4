// `quorumor verify`: checks a certificate or a chain of views on a machine that need not know the cluster.
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "cli/inspect/certificate_view.h"
#include "cli/inspect/chain_report.h"
#include "pki/authority_directory.h"
#include "pki/era_order.h"
#include "pki/files/carried.h"
#include "pki/files/file.h"
#include "wire/links.h"

#include <algorithm>
#include <memory>

namespace quorumor {
namespace {

struct VerifyOptions {
  std::string file, authority;
  std::optional<int> members;
  std::optional<std::size_t> liars;
  bool json = false;
};

std::string trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kSpace);
  if (first == std::string_view::npos) return {};
  return std::string(text.substr(first, text.find_last_not_of(kSpace) + 1 - first));
}

// The key itself, a file with it, or the authority's directory.
Fallible<PublicKey> read_authority(const std::string& given) {
  if (const auto key = array_from_hex<32>(given)) return *key;
  std::error_code ignored;
  if (std::filesystem::is_directory(given, ignored)) {
    BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(given));
    return authority.root();
  }
  constexpr std::size_t kLongest = 1024;  // of a file with 64 digits
  BOOST_OUTCOME_TRY(const auto content, read_file(given, kLongest, Privacy::open));
  const auto key = content ? array_from_hex<32>(trimmed(as_text(*content))) : std::nullopt;
  if (key) return *key;
  return misuse("'" + given +
                "' is neither an authority's public key (64 hexadecimal digits), nor a file with one, nor an "
                "authority's directory; `quorumor authority show` prints the key");
}

// The ledger cannot supply the cluster's size, because it lacks invited members.
Fallible<int> verify_chain(const VerifyOptions& o, const PublicKey& key, Bytes file) {
  LiarBound bound{o.liars};
  if (o.members) bound.members = static_cast<std::size_t>(*o.members);
  const ChainReport report = report_chain(file, key, bound);
  const int printed = print_answer(o.json, report.text, report.json);
  return printed != 0 || report.is_proved ? printed : 1;
}

Fallible<int> verify_file(const VerifyOptions& o) {
  if (o.members && (*o.members < 1 || *o.members > static_cast<int>(kLinksMax))) {
    return misuse("--members takes 1 to " + std::to_string(kLinksMax));
  }
  BOOST_OUTCOME_TRY(const auto authority, read_authority(o.authority));
  if (const auto carried = read_carried(o.file, kViewChainBytesMax)) {
    if (as_text(carried.value()).starts_with(kViewChainMagic)) return verify_chain(o, authority, carried.value());
    if (decode_era_order(carried.value())) {
      return fail(input_name(o.file) +
                  " is an order for `quorumor start-views`; `quorumor view --export FILE` writes a chain");
    }
  }
  if (is_stream_place(o.file))
    return fail(input_name(o.file) + " has no intact chain of views; give a certificate as a file");
  if (o.liars) return misuse("--liars applies to a chain of views, and " + o.file + " is none");
  BOOST_OUTCOME_TRY(const auto file, read_file(o.file, kCertificateMax, Privacy::open));
  if (!file) return fail("there is no file " + o.file);
  const CertificateReport report = check_certificate(authority, *file, o.members);
  const int printed = print_answer(o.json, certificate_text(report), certificate_json(report));
  return printed != 0 || report.follows ? printed : 1;
}

}  // namespace

void add_verify_command(CLI::App& app, Chosen& chosen) {
  auto* const command = app.add_subcommand("verify", "Check a certificate or a chain of views, offline");
  const auto o = std::make_shared<VerifyOptions>();
  add_path(command, "FILE", o->file, "The file from `quorumor audit`, or from `quorumor view --export FILE`")
      ->required();
  add_path(command, "--authority", o->authority, "The authority's public key, a file with it, or its directory")
      ->required();
  command->add_option_function<int>(
      "--members", [o](const int& members) { o->members = members; },
      "The cluster's size at the time, if you know it; replaces a certificate's census, and gives a chain's --liars");
  command->add_option_function<std::uint16_t>(
      "--liars", [o](const std::uint16_t& liars) { o->liars = liars; },
      "The most members that may lie; a chain needs more signers, unless the authority has signed its first view");
  command->footer("Exits with 0 if the verdict follows from the file, with 1 if it does not.");
  run_with(command, o, chosen, verify_file);
}

}  // namespace quorumor
