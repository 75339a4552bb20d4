// Network coordinates: estimates of the round trip between any two members.
#pragma once

#include "membership/parts/service.h"

namespace quorumor {

class Coordinates : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr ConfigKey kEnabled{"coordinates", 1, 0, 1, "Whether this node exchanges network coordinates."};

  std::optional<Duration> estimate(const Member&, const Member&) const noexcept { return std::nullopt; }
};

}  // namespace quorumor
