#include "node/io/store/introducer_file.h"

#include "pki/files/file.h"

namespace quorumor {
namespace {

constexpr const char* kIntroducerFile = "introducers";

}  // namespace

Fallible<void> keep_introducers(const std::filesystem::path& directory, const Bundle& former) {
  if (former.introducers.empty()) return success();
  return write_file_atomically(directory / kIntroducerFile, encode_bundle(former), Privacy::secret);
}

Introducers introducers_of(const std::filesystem::path& directory, const Bundle& bundle) {
  // `told` verifies and decodes the bundle's signed record of introducers.
  Introducers told = bundle.told();
  // In the first term, no former bundle exists.
  if (!told.empty() || bundle.authorities().term().number == 1) return told;
  const auto bytes = read_file(directory / kIntroducerFile, kBundleMax, Privacy::secret);
  const auto former = bytes && bytes.value() ? decode_bundle(*bytes.value()) : CredentialError::malformed;
  // The former record may also state the cluster's size. Only its addresses are taken.
  if (former && former.value().cluster() == bundle.cluster()) told.addresses = former.value().told().addresses;
  return told;
}

}  // namespace quorumor
