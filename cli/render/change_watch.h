// Tells whether the agent's members may have changed, at a small fraction of the cost of reading them.
#pragma once

#include "base/time.h"
#include "cli/client/admin_client.h"

#include <optional>
#include <string>

namespace quorumor::render {

class ChangeWatch {
 public:
  // Changes count from now on. `addresses`: also those of the addresses at which members have answered.
  ChangeWatch(std::string directory, bool addresses);

  // Waits for `time`, or until the file descriptor `interrupt` is readable. False as soon as something may have
  // changed, and always if the agent is away or has too many followers.
  bool stays_unchanged(Duration time, int interrupt);

 private:
  struct Stream {
    AdminClient client;
    std::string digest;
  };
  std::optional<Stream> open() const;

  std::string directory_;
  bool addresses_;
  std::optional<Stream> stream_;
};

}  // namespace quorumor::render
