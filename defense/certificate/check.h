// Checks a certificate (certificate.h) with nothing but the authority's public key: offline, by somebody who has never
// seen the cluster. The result says finding by finding what follows from signatures and arithmetic, and what rests on
// the word of the node that made the file.
//
// Of a death it proves: which epoch a keymaster announced, that epoch's census, and which members accused the subject
// under that epoch, at the very claim that the file shows. It cannot prove: that the epoch was still in force, the
// cluster's size at the time, that the ids ranked are those of the members that there were (no member signs that list:
// "roster unproven"), which of them were out of reach, that the subject did not refute in time, and that it did not
// answer the maker's last probe. So "enough observers accused" always rests on the maker's word.
//
// The file needs the k accusers of the size that it states, and also the k of the signed census. A cluster can shrink
// before the next census, so a file dated kShrinkLeast or more after the announcement needs only the k of a quarter of
// the census, but never that of fewer than four members, where one liar would be enough. A verifier that knows the
// cluster's size can give it in place of the census.
//
// Cost: three signature checks an accuser, and (m, k) once: milliseconds at 1,000 members. A hostile file costs no more
// than one of its size, 0.3 s at kCertificateMax, because the first check that fails ends the work.
#pragma once

#include "defense/certificate/certificate.h"

#include <string>
#include <vector>

namespace quorumor {

struct Finding {
  enum class Rests : std::uint8_t {
    on_proof,  // signatures and arithmetic
    on_word,   // the maker says so
    nowhere    // it does not hold: the verdict does not follow
  } rests = Rests::nowhere;
  std::string text;
};
const char* to_string(Finding::Rests rests) noexcept;  // "proven", "word", "refused"

struct CertificateReport {
  bool follows = false;
  std::string subject, maker;  // names; empty if the file does not prove them
  std::optional<Certificate::Verdict> verdict;
  WallTime at;
  std::vector<Certificate::Ranked> ranked;  // of a death: the observers, to compare with the authority's own list
  std::vector<Finding> findings;  // in the order of the argument; after one that rests nowhere there is no more
};

// No node lowers its n sooner than this after members have gone.
inline constexpr std::chrono::minutes kShrinkLeast{2};

// `members`: the cluster's size at the time of a death, if the verifier knows it; 1 to kLinksMax.
CertificateReport check_certificate(const PublicKey& authority, Bytes file,
                                    std::optional<std::uint32_t> members = std::nullopt);

}  // namespace quorumor
