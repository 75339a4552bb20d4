#include "node/io/runtime/tag_writer.h"

#include <boost/asio/post.hpp>

namespace quorumor {

void TagWriter::change(TagChanges changes, Done done) {
  if (closed_) return done(fail(ErrorCode::closed, "this node has ended"));
  if (waiting_.size() + writing_.size() >= kWaitingMost) {
    return done(
        fail(ErrorCode::busy, "earlier changes of tags still wait for the disk; check the disk, then try again"));
  }
  waiting_.push_back({std::move(changes), std::move(done)});
  if (!next_) write_next();
}

Fallible<void> TagWriter::configure(const Tags& configured) {
  // A running write will replace `tags_` with `next_`, so both must take the configured tags, or neither.
  std::optional<OwnTags> next = next_;
  if (next) {
    BOOST_OUTCOME_TRYV(next->configure(configured));
  }
  BOOST_OUTCOME_TRYV(tags_.configure(configured));
  next_ = std::move(next);
  on_change_();
  return success();
}

void TagWriter::close() {
  closed_ = true;
  for (const Command& command : std::exchange(waiting_, {}))
    command.done(fail(ErrorCode::closed, "this node has ended"));
}

void TagWriter::write_next() {
  OwnTags next = tags_;
  for (Command& command : std::exchange(waiting_, {})) {
    if (const auto changed = next.change(command.changes); changed) {
      writing_.push_back(std::move(command.done));
    } else {
      command.done(changed);
    }
  }
  if (writing_.empty()) return;
  next_ = next;
  helper_.run([&loop = loop_, self = weak_from_this(), next] {
    boost::asio::post(loop, [self, result = next.store()] {
      if (const auto writer = self.lock()) writer->on_written(result);
    });
  });
}

void TagWriter::on_written(const Fallible<void>& result) {
  if (result) {
    tags_ = std::move(*next_);
    on_change_();
  }
  next_.reset();
  const std::vector<Done> written = std::exchange(writing_, {});
  write_next();
  for (const Done& done : written) done(result ? result : fail(ErrorCode::disk, result.error().message));
}

}  // namespace quorumor
