#include "services/broadcast/tree.h"

#include "base/backoff.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr MessageRule kTreeMessages[] = {{kTreeMessage}};
constexpr Budget kTreeBudgets[] = {{"grafts", budgets::always<Tree::kGrafts>}};

// 40 % of the 200 frames a second that a receiver accepts, and 25 % of its burst. A link gets one more frame for each
// event a second by which the cluster's event rate exceeds the default.
Rate link_pace(const Crowd& crowd) { return {80 + crowd.more_events(), 1s, 100 + crowd.more_events()}; }

}  // namespace

constexpr ServiceDeclaration Broadcast::kDeclaration{.name = "broadcast",
                                                     .make = make_service<Tree>,
                                                     .messages = kTreeMessages,
                                                     .budgets = kTreeBudgets,
                                                     .counters = Tree::kCounters};

Tree::Tree(const ServiceHost& host)
    : s_(host),
      graft_budget_(host.quotas.channel_of(kTreeBudgets[0])),
      counters_(host.own_counters),
      sender_(host.sender),
      zones_(host.services.get<Zones>()),
      neighbours_(host, zones_, recent_),
      crossings_(host, zones_, neighbours_),
      prune_choice_(host.config.probe_interval) {}

void Tree::spread(const Rumor& rumor, const Source& source) {
  const RumorId id = rumor_id(rumor);
  if (recent_.find(id) != nullptr) return;
  neighbours_.refresh();
  const bool is_own = source.from == nullptr;
  if (is_own) crossings_.refresh(recent_.end());
  RecentRumors::Entry& entry = recent_.add({id, source.origin, rumor.kind, to_vector(rumor.record),
                                            to_vector(rumor.payload), s_.now, source.is_pushed, is_own});
  for (Neighbour& link : neighbours_.all()) {
    const NodeId& member = link.member->id();
    const bool has_offered = link.offers.erase(id) > 0;
    entry.holders[link.slot] =
        has_offered || member == source.origin || (source.from != nullptr && member == *source.from);
  }
  const WallTime now = s_.wall_now();
  if (source.is_pushed && source.at > now - kFresh && source.at < now + kFresh) {
    prune_choice_.consider(id, source.at, s_.now + std::min(graft_timeout(), s_.config.probe_interval / 2));
  }
  keep_earlier(announce_at_, s_.now + s_.config.gossip_interval);
}

boost::container::static_vector<Member*, Broadcast::kChosenMax> Tree::chosen() {
  neighbours_.refresh();
  boost::container::static_vector<Member*, kChosenMax> members;
  for (const Neighbour& link : neighbours_.all()) {
    if (neighbours_.is_chosen(link)) members.push_back(link.member);
  }
  return members;
}

// --- members ---

void Tree::on_member(const Member& member) {
  neighbours_.on_member(member);
  if (!neighbours_.is_eligible(member)) crossings_.remove(member);
  if (!recent_.empty()) keep_earlier(announce_at_, s_.now + s_.config.gossip_interval);
}

void Tree::on_erase(const Member& member) {
  neighbours_.remove(member);
  crossings_.remove(member);
}

// The new process has no links, and learns of this one by a push.
void Tree::on_restart(const Member& member) {
  if (Neighbour* const link = neighbours_.find(member.id())) link->is_eager = true;
}

void Tree::on_round_trip(const Member& member, Duration round_trip) {
  if (!zones_.is_near(member)) return;
  round_trip = std::min(round_trip, s_.config.probe_timeout);
  // A moving average with a gain of 1/8, as in TCP. The first sample is taken whole.
  round_trip_ += (round_trip - round_trip_) / (round_trip_ == Duration::zero() ? 1 : 8);
}

// How long the tree may take to bring a rumor that a neighbour already has.
Duration Tree::graft_timeout() const noexcept { return std::max(s_.config.gossip_interval / 2, 3 * round_trip_); }

// The crossing time is the round trip to a far member, and zero for a near one.
Duration Tree::graft_timeout(const Member& member) const {
  return std::max(graft_timeout(), 3 * zones_.crossing_time(member));
}

// --- ids in pings ---

// How long pings to this member carry a rumor's id. For a far member, that is the time in which this zone sends
// kPingsPerId pings to other zones.
Duration Tree::ping_id_period(const Member& to) const {
  if (zones_.is_near(to)) return kPingIdAgeMax;
  // A member probes its own zone for kHomeProbes periods, and then another zone for kVisitLeast periods.
  constexpr std::int64_t kPeriods{kPingsPerId * (Zones::kHomeProbes + Zones::kVisitLeast) / Zones::kVisitLeast};
  return s_.config.probe_interval * kPeriods / static_cast<std::int64_t>(zones_.size(zones_.own()));
}

// Lists the newest of the rumors that the tree has had time to bring.
void Tree::fill_notes(const Member& to, MessageKind kind, Notes& notes) {
  if (kind != MessageKind::ping || recent_.empty() || s_.without.zone_repair || !zones_.is_on()) return;
  const Instant newest = s_.now - graft_timeout(to);
  const Instant oldest = std::max(newest - ping_id_period(to), s_.now - kPingIdAgeMax);
  ByteArray<kPingIdsMax * sizeof(RumorId)> buffer;
  Writer ids(buffer);
  std::size_t count = 0;
  for (auto at = recent_.end(); at > recent_.begin() && count < kPingIdsMax; --at) {
    const RecentRumors::Entry& entry = recent_.at(at - 1);
    if (entry.arrived < oldest) break;
    if (entry.arrived > newest || entry.record.empty()) continue;
    ids.u64(entry.id);
    ++count;
  }
  if (count > 0 && notes.add(NoteTag::tree_ids, ids.finish())) counters_["tree_ids"] += count;
}

// Treats the ids in a ping like an announcement.
void Tree::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  if (message.kind != MessageKind::ping || message.notes.empty()) return;
  Reader note(message.notes.find(NoteTag::tree_ids));
  TreeMessage missing{TreeMessage::Kind::ids};
  while (note.left() >= sizeof(RumorId) && missing.ids.size() < kPingIdsMax) {
    if (const RumorId id = note.u64(); recent_.find(id) == nullptr) missing.ids.push_back(id);
  }
  on_ids(sender, missing);
}

// --- receiving ---

// Pushes and knocks from another zone make no link.
Neighbour* Tree::link_of(Member& sender) {
  return zones_.is_near(sender) ? neighbours_.accept(sender, /*is_eager=*/true) : neighbours_.find(sender.id());
}

MessageResult Tree::on_message(Member& sender, const Endpoint& from, const Message& message) {
  const auto decoded = decode_tree_message(message.payload);
  if (!decoded) return MessageResult::unexpected;
  switch (decoded->kind) {
    case TreeMessage::Kind::push: on_push(sender, message); break;
    case TreeMessage::Kind::ids: on_ids(sender, *decoded); break;
    case TreeMessage::Kind::graft:
      if (!s_.quotas.take(s_.now, sender, graft_budget_)) return MessageResult::over_limit;
      on_graft(sender, *decoded);
      break;
    case TreeMessage::Kind::prune:
      if (Neighbour* const link = neighbours_.find(sender.id())) link->is_eager = false;
      break;
    case TreeMessage::Kind::knock:
      link_of(sender);
      send(sender, {TreeMessage::Kind::ids}, from);
      break;
  }
  return MessageResult::prove_sender;
}

// The frame's rumors have been offered to their services by now.
void Tree::on_push(Member& sender, const Message& message) {
  Neighbour* const link = link_of(sender);
  bool prunes = false;
  for (const Rumor& rumor : message.rumors) {
    const RumorId id = rumor_id(rumor);
    RecentRumors::Entry* const entry = recent_.find(id);
    if (entry == nullptr) {  // not accepted; a copy from another link may be
      if (link != nullptr) link->offers.erase(id);
      continue;
    }
    const bool is_first = entry->position >= call_begin_;
    if (!is_first) ++counters_["tree_duplicates"];
    has_duplicates_ = has_duplicates_ || !is_first;
    prunes = prunes || (!is_first && entry->prunes);
    if (link == nullptr) continue;
    entry->holders[link->slot] = true;
    entry->duplicates[link->slot] = entry->duplicates[link->slot] || !is_first;
    if (!is_first && s_.now >= link->batch_until) link->batch_until = s_.now + s_.config.gossip_interval / 4;
    if (!is_first) continue;
    link->useful_at = s_.now;
    link->is_doubted = false;
  }
  if (prunes) prune(sender);
}

void Tree::on_ids(Member& sender, const TreeMessage& message) {
  if (message.ids.empty() || s_.without.lazy_repair) return;
  Neighbour* const link = neighbours_.accept(sender, /*is_eager=*/false);
  TreeMessage missing{TreeMessage::Kind::graft};
  for (const RumorId id : message.ids) {
    if (RecentRumors::Entry* const entry = recent_.find(id)) {
      if (link != nullptr) entry->holders[link->slot] = true;
    } else if (link == nullptr) {
      missing.ids.push_back(id);
    } else if (link->offers.size() < kOffersMax) {
      if (link->offers.empty()) link->graft_at.reset();
      link->offers.try_emplace(id, Neighbour::Offer{s_.now + graft_timeout(sender)});
      keep_earlier(link->graft_at, std::max(s_.now + graft_timeout(sender), link->grafted_at + kGraftPause));
    }
  }
  // Without a link nothing is remembered, so the request goes at once. It is no larger than the announcement.
  if (!missing.ids.empty() && unlinked_grafts_.own(sender).take(s_.now, Rate{1, kGraftPause, 1}) &&
      send(sender, missing)) {
    ++counters_["tree_grafts"];
  }
}

void Tree::on_graft(Member& sender, const TreeMessage& message) {
  Neighbour* const link = neighbours_.accept(sender, /*is_eager=*/true);
  if (link == nullptr) return;
  link->is_eager = true;
  for (const RumorId id : message.ids) {
    RecentRumors::Entry* const entry = recent_.find(id);
    if (entry == nullptr || entry->resent_twice[link->slot] || link->grafted.size() == kOffersMax) continue;
    (entry->resent[link->slot] ? entry->resent_twice : entry->resent)[link->slot] = true;
    link->grafted.push_back(id);
  }
}

// --- the tree's shape ---

void Tree::prune(Member& member) {
  if (!zones_.is_near(member)) return;
  if (Neighbour* const link = neighbours_.find(member.id())) link->is_eager = false;
  if (send(member, {TreeMessage::Kind::prune})) ++counters_["tree_prunes"];
}

void Tree::prune_if_decided() {
  const auto chosen = prune_choice_.decide(s_.now);
  RecentRumors::Entry* const entry = chosen ? recent_.find(*chosen) : nullptr;
  if (entry == nullptr) return;
  has_duplicates_ = false;
  entry->prunes = true;
  for (const Neighbour& link : neighbours_.all()) {
    if (entry->duplicates[link.slot]) prune(*link.member);
  }
}

// True while a link that is not doubted has its first chance to bring the rumor.
bool Tree::is_requested(RumorId id) const {
  return std::ranges::any_of(neighbours_.all(), [&](const Neighbour& link) {
    const auto offer = link.offers.find(id);
    return !link.is_doubted && offer != link.offers.end() && offer->second.tries == 1 && s_.now < offer->second.due;
  });
}

// Requests the link's offers that are due. Each try waits longer, and an offer is dropped after kTries.
void Tree::graft(Neighbour& link) {
  TreeMessage request{TreeMessage::Kind::graft};
  link.graft_at.reset();
  for (auto at = link.offers.begin(); at != link.offers.end();) {
    Neighbour::Offer& offer = at->second;
    if (offer.due <= s_.now) {
      link.is_doubted = link.is_doubted || offer.tries > 0;
      if (offer.tries == kTries) {
        at = link.offers.erase(at);
        continue;
      }
      if (offer.tries == 0 && is_requested(at->first)) {
        offer.due = s_.now + graft_timeout(*link.member);
      } else if (request.ids.size() < request.ids.capacity()) {
        request.ids.push_back(at->first);
        offer.due = s_.now + ++offer.tries * graft_timeout(*link.member);
      }
    }
    keep_earlier(link.graft_at, std::max(offer.due, s_.now + kGraftPause));
    ++at;
  }
  if (request.ids.empty()) return;
  link.grafted_at = s_.now;
  link.is_eager = true;
  if (send(*link.member, request)) ++counters_["tree_grafts"];
}

// --- sending ---

bool Tree::send(Member& to, const TreeMessage& message, const std::optional<Endpoint>& at) {
  ByteArray<TreeMessage::kSizeMax> buffer;
  Message& frame = sender_.blank(kTreeMessage);
  frame.payload = encode_tree_message(message, buffer);
  return sender_.send(to, frame, Sender::bare(at));
}

// Charges one datagram to the link's pace, and returns its largest size. Returns 0 if the link must wait, and sets
// `push_at_` to the next try. Knocks if the address is not validated.
std::size_t Tree::reserve_datagram(Neighbour& link) {
  const auto path = path_to(s_, *link.member);
  if (!path || !is_validated(s_, *link.member, *path)) {
    if (s_.now >= link.knock_at) {
      send(*link.member, {TreeMessage::Kind::knock});
      link.knocks = std::min(link.knocks + 1, kKnocksMax + 1);
      const auto pauses = Backoff::doubling(graft_timeout(*link.member), kKnocksMax + 1);
      link.knock_at = s_.now + Backoff::after(link.knocks).pause(pauses);
      if (link.knocks > kKnocksMax) neighbours_.draw_again(link);
    }
    keep_earlier(push_at_, link.knock_at);
    return 0;
  }
  link.knocks = 0;
  const Rate pace = link_pace(s_.quotas.crowd());
  const bool may_send = s_.out.room() && sender_.pacer().allows(*link.member, kTreeMessage, SendPriority::low);
  if (may_send && link.pace.take(s_.now, pace)) return sender_.most_to(*link.member, *path, /*introduces=*/false);
  keep_earlier(push_at_, s_.now + pace.time_of(1));
  return 0;
}

// Moves the link's position to the next rumor to push. False if there is none.
bool Tree::seek_next_push(Neighbour& link) {
  link.next_push =
      link.is_eager && zones_.is_near(*link.member) ? std::max(link.next_push, recent_.begin()) : recent_.end();
  for (; link.next_push < recent_.end(); ++link.next_push) {
    const RecentRumors::Entry& entry = recent_.at(link.next_push);
    if (entry.is_pushed && entry.is_due_to(link.slot)) return true;
  }
  return false;
}

bool Tree::seek_next_push(Crossings::Crossing& crossing) {
  Neighbour& link = crossing.link;
  if (!link.is_drawn) return false;  // it has answered no knock
  for (link.next_push = std::max(link.next_push, recent_.begin()); link.next_push < recent_.end(); ++link.next_push) {
    const RecentRumors::Entry& entry = recent_.at(link.next_push);
    if (!entry.is_own || !entry.is_pushed || entry.record.empty()) continue;
    const Instant due = entry.arrived + crossing.copy * graft_timeout();
    if (due > s_.now) keep_earlier(push_at_, due);
    return due <= s_.now;
  }
  return false;
}

// `has_more` moves the link's position to the next rumor to push. Requested rumors go first. A frame that cannot be
// sent is lost, as a datagram may be.
void Tree::push(Neighbour& link, FunctionRef<bool()> has_more) {
  static constexpr ByteArray<1> kPush{static_cast<std::byte>(TreeMessage::Kind::push)};
  std::size_t answered = 0;
  const auto next = [&]() -> const RecentRumors::Entry* {
    for (; answered < link.grafted.size(); ++answered) {
      const RecentRumors::Entry* const entry = recent_.find(link.grafted[answered]);
      if (entry != nullptr && !entry->record.empty()) return entry;
    }
    return has_more() ? &recent_.at(link.next_push) : nullptr;
  };
  if (s_.now < link.batch_until && link.grafted.empty() && has_more()) return keep_earlier(push_at_, link.batch_until);
  while (next() != nullptr) {
    const std::size_t room = reserve_datagram(link);
    if (room == 0) break;
    Message& frame = sender_.blank(kTreeMessage);
    frame.payload = kPush;
    // This is the size of the sealed datagram without any rumor.
    std::size_t size = limits::kShortOverhead + message_size(frame) + kRumorListOverhead;
    while (const RecentRumors::Entry* const entry = next()) {
      size += rumor_size(entry->rumor());
      if (!frame.rumors.empty() && (size > room || frame.rumors.size() == frame.rumors.capacity())) break;
      frame.rumors.push_back(entry->rumor());
      if (answered < link.grafted.size()) {
        ++answered;
      } else {
        ++link.next_push;
      }
    }
    const std::size_t count = frame.rumors.size();
    if (sender_.send(*link.member, frame, Sender::bare())) counters_["tree_pushes"] += count;
  }
  link.grafted.erase(link.grafted.begin(), link.grafted.begin() + static_cast<std::ptrdiff_t>(answered));
}

// Announces the rumors that the tree has had time to bring. False if nothing was sent.
bool Tree::announce(Neighbour& link) {
  link.next_id = zones_.is_near(*link.member) ? std::max(link.next_id, recent_.begin()) : recent_.end();
  for (bool has_sent = false;; has_sent = true) {
    TreeMessage message{TreeMessage::Kind::ids};
    RecentRumors::Position next = link.next_id;
    for (; next < recent_.end() && message.ids.size() < message.ids.capacity(); ++next) {
      const RecentRumors::Entry& entry = recent_.at(next);
      if (s_.now - entry.arrived < s_.config.gossip_interval / 2) break;
      if (entry.is_due_to(link.slot)) message.ids.push_back(entry.id);
    }
    if (!message.ids.empty() && reserve_datagram(link) == 0) return has_sent;
    link.next_id = next;
    if (message.ids.empty()) return has_sent;
    if (send(*link.member, message)) counters_["tree_ids"] += message.ids.size();
  }
}

// Sends ids on one link: the next in turn that has any to get.
void Tree::announce() {
  announce_at_.reset();
  if (s_.without.lazy_repair || recent_.empty()) return;
  neighbours_.refresh();
  std::vector<Neighbour>& links = neighbours_.all();
  for (std::size_t tried = 0; tried < links.size(); ++tried) {
    announce_turn_ = (announce_turn_ + 1) % links.size();
    if (announce(links[announce_turn_])) break;
  }
  const auto has_more = [this](const Neighbour& link) { return link.next_id < recent_.end(); };
  if (std::ranges::any_of(links, has_more)) announce_at_ = s_.now + s_.config.gossip_interval;
}

// --- time ---

void Tree::on_timer() {
  recent_.expire(s_.now);
  for (Neighbour& link : neighbours_.all()) {
    if (link.graft_at && *link.graft_at <= s_.now) graft(link);
  }
}

// One frame carries all rumors that the call has brought. Work that can wait is done here too, in a call that has
// another cause: waking the process costs more than that work.
void Tree::on_call_end() {
  prune_if_decided();
  if (announce_at_ && *announce_at_ <= s_.now) announce();
  call_begin_ = recent_.end();
  push_at_.reset();
  if (recent_.empty() || s_.silent) return;
  for (Crossings::Crossing& crossing : crossings_.all()) push(crossing.link, [&] { return seek_next_push(crossing); });
  for (Neighbour& link : neighbours_.all()) push(link, [&] { return seek_next_push(link); });
}

std::optional<Instant> Tree::next_deadline() const {
  std::optional<Instant> earliest;
  // The timer is one interval late, so that another call usually sends the ids first (see on_call_end).
  if (announce_at_) earliest = *announce_at_ + s_.config.gossip_interval;
  // Without duplicates, the decision can wait: each duplicate comes in a call of its own.
  if (has_duplicates_) keep_earlier(earliest, prune_choice_.next_deadline());
  keep_earlier(earliest, push_at_);
  for (const Neighbour& link : neighbours_.all()) {
    if (!link.offers.empty()) keep_earlier(earliest, link.graft_at);
  }
  return earliest;
}

}  // namespace quorumor
