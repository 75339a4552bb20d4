// A keymaster's announcement that a new epoch begins or an old one retires. Cluster-wide parameters are set only here.
// Each announcement names the digest of its predecessor. It also shows the link of its signer's chain from which the
// epoch's observers are drawn (draw_chain.h).
//
// Parameters are bounded, so that one bad epoch cannot stop those after it: beta and epsilon by a range; the minimum
// interval by a floor that the first epoch sets and all others repeat, by a maximum of one day, and by a factor of two
// from one epoch to the next (`may_follow`).
//
// A retirement names an epoch; that epoch and all older ones retire. Its predecessor is the announcement that began
// that epoch (with the same commitment); its parameters and its link are ignored.
//
// Content:
//   head: version u8 = 4 | kind u8 | signer id 16 | signer serial u64 | signer generation u64 | epoch u64
//         | signed time i64 ms | link 32
//   rest: predecessor 32 | commitment 32 | suite u8 | defense u8 (0 off, 1 on, 2 on, also with an attacker on the path)
//         | beta ppm u32 | epsilon exponent u8 (epsilon = 10^-x) | min interval s u32 | interval floor s u32
//         | census u32 | revocation count u8 | revocation digest 32 ... | features u32, unless they are 0
//
// A credential with the keymaster role signs the statement: head | digest of the rest 32, under
// SignDomain::announcement. So two announcements that contradict each other fit a proof, however many revocations they
// name (defense/proof/equivocation.h). Two announcements contradict each other if they have one signer, generation,
// kind and epoch number, and different contents: no process signs both (services/keys/own_announcements.h).
//
// Version 1 is from release ca616dc. It is read and verified, never signed (docs/protocol/storage.md). The signature
// covers the whole content:
//   version u8 = 1 | kind u8 | signer id 16 | signer serial u64 | epoch u64 | predecessor 32 | commitment 32 | suite u8
//   | defense u8 | beta ppm u32 | epsilon exponent u8 | min interval s u32 | signed time i64 ms | revocation count u8
//   | revocation digest 32 ...
// Decoding clamps its values to the present ranges. Its link is its epoch number, so its observers are predictable but
// not chosen. It counts only under a credential without draws, and only before the first version 4 epoch (keyring.h).
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "crypto/identity/record.h"
#include "crypto/keys/draw_chain.h"
#include "crypto/keys/epoch.h"
#include "crypto/primitives/sign.h"

#include <vector>

namespace quorumor {

inline constexpr std::size_t kAnnouncedRevocationsMax = 16;
// The latest signed time, the year 2200 (ms): the difference of two times fits a Duration, which holds 292 years.
inline constexpr std::int64_t kSignedTimeMax = 7'258'118'400'000;
inline constexpr std::size_t kAnnouncementHead = 2 + 16 + 4 * 8 + 32;
inline constexpr std::size_t kStatementContent = kAnnouncementHead + 32;
inline constexpr std::size_t kAnnouncementContentMax =
    kAnnouncementHead + 32 + 32 + 1 + 1 + 4 + 1 + 4 + 4 + 4 + 1 + 32 * kAnnouncedRevocationsMax + 4;

// An epsilon near 1/2 or 0 is useless: the range is 10^-2 to 10^-18, which lies within 2^-4 to 2^-64.
inline constexpr std::uint8_t kEpsilonExponentMin = 2;
inline constexpr std::uint8_t kEpsilonExponentMax = 18;
inline constexpr std::uint32_t kBetaMax = 333'333;            // a third: above it no quorum is safe
inline constexpr std::uint32_t kBetaMaxOnPath = 200'000;      // with an attacker on the path; above a quarter none is
inline constexpr std::uint32_t kIntervalFloorLeast = 1;       // s
inline constexpr std::uint32_t kIntervalMost = 24 * 60 * 60;  // s

// In an epoch's features, this bit marks the key and switches nothing on (docs/protocol/keys.md).
inline constexpr std::uint32_t kPostQuantumEpoch = 1U << 7;

enum class AnnouncementKind : std::uint8_t { begin = 1, retire = 2 };  // wire values
enum class AnnouncementError : std::uint8_t { malformed, bad_value, bad_signature };

// Agreed by the whole cluster.
struct ClusterParameters {
  Suite suite = Suite::chacha20_poly1305;
  bool defense = true;
  std::uint32_t beta_ppm = 100'000;     // Byzantine fraction assumed, millionths; at most 333,333
  std::uint8_t epsilon_exponent = 4;    // accepted failure probability per epoch: 10^-4; 2 to 18
  std::uint32_t min_interval_s = 60;    // between epochs, by the chain's signed times; from the floor to kIntervalMost
  std::uint32_t interval_floor_s = 60;  // minimum of min_interval_s, fixed per cluster; at least kIntervalFloorLeast
  // Observers are as many as an attacker on the path requires (defense/quorum/committee.h). Requires: defense, and a
  // beta of at most kBetaMaxOnPath.
  bool path_attacker = false;
  // The features that the cluster started with (wire/features.h). Every epoch repeats them: only the authority can
  // switch on more. An epoch may add kPostQuantumEpoch.
  std::uint32_t features = 0;

  friend bool operator==(const ClusterParameters&, const ClusterParameters&) = default;
};

struct AnnouncementHead {
  AnnouncementKind kind = AnnouncementKind::begin;
  NodeId signer{};
  Serial signer_serial;
  Generation generation;  // of the process that signs
  Epoch epoch;            // >= 1
  WallTime signed_at;
  Digest link{};              // of the signer's chain, for the hour of signed_at
  bool is_version_1 = false;  // set by decoding; encoding always writes version 4

  friend bool operator==(const AnnouncementHead&, const AnnouncementHead&) = default;
};

struct Announcement : AnnouncementHead {
  Digest predecessor{};  // digest of the predecessor's content; zero for the first
  Commitment commitment{};
  ClusterParameters parameters;
  // How many live members the signer knew, itself included; 0: not stated. Newcomers compare it with what they see
  // (membership/parts/peers/census.h).
  std::uint32_t census = 0;
  std::vector<Digest> revocations;

  bool is_post_quantum() const noexcept { return (parameters.features & kPostQuantumEpoch) != 0; }
  friend bool operator==(const Announcement&, const Announcement&) = default;
};

inline Digest announcement_digest(Bytes content) noexcept { return hash("quorumor announcement", {content}); }

struct SignedAnnouncement {
  ByteVector content;
  Signature signature{};
  Announcement announcement;

  Digest digest() const noexcept { return announcement_digest(content); }
  ByteVector record() const { return join_record(content, signature); }
};

// What the signature of this content covers. Requires: at least kAnnouncementHead bytes.
ByteArray<kStatementContent> statement_of(Bytes content) noexcept;
// statement || signature, from an announcement's content || signature. Requires: the content decodes.
ByteVector statement_record(Bytes announcement);
// signed bytes || signature: the statement's record, or in version 1 the announcement itself. Requires: the same.
ByteVector signed_record_of(Bytes announcement);
// Layout and ranges of a statement.
Result<AnnouncementHead, AnnouncementError> decode_statement(Bytes statement);
// True if both have one signer, generation, kind and epoch number. Version 1 states no generation: false.
bool share_number(const AnnouncementHead& one, const AnnouncementHead& other) noexcept;

// Checks the ranges that decode_announcement accepts and encode_announcement requires.
bool is_valid(const Announcement& a) noexcept;
ByteVector encode_announcement(const Announcement& announcement);
// Layout and ranges only; not the signature.
Result<Announcement, AnnouncementError> decode_announcement(Bytes content);
SignedAnnouncement sign_announcement(const SigningKey& keymaster, const ClusterId& cluster, Announcement a);
// `signer_key` is the identity key of the credential that the content names; the caller checks the role.
Result<SignedAnnouncement, AnnouncementError> verify_announcement(const PublicKey& signer_key, const ClusterId& cluster,
                                                                  Bytes content, const Signature& signature);

// True if an epoch with parameters `next` may follow one with `before`: the floor and the features stay, the minimum
// interval at most doubles or halves. `next` may add kPostQuantumEpoch. Requires: both are valid.
bool may_follow(const ClusterParameters& before, const ClusterParameters& next) noexcept;

// True if the announcement shows the link that its signer's chain has for that hour, or is a retirement. If not, it is
// void. `draws`: from the signer's credential. Costs up to kDrawLinks hashes: check the signature first.
// Version 1 shows no link: true only if there are no draws.
bool shows_due_link(const AnnouncementHead& announcement, const std::optional<DrawOrigin>& draws) noexcept;

}  // namespace quorumor
