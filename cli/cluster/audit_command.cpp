// `quorumor audit`: a member's whole story at one node, with the evidence for its last verdict.
#include "base/magics.h"
#include "cli/client/asking.h"
#include "cli/cluster/why_view.h"
#include "cli/common/answer.h"
#include "cli/inspect/certificate_view.h"
#include "cli/inspect/trusted_authority.h"
#include "pki/files/file.h"

#include "base/names.h"
#include "cli/common/value_options.h"
#include "node/api/readings.h"

#include <memory>

namespace quorumor {

namespace {

struct AuditOptions {
  std::string dir, name, out;
  bool json = false;
};

constexpr std::string_view kFileBegins = any_version(kCertificateMagic);

// A mistyped path must not destroy another file.
Fallible<void> write_certificate(const std::string& path, Bytes certificate) {
  BOOST_OUTCOME_TRYV(check_may_create(path));
  const auto older = read_file(path, kCertificateMax, Privacy::open);
  const bool is_free =
      older && (!older.value() || as_text(*older.value()).substr(0, kFileBegins.size()) == kFileBegins);
  if (!is_free) return fail(path + " exists and is no certificate; choose another name");
  return write_file_atomically(path, certificate, Privacy::open);
}

std::string evidence_text(const AuditOptions& o, const std::string& authority, Bytes certificate,
                          const CertificateReport& report) {
  std::string out = "\nEvidence:\n" + certificate_text(report);
  if (o.out.empty()) return out;
  const auto decoded = decode_certificate(certificate);
  const std::string term = decoded ? term_option_for(decoded->certificate.endorsements) : std::string();
  return out + "\nWrote " + o.out + " (no secret). Anybody can check it:\n  quorumor verify " + shell_word(o.out) +
         " --authority " + authority + term + "\n";
}

Fallible<int> audit(const AuditOptions& o) {
  if (!is_valid_member_name(o.name)) return misuse("'" + o.name + "' is not a member's name or id");
  BOOST_OUTCOME_TRY(auto told, ask_for(o.dir, api::GetAudit{o.name}));
  const api::Why& why = told.why;
  const std::string authority = text(told.authority);
  const auto key = array_from_hex<32>(authority);
  const auto certificate = from_hex(text(told.certificate));
  if (!key || (!certificate && told.certificate)) return fail("the agent's answer is damaged");
  if (!certificate) {
    if (!o.out.empty()) {
      return fail(o.name + " is " + text(why.state) + ", and the agent has not declared it dead since it started; " +
                  "there is nothing to certify");
    }
    const std::string none = "\nEvidence: none; this node holds no death, leave or eviction of it.\n";
    return print_answer(o.json, why_text(why) + none, told.source);
  }
  const CertificateReport report = check_certificate(*key, *certificate);
  if (!o.out.empty()) {
    BOOST_OUTCOME_TRYV(write_certificate(o.out, *certificate));
  }
  const std::string shown = why_text(why) + evidence_text(o, authority, *certificate, report);
  told.source["evidence"] = certificate_json(report);
  return print_answer(o.json, shown, told.source);
}

}  // namespace

void add_audit_command(CLI::App& app, Chosen& chosen) {
  auto* const command =
      app.add_subcommand("audit", "Show a member's history and the evidence for its death or eviction");
  const auto o = std::make_shared<AuditOptions>();
  command->add_option("NAME", o->name, "A member's name, or its id")->transform(typed_member)->required();
  add_node_directory(command, o->dir, "The running node's directory")->required();
  add_path(command, "--out", o->out, "Also write the evidence to this file, for `quorumor verify`");
  run_with(command, o, chosen, audit);
}

}  // namespace quorumor
