// Adversaries: members that lie, and outsiders. A behaviour uses only what its kind of adversary really has: a liar has
// its own credential, identity key and epoch keys, and knows its colluders; a thief has one epoch key; an outsider has
// addresses, or what it captured on its path. Every message is really sealed and signed with those keys; no adversary
// signs for others. Only relay-cheater knows more than a real liar (relays.cpp).
//
// Behaviours act through World::act and CoreAccess (a liar may change its own process), through World's network (what
// an attacker on the path may do), and by injected datagrams and streams. Deterministic: draws come from the context's
// generator. Not thread-safe.
#pragma once

#include "crypto/primitives/drbg.h"
#include "sim/cast/cast.h"
#include "sim/scenario/scenario.h"
#include "sim/world/world.h"

#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace quorumor::sim {

struct AdversaryContext {
  World& world;
  const Cast& cast;
  Drbg rng;                             // of this adversary alone
  std::vector<World::Index> liars;      // this part's members; empty for outsiders
  std::vector<World::Index> targets;    // may be empty: the behaviour chooses
  std::vector<World::Index> colluders;  // all members that lie in this run, whatever they do
  std::vector<World::Index> twins{};    // with Behaviour::needs_twins: a second machine for each of `liars`
  // Tells the run that the adversary has cut or mended links of this member.
  std::function<void(World::Index)> note_cut = [](World::Index) {};
};

class Adversary {
 public:
  virtual ~Adversary() = default;
  virtual void start() = 0;                // from now on
  virtual void stop() = 0;                 // stops acting, and undoes what it changed in its own nodes
  virtual std::uint64_t acts() const = 0;  // how often it did something: an attack that does nothing proves nothing
  virtual std::uint64_t successes() const { return 0; }  // acts that gave it what the threat model denies it
  virtual std::uint64_t readings() const { return 0; }   // what it could read that the threat model grants it
  // The highest serial that the authority issued to this member for the attack; Serial{}: none.
  virtual Serial spare_serial(World::Index /*member*/) const { return {}; }
};

struct Behaviour {
  std::string_view name;     // as in scenarios
  std::string_view what;     // one sentence for people
  std::string_view against;  // what stops it
  bool insider = true;       // needs `who`
  bool needs_target = false;
  bool in_bounds = true;  // a run's promises hold against it today, with no more liars than the quorum tolerates
  // The parameters of AdversaryPart that it uses, in words; empty: none.
  std::string_view parameters;
  std::unique_ptr<Adversary> (*make)(const AdversaryPart& part, AdversaryContext context) = nullptr;
  bool drawn_apart = false;  // the swarm does not draw it among all behaviours
  bool needs_nat = false;    // it has an effect only where members are hidden
  bool needs_data = false;   // it has an effect only while members send application data
  bool needs_views = false;  // it has an effect only in a cluster with agreed views
  bool needs_twins = false;  // each liar gets a second machine with its identity
  bool cuts_links = false;   // although in bounds, it drops what honest members send to each other
};
std::span<const Behaviour> behaviours() noexcept;
const Behaviour* find_behaviour(std::string_view name) noexcept;

// Requires: find_behaviour(part.behaviour); liars given if and only if it is an insider.
std::unique_ptr<Adversary> make_adversary(const AdversaryPart& part, AdversaryContext context);

}  // namespace quorumor::sim
