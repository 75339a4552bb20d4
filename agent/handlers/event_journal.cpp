#include "agent/handlers/event_journal.h"

#include "pki/files/file.h"
#include "pki/files/later_format.h"
#include "pki/files/system_rng.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// A second delivery of a quorum event may name another signer as its origin, so only its content identifies it. The
// same content is a new event if it was signed after the first one's TTL (services/events/quorum_events.h).
Digest identity_of(const Delivery& event) {
  if (event.needs_quorum || !event.signers.empty()) {
    const Digest name = hash("quorumor pending name", {as_bytes(event.topic)});
    if (event.large) return hash("quorumor pending large content", {name, event.manifest.root});
    return hash("quorumor pending content", {name, event.payload});
  }
  ByteArray<16> position;
  store_le(position.data(), event.generation.value);
  store_le(position.data() + 8, event.sequence.value);
  return hash("quorumor pending position", {event.id, position});
}

std::size_t stored_size(const Payload& payload) { return payload ? kPendingPayloadOverhead + payload->size() : 0; }

}  // namespace

EventJournal::EventJournal(std::filesystem::path file, const SigningKey& identity)
    : file_(std::move(file)), key_(pending_key(identity)) {}

Fallible<PendingFile> EventJournal::load(std::string& note) {
  BOOST_OUTCOME_TRYV(writer_.start());
  BOOST_OUTCOME_TRY(auto bytes, read_file(file_, kFileBytesMax, Privacy::secret));
  if (!bytes) return PendingFile{};
  std::optional<PendingFile> stored = decode_pending(key_, *bytes);
  if (const auto format = later_format_name(*bytes)) {
    set_aside(file_, ".later");
    note = file_.string() + " has a later format (" + *format + ") and was set aside as " + file_.filename().string() +
           ".later; handlers will not run for the events in it";
    return PendingFile{};
  }
  if (!stored) {
    set_aside(file_);
    note = file_.string() + " is damaged or belongs to another node, and was set aside as " +
           file_.filename().string() + ".damaged; handlers will not run for the events in it";
    return PendingFile{};
  }
  if (stored->torn_bytes > 0) {
    note = "the last " + std::to_string(stored->torn_bytes) + " bytes of " + file_.string() +
           " are torn and were skipped; the events before them still run";
  }
  const std::lock_guard lock{mutex_};
  handlers_ = encode_pending_handlers(stored->handlers);
  for (auto& entry : std::exchange(stored->runs, {})) {
    PendingRun& run = entry.second;
    // The core never repeats a message after a restart.
    if (run.event.kind == Delivery::Kind::user_event)
      loaded_[identity_of(run.event)] = run.event.sent_at + run.event.ttl;
    if (run.is_done || !stored->handlers.contains(run.handler)) continue;
    const std::uint64_t number = insert(run.handler, run.event);
    stored->runs.emplace(number, std::move(run));
  }
  stored->payloads.clear();
  is_dirty_ = true;
  as_loaded_ = std::move(*bytes);
  return std::move(*stored);
}

Fallible<std::filesystem::path> EventJournal::end_load(bool has_dropped) {
  const ByteVector bytes = std::exchange(as_loaded_, {});
  if (!has_dropped || bytes.empty()) return std::filesystem::path{};
  std::filesystem::path copy = file_;
  copy += ".dropped";
  BOOST_OUTCOME_TRYV(write_file_atomically(copy, bytes, Privacy::secret));
  return copy;
}

bool EventJournal::is_repeat(const Delivery& event) const {
  const std::lock_guard lock{mutex_};
  if (loaded_.empty()) return false;
  const auto found = loaded_.find(identity_of(event));
  return found != loaded_.end() && event.sent_at < found->second;
}

void EventJournal::set_handlers(const PendingHandlers& handlers) {
  const std::lock_guard lock{mutex_};
  if (is_closed_) return;
  handlers_ = encode_pending_handlers(handlers);
  needs_rewrite_ = true;
  if (is_dirty_ || !runs_.empty()) flush_soon();
}

std::optional<std::uint64_t> EventJournal::add(const std::vector<std::uint64_t>& handlers, const Delivery& event) {
  const std::lock_guard lock{mutex_};
  if (!fits(handlers.size(), event, 1)) return std::nullopt;
  const std::uint64_t first = next_number_;
  for (const std::uint64_t handler : handlers) append(runs_.at(insert(handler, event)).record);
  return first;
}

bool EventJournal::has_room(std::size_t handlers, const Delivery& event, std::size_t times) const {
  const std::lock_guard lock{mutex_};
  return fits(handlers, event, times);
}

bool EventJournal::fits(std::size_t handlers, const Delivery& event, std::size_t times) const {
  const std::size_t bytes =
      handlers * encode_pending_run(0, 0, event, event.large ? 1 : 0).size() + stored_size(event.large);
  return !is_closed_ && run_bytes_ + std::uint64_t{times} * bytes <= kBytesMost;
}

void EventJournal::remove(std::uint64_t number) {
  const std::lock_guard lock{mutex_};
  const auto run = runs_.find(number);
  if (is_closed_ || run == runs_.end()) return;
  run_bytes_ -= run->second.record.size();
  const auto payload = payloads_.find(run->second.payload);
  if (payload != payloads_.end() && --payload->second.runs == 0) {
    run_bytes_ -= stored_size(payload->first);
    payloads_.erase(payload);
  }
  runs_.erase(run);
  append(encode_pending_done(number));
}

std::size_t EventJournal::size() const {
  const std::lock_guard lock{mutex_};
  return runs_.size();
}

std::uint64_t EventJournal::insert(std::uint64_t handler, const Delivery& event) {
  const std::uint64_t number = next_number_++;
  ByteVector record = encode_pending_run(number, handler, event, event.large ? use(event.large) : 0);
  run_bytes_ += record.size();
  runs_.emplace(number, Run{std::move(record), event.large});
  return number;
}

std::uint64_t EventJournal::use(const Payload& payload) {
  PayloadUse& held = payloads_[payload];
  if (held.runs++ > 0) return held.number;
  held.number = next_payload_number_++;
  run_bytes_ += stored_size(payload);
  file_bytes_ += stored_size(payload);
  if (!needs_rewrite_) unwritten_payloads_.emplace(held.number, payload);
  return held.number;
}

// A rewrite replaces the unwritten records, which bounds them while the disk hangs.
void EventJournal::append(Bytes record) {
  file_bytes_ += record.size();
  if (file_bytes_ > 2 * run_bytes_ + kObsoleteBytesLeast) needs_rewrite_ = true;
  if (needs_rewrite_) {
    unwritten_payloads_.clear();
  } else {
    unwritten_.insert(unwritten_.end(), record.begin(), record.end());
  }
  flush_soon();
}

void EventJournal::flush_soon() {
  is_dirty_ = true;
  if (std::exchange(is_flush_queued_, true)) return;
  // A failure is reported by the next flush that a caller waits for.
  writer_.run([this] { static_cast<void>(flush()); });
}

Fallible<void> EventJournal::flush() {
  const std::lock_guard writing{write_mutex_};
  std::unique_lock lock{mutex_};
  is_flush_queued_ = false;
  if (!std::exchange(is_dirty_, false)) return success();
  ByteVector records = std::exchange(unwritten_, {});
  NumberedPayloads payloads = std::exchange(unwritten_payloads_, {});
  const bool is_whole = needs_rewrite_;
  if (is_whole) {
    records = runs_.empty() ? ByteVector{} : handlers_;
    for (const auto& run : runs_) records.insert(records.end(), run.second.record.begin(), run.second.record.end());
    file_bytes_ = records.size();
    payloads.clear();
    for (const auto& [payload, held] : payloads_) {
      payloads.emplace(held.number, payload);
      file_bytes_ += stored_size(payload);
    }
    needs_rewrite_ = records.empty();  // there will be no file to append to
  }
  file_bytes_ += kPendingFrameOverhead;
  lock.unlock();
  Fallible<void> result = write(payloads, records, is_whole);
  lock.lock();
  if (!result) needs_rewrite_ = is_dirty_ = true;
  return result;
}

Fallible<void> EventJournal::write(const NumberedPayloads& payloads, Bytes records, bool is_whole) const {
  if (records.empty()) {
    std::error_code error;
    std::filesystem::remove(file_, error);
    if (error) return fail("cannot delete " + file_.string() + ": " + error.message());
    return success();
  }
  SystemRng rng;
  std::size_t size = kPendingFrameOverhead + records.size();
  for (const auto& entry : payloads) size += stored_size(entry.second);
  ByteVector frames;
  frames.reserve(size);
  const auto add_frame = [&](Bytes plain) {
    const ByteVector frame = seal_pending_frame(key_, plain, rng);
    frames.insert(frames.end(), frame.begin(), frame.end());
  };
  for (const auto& [number, payload] : payloads) add_frame(encode_pending_payload(number, bytes_of(payload)));
  add_frame(records);
  return is_whole ? write_file_atomically(file_, frames, Privacy::secret) : append_to_file(file_, frames);
}

Fallible<void> EventJournal::close() {
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(is_closed_, true)) return success();
    if (runs_.empty() && next_number_ > 1) needs_rewrite_ = is_dirty_ = true;
  }
  writer_.stop();
  return flush();
}

}  // namespace quorumor
