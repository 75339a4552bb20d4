// Reads and checks everything that a start needs before it binds any socket: the directory, its lock, identity,
// credential, ring and snapshot, the seeds, and whether this node may start a new cluster. Every error is one line that
// says what to do.
//
// Why --bootstrap is restricted: two clusters under one authority and label, each with its own epochs, cannot merge
// again. So a node whose directory shows that it has been in a cluster never starts another one.
#pragma once

#include "node/core/core.h"
#include "node/io/runtime/runtime.h"
#include "node/io/store/host_port.h"

#include <string_view>
#include <vector>

namespace quorumor {

struct Boot {
  StateDirectory directory;
  std::optional<FileLock> lock;  // empty after a dry run
  ValidatedConfig config;
  std::string label;
  CoreOptions core;                      // without `advertise`; `seeds` holds the numeric ones
  std::vector<HostPort> named_seeds;     // not resolved yet
  std::vector<std::string> introducers;  // the seeds that come from the bundle, as HOST:PORT
  bool bootstrap = false;                // start a new cluster; all checks have passed
  OwnTags tags;
  std::vector<std::string> notes;  // for the operator, if the start succeeds
};

// The last step persists a new generation.
Fallible<Boot> boot(const RuntimeOptions& options, WallTime wall);
// Its first step: opens and locks the directory, and unlocks it if it is sealed.
Fallible<HeldDirectory> hold_directory(const RuntimeOptions& options);
// Its other steps, without changing a file. Requires: the directory is unlocked if it is sealed.
Fallible<Boot> boot_dry_run(const StateDirectory& directory, const RuntimeOptions& options, WallTime wall);
// The same checks as far as they need no credential, for a node that will apply to `cluster` (reservation.h).
Fallible<HeldDirectory> boot_without_credential(const RuntimeOptions& options, const ClusterId& cluster,
                                                std::string_view name, WallTime wall);

// Each text is HOST:PORT. Numeric addresses are checked and added to `numeric`, names to `named`.
Fallible<void> sort_seeds(const std::vector<std::string>& texts, std::vector<Endpoint>& numeric,
                          std::vector<HostPort>& named);

// A bundle's introducers as HOST:PORT. A wrong address adds a line to `notes` and is left out: the node's operator
// cannot correct a signed address, so it must not keep the node from starting.
std::vector<std::string> usable_introducers(const Introducers& told, std::vector<std::string>& notes);

}  // namespace quorumor
