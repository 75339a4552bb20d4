// Writes the file `outbox` (outbox_file.h) as a write-ahead log with group commit.
//
// Rules:
// * One write runs at a time. All entries that are added meanwhile share the next one.
// * A write appends only what is new. The file is rewritten when less than half of it is live, so the cost of an entry
//   does not depend on the backlog. It is also rewritten after a start or a failure, because its end may be torn.
// * The file is removed when nothing in it is live, so that no payload stays on disk.
#pragma once

#include "membership/parts/services/durable_file.h"
#include "services/events/outbox_file.h"

#include <optional>

namespace quorumor {

class OutboxLog {
 public:
  static constexpr std::size_t kGarbageBytesMin = std::size_t{256} << 10;  // less is not worth a rewrite

  // What the file must hold.
  class Content {
   public:
    virtual bool is_empty() const = 0;
    virtual std::size_t live_bytes() const = 0;  // an estimate
    virtual OutboxPiece whole() const = 0;

   protected:
    ~Content() = default;
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, UsesOutputs>;

  OutboxLog(const Needs& needs, Persist::What slot, const Content& content, bool has_file);

  // The piece that the next write appends. The caller adds its entries, and changes the content in the same way.
  OutboxPiece& change();
  // Starts a write if one is due, and returns true then.
  bool write_if_due();
  void on_written(bool on_disk);
  std::optional<Instant> next_deadline() const noexcept { return file_.next_deadline(); }

  bool is_on_disk() const noexcept { return file_.is_on_disk(); }
  bool is_failing() const noexcept { return file_.is_failing(); }
  // The whole file, if it has changes for which no write has started.
  std::optional<ByteVector> unwritten() const;

 private:
  ByteVector encode_whole() const;
  bool is_mostly_garbage();

  Needs s_;
  const Content& content_;
  DurableFile file_;
  OutboxPiece change_;
  bool needs_whole_ = true;
  bool has_file_;
  std::size_t bytes_ = 0;          // of the file
  std::size_t measure_above_ = 0;  // the size of the file at which its live part is measured again
};

}  // namespace quorumor
