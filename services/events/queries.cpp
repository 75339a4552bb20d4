#include "services/events/queries.h"

#include "base/utf8.h"
#include "membership/parts/names.h"
#include "membership/parts/routing/paths.h"
#include "services/events/budgets.h"
#include "services/events/forwarding.h"
#include "services/payloads/chunk_set.h"
#include "services/payloads/payloads.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor {
namespace {

OperationNews as_output(QueryNews news) {
  OperationNews out{.ticket = news.ticket, .is_last = news.is_over};
  out.result = std::move(news);
  return out;
}

void set_whole(QueryNews& news, Payload answer) {
  news.large = std::move(answer);
  news.payload.clear();
  news.is_truncated = false;
}

Message& blank_receipt(Sender& sender, Sequence query, AnswerStatus status) {
  Message& receipt = sender.blank(MessageKind::answer, query);
  receipt.status = status;
  receipt.is_receipt = true;
  receipt.answer = {};
  receipt.is_truncated = false;
  return receipt;
}

// A short lease is renewed while the query needs the answer. So a download ends soon after its query.
constexpr Duration kAnswerLease = 3s, kAnswerLeaseAgain = 1s;

constexpr Budget kQueryBudgets[] = {{"answers", budgets::answers}};
constexpr MessageRule kQueryMessages[] = {{MessageKind::answer, &kQueryBudgets[0]}};

}  // namespace

Bytes truncate_answer(Bytes answer) {
  if (answer.size() <= limits::kAnswer) return answer;
  constexpr std::size_t kCharacterMax = 4;
  for (std::size_t size = limits::kAnswer; size > limits::kAnswer - kCharacterMax; --size) {
    const bool is_within_character = (answer[size] & std::byte{0xc0}) == std::byte{0x80};
    if (is_within_character) continue;
    if (is_printable_utf8(as_text(answer.first(size)))) return answer.first(size);
    break;
  }
  return answer.first(limits::kAnswer);
}

constexpr ServiceDeclaration Queries::kDeclaration{.name = "queries",
                                                   .make = make_service<Queries>,
                                                   .messages = kQueryMessages,
                                                   .budgets = kQueryBudgets,
                                                   .counters = kCounters};

Queries::Queries(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      sender_(host.sender),
      events_(host.services.get<Events>()),
      payloads_(host.services.get<Payloads>()) {
  payloads_.listen([this](const Manifest& manifest, const Payload& payload) {
    for (Open& query : open_) on_payload(query, manifest, payload);
    end_finished();
  });
}

// --- asking --------------------------------------------------------------------------------------------------------

std::optional<BroadcastError> Queries::ask(const Question& question) {
  const auto payload = encode_question(question.of, question.payload);
  if (!payload) return BroadcastError::too_large;
  if (open_.size() == kOpenMost) return BroadcastError::too_many;
  const auto error =
      events_.check(question.name, payload->size(), question.timeout, EventPolicy::question, question.of.zone);
  if (error) return error;
  Open query{question.ticket, s_.next_event, s_.now + question.timeout, {}};
  for (const Member* m : s_.table.all()) {
    if (m->counts() && is_asked(question.of, *m)) query.asked.push_back({m->id(), {}, m->superseded});
  }
  query.asked_in = query.told_in = s_.generation;
  query.left = query.asked.size();
  query.large_left = question.wants_large_answers ? kLargeMost : 0;
  if (Forwarding* const forwarding = events_.gate.forwarding)
    query.foreign = forwarding->on_ask(question, query.sequence);
  if (query.is_done()) {
    end(query);
    return std::nullopt;
  }
  std::sort(query.asked.begin(), query.asked.end(), [](const Asked& a, const Asked& b) { return a.id < b.id; });
  open_.push_back(std::move(query));
  ++counters_["queries_sent"];
  events_.broadcast(question.name, *payload, question.timeout, EventPolicy::question);
  if (open_.back().asked.size() <= Events::kDirectMost) tell_directly(open_.back());
  return std::nullopt;
}

Queries::Asked* Queries::Open::find(const NodeId& id) noexcept {
  const auto at = std::lower_bound(asked.begin(), asked.end(), id,
                                   [](const Asked& a, const NodeId& wanted) { return a.id < wanted; });
  return at != asked.end() && at->id == id ? &*at : nullptr;
}

void Queries::tell_directly(Open& query) {
  if (query.asked_in != s_.generation) return remind(query);
  query.tell_at = ++query.told == kToldMost ? Instant::max() : s_.now + query.told * kAgain;
  const Rumor event = events_.find(s_.id(), query.sequence);
  if (event.record.empty()) return;
  const Sender::Options options = Sender::bare();
  // In a small cluster all get it, asked or not: who lacks it would hold back this node's later events.
  const bool is_for_all = query.told == 1 && s_.live <= Events::kDirectMost;
  for (Member* const member : s_.table.all()) {
    if (member == s_.self || !s_.contacts[*member].proven) continue;
    const Asked* const asked = query.find(member->id());
    if (asked != nullptr ? asked->said.has_value() : !is_for_all || !member->is_live()) continue;
    Message& message = sender_.blank(MessageKind::want);
    message.rumors.push_back(event);
    sender_.send(*member, message, options);
  }
}

// Each call reminds at most Events::kDirectMost members. The pause grows after each round through all of them.
void Queries::remind(Open& query) {
  query.tell_at = Instant::max();
  const EventStore::Held* const question = events_.store.find({s_.id(), {query.asked_in, query.sequence}});
  if (question == nullptr) return;
  for (std::size_t sent = 0; sent < Events::kDirectMost && query.next_reminded < query.asked.size();) {
    const Asked& asked = query.asked[query.next_reminded++];
    Member* const member = s_.table.find(asked.id);
    if (asked.is_done() || member == nullptr || member == s_.self || !member->is_live()) continue;
    const auto path = path_to(s_, *member);
    if (!path || !is_validated(s_, *member, *path)) continue;
    Message& reminder = blank_receipt(sender_, query.sequence, AnswerStatus::working);
    reminder.rumors.push_back(question->rumor());
    sender_.send(*member, reminder, Sender::bare());
    ++sent;
  }
  if (query.next_reminded == query.asked.size()) query.next_reminded = 0;
  query.tell_at = s_.now + (query.next_reminded == 0 ? ++query.told : 1) * kAgain;
}

// False if the answer is not expected. `own_whole`: the whole answer, if it is this node's own and was cut.
bool Queries::take(const Member& from, const Message& answer, Bytes own_whole) {
  const Sequence sequence = answer.sequence;
  const AnswerStatus status = answer.status;
  const auto query = std::find_if(open_.begin(), open_.end(), [&](const Open& o) { return o.sequence == sequence; });
  if (query == open_.end()) return false;
  Asked* const asked = query->find(from.id());
  if (asked == nullptr || asked->is_done() || asked->said == status) return false;
  asked->said = status;
  ++counters_["answers_taken"];
  QueryNews news;
  news.ticket = query->ticket;
  news.member = reported_name(from);
  news.id = from.id();
  news.status = status;
  news.payload = to_vector(answer.answer);
  news.is_truncated = answer.is_truncated && !answer.answer.empty();
  const auto manifest = decode_manifest(answer.manifest);
  if (manifest && manifest->size <= query->large_left) {
    query->fetches.push_back({from.id(), *manifest, std::move(news)});
    fetch(*query, query->fetches.back());
  } else {
    if (!own_whole.empty() && own_whole.size() <= query->large_left) {
      query->large_left -= own_whole.size();
      set_whole(news, make_payload(own_whole));
    }
    s_.out.push(as_output(std::move(news)));
    if (asked->is_done()) --query->left;
  }
  end_finished();
  return true;
}

void Queries::take_foreign_answer(Sequence sequence, QueryNews news, Bytes answer) {
  const auto query = std::ranges::find(open_, sequence, &Open::sequence);
  if (query == open_.end()) return;
  ++counters_["answers_taken"];
  query->foreign.add_answer(news.pool, news.member);
  news.ticket = query->ticket;
  if (answer.size() > limits::kAnswer && answer.size() <= query->large_left) {
    query->large_left -= answer.size();
    news.large = make_payload(answer);
  } else {
    news.payload = to_vector(truncate_answer(answer));
    news.is_truncated = news.is_truncated || answer.size() > limits::kAnswer;
  }
  s_.out.push(as_output(std::move(news)));
  end_finished();
}

void Queries::take_roster(Sequence sequence, const ForeignAnswers::Gateway& from,
                          const std::vector<std::string>& members) {
  const auto query = std::ranges::find(open_, sequence, &Open::sequence);
  if (query == open_.end()) return;
  query->foreign.add_roster(from, members);
  end_finished();
}

void Queries::fetch(Open& query, const Fetch& answer) {
  const Manifest manifest = answer.manifest;
  const Payload held = payloads_.fetch(manifest, {answer.from, answer.from, s_.now + kAnswerLease});
  if (held) on_payload(query, manifest, held);
}

// Only answers that have arrived count toward kLargeMost. Otherwise a few liars could use it up with manifests.
void Queries::on_payload(Open& query, const Manifest& manifest, const Payload& payload) {
  for (Fetch& answer : query.fetches) {
    if (answer.manifest != manifest || manifest.size > query.large_left) continue;
    if (payloads_.fetched(manifest, answer.from) < chunk_count(manifest.size)) continue;  // another member has sent it
    query.large_left -= manifest.size;
    set_whole(answer.news, payload);
  }
  query.left -= std::erase_if(query.fetches, [&](const Fetch& answer) {
    const bool is_done = answer.news.large || answer.manifest.size > query.large_left;
    if (is_done) s_.out.push(as_output(answer.news));
    return is_done;
  });
}

// A member that loses its name during the query stays missing, because its replacement may not have been asked.
void Queries::drop_replaced(Open& query) {
  const std::size_t dropped = std::erase_if(query.asked, [this](const Asked& asked) {
    const Member* const member = asked.was_superseded && !asked.said ? s_.table.find(asked.id) : nullptr;
    return member != nullptr && member->superseded && !may_answer(*member);
  });
  query.left -= dropped;
  if (dropped > 0) query.next_reminded = 0;
}

void Queries::end_finished() {
  std::erase_if(open_, [this](const Open& query) {
    if (!query.is_done() && s_.now < query.until) return false;
    end(query);
    return true;
  });
}

void Queries::end(const Open& query) {
  for (const Fetch& answer : query.fetches) s_.out.push(as_output(answer.news));
  QueryNews news;
  news.ticket = query.ticket;
  news.is_over = true;
  news.asked = query.asked.size() + query.foreign.asked();
  news.missing.assign(query.foreign.silent().begin(), query.foreign.silent().end());
  for (const std::string& pool : query.foreign.unheard()) {
    news.missing.push_back(pool);
    ++news.asked;
  }
  for (const Asked& asked : query.asked) {
    if (asked.is_done()) continue;
    const Member* const member = s_.table.find(asked.id);
    news.missing.push_back(member != nullptr ? reported_name(*member) : to_hex(asked.id));
  }
  std::sort(news.missing.begin(), news.missing.end());
  s_.out.push(as_output(std::move(news)));
}

// --- answering -----------------------------------------------------------------------------------------------------

void Queries::answer(const Delivery& query, AnswerStatus status, Bytes payload) {
  const bool has_handler = status != AnswerStatus::received && status != AnswerStatus::working;
  if (!has_handler && !query.wants_acks) return;
  if (!query.origin_pool.empty()) {
    Forwarding* const forwarding = events_.gate.forwarding;
    if (forwarding == nullptr || status == AnswerStatus::working) return;
    return forwarding->answer_foreign(query, status, has_handler ? payload : Bytes{});
  }
  const bool is_truncated = has_handler && payload.size() > limits::kAnswer;
  const Bytes whole = is_truncated && payload.size() <= limits::kLargePayload ? payload : Bytes{};
  payload = has_handler ? truncate_answer(payload) : Bytes{};
  if (query.id == s_.id()) {
    Message own;
    own.sequence = query.sequence;
    own.status = status;
    own.answer = payload;
    own.is_truncated = is_truncated;
    take(*s_.self, own, whole);
    return;
  }
  std::erase_if(sending_, [&](const Sending& s) {
    return s.asker == query.id && s.generation == query.generation && s.query == query.sequence;
  });
  if (sending_.size() == kSendingMost) drop_one();
  const auto left = std::clamp<Duration>(query.sent_at + query.ttl - s_.wall_now(), 0s, query.ttl);
  sending_.push_back({query.id, query.generation, query.sequence, status, to_vector(payload), s_.now + left, s_.now,
                      s_.now, is_truncated});
  if (!whole.empty() && left > 0s) {
    sending_.back().manifest = payloads_.publish(make_payload(whole), {query.id, query.id, s_.now + left});
  }
  if (!send(sending_.back())) sending_.pop_back();
}

bool Queries::send(Sending& answer) {
  Member* const asker = s_.table.find(answer.asker);
  if (asker == nullptr || !asker->core || s_.now > answer.until) return false;
  // Answers leave room for this node's receipts, without which the member would repeat its own answers.
  answer.due = sender_.pacer().ready_at(*asker, MessageKind::answer, SendPriority::low);
  if (answer.due > s_.now) return true;
  answer.due = s_.now + answer.pause;
  answer.pause = std::min(2 * answer.pause, std::max<Duration>(kAgainMost, (s_.now - answer.since) / 8));
  if (!asker->is_live()) return true;            // it may come back, and then waits for the answer still
  if (!is_awaited(answer, *asker)) return true;  // a reminder may come
  const bool is_proven = s_.contacts[*asker].proven.has_value();
  if (!is_proven && !knocks_.own(*asker).take(s_.now, budgets::kKnocks)) return true;
  Message& message = sender_.blank(MessageKind::answer, answer.query);
  message.status = answer.status;
  message.is_receipt = false;
  message.answer = answer.payload;
  message.is_truncated = answer.is_truncated;
  const auto manifest = encode_manifest(answer.manifest.value_or(Manifest{}));
  message.manifest = answer.manifest ? Bytes(manifest) : Bytes{};
  const Sender::Options options = Sender::bare();
  const bool is_sent = sender_.send(*asker, message, options);
  message.manifest = {};  // the sender uses the message again
  if (is_sent || answer.payload.empty()) return true;
  message.status = AnswerStatus::working;
  message.answer = {};
  message.is_truncated = false;
  sender_.send(*asker, message, options);
  return true;
}

void Queries::drop_one() {
  std::map<NodeId, std::size_t> counts;
  for (const Sending& s : sending_) ++counts[s.asker];
  const auto most =
      std::max_element(counts.begin(), counts.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  sending_.erase(
      std::find_if(sending_.begin(), sending_.end(), [&](const Sending& s) { return s.asker == most->first; }));
}

bool Queries::is_sending_to(const NodeId& asker) const noexcept {
  return std::any_of(sending_.begin(), sending_.end(), [&](const Sending& s) { return s.asker == asker; });
}

bool Queries::is_awaited(const Sending& answer, const Member& asker) const noexcept {
  if (!asker.core) return false;
  const Generation present = asker.core->core.at.generation;
  const Reminder& reminder = reminders_[asker];
  return answer.generation == present || (answer.generation == reminder.asked_in && reminder.sent_in == present);
}

// The question's signature does not matter here: it only names an event of the frame's authenticated sender.
void Queries::on_reminder(const Member& from, const Rumor& question) {
  const auto event = decode_event(question.content());
  if (!event || event.value().origin != from.id() || !from.core) return;
  const EventKey key = key_in_store(event.value());
  const Generation present = from.core->core.at.generation;
  if (key.at.generation >= present) return;
  reminders_.own(from) = {key.at.generation, present};
  events_.deliver_question(key);
  for (Sending& answer : sending_) {
    if (answer.asker == from.id() && answer.query == key.at.sequence) send(answer);
  }
}

void Queries::on_receipt(const Member& from, const Message& receipt) {
  for (const Rumor& rumor : receipt.rumors) {
    if (rumor.kind == RumorKind::event) return on_reminder(from, rumor);
  }
  std::erase_if(sending_, [&](const Sending& s) {
    return s.asker == from.id() && s.query == receipt.sequence && s.status == receipt.status;
  });
}

MessageResult Queries::on_message(Member& from, const Endpoint& at, const Message& message) {
  if (message.is_receipt) return on_receipt(from, message), MessageResult::prove_sender;
  if (!take(from, message)) ++counters_["answers_refused"];
  // For whatever came: a member must not send again what nobody waits for.
  sender_.send(from, blank_receipt(sender_, message.sequence, message.status), Sender::bare(at));
  return MessageResult::prove_sender;  // a long answer goes to a proven address alone
}

// --- time ----------------------------------------------------------------------------------------------------------

void Queries::on_timer() {
  for (Open& query : open_) {
    drop_replaced(query);
    if (query.fetches.empty() || s_.now < query.fetch_at) continue;
    query.fetch_at = s_.now + kAnswerLeaseAgain;
    for (const Fetch& answer : std::vector(query.fetches)) fetch(query, answer);
  }
  end_finished();
  for (Open& query : open_) {
    if (std::exchange(query.told_in, s_.generation) != s_.generation) {
      query.told = 0;
      query.tell_at = s_.now;
    }
    if (query.tell_at <= s_.now) tell_directly(query);
  }
  std::erase_if(sending_, [this](Sending& answer) { return answer.due <= s_.now && !send(answer); });
}

std::optional<Instant> Queries::next_deadline() const {
  std::optional<Instant> next;
  for (const Open& query : open_) {
    if (query.told_in != s_.generation) return s_.now;
    keep_earlier(next, std::min(query.until, query.tell_at));
    if (!query.fetches.empty()) keep_earlier(next, query.fetch_at);
  }
  for (const Sending& answer : sending_) next = std::min(next.value_or(answer.due), answer.due);
  return next;
}

}  // namespace quorumor
