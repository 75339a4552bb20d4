// The datagrams that the players exchange with the agent, under the `lan` preset.
//
//  * Players answer pings, path challenges and requests for records. They relay pings, or send a nack.
//  * One random player pings the agent in each period.
//  * The agent gets as much gossip as one member sends. Its senders are independent, so each datagram draws at random
//    from the rumors that still have copies.
//  * When the agent rotates the key, one player fetches it, and all tell the agent that they hold it.
//
// Not played: hints and relay requests to the agent, syncs that a player starts, and refutations.
#pragma once

#include "bench/crowd/crowd.h"
#include "membership/parts/settings/config.h"
#include "services/coordinates/coordinate_note.h"

#include <deque>
#include <functional>

namespace quorumor::crowd {

class Datagrams {
 public:
  using Send = std::function<void(const Endpoint& from, const Endpoint& to, Bytes datagram)>;
  static constexpr Duration kTick = 20ms;

  Datagrams(Crowd& crowd, Send send) : crowd_(crowd), send_(std::move(send)) {}

  void on_datagram(Instant now, const Endpoint& from, const Endpoint& to, Bytes datagram);
  void on_tick(Instant now);
  // A new member's first ping, with its introduction.
  void introduce(Player& player);
  // Each player sends one message of this kind, kGreetingsPerTick at a time.
  void greet(MessageKind kind);

 private:
  static constexpr std::size_t kGreetingsPerTick = 40;
  struct Nack {
    Instant at;
    Player* relay = nullptr;
    Sequence sequence;
  };
  using Buffer = ByteArray<limits::kDatagram>;

  PairKeys keys_of(Player& player, const Keyring::Entry& entry) const;
  Bytes open(Player& player, Bytes datagram, MutableBytes out) const;
  Bytes seal(Player& player, Bytes plain, MutableBytes out);
  Bytes seal(Player& player, Message& message, MutableBytes out);
  void send(Player& player, Message message);
  void on_message(Instant now, Player& player, const Message& message);
  void on_challenge(Player& player, Bytes plain);
  void on_relay(Instant now, Player& relay, const Message& request);
  void on_want(Player& player, const Message& request);
  Message probe_message(MessageKind kind, Sequence sequence, bool reports = false) const;
  void gossip();

  Crowd& crowd_;
  Send send_;
  Config config_ = Config::lan();
  std::optional<Endpoint> agent_at_;  // the source of its datagrams
  std::uint64_t counter_ = 0;         // of frames and pings
  PackedPosition position_;           // the agent's, which all players share
  Instant ping_at_, gossip_at_;
  std::deque<Nack> nacks_;
  MessageKind greeting_ = MessageKind::ping;
  std::size_t ungreeted_ = 0;  // the players below this index are still to send it
};

}  // namespace quorumor::crowd
