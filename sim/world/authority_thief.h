// A thief of the authority's key (docs/protocol/authority.md, "What a thief can still do").
//
// It has the key of the term in which it is made, and the machines that it admits with that key. These run honest
// cores, so they join, hold the cluster keys, and keep dialing after an order of the root. The thief sends its records
// to members in frames of its first machine.
//
// The world must not run after the thief is destroyed.
#pragma once

#include "sim/world/world.h"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumor::sim {

enum class Misdeed : std::uint8_t {
  revoke,            // through the highest serial
  stop,              // by an order for an unknown feature
  raise_serial,      // a renewal with the highest serial
  replace_key,       // the same, with the thief's key
  rename,            // a renewal with the next serial, and the name of another member
  force_leave,       // through the highest generation
  raise_generation,  // a forced leave through the last generation that a member outlives
};

class AuthorityThief {
 public:
  using Index = World::Index;

  explicit AuthorityThief(World& world);
  AuthorityThief(const AuthorityThief&) = delete;
  AuthorityThief& operator=(const AuthorityThief&) = delete;

  // Adds a machine, which the caller starts. The first one is a keymaster. Requires: no later term has begun.
  Index admit(std::vector<Index> seeds, const Config& config = {});
  const std::vector<Index>& machines() const noexcept { return machines_; }
  bool has_joined() const;

  // These four require that the thief's machines run.
  bool rotate();  // false if the minimum interval forbids it
  // Begins the highest era that its keymaster accepts, with a view of its own machines. Returns that era, or 0.
  std::uint32_t begin_highest_era();
  void endorse_own_key();
  void harm(Index victim, Misdeed misdeed);

  std::string name_after(Index victim, Misdeed misdeed) const;

  // For a minute, once a second: replays a frame and the endorsement to a member of a later term, and asks it for the
  // order's list under a listed id.
  void press();

  std::uint64_t acts() const noexcept { return acts_; }
  std::uint64_t lists_denied() const noexcept { return lists_denied_; }
  std::uint64_t lists_obtained() const noexcept { return lists_obtained_; }

 private:
  ByteVector sign(SignDomain domain, const ByteVector& content) const;
  ByteVector renewal(Index victim, Misdeed misdeed) const;
  void send(std::span<const Index> readers, RumorKind kind, const ByteVector& record);
  void send_to_all(RumorKind kind, const ByteVector& record);
  void press_round(unsigned rounds_left);
  void ask_for_list(Index member);
  ByteVector request_for_list(Index member, const ByteArray<32>& exporter) const;

  World& world_;
  const std::uint32_t term_;
  const SigningKey& authority_;
  const SigningKey own_key_;
  const ByteVector endorsement_;  // of its own key
  std::vector<Index> machines_;
  std::map<Index, ByteVector> last_frames_;  // of its first machine, by receiver
  std::uint64_t acts_ = 0, lists_denied_ = 0, lists_obtained_ = 0;
};

// What the thieves with these machines have at a running member, as the end of a sentence about that member. Empty if
// they have nothing.
std::optional<std::string> find_thief_gain(const World& world, std::span<const World::Index> machines,
                                           World::Index member);

}  // namespace quorumor::sim
