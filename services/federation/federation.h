// Events and queries that gateways forward between pools.
#pragma once

#include "membership/parts/service.h"

namespace quorumor {

class Federation : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
};

}  // namespace quorumor
