#include "agent/handlers/event_journal.h"

#include "crypto/primitives/hash.h"
#include "pki/files/file.h"
#include "pki/files/later_format.h"
#include "pki/files/system_rng.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

namespace quorumor {
namespace {

// A run has two marks, each perhaps in its own frame. The constant part covers repeated attempts and reloads.
constexpr std::size_t kReservePerRun = 2 * (kPendingFrameOverhead + kPendingMarkSize);
constexpr std::size_t kReserveMin = std::size_t{8} << 10;
constexpr std::chrono::seconds kFailedRewritePause{10};

// A second delivery of a quorum event may name another signer as its origin, so only its content identifies it. The
// same content is a new event if it was signed after the first one's TTL (services/events/quorum_events.h).
// The pool counts too, because another pool chooses its own ids and may agree on the same content.
Digest identity_of(const Delivery& event) {
  const std::string full_name = event.origin_pool + '/' + event.zone + '/' + event.topic;
  const Digest name = hash("quorumor pending name", {as_bytes(full_name)});
  if (event.needs_quorum || !event.signers.empty()) {
    if (event.large) return hash("quorumor pending large content", {name, event.manifest.root});
    return hash("quorumor pending content", {name, event.payload});
  }
  ByteArray<16> position;
  store_le(position.data(), event.generation.value);
  store_le(position.data() + 8, event.sequence.value);
  return hash("quorumor pending position", {name, event.id, position});
}

std::size_t stored_size(const Payload& payload) { return payload ? kPendingPayloadOverhead + payload->size() : 0; }

void append_bytes(ByteVector& out, Bytes more) { out.insert(out.end(), more.begin(), more.end()); }

// At most `limit`. If the file system does not say, the write itself has to find out.
std::size_t free_bytes_near(const std::filesystem::path& file, std::size_t limit) {
  struct statvfs disk {};
  if (::statvfs(folder_of(file).c_str(), &disk) != 0 || disk.f_blocks == 0) return limit;
  const std::uint64_t blocks = ::geteuid() == 0 ? disk.f_bfree : disk.f_bavail;
  return static_cast<std::size_t>(std::min<std::uint64_t>(blocks * disk.f_frsize, limit));
}

Failure journal_failure(const std::filesystem::path& file, int error) {
  return fail("cannot write " + file.string() + ": " + std::strerror(error));
}

}  // namespace

EventJournal::Source EventJournal::source_of(const Report& item) {
  return {item->id, item->kind, item->kind != Delivery::Kind::user_event && item.large()};
}

std::size_t EventJournal::Item::file_bytes() const {
  return record.size() + runs.size() * kPendingMarkSize + stored_size(payload);
}

void EventJournal::Batch::add(std::uint64_t number, const Item& item) {
  items.push_back(number);
  if (item.payload) payloads.emplace(item.payload_number, item.payload);
  append_bytes(records, item.record);
  for (const auto& [handler, attempts] : item.runs)
    append_bytes(records, encode_pending_mark(number, handler, attempts));
}

std::size_t EventJournal::Batch::file_bytes() const {
  std::size_t out = kPendingFrameOverhead + records.size();
  for (const auto& entry : payloads) out += stored_size(entry.second);
  return out;
}

EventJournal::EventJournal(std::filesystem::path file, const SigningKey& identity, Confirm confirm)
    : file_(std::move(file)), key_(pending_key(identity)), confirm_(std::move(confirm)) {}

// --- the start ---

// The lock has its own file, because a rewrite replaces the journal, and commands lock the folder. A file system
// without such locks is no obstacle.
Fallible<void> EventJournal::lock(Duration patience) {
  lock_ =
      Descriptor(::open((folder_of(file_) / "handlers.lock").c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  const auto until = SteadyClock::now() + patience;
  while (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    if (SteadyClock::now() >= until) {
      return fail("the previous agent of " + folder_of(file_).string() + " still runs a handler; wait until it ends");
    }
    std::this_thread::sleep_for(20ms);
  }
  return success();
}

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
  const std::scoped_lock locks{write_mutex_, mutex_};
  file_bytes_ = allocated_bytes_ = bytes->size() - stored->torn_bytes;
  if (stored->torn_bytes > 0) {
    note = "the last " + std::to_string(stored->torn_bytes) + " bytes of " + file_.string() +
           " are torn and were skipped; the events before them still run";
    std::error_code ignored;  // `flush` rewrites a file of the wrong size
    std::filesystem::resize_file(file_, file_bytes_, ignored);
  }
  keys_ = stored->keys;
  for (const auto& [id, key] : keys_) key_bytes_ += encode_pending_key(id, &key).size();
  for (const auto& identity : stored->finished) remember(identity);
  loaded_.insert(stored->finished.begin(), stored->finished.end());
  if (!stored->payloads.empty()) last_number_ = stored->payloads.rbegin()->first;
  stored->payloads.clear();
  for (const auto& [number, event] : stored->events) {
    last_number_ = std::max(last_number_, number);
    const auto at = insert(number, event);
    if (const auto& identity = at->second.identity) loaded_[identity->first] = identity->second;
    place(at, Item::Place::disk);
    if (open_runs(at->second.runs) == 0) erase(at);
  }
  std::erase_if(stored->events, [this](const auto& entry) { return !items_.contains(entry.first); });
  as_loaded_ = std::move(*bytes);
  return std::move(*stored);
}

Fallible<std::filesystem::path> EventJournal::end_load(bool has_dropped) {
  std::filesystem::path copy;
  {
    const std::scoped_lock locks{close_mutex_, mutex_};
    const ByteVector bytes = std::exchange(as_loaded_, {});
    if (has_dropped && !bytes.empty()) {
      copy = file_.string() + ".dropped";
      if (const auto kept = write_file_atomically(copy, bytes, Privacy::secret); !kept) {
        is_closed_ = true;
        lock_ = Descriptor();
        return fail(kept.error().message + "; the stored runs stay in " + file_.string() +
                    ", which you can delete to start without them");
      }
    }
  }
  write_soon();
  return copy;
}

bool EventJournal::is_repeat(const Delivery& event) const {
  const std::lock_guard guard{mutex_};
  if (loaded_.empty() || event.kind != Delivery::Kind::user_event) return false;
  const auto found = loaded_.find(identity_of(event));
  return found != loaded_.end() && event.sent_at < found->second;
}

// --- changes ---

void EventJournal::set_handlers(const PendingHandlers& handlers) {
  ByteVector records = encode_pending_handlers(handlers);
  const std::lock_guard guard{mutex_};
  if (is_closed_ || records == handlers_ || (handlers.empty() && handlers_.empty() && last_number_ == 0)) return;
  handlers_ = std::move(records);
  append_bytes(marks_, handlers_);
  ++ticket_;
}

std::uint64_t EventJournal::add(const std::vector<std::uint64_t>& handlers, const Report& item) {
  const std::lock_guard guard{mutex_};
  const std::uint64_t number = ++last_number_;
  PendingEvent event{.event = item, .payload = item.large() ? number : 0};
  for (const std::uint64_t handler : handlers) event.runs[handler] = 0;
  insert(number, event);
  ++ticket_;
  return number;
}

EventJournal::Items::iterator EventJournal::insert(std::uint64_t number, const PendingEvent& stored) {
  const Report& event = stored.event;
  Item item;
  item.source = source_of(event);
  item.is_notice = !event.is_delivery();
  item.record = encode_pending_event(number, stored.runs.begin()->first, event, stored.payload);
  item.payload = event.large();
  item.payload_number = stored.payload;
  item.runs = stored.runs;
  if (event.is_delivery()) item.confirmation.inbox_number = event.delivery().inbox_number;
  // The core never repeats a message after a restart.
  if (event->kind == Delivery::Kind::user_event) {
    item.identity = {identity_of(event.delivery()), event.delivery().sent_at + event.delivery().ttl};
  }
  unstored_[item.source].insert(number);
  return items_.emplace(number, std::move(item)).first;
}

// An item counts towards its sender's share from the start of its write.
void EventJournal::place(Items::iterator at, Item::Place to) {
  Item& item = at->second;
  const NodeId& sender = std::get<NodeId>(item.source);
  const bool was_unstored = std::exchange(item.place, to) == Item::Place::memory;
  if (to == Item::Place::disk && item.confirmation.inbox_number != 0)
    confirmed_.push_back(std::exchange(item.confirmation, {}));
  if (was_unstored == (to == Item::Place::memory)) return;
  if (was_unstored) {
    const auto queue = unstored_.find(item.source);
    queue->second.erase(at->first);
    if (queue->second.empty()) unstored_.erase(queue);
    event_shares_.add(sender, 1);
    payload_shares_.add(sender, bytes_of(item.payload).size());
    stored_bytes_ += item.file_bytes();
    stored_runs_ += open_runs(item.runs);
  } else {
    unstored_[item.source].insert(at->first);
    event_shares_.remove(sender, 1);
    payload_shares_.remove(sender, bytes_of(item.payload).size());
    stored_bytes_ -= item.file_bytes();
    stored_runs_ -= open_runs(item.runs);
  }
}

void EventJournal::erase(Items::iterator at) {
  const Item& item = at->second;
  place(at, Item::Place::memory);
  const auto queue = unstored_.find(item.source);
  queue->second.erase(at->first);
  if (queue->second.empty()) unstored_.erase(queue);
  if (item.confirmation.inbox_number != 0) confirmed_.push_back(item.confirmation);
  if (item.identity && !item.confirmation.is_refused) remember(*item.identity);
  items_.erase(at);
}

void EventJournal::remember(const std::pair<Digest, WallTime>& identity) {
  if (finished_.size() == kFinishedMax) finished_.pop_front();
  finished_.push_back(identity);
}

void EventJournal::mark(std::uint64_t number, std::uint64_t handler, std::uint8_t attempts) {
  const std::lock_guard guard{mutex_};
  const auto at = items_.find(number);
  if (is_closed_ || at == items_.end()) return;
  Item& item = at->second;
  const std::size_t bytes_before = item.file_bytes(), runs_before = open_runs(item.runs);
  item.runs[handler] = attempts;
  item.marked = ++ticket_;
  if (item.place != Item::Place::memory) {
    append_bytes(marks_, encode_pending_mark(number, handler, attempts));
    stored_bytes_ += item.file_bytes() - bytes_before;
    stored_runs_ = stored_runs_ - runs_before + open_runs(item.runs);
  }
  if (open_runs(item.runs) == 0) erase(at);
}

void EventJournal::refuse(std::uint64_t number) {
  const std::lock_guard guard{mutex_};
  items_.at(number).confirmation.is_refused = true;
}

std::uint64_t EventJournal::set_key(const PendingKeyId& id, const PendingKey& key) {
  const std::lock_guard guard{mutex_};
  const auto known = keys_.find(id);
  if (known == keys_.end()) {
    if (is_closed_ || std::max(keys_.size(), unwritten_keys_.size()) >= kKeysMax) return 0;
  } else {
    // A key that changes often must not wear the disk, so a mark of the same credential is only updated in memory.
    const PendingKey before = std::exchange(known->second, key);
    key_bytes_ -= encode_pending_key(id, &before).size();
    if (!before.is_deleted && before.mark.serial == key.mark.serial && before.owner_name == key.owner_name) {
      key_bytes_ += encode_pending_key(id, &key).size();
      return 0;
    }
  }
  keys_[id] = key;
  key_bytes_ += encode_pending_key(id, &key).size();
  note_key(id);
  return ticket_;
}

void EventJournal::delete_key(const PendingKeyId& id) {
  const std::lock_guard guard{mutex_};
  const auto known = keys_.find(id);
  if (known != keys_.end() && !std::exchange(known->second.is_deleted, true)) note_key(id);
}

void EventJournal::forget_key(const PendingKeyId& id) {
  const std::lock_guard guard{mutex_};
  const auto gone = keys_.extract(id);
  if (!gone) return;
  key_bytes_ -= encode_pending_key(id, &gone.mapped()).size();
  note_key(id);
}

void EventJournal::note_key(const PendingKeyId& id) {
  unwritten_keys_.insert(id);
  ++ticket_;
}

bool EventJournal::is_key_deleted(const PendingKeyId& id) const {
  const std::lock_guard guard{mutex_};
  const auto known = keys_.find(id);
  return known != keys_.end() && known->second.is_deleted;
}

std::vector<PendingKeyId> EventJournal::keys() const {
  const std::lock_guard guard{mutex_};
  std::vector<PendingKeyId> out;
  out.reserve(keys_.size());
  for (const auto& entry : keys_) out.push_back(entry.first);
  return out;
}

EventJournal::Storage EventJournal::storage_of(std::uint64_t number) const {
  const std::lock_guard guard{mutex_};
  const Item& item = items_.at(number);
  if (item.place == Item::Place::disk && item.marked <= written_ticket_) return Storage::written;
  const bool is_left_out = item.place == Item::Place::memory && number <= last_tried_number_;
  return is_left_out || has_failed_ ? Storage::delayed : Storage::queued;
}

bool EventJournal::has_tried(std::uint64_t ticket) const {
  const std::lock_guard guard{mutex_};
  return ticket <= tried_ticket_ || has_failed_ || is_closed_;
}

std::string EventJournal::delay_reason() const {
  const std::lock_guard guard{mutex_};
  return is_closed_ ? "" : delay_reason_;
}

// --- writing ---

void EventJournal::write_soon() {
  const std::lock_guard guard{mutex_};
  const bool is_retry_due = !delay_reason_.empty() && SteadyClock::now() >= retry_at_;
  const bool is_due = is_retry_due || (ticket_ > tried_ticket_ && !has_failed_);
  if (is_closed_ || !as_loaded_.empty() || !is_due || std::exchange(is_write_queued_, true)) return;
  writer_.run([this] { static_cast<void>(flush()); });  // `delay_reason` reports a failure
}

Fallible<void> EventJournal::flush() {
  const std::lock_guard writing{write_mutex_};
  {
    const std::lock_guard guard{mutex_};
    is_write_queued_ = false;
    if (is_closed_ || (ticket_ == written_ticket_ && delay_reason_.empty())) return success();
  }
  Fallible<void> result = append();
  std::vector<Confirmation> confirmed;
  {
    const std::lock_guard guard{mutex_};
    confirmed.swap(confirmed_);
  }
  if (!confirmed.empty()) confirm_(confirmed);
  if (on_write_) on_write_();
  rewrite_if_due();
  return result;
}

bool EventJournal::is_intact() const {
  std::error_code error;
  return std::filesystem::file_size(file_, error) == file_bytes_;
}

Fallible<void> EventJournal::append() {
  Fallible<void> result = is_intact() ? success() : rewrite();  // which also creates the file
  const std::size_t limit = kFileBytesMax - std::min(file_bytes_, kFileBytesMax);
  const std::size_t room = std::min(allocated_bytes_ - file_bytes_ + free_bytes_near(file_, limit), limit);
  std::unique_lock guard{mutex_};
  Batch batch = next_batch(result ? room : 0);
  guard.unlock();
  const std::size_t bytes = batch.file_bytes();
  const bool has_items = batch.records.size() > batch.mark_bytes;
  if (result && has_items) result = reserve(bytes + batch.reserve);
  if (result && !batch.records.empty()) result = write(batch);
  batch_bytes_max_ = result ? std::nullopt : std::optional(bytes / 2);
  // A quota refuses items although the disk has room. Marks that failed with those items would stop the stored runs.
  const bool retries_marks = !result && has_items && batch.mark_bytes > 0 && is_intact();
  Fallible<void> of_marks = retries_marks ? write_marks(batch) : result;
  guard.lock();
  end_batch(std::move(batch), result, of_marks.has_value());
  return of_marks;
}

Fallible<void> EventJournal::write(const Batch& batch) {
  Fallible<void> result = append_to_file(file_, seal(batch));
  if (result) file_bytes_ += batch.file_bytes();
  allocated_bytes_ = result ? std::max(allocated_bytes_, file_bytes_) : file_bytes_;  // a failure truncates the file
  return result;
}

Fallible<void> EventJournal::write_marks(const Batch& batch) {
  Batch marks;
  marks.records = to_vector(Bytes(batch.records).first(batch.mark_bytes));
  return write(marks);
}

// Marks always fit, because they have a reserve. Items and keys need `room`, which includes that reserve.
EventJournal::Batch EventJournal::next_batch(std::size_t room) {
  Batch out;
  out.records = std::exchange(marks_, {});
  out.mark_bytes = out.records.size();
  out.ticket = ticket_;
  out.last_item = last_number_;
  std::size_t bytes = kPendingFrameOverhead + out.mark_bytes;
  const auto takes_space = [&](std::size_t more_bytes, std::size_t more_runs) {
    const std::size_t reserve_bytes = kReserveMin + (stored_runs_ + more_runs) * kReservePerRun;
    if (bytes + more_bytes + reserve_bytes > room || bytes + more_bytes > batch_bytes_max_.value_or(room)) {
      out.delay_reason = "the disk has no room for " + file_.string() + "; free some space";
      return false;
    }
    bytes += more_bytes;
    return true;
  };
  while (!unwritten_keys_.empty()) {
    const auto known = keys_.find(*unwritten_keys_.begin());
    const ByteVector record =
        encode_pending_key(*unwritten_keys_.begin(), known != keys_.end() ? &known->second : nullptr);
    if (!takes_space(record.size(), 0)) break;
    append_bytes(out.records, record);
    out.keys.insert(unwritten_keys_.extract(unwritten_keys_.begin()));
  }
  // The sources take turns, so that they share the last free space. The oldest item is first, because there is often
  // room for only one.
  std::deque<Source> turns;
  for (const auto& entry : unstored_) turns.push_back(entry.first);
  std::ranges::sort(turns, {}, [this](const Source& source) { return *unstored_.at(source).begin(); });
  for (; !turns.empty(); turns.pop_front()) {
    const auto at = items_.find(*unstored_.at(turns.front()).begin());
    const Item& item = at->second;
    const NodeId& sender = std::get<NodeId>(item.source);
    const bool has_share = item.is_notice || event_shares_.used_by(sender) == 0 || event_shares_.has_room(sender, 1);
    if (!has_share || !payload_shares_.has_room(sender, bytes_of(item.payload).size())) {
      out.delay_reason = "a sender has filled its share of the queue; make the handlers faster, or send less";
    } else if (takes_space(item.file_bytes(), open_runs(item.runs))) {
      out.add(at->first, item);
      place(at, Item::Place::writing);
      if (unstored_.contains(item.source)) turns.push_back(item.source);
    }
  }
  out.reserve = kReserveMin + stored_runs_ * kReservePerRun;
  return out;
}

void EventJournal::end_batch(Batch batch, const Fallible<void>& of_items, bool has_written_marks) {
  for (const std::uint64_t number : batch.items) {
    const auto at = items_.find(number);
    if (at != items_.end()) place(at, of_items ? Item::Place::disk : Item::Place::memory);
  }
  tried_ticket_ = batch.ticket;
  last_tried_number_ = batch.last_item;
  has_failed_ = !has_written_marks;
  delay_reason_ = of_items ? batch.delay_reason : of_items.error().message;
  retry_at_ = SteadyClock::now() + kRetryPause;
  if (!of_items) unwritten_keys_.merge(batch.keys);
  if (has_written_marks) {
    written_ticket_ = batch.ticket;
    return;
  }
  batch.records.resize(batch.mark_bytes);
  append_bytes(batch.records, marks_);
  marks_ = std::move(batch.records);
}

// A file system that cannot allocate in advance gives no reserve.
Fallible<void> EventJournal::reserve(std::size_t bytes) {
  const std::size_t end = file_bytes_ + bytes;
  if (end <= allocated_bytes_) return success();
  const Descriptor file(::open(file_.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open()) return journal_failure(file_, errno);
  const auto from = static_cast<off_t>(allocated_bytes_), length = static_cast<off_t>(end - allocated_bytes_);
  if (::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, from, length) == 0) {
    allocated_bytes_ = end;
  } else if (errno == ENOSPC || errno == EDQUOT) {
    return journal_failure(file_, errno);
  }
  return success();
}

ByteVector EventJournal::seal(const Batch& batch) const {
  SystemRng rng;
  ByteVector frames;
  frames.reserve(batch.file_bytes());
  for (const auto& [number, payload] : batch.payloads) {
    append_bytes(frames, seal_pending_frame(key_, encode_pending_payload(number, bytes_of(payload)), rng));
  }
  append_bytes(frames, seal_pending_frame(key_, batch.records, rng));
  return frames;
}

std::size_t EventJournal::needed_bytes() const {
  return handlers_.size() + stored_bytes_ + key_bytes_ + finished_.size() * kPendingFinishedSize;
}

void EventJournal::forget_expired() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  std::erase_if(finished_, [now](const auto& identity) { return identity.second.time_since_epoch() < now; });
}

// Unwritten marks and keys stay unwritten. Appending them to this content changes nothing.
EventJournal::Batch EventJournal::all_stored() {
  forget_expired();
  Batch out;
  out.records = handlers_.empty() ? encode_pending_handlers({}) : handlers_;
  for (const auto& [id, key] : keys_) append_bytes(out.records, encode_pending_key(id, &key));
  for (const auto& [identity, end] : finished_) append_bytes(out.records, encode_pending_finished(identity, end));
  for (const auto& [number, item] : items_) {
    if (item.place == Item::Place::disk) out.add(number, item);
  }
  out.reserve = kReserveMin + stored_runs_ * kReservePerRun;
  return out;
}

Fallible<void> EventJournal::rewrite() {
  std::unique_lock guard{mutex_};
  const Batch all = all_stored();
  guard.unlock();
  BOOST_OUTCOME_TRYV(write_file_atomically(file_, seal(all), Privacy::secret));
  file_bytes_ = allocated_bytes_ = all.file_bytes();
  static_cast<void>(reserve(all.reserve));  // the next item asks again
  return success();
}

void EventJournal::rewrite_if_due() {
  std::unique_lock guard{mutex_};
  const std::size_t needed = needed_bytes() + kReserveMin;
  const bool has_runs = stored_runs_ > 0, is_delaying = !delay_reason_.empty();
  guard.unlock();
  if (file_bytes_ <= 2 * needed + kObsoleteBytesLeast) return;
  if (free_bytes_near(file_, needed) < needed) {
    if (has_runs || !is_delaying) return;
    // The obsolete records may be what fills the disk. A crash at this moment loses the keys.
    std::error_code ignored;
    std::filesystem::remove(file_, ignored);
  } else if (SteadyClock::now() < rewrite_not_before_) {
    return;
  }
  if (!rewrite()) rewrite_not_before_ = SteadyClock::now() + kFailedRewritePause;
}

Fallible<void> EventJournal::close() {
  const std::lock_guard closing{close_mutex_};
  Fallible<void> result = flush();
  {
    const std::lock_guard guard{mutex_};
    if (std::exchange(is_closed_, true)) return success();
  }
  writer_.stop();
  const std::lock_guard writing{write_mutex_};
  std::unique_lock guard{mutex_};
  if (stored_runs_ == 0 && file_bytes_ > 0) {  // no payload outlives its runs
    forget_expired();
    const bool is_empty = keys_.empty() && finished_.empty();
    guard.unlock();
    std::error_code error;
    if (is_empty && (std::filesystem::remove(file_, error) || !error)) result = success();
    if (!is_empty && rewrite()) result = success();
  }
  lock_ = Descriptor();
  return result;
}

}  // namespace quorumor
