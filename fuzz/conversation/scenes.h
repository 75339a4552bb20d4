// The scripted runs in which the liar takes part. Together they make it send every kind of message that the services
// declare, in each role that a member can have. A scene is short, because each input plays it from the start.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace quorumor::fuzz {

class Conversation;

struct Scene {
  std::string_view name;
  void (*play)(Conversation&) = nullptr;
  std::size_t members = 4;
  std::size_t leader = 1;      // of the first view
  bool liar_proposes = false;  // in the first round after the first view
  bool has_root = true;        // the authority has named one already
  bool has_gateways = false;   // the foreign pool runs, and the liar is one of its two gateways
  bool changes_term = false;   // adds the checkers of successions
};

// Inputs name a scene by its position, so add new ones at the end.
std::span<const Scene> scenes();

}  // namespace quorumor::fuzz
