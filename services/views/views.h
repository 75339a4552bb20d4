// Agreed views: one sequence of member lists.
#pragma once

#include "membership/parts/service.h"

namespace quorumor {

class Views : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
};

// Holds the stored votes of this node.
class Votes : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
};

}  // namespace quorumor
