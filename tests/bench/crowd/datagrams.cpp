#include "bench/crowd/datagrams.h"

#include "services/failures/failure_digest.h"
#include "wire/path_message.h"

#include <algorithm>
#include <utility>

namespace quorumor::crowd {
namespace {

Message message_of(MessageKind kind, Sequence sequence = {}) {
  Message message;
  message.kind = kind;
  message.sequence = sequence;
  return message;
}

// Adds all of the rumors, or none if they do not fit.
bool add_rumors(Message& message, std::span<const Rumor> rumors) {
  std::size_t size = kRumorListOverhead + message_size(message_of(message.kind));
  for (const Rumor& rumor : message.rumors) size += rumor_size(rumor);
  for (const Rumor& rumor : rumors) size += rumor_size(rumor);
  if (size > limits::kPlain || message.rumors.size() + rumors.size() > limits::kRumors) return false;
  message.rumors.insert(message.rumors.end(), rumors.begin(), rumors.end());
  return true;
}

}  // namespace

PairKeys Datagrams::keys_of(Player& player, const Keyring::Entry& entry) const {
  const SessionPublicKey theirs = crowd_.agent->core->whole().session_key;
  if (!player.shared) player.shared = player.session.shared_with(theirs);
  QUORUMOR_ASSERT(player.shared.has_value());
  return derive_pair_keys(*player.shared, entry.secrets, crowd_.cluster, player.member->id(),
                          player.session.public_key(), crowd_.agent->id(), theirs);
}

// Empty if the datagram does not open. Skips an introduction, because the agent's claim came with its join.
Bytes Datagrams::open(Player& player, Bytes datagram, MutableBytes out) const {
  const auto head = parse_head(datagram);
  const Keyring::Entry* const entry = head ? crowd_.ring.find_tag(head.value().tag) : nullptr;
  if (entry == nullptr) return {};
  if (head.value().type == kLongType) {
    const auto frame = split_long(datagram, entry->secrets);
    if (!frame) return {};
    datagram = datagram.subspan(frame.value().size());
    if (const auto next = parse_head(datagram); !next || next.value().type != kShortType) return {};
  }
  const NodeId id = player.member->id();
  const MutableBytes plain = out.first(datagram.size() - limits::kShortOverhead);
  const bool opens = open_short(plain, datagram, unmask_short(datagram, id, entry->secrets), id,
                                entry->announcement.announcement.parameters.suite, keys_of(player, *entry).receive());
  return opens ? plain : Bytes{};
}

Bytes Datagrams::seal(Player& player, Bytes plain, MutableBytes out) {
  const Keyring::Entry& entry = *crowd_.ring.newest_with_key();
  return seal_short(out, plain, {id_prefix(player.member->id()), ++counter_}, crowd_.agent->id(),
                    entry.announcement.announcement.parameters.suite, entry.secrets, keys_of(player, entry).send());
}

Bytes Datagrams::seal(Player& player, Message& message, MutableBytes out) {
  const EntryName newest = crowd_.ring.newest_with_key()->name();
  const Coordinate& at = crowd_.agent->core->core.at;
  message.newest_epoch = newest.epoch;
  message.newest_commitment = newest.commitment;
  message.digest = crowd_.table.pair_digest(player.member->id(), crowd_.agent->id());
  message.belief = {at.generation, at.incarnation, MemberState::alive};
  alignas(8) Buffer buffer;
  const Bytes plain = encode_message(message, buffer);
  QUORUMOR_ASSERT(!plain.empty());
  return seal(player, plain, out);
}

void Datagrams::send(Player& player, Message message) {
  Buffer buffer;
  if (agent_at_ && !player.is_silent) send_(player.address, *agent_at_, seal(player, message, buffer));
}

void Datagrams::on_datagram(Instant now, const Endpoint& from, const Endpoint& to, Bytes datagram) {
  Player* const player = crowd_.at(to);
  if (player == nullptr || player->is_silent || crowd_.agent == nullptr || !crowd_.agent->core) return;
  alignas(8) Buffer buffer;
  const Bytes plain = open(*player, datagram, buffer);
  if (plain.empty()) return;
  agent_at_ = from;
  Message message;
  if (path::is_message(plain)) {
    on_challenge(*player, plain);
  } else if (decode_message(plain, message)) {
    on_message(now, *player, message);
  }
}

void Datagrams::on_challenge(Player& player, Bytes plain) {
  const auto message = path::decode(plain);
  const auto* const challenge = message ? std::get_if<path::Challenge>(&message.value()) : nullptr;
  if (challenge == nullptr || !agent_at_) return;
  Buffer response, sealed;
  const Bytes encoded = path::encode(path::Response{challenge->token, agent_at_, challenge->size}, response);
  send_(player.address, *agent_at_, seal(player, encoded, sealed));
}

void Datagrams::on_message(Instant now, Player& player, const Message& message) {
  for (const Rumor& rumor : message.rumors) crowd_.take(rumor);
  const auto note = decode_coordinate_note(message.notes.find(NoteTag::coordinate));
  if (note) position_ = note->own;
  switch (message.kind) {
    case MessageKind::ping:
      send(player, probe_message(MessageKind::ack, message.sequence, note && note->wanted));
      break;
    case MessageKind::relay: on_relay(now, player, message); break;
    case MessageKind::want: on_want(player, message); break;
    case MessageKind::epoch_key:
      if (crowd_.ring.set_key(message.epoch, {Secret<32>::copy_of(message.epoch_key.first<32>())})) {
        greet(MessageKind::want);
      }
      break;
    default: break;
  }
  if (crowd_.ring.newest()->has_key()) return;
  Message request = message_of(MessageKind::epoch_key_request);
  request.epoch = crowd_.ring.newest()->epoch();
  send(player, request);
}

void Datagrams::on_relay(Instant now, Player& relay, const Message& request) {
  Player* const target = crowd_.find(request.peer);
  if (target == nullptr || target->is_silent) {
    nacks_.push_back({now + config_.probe_timeout * 4 / 5, &relay, request.sequence});
    return;
  }
  Buffer buffer;
  Message ack = message_of(MessageKind::ack, request.sequence);
  Message relayed = message_of(MessageKind::relayed);
  relayed.peer = request.peer;
  relayed.sealed = seal(*target, ack, buffer);
  send(relay, relayed);
}

void Datagrams::on_want(Player& player, const Message& request) {
  Message answer = message_of(MessageKind::want);
  for (const WantItem& item : request.wants) {
    const Player* const about = crowd_.find(item.id);
    if (about == nullptr) continue;
    std::vector<Rumor> held;
    Crowd::add_claim(*about->member, held);
    for (const ByteVector& record : about->accusations) held.push_back({RumorKind::accusation, record, {}});
    crowd_.rng.shuffle(std::span(held));
    for (const Rumor& rumor : held) {
      if (rumor.kind == item.kind) add_rumors(answer, {&rumor, 1});
    }
  }
  if (!answer.rumors.empty()) send(player, answer);
}

Message Datagrams::probe_message(MessageKind kind, Sequence sequence, bool reports) const {
  Message message = message_of(kind, sequence);
  CoordinateNote note{position_};
  if (reports) note.report = {position_, 0};
  ByteArray<CoordinateNote::kBytesMax> buffer;
  message.notes.add(NoteTag::coordinate, encode_coordinate_note(note, buffer));
  if (kind == MessageKind::ack && crowd_.failed != 0) {
    message.notes.add(kFailuresNote, FailureDigest::note_of(crowd_.failed));
  }
  return message;
}

void Datagrams::introduce(Player& player) {
  if (!agent_at_) return;
  alignas(8) Buffer plain, out;
  Nonce192 nonce;
  crowd_.rng.fill(nonce);
  const Introduction introduction{false, player.member->credential->record, player.member->core->record};
  std::size_t size = seal_long(out, encode_introduction(introduction, plain), nonce, crowd_.agent->id(),
                               crowd_.ring.newest_with_key()->secrets)
                         .size();
  Message ping = message_of(MessageKind::ping, Sequence{++counter_});
  size += seal(player, ping, MutableBytes(out).subspan(size)).size();
  send_(player.address, *agent_at_, Bytes(out).first(size));
}

void Datagrams::greet(MessageKind kind) {
  greeting_ = kind;
  ungreeted_ = crowd_.players.size();
}

void Datagrams::gossip() {
  std::vector<News>& news = crowd_.news;
  Message message = message_of(MessageKind::want);
  std::size_t taken = 0;
  for (; taken < news.size(); ++taken) {
    std::swap(news[taken], news[taken + crowd_.rng.below(news.size() - taken)]);
    if (!add_rumors(message, news[taken].rumors)) break;
  }
  if (taken > 0) send(crowd_.draw(), message);
  while (taken-- > 0) {
    if (--news[taken].copies > 0) continue;
    std::swap(news[taken], news.back());
    news.pop_back();
  }
}

void Datagrams::on_tick(Instant now) {
  if (!agent_at_) return;
  for (; !nacks_.empty() && nacks_.front().at <= now; nacks_.pop_front()) {
    send(*nacks_.front().relay, message_of(MessageKind::nack, nacks_.front().sequence));
  }
  for (std::size_t i = 0; i < kGreetingsPerTick && ungreeted_ > 0; ++i) {
    send(crowd_.players[--ungreeted_], message_of(greeting_, Sequence{++counter_}));
  }
  if (now >= ping_at_) {
    ping_at_ = std::max(ping_at_ + config_.probe_interval, now);
    send(crowd_.draw(), probe_message(MessageKind::ping, Sequence{++counter_}));
  }
  if (now < gossip_at_ || crowd_.news.empty()) return;
  for (unsigned i = 0; i < config_.gossip_fanout; ++i) gossip();
  const bool is_backlog = crowd_.news.size() > std::size_t{3} * config_.gossip_fanout;  // three claims fill a datagram
  gossip_at_ = is_backlog ? now : now + config_.gossip_interval;
}

}  // namespace quorumor::crowd
