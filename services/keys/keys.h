// Types for commands and queries about the cluster's keys (NodeCore::rotate, retire, keys): epochs by number, which
// members hold them, which lag. They never contain a key.
#pragma once

#include "crypto/keys/keyring.h"
#include "wire/message.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

// Why a rotation or retirement was not announced. Nothing has changed then.
enum class KeysError : std::uint8_t {
  no_ring,  // this node holds no key
  not_joined,
  not_keymaster,   // this node's credential lacks the role
  no_link,         // this node's credential has no chain of draws, or none for this hour
  ending,          // leaving, or silenced by a clone alarm
  bad_parameters,  // a parameter is out of range
  too_soon,        // within the cluster's minimum interval after the newest epoch was signed
  last_epoch,      // the epoch number cannot grow
  unknown_epoch,   // retire: not an epoch that this node holds
  newest_epoch,    // retire: no newer key is held
  is_retired,      // retire: its retirement was announced before
  refused,         // this node's ring has changed in the meantime and does not accept the announcement
  unknown_chain,   // adopt: no member has shown a chain of that name
  own_chain,       // adopt: this node already holds that chain
  being_written,   // an announcement of this node is still being written to disk
  below_minimum    // the options would put the epoch below this node's minimum protection
};
const char* to_string(KeysError error) noexcept;  // one phrase for a person
std::string chain_text(std::uint64_t name);       // a chain's name for operators: 16 hexadecimal digits

// The parameters that the next epoch changes; all others stay as in the newest epoch.
struct RotateOptions {
  std::optional<Suite> suite;
  std::optional<bool> defense;
  std::optional<bool> path_attacker;
  std::optional<std::uint32_t> beta_ppm;
  std::optional<std::uint8_t> epsilon_exponent;
  std::optional<std::uint32_t> min_interval_s;
};

struct EpochView {
  Epoch epoch;
  std::uint64_t commitment = 0;  // prefix; two commitments for one epoch number are a fork
  WallTime signed_at;
  NodeId signer{};
  ClusterParameters parameters;
  bool has_key = false;
  bool is_newest = false;   // this node states this epoch, and seals under it if the peer states it too
  bool is_retired = false;  // still used to answer members that send under it, until it is wiped
  std::size_t holders = 0;  // alive members, including this node, that state this epoch or a newer one
  std::size_t users = 0;    // other alive members whose last frame used this epoch
};

// Names of alive members that have not stated to this node that they hold an epoch's key. Until they do, the previous
// epoch is still needed.
struct Laggards {
  std::vector<std::string> lacking;  // have stated an older epoch
  std::vector<std::string> unheard;  // have stated no epoch yet, or a later one whose key this node lacks
  bool empty() const noexcept { return lacking.empty() && unheard.empty(); }
};

// A retirement that a keymaster has announced and that this node has not applied yet.
struct RetirementView {
  Epoch through;
  NodeId signer{};
  bool newer_key = false;  // condition 1: a newer key is held
  std::size_t acked = 0;   // condition 2: distinct alive members that acked this node's probes under a newer key
  std::size_t needed = 0;  // the number required: half of the alive members, at most 32
};

// A chain of epochs under the same authority that does not meet this node's own (services/keys/foreign_chains.h).
struct ForeignChainView {
  std::uint64_t name = 0;
  Epoch epoch;                   // the newest epoch of the chain
  std::vector<NodeId> shown_by;  // at most ForeignChains::kShownMax
};

struct KeysView {
  std::uint64_t chain = 0;                // the name of this node's own chain; 0: no key
  std::vector<ForeignChainView> foreign;  // at most ForeignChains::kChainsMax
  std::vector<EpochView> epochs;          // ascending; as many as a ring holds (keyring.h)
  Epoch retired_floor;                    // all epochs up to this one are retired; 0: none
  std::size_t alive = 0;                  // members held Alive, including this node
  bool keymaster = false;                 // this node may rotate
  std::optional<RetirementView> retirement;
  Duration rotation_allowed_in{};      // remaining wait of the cluster's minimum interval; never negative
  std::optional<Duration> rotates_in;  // automatic rotation by this node; never negative
};

}  // namespace quorumor
