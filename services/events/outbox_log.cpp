#include "services/events/outbox_log.h"

#include <utility>

namespace quorumor {

OutboxLog::OutboxLog(const Needs& needs, Persist::What slot, const Content& content, bool has_file)
    : s_(needs), content_(content), file_(needs, slot), has_file_(has_file) {}

// This also bounds the memory while the disk hangs.
OutboxPiece& OutboxLog::change() {
  file_.mark_changed();
  needs_whole_ = needs_whole_ || is_mostly_garbage();
  if (needs_whole_) change_ = {};
  return change_;
}

// Measuring walks over all live events, so it happens only after the file has grown by half.
bool OutboxLog::is_mostly_garbage() {
  const std::size_t bytes = bytes_ + change_.size();
  if (bytes <= measure_above_) return false;
  measure_above_ = bytes + bytes / 2;
  return bytes / 2 > content_.live_bytes() + kGarbageBytesMin / 2;
}

ByteVector OutboxLog::encode_whole() const {
  return content_.is_empty() ? ByteVector() : content_.whole().encode(s_.cluster, /*is_whole=*/true);
}

bool OutboxLog::write_if_due() {
  if (has_file_ && content_.is_empty()) {
    needs_whole_ = true;
    file_.mark_changed();
  }
  if (!file_.is_due()) return false;
  ByteVector piece = needs_whole_ ? encode_whole() : change_.encode(s_.cluster, /*is_whole=*/false);
  if (needs_whole_) measure_above_ = bytes_ = 0;
  bytes_ += piece.size();
  has_file_ = !piece.empty();
  needs_whole_ = !has_file_;
  change_ = {};
  file_.write(std::move(piece));
  return true;
}

void OutboxLog::on_written(bool on_disk) {
  file_.on_written(on_disk);
  needs_whole_ = needs_whole_ || !on_disk;
}

std::optional<ByteVector> OutboxLog::unwritten() const {
  return file_.is_changed() ? std::optional(encode_whole()) : std::nullopt;
}

}  // namespace quorumor
