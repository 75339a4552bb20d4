#include "membership/spread/sender.h"

#include "membership/load/overload.h"
#include "membership/load/triage.h"
#include "membership/parts/service.h"
#include "membership/parts/services/cluster_features.h"
#include "membership/spread/rumor_queue.h"
#include "membership/spread/zones.h"
#include "membership/table/suspicion.h"

#include <algorithm>
#include <ranges>

namespace quorumor {

namespace {

// Of an accusation inside a sealed ping that a relay carries: both envelopes must fit one datagram.
constexpr std::size_t kCarriedAccusationMost = 800;
// In the simulator, one in this many datagrams has reserved kinds.
constexpr std::uint64_t kReservedEvery = 7;

// True if no frame shows which epochs the peer holds now.
bool has_unknown_keys(const Sender::Needs& s, const Contact& peer) noexcept {
  const bool is_silent = peer.unanswered_since && s.now - *peer.unanswered_since >= s.config.probe_interval;
  return is_silent || peer.last_frame == EntryName{};
}

// True if the peer has missed a probe under a key that this node had to guess.
bool has_ignored_guess(const Sender::Needs& s, const Member& peer) noexcept {
  return s.contacts[peer].last_frame == EntryName{} && s.contacts.has_missed(peer);
}

// The newest key that other members hold too, or will get. They may never accept that of a revoked keymaster.
const Keyring::Entry* newest_shared_entry(const Keyring& ring) noexcept {
  const Keyring::Entry* newest = nullptr;
  for (const Keyring::Entry& entry : ring.entries()) {
    if (entry.has_key() && !entry.is_evicted) newest = &entry;
  }
  return newest;
}

Epoch newest_shared(const Keyring& ring) noexcept {
  const Keyring::Entry* const newest = newest_shared_entry(ring);
  return newest != nullptr ? newest->epoch() : Epoch{};
}

// True if the key is live here only because this node lacks some newer ones. Members that have them all have dropped
// it.
bool is_displaced_elsewhere(const Keyring& ring, const EntryName& name) noexcept {
  const Epoch newest = newest_shared(ring);
  return name.epoch < newest && newest.value - name.epoch.value >= kLiveEpochsMax &&
         ring.find(name.epoch, name.commitment) != nullptr;
}

// A node that was away knows only the epochs that its peers used before, and they may have wiped those since: after a
// retirement, or to make room for keys that this node has missed, such as both branches of a fork.
bool may_be_wiped(const Keyring& ring, const Keyring::Entry* entry) noexcept {
  if (entry == nullptr) return false;
  if (ring.find(entry->epoch(), entry->name().commitment) == nullptr) return true;  // in its grace period here
  if (ring.retirement() && entry->epoch() <= ring.retirement()->through()) return true;
  const Epoch newest = newest_shared(ring);
  const auto follows_gap = [&](const Keyring::Entry& held) {
    if (!held.has_key() || held.epoch() <= entry->epoch() || newest < held.epoch()) return false;
    const Keyring::Entry* const before = ring.find(Epoch{held.epoch().value - 1});
    return ring.lowest_with_key()->epoch() < held.epoch() && (before == nullptr || !before->has_key());
  };
  return std::ranges::any_of(ring.entries(), follows_gap);
}

}  // namespace

Message& Sender::blank(MessageKind kind, Sequence sequence) {
  blank_.kind = kind;
  blank_.sequence = sequence;
  blank_.event_summary = 0;
  blank_.payload = {};
  blank_.notes.clear();
  blank_.rumors.clear();
  blank_.wants.clear();
  return blank_;
}

// The greatest that the peer holds as far as this node knows (docs/protocol/wire.md): what it has stated, or used, or
// what is older than what it has stated (a guess: of two chains that have not met, the greater number on one is no
// proof of the lesser on the other); failing that the epoch of its last frame, also if that has retired here since;
// else the lowest held, which whoever was away is most likely to hold too. Two go before: the retired epoch of a frame
// that is being answered, and after a ping that got no answer what the peer itself spoke under last. If the peer's keys
// are unknown, none is chosen that it has probably dropped.
const Keyring::Entry* Sender::entry_for(const Member& to) const noexcept {
  if (answered_.first == &to && s_.ring.find(answered_.second.epoch, answered_.second.commitment) == nullptr) {
    if (const Keyring::Entry* retired = s_.ring.find_readable(answered_.second)) return retired;
  }
  const Contact& said = s_.contacts[to];
  const bool skips_displaced = has_unknown_keys(s_, said);
  const auto is_candidate = [&](const Keyring::Entry& entry) {
    return entry.has_key() && !(skips_displaced && is_displaced_elsewhere(s_.ring, entry.name()));
  };
  const Keyring::Entry* last = s_.ring.find_readable(said.last_frame);
  if (last != nullptr && !is_candidate(*last)) last = nullptr;
  if (last != nullptr && said.unanswered_since && !said.answered_last_ping) return last;
  const auto& entries = s_.ring.entries();
  for (auto it = entries.rbegin(); it != entries.rend(); ++it) {
    if (!is_candidate(*it)) continue;
    const EntryName name = it->name();
    // Of a fork it may have the branch alone that it speaks under.
    const bool is_before = name.epoch < said.stated.epoch && name.epoch != said.used.epoch;
    if (name == said.used || name == said.stated) return &*it;
    if (!is_before) continue;
    // The peer may have skipped that epoch, so an answer does not guess.
    const Keyring::Entry* const asked_under =
        answered_.first == &to ? s_.ring.find_readable(answered_.second) : nullptr;
    return asked_under != nullptr ? asked_under : &*it;
  }
  if (last != nullptr) return last;
  const auto lowest = std::ranges::find_if(entries, is_candidate);
  return lowest != entries.end() ? &*lowest : nullptr;
}

boost::container::static_vector<EntryName, kLiveEpochsMax - 1> Sender::other_keys_for(const Member& to) const {
  boost::container::static_vector<EntryName, kLiveEpochsMax - 1> keys;
  const Keyring::Entry* const chosen = entry_for(to);
  for (const Keyring::Entry& entry : s_.ring.entries() | std::views::reverse) {
    const bool may_be_held = entry.has_key() && s_.contacts[to].last_frame.epoch <= entry.epoch();
    if (may_be_held && &entry != chosen && keys.size() < keys.capacity()) keys.push_back(entry.name());
  }
  return keys;
}

void Sender::spread(const RumorKey& key, const Rumor& rumor) { s_.queue.push(key, rumor); }

void Sender::fill_header(Member& to, Message& message) {
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  message.newest_epoch = newest->epoch();
  message.newest_commitment = commitment_prefix(newest->commitment());
  message.digest = pair_digest(s_, to);
  message.next_event = static_cast<std::uint32_t>(s_.next_event.value);
  message.belief = {};
  if (to.core) {
    message.belief = {to.core->core.at.generation, to.core->core.at.incarnation, to.state};
  }
}

// The shortest: a batch says no more about its receiver than a single one. Empty if there is none of that size.
Bytes Sender::accusation_of(const Member& to, std::size_t most) const noexcept {
  Bytes best;
  if (to.state == MemberState::alive || s_.without.buddy_system) return best;
  for (const Witness& w : to.evidence().witnesses()) {
    if (w.record->size() <= most && (best.empty() || w.record->size() < best.size())) best = *w.record;
  }
  return best;
}

// False if the rumors that the message brings along do not fit.
bool Sender::add_rumors(Member& to, Message& message, std::size_t budget, const Options& options) {
  std::size_t used = 0;
  const auto add = [&](const Rumor& rumor) {
    const std::size_t size = rumor_size(rumor) + (message.rumors.empty() ? kRumorListOverhead : 0);
    if (used + size > budget || message.rumors.size() == message.rumors.capacity()) return;
    message.rumors.push_back(rumor);
    used += size;
  };
  for (const Rumor& rumor : message.rumors) used += rumor_size(rumor);
  if (!message.rumors.empty()) used += kRumorListOverhead;
  if (used > budget) return false;
  if (options.with_own_core) add({RumorKind::core, s_.self->core->record, {}});
  // With its body, one introduction is enough for a member that has not heard of this node.
  // Nobody asks for the body of a member that has left, and nobody can answer its service messages without one.
  if ((options.with_own_core && s_.self->core->core.leaving) ||
      (options.introduce && !to.met && s_.services.get<Overload>().is_crowded()))
    add({RumorKind::body, s_.self->body->record, {}});
  // Gossip tells nobody of itself, and this is no word of its own: whoever pings it tells it until it uses it.
  const HeldCredential* renewal = message.kind == MessageKind::ping ? to.renewal() : nullptr;
  if (renewal != nullptr && s_.wall_now() <= renewal->credential.not_after) {
    add({RumorKind::credential, renewal->record, {}});
  }
  // A member that we hold for less than alive is told who accused it, so that it can refute.
  const Bytes accusation = accusation_of(to, budget);
  if (!accusation.empty()) add({RumorKind::accusation, accusation, {}});
  if (!options.gossip || s_.queue.empty() || used >= budget) return true;
  if (s_.services.get<Triage>().avoids(to)) return true;
  s_.queue.take(budget - used, retransmit_limit(s_.config.retransmit_mult, s_.live), to.id(), message.rumors);
  return true;
}

// Adds a reserved rumor if it fits `budget`, the room for all rumors, and gives mere gossip a reserved kind of message.
void Sender::add_reserved(Message& message, std::size_t budget) const {
  if (!s_.software.sends_reserved || s_.counters.datagrams_out % kReservedEvery != 0) return;
  message.is_unknown = message.kind == MessageKind::want && message.wants.empty();
  const Rumor reserved{kReservedRumor, as_bytes("reserved"), {}};
  std::size_t size = kRumorListOverhead + rumor_size(reserved);
  for (const Rumor& rumor : message.rumors) size += rumor_size(rumor);
  if (size > budget || message.rumors.size() == message.rumors.capacity()) return;
  message.rumors.insert(message.rumors.begin(), reserved);
}

// `most`: the size that the sealed message may have.
void Sender::add_notes(const Member& to, Message& message, std::size_t most) const {
  if (message.kind != MessageKind::ping && message.kind != MessageKind::ack) return;
  s_.services.tell(&Service::fill_notes, to, message.kind, message.notes);
  if (limits::kShortOverhead + message_size(message) > most) message.notes.clear();
}

// Its size; 0 if it does not fit.
std::size_t Sender::write_introduction(Member& to, const Keyring::Entry& entry, bool reply, MutableBytes out) {
  Introduction introduction;
  introduction.reply = reply;
  introduction.credential = s_.self->credential->record;
  introduction.core = s_.self->core->record;
  const Bytes plain = encode_introduction(introduction, plain_);
  QUORUMOR_ASSERT(!plain.empty());
  if (plain.size() + limits::kLongOverhead > out.size()) return 0;
  Nonce192 nonce;
  s_.public_rng.fill(nonce);
  s_.contacts.own(to).introduced_at = s_.now;
  ++s_.counters.introductions_out;
  return seal_long(out, plain, nonce, to.id(), entry.secrets).size();
}

std::size_t Sender::most_to(const Member& to, const Endpoint& address, bool introduces) const noexcept {
  const std::size_t whole = is_relayed(address) ? path::kCarriedMax : limits::kDatagram;
  // An introduction cannot be split, because its receiver may be unable to open the parts.
  if (is_validated(s_, to, address)) return introduces && is_narrow(to) ? limits::kUnprovenIntroduction : whole;
  if (metered_from_ == address) return std::min(whole, metered_left_);
  return introduces ? limits::kUnprovenIntroduction : limits::kUnprovenPing;
}

void Sender::change_relay(const Member& to) {
  const auto in_use = path_to(s_, to);
  if (!in_use || !is_relayed(*in_use) || s_.without.relay_tests) return;
  const Paths paths = indirect_paths_to(s_, to);
  const auto next = static_cast<std::size_t>(std::ranges::find(paths, *in_use) - paths.begin()) + 1;
  s_.contacts.own(to).proven = paths[next % paths.size()];
}

Bytes Sender::encode(const Message& message) {
  const Bytes plain = encode_message(message, plain_);
  if (plain.empty()) ++s_.counters.messages_unsound;
  return plain;
}

bool Sender::send(Member& to, Message& message, const Options& options) {
  const auto address = options.to ? options.to : path_to(s_, to);
  const Keyring::Entry* entry = options.under ? s_.ring.find_readable(*options.under) : entry_for(to);
  if (options.is_retry && may_be_wiped(s_.ring, entry)) {
    entry = s_.ring.newest_with_key();
  } else if (options.is_retry && has_ignored_guess(s_, to)) {
    // A node that is far behind cannot see from its own ring that its lowest key is gone.
    if (const Keyring::Entry* const shared = newest_shared_entry(s_.ring)) entry = shared;
  }
  if (to.state == MemberState::evicted && !options.even_evicted) return false;
  if (s_.silent || !address || entry == nullptr || !s_.out.room()) return false;
  if (options.is_paced && pacer_.holds_back(to, message, options.priority)) return false;
  const bool is_valid = is_validated(s_, to, *address);
  const bool is_data = is_service_kind(message.kind) || message.kind == MessageKind::answer;
  if (is_data && !has_direct_path(s_, to) && (!is_valid || !has_relays(to))) keeper_->on_sent_to_hidden(to);
  // None of the member's relays is in reach. Only probes try its claimed address then.
  if (!is_valid && !options.to && s_.contacts[to].proven && message.kind != MessageKind::ping) return false;
  const Links::Handle link = link_to(s_, to);
  if (link == Links::kNone) return false;

  const MutableBytes space = s_.out.datagram_space();
  fill_header(to, message);
  if (options.is_denied && to.core) message.belief.state = MemberState::dead;
  message.notes.clear();
  // An introduction needs the room.
  if (is_valid && !options.introduce) add_notes(to, message, most_to(to, *address, false));
  const std::size_t bare = limits::kShortOverhead + message_size(message);
  const std::size_t with_introduction = most_to(to, *address, true);
  std::size_t used = 0;
  // A member that lacks a feature may be unable to read this node's new claim, and would lose this node's address.
  const bool is_refused = is_too_old(s_, to);
  if (options.introduce && !is_refused && bare < with_introduction) {
    used = write_introduction(to, *entry, options.reply, space.first(with_introduction - bare));
  }
  const std::size_t most = used > 0 ? with_introduction : most_to(to, *address, false);
  if (used + bare > most) return false;
  Options rumors = options;
  rumors.introduce = used > 0;
  rumors.gossip = options.gossip && is_valid && !is_refused;
  rumors.with_own_core = options.with_own_core && !is_refused;
  if (!add_rumors(to, message, most - used - bare, rumors)) return false;
  if (is_valid) add_reserved(message, most - used - bare);

  const Bytes plain = encode(message);
  message.is_unknown = false;  // callers may fill the message again
  if (plain.empty()) return false;
  const MutableBytes sealed = s_.links.seal(link, *entry, plain, space.subspan(used), used > 0);
  if (sealed.empty()) return false;
  if (!emit(to, *address, used + sealed.size(), is_valid && used == 0)) return false;
  if (options.is_paced) pacer_.on_sent(to, message, options.priority);
  if (!is_service_kind(message.kind)) ++s_.counters.messages_out[static_cast<std::size_t>(message.kind)];
  if (has_relays(to)) keeper_->on_sent_to_hidden(to);
  return true;
}

bool Sender::send(const Member& to, const path::Message& message, const Endpoint& path, std::size_t allowance) {
  const Keyring::Entry* entry = entry_for(to);
  // Without UDP no second ping arrives, so this may be the only frame that can reach a member that was never heard.
  // A hidden node hears no frame until its hold arrives.
  // The repeats must try both keys, because a revoked keymaster may have given the newest to this node alone.
  const bool is_only_way = s_.contacts[to].last_frame == EntryName{} || std::holds_alternative<path::Hold>(message);
  if (is_only_way && may_be_wiped(s_.ring, entry) && s_.public_rng.below(2) == 0) entry = s_.ring.newest_with_key();
  if (s_.silent || entry == nullptr || to.state == MemberState::evicted || !s_.out.room()) return false;
  if (&to == s_.self) return false;
  const Links::Handle link = link_to(s_, to);
  const Bytes plain = path::encode(message, plain_);
  if (link == Links::kNone || plain.empty()) return false;
  if (plain.size() + limits::kShortOverhead > std::max(allowance, most_to(to, path, false))) return false;
  const Bytes sealed = s_.links.seal(link, *entry, plain, s_.out.datagram_space());
  const bool is_segment = std::holds_alternative<path::Segment>(message);
  if (is_segment && (has_relays(to) || !has_direct_path(s_, to))) keeper_->on_sent_to_hidden(to);
  const bool is_data = is_segment || std::holds_alternative<path::Carry>(message);
  return !sealed.empty() && emit(to, path, sealed.size(), is_data && is_validated(s_, to, path));
}

// Sends the `size` bytes that were sealed into the outputs' datagram space.
bool Sender::emit(const Member& to, const Endpoint& path, std::size_t size, bool may_split) {
  if (metered_from_ == path) metered_left_ -= std::min(metered_left_, size);
  const Bytes sealed = s_.out.datagram_space().first(size);
  const bool splits = may_split && path.is_ip() && size > path::kNarrow && is_narrow(to);
  if (splits || is_relayed(path)) return emit_wrapped(to, path, sealed);
  if (is_stream(path)) {
    keeper_->send_in_stream(to, sealed);
  } else {
    s_.out.transmit(path, size);
    s_.contacts.own(to).sent_at = s_.now;
    count_zone_bytes(s_, to.credential->credential.zone, size);
  }
  ++s_.counters.datagrams_out;
  s_.counters.bytes_out += size;
  return true;
}

// Inside one frame to a relay, or inside several to the member itself. A relay is never reached through a relay, and a
// part is never split, so the recursion ends.
bool Sender::emit_wrapped(const Member& to, const Endpoint& path, Bytes sealed) {
  ByteArray<limits::kDatagram> copy;  // the next frame is sealed into the same space
  std::ranges::copy(sealed, copy.begin());
  const Bytes datagram = Bytes(copy).first(sealed.size());
  if (is_relayed(path)) {
    const Member* const relay = s_.table.find(member_of(path));
    if (relay == nullptr || !has_direct_path(s_, *relay)) return false;
    return send(*relay, path::Carry{to.id(), 0, datagram}, Endpoint(*s_.contacts[*relay].proven));
  }
  ++s_.counters.datagrams_split;
  path::Part part{++split_number_, 0, static_cast<std::uint16_t>(datagram.size()), {}};
  for (Bytes rest = datagram; !rest.empty(); rest = rest.subspan(part.bytes.size()), ++part.index) {
    part.bytes = rest.first(std::min(rest.size(), path::kPartSize));
    if (!send(to, part, path)) return false;
  }
  return true;
}

Bytes Sender::seal_bare(Member& to, Message& message, MutableBytes out, bool with_own_core) {
  const Keyring::Entry* entry = entry_for(to);
  if (s_.silent || entry == nullptr || to.state == MemberState::evicted) return {};
  const Links::Handle link = link_to(s_, to);
  if (link == Links::kNone) return {};
  fill_header(to, message);
  message.notes.clear();
  // What cannot wait, also by this way: whoever believes an old claim of ours hears of the present one, and a member
  // that is accused of that.
  std::size_t most = kCarriedAccusationMost;
  if (with_own_core && !is_too_old(s_, to)) {
    message.rumors.push_back({RumorKind::core, s_.self->core->record, {}});
    most -= rumor_size(message.rumors.back());
  }
  const Bytes accusation = accusation_of(to, most);
  if (!accusation.empty()) message.rumors.push_back({RumorKind::accusation, accusation, {}});
  const Bytes plain = encode(message);
  if (plain.empty()) return {};
  return s_.links.seal(link, *entry, plain, out);
}

bool Sender::gossip(Member& to) {
  if (s_.queue.empty() || !s_.contacts[to].proven || is_too_old(s_, to)) return false;
  const auto path = path_to(s_, to);
  if (!path || !is_validated(s_, to, *path)) return false;
  Message& message = blank(MessageKind::want);
  const std::size_t fixed = limits::kShortOverhead + message_size(message);
  s_.queue.take(most_to(to, *path, false) - fixed, retransmit_limit(s_.config.retransmit_mult, s_.live), to.id(),
                message.rumors);
  if (message.rumors.empty()) return false;
  Options options;
  options.gossip = false;
  return send(to, message, options);
}

}  // namespace quorumor
