// The formats in which a node asks for witnesses of an epoch, and gets their signed answers (witnesses.h). Each travels
// as a record in a sync, and as the payload of a datagram.
//
//   request     asker id 16 | nonce 32 | digest of the announcement 32
//   testimony   request 80 | witness id 16 | provisional u8 | signature 64
//
// A testimony stands in for a TLS session with the witness, and is signed in the same domain as a hello's proof. The
// signed content is `2 | all fields before the signature`. A hello's begins with 0 or 1, and is shorter.
#pragma once

#include "crypto/primitives/sign.h"
#include "wire/message.h"

#include <optional>

namespace quorumor {

inline constexpr RumorKind kTestimonyRequestRecord{90}, kTestimonyRecord{91};
inline constexpr MessageKind kTestimonyRequestMessage{90}, kTestimonyMessage{91};

struct TestimonyRequest {
  using Nonce = ByteArray<32>;

  NodeId asker{};
  Nonce nonce{};
  Digest announcement{};

  friend bool operator==(const TestimonyRequest&, const TestimonyRequest&) = default;
};

// States that the witness holds the key of the requested announcement.
struct Testimony {
  TestimonyRequest request{};
  NodeId witness{};
  bool is_provisional = false;  // as RingView::provisional
  Signature signature{};

  void sign(const SigningKey& identity, const ClusterId& cluster);
  bool is_signed_by(const PublicKey& identity, const ClusterId& cluster) const noexcept;
};

using EncodedTestimonyRequest = ByteArray<80>;
using EncodedTestimony = ByteArray<161>;
static_assert(sizeof(EncodedTestimonyRequest) > sizeof(Signature), "every release refuses a shorter record");

EncodedTestimonyRequest encode_testimony_request(const TestimonyRequest& request) noexcept;
EncodedTestimony encode_testimony(const Testimony& testimony) noexcept;
std::optional<TestimonyRequest> decode_testimony_request(Bytes bytes) noexcept;
// Does not check the signature.
std::optional<Testimony> decode_testimony(Bytes bytes) noexcept;

}  // namespace quorumor
