// `quorumor verify`: checks a certificate or a chain of views on a machine that need not know the cluster.
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "cli/inspect/certificate_view.h"
#include "cli/inspect/chain_report.h"
#include "cli/inspect/trusted_authority.h"
#include "pki/era_order.h"
#include "pki/files/carried.h"
#include "pki/files/file.h"
#include "pki/files/file_kind.h"
#include "wire/links.h"

#include <algorithm>
#include <memory>

namespace quorumor {
namespace {

struct VerifyOptions {
  std::string file, authority;
  std::optional<int> members;
  std::optional<std::size_t> liars;
  std::optional<std::uint32_t> term;
  bool json = false;
};

int print_verdict(const VerifyOptions& o, const TrustedAuthority& authority, bool follows, const std::string& text,
                  const boost::json::object& json) {
  if (follows && authority.may_be_succeeded) {
    warn(o.authority +
         " cannot tell whether the root has replaced it; if so, give the root's newest order as --authority");
  }
  const int printed = print_answer(o.json, text, json);
  return printed != 0 || follows ? printed : 1;
}

// The ledger cannot supply the cluster's size, because it lacks invited members.
Fallible<int> verify_chain(const VerifyOptions& o, const TrustedAuthority& authority, Bytes file) {
  LiarBound bound{o.liars};
  if (o.members) bound.members = static_cast<std::size_t>(*o.members);
  const ChainReport report = report_chain(file, authority, bound);
  return print_verdict(o, authority, report.is_proved, report.text, report.json);
}

CertificateReport report_certificate(const VerifyOptions& o, const TrustedAuthority& authority, Bytes file) {
  const auto decoded = decode_certificate(file);
  const auto refusal = decoded ? authority.refusal(decoded->certificate.endorsements) : std::nullopt;
  if (!refusal) return check_certificate(authority.key, file, o.members);
  CertificateReport refused;
  refused.findings.push_back({Finding::Rests::nowhere, *refusal});
  return refused;
}

Fallible<int> verify_file(const VerifyOptions& o) {
  if (o.members && (*o.members < 1 || *o.members > static_cast<int>(kLinksMax))) {
    return misuse("--members takes 1 to " + std::to_string(kLinksMax));
  }
  BOOST_OUTCOME_TRY(const auto authority, read_trusted_authority(o.authority, o.term));
  if (const auto carried = read_carried(o.file, kViewChainBytesMax)) {
    if (as_text(carried.value()).starts_with(kViewChainMagic)) return verify_chain(o, authority, carried.value());
    if (decode_era_order(carried.value())) {
      return fail(input_name(o.file) +
                  " is an order for `quorumor apply`; `quorumor view --export FILE` writes a chain");
    }
    if (const auto mistake = wrong_kind(input_name(o.file), carried.value(), FileKind::certificate)) return *mistake;
  }
  if (is_stream_place(o.file))
    return fail(input_name(o.file) + " has no intact chain of views; give a certificate as a file");
  if (o.liars) return misuse("--liars applies to a chain of views, and " + o.file + " is none");
  BOOST_OUTCOME_TRY(const auto file, read_file(o.file, kCertificateMax, Privacy::open));
  if (!file) return fail("there is no file " + o.file);
  const CertificateReport report = report_certificate(o, authority, *file);
  return print_verdict(o, authority, report.follows, certificate_text(report), certificate_json(report));
}

}  // namespace

void add_verify_command(CLI::App& app, Chosen& chosen) {
  auto* const command = app.add_subcommand("verify", "Check a certificate or a chain of views, offline");
  const auto o = std::make_shared<VerifyOptions>();
  add_path(command, "FILE", o->file, "The file from `quorumor audit`, or from `quorumor view --export FILE`")
      ->required();
  add_path(command, "--authority", o->authority,
           "The present authority: its public key, a file with it, its directory, or the root's newest order")
      ->required();
  command->add_option_function<std::uint16_t>(
      "--term", [o](const std::uint16_t& term) { o->term = term; },
      "The term of a key in --authority (1); always give it after a succession");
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
