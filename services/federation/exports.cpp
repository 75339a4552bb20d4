// The part of `Federation` that serves a gateway (forwarder.h). It collects this pool's events as exports, and sends
// other pools' exports and the gateway's bulletins in this pool.
#include "services/federation/federation.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace quorumor {
namespace {

constexpr std::chrono::milliseconds kBulletinTtl = std::chrono::minutes{3};

// Changes when a bulletin is worth sending early: when a count or a reporter has changed, or a member has restarted. It
// leaves out the reports' times and signatures, which always change.
Digest bulletin_change_digest(const Bulletin& bulletin, std::uint64_t restarts) {
  Digest out{};
  store_le(out.data(), restarts);
  for (const Envelope& envelope : bulletin.reports) {
    SiteReport report = decode_site_report(content_of(envelope.records.front().record)).value();
    report.at = {};
    out = hash("quorumor bulletin", {out, envelope.records.front().credential, encode_site_report(report)});
  }
  return out;
}

// Equal for all statements of one quorum event. It is only used within this pool, so the pool's tag is left 0.
Digest content_of_statement(const EventStore::Held& statement) {
  return quorum_content_digest(0, decode_event(statement.rumor().content()).value());
}

// Each statement has two length fields of two bytes. 1024 bytes are left for the rest of the envelope.
static_assert(Federation::kSignersMax * (4 + kCredentialContentMax + kEventContentMax + 2 * limits::kSignature) +
                      1024 <=
                  Federation::kCarrierBytesMax,
              "the largest quorum fits in a carrier");

}  // namespace

void Federation::begin_exports(std::vector<std::string> names, std::function<void()> wake) {
  exported_names_ = std::move(names);
  wake_ = std::move(wake);
  begin_catch_up();
}

// While this node catches up, events stay behind so that they do not overtake the backlog. Queries and replies go at
// once.
std::vector<Export> Federation::take_exports() {
  if (is_catching_up()) {
    const auto is_event = [](const Export& item) { return item.kind == Export::Kind::event; };
    const auto others = std::stable_partition(exports_.begin(), exports_.end(), is_event);
    std::vector<Export> taken(std::make_move_iterator(others), std::make_move_iterator(exports_.end()));
    exports_.erase(others, exports_.end());
    for (const Export& item : taken) export_bytes_ -= item.bytes();
    return taken;
  }
  std::ranges::stable_sort(exports_, {}, [](const Export& item) { return std::tie(item.origin, item.at); });
  export_bytes_ = 0;
  return std::exchange(exports_, {});
}

void Federation::note_lost() noexcept {
  note_dropped();
  has_loss_ = true;
}

void Federation::add_export(Export item) {
  if (!wake_) return;
  if (item.bytes() > kExportBytesMax - export_bytes_) return note_lost();
  export_bytes_ += item.bytes();
  exports_.push_back(std::move(item));
  if (exports_.size() == 1 || is_catching_up()) wake_();
}

// The envelope gets the credential that signed the event, unless a newer one has removed rights. If the access service
// holds neither, the event store's credential is used.
void Federation::add_record(Envelope& envelope, const EventKey& key, const EventStore::Held& held) const {
  Bytes credential =
      events_.gate.access.rights.credential_to_forward(*events_.store.origin(key.origin)->credential, held.serial);
  if (credential.empty()) credential = events_.store.credential_for(key.origin, held);
  envelope.records.push_back({to_vector(credential), held.record});
  envelope.payload = held.payload;
}

// The forwarder decides which events of a pack it takes.
bool Federation::is_exported(std::string_view name) const noexcept {
  return name == kPackName ? !exported_names_.empty()
                           : !is_own_name(name) && matches_any_pattern(exported_names_, name);
}

void Federation::on_local_event(const Delivery& event, std::span<const EventKey> statements) {
  if (!event.zone.empty() || !is_exported(event.topic)) return;
  const EventKey key{event.id, {event.generation, event.sequence}};
  const EventStore::Held* const held = events_.store.find(key);
  if (held == nullptr) return note_lost();
  if (event.topic == kPackName && held->count == 1) return;  // it only has the name of a pack
  if (event.needs_quorum) {
    QuorumExport quorum_export{.large = event.large};
    for (const EventKey& statement : statements) add_statement(quorum_export, statement);
    export_quorum_event(quorum_export);
    if (quorum_exports_.size() < kQuorumExportsMax)
      quorum_exports_[content_of_statement(*held)] = std::move(quorum_export);
    return;
  }
  if (event.kind == Delivery::Kind::query) {
    const auto question = decode_question(held->payload);
    // `of` selects the members that are asked. A query for one zone stays in this pool.
    if (!question || !question->of.zone.empty()) return;
    routes_.open(query_digest(tag(), key), held->until, event.id);
  }
  Envelope envelope{tag(), /*via=*/tag(), s_.authorities.endorsements()};
  add_record(envelope, key, *held);
  if (event.topic != kPackName) return export_event(std::move(envelope), event.large);
  envelope.payload.insert(envelope.payload.end(), bytes_of(event.large).begin(), bytes_of(event.large).end());
  export_event(std::move(envelope), /*large=*/nullptr);
}

// Returns true if the statement's signer is new. Of one signer's statements, the one that lasts longest stays.
bool Federation::add_statement(QuorumExport& quorum_export, const EventKey& statement) {
  const EventStore::Held* const held = events_.store.find(statement);
  if (held == nullptr || quorum_export.statements.size() == kSignersMax) return false;
  quorum_export.until = std::max(quorum_export.until, held->until);
  const auto [entry, is_new] = quorum_export.statements.try_emplace(statement.origin, statement);
  const EventStore::Held* const before = events_.store.find(entry->second);
  if (before == nullptr || before->ends < held->ends) entry->second = statement;
  return is_new;
}

void Federation::on_late_statement(const EventKey& statement) {
  if (quorum_exports_.empty()) return;
  const auto found = quorum_exports_.find(content_of_statement(*events_.store.find(statement)));
  if (found != quorum_exports_.end() && add_statement(found->second, statement)) found->second.has_new_signer = true;
}

void Federation::export_quorum_event(QuorumExport& quorum_export) {
  quorum_export.has_new_signer = false;
  Envelope envelope{tag(), /*via=*/tag(), s_.authorities.endorsements()};
  for (const auto& [signer, key] : quorum_export.statements) {
    if (const EventStore::Held* const held = events_.store.find(key)) add_record(envelope, key, *held);
  }
  if (!envelope.records.empty()) export_event(std::move(envelope), quorum_export.large);
}

// Takes a statement from the backlog. Those of one quorum event come one by one, and on_timer exports them together.
void Federation::export_statement(const EventKey& statement, const Payload& large) {
  const EventStore::Held& held = *events_.store.find(statement);
  // Only a quorum event that has reached its quorum in this pool is exported.
  if (!events_.quorum.has_delivered(held)) return;
  const Digest content = content_of_statement(held);
  if (quorum_exports_.size() >= kQuorumExportsMax && !quorum_exports_.contains(content)) return note_lost();
  QuorumExport& quorum_export = quorum_exports_[content];
  quorum_export.large = large;
  if (add_statement(quorum_export, statement)) quorum_export.has_new_signer = true;
}

void Federation::on_timer() {
  routes_.on_timer();
  catch_up();
  if (quorum_exports_.empty() || s_.now < late_signers_at_) return;
  late_signers_at_ = s_.now + kLateSignersEvery;
  std::erase_if(quorum_exports_, [this](const auto& entry) { return entry.second.until <= s_.now; });
  for (auto& [content, quorum_export] : quorum_exports_) {
    if (quorum_export.has_new_signer) export_quorum_event(quorum_export);
  }
}

std::optional<Instant> Federation::next_deadline() const {
  std::optional<Instant> next = routes_.next_deadline();
  if (!quorum_exports_.empty()) keep_earlier(next, late_signers_at_);
  if (!backlog_.empty()) keep_earlier(next, backlog_at_);
  return next;
}

// Requires: the envelope is verified.
void Federation::export_event(Envelope envelope, const Payload& large) {
  const EventHeader first = decode_event(content_of(envelope.records.front().record)).value();
  if (!is_exported(first.name)) return;
  Export item{.name = first.name, .origin = first.origin, .at = key_in_store(first).at, .attached = large};
  WallTime first_end = WallTime::max();
  for (const Envelope::Signed& each : envelope.records) {
    const EventHeader statement = decode_event(content_of(each.record)).value();
    first_end = std::min(first_end, statement.at + statement.ttl);
    item.ends = std::max(item.ends, statement.at + statement.ttl);
  }
  if (first.policy == EventPolicy::question) item.kind = Export::Kind::query;
  item.id = query_digest(envelope.pool, key_in_store(first));
  if (first.policy == EventPolicy::corroborated) {
    // Two sets of statements count as copies if they have the same size and the same first expiry. Otherwise a liar
    // could have each subset forwarded.
    ByteArray<16> expiry_and_size{};
    store_le(expiry_and_size.data(), static_cast<std::uint64_t>(unix_millis(first_end)));
    store_le(expiry_and_size.data() + 8, std::uint64_t{envelope.records.size()});
    item.id = hash("quorumor forwarded quorum", {quorum_content_digest(envelope.pool, first), expiry_and_size});
  }
  // Under a new term's credentials, an event is no copy of the one that receivers now refuse.
  const Authorities& signers = pools_.find(envelope.pool)->authorities;
  item.term = signers.term().number;
  if (item.kind == Export::Kind::event && item.term > 1) {
    item.id = hash("quorumor forwarded term", {item.id, signers.term_id()});
  }
  item.envelope = std::move(envelope);
  add_export(std::move(item));
}

std::optional<BroadcastError> Federation::check(std::size_t size, std::chrono::milliseconds ttl) const {
  return events_.check(kCarrierName, size, ttl);
}

std::optional<BroadcastError> Federation::carry(const Export& item) {
  const auto ttl = std::clamp(item.ends - s_.wall_now(), kEventTtlMin, kEventTtlMax);
  const ByteVector envelope = encode_envelope(item.envelope);
  const auto offer = [&](const Payload& payload) {
    return payloads_.has_room(payload->size()) &&
           payloads_.publish(payload, {/*owner=*/s_.id(), /*peer=*/std::nullopt, s_.now + ttl + Events::kSkew});
  };
  // The earlier process's carrier is still live, so only its payloads need a source again.
  if (item.kind == Export::Kind::event && has_carried(envelope)) {
    const bool is_inline = envelope.size() <= limits::kEventPayload;
    const bool has_room =
        (!item.attached || offer(item.attached)) && (is_inline || offer(make_payload(Bytes(envelope))));
    return has_room ? std::nullopt : std::optional(BroadcastError::payloads_full);
  }
  if (const auto error = check(envelope.size(), ttl)) return error;
  const std::size_t attached = bytes_of(item.attached).size();
  if (attached > 0 && events_.rates.bytes_ready_at(attached + envelope.size()) > s_.now)
    return BroadcastError::too_fast;
  // The second check is needed because the attached payload may have taken the room for the envelope.
  if (item.attached && (!offer(item.attached) || check(envelope.size(), ttl))) return BroadcastError::payloads_full;
  // This node need not accept the origin's pool here, so it may ignore its own carrier.
  if (item.kind == Export::Kind::query) routes_.open(item.id, instant_of(item.ends + Events::kSkew), s_.id());
  events_.broadcast(kCarrierName, envelope, ttl);
  events_.rates.on_offered(attached);
  ++counters_["forwarded_sent"];
  return std::nullopt;
}

Envelope Federation::sign(Bytes content) const {
  ByteVector record = join_record(content, s_.identity.sign(SignDomain::event, s_.cluster, content));
  return {tag(), tag(), s_.authorities.endorsements(), {{s_.self->credential->record, std::move(record)}}};
}

std::optional<Envelope> Federation::own_report() const {
  if (!s_.joined) return std::nullopt;
  return sign(encode_site_report(count_members()));
}

void Federation::announce(const Bulletin& bulletin) {
  const Digest digest = bulletin_change_digest(bulletin, restarts_);
  if (digest == announced_ && s_.now < announce_at_) return;
  // Bulletins use at most a quarter of this node's event rate, unless they would expire. `time_of(1)` is the time in
  // which that rate allows one event.
  const Duration pause = 4 * budgets::own_events(s_.quotas.crowd()).time_of(1);
  const Rate pace{1, std::clamp<Duration>(pause, 3s, kBulletinEvery), 8};
  const ByteVector bytes = encode_bulletin(bulletin);
  if (check(bytes.size(), kBulletinTtl) || !bulletin_pace_.take(s_.now, pace)) return;
  events_.broadcast(kBulletinName, bytes, kBulletinTtl);
  announced_ = digest;
  announce_at_ = s_.now + kBulletinEvery;
}

}  // namespace quorumor
