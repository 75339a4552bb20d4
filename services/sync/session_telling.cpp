// Sends this side's part of a session to the peer, one chunk at a time.
#include "membership/parts/cluster_features.h"
#include "services/events/budgets.h"
#include "services/keys/epoch_rules.h"
#include "services/keys/provisional.h"
#include "services/sync/foreign_exchange.h"
#include "services/sync/handshake.h"
#include "services/sync/session.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kChunk = limits::kStreamMessage / 2;

void append_if_any(StreamMessage& rumors, ByteVector& out) {
  if (!rumors.rumors.empty()) append_stream_message(rumors, out);
  rumors.rumors.clear();
}

using RingGiving =
    Needs<ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsVerdicts, ReadsForeign, ReadsClock, ReadsProvisional>;

// The ring as it is handed to an authenticated peer: announcements, their signers' credentials and keys; beside
// the live epochs those that have retired and can still be read, as far as there is room. Keys only of epochs whose
// revocations this node knows. The views point into the state and into `storage`. Contains secrets.
StreamMessage make_ring(const RingGiving& state, std::vector<ByteVector>& storage) {
  StreamMessage out;
  storage.reserve(storage.size() + 2 * kLiveEpochsMax);  // the views must not move
  out.kind = StreamKind::ring;
  out.ring.floor = state.ring.retired_floor();
  for (const Bytes content : state.ring.remembered()) out.ring.chain.push_back(content);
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
  // An epoch of a chain that this node has left may state features, which members of protocol 1 cannot decode.
  std::erase_if(chosen, [held = epoch_features(state.ring)](const Keyring::Entry* entry) {
    return !has_all(held, entry->announcement.announcement.parameters.features & kSupportedFeatures);
  });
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
    if (may_know) view.key = entry->key.key.bytes();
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

void append_ring(const RingGiving& state, ByteVector& out) {
  std::vector<ByteVector> storage;
  append_stream_message(make_ring(state, storage), out);
  StreamMessage retirement;
  retirement.kind = StreamKind::rumors;
  add_retirement(state, storage, retirement);
  if (!retirement.rumors.empty()) append_stream_message(retirement, out);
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

// Both members' claims are told in any case, so the trees leave them out: a claim is often new since the last sync, and
// its owner may not know its own past.
void Sessions::begin_part(Session& session) {
  intake_.adapt_own_claim();  // the keyring may have come in this very call
  if (may_send_reserved(s_, session.peer_features)) append_reserved(session.out);
  append_belief(s_, session.peer, session.out);
  OwnPart& part = session.part.emplace();
  const auto& all = s_.table.all();
  if (session.tells_all) {
    part.members.reserve(all.size());
    // Without those that are gone; but with the peer's own past, and with whoever has left an event behind.
    for (auto it = all.rbegin(); it != all.rend(); ++it) {
      const NodeId id = (*it)->id();
      const EventStore::Origin* const origin = event_store_.origin(id);
      if (!(*it)->omitted || id == session.peer || (origin != nullptr && !origin->events.empty())) {
        part.members.push_back(id_prefix(id));
      }
    }
    return;
  }
  for (const Member* const member : all) {
    if (member->renewal() != nullptr) part.renewed.push_back(id_prefix(member->id()));
  }
  part.members = {id_prefix(session.peer), id_prefix(s_.id())};
  if (session.inbound) differences(session).begin();
}

// Revocations and force-leaves; the ring; credential, core, body of as many members as fit one message; then the tree's
// branches that differ. Once none does: accusations, then the live events that the peer does not hold. What does not
// fit waits for the next chunk: a full one ends each loop.
void Sessions::send_next_chunk(Session& session) {
  if (!session.part) begin_part(session);
  OwnPart& part = *session.part;
  if (session.differences) {
    const auto found = session.differences->found();
    part.members.insert(part.members.begin(), found.begin(), found.end());
  }
  StreamMessage chunk;
  chunk.kind = StreamKind::rumors;
  std::size_t size = 0;
  const bool are_verdicts_told = add_verdicts(part, chunk, size);
  if (are_verdicts_told && !part.is_ring_told) {
    append_if_any(chunk, session.out);
    size = 0;
    append_ring(s_, session.out);  // without a ring, an empty one: the peer gives its own, whichever of the two dialled
    part.is_ring_told = true;
  }
  if (are_verdicts_told) add_members(session, chunk, size);
  if (part.are_members_told() && describe(session, size)) {
    if (!part.describes && !std::exchange(part.is_summed_up, true)) sum_up(session);
    add_accusations(part, chunk, size);
    if (part.accused.empty()) add_events(session, chunk, size);
    if (part.accused.empty() && part.events.empty()) {
      append_if_any(chunk, session.out);
      end_turn(session);
    }
  }
  append_if_any(chunk, session.out);
  send(session);
}

// What goes last, because each accusation needs its accuser's records. Of a member that is gone only to a peer that
// still shows it.
void Sessions::sum_up(Session& session) {
  OwnPart& part = *session.part;
  for (const Member* const member : s_.table.unsettled()) {
    if (member->evidence().witnesses().empty() || is_revoked(*member)) continue;
    const bool is_shown = !member->omitted || (session.differences && session.differences->was_told(*member));
    if (is_shown) part.accused.push_back(member->id());
  }
  const EventStore& store = event_store_;
  std::vector<std::uint64_t>& held = session.peer_events;
  std::sort(held.begin(), held.end());
  for (const EventKey& key : store.keys()) {
    if (part.events.size() == budgets::kEventsSynced.burst()) break;
    const std::uint64_t digest = event_digest(session.tree_key, store.find(key)->record);
    if (!std::binary_search(held.begin(), held.end(), digest)) part.events.push_back(key);
  }
  std::reverse(part.events.begin(), part.events.end());
}

// True once all are told. What is learned meanwhile is told as well: they are counted, not listed.
bool Sessions::add_verdicts(OwnPart& part, StreamMessage& chunk, std::size_t& size) {
  while (part.verdicts_told < s_.verdicts.size()) {
    if (size >= kChunk || chunk.rumors.size() == limits::kStreamRumors) return false;
    chunk.rumors.push_back(s_.verdicts.at(part.verdicts_told++));
    size += rumor_size(chunk.rumors.back());
  }
  return true;
}

void Sessions::add_members(Session& session, StreamMessage& chunk, std::size_t& size) {
  OwnPart& part = *session.part;
  const auto has_room = [&] { return size < kChunk && chunk.rumors.size() + 4 < limits::kStreamRumors; };
  const auto add = [&](RumorKind kind, Bytes record) {
    chunk.rumors.push_back({kind, record, {}});
    size += rumor_size(chunk.rumors.back());
  };
  const auto add_credentials = [&](const Member& member) {
    add(RumorKind::credential, member.credential->record);
    if (member.renewal() != nullptr) add(RumorKind::credential, member.renewal()->record);
  };
  for (; !part.renewed.empty() && has_room(); part.renewed.pop_back()) {
    const Member* const member = s_.table.find_prefix(part.renewed.back());
    if (member != nullptr) add_credentials(*member);
  }
  while (!part.members.empty() && has_room()) {
    const Member* const member = s_.table.find_prefix(part.members.back());
    part.members.pop_back();
    if (member == nullptr || is_retold(session, *member)) continue;
    if (member != s_.self && member->id() != session.peer) ++session.told;
    add_credentials(*member);
    if (is_revoked(*member)) continue;  // all that it has signed is refused
    if (member->core) add(RumorKind::core, member->core->record);
    if (member->body) add(RumorKind::body, member->body->record);
  }
}

// A batch is told once for each of its subjects: the receiver drops what it holds unverified.
void Sessions::add_accusations(OwnPart& part, StreamMessage& chunk, std::size_t& size) {
  while (!part.accused.empty()) {
    const Member* member = s_.table.find(part.accused.back());
    const std::size_t witnesses = member != nullptr ? member->evidence().witnesses().size() : 0;
    // All of one subject's in one chunk, as far as they fit: the rest is for the next sync.
    if (!chunk.rumors.empty() && (size >= kChunk || chunk.rumors.size() + witnesses > limits::kStreamRumors)) return;
    part.accused.pop_back();
    for (std::size_t i = 0; i < witnesses && size < kChunk + kChunk / 2; ++i) {
      if (chunk.rumors.size() == limits::kStreamRumors) break;
      chunk.rumors.push_back({RumorKind::accusation, *member->evidence().witnesses()[i].record, {}});
      size += rumor_size(chunk.rumors.back());
    }
  }
}

// The peer may not know an origin that is gone, so that origin's credential goes right before its first event. Events
// beyond the peer's budget wait for another sync.
void Sessions::add_events(Session& session, StreamMessage& chunk, std::size_t size) {
  OwnPart& part = *session.part;
  const EventStore& store = event_store_;
  const Member* const peer = s_.table.find(session.peer);
  const auto add = [&](const Rumor& rumor) {
    chunk.rumors.push_back(rumor);
    size += rumor_size(rumor);
  };
  while (!part.events.empty() && size < kChunk && chunk.rumors.size() + 2 <= limits::kStreamRumors) {
    const EventKey key = part.events.back();
    part.events.pop_back();
    const EventStore::Held* const event = store.find(key);
    if (event == nullptr) continue;
    if (peer != nullptr && !events_sent_.own(*peer).take(s_.now, budgets::kEventsSynced)) return part.events.clear();
    const Member* const origin = s_.table.find(key.origin);
    if (part.origins.insert(key.origin).second && (origin == nullptr || !origin->is_live())) {
      add({RumorKind::credential, store.origin(key.origin)->credential->record, {}});
    }
    add(event->rumor());
  }
}

// That it is there; what it believes of the client, so that a client that is wrong about itself hears so; its epoch.
// A server without a ring shows that instead: then it needs a sync, and nothing else from it would be of use.
void Sessions::answer_probe(Session& session) {
  session.deadline = s_.now + s_.config.stream_deadline;
  if (s_.ring.newest_with_key() == nullptr) {
    StreamMessage none;
    none.kind = StreamKind::ring;
    append_stream_message(none, session.out);
    return send(session);
  }
  append_belief(s_, session.peer, session.out);
  append_claim(s_, session.peer, session.out);
  send(session);  // it closes
}

}  // namespace quorumor
