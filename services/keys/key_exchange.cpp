#include "services/keys/key_exchange.h"

#include "membership/parts/peers/sampler.h"
#include "membership/parts/routing/paths.h"

#include <algorithm>

namespace quorumor {
namespace {

// Unanswered requests for a post-quantum key, after which the asker dials too. A holder's sync normally ends sooner.
constexpr int kVainRequestsMax = 3;
// All members may ask one keymaster at once. The holders of the next moment share the work.
constexpr Duration kKeySyncPause = 100ms;

// True if the member states this epoch, or a newer one.
bool may_hold(const Contact& contact, const Keyring::Entry& entry) {
  const EntryName& stated = contact.stated;
  const bool is_it = entry.epoch() == stated.epoch && commitment_prefix(entry.commitment()) == stated.commitment;
  return is_it || entry.epoch() < stated.epoch;
}

}  // namespace

bool is_entitled_to_keys(const ReadsClock& state, const Member& member) {
  return member.state != MemberState::evicted &&
         check_validity(member.credential->whole(), state.wall_now()) == Validity::valid;
}

std::vector<ByteVector> announcements_since(const Keyring& ring, Epoch epoch) {
  std::vector<ByteVector> out;
  for (const Keyring::Entry& entry : ring.entries()) {
    if (epoch <= entry.epoch()) out.push_back(join_record(entry.announcement.content, entry.announcement.signature));
  }
  if (const auto& r = ring.retirement()) out.push_back(join_record(r->announcement.content, r->announcement.signature));
  return out;
}

// --- asking --------------------------------------------------------------------------------------------------------

bool KeyExchange::lacks_keys() const noexcept {
  const auto& entries = s_.ring.entries();
  return std::any_of(entries.begin(), entries.end(), [](const auto& e) { return !e.has_key(); });
}

void KeyExchange::on_stated(Member& from, const std::optional<Endpoint>& endpoint) {
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  const Contact& said = s_.contacts[from];
  if (newest == nullptr || said.stated.epoch < newest->epoch()) return;
  if (said.stated.epoch == newest->epoch() && said.stated.commitment == commitment_prefix(newest->commitment())) return;
  const Keyring::Entry* stated = s_.ring.find(said.stated.epoch, said.stated.commitment);
  if (stated == nullptr) return want_announcements(from, endpoint);
  if (!stated->has_key() && s_.now >= ask_at_) ask(from, endpoint, *stated);
}

void KeyExchange::ask(Member& whom, const std::optional<Endpoint>& endpoint, const Keyring::Entry& wanted) {
  if (!sender_.pacer().allows(whom, MessageKind::epoch_key_request)) return;  // it must not count as unanswered
  if (wanted.is_post_quantum() && pause_ > kVainRequestsMax * kAskAgain)
    sync_over_tls(choose_key_partner(whom, wanted));
  ask_at_ = s_.now + pause_;
  pause_ = std::min(pause_ + kAskAgain, kAskAgainMost);
  Message& question = sender_.blank(MessageKind::epoch_key_request);
  question.epoch = wanted.epoch();
  if (sender_.send(whom, question, Sender::bare(endpoint))) ++s_.counters.keys_requested;
}

// From the number on that this node speaks under: what they hold may hang on another of that number.
void KeyExchange::want_announcements(Member& from, const std::optional<Endpoint>& endpoint) {
  if (s_.now < want_at_) return;
  want_at_ = s_.now + kWantAgain;
  if (++vain_wants_ > kVainWants) {
    vain_wants_ = 0;
    s_.effects.post(SyncWished{from.id(), true});
  }
  Message& question = sender_.blank(MessageKind::want);
  question.wants.push_back({RumorKind::announcement, {}, s_.ring.newest_with_key()->epoch().value});
  sender_.send(from, question, Sender::bare(endpoint));
}

// Whatever is news may be had at once; what nobody would give keeps nobody from asking for it.
void KeyExchange::on_ring() {
  pause_ = look_pause_ = kAskAgain;
  vain_wants_ = key_syncs_ = 0;
  ask_at_ = s_.now;
  look_at_ = s_.now + look_pause_;
}

bool KeyExchange::ask_a_holder(const Keyring::Entry& entry) {
  Member* const holder = s_.sampler.draw_one(s_.table.all(), [&](const Member& m) {
    return is_peer(s_, m) && may_hold(s_.contacts[m], entry);
  });
  if (holder == nullptr) return false;
  ask(*holder, std::nullopt, entry);
  return true;
}

void KeyExchange::on_timer() {
  if (!lacks_keys() || s_.now < look_at_) return;
  const bool is_first = look_pause_ == kAskAgain;
  look_at_ = s_.now + look_pause_;
  look_pause_ = std::min(look_pause_ + kAskAgain, kAskAgainMost);
  const auto& entries = s_.ring.entries();
  for (auto it = entries.rbegin(); it != entries.rend(); ++it) {  // the newest that somebody has
    if (!it->has_key() && ask_a_holder(*it)) return;
  }
  // Announcements travel ahead of their keys: while nobody states the epoch, its keymaster is asked, once.
  if (!is_first) return;
  for (const Keyring::Entry& entry : entries) {
    Member* const signer = entry.has_key() ? nullptr : signer_of(entry);
    if (signer != nullptr) ask(*signer, std::nullopt, entry);
  }
}

std::optional<Instant> KeyExchange::next_deadline() const {
  if (!lacks_keys()) return std::nullopt;
  return look_at_;
}

bool KeyExchange::on_key(Epoch epoch, Bytes key) {
  EpochKey given;
  given.key = Secret<32>::copy_of(key.first<32>());
  if (!s_.ring.set_key(epoch, std::move(given))) return false;
  ++s_.counters.keys_taken;
  tell_signer(epoch);
  return true;
}

Member* KeyExchange::signer_of(const Keyring::Entry& entry) const {
  const auto& all = s_.table.all();
  const auto found = std::find_if(all.begin(), all.end(), [&](const Member* m) {
    return m->id() == entry.announcement.announcement.signer && is_peer(s_, *m);
  });
  return found == all.end() ? nullptr : *found;
}

void KeyExchange::tell_signer(Epoch epoch) {
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr || newest->epoch() != epoch) return;
  Member* const signer = signer_of(*newest);
  if (signer == nullptr) return;
  sender_.send(*signer, sender_.blank(MessageKind::want), Sender::bare());
}

// --- granting ------------------------------------------------------------------------------------------------------

bool KeyExchange::on_request(Member& from, const Endpoint& endpoint, Epoch epoch) {
  const Contact& asker = s_.contacts[from];
  bool given = false;
  if (is_entitled_to_keys(s_, from)) {
    for (const Keyring::Entry& entry : s_.ring.entries()) {
      if (!holds_revocations(s_.verdicts, entry.announcement.announcement)) break;  // nor what is chained to it
      const bool has_it =
          asker.stated.epoch == epoch && asker.stated.commitment == commitment_prefix(entry.commitment());
      if (entry.epoch() != epoch || !entry.has_key() || has_it) continue;
      if (!given && !s_.quotas.take(s_.now, from, Channel::keys)) break;  // the asker may not know of a fork
      given = give(from, endpoint, entry) || given;
    }
  }
  if (!given) ++s_.counters.keys_refused;
  return given;
}

bool KeyExchange::give(Member& to, const Endpoint& endpoint, const Keyring::Entry& entry) {
  Sender::Options options = Sender::bare(endpoint);
  if (entry.is_post_quantum()) {
    options.under = shared_post_quantum_epoch(to);
    if (!options.under) return sync_over_tls(to), true;
  }
  Message& answer = sender_.blank(MessageKind::epoch_key);
  answer.epoch = entry.epoch();
  answer.epoch_key = entry.key.key.bytes();
  if (!sender_.send(to, answer, options)) return false;
  ++s_.counters.keys_given;
  return true;
}

// --- post-quantum keys ---------------------------------------------------------------------------------------------

std::optional<EntryName> KeyExchange::shared_post_quantum_epoch(const Member& peer) const {
  const Contact& contact = s_.contacts[peer];
  for (const EntryName& name : {contact.last_frame, contact.stated}) {
    const Keyring::Entry* const entry = s_.ring.find_readable(name);
    if (entry != nullptr && entry->is_post_quantum()) return name;
  }
  return std::nullopt;
}

// A member behind a firewall counts as open at first, so a dial to `asked` may fail. If nobody can dial this node, its
// earlier syncs show whom it can dial. Those members get only every second turn, because they may all be liars.
const Member& KeyExchange::choose_key_partner(const Member& asked, const Keyring::Entry& wanted) {
  if (key_syncs_++ % 2 != 0) return asked;
  const Member* const known = s_.sampler.draw_one(s_.table.all(), [&](const Member& m) {
    return std::ranges::count(s_.synced_with, m.id()) != 0 && is_peer(s_, m) && !has_relays(m) &&
           may_hold(s_.contacts[m], wanted);
  });
  return known != nullptr ? *known : asked;
}

// A sync in a tunnel would not carry the key.
void KeyExchange::sync_over_tls(const Member& peer) {
  const auto address = dial_address_of(s_, peer);
  if (!address || is_stream(*address) || s_.now < sync_at_) return;
  sync_at_ = s_.now + kKeySyncPause;
  s_.effects.post(SyncWished{peer.id()});
}

}  // namespace quorumor
