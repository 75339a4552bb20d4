#include "node/io/store/applicant_file.h"

#include "pki/files/file.h"

#include <string>

namespace quorumor {
namespace {

constexpr const char* kApplicantFile = "applicant";
constexpr std::size_t kApplicantBytesMax = 4096;

std::string applicant_mark(const PublicKey& key, std::string_view name) {
  return std::string(as_text(key)).append(name);
}

}  // namespace

Fallible<void> mark_applicant(const std::filesystem::path& directory, const PublicKey& key, std::string_view name) {
  return write_file_atomically(directory / kApplicantFile, as_bytes(applicant_mark(key, name)), Privacy::secret);
}

Fallible<bool> is_key_of_other_applicant(const std::filesystem::path& directory, const PublicKey& key,
                                         std::string_view name) {
  BOOST_OUTCOME_TRY(const auto mark, read_file(directory / kApplicantFile, kApplicantBytesMax, Privacy::secret));
  return mark && as_text(*mark).starts_with(as_text(key)) && as_text(*mark) != applicant_mark(key, name);
}

void unmark_applicant(const std::filesystem::path& directory) {
  std::error_code ignored;  // the next start tries again
  std::filesystem::remove(directory / kApplicantFile, ignored);
}

}  // namespace quorumor
