#include "pki/files/file_kind.h"

#include "base/magics.h"
#include "pki/files/carried.h"
#include "pki/files/later_format.h"

#include <algorithm>
#include <string_view>

namespace quorumor {
namespace {

struct FileKindText {
  FileKind kind;
  std::string_view start;
  const char* noun;
  const char* advice;
};

constexpr const char* kApplyAdvice = "give it to `quorumor apply FILE`";
constexpr const char* kVerifyAdvice = "check it with `quorumor verify FILE`";
constexpr const char* kPrivateKeyAdvice = "keep it secret, and on its own machine";

constexpr FileKindText kFileKindTexts[] = {
    {FileKind::bundle, any_version(kBundleMagic), "a bundle", "give it to `quorumor node install FILE` on its node"},
    {FileKind::order, any_version(kAuthorityRecordMagic), "an authority's order", kApplyAdvice},
    {FileKind::renewals, kRenewalsMagic, "a file of renewals", kApplyAdvice},
    {FileKind::root_order, kRootOrderMagic, "an order that names a root", kApplyAdvice},
    {FileKind::succession, kSuccessionMagic, "an order for a new term",
     "once the root has signed it, give it to `quorumor apply FILE`"},
    {FileKind::era_order, kEraOrderMagic, "an order that starts views", kApplyAdvice},
    {FileKind::node_export, kExportMagic, "an export", "give it to a command of the authority as --from FILE"},
    {FileKind::certificate, kCertificateMagic, "a certificate", kVerifyAdvice},
    {FileKind::view_chain, kViewChainMagic, "a chain of views", kVerifyAdvice},
    {FileKind::invitation, "qinv1-", "an invitation", "give it to a new node's agent as --invitation FILE"},
    {FileKind::request, "qreq2-", "a request for admission",
     "the authority takes its text as --request, and writes a bundle"},
    {FileKind::backup, R"({"format":"quorumor-authority-backup)", "an authority's backup",
     "keep it secret, and see `quorumor authority restore --help`"},
    {FileKind::private_key, kIdentityMagic, "a node's private key", kPrivateKeyAdvice},
    {FileKind::private_key, kSealedIdentityMagic, "a node's private key", kPrivateKeyAdvice},
    {FileKind::private_key, kAuthorityKeyMagic, "an authority's private key", kPrivateKeyAdvice},
    {FileKind::private_key, kRootKeyMagic, "a private root key", kPrivateKeyAdvice},
    {FileKind::private_key, kSealMagic, "a sealed private key", kPrivateKeyAdvice},
};

std::string file_kind_source(FileKind kind) {
  switch (kind) {
    case FileKind::bundle: return ". A bundle comes from `quorumor authority admit`";
    case FileKind::node_export: return ". An export comes from `quorumor export`";
    case FileKind::invitation: return ". An invitation comes from `quorumor authority invite`";
    default: return {};
  }
}

const FileKindText* find_file_kind(Bytes content) {
  const auto matches = [content](const FileKindText& one) { return as_text(content).starts_with(one.start); };
  const auto* const found = std::ranges::find_if(kFileKindTexts, matches);
  return found == std::end(kFileKindTexts) ? nullptr : found;
}

}  // namespace

std::optional<Failure> wrong_kind(const std::string& name, Bytes content, FileKind wanted) {
  if (auto later = later_format(name, content)) return later;
  const FileKindText* found = find_file_kind(content);
  if (found == nullptr) {
    const auto records = all_carried(content, name, StrayEnd::skipped);
    if (!records || records.value().empty()) return std::nullopt;
    if (auto later = later_format(name, records.value().front())) return later;
    found = find_file_kind(records.value().front());
  }
  if (found == nullptr || found->kind == wanted) return std::nullopt;
  const char* const expected = std::ranges::find(kFileKindTexts, wanted, &FileKindText::kind)->noun;
  return fail(name + " is " + found->noun + ", not " + expected + "; " + found->advice + file_kind_source(wanted));
}

std::optional<Failure> wrong_kind_at(const std::string& place, FileKind wanted) {
  constexpr std::size_t kExaminedBytesMax = 16 * 1024 * 1024;
  std::error_code ignored;
  if (is_stream_place(place) || !std::filesystem::is_regular_file(place, ignored)) return std::nullopt;
  const auto content = read_existing_file(place, kExaminedBytesMax, Privacy::open);
  return content ? wrong_kind(place, content.value().view(), wanted) : std::nullopt;
}

}  // namespace quorumor
