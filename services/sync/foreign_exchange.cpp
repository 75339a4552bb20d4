#include "services/sync/foreign_exchange.h"

#include "services/keys/foreign_chains.h"
#include "services/sync/witnesses.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

bool has(const boost::container::static_vector<NodeId, ForeignChains::kShownMax>& ids, const NodeId& id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

// Is this node's half the one to give way, as far as this node has seen? And, where `all_say_so`, by the word of its
// other members as well?
bool is_lesser_half(const HalfView& state, const ForeignChains::Chain& chain, bool all_say_so) {
  const Keyring::Entry* own = state.ring.newest_with_key();
  const auto newest = decode_announcement(chain.newest);
  if (own == nullptr || !newest) return false;
  // In the ring's order, also where both are at one number: else both halves would give way, and miss each other.
  const Announcement& other = newest.value();
  if (std::tie(other.epoch, other.commitment) < std::tuple(own->epoch(), own->commitment())) return false;
  std::size_t ours = 1, theirs = 0;
  for (const Member* m : state.table.all()) {
    const bool is_gone = m->lapsed || m->state == MemberState::left || m->state == MemberState::evicted;
    if (m == state.self || is_gone) continue;
    const bool speaks_ours = state.contacts[*m].used != EntryName{};
    if (speaks_ours ? all_say_so && !has(chain.seen_by, m->id()) : !has(chain.shown_by, m->id())) return false;
    if (!speaks_ours && all_say_so && has(chain.testified_by, m->id())) return false;
    ++(speaks_ours ? ours : theirs);
  }
  return ours <= theirs;
}

const ForeignChains::Chain* chain_with(const ForeignChains& foreign, const Digest& link) {
  const auto& all = foreign.all();
  const auto found = std::find_if(all.begin(), all.end(), [&](const ForeignChains::Chain& c) {
    return std::find(c.links.begin(), c.links.end(), link) != c.links.end();
  });
  return found != all.end() ? &*found : nullptr;
}

}  // namespace

ForeignChains::Links links_of(const RingView& theirs) {
  ForeignChains::Links out;
  for (auto entry = theirs.entries.rbegin(); entry != theirs.entries.rend(); ++entry) {
    if (entry->key.size() != 32 || !is_signed_record(entry->announcement)) continue;
    out.push_back(announcement_digest(content_of(entry->announcement)));
  }
  return out;
}

void note_foreign(const Needs<ReadsClock, ReadsRing, UsesForeign>& state, const RingView& theirs, const NodeId& giver) {
  const ForeignChains::Links links = links_of(theirs);
  const bool meets =
      std::any_of(links.begin(), links.end(), [&](const Digest& link) { return state.ring.knows(link); });
  if (!links.empty() && !meets) {
    Epoch epoch;
    Bytes newest;
    for (const RingEntryView& entry : theirs.entries) {
      const auto a = decode_announcement(content_of(entry.announcement));
      if (!a || entry.key.size() != 32 || a.value().epoch < epoch) continue;
      epoch = a.value().epoch;
      newest = content_of(entry.announcement);
    }
    state.foreign.note(links, epoch, newest, giver, state.now);
  }
  if (meets) {
    state.foreign.unshow(giver);
    for (const Bytes content : theirs.chain) state.foreign.note_seen(announcement_digest(content), giver);
    for (const Digest& link : links) state.foreign.note_seen(link, giver);  // it has gone over, and still reads ours
  }
  state.foreign.settle(state.ring, state.now);
}

bool gives_way_to(const HalfView& state, const Digest& link) {
  const ForeignChains::Chain* chain = chain_with(state.foreign, link);
  return chain != nullptr && is_lesser_half(state, *chain, true);
}

bool leaves_company(const Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsContacts, ReadsForeign, ReadsServices>& state,
                    const Digest& link) {
  const ForeignChains::Chain* chain = chain_with(state.foreign, link);
  if (chain == nullptr || state.now - chain->since >= ForeignChains::kForCompany) return false;
  if (chain->seen_by.size() == chain->seen_by.capacity()) return false;  // company enough
  static_assert(RecentSenders::kSendersMax >= 2 * ForeignChains::kShownMax, "the two lists cannot cover all senders");
  return std::any_of(state.table.all().begin(), state.table.all().end(), [&](const Member* m) {
    const bool is_live = m->state == MemberState::alive || m->state == MemberState::suspect;
    return m != state.self && is_live && state.contacts[*m].used != EntryName{} && !has(chain->seen_by, m->id()) &&
           !has(chain->shown_by, m->id()) && state.services.get<Witnesses>().recent_senders().contains(m->id());
  });
}

void add_seen(const HalfView& state, RingView& ring) {
  for (const ForeignChains::Chain& c : state.foreign.all()) {
    if (c.shown_by.size() < ForeignChains::kEnough && !is_lesser_half(state, c, false)) continue;
    if (ring.chain.size() == ring.chain.capacity()) ring.chain.erase(ring.chain.begin());  // the oldest link
    ring.chain.push_back(c.newest);
  }
}

}  // namespace quorumor
