// The smallest complete service: the command `greet MEMBER` sends one datagram, and the member counts it.
#pragma once

#include "membership/parts/service.h"
#include "membership/spread/sender.h"

namespace quorumor {

class Greeting final : public Service {
 public:
  static constexpr MessageRule kMessages[] = {{MessageKind{kFirstServiceKind}}};
  static constexpr ServiceCounter kCounters[] = {{"greetings", "Greetings received from other members."}};
  static constexpr ConfigKey kSettings[] = {{"greeting_pause", 1s, 0s, 1h, "The least time between two greetings."}};
  static constexpr ServiceCommand kCommands[] = {{"greet", "Send a greeting to the member with this name."}};
  static constexpr ServiceDeclaration kDeclaration{.name = "greeting",
                                                   .make = make_service<Greeting>,
                                                   .messages = kMessages,
                                                   .counters = kCounters,
                                                   .settings = kSettings,
                                                   .commands = kCommands};

  explicit Greeting(const ServiceHost& host) : s_(host), sender_(host.sender), received_(host.own_counters[0]) {}

  Fallible<std::string> on_command(std::size_t /*command*/, std::string_view name) override {
    if (s_.now < next_) return fail("the last greeting was too recent; try again later");
    for (Member* member : s_.table.all()) {
      if (member->credential->credential.name != name || member == s_.self) continue;
      if (!sender_.send(*member, sender_.blank(kMessages[0].kind), {})) return fail("that member cannot be greeted");
      next_ = s_.now + Duration(kSettings[0].read(s_.config));
      return "greeted " + std::string(name);
    }
    return misuse("no other member has that name");
  }

  MessageResult on_message(Member& /*sender*/, const Endpoint& /*from*/, const Message& /*message*/) override {
    ++received_;
    return MessageResult::taken;
  }

 private:
  Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable> s_;
  Sender& sender_;
  std::uint64_t& received_;
  Instant next_;
};

}  // namespace quorumor
