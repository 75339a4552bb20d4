#include "services/events/quorum_events.h"

#include "services/events/forwarding.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

constexpr Duration kLookEvery = 1s;
constexpr std::size_t kSignersMin = 2;  // unless this node is the only member
constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();
constexpr std::size_t kNode = 64;  // the overhead of an entry in a map
constexpr std::size_t kTexts = limits::kEventPayload + 2 * kNameMax;

// Whom the signers are drawn for: no member has this id.
NodeId subject() noexcept {
  const Digest digest = hash("quorumor quorum event", {});
  NodeId out{};
  std::copy_n(digest.begin(), out.size(), out.begin());
  return out;
}

Digest content_digest(const EventStore::Held& statement) {
  const EventHeader event = decode_event(statement.rumor().content()).value();
  return hash(event.is_large ? "quorumor agreed manifest" : "quorumor agreed content",
              {event.payload_digest, as_bytes(event.name)});
}

EpochList drawing_epochs(const Keyring& ring) {
  EpochList out;
  for (const Keyring::Entry& entry : ring.drawing()) {
    const bool is_fork = !out.empty() && out.back() == entry.epoch();
    if (!is_fork && out.size() < out.capacity()) out.push_back(entry.epoch());
  }
  return out;
}

// True if an earlier event of the same origin is complete, and still waits for its turn.
bool would_overtake(const EventStore& store, const EventKey& statement) {
  const auto& events = store.origin(statement.origin)->events;
  return std::any_of(events.begin(), events.lower_bound(statement.at),
                     [](const auto& earlier) { return earlier.second.turn == EventStore::Turn::waiting; });
}

}  // namespace

QuorumEvents::QuorumEvents(const Needs& needs, EventCounters counters, Transitions& transitions, EventStore& store,
                           Deliveries& deliveries, EventGate& gate, LargeEvents& large)
    : s_(needs),
      counters_(counters),
      transitions_(transitions),
      store_(store),
      deliveries_(deliveries),
      gate_(gate),
      large_(large) {
  gate_.inbox.present_quorum = [this] { return present_quorum(); };
}

void QuorumEvents::on_drop(const EventKey& key, const EventStore::Held& held) {
  if (held.policy == EventPolicy::corroborated) open_.erase({content_digest(held), key});
}

std::size_t QuorumEvents::bytes() const noexcept {
  return open_.size() * (sizeof(Open::value_type) + kNode) + own_.size() * (sizeof(Own) + kTexts + kNode) +
         done_.size() * sizeof(Done);
}

std::size_t QuorumEvents::bytes_most() noexcept {
  return EventStore::kMost * (sizeof(Open::value_type) + kNode) +
         EventStore::kOfOrigin * (sizeof(Own) + kTexts + kNode) + EventSnapshot::kAgreedMost * sizeof(Done);
}

bool QuorumEvents::is_absorbed(const Digest& content, WallTime signed_at) const noexcept {
  // A statement from the future was signed before the clock was set back, so its date does not show that it is newer.
  const bool is_ahead = signed_at > s_.wall_now() + EventStore::kSkew;
  const auto absorbs = [&](const Done& done) { return (is_ahead || signed_at < done.ends) && done.content == content; };
  return std::any_of(done_.begin(), done_.end(), absorbs);
}

bool QuorumEvents::has_delivered(const EventStore::Held& statement) const {
  return is_absorbed(content_digest(statement), statement.at);
}

void QuorumEvents::note_delivered(const Digest& content, WallTime ends) {
  note_done({content, ends});
  unwritten_ = std::min(unwritten_ + 1, done_.size());
}

void QuorumEvents::take(const EventKey& statement) {
  const EventStore::Held* const held = store_.find(statement);
  if (held == nullptr) return;
  const Digest content = content_digest(*held);
  if (gate_.inbox.holds_decisions()) note_late_signer({content, statement}, *held);
  if (is_absorbed(content, held->at)) {
    if (gate_.forwarding != nullptr) gate_.forwarding->on_late_statement(statement);
    return deliveries_.add(statement.origin, statement.at);
  }
  if (gate_.forwarding != nullptr && refused_.contains(content)) gate_.forwarding->on_late_statement(statement);
  const Instant until = held->until - EventStore::kSkew;
  follow_quorum();
  const std::size_t needed = std::max(needed_, statement.origin == s_.id() ? 1 : kSignersMin);
  open_.emplace(Statement{content, statement}, Terms{until, needed});
  if (statement.origin == s_.id()) {
    Own& own = own_[content];
    if (own.until < until) own = {store_.delivery_of(statement), until};
  }
  Witness witness;
  witness.accuser = statement.origin;
  witness.epochs = drawing_epochs(s_.ring);
  if (s_.policy->may_count(subject(), witness)) judge(content);
}

void QuorumEvents::on_payload(const EventKey& statement) {
  if (const EventStore::Held* const held = store_.find(statement)) judge(content_digest(*held));
}

void QuorumEvents::note_late_signer(const Statement& statement, const EventStore::Held& held) {
  Witness witness;
  witness.accuser = statement.key.origin;
  witness.epochs = drawing_epochs(s_.ring);
  if (is_live({statement, {held.until - EventStore::kSkew}}) &&
      s_.policy->judge(subject(), {&witness, 1}, {}).counting > 0) {
    gate_.inbox.add_late_signer(statement.content, held.at, statement.key);
  }
}

std::size_t QuorumEvents::present_quorum() const {
  // A dead member still counts: whoever can cut it off must gain nothing.
  const bool has_others = std::ranges::any_of(s_.table.all(), [this](const Member* member) {
    return member != s_.self && member->state != MemberState::left && member->state != MemberState::evicted;
  });
  const std::size_t threshold = s_.policy->quorum().threshold;
  return std::max(threshold, has_others ? kSignersMin : 1);
}

// A program's queue must learn of a rise at once, and not with the next look.
bool QuorumEvents::must_follow_quorum() const { return gate_.inbox.holds_decisions() && present_quorum() != needed_; }

void QuorumEvents::follow_quorum() {
  const std::size_t before = std::exchange(needed_, present_quorum());
  if (needed_ <= before) return;
  if (gate_.inbox.holds_decisions()) gate_.access.note_change();
  for (auto& [statement, terms] : open_) terms.needed = std::max(terms.needed, needed_);
}

// Keeps statements that need more than the present k from counting after a restart.
void QuorumEvents::retire(const Digest& content) {
  for (auto at = open_.lower_bound({content, {}}); at != open_.end() && at->first.content == content; ++at) {
    if (at->second.needed > needed_) deliveries_.add(at->first.key.origin, at->first.key.at);
  }
}

bool QuorumEvents::is_live(const Open::value_type& statement) const noexcept {
  const EventKey& key = statement.first.key;
  return statement.second.until > s_.now && key.at.generation > s_.verdicts.copied_through(key.origin);
}

// The statements of one content lie together, ordered by signer. Those that need more than `needed_most` are ignored.
QuorumEvents::Count QuorumEvents::count(const Digest& content, std::size_t needed_most) const {
  Count out;
  Witness witness;
  witness.epochs = drawing_epochs(s_.ring);
  const NodeId drawn_for = subject();
  Instant longest;
  for (auto at = open_.lower_bound({content, {}}); at != open_.end() && at->first.content == content; ++at) {
    const EventKey& key = at->first.key;
    const Terms& terms = at->second;
    if (!is_live(*at) || terms.needed > needed_most) continue;
    out.needed = std::max(out.needed, terms.needed);
    if (!out.statements.empty() && out.statements.back().origin == key.origin) {
      if (!store_.signatory_of(key)) continue;
      if (terms.until > longest) out.statements.back() = key;
      longest = std::max(longest, terms.until);
      continue;
    }
    witness.accuser = key.origin;
    witness.generation = key.at.generation;
    if (!s_.policy->may_count(drawn_for, witness) || !store_.signatory_of(key)) continue;
    out.witnesses.push_back(witness);
    out.statements.push_back(key);
    longest = terms.until;
  }
  out.tally = s_.policy->judge(drawn_for, out.witnesses, {});
  return out;
}

// The sender is the earliest signer whose own events stay in order that way. Waiting for them instead would let a liar
// delay the event.
Delivery QuorumEvents::delivery_of(const Digest& content, const Count& counted) const {
  const auto rank = [this](const EventKey& key) {
    return std::pair(would_overtake(store_, key), store_.find(key)->at);
  };
  Delivery out = store_.delivery_of(*std::ranges::min_element(counted.statements, {}, rank));
  gate_.access.judge_senders(out);
  std::map<NodeId, Signatory> others;
  for (auto at = open_.lower_bound({content, {}}); at != open_.end() && at->first.content == content; ++at) {
    const EventKey& key = at->first.key;
    const auto signer = is_live(*at) ? store_.signatory_of(key) : std::nullopt;
    if (!signer) continue;
    const bool counts = gate_.access.counts(signer->rights, out.topic);
    if (counts || !others.contains(key.origin)) others[key.origin] = *signer;
    if (!counts || gate_.access.counts(out.senders.front(), out.topic)) continue;
    out = store_.delivery_of(key);
    set_sender(out, *signer);
  }
  others.erase(out.id);
  std::vector<Signatory> signers;
  for (auto& other : others) signers.push_back(std::move(other.second));
  gate_.access.add_signers(out, std::move(signers));
  // Senders that were not drawn cannot replace counted ones, so only as many may go as the count had to spare.
  const std::size_t spare = counted.tally.counting - counted.needed;
  Signatures& signatures = *signatures_of(out);
  const auto ballot = s_.policy->ballot(subject(), counted.witnesses);  // the statements include those of reserves
  for (SignedUnder& under : signatures.of_senders) {
    const Ballot::Place counting{.id = under.id, .out_of_reach = false, .accuses = true};
    under.is_counted = ballot ? std::ranges::count(ballot->ranked, counting) > 0
                              : std::ranges::count(counted.statements, under.id, &EventKey::origin) > 0;
  }
  signatures.needed = signatures.counted() - std::min(spare, signatures.counted());
  for (const EventKey& key : counted.statements) out.signers.push_back(store_.origin_name(key.origin));
  if (std::ranges::count(counted.statements, out.id, &EventKey::origin) == 0) out.signers.push_back(out.name);
  std::sort(out.signers.begin(), out.signers.end());
  return out;
}

void QuorumEvents::judge(const Digest& content) {
  if (!transitions_.may_declare()) {
    was_gated_ = true;
    return;
  }
  Count counted = count(content, kAll);
  if (counted.needed > needed_) retire(content);
  while (!counted.is_enough() && counted.needed > needed_) counted = count(content, counted.needed - 1);
  if (!counted.is_enough()) return;
  Delivery out = delivery_of(content, counted);
  if (!large_.complete(out)) return;
  own_.erase(content);
  std::vector<EventKey> statements;
  for (auto at = open_.lower_bound({content, {}}); at != open_.end() && at->first.content == content; ++at) {
    statements.push_back(at->first.key);
  }
  const bool is_first = !refused_.contains(content);
  if (is_first && gate_.forwarding != nullptr) gate_.forwarding->on_local_event(out, statements);
  if (!is_own_name(out.topic) && gate_.access.rules().refusing(out)) {
    refused_.try_emplace(content, false);
    if (is_first) gate_.deliver(std::move(out));  // it reports the refusal
    return;
  }
  out.is_repeat = !is_first && refused_.at(content);
  if (!is_own_name(out.topic) && gate_.access.is_kept_from_handlers(AllowKind::user, out)) {
    refused_[content] = true;
    if (!out.is_repeat) gate_.deliver(std::move(out), {.positions = std::move(statements)});
    return;
  }
  refused_.erase(content);
  WallTime ends;
  for (const EventKey& key : counted.statements) ends = std::max(ends, store_.find(key)->ends);
  note_delivered(content, ends);
  for (const EventKey& key : statements) {
    deliveries_.add(key.origin, key.at);
    open_.erase({content, key});
  }
  gate_.deliver(std::move(out),
                {.positions = std::move(statements), .agreed = {{content, ends}}, .decision = {{content, ends}}});
  ++counters_["events_delivered"];
}

// Goes on after the content that was judged last, up to the end of the index.
void QuorumEvents::judge_some(std::size_t contents) {
  for (; contents > 0; --contents) {
    auto at = open_.lower_bound({judged_, {}});
    while (at != open_.end() && at->first.content == judged_) ++at;
    if (at == open_.end()) {
      judged_ = {};
      return;
    }
    judged_ = at->first.content;
    judge(judged_);
  }
}

void QuorumEvents::note_done(const EventSnapshot::Agreed& agreed) {
  if (done_.size() == EventSnapshot::kAgreedMost) done_.pop_front();
  done_.push_back({agreed, s_.now + kEventTtlMax + Deliveries::kKept});
}

void QuorumEvents::report(const Digest& content, const Delivery& statement) const {
  Event notice{statement};
  notice.kind = Event::Kind::undeliverable;
  notice.reason = "event " + statement.topic + ": ";
  if (transitions_.may_declare()) {
    std::size_t needed = 1;  // by this node's statements, which have just ended
    for (auto at = open_.lower_bound({content, {}}); at != open_.end() && at->first.content == content; ++at) {
      if (at->first.key.origin == s_.id()) needed = std::max(needed, at->second.needed);
    }
    notice.reason += "of the members drawn for such events too few have signed it in time; " +
                     std::to_string(std::max(needed, count(content, kAll).tally.needed)) + " must";
  } else {
    notice.reason +=
        "this node cannot act on a quorum, because it has not synced with or heard enough members; run `quorumor "
        "check`";
  }
  s_.out.push(std::move(notice));
}

void QuorumEvents::on_ring() {
  follow_quorum();
  judged_ = {};
  judge_some(kAll);
}

void QuorumEvents::on_timer() {
  while (!done_.empty() && done_.front().until <= s_.now) done_.pop_front();
  unwritten_ = std::min(unwritten_, done_.size());
  if (must_follow_quorum()) follow_quorum();
  if (s_.now < look_at_) return;
  look_at_ = s_.now + kLookEvery;
  std::erase_if(refused_, [this](const auto& refused) {
    const auto at = open_.lower_bound({refused.first, {}});
    return at == open_.end() || at->first.content != refused.first;
  });
  follow_quorum();
  if (transitions_.may_declare() && std::exchange(was_gated_, false)) {
    on_ring();
  } else {
    judge_some(kJudgedAgain);
  }
  for (auto at = own_.begin(); at != own_.end();) {
    const bool has_ended = at->second.until <= s_.now;
    if (has_ended) report(at->first, at->second.statement);
    at = has_ended ? own_.erase(at) : std::next(at);
  }
}

std::optional<Instant> QuorumEvents::next_deadline() const {
  if (must_follow_quorum()) return s_.now;
  if (open_.empty() && own_.empty()) return std::nullopt;
  return look_at_;
}

// Keeps old entries too, because the wall clock may be far ahead at the start and then be corrected.
void QuorumEvents::restore(const std::vector<EventSnapshot::Agreed>& agreed) {
  for (const auto& each : agreed) note_done(each);
}

void QuorumEvents::save(EventSnapshot& out, bool all) const {
  out.agreed.assign(all ? done_.begin() : done_.end() - static_cast<std::ptrdiff_t>(unwritten_), done_.end());
}

}  // namespace quorumor
