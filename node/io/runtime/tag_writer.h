// Applies commands to this node's tags without blocking the event loop. A change takes effect after the helper thread
// has written it to disk; if the write fails, nothing has changed. Changes that arrive during a write share the next
// one.
#pragma once

#include "node/io/helper_thread.h"
#include "node/io/runtime/own_tags.h"

#include <boost/asio/io_context.hpp>

#include <vector>

namespace quorumor {

class TagWriter : public std::enable_shared_from_this<TagWriter> {
 public:
  // Commands that wait for the disk. Each holds a connection to the admin socket, which must keep room for others.
  static constexpr std::size_t kWaitingMost = 8;

  using Done = std::function<void(const Fallible<void>& result)>;

  // Requires: `tags` and `helper` outlive this object. `on_change` is called on the loop after `tags` has changed.
  TagWriter(boost::asio::io_context& loop, HelperThread& helper, OwnTags& tags, std::function<void()> on_change)
      : loop_(loop), helper_(helper), tags_(tags), on_change_(std::move(on_change)) {}

  // Calls `done` once, on the loop's thread, perhaps before it returns.
  void change(TagChanges changes, Done done);
  // As OwnTags::configure; the tags must also fit with the changes that are being written.
  Fallible<void> configure(const Tags& configured);
  // Fails the commands whose write has not begun, and all later ones. Call it before the helper thread stops.
  void close();

 private:
  struct Command {
    TagChanges changes;
    Done done;
  };
  void write_next();
  void on_written(const Fallible<void>& result);

  boost::asio::io_context& loop_;
  HelperThread& helper_;
  OwnTags& tags_;
  std::function<void()> on_change_;
  std::vector<Command> waiting_;
  std::vector<Done> writing_;
  std::optional<OwnTags> next_;  // the tags after the running write; empty if none runs
  bool closed_ = false;
};

}  // namespace quorumor
