#include "services/events/inbox.h"

#include "services/events/events.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

constexpr std::uint64_t kHighestNumber = std::numeric_limits<std::uint64_t>::max();

// Requires: `at` is not the lowest position.
EventPosition position_below(EventPosition at) noexcept {
  if (at.sequence.value > 0) return {at.generation, Sequence{at.sequence.value - 1}};
  return {Generation{at.generation.value - 1}, Sequence{kHighestNumber}};
}

// Requires: `at` is not the highest position.
EventPosition position_above(EventPosition at) noexcept {
  if (const auto next = at.sequence.next()) return {at.generation, *next};
  return {Generation{at.generation.value + 1}, Sequence{}};
}

// Also correct for a waiting event, which has only the manifest of a large payload.
std::size_t item_bytes(const Delivery& item) noexcept {
  return std::max<std::size_t>(item.data().size(), item.manifest.size);
}

std::vector<std::pair<EventKey, EventPosition>> ranges_of_record(const DeliveryRecord& record) {
  std::vector<std::pair<EventKey, EventPosition>> out;
  out.reserve(record.packed.size());
  for (const EventRange& part : record.packed)
    out.push_back({{record.positions.front().origin, part.first}, part.last});
  if (!out.empty()) return out;
  for (const EventKey& key : record.positions) out.emplace_back(key, key.at);
  return out;
}

}  // namespace

void TakeDeliveries::apply(const Services& services) const { services.get<Events>().inbox.take(*this); }

void TakeDeliveries::record_events(const Services& services) const { services.get<Events>().inbox.take_events(*this); }

Review review_for_program(const Services& services, Delivery& item) {
  return services.get<Events>().inbox.review(item);
}

void RefuseBelowQuorum::apply(const Services& services) const {
  Inbox& inbox = services.get<Events>().inbox;
  inbox.on_below_quorum(event);
  inbox.take({.refused = {event.inbox_number}});
}

std::size_t CountUntaken::read(const Services& services) const {
  const Inbox& inbox = services.get<Events>().inbox;
  return inbox.untaken() + inbox.waiting();
}

Inbox::Inbox(const Needs& needs, InboxOptions options, Access& access, const EventStore& store, Deliveries& deliveries,
             Payloads& payloads)
    : s_(needs), options_(options), access_(access), store_(store), deliveries_(deliveries), payloads_(payloads) {
  payloads_.listen([this](const Manifest& /*manifest*/, const Payload& /*payload*/) {
    if (due_) advance();
  });
}

// --- offering ---

Inbox::Line Inbox::line_of(const Delivery& item) {
  return {item.kind != Delivery::Kind::user_event, item.id, item.origin_pool};
}

bool Inbox::has_room(const Delivery& item) const {
  const std::size_t bytes = item_bytes(item);
  const Line line = line_of(item);
  const Load& total = line.is_message ? messages_ : events_;
  const auto window = windows_.find(line);
  if (window == windows_.end()) {
    return bytes <= limits::kEventPayload || total.bytes + bytes <= kBytesMax + kReserveBytes;
  }
  const Load& own = window->second;
  return own.items < options_.items_of_sender_max && own.bytes + bytes <= kBytesOfSenderMax &&
         total.items < kItemsMax && total.bytes + bytes <= kBytesMax;
}

void Inbox::offer_message(Delivery message) {
  if (!awaits_take()) return s_.out.push(std::move(message));
  const Line line = line_of(message);
  offer(line, std::move(message), {});
}

void Inbox::add_event(Delivery event, DeliveryRecord record) {
  if (!awaits_take()) return record.packed.empty() ? s_.out.push(std::move(event)) : on_pack(event, record.packed);
  if (record.positions.empty()) record.positions.push_back({event.id, {event.generation, event.sequence}});
  withhold(record);
  const Line line = line_of(event);
  if (is_splitting_ || (first_of(line) == waiting_.end() && has_room(event)))
    return offer(line, std::move(event), std::move(record));
  const std::optional<EventKey> source = longest_lived(record);
  // One stored carrier can bring a whole pack of another pool, so the store alone does not limit those events.
  const bool is_beyond_limit = !event.origin_pool.empty() && waiting_.size() >= store_.capacity();
  if (!source || is_beyond_limit) return expire(std::move(event), record);
  event.large = nullptr;
  const Place place{line, ++arrivals_};
  by_source_.emplace(*source, place);
  waiting_.emplace(place, Waiting{std::move(event), std::move(record), *source});
}

void Inbox::offer(const Line& line, Delivery item, DeliveryRecord record) {
  if (!record.packed.empty()) {
    is_splitting_ = true;
    on_pack(item, record.packed);
    is_splitting_ = false;
    return release(record);
  }
  const std::size_t bytes = item_bytes(item);
  for (Load* const load : {&windows_[line], line.is_message ? &messages_ : &events_}) {
    ++load->items;
    load->bytes += bytes;
  }
  item.inbox_number = ++offers_;
  offered_.emplace_hint(offered_.end(), offers_,
                        Offered{line, bytes, {item.generation, item.sequence}, std::move(record)});
  s_.out.push(std::move(item));
}

// --- taking ---

void Inbox::take(const TakeDeliveries& confirmed) {
  for (const std::uint64_t number : confirmed.taken) confirm(number, Outcome::taken);
  for (const std::uint64_t number : confirmed.refused) confirm(number, Outcome::refused);
  if (!confirmed.is_last) advance();
}

void Inbox::take_events(const TakeDeliveries& confirmed) {
  for (const auto* const numbers : {&confirmed.taken, &confirmed.refused}) {
    for (const std::uint64_t number : *numbers) {
      const auto found = offered_.find(number);
      if (found != offered_.end() && !found->second.line.is_message) confirm(number, Outcome::taken);
    }
  }
}

void Inbox::confirm(std::uint64_t number, Outcome outcome) {
  const auto entry = offered_.extract(number);
  if (!entry) return;
  const Offered& item = entry.mapped();
  const auto window = windows_.find(item.line);
  for (Load* const load : {&window->second, item.line.is_message ? &messages_ : &events_}) {
    --load->items;
    load->bytes -= item.bytes;
  }
  if (window->second.items == 0) windows_.erase(window);
  if (item.line.is_message) return on_message_end(item.line.sender, item.id, outcome);
  release(item.record);
}

// --- waiting ---

Inbox::Queue::iterator Inbox::first_of(const Line& line) {
  const auto first = waiting_.lower_bound({line, 0});
  return first != waiting_.end() && first->first.first == line ? first : waiting_.end();
}

std::optional<EventKey> Inbox::longest_lived(const DeliveryRecord& record, const EventKey* dropped) const {
  std::optional<EventKey> out;
  Instant until = Instant::min();
  for (const EventKey& position : record.positions) {
    const auto key = store_.find(position) != nullptr ? position : store_.covering(position);
    if (!key || (dropped != nullptr && *key == *dropped) || store_.find(*key)->until <= until) continue;
    out = key;
    until = store_.find(*key)->until;
  }
  return out;
}

// Offers the waiting events that have room, in the order of their arrival.
void Inbox::advance() {
  due_.reset();
  std::map<std::uint64_t, Queue::iterator> firsts;  // the first event of each line, by arrival
  for (auto at = waiting_.begin(); at != waiting_.end(); at = waiting_.upper_bound({at->first.first, kHighestNumber})) {
    firsts.emplace(at->first.second, at);
  }
  while (!firsts.empty()) {
    const Queue::iterator first = firsts.extract(firsts.begin()).mapped();
    const auto next = std::next(first);
    const bool has_next = next != waiting_.end() && next->first.first == first->first.first;
    if (try_offer(first) && has_next) firsts.emplace(next->first.second, next);
  }
}

// False if the event still waits.
bool Inbox::try_offer(Queue::iterator first) {
  if (!has_room(first->second.event)) return false;
  Delivery judged = first->second.event;
  const DeliveryRecord& record = first->second.record;
  top_up(judged, record);
  const bool stands = access_.judge_senders(judged) && (!record.packed.empty() || access_.admits(judged));
  if (!stands || is_below_quorum(judged, record)) {
    if (stands) on_below_quorum(judged);
    release(remove(first).record);
    return true;
  }
  if (judged.manifest.size > 0) judged.large = fetch_payload(first->second);
  if (judged.manifest.size > 0 && !judged.large) {
    due_ = s_.now + kFetchAgain;
    return false;
  }
  const Line line = first->first.first;
  offer(line, std::move(judged), remove(first).record);
  return true;
}

Payload Inbox::fetch_payload(const Waiting& waiting) {
  const EventStore::Held* const held = store_.find(waiting.source);
  if (held == nullptr) return nullptr;  // it has ended, and on_drop follows
  return payloads_.fetch(waiting.event.manifest, {waiting.source.origin, /*peer=*/std::nullopt, held->until});
}

Inbox::Waiting Inbox::remove(Queue::iterator at) {
  by_source_.erase({at->second.source, at->first});
  return std::move(waiting_.extract(at).mapped());
}

void Inbox::on_drop(const EventKey& key) {
  for (auto at = by_source_.lower_bound({key, {}}); at != by_source_.end() && at->first == key;) {
    const Place place = (at++)->second;
    Waiting ended = remove(waiting_.find(place));
    // A quorum event outlasts the statement of a revoked signer.
    if (const auto source = ended.record.decision ? longest_lived(ended.record, &key) : std::nullopt) {
      ended.source = *source;
      by_source_.emplace(*source, place);
      waiting_.emplace(place, std::move(ended));
      continue;
    }
    expire(std::move(ended.event), ended.record);
    due_ = s_.now;  // the next event of its line may be smaller, or have its payload
  }
}

void Inbox::expire(Delivery event, const DeliveryRecord& record) {
  top_up(event, record);
  release(record);
  if (on_expired && (!record.packed.empty() || access_.review(event))) on_expired(event);
}

void Inbox::on_timer() {
  if (due_ && *due_ <= s_.now) advance();
}

// --- quorum events ---

void Inbox::add_late_signer(const Digest& content, WallTime signed_at, const EventKey& statement) {
  const auto at = decisions_.upper_bound({content, signed_at});
  if (at == decisions_.end() || at->first.first != content || late_signers_ == kLateSignersMax) return;
  const auto signer = store_.signatory_of(statement);
  if (!signer || !at->second.late.try_emplace(statement.origin, statement.at, *signer).second) return;
  ++late_signers_;
  withheld_.emplace(statement, statement.at);
}

// Requires: the senders are judged.
bool Inbox::is_below_quorum(const Delivery& event, const DeliveryRecord& record) const {
  return record.decision && event.signers.size() < present_quorum();
}

// Adds the late signers, if the event would otherwise be refused for its number of signers.
void Inbox::top_up(Delivery& event, const DeliveryRecord& record) const {
  if (!record.decision) return;
  if (Delivery judged = event; access_.judge_senders(judged) && !is_below_quorum(judged, record)) return;
  Signatures& signatures = *signatures_of(event);
  for (const auto& [id, late] : decisions_.at(*record.decision).late) {
    Signatory signer = late.second;
    const bool is_known = std::ranges::count(record.positions, id, &EventKey::origin) > 0 ||
                          std::ranges::count(signatures.of_senders, id, &SignedUnder::id) > 0;
    if (is_known || !access_.rights.judge(signer.under, signer.rights) || signer.rights.name.empty()) continue;
    if (std::ranges::count(event.signers, signer.rights.name) == 0) event.signers.push_back(signer.rights.name);
    event.senders.push_back(std::move(signer.rights));
    signatures.of_senders.push_back(signer.under);
  }
  std::ranges::sort(event.signers);
  // The limit of Access::add_signers applies last, so that void senders leave their places to late ones.
  if (!access_.judge_senders(event)) return;
  event.senders.resize(std::min(event.senders.size(), 1 + AllowRule::kSignersMax));
  signatures.of_senders.resize(event.senders.size());
  signatures.needed = std::min(signatures.needed, signatures.counted());
}

Review Inbox::review(Delivery& item) const {
  const auto offered = offered_.find(item.inbox_number);
  const bool is_untaken = offered != offered_.end();
  if (is_untaken) top_up(item, offered->second.record);
  if (!access_.review(item)) return Review::lost_right;
  return is_untaken && is_below_quorum(item, offered->second.record) ? Review::too_few_signers : Review::stands;
}

// --- the snapshot ---

void Inbox::withhold(const DeliveryRecord& record) {
  for (const auto& range : ranges_of_record(record)) withheld_.insert(range);
  if (record.agreed) withheld_agreed_.emplace(record.agreed->content, record.agreed->ends);
  if (record.decision) ++decisions_[*record.decision].events;
}

void Inbox::release(const DeliveryRecord& record) {
  for (const auto& range : ranges_of_record(record)) {
    withheld_.erase(withheld_.find(range));
    deliveries_.touch(range.first.origin);
  }
  if (record.decision && --decisions_.at(*record.decision).events == 0) {
    const auto ended = decisions_.extract(*record.decision);
    late_signers_ -= ended.mapped().late.size();
    for (const auto& [id, late] : ended.mapped().late) release({.positions = {{id, late.first}}});
  }
  if (!record.agreed) return;
  withheld_agreed_.erase(withheld_agreed_.find({record.agreed->content, record.agreed->ends}));
  if (unwritten_agreed_.size() < EventSnapshot::kAgreedMost) unwritten_agreed_.push_back(*record.agreed);
}

std::vector<EventRange> Inbox::without_withheld(const EventSnapshot::Delivered& entry) const {
  std::vector<EventRange> out;
  for (const EventRange& range : entry.ranges) {
    std::optional<EventPosition> first = range.first;  // of the part that is not yet in `out`
    const EventKey end{entry.origin, range.last};
    auto hole = withheld_.lower_bound({{entry.origin, range.first}, {}});
    for (; first && hole != withheld_.end() && hole->first <= end; ++hole) {
      const auto& [from, last] = *hole;
      if (*first < from.at) out.push_back({*first, position_below(from.at)});
      first = last < range.last ? std::optional(std::max(*first, position_above(last))) : std::nullopt;
    }
    if (first) out.push_back({*first, range.last});
  }
  return out;
}

void Inbox::correct(EventSnapshot& snapshot) const {
  std::size_t spare = EventSnapshot::kRangesMost - deliveries_.ranges();
  for (EventSnapshot::Delivered& entry : snapshot.delivered) {
    // Holes can exceed the file's limits. The highest ranges go then, so a restart repeats events and loses none.
    const std::size_t allowed = entry.ranges.size() + spare;
    entry.ranges = without_withheld(entry);
    entry.ranges.resize(std::min({entry.ranges.size(), allowed, EventSnapshot::kRangesOfOrigin}));
    spare = allowed - entry.ranges.size();
  }
  std::erase_if(snapshot.delivered, [](const auto& entry) { return entry.ranges.empty(); });

  std::vector<EventSnapshot::Agreed>& agreed = snapshot.agreed;
  for (const EventSnapshot::Agreed& one : unwritten_agreed_) {
    if (agreed.size() < EventSnapshot::kAgreedMost && std::ranges::find(agreed, one) == agreed.end()) {
      agreed.push_back(one);
    }
  }
  std::erase_if(agreed, [this](const auto& one) { return withheld_agreed_.contains({one.content, one.ends}); });
}

}  // namespace quorumor
