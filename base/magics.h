// The magics of all stored files: the six bytes with which each begins. Five name the format, and the last its version.
//
// A released magic never changes. tests/tidy.py refuses a magic that is defined elsewhere, and
// tests/cli/decoded_test.cpp requires that `quorumor decode` knows each one in this table.
#pragma once

#include <string_view>

namespace quorumor {

// Secret keys
inline constexpr std::string_view kIdentityMagic = "QIDEN1";
inline constexpr std::string_view kSealedIdentityMagic = "QIDNS1";
inline constexpr std::string_view kSealedRingMagic = "QRNGS1";
inline constexpr std::string_view kAuthorityKeyMagic = "QAUTH1";
inline constexpr std::string_view kRootKeyMagic = "QRKEY1";
inline constexpr std::string_view kSealMagic = "QSEAL1";

// A node's directory
inline constexpr std::string_view kRingMagic = "QRING6";
inline constexpr std::string_view kGenerationMagic = "QGENR1";
inline constexpr std::string_view kMemberLogMagic = "QMEMS1";
inline constexpr std::string_view kMemberChangeMagic = "QMEMS+";
inline constexpr std::string_view kSnapshotMagic = "QSNAP4";
inline constexpr std::string_view kSnapshotMagicWithAbsences = "QSNAP5";
inline constexpr std::string_view kVerdictMagic = "QVERD1";
inline constexpr std::string_view kGrowingVerdictMagic = "QVERD2";
inline constexpr std::string_view kAddressesMagic = "QADDR1";
inline constexpr std::string_view kAdmissionBookMagic = "QADMS1";
inline constexpr std::string_view kIssuedMagic = "QISSU1";
inline constexpr std::string_view kIsolationMagic = "QISOL1";
inline constexpr std::string_view kParametersMagic = "QPARM1";
inline constexpr std::string_view kBansMagic = "QBANS1";
inline constexpr std::string_view kForeignRevocationsMagic = "QFORN1";
inline constexpr std::string_view kStateMagic = "QSTAT1";
inline constexpr std::string_view kViewLogMagic = "QVLOG1";
inline constexpr std::string_view kOrphanedLogMagic = "QVLOST";
inline constexpr std::string_view kVoteFileMagic = "QVOTE1";
inline constexpr std::string_view kOutboxMagic = "QSENT1";
inline constexpr std::string_view kOutboxChangeMagic = "QSENT+";
inline constexpr std::string_view kPendingMagic = "QPEND1";

// Files that operators carry between machines
inline constexpr std::string_view kBundleMagic = "QBNDL1";
inline constexpr std::string_view kBundleMagicEndorsed = "QBNDL2";
inline constexpr std::string_view kAuthorityRecordMagic = "QRECD1";
inline constexpr std::string_view kAuthorityRecordMagicEndorsed = "QRECD2";
inline constexpr std::string_view kRenewalsMagic = "QRENW1";
inline constexpr std::string_view kRootOrderMagic = "QROOT1";
inline constexpr std::string_view kSuccessionMagic = "QTERM1";
inline constexpr std::string_view kEraOrderMagic = "QVERA1";
inline constexpr std::string_view kViewOrderMagic = "QVORD1";
inline constexpr std::string_view kViewChainMagic = "QVIEW1";
inline constexpr std::string_view kCertificateMagic = "QCERT1";
inline constexpr std::string_view kExportMagic = "QEXPT1";

// The first release's formats, which node/io/store/old_formats/ reads
inline constexpr std::string_view kFirstRingMagic = "QRING3";
inline constexpr std::string_view kFirstSnapshotMagic = "QSNAP2";

// The prefix that all versions of a format share.
constexpr std::string_view any_version(std::string_view magic) noexcept { return magic.substr(0, magic.size() - 1); }

}  // namespace quorumor
