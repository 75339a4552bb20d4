// The format of NODEDIR/pending, which holds the user events and messages that wait for a handler (event_journal.h).
//
//   file     frame ...
//   frame    "QPEND1" | length u32 | nonce 24 | records, encrypted with XChaCha20-Poly1305 (`length` bytes)
//   record   1 | handler id u64 | triggers hash u64 | command hash u64 | program name bytes8
//            2 | item number u64 | handler id u64 | event               (an item with its first run)
//            3 | item number u64                                        (all its runs are done)
//            4 | payload number u64 | size u32 | bytes                  (513 bytes to 16 MiB; before its items)
//            5 | item number u64 | handler id u64 | event | is message u8 | payload number u64 (0: none) | root 32
//            6 | item number u64 | zone bytes8 | origin pool bytes8 | gateway bytes8    (after its item, if one is set)
//            7 | item number u64 | {name bytes8 | zone bytes8 | role count u8 | role bytes8 ...} after a u8 count
//            8 | item number u64 | signers needed u8 | credential ...    (one for each sender)
//            9 | item number u64 | handler id u64 | attempts u8         (255: the run is done)
//            10 | 0 u64                                                 (forget all records 1 so far)
//            11 | version u64 | generation u64 | serial u64 | signer 32 | owner 16 | key bytes8 |
//                 status u8 (0: forgotten, 1: set, 2: deleted) | [owner name bytes8]
//            12 | end of TTL u64 (ms) | identity 32                     (a finished event)
//            13 | item number u64 | handler id u64 | kind u8 | member 16 | name bytes8 | reason bytes16    (a notice)
//   credential  id 16 | key 32 | serial u64 | authority 32 | is counted u8 | is invited u8 |
//            [invitation 32 | keymaster 32 | number u16 | digest 16]
//   event    origin 16 | origin name bytes8 | generation u64 | sequence u64 | sent at i64 (ms) | TTL u32 (ms) |
//            name bytes8 | payload bytes16 | needs quorum u8 | signer count u16 | signer name bytes8 ...
//
// Record 5 is a message, or an event with a large payload.
// Record 7 has the senders. Without it, an item has one sender, with no zone and no role.
// Record 8 has the Signatures (services/access/signatory.h), and comes last. Releases up to 0.5 did not write it.
// Releases up to 0.7 wrote records 1 to 8, and one item for each run. Their records end at the first record 10. Both
// versions may be in one file, because a full disk can prevent a rewrite.
//
// Each write adds one frame for each large payload, and one for the other records. The first torn or damaged frame ends
// the file, and the frames before it count. The key is derived from the node's identity, so sealing the directory
// protects the payloads too.
#pragma once

#include "agent/handlers/handler.h"
#include "crypto/primitives/aead.h"
#include "crypto/primitives/sign.h"
#include "services/state/state_mark.h"

#include <map>
#include <optional>

namespace quorumor {

inline constexpr std::size_t kPendingFrameOverhead = 6 + 4 + sizeof(Nonce192) + kAeadTag;
inline constexpr std::size_t kPendingPayloadOverhead = kPendingFrameOverhead + 1 + 8 + 4;
inline constexpr std::size_t kPendingMarkSize = 1 + 8 + 8 + 1;
inline constexpr std::size_t kPendingFinishedSize = 1 + 8 + sizeof(Digest);

// Enough of a handler to recognize it after a restart. The command itself is not stored, and so can never run again.
struct HandlerKey {
  std::uint64_t triggers = 0;
  std::uint64_t command = 0;
  bool operator==(const HandlerKey&) const = default;
};
HandlerKey key_of(const Handler& handler);

struct PendingHandler {
  HandlerKey key;
  std::string program;  // for the log
};
using PendingHandlers = std::map<std::uint64_t, PendingHandler>;  // by id; at most Handler::kMost

// By handler id: how often the run has started, or kRunDone.
using PendingRuns = std::map<std::uint64_t, std::uint8_t>;
inline constexpr std::uint8_t kRunDone = 255;
std::size_t open_runs(const PendingRuns& runs);

// A user event, a message, or a notice with Backlog::stored.
struct PendingEvent {
  Report event{};
  PendingRuns runs{};         // never empty
  std::uint64_t payload = 0;  // the number of its large payload
};

// A key of member state that handlers have got.
using PendingKeyId = std::pair<NodeId, std::string>;  // the owner and the key
struct PendingKey {
  std::string owner_name;
  StateMark mark;
  bool is_deleted = false;  // a handler has not finished its deletion
};

struct PendingFile {
  PendingHandlers handlers;
  std::map<std::uint64_t, PendingEvent> events;  // by number, which is the order of delivery
  std::map<std::uint64_t, Payload> payloads;     // by number
  std::map<PendingKeyId, PendingKey> keys;
  std::vector<std::pair<Digest, WallTime>> finished;  // the identities of events, with the end of each TTL
  std::size_t torn_bytes = 0;
};

// Replaces all earlier handlers.
ByteVector encode_pending_handlers(const PendingHandlers& handlers);
// Requires: a report with Backlog::stored, as the core makes it. `payload`: the number of its large payload, or 0.
ByteVector encode_pending_event(std::uint64_t number, std::uint64_t handler, const Report& report,
                                std::uint64_t payload);
ByteVector encode_pending_payload(std::uint64_t number, Bytes payload);
ByteVector encode_pending_mark(std::uint64_t number, std::uint64_t handler, std::uint8_t attempts);
ByteVector encode_pending_key(const PendingKeyId& id, const PendingKey* key);  // nullptr: forget the key
ByteVector encode_pending_finished(const Digest& identity, WallTime end);

AeadKey pending_key(const SigningKey& identity);
ByteVector seal_pending_frame(const AeadKey& key, Bytes records, Rng& rng);
// Empty if the first frame does not open, or if a frame that opens has a malformed record.
std::optional<PendingFile> decode_pending(const AeadKey& key, Bytes file);

}  // namespace quorumor
