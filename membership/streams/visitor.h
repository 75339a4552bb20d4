// The client's side of a visit's TLS stream (docs/protocol/paths.md). It needs only a credential and its key, no core.
// It authenticates the seed as a join does, but knows no revocations.
//
// In a visit, `quorumor doctor` tests its network against a seed without joining. The seed answers with a *ticket*,
// whose token makes the seed echo the visitor's datagrams (visits.h).
#pragma once

#include "crypto/identity/authority.h"
#include "wire/stream.h"
#include "wire/visit.h"

#include <string>

namespace quorumor {

struct VisitAnswer {
  enum class Kind : std::uint8_t {
    none,          // the stream has not brought an answer
    ticket,        // `ticket` is valid
    refused,       // by the seed, because of `refusal`, which is unauthenticated
    seed_refused,  // by this node, because of `refusal`
  };
  Kind kind = Kind::none;
  std::string seed;  // its name, once it has authenticated
  VisitTicket ticket;
  Refusal refusal = Refusal::malformed;
};

class Visitor {
 public:
  // Requires: `bundle` and `identity` outlive this object.
  Visitor(const Bundle& bundle, const SigningKey& identity, WallTime now)
      : bundle_(bundle), identity_(identity), now_(now) {}

  // Returns the bytes to send.
  ByteVector on_connected(const ByteArray<32>& exporter);
  // Does nothing once there is an answer.
  void on_data(Bytes data);
  const VisitAnswer& answer() const noexcept { return answer_; }

 private:
  void on_first_frame(Bytes frame);
  void on_ticket(Bytes frame);
  Result<Credential, Refusal> check_seed(const Hello& hello) const;
  void refuse(VisitAnswer::Kind side, Refusal refusal);

  const Bundle& bundle_;
  const SigningKey& identity_;
  WallTime now_;
  ByteArray<32> exporter_{};
  StreamReader reader_;
  bool is_open_ = false;  // the seed has authenticated
  VisitAnswer answer_;
};

}  // namespace quorumor
