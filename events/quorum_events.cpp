#include "events/quorum_events.h"

#include <algorithm>
#include <bit>
#include <map>

namespace quorumor {
namespace {

// Whom the signers are drawn for: no member has this id.
NodeId subject() noexcept {
  const Digest digest = hash("quorumor quorum event", {});
  NodeId out{};
  std::copy_n(digest.begin(), out.size(), out.begin());
  return out;
}

Digest content_digest(const Event& event) noexcept {
  return hash("quorumor agreed content", {event_payload_digest(event.payload), as_bytes(event.topic)});
}

EpochList drawing_epochs(const Keyring& ring) {
  EpochList out;
  for (const Keyring::Entry& entry : ring.drawing()) {
    const bool is_fork = !out.empty() && out.back() == entry.epoch();
    if (!is_fork && out.size() < out.capacity()) out.push_back(entry.epoch());
  }
  return out;
}

}  // namespace

std::size_t QuorumEvents::bytes() const noexcept {
  std::size_t out = open_.capacity() * sizeof(Open) + done_.capacity() * sizeof(Done);
  for (const Open& open : open_) out += open.event.payload.capacity() + open.signers.capacity() * sizeof(Signer);
  return out;
}

// A vector that grows by doubling ends at these limits, since they are powers of two.
std::size_t QuorumEvents::bytes_most() noexcept {
  static_assert(std::has_single_bit(kOpenMost) && std::has_single_bit(kDoneMost) &&
                std::has_single_bit(kWitnessesHeld));
  return kOpenMost * (sizeof(Open) + limits::kEventPayload + kWitnessesHeld * sizeof(Signer)) +
         kDoneMost * sizeof(Done);
}

QuorumEvents::Open& QuorumEvents::find_or_open(const Event& statement, const Digest& content) {
  const auto held = std::find_if(open_.begin(), open_.end(), [&](const Open& o) { return o.content == content; });
  if (held != open_.end()) return *held;
  if (open_.size() == kOpenMost) drop_one();
  Open fresh;
  fresh.content = content;
  fresh.event = statement;
  open_.push_back(std::move(fresh));
  return open_.back();
}

void QuorumEvents::drop_one() {
  std::map<NodeId, std::size_t> begun;
  for (const Open& o : open_) ++begun[o.event.id];
  const auto most =
      std::max_element(begun.begin(), begun.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  const auto victim =
      std::find_if(open_.begin(), open_.end(), [&](const Open& o) { return o.event.id == most->first; });
  if (victim->own_until) report(*victim);
  open_.erase(victim);
}

void QuorumEvents::take(Event statement) {
  const Digest content = content_digest(statement);
  const auto is_same = [&](const Done& d) { return d.content == content && s_.now < d.until; };
  if (std::any_of(done_.begin(), done_.end(), is_same)) return;
  const auto left = std::clamp<Duration>(statement.sent_at + statement.ttl - s_.wall_now(), 0s, kEventTtlMax);
  Open& open = find_or_open(statement, content);
  if (statement.id == s_.id()) open.own_until = s_.now + left;
  if (add(open, statement, s_.now + left)) open.until = std::max(open.until, s_.now + left);
  open.until = std::max(open.until, open.own_until.value_or(open.until));
  if (deliver_if_agreed(open) || open.until <= s_.now) open_.erase(open_.begin() + (&open - open_.data()));
}

// Of those that are not drawn nothing is kept: they may be thousands. True if the signer is drawn.
bool QuorumEvents::add(Open& open, const Event& statement, Instant until) {
  Signer signer;
  signer.witness.accuser = statement.id;
  signer.witness.generation = statement.generation;
  signer.witness.epochs = drawing_epochs(s_.ring);
  signer.sequence = statement.sequence;
  signer.until = until;
  if (!s_.policy->may_count(subject(), signer.witness)) return false;
  const auto same = std::find_if(open.signers.begin(), open.signers.end(),
                                 [&](const Signer& s) { return s.witness.accuser == statement.id; });
  if (same == open.signers.end()) {
    if (open.signers.size() < kWitnessesHeld) open.signers.push_back(std::move(signer));
  } else if (same->witness.generation != statement.generation || same->until < until) {
    *same = std::move(signer);
  }
  return true;
}

std::vector<Witness> QuorumEvents::counting(const Open& open) const {
  const EpochList epochs = drawing_epochs(s_.ring);
  std::vector<Witness> out;
  for (const Signer& signer : open.signers) {
    const Member* const member = s_.table.find(signer.witness.accuser);
    const bool lives = member != nullptr && member->core &&
                       member->core->core.at.generation == signer.witness.generation && s_.now < signer.until;
    if (!lives) continue;
    out.push_back(signer.witness);
    out.back().epochs = epochs;
  }
  return out;
}

bool QuorumEvents::deliver_if_agreed(Open& open) {
  const std::vector<Witness> signers = counting(open);
  const Tally tally = s_.policy->judge(subject(), signers, {});
  if (!tally.condemned) return false;
  Event out = std::move(open.event);
  for (const Witness& w : signers) {
    out.signers.emplace_back(s_.table.find(w.accuser)->credential->credential.name);
  }
  std::sort(out.signers.begin(), out.signers.end());
  s_.out.push(std::move(out));
  ++s_.counters.events_delivered;
  if (done_.size() == kDoneMost) done_.erase(done_.begin());
  done_.push_back({open.content, open.until});
  return true;
}

void QuorumEvents::report(const Open& open) const {
  const std::vector<Witness> signers = counting(open);
  const Tally tally = s_.policy->judge(subject(), signers, {});
  Event out = open.event;
  out.kind = Event::Kind::undeliverable;
  out.reason = "event " + out.topic + ": of the members drawn for such events too few have signed it in time; " +
               std::to_string(tally.needed) + " must";
  s_.out.push(std::move(out));
}

void QuorumEvents::on_ring() {
  std::erase_if(open_, [this](Open& open) { return deliver_if_agreed(open); });
}

void QuorumEvents::on_timer() {
  std::erase_if(done_, [this](const Done& done) { return done.until <= s_.now; });
  std::erase_if(open_, [this](Open& open) {
    if (open.own_until && *open.own_until <= s_.now) {  // whatever others have stated for longer
      report(open);
      open.own_until.reset();
    }
    return open.until <= s_.now;
  });
}

std::optional<Instant> QuorumEvents::next_deadline() const {
  std::optional<Instant> next;
  const auto consider = [&next](const auto& list) {
    for (const auto& one : list) {
      if (!next || one.until < *next) next = one.until;
    }
  };
  consider(open_);
  consider(done_);
  for (const Open& open : open_) {
    if (open.own_until) next = std::min(*next, *open.own_until);
  }
  return next;
}

void QuorumEvents::forget_held(const Member& origin, EventWindow::Saved& window) const {
  for (const Open& open : open_) {
    for (const Signer& signer : open.signers) {
      const bool is_of_window =
          signer.witness.accuser == origin.id() && signer.witness.generation == origin.core->core.at.generation;
      if (is_of_window) window.forget(signer.sequence);
    }
  }
}

}  // namespace quorumor
