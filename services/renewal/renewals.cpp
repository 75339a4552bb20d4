#include "services/renewal/renewals.h"

#include "crypto/identity/record.h"
#include "membership/parts/peers/sampler.h"
#include "membership/parts/routing/paths.h"
#include "membership/spread/sender.h"
#include "membership/streams/channels.h"

#include <algorithm>

namespace quorumor {

Renewals::Renewals(const ServiceHost& host)
    : s_(host),
      // Nothing depends on the result of a write, so it is not awaited.
      file_(host, host.own_slot, {.is_awaited = false, .delay = kWritePause}),
      sender_(host.sender),
      counters_(host.own_counters) {
  host.services.get<Access>().set_renewals(*this);
  const auto stored = decode_renewals(host.own_file);
  // The file names its term, because the renewals of a former term are void.
  if (!stored || stored->cluster != s_.authorities.term_id()) return;
  for (const Bytes record : stored->credentials) {
    const auto credential = decode_credential(content_of(record));
    if (credential && store_.is_news(credential.value())) store_.put(credential.value(), record);
  }
  // Stored renewals count as taken, so that the courier plans a round at the start.
  version_ = store_.all().size();
}

// --- the store ---

std::optional<Credential> Renewals::decode_if_new(Bytes record) const {
  auto decoded = decode_credential(content_of(record));
  if (!decoded) return std::nullopt;
  Credential& c = decoded.value();
  if (!store_.is_news(c) || check_validity(c, s_.wall_now()) != Validity::valid ||
      s_.verdicts.is_evicted(c.id, c.identity, c.serial)) {
    return std::nullopt;
  }
  return std::move(c);
}

void Renewals::put(const Credential& credential, Bytes record) {
  store_.put(credential, record);
  count(taken);
  ++version_;
  eager_rounds_left_ = kEagerRounds;
  // The first summary waits a moment, so that it also covers the renewals that arrive right after this one.
  round_at_ = std::min(round_at_, s_.now + kEagerPause / 4);
  file_.mark_changed();
}

Bytes Renewals::find_newer(const NodeId& id, Serial serial) const {
  const RenewalStore::Entry* const entry = store_.find(id);
  return entry != nullptr && entry->serial > serial ? Bytes(entry->record) : Bytes();
}

void Renewals::for_each_outdated(FunctionRef<void(const Member&)> visit) const {
  for (const Member* const member : s_.table.all()) {
    const Serial used = member->credential->credential.serial;
    if (member->renewal() != nullptr || !find_newer(member->id(), used).empty()) visit(*member);
  }
}

void Renewals::take_verified(std::span<const Bytes> credentials) {
  for (const Bytes record : credentials) {
    if (const auto credential = decode_if_new(record)) put(*credential, record);
  }
}

void Renewals::prune() {
  const bool has_changed = store_.erase_if([this](const NodeId& id, const RenewalStore::Entry& entry) {
    return s_.wall_now() > entry.not_after + kClockTolerance || s_.verdicts.is_evicted(id, entry.serial);
  });
  if (has_changed) file_.mark_changed();
}

// A new authority rules, so the credentials that the previous one signed are void.
void Renewals::on_term(const Succession& /*succession*/) {
  if (store_.erase_if([](const NodeId&, const RenewalStore::Entry&) { return true; })) file_.mark_changed();
}

ByteVector Renewals::encode_store() const {
  RenewalList list{s_.authorities.term_id()};
  for (const auto& [id, entry] : store_.all()) list.credentials.emplace_back(entry.record);
  return encode_renewals(list);
}

void Renewals::on_timer() {
  if (file_.is_due()) file_.write(encode_store());
  if (store_.all().empty() || s_.now < round_at_) return;
  prune();
  const auto fits = [this](const Member& m) { return is_peer(s_, m) && takes_part(m); };
  const auto drawn = s_.sampler.draw(s_.table.all(), eager_rounds_left_ > 0 ? kFanout : 1, fits);
  for (Member* const member : drawn) send_summary(*member);
  if (eager_rounds_left_ > 0) --eager_rounds_left_;
  round_at_ = s_.now + (eager_rounds_left_ > 0 ? kEagerPause : kQuietPause);
}

std::optional<Instant> Renewals::next_deadline() const {
  std::optional<Instant> next = file_.due_at();
  if (!store_.all().empty()) keep_earlier(next, round_at_);
  return next;
}

// --- summaries ---

// Expired members cannot open a channel.
bool Renewals::takes_part(const Member& member) const {
  return s_.wall_now() <= member.credential->credential.not_after + kClockTolerance;
}

void Renewals::send_summary(Member& to) {
  if (store_.all().empty() || !takes_part(to)) return;
  const RenewalDigest digest = store_.digest();
  Message& message = sender_.blank(kMessages[0].kind);
  message.payload = digest;
  sender_.send(to, message, Sender::bare());
}

void Renewals::on_effect(const Effect& effect) {
  const auto* const ended = std::get_if<StreamEnded>(&effect);
  if (ended == nullptr || !ended->succeeded || ended->purpose == StreamPurpose::probe) return;
  if (Member* const peer = s_.table.find(ended->peer)) send_summary(*peer);
}

// While batches bring news, a second download would mostly repeat the first.
MessageResult Renewals::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  if (message.payload.size() < sizeof(RenewalDigest)) return MessageResult::unexpected;
  const bool is_downloading = batch_at_ && s_.now < *batch_at_ + kEagerPause;
  if (!is_downloading && takes_part(sender) && !equal(message.payload.first(sizeof(RenewalDigest)), store_.digest())) {
    ask(sender, RenewalMessage::Type::ask);
  }
  return MessageResult::taken;
}

// --- the exchange ---

void Renewals::ask(const Member& peer, RenewalMessage::Type type) {
  // A member that has used up its budget of forgeries is not asked.
  if (!rate_limits_[peer].asks.allows(s_.now, kAskRate) || !s_.quotas.allows(s_.now, peer, Channel::forgeries)) return;
  const ByteVector message = encode_renewal_message({type, store_.digests()});
  if (s_.services.channels().send(peer, kChannel, message) != SendResult::queued) return;
  rate_limits_.own(peer).asks.take(s_.now, kAskRate);
  asked_[peer.id()] = kRenewalsMax;
}

Reading Renewals::on_channel_message(const Member& peer, Bytes bytes) {
  if (const auto message = decode_renewal_message(bytes)) {
    message->type == RenewalMessage::Type::batch ? on_batch(peer, *message) : on_ask(peer, *message);
  }
  return Reading::taken;
}

void Renewals::on_channel_closed(const NodeId& peer) {
  answers_.erase(peer);
  asked_.erase(peer);
}

void Renewals::on_ask(const Member& peer, const RenewalMessage& message) {
  if (!rate_limits_.own(peer).answers.take(s_.now, kAnswerRate)) return;
  const auto [differing, wanted] = RenewalBuckets::compare(store_.digests(), message.digests);
  // An `ask_back` is never asked back, so the exchange ends.
  answers_[peer.id()] = {.buckets = differing, .asks_back = wanted.any() && message.type == RenewalMessage::Type::ask};
  answer(peer);
}

// This node asks back after its last batch, so that the peer sends only what still differs.
void Renewals::answer(const Member& peer) {
  constexpr std::size_t kTypeBytes = 1, kLengthBytes = 2;  // before a batch, and before each of its credentials
  const auto found = answers_.find(peer.id());
  if (found == answers_.end()) return;
  Answer& planned = found->second;
  const auto end = store_.all().end();
  for (auto it = store_.all().lower_bound(planned.next); it != end;) {
    planned.next = it->first;
    RenewalMessage batch;
    for (std::size_t size = kTypeBytes;
         it != end && size + kLengthBytes + it->second.record.size() <= kChannelMessageMax; ++it) {
      if (!planned.buckets[RenewalBuckets::of(it->first)]) continue;
      batch.credentials.emplace_back(it->second.record);
      size += kLengthBytes + it->second.record.size();
    }
    if (batch.credentials.empty()) break;
    const SendResult result = s_.services.channels().send(peer, kChannel, encode_renewal_message(batch));
    if (result == SendResult::full) return;  // on_channel_room resumes at `planned.next`
    if (result != SendResult::queued) break;
  }
  const bool asks_back = planned.asks_back;
  answers_.erase(found);
  if (asks_back) ask(peer, RenewalMessage::Type::ask_back);
}

void Renewals::on_batch(const Member& peer, const RenewalMessage& message) {
  const auto allowed = asked_.find(peer.id());
  if (allowed == asked_.end() || allowed->second < message.credentials.size()) return;
  allowed->second -= message.credentials.size();
  for (const Bytes record : message.credentials) {
    const auto credential = decode_if_new(record);
    if (!credential) continue;
    if (!s_.authorities.verify(SignDomain::credential, content_of(record), signature_of(record))) {
      count(forged);
      s_.quotas.take(s_.now, peer, Channel::forgeries);
      asked_.erase(allowed);
      return;
    }
    put(*credential, record);
    batch_at_ = s_.now;
  }
}

}  // namespace quorumor
