// The format of TLS streams (docs/protocol/wire.md): messages after a u32 little-endian length, with a hard cap that is
// checked before anything is allocated: 4 KiB until the peer has authenticated, 64 KiB after.
// A length of 1 is a refusal: one byte with the reason, the last one before the stream closes. Anybody can send a
// refusal, so it only causes a log line and an attempt elsewhere. The first frame of each side is sealed
// (first_frame.h).
#pragma once

#include "base/result.h"
#include "wire/message.h"

#include <optional>
#include <vector>

namespace quorumor {

enum class Refusal : std::uint8_t {  // wire values
  could_not_open = 1,                // the first frame: another cluster's, or not a quorumor node's
  expired = 2,
  revoked = 3,
  unknown_version = 4,
  busy = 5,
  bad_proof = 6,
  not_yet_valid = 7,
  no_ring = 8,  // never sent: what a joiner reports of a seed without a ring
  malformed = 9,
  unknown_authority = 10  // neither this cluster's authority nor a standby signed the credential
};

struct Hello {
  std::uint8_t version_min = limits::kVersion;
  std::uint8_t version_max = limits::kVersion;
  Bytes credential;  // content || signature
  Signature proof{};
  bool probe = false;      // only a probe of the peer: hellos, and the server's belief of the client
  bool wants_all = false;  // this client knows no member but itself: the server tells it every member at once
  // content || signature each, in an order in which each is signed by the root or one before it.
  boost::container::static_vector<Bytes, kEndorsedMax> endorsements{};
  Features features = 0;  // that the sender supports
  bool channels = false;  // channel frames follow the hellos (channel_frame.h); the server repeats the flag
  bool visit = false;     // the client only tests its network (visit.h); the server repeats the flag
  bool watch = false;     // the connection stays open and idle; the server repeats the flag
  bool continues =
      false;           // with `channels`: those of the previous connection go on; the server repeats it if it agrees
  bool calls = false;  // with `channels`: the sender supports calls
  bool for_calls = false;  // the client dials in order to call, so the connection counts against the share of calls
};
struct RingEntryView {
  Bytes announcement;  // content || signature
  Bytes signer;        // content || signature
  Bytes key;           // 32 bytes or empty
};
struct RingView {
  Epoch floor;
  boost::container::static_vector<RingEntryView, 4> entries;
  boost::container::static_vector<Bytes, 16> chain;  // contents of announcements before them
  bool provisional = false;                          // fewer than three members have shown its sender the chain
};

// What the sender holds below some branches of the tree over all members' ids (services/sync/digest_tree.h), the
// members that it asks for, and the events that it need not be told. Decoding ensures that the counts match, and that a
// prefix has no digit beyond its own.
struct TreeView {
  static constexpr std::size_t kEventsMost = 512;  // in one message; a longer list takes several
  struct Branch {
    std::uint64_t prefix = 0;   // the first digits of the ids below it, from the top; the rest is 0
    std::uint8_t digits = 0;    // how many, 0 to 16
    std::uint8_t below = 0;     // 1 or 2: the digests of its 16 or 256 branches are given; 0: its members are
    std::uint16_t members = 0;  // how many, if `below` is 0

    std::size_t digests() const noexcept { return below == 0 ? members : std::size_t{1} << (4 * below); }
  };
  std::vector<Branch> branches;
  std::vector<std::uint64_t> digests;  // of what is below each branch, one branch after the other
  std::vector<std::uint64_t> ids;      // of the members that are listed, likewise
  std::vector<std::uint64_t> wants;
  std::vector<std::uint64_t> events;

  std::size_t entries() const noexcept { return branches.size() + digests.size() + wants.size() + events.size(); }
  void clear() noexcept;  // keeps its memory
};

enum class StreamKind : std::uint8_t { hello, ring, rumors, done, belief, tree, over };
inline constexpr std::size_t kStreamKinds = 7;

struct StreamMessage {
  StreamKind kind = StreamKind::done;
  Hello hello;
  RingView ring;
  Belief belief;
  TreeView tree;
  std::vector<Rumor> rumors;  // at most limits::kStreamRumors; may be none
  // Decoded: a message of an unknown kind, which reads as no rumors. To encode: no rumors go as a reserved kind.
  bool is_unknown = false;
  std::size_t skipped = 0;  // decoded: rumors of unknown kinds, which are left out
};

// As decode_message, with room for limits::kStreamMessage bytes. Views point into `plain`. Allocates only
// out.rumors and the lists of out.tree, and only after each count is known to be within its limit.
Result<void, DecodeError> decode_stream_message(Bytes plain, StreamMessage& out);
// Exact size of the encoded message (bytes), length prefix excluded. A sender that fills a batch up to
// limits::kStreamMessage adds rumor_size for each further rumor to the size with one.
std::size_t stream_message_size(const StreamMessage& message) noexcept;
// Appends the length and the message to `out`. Requires: stream_message_size <= limits::kStreamMessage, at most
// limits::kStreamRumors rumors.
void append_stream_message(const StreamMessage& message, ByteVector& out);
void append_refusal(Refusal reason, ByteVector& out);

// Cuts a byte stream into frames. Holds at most one partial frame; allocates exactly what its length announces, once
// that is known to be within the cap. A length that is over the cap, 0, or no whole number of words (except a refusal's
// 1) is bad_length, and stays so: nothing after it shows where the next frame begins.
class StreamReader {
 public:
  enum class Status : std::uint8_t { need_more, frame, refusal, bad_length };
  struct Next {
    Status status = Status::need_more;
    Bytes frame;                           // 8-aligned; valid until the next call
    Refusal refusal = Refusal::malformed;  // an unknown reason counts as malformed
  };
  explicit StreamReader(std::size_t cap = limits::kStreamUnauthenticated) : cap_(cap) {}
  void set_cap(std::size_t cap) noexcept { cap_ = cap; }
  // Takes what it can use of `in` and advances it. Call until need_more (or bad_length: then close the stream).
  Next next(Bytes& in);

 private:
  bool begin_frame(std::size_t length);

  std::size_t cap_;
  ByteArray<4> head_{};
  std::size_t head_used_ = 0;
  std::vector<std::uint64_t> words_;  // the frame, aligned
  std::byte refusal_{};
  std::size_t size_ = 0;  // of the frame under way; 0 while its length is still being read
  std::size_t used_ = 0;
  bool broken_ = false;
};

// What each side signs (SignDomain::session): its role and the TLS exporter; both ids are in the credentials. content =
// role u8 (0 client, 1 server) || TLS exporter 32
ByteArray<33> session_proof_content(bool server, const ByteArray<32>& exporter) noexcept;

}  // namespace quorumor
