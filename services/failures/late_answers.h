// Tells the operator that round trips exceed `probe_timeout`, or that a queue on this node's link delays its probes. No
// mechanism repairs that, so `quorumor status` and `quorumor check` name the settings to change. Slow members and liars
// can cause the report too, so it is a warning and changes no decision.
#pragma once

#include "membership/parts/service.h"

#include <optional>
#include <string>

namespace quorumor {

class LateAnswers final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit LateAnswers(const ServiceHost& host) : s_(host) {}

  std::optional<std::string> warning() const;

 private:
  Needs<ReadsConfig, ReadsServices> s_;
};

}  // namespace quorumor
