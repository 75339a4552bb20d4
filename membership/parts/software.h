// What the driver tells the core about the program that runs it.
#pragma once

#include "wire/features.h"

#include <string>

namespace quorumor {

struct Software {
  std::string release;          // stated to other members, unless it is empty or not is_valid_release
  bool sends_reserved = false;  // adds reserved kinds to some messages; for the simulator
  bool has_hybrid_tls = false;  // the driver's TLS offers a post-quantum key exchange

  Features features() const noexcept { return process_features(has_hybrid_tls); }
};

}  // namespace quorumor
