// The members that quorumor-crowd plays for one real agent: their keys and signed records, the keyring, and the rumors
// that they are spreading. All of them share one member table, so they agree at once. They trust the agent, and verify
// nothing that it sends.
#pragma once

#include "crypto/keys/keyring.h"
#include "defense/quorum/quorum_policy.h"
#include "membership/table/member_table.h"
#include "pki/files/system_rng.h"

#include <deque>
#include <optional>
#include <unordered_map>
#include <vector>

namespace quorumor::crowd {

struct Player {
  SigningKey identity;
  SessionKey session;
  Member* member = nullptr;
  Endpoint address;
  bool is_silent = false;              // it has left or vanished
  std::optional<Secret<32>> shared{};  // with the agent's session key
  std::vector<ByteVector> accusations{};
};

// Records that travel together, and how many more copies of them the agent gets.
struct News {
  std::vector<Rumor> rumors;
  unsigned copies = 0;
};

class Crowd {
 public:
  // Creates a cluster of `size` players. The first one is a keymaster, and neither leaves nor vanishes.
  Crowd(SigningKey authority, const ClusterId& cluster, std::uint16_t port, std::size_t size, WallTime now);

  // Empty if the table is full.
  Player* join(WallTime now);
  void leave();
  // Silences `count` random players. `accuse` then signs their accusations.
  void vanish(std::size_t count);
  // The observers of the next vanished player accuse it. False if none is left.
  bool accuse();
  void declare_deaths();
  // Holds the agent's credential, core or announcement.
  void take(const Rumor& rumor);
  // Checks each player's credential and core, as a joining node must. False if a signature is wrong.
  bool verify_all() const;

  Player* at(const Endpoint& address) noexcept;
  Player* find(const NodeId& id) noexcept;
  Player& draw();  // one that is not silent
  // Appends the member's credential, core and body.
  static void add_claim(const Member& member, std::vector<Rumor>& out);

  const ClusterId cluster;
  SystemRng rng;
  MemberTable table;
  Keyring ring{cluster};
  std::deque<Player> players;
  std::vector<Player*> vanished;
  std::uint64_t failed = 0;  // the sum of the id prefixes of those that the players have declared dead
  std::vector<News> news;
  Member* agent = nullptr;  // once it has sent its credential

 private:
  Player& add(WallTime began, bool is_keymaster);
  void sign_core(Player& player, const Core& core);
  void spread(std::vector<Rumor> rumors);
  Player& draw_mortal();

  SigningKey authority_;
  std::uint16_t port_;
  std::unordered_map<NodeId, Player*> by_id_;
  std::optional<QuorumPolicy> policy_;  // as of the last `vanish`
  std::size_t accused_ = 0;             // of `vanished`
};

}  // namespace quorumor::crowd
