#include "pki/files/later_format.h"

#include "base/magics.h"
#include "base/text.h"

#include <string_view>

namespace quorumor {
namespace {

// The newest version of each binary format.
constexpr std::string_view kNewestMagics[] = {kIdentityMagic,       kSealedIdentityMagic,
                                              kSealedRingMagic,     kAuthorityKeyMagic,
                                              kRootKeyMagic,        kSealMagic,
                                              kRingMagic,           kGenerationMagic,
                                              kMemberLogMagic,      kSnapshotMagicWithAbsences,
                                              kGrowingVerdictMagic, kAddressesMagic,
                                              kAdmissionBookMagic,  kIssuedMagic,
                                              kIsolationMagic,      kParametersMagic,
                                              kBansMagic,           kForeignRevocationsMagic,
                                              kStateMagic,          kViewLogMagic,
                                              kVoteFileMagic,       kPendingMagic,
                                              kBundleMagicEndorsed, kAuthorityRecordMagicEndorsed,
                                              kRenewalsMagic,       kRootOrderMagic,
                                              kSuccessionMagic,     kEraOrderMagic,
                                              kViewOrderMagic,      kViewChainMagic,
                                              kCertificateMagic,    kExportMagic,
                                              kOutboxMagic};

// A text format's name is its stem and a version number, followed by `end`.
struct NewestTextFormat {
  std::string_view stem;
  unsigned version;
  char end;
};
constexpr NewestTextFormat kNewestTextFormats[] = {{"qinv", 1, '-'},
                                                   {"qreq", 2, '-'},
                                                   {"quorumor-ledger-", 1, '"'},
                                                   {"quorumor-authority-", 1, '"'},
                                                   {"quorumor-authority-standby-", 1, '"'},
                                                   {"quorumor-authority-term-", 1, '"'},
                                                   {"quorumor-authority-backup-", 1, '"'}};

// The first field of a JSON file names its format. Returns other text unchanged.
std::string_view from_format_name(std::string_view text) {
  constexpr std::size_t kNameOffsetMax = 32;
  const std::size_t name = text.substr(0, kNameOffsetMax).find("quorumor-");
  return text.starts_with('{') && name != std::string_view::npos ? text.substr(name) : text;
}

}  // namespace

std::optional<std::string> later_format_name(Bytes content) {
  constexpr std::size_t kExaminedMax = 80;
  const std::string_view text = from_format_name(as_text(content).substr(0, kExaminedMax));
  for (const std::string_view newest : kNewestMagics) {
    if (text.size() < newest.size() || !text.starts_with(any_version(newest))) continue;
    const char version = text[newest.size() - 1];
    if (version > newest.back() && version <= '9') return std::string(text.substr(0, newest.size()));
  }
  for (const NewestTextFormat& newest : kNewestTextFormats) {
    if (!text.starts_with(newest.stem)) continue;
    const std::size_t end = text.find(newest.end, newest.stem.size());
    if (end == std::string_view::npos) continue;
    const std::string_view name = text.substr(0, end);
    if (parse_unsigned<unsigned>(name.substr(newest.stem.size())) > newest.version) return std::string(name);
  }
  return std::nullopt;
}

std::optional<Failure> later_format(const std::string& name, Bytes content) {
  const auto format = later_format_name(content);
  if (!format) return std::nullopt;
  return fail(name + " is in a later format (" + *format +
              ") than this release reads; keep it unchanged, and upgrade quorumor on this machine");
}

}  // namespace quorumor
