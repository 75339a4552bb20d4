// What the driver tells the core about the program that runs it.
#pragma once

#include "wire/features.h"

#include <string>

namespace quorumor {

struct Software {
  std::string release;  // stated to other members, unless it is empty or not is_valid_release
  // The simulator sets this to add kinds without a meaning to some messages, which tests that peers skip unknown kinds.
  bool sends_reserved = false;
  bool has_hybrid_tls = false;  // the driver's TLS offers a post-quantum key exchange

  Features features() const noexcept { return process_features(has_hybrid_tls); }
};

}  // namespace quorumor
