// A write-ahead log of the user events and messages that wait for handlers (docs/protocol/storage.md). The core keeps
// an item until the journal *confirms* it, which happens once the item is on disk.
//
// Terms:
//   item     a user event, a message, or a notice with Backlog::stored
//   run      one item for one handler
//   mark     a record that counts an attempt of a run, or ends the run
//   source   a sequence of items that reach the disk in order: one sender's events, small messages or large messages
//   delayed  an item or a mark that the last write has left out, because the disk or its sender's share is full
//
// Rules:
// * A change never waits for the disk. The journal's own thread appends all changes in one write (pending_file.h).
// * Nothing is dropped. A delayed item stays in memory, and holds back only its own source.
// * A notice needs no share of the queue, because `missed` is due exactly when its sender's share is full.
// * An item is stored only together with disk space for the marks of its runs. So the stored runs can finish on a full
//   disk, even if the journal itself has filled it.
// * The file is rewritten only when more than half of it is obsolete, so the cost of a write does not depend on the
//   backlog. Without space for a second copy, the journal keeps appending.
// * The core records a delivery after its confirmation, so it repeats some events after a crash. `is_repeat` recognizes
//   the stored events, and the last kFinishedMax finished ones.
// * The journal also holds the keys of member state that handlers have got, until their deletion is handled.
//
// Bounds: kEventsMax stored items and one more for each sender, kPayloadBytesMax of their payloads, and kKeysMax keys.
// The core limits the unconfirmed items, and the runner limits the notices. A rewrite needs a second copy in memory.
// All functions are thread-safe.
#pragma once

#include "agent/handlers/pending_file.h"
#include "agent/handlers/sender_shares.h"
#include "node/io/helper_thread.h"
#include "pki/files/descriptor.h"

#include <deque>
#include <filesystem>
#include <mutex>
#include <set>
#include <tuple>

namespace quorumor {

class EventJournal {
 public:
  // One sender gets half of each of these two limits (sender_shares.h).
  static constexpr std::size_t kEventsMax = 32'768;
  static constexpr std::size_t kPayloadBytesMax = std::size_t{128} << 20;
  static constexpr std::size_t kKeysMax = 65'536;  // further keys are not stored
  static constexpr std::size_t kFinishedMax = 4096;
  static constexpr std::size_t kObsoleteBytesLeast = std::size_t{64} << 10;  // fewer never cause a rewrite
  static constexpr std::size_t kFileBytesMax = std::size_t{513} << 20;
  static constexpr std::chrono::milliseconds kRetryPause{250};

  using Source = std::tuple<NodeId, Event::Kind, bool>;
  static Source source_of(const Report& item);

  // For an item that is on disk, or that has lost all its runs before.
  struct Confirmation {
    std::uint64_t inbox_number = 0;
    bool is_refused = false;
  };
  using Confirm = std::function<void(const std::vector<Confirmation>&)>;  // called on any thread

  EventJournal(std::filesystem::path file, const SigningKey& identity, Confirm confirm);

  // Waits until the previous agent has closed its journal, and keeps the next agent out until `close`. An agent
  // releases its directory before its last handlers end, and still has to record their end.
  Fallible<void> lock(Duration patience);
  // Reads the file and returns its handlers, its keys, and the events with unfinished runs. A damaged file is set aside
  // and a torn end is cut off; `note` then says so. Requires: called once, before any change.
  Fallible<PendingFile> load(std::string& note);
  // Ends the start. If it dropped loaded runs, perhaps because of a wrong configuration, the file as it was loaded is
  // kept under the name that this returns. Otherwise the name is empty. A loaded file is not written in the background
  // before this call. After a failure, the journal is closed and the file has all its runs.
  Fallible<std::filesystem::path> end_load(bool has_dropped);
  // True if the loaded file had this event, whether its runs were done or not.
  bool is_repeat(const Delivery& event) const;
  // `on_write` is called after each attempt to write, on any thread. Requires: called before the first write.
  void watch(std::function<void()> on_write) { on_write_ = std::move(on_write); }

  // These changes are written after the next call of `write_soon` or `flush`.
  void set_handlers(const PendingHandlers& handlers);
  // Adds a run for each handler, and returns the item's number.
  std::uint64_t add(const std::vector<std::uint64_t>& handlers, const Report& item);
  // Sets the number of attempts, and adds the run if it is new. kRunDone ends the run, and the last run ends its item.
  void mark(std::uint64_t number, std::uint64_t handler, std::uint8_t attempts);
  void refuse(std::uint64_t number);  // its sender has lost the right; call it before ending the runs
  // Stores a key unless it is stored already. Returns a ticket for `has_tried`.
  std::uint64_t set_key(const PendingKeyId& id, const PendingKey& key);
  void delete_key(const PendingKeyId& id);  // handlers still have to get the deletion
  void forget_key(const PendingKeyId& id);
  bool is_key_deleted(const PendingKeyId& id) const;
  std::vector<PendingKeyId> keys() const;

  enum class Storage : std::uint8_t { written, queued, delayed };
  // Of an item together with its marks. Requires: it has a run.
  Storage storage_of(std::uint64_t number) const;
  // True if the change with this ticket is written or delayed.
  bool has_tried(std::uint64_t ticket) const;
  // Why something is delayed, or empty. While there is a reason, call `write_soon` at least every kRetryPause.
  std::string delay_reason() const;

  void write_soon();
  // Blocks until all earlier changes are written or delayed. Fails if the write has failed.
  Fallible<void> flush();
  // Flushes, and ignores all later changes. Deletes the file if nothing in it is needed.
  Fallible<void> close();

 private:
  using SteadyClock = std::chrono::steady_clock;
  struct Item {
    enum class Place : std::uint8_t { memory, writing, disk } place = Place::memory;
    Source source;
    bool is_notice = false;
    ByteVector record;
    Payload payload;  // may be null
    std::uint64_t payload_number = 0;
    PendingRuns runs;
    Confirmation confirmation;                            // its number is 0 once it is given
    std::uint64_t marked = 0;                             // the ticket of its last mark
    std::optional<std::pair<Digest, WallTime>> identity;  // of a user event, with the end of its TTL

    std::size_t file_bytes() const;
  };
  using Items = std::map<std::uint64_t, Item>;
  // The content of one write.
  struct Batch {
    std::map<std::uint64_t, Payload> payloads;
    ByteVector records;
    std::vector<std::uint64_t> items;
    std::set<PendingKeyId> keys;
    std::size_t mark_bytes = 0;  // `records` begins with these
    std::size_t reserve = 0;     // bytes for the marks of all stored runs
    std::uint64_t ticket = 0, last_item = 0;
    std::string delay_reason;

    void add(std::uint64_t number, const Item& item);
    std::size_t file_bytes() const;
  };

  // These require that `mutex_` is held.
  Items::iterator insert(std::uint64_t number, const PendingEvent& stored);
  void place(Items::iterator at, Item::Place to);
  void erase(Items::iterator at);
  void remember(const std::pair<Digest, WallTime>& identity);
  void forget_expired();
  void note_key(const PendingKeyId& id);
  std::size_t needed_bytes() const;  // of a rewritten file
  Batch next_batch(std::size_t room);
  void end_batch(Batch batch, const Fallible<void>& of_items, bool has_written_marks);
  Batch all_stored();

  // These require that `write_mutex_` is held.
  bool is_intact() const;  // the file has the size that the last write has left
  Fallible<void> append();
  Fallible<void> write(const Batch& batch);
  Fallible<void> write_marks(const Batch& batch);
  Fallible<void> rewrite();
  void rewrite_if_due();
  Fallible<void> reserve(std::size_t bytes);  // after the end of the file
  ByteVector seal(const Batch& batch) const;

  const std::filesystem::path file_;
  const AeadKey key_;
  const Confirm confirm_;
  std::function<void()> on_write_;

  std::mutex close_mutex_;  // taken before `write_mutex_`
  Descriptor lock_;

  std::mutex write_mutex_;  // guards the members below, and is taken before `mutex_`
  std::size_t file_bytes_ = 0;
  std::size_t allocated_bytes_ = 0;             // the file with its reserve
  std::optional<std::size_t> batch_bytes_max_;  // after a failed write: a quota may admit a smaller one
  SteadyClock::time_point rewrite_not_before_;

  mutable std::mutex mutex_;  // guards the members below; never held during a write after the start
  ByteVector as_loaded_;      // the file, between `load` and `end_load`
  ByteVector handlers_;
  Items items_;
  std::map<Source, std::set<std::uint64_t>> unstored_;  // no set is empty
  SenderShares event_shares_{kEventsMax}, payload_shares_{kPayloadBytesMax};
  std::size_t stored_bytes_ = 0, stored_runs_ = 0;  // of the items that are on disk or being written
  std::map<PendingKeyId, PendingKey> keys_;
  std::set<PendingKeyId> unwritten_keys_;
  std::size_t key_bytes_ = 0;
  std::deque<std::pair<Digest, WallTime>> finished_;
  std::map<Digest, WallTime> loaded_;  // the events of the loaded file, with the end of each TTL
  ByteVector marks_;                   // unwritten, with the changes of handlers
  std::vector<Confirmation> confirmed_;
  std::uint64_t last_number_ = 0, last_tried_number_ = 0;
  std::uint64_t ticket_ = 0, tried_ticket_ = 0, written_ticket_ = 0;  // each change gets the next ticket
  std::string delay_reason_;
  SteadyClock::time_point retry_at_;
  bool has_failed_ = false;  // the last write has stored not even its marks
  bool is_write_queued_ = false;
  bool is_closed_ = false;
  HelperThread writer_;  // last, because its jobs use the other members
};

}  // namespace quorumor
