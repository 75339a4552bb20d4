#include "services/sync/own_part.h"

#include "services/events/budgets.h"
#include "services/events/gateway_names.h"
#include "services/keys/epoch_rules.h"
#include "services/keys/provisional.h"
#include "services/sync/foreign_exchange.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kChunk = limits::kStreamMessage / 2;
// Every release accepts this many digests in addition to those of a full event store.
constexpr std::size_t kAccusationDigestsMax = 16'384;

void append_if_any(StreamMessage& rumors, ByteVector& out) {
  if (!rumors.rumors.empty()) append_stream_message(rumors, out);
  rumors.rumors.clear();
}

using RingGiving =
    Needs<ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsVerdicts, ReadsForeign, ReadsClock, ReadsProvisional>;

// The ring as it is handed to an authenticated peer: announcements, their signers' credentials and keys; beside
// the live epochs those that have retired and can still be read, as far as there is room. Keys only of epochs whose
// revocations this node knows, and of post-quantum epochs only for a hybrid stream. The views point into the state and
// into `storage`. Contains secrets.
StreamMessage make_ring(const RingGiving& state, bool is_hybrid, std::vector<ByteVector>& storage) {
  StreamMessage out;
  storage.reserve(storage.size() + 2 * kLiveEpochsMax);  // the views must not move
  out.kind = StreamKind::ring;
  out.ring.floor = state.ring.retired_floor();
  for (const Bytes content : state.ring.chain_to_show()) out.ring.chain.push_back(content);
  add_seen(state, out.ring);
  out.ring.provisional = !state.provisional.is_witness(state.now);
  std::vector<const Keyring::Entry*> chosen;  // a key that this node lacks it cannot give
  for (const Keyring::Entry& entry : state.ring.entries()) {
    if (entry.has_key()) chosen.push_back(&entry);
  }
  const auto& retired = state.ring.retired();
  for (auto it = retired.rbegin(); it != retired.rend() && chosen.size() < kLiveEpochsMax; ++it) {
    // What this node has left for another chain may have a greater number. Shown, it would pass for what is held.
    const Keyring::Entry* const newest = state.ring.newest_with_key();
    if (newest != nullptr && it->epoch() < newest->epoch()) chosen.push_back(&*it);
  }
  std::sort(chosen.begin(), chosen.end(), [](const auto* a, const auto* b) { return a->stands_before(*b); });
  bool may_know = true;
  for (const Keyring::Entry* entry : chosen) {
    const Member* signer = state.table.find(entry->announcement.announcement.signer);
    const Bytes credential = !entry->signer.empty() ? Bytes(entry->signer)
                             : signer != nullptr    ? Bytes(signer->credential->record)
                                                    : Bytes{};
    if (credential.empty() || out.ring.entries.size() == out.ring.entries.capacity()) continue;
    may_know = may_know && holds_revocations(state.verdicts, entry->announcement.announcement);
    RingEntryView view;
    storage.push_back(join_record(entry->announcement.content, entry->announcement.signature));
    view.announcement = storage.back();
    view.signer = credential;
    if (may_know && (is_hybrid || !entry->is_post_quantum())) view.key = entry->key.key.bytes();
    out.ring.entries.push_back(view);
  }
  return out;
}

// The retirement that is held, behind its signer's credential; for whoever has the ring.
void add_retirement(const RingGiving& state, std::vector<ByteVector>& storage, StreamMessage& rumors) {
  const auto& held = state.ring.retirement();
  if (!held || held->signer.empty()) return;
  storage.reserve(storage.size() + 1);
  storage.push_back(join_record(held->announcement.content, held->announcement.signature));
  rumors.rumors.push_back({RumorKind::credential, held->signer, {}});
  rumors.rumors.push_back({RumorKind::announcement, storage.back(), {}});
}

void append_ring(const RingGiving& state, bool is_hybrid, ByteVector& out) {
  std::vector<ByteVector> storage;
  append_stream_message(make_ring(state, is_hybrid, storage), out);
  StreamMessage retirement;
  retirement.kind = StreamKind::rumors;
  add_retirement(state, storage, retirement);
  if (!retirement.rumors.empty()) append_stream_message(retirement, out);
}

// This side's belief of the peer goes after the hello and before any record. Why: a peer that can only be reached by
// streams has no other way to learn that it is suspected, or that it was forgotten. Appends nothing if nothing is known
// of the peer's claims.
void append_belief(const Needs<ReadsTable, ReadsFloors>& state, const NodeId& peer, ByteVector& out) {
  const Member* member = state.table.find(peer);
  const Floor* floor = state.floors.find(peer);
  StreamMessage message;
  message.kind = StreamKind::belief;
  if (member != nullptr && member->core) {
    message.belief = {member->core->core.at.generation, member->core->core.at.incarnation, member->state};
  } else if (floor != nullptr) {
    message.belief = {floor->at.generation, floor->at.incarnation, MemberState::dead};
  } else {
    return;
  }
  append_stream_message(message, out);
}

// The claim of a probe's client that is held here, so that a client that is wrong about itself hears of it. And the
// announcement of the newest epoch whose key is held: where datagrams do not open, nothing else says that this node has
// other keys.
void append_claim(const Needs<ReadsRing, ReadsTable>& state, const NodeId& client, ByteVector& out) {
  StreamMessage claim;
  claim.kind = StreamKind::rumors;
  const Member* member = state.table.find(client);
  if (member != nullptr && member->core) claim.rumors.push_back({RumorKind::core, member->core->record, {}});
  ByteVector newest;
  if (const Keyring::Entry* entry = state.ring.newest_with_key()) {
    newest = join_record(entry->announcement.content, entry->announcement.signature);
    claim.rumors.push_back({RumorKind::announcement, newest, {}});
  }
  append_stream_message(claim, out);
}

// A frame of a reserved kind, and a frame with a reserved rumor.
void append_reserved(ByteVector& out) {
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.is_unknown = true;
  append_stream_message(message, out);
  message.is_unknown = false;
  message.rumors.push_back({kReservedRumor, as_bytes("reserved"), {}});
  append_stream_message(message, out);
}

}  // namespace

// The signature stands for the record, which can be ten times as long.
std::uint64_t Comparison::accusation_digest(const Member& subject, const Witness& witness) const {
  return siphash(tree_key, signature_of(*witness.record)) + quorum_digest(subject);
}

std::uint64_t Comparison::quorum_digest(const Member& subject) const {
  return siphash(tree_key, signature_of(subject.core->record));
}

// Both members' claims are told in any case, so the trees leave them out: a claim is often new since the last sync, and
// its owner may not know its own past.
void OwnPart::begin(bool tells_all, bool is_hybrid, ByteVector& out) {
  is_hybrid_ = is_hybrid;
  if (s_.software.sends_reserved) append_reserved(out);
  append_belief(s_, peer_, out);
  const auto& all = s_.table.all();
  if (tells_all) {
    members_.reserve(all.size());
    // Without those that are gone; but with the peer's own past, and with whoever has left an event behind.
    for (auto it = all.rbegin(); it != all.rend(); ++it) {
      const NodeId id = (*it)->id();
      const EventStore::Origin* const origin = store_.origin(id);
      if (!(*it)->omitted || id == peer_ || (origin != nullptr && !origin->events.empty())) {
        members_.push_back(id_prefix(id));
      }
    }
    if (s_.table.find(peer_) == nullptr && !s_.floors.core_of(peer_).empty()) members_.push_back(id_prefix(peer_));
    return;
  }
  for (const Member* const member : all) {
    if (member->renewal() != nullptr) renewed_.push_back(id_prefix(member->id()));
  }
  members_ = {id_prefix(peer_), id_prefix(s_.id())};
}

void OwnPart::add_newcomers(Instant since) {
  for (const Member* const member : s_.table.all()) {
    if (member->is_live() && member->state_since >= since && member != s_.self && member->id() != peer_)
      members_.push_back(id_prefix(member->id()));
  }
}

// Revocations and force-leaves; the ring; credential, core, body of as many members as fit one message; then the tree's
// branches that differ. Once none does: accusations, then the live events that the peer does not hold. What does not
// fit waits for the next chunk: a full one ends each loop.
std::optional<StreamKind> OwnPart::append_chunk(ByteVector& out) {
  if (comparison_.differences) {
    const auto found = comparison_.differences->found();
    members_.insert(members_.begin(), found.begin(), found.end());
  }
  StreamMessage chunk;
  chunk.kind = StreamKind::rumors;
  std::size_t size = 0;
  const bool are_verdicts_told = add_verdicts(chunk, size);
  if (are_verdicts_told && !is_ring_told_) {
    append_if_any(chunk, out);
    size = 0;
    append_ring(s_, is_hybrid_,
                out);  // without a ring, an empty one: the peer gives its own, whichever of the two dialled
    is_ring_told_ = true;
  }
  // Denials go before the claims, or the peer would take those members for alive.
  if (are_verdicts_told && comparison_.differences && comparison_.differences->has_denials()) {
    describe(out, size);
    append_if_any(chunk, out);
    return std::nullopt;
  }
  if (are_verdicts_told) add_members(chunk, size);
  const bool is_described = is_ring_told_ && renewed_.empty() && members_.empty() && describe(out, size);
  if (is_described) {
    if (!describes_ && !std::exchange(is_summed_up_, true)) sum_up();
    add_members(chunk, size);  // `sum_up` may have found more
    add_accusations(chunk, size);
    if (members_.empty() && accused_.empty()) add_events(chunk, size);
  }
  append_if_any(chunk, out);
  if (!is_described || !accused_.empty() || !events_.empty()) return std::nullopt;
  return end_turn(out);
}

// Describes this side's branches that differ, and asks for members; lists the live events that it holds. True once all
// is said.
bool OwnPart::describe(ByteVector& out, std::size_t& size) {
  if (!comparison_.differences) return true;
  const bool is_told = comparison_.differences->is_told();
  if (!unlisted_) {
    unlisted_.emplace();
    for (const EventKey& key : store_.keys()) {
      unlisted_->push_back(comparison_.event_digest(store_.find(key)->record));
    }
    list_accusations(*unlisted_);
  }
  std::vector<std::uint64_t>& events = *unlisted_;
  if (is_told && events.empty()) return true;
  if (size >= limits::kStreamMessage / 2) return false;
  StreamMessage message;
  message.kind = StreamKind::tree;
  const auto listed = events.end() - static_cast<std::ptrdiff_t>(std::min(events.size(), TreeView::kEventsMost));
  message.tree.events.assign(listed, events.end());
  events.erase(listed, events.end());
  comparison_.differences->describe(message.tree, limits::kStreamMessage / 2 - size);
  describes_ = describes_ || !message.tree.branches.empty();
  asks_ = asks_ || !is_told;
  size += stream_message_size(message);
  append_stream_message(message, out);
  return comparison_.differences->is_told() && events.empty();
}

// Without this list, every sync after a mass loss would carry all accusations in both directions.
void OwnPart::list_accusations(std::vector<std::uint64_t>& digests) const {
  const std::size_t size_max = digests.size() + kAccusationDigestsMax;
  for (const Member* const member : s_.table.unsettled()) {
    const std::vector<Witness>& witnesses = member->evidence().witnesses();
    if (witnesses.empty() || member->omitted || !member->core) continue;
    if (digests.size() + witnesses.size() > size_max) return;
    if (intake_.has_enough_accusations(*member)) {
      digests.push_back(comparison_.quorum_digest(*member));
      continue;
    }
    for (const Witness& witness : witnesses) digests.push_back(comparison_.accusation_digest(*member, witness));
  }
}

// Requires: sum_up has sorted the peer's digests.
bool OwnPart::peer_holds(std::uint64_t digest) const {
  return std::ranges::binary_search(comparison_.peer_events, digest);
}

// What goes last, because each accusation needs its accuser's records. Of a member that is gone only to a peer that
// still shows it.
void OwnPart::sum_up() {
  for (const Member* const member : s_.table.unsettled()) {
    if (member->evidence().witnesses().empty() || is_revoked(*member)) continue;
    const bool is_shown = !member->omitted || (comparison_.differences && comparison_.differences->was_told(*member));
    if (is_shown) accused_.push_back(member->id());
  }
  std::ranges::sort(comparison_.peer_events);
  std::set<NodeId> leavers;
  for (const EventKey& key : store_.keys()) {
    if (events_.size() == budgets::events_synced(s_.quotas.crowd()).burst()) break;
    const std::uint64_t digest = comparison_.event_digest(store_.find(key)->record);
    if (peer_holds(digest)) continue;
    events_.push_back(key);
    // The trees omit a member that has left, but the peer takes a fresh event only with its origin's claim.
    const Member* const origin = comparison_.differences ? s_.table.find(key.origin) : nullptr;
    const bool has_left = origin != nullptr && origin->state == MemberState::left;
    if (has_left && !comparison_.differences->was_told(*origin) && leavers.insert(key.origin).second) {
      members_.push_back(id_prefix(key.origin));
    }
  }
  // The orders of other pools decide which forwarded events count.
  std::stable_partition(events_.begin(), events_.end(), [this](const EventKey& key) {
    return decode_event(store_.find(key)->rumor().content()).value().name == kRevokedName;
  });
  std::reverse(events_.begin(), events_.end());
}

// True once all are told. What is learned meanwhile is told as well: they are counted, not listed.
bool OwnPart::add_verdicts(StreamMessage& chunk, std::size_t& size) {
  while (verdicts_told_ < s_.verdicts.size()) {
    if (size >= kChunk || chunk.rumors.size() == limits::kStreamRumors) return false;
    const Rumor verdict = s_.verdicts.at(verdicts_told_++);
    if (verdict.record.empty()) continue;  // a ban is this node's own
    chunk.rumors.push_back(verdict);
    size += rumor_size(verdict);
  }
  return true;
}

void OwnPart::add_members(StreamMessage& chunk, std::size_t& size) {
  const auto has_room = [&] { return size < kChunk && chunk.rumors.size() + 4 < limits::kStreamRumors; };
  const auto add = [&](RumorKind kind, Bytes record) {
    chunk.rumors.push_back({kind, record, {}});
    size += rumor_size(chunk.rumors.back());
  };
  const auto add_credentials = [&](const Member& member) {
    add(RumorKind::credential, member.credential->record);
    if (member.renewal() != nullptr) add(RumorKind::credential, member.renewal()->record);
  };
  for (; !renewed_.empty() && has_room(); renewed_.pop_back()) {
    const Member* const member = s_.table.find_prefix(renewed_.back());
    if (member != nullptr) add_credentials(*member);
  }
  const auto add_member = [&](const Member& member) {
    if (&member != s_.self && member.id() != peer_) ++members_told_;
    add_credentials(member);
    if (is_revoked(member)) return;  // all that it has signed is refused
    if (member.core) add(RumorKind::core, member.core->record);
    if (member.body) add(RumorKind::body, member.body->record);
  };
  for (; !members_.empty() && has_room(); members_.pop_back()) {
    const Member* const member = s_.table.find_prefix(members_.back());
    if (member != nullptr && !is_retold(*member)) add_member(*member);
    // A forgotten peer gets its own past too.
    const Bytes kept = members_.back() == id_prefix(peer_) ? s_.floors.core_of(peer_) : Bytes{};
    if (!kept.empty()) add(RumorKind::core, kept);
  }
}

// True if the member has changed since this side compared it: then the peer has just told it, or gossip tells
// everybody.
bool OwnPart::is_retold(const Member& member) const {
  if (!comparison_.differences) return false;
  const auto leaf = leaf_of(member, comparison_.tree_key);
  return leaf && comparison_.differences->has_changed(*leaf);
}

// Adds the accusations that the peer needs. A record that accuses several members is sent once.
void OwnPart::add_accusations(StreamMessage& chunk, std::size_t& size) {
  while (!accused_.empty()) {
    const Member* member = s_.table.find(accused_.back());
    const bool is_needed = member != nullptr && member->core && !peer_holds(comparison_.quorum_digest(*member));
    const std::size_t witnesses = is_needed ? member->evidence().witnesses().size() : 0;
    // All of one subject's in one chunk, as far as they fit: the rest is for the next sync.
    if (!chunk.rumors.empty() && (size >= kChunk || chunk.rumors.size() + witnesses > limits::kStreamRumors)) return;
    accused_.pop_back();
    for (std::size_t i = 0; i < witnesses && size < kChunk + kChunk / 2; ++i) {
      if (chunk.rumors.size() == limits::kStreamRumors) break;
      const Witness& witness = member->evidence().witnesses()[i];
      if (peer_holds(comparison_.accusation_digest(*member, witness))) continue;
      if (!accusations_told_.insert(siphash(comparison_.tree_key, *witness.record)).second) continue;
      chunk.rumors.push_back({RumorKind::accusation, *witness.record, {}});
      size += rumor_size(chunk.rumors.back());
    }
  }
}

// The peer may not know an origin that is gone, so that origin's credential goes right before its first event. Events
// beyond the peer's budget wait for another sync.
void OwnPart::add_events(StreamMessage& chunk, std::size_t size) {
  const Member* const peer = s_.table.find(peer_);
  const auto add = [&](const Rumor& rumor) {
    chunk.rumors.push_back(rumor);
    size += rumor_size(rumor);
  };
  while (!events_.empty() && size < kChunk && chunk.rumors.size() + 4 <= limits::kStreamRumors) {
    const EventKey key = events_.back();
    events_.pop_back();
    const EventStore::Held* const event = store_.find(key);
    if (event == nullptr) continue;
    if (peer != nullptr && !events_sent_.own(*peer).take(s_.now, budgets::events_synced(s_.quotas.crowd())))
      return events_.clear();
    const Member* const origin = s_.table.find(key.origin);
    const Bytes former = store_.former_credential(key.origin, *event);
    if (origins_.insert(key.origin).second && (origin == nullptr || !origin->is_live())) {
      add({RumorKind::credential, store_.origin(key.origin)->credential->record, {}});
      // A peer that has forgotten the origin takes its first event only directly after the present credential.
      if (!former.empty()) add(event->rumor());
    }
    if (!former.empty()) add({RumorKind::credential, former, {}});
    add(event->rumor());
  }
}

StreamKind OwnPart::end_turn(ByteVector& out) {
  StreamMessage end;
  end.kind = is_summed_up_ && !asks_ && comparison_.is_peer_told ? StreamKind::over : StreamKind::done;
  append_stream_message(end, out);
  describes_ = asks_ = false;
  return end.kind;
}

void append_probe_answer(const OwnPart::Needs& state, const NodeId& client, ByteVector& out) {
  if (state.ring.newest_with_key() == nullptr) {
    StreamMessage none;
    none.kind = StreamKind::ring;
    return append_stream_message(none, out);
  }
  append_belief(state, client, out);
  append_claim(state, client, out);
}

}  // namespace quorumor
