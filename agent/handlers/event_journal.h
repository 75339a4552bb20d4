// Keeps the user events and messages that wait for a handler on disk, so that they survive a stop or a crash. The core
// records an event as delivered when it enters a handler's queue, and will not deliver it again.
//
// Rules:
// * The journal is a set of runs. A run is one event for one handler.
// * A large payload is shared with the queue, not copied, and is written once for all its runs.
// * A change never waits for the disk. The journal's own thread appends it to the file (pending_file.h).
// * The core's record of deliveries must not reach the disk before the runs do. Call `flush` before writing it.
// * After a crash between those two writes, the core delivers events that the journal already has. `is_repeat`
//   recognizes them.
// * The file is rewritten after a start, a failed write or a change of handlers, and when more than half of it is
//   obsolete. If no run is left at that point, or at `close`, the file is deleted.
//
// Bounds: kBytesMost of runs and payloads in memory, and about twice that on disk. A rewrite needs a second copy in
// memory. All functions are thread-safe.
#pragma once

#include "agent/handlers/pending_file.h"
#include "crypto/primitives/hash.h"
#include "node/io/helper_thread.h"

#include <filesystem>
#include <mutex>

namespace quorumor {

class EventJournal {
 public:
  static constexpr std::size_t kBytesMost = std::size_t{256} << 20;
  static constexpr std::size_t kObsoleteBytesLeast = std::size_t{64} << 10;  // fewer never cause a rewrite
  static constexpr std::size_t kFileBytesMax = 2 * (kBytesMost + kObsoleteBytesLeast);

  EventJournal(std::filesystem::path file, const SigningKey& identity);

  // Reads the file and returns its handlers and their unfinished runs. A damaged file is set aside and a torn end is
  // skipped; `note` then says so. Fails if the file cannot be read. Requires: called once, before any change.
  Fallible<PendingFile> load(std::string& note);
  // Ends the start. If it dropped loaded runs, perhaps because of a wrong configuration, the file as it was loaded is
  // kept under the name that this returns. Otherwise the name is empty.
  Fallible<std::filesystem::path> end_load(bool has_dropped);
  // True if the loaded file had this event, whether its runs were done or not.
  bool is_repeat(const Delivery& event) const;

  void set_handlers(const PendingHandlers& handlers);
  // Adds a run for each handler, and returns the first of their consecutive numbers, or nothing if the journal is full
  // or closed. The runs reach the disk together, because after a crash `is_repeat` answers for all handlers.
  std::optional<std::uint64_t> add(const std::vector<std::uint64_t>& handlers, const Delivery& event);
  bool has_room(std::size_t handlers, const Delivery& event, std::size_t times) const;  // for so many calls of `add`
  void remove(std::uint64_t number);
  std::size_t size() const;

  // Blocks until all earlier changes are on disk. After a failure, the next change or call tries again.
  Fallible<void> flush();
  // Flushes, and ignores all later changes.
  Fallible<void> close();

 private:
  struct Run {
    ByteVector record;
    Payload payload;  // may be null
  };
  struct PayloadUse {
    std::uint64_t number = 0;
    std::size_t runs = 0;
  };
  using NumberedPayloads = std::map<std::uint64_t, Payload>;

  // These five require that `mutex_` is held.
  bool fits(std::size_t handlers, const Delivery& event, std::size_t times) const;
  std::uint64_t insert(std::uint64_t handler, const Delivery& event);  // returns the run's number
  std::uint64_t use(const Payload& payload);                           // returns the payload's number
  void append(Bytes record);
  void flush_soon();

  Fallible<void> write(const NumberedPayloads& payloads, Bytes records, bool is_whole) const;

  const std::filesystem::path file_;
  const AeadKey key_;
  ByteVector as_loaded_;      // the file, between `load` and `end_load`
  std::mutex write_mutex_;    // held during a write, and taken before `mutex_`
  mutable std::mutex mutex_;  // guards the members below; never held during a write
  ByteVector handlers_;
  std::map<std::uint64_t, Run> runs_;
  std::map<Payload, PayloadUse> payloads_;  // by address
  std::size_t run_bytes_ = 0;               // including `payloads_`
  std::uint64_t next_number_ = 1;
  std::uint64_t next_payload_number_ = 1;
  NumberedPayloads unwritten_payloads_;
  std::map<Digest, WallTime> loaded_;  // the events of the loaded file, with the end of each TTL
  ByteVector unwritten_;               // records to append
  std::size_t file_bytes_ = 0;         // including what is unwritten
  bool needs_rewrite_ = true;
  bool is_dirty_ = false;
  bool is_flush_queued_ = false;
  bool is_closed_ = false;
  HelperThread writer_;  // last, because its jobs use the other members
};

}  // namespace quorumor
