// The format of NODEDIR/pending, which holds the user events and messages that wait for a handler (event_journal.h).
//
//   file     frame ...
//   frame    "QPEND1" | length u32 | nonce 24 | records, encrypted with XChaCha20-Poly1305 (`length` bytes)
//   record   1 | handler id u64 | triggers hash u64 | command hash u64 | program name bytes8
//            2 | run number u64 | handler id u64 | event
//            3 | run number u64                                         (the run is done)
//            4 | payload number u64 | size u32 | bytes                  (513 bytes to 16 MiB; before its runs)
//            5 | run number u64 | handler id u64 | event | is message u8 | payload number u64 (0: none) | root 32
//            6 | run number u64 | zone bytes8 | origin pool bytes8 | gateway bytes8    (after its run, if one is set)
//            7 | run number u64 | {name bytes8 | zone bytes8 | role count u8 | role bytes8 ...} after a u8 count
//            8 | run number u64 | signers needed u8 | credential ...    (one for each sender)
//   credential  id 16 | key 32 | serial u64 | authority 32 | is counted u8 | is invited u8 |
//            [invitation 32 | keymaster 32 | number u16 | digest 16]
//   event    origin 16 | origin name bytes8 | generation u64 | sequence u64 | sent at i64 (ms) | TTL u32 (ms) |
//            name bytes8 | payload bytes16 | needs quorum u8 | signer count u16 | signer name bytes8 ...
//
// Record 5 is a run of a message, or of an event with a large payload. The runs of all handlers share that payload.
// Record 7 has the senders. Without it, a run has one sender, with no zone and no role.
// Record 8 has the Signatures (services/access/signatory.h), and comes last. Releases up to 0.5 did not write it.
//
// Each write adds one frame for each large payload, and one for the other records. The first torn or damaged frame ends
// the file, and the frames before it count. The key is derived from the node's identity, so sealing the directory
// protects the payloads too.
#pragma once

#include "agent/handlers/handler.h"
#include "crypto/primitives/aead.h"
#include "crypto/primitives/sign.h"

#include <map>
#include <optional>

namespace quorumor {

inline constexpr std::size_t kPendingFrameOverhead = 6 + 4 + sizeof(Nonce192) + kAeadTag;
inline constexpr std::size_t kPendingPayloadOverhead = kPendingFrameOverhead + 1 + 8 + 4;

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

// One event for one handler.
struct PendingRun {
  std::uint64_t handler = 0;
  Delivery event;
  bool is_done = false;
  std::uint64_t payload = 0;  // the number of `event.large`
};

struct PendingFile {
  PendingHandlers handlers;
  std::map<std::uint64_t, PendingRun> runs;   // by number, which is the order of delivery
  std::map<std::uint64_t, Payload> payloads;  // by number
  std::size_t torn_bytes = 0;
};

ByteVector encode_pending_handlers(const PendingHandlers& handlers);
// Requires: a user event or a message as the core delivers it. `payload`: the number of its large payload, if any.
ByteVector encode_pending_run(std::uint64_t number, std::uint64_t handler, const Delivery& event,
                              std::uint64_t payload = 0);
ByteVector encode_pending_payload(std::uint64_t number, Bytes payload);
ByteVector encode_pending_done(std::uint64_t number);

AeadKey pending_key(const SigningKey& identity);
ByteVector seal_pending_frame(const AeadKey& key, Bytes records, Rng& rng);
// Empty if the first frame does not open, or if a frame that opens has a malformed record.
std::optional<PendingFile> decode_pending(const AeadKey& key, Bytes file);

}  // namespace quorumor
