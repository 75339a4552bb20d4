// Proves that what is sent to an address reaches the member that claims it. Anybody on the path can repeat a member's
// datagram under another source address, and a lying member can claim somebody else's address and send from it; neither
// can read what this node sends there. So an address counts as a member's own once an authenticated answer from that
// address repeats a number that this node has sent there and nowhere else.
//
// The number is the sequence of a ping: 24 bits of a counter and 40 bits of SipHash, under a key of this process, of
// the counter, the member and the address. So no state is kept for each ping, and no flood of datagrams can displace a
// ping that an honest member is about to answer. Guessing takes 2^39 authenticated frames on average.
//
//  * A sequence that a relay carries is made without an address, so that a member that gets it over a relay cannot use
//    it to prove an address that is not its own.
//  * A sequence older than the last kRecent pings of this node proves nothing: the address may have had another owner
//    then.
#pragma once

#include "base/endpoint.h"
#include "base/strong.h"
#include "crypto/identity/cluster.h"

#include <optional>

namespace quorumor {

class ReturnPath {
 public:
  static constexpr unsigned kTokenBits = 40;
  static constexpr std::uint64_t kCounters = std::uint64_t{1} << (64 - kTokenBits);
  static constexpr std::uint64_t kRecent = 4096;

  explicit ReturnPath(const ByteArray<16>& key) noexcept : key_(key) {}

  // Returns a sequence that was not used for kCounters calls; never Sequence{}. `at`: the address that the ping goes
  // to; nullopt if a relay carries it.
  Sequence next(const NodeId& whom, const std::optional<Endpoint>& at) noexcept;
  // True if `answered` was sent to `whom` at `from`, within the last kRecent pings.
  bool proves(const NodeId& whom, const std::optional<Endpoint>& from, Sequence answered) const noexcept;
  // The number of sequences so far, modulo kCounters.
  std::uint64_t count() const noexcept { return counter_; }
  // True if the sequence claims to be made after `count()` had this value. The claim is not verified.
  bool is_after(std::uint64_t count, Sequence sequence) const noexcept {
    return (counter_ - (sequence.value >> kTokenBits)) % kCounters < (counter_ - count) % kCounters;
  }

 private:
  std::uint64_t token(std::uint64_t counter, const NodeId& whom, const std::optional<Endpoint>& at) const noexcept;

  ByteArray<16> key_;
  std::uint64_t counter_ = 0;
};

}  // namespace quorumor
