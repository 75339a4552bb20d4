// What a session compares, and whose turn it is (reconciliation.h).
#include "membership/parts/cluster_features.h"
#include "services/sync/session.h"

#include <algorithm>

namespace quorumor {

Reconciliation& Sessions::differences(Session& session) {
  if (!session.differences) {
    keyed_hash(session.tree_key, session.exporter, "quorumor digest tree", {});
    session.differences.emplace(DigestTree(leaves_of(s_.table, session.tree_key, s_.id(), session.peer)));
  }
  return *session.differences;
}

// Counts what the decoder has skipped. It costs the peer only its share of kRecordsMax. False: the session has ended.
bool Sessions::skip_unknown(Session& session) {
  const std::size_t frames = message_.is_unknown ? 1 : 0;
  s_.counters.unknown_stream_frames += frames;
  s_.counters.unknown_rumors += message_.skipped;
  session.records += frames + message_.skipped;
  if (session.records > kRecordsMax) return refuse(session, Refusal::malformed), false;
  return true;
}

// A feature may have been switched on since the peer's hello, and a client accepts some hellos only to listen.
bool Sessions::is_peer_too_old(const Session& session) const noexcept {
  return !has_all(session.peer_features, cluster_features(s_));
}

bool Sessions::on_tree(Session& session) {
  const std::vector<std::uint64_t>& events = message_.tree.events;
  session.records += message_.tree.entries() - events.size();
  if (session.records > kRecordsMax) return refuse(session, Refusal::malformed), false;
  if (!message_.tree.branches.empty()) session.peer_describes = true;
  if (session.peer_events.size() + events.size() > 2 * EventStore::kMost) {
    return refuse(session, Refusal::malformed), false;
  }
  session.peer_events.insert(session.peer_events.end(), events.begin(), events.end());
  if (!differences(session).take(message_.tree)) return refuse(session, Refusal::malformed), false;
  settle_omitted(session);
  return true;
}

// Of the members that one side shows and the other holds for gone (membership/state/reaper.h).
void Sessions::settle_omitted(Session& session) {
  for (const std::uint64_t id : session.differences->denied()) {
    Member* const member = s_.table.find_prefix(id);
    if (member != nullptr && !reaper_.agrees(*member)) session.differences->tell(id);
  }
  // A peer that shows whom this node has forgotten is asked for its claim, which may be newer, and told that it is
  // gone.
  const TreeView& tree = message_.tree;
  std::size_t listed = 0, digest = 0;
  for (const TreeView::Branch& branch : tree.branches) {
    if (branch.below == 0) {
      for (std::size_t i = 0; i < branch.members; ++i) {
        const std::uint64_t id = tree.ids[listed + i];
        const bool is_shown = tree.digests[digest + i] != DigestTree::kOmitted;
        if (is_shown && s_.floors.has_prefix(id) && s_.table.find_prefix(id) == nullptr) session.differences->deny(id);
      }
      listed += branch.members;
    }
    digest += branch.digests();
  }
}

// The peer has told a claim that is no news here. Either it lacks what this node has of the member: a newer claim, or
// that it is gone and forgotten. Or it objects: it holds a member for alive that this node omits.
void Sessions::on_known_core(Session& session, const Rumor& rumor) {
  const auto core = decode_core(rumor.content());
  if (!session.differences || !core || core.value().id == s_.id()) return;
  const std::uint64_t id = id_prefix(core.value().id);
  Member* const member = s_.table.find(core.value().id);
  if (member == nullptr) {
    if (s_.floors.find(core.value().id) != nullptr) session.differences->deny(id);
  } else if (member->core && core.value().at < member->core->core.at) {
    session.differences->tell(id);
  } else if (session.differences->omits(id)) {
    reaper_.on_objection(*member);
  }
}

// What both sides hold is as good as told. So a restarted node hears that its snapshot's members are known.
void Sessions::confirm_alike(const Session& session) {
  if (!session.differences) return;
  for (const std::uint64_t id : session.differences->alike()) {
    const Member* const member = s_.table.find_prefix(id);
    if (member == nullptr || member->state != MemberState::unknown || !member->core) continue;
    intake_.take({RumorKind::core, member->core->record, {}});
  }
}

// Describes this side's branches that differ, and asks for members; lists the live events that it holds. True once all
// is said.
bool Sessions::describe(Session& session, std::size_t& size) {
  OwnPart& part = *session.part;
  if (!session.differences) return true;
  const bool is_told = session.differences->is_told();
  if (!part.unlisted) {
    const EventStore& store = event_store_;
    part.unlisted.emplace();
    for (const EventKey& key : store.keys()) {
      part.unlisted->push_back(event_digest(session.tree_key, store.find(key)->record));
    }
  }
  std::vector<std::uint64_t>& events = *part.unlisted;
  if (is_told && events.empty()) return true;
  if (size >= limits::kStreamMessage / 2) return false;
  StreamMessage message;
  message.kind = StreamKind::tree;
  const auto listed = events.end() - static_cast<std::ptrdiff_t>(std::min(events.size(), TreeView::kEventsMost));
  message.tree.events.assign(listed, events.end());
  events.erase(listed, events.end());
  session.differences->describe(message.tree, limits::kStreamMessage / 2 - size);
  part.describes = part.describes || !message.tree.branches.empty();
  part.asks = part.asks || !is_told;
  size += stream_message_size(message);
  append_stream_message(message, session.out);
  return session.differences->is_told() && events.empty();
}

// True if the member has changed since this side compared it: then the peer has just told it, or gossip tells
// everybody.
bool Sessions::is_retold(const Session& session, const Member& member) const {
  if (!session.differences) return false;
  const auto leaf = leaf_of(member, session.tree_key);
  return leaf && session.differences->has_changed(*leaf);
}

void Sessions::end_turn(Session& session) {
  OwnPart& part = *session.part;
  const bool is_over = part.is_summed_up && !part.asks && session.is_peer_told;
  StreamMessage end;
  end.kind = is_over ? StreamKind::over : StreamKind::done;
  append_stream_message(end, session.out);
  part.describes = part.asks = false;
  session.advance(is_over ? Step::ended : Step::told);
}

bool Sessions::on_done(Session& session) {
  note_peer_address(session);
  if (session.turn == Turn::closing) return finish(session, true, std::nullopt), false;  // the peer has read everything
  if (++session.turns > kTurnsMost) return refuse(session, Refusal::malformed), false;
  session.is_peer_told = !std::exchange(session.peer_describes, false);
  return proceed(session);
}

// A stranger's stream that has not authenticated is no sync of anybody's.
void Sessions::report(const Session& session, bool succeeded, std::optional<Refusal> refusal) {
  if (session.purpose == Purpose::probe || (session.inbound && session.peer == NodeId{})) return;
  SyncReport out;
  out.stream = session.id;
  out.cause = session.cause;
  out.peer = session.peer;
  const Member* const peer = s_.table.find(session.peer);
  if (peer != nullptr) out.name = peer->credential->credential.name;
  out.endpoint = session.endpoint;
  out.began = session.began;
  out.ended = s_.now;
  out.bytes_in = session.bytes_in;
  out.bytes_out = session.bytes_out;
  out.told = session.told;
  out.learned = session.learned;
  out.rounds = session.turns;
  out.succeeded = succeeded;
  out.refusal = session.refused_for ? session.refused_for : refusal;
  out.refused_here = session.refused_for.has_value();
  log_.add(std::move(out));
}

}  // namespace quorumor
