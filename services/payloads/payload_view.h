#pragma once

#include "wire/manifest.h"

#include <string>

namespace quorumor {

// A large payload that this node holds or fetches.
struct PayloadView {
  Manifest manifest{};
  std::string member{};      // the name of the member whose share it uses
  bool is_own = false;       // this node has sent it
  std::size_t held = 0;      // bytes that this node has verified
  std::size_t uploaded = 0;  // bytes that at least one other member has got, as far as this node knows
};

}  // namespace quorumor
