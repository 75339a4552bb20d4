// Receives crash hints for `Crashes`. It is a service of its own because budgets are listed in the order of their
// services: released budgets keep their places, and the views need `Crashes` before them.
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
