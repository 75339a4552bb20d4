// Keeps the state of untrusted members from the handlers, unless a rule covers it (services/access/access.h). The core
// still reports such state, because commands and `quorumor events` show it.
//
// A handler sees a withheld key as absent. So it gets the value when the owner gains the right, and a deletion when the
// owner loses it. It gets no deletion of a value that it has never seen.
//
// The filter also holds the *restored* keys, which the handlers got before a restart. Such a key stays without a value
// until the core reports one, or has evidence of its deletion (services/state/state_mark.h).
//
// Memory: one entry for each key that the core holds and a handler wants. The values are shared with the core.
#pragma once

#include "agent/handlers/pending_file.h"
#include "services/access/access.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

class StateFilter {
 public:
  // Takes the change of one key, and returns the change that the handlers get.
  std::optional<Delivery> pass(const Access& access, const Delivery& change);
  // Takes the change of a key that no handler wants.
  void forget(const Delivery& change);

  enum class Changed : std::uint8_t { rights, rules };
  // Returns a change for each key that is no longer withheld, or is withheld from now on.
  std::vector<Delivery> review(const Access& access, Changed changed);

  void restore(std::map<PendingKeyId, PendingKey> keys) { restored_ = std::move(keys); }
  bool has_restored() const noexcept { return !restored_.empty(); }
  // The owner is no longer listed, so its restored keys are deleted.
  void on_forgotten(const NodeId& owner);
  // Returns a deletion for each restored key that is deleted or withheld.
  std::vector<Delivery> review_restored(const Services& services);

 private:
  struct Key {
    Payload value;
    bool is_shown = false;
  };
  struct Owner {
    std::string name;
    Principal rights;  // at the last review, or at its first key
    std::map<std::string, Key> keys;
  };

  void add_deletion(Delivery deletion, std::vector<Delivery>& out) const;

  std::map<NodeId, Owner> owners_;  // each has a key
  std::map<PendingKeyId, PendingKey> restored_;
};

}  // namespace quorumor
