// Network coordinates: estimates of the round trip between any two members.
#pragma once

#include "membership/parts/service.h"

namespace quorumor {

class Coordinates : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
};

}  // namespace quorumor
