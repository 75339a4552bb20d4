// A node's request to be admitted: its public key and the tip of its chain (draw_chain.h), signed by itself (proof of
// possession), as one line of text that a person can paste: "qreq2-" and lower-case hex of key, tip, signature and a
// 4-byte checksum. The checksum only distinguishes a copying mistake from a forgery.
// Release ca616dc printed "qreq1-" tokens, which have no tip. They are still read.
#pragma once

#include "base/result.h"
#include "crypto/keys/draw_chain.h"

#include <string>
#include <string_view>

namespace quorumor {

enum class RequestError : std::uint8_t { not_a_token, damaged, bad_key, bad_signature };

struct Request {
  PublicKey key{};
  std::optional<Digest> tip;
  friend bool operator==(const Request&, const Request&) = default;
};

std::string make_request_token(const SigningKey& identity);
// Ensures: the returned key signed the token and is a valid public key.
Result<Request, RequestError> parse_request_token(std::string_view token);

}  // namespace quorumor
