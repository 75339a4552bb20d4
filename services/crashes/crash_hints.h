// Receives crash hints, and passes them to `Crashes` (crashes.h).
//
// It is a separate service because of the order in node/core/service_list.cpp. `Crashes` must come before the views,
// which use it. But budgets are listed in the order of their services, and the budget for hints must come after those
// of earlier releases, so that these keep their positions.
#pragma once

#include "services/crashes/crashes.h"

namespace quorumor {

class CrashHints final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit CrashHints(const ServiceHost& host) : crashes_(host.services.get<Crashes>()) {}

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override {
    return crashes_.on_message(sender, from, message);
  }

 private:
  Crashes& crashes_;
};

}  // namespace quorumor
