// The smallest complete service. The operation `greet MEMBER WORDS` sends one datagram and ends when the member has
// answered. That member counts the greeting, and its handlers get the notice `greeted`.
#pragma once

#include "membership/parts/names.h"
#include "membership/parts/service.h"
#include "membership/spread/sender.h"
#include "services/operations/route_of.h"

namespace quorumor {

struct Greet {
  QUORUMOR_FIELDS(Greet, (api::Text, member), (api::Text, words));
  QUORUMOR_JSON_OBJECT(Result, (api::Text, greeted), (api::Integer, round_trip_ms));
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/greet",
                                       .text = "Sends `words` to a `member`, and waits for its answer.",
                                       .command = "greet",
                                       .help = "Send a greeting to a member",
                                       .wait = OperationInfo::Wait::members};

  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

inline constexpr Event::Kind kGreetedNotice{200};

inline const ServiceInterface& greeting_interface() {
  static const ServiceInterface offered{.routes = {route_of<Greet>()},
                                        .notices = {{.kind = kGreetedNotice,
                                                     .name = "greeted",
                                                     .text = "A member has greeted this node.",
                                                     .level = LogLevel::info,
                                                     .sentence =
                                                         [](const Report& report) {
                                                           return member_text(report.delivery()) + " greets this node";
                                                         },
                                                     .fill_input = add_sender}}};
  return offered;
}

class Greeting final : public Service {
 public:
  static constexpr MessageKind kGreeting{kFirstServiceKind}, kAnswer{kLastServiceKind - 1};
  static constexpr MessageRule kMessages[] = {{kGreeting}, {kAnswer}};
  static constexpr ServiceCounter kCounters[] = {{"greetings", "Greetings received from other members."}};
  static constexpr ConfigKey kSettings[] = {{"greeting_timeout", 5s, 1ms, 1h, "How long a greeting waits."}};
  static constexpr ServiceDeclaration kDeclaration{.name = "greeting",
                                                   .make = make_service<Greeting>,
                                                   .messages = kMessages,
                                                   .counters = kCounters,
                                                   .settings = kSettings,
                                                   .interface = greeting_interface};

  explicit Greeting(const ServiceHost& host) : s_(host), sender_(host.sender), received_(host.own_counters[0]) {}

  Fallible<void> greet(const Greet& request, Ticket ticket) {
    const Member* const meant = find_by_name_or_id(s_, request.member);
    if (meant == nullptr || meant == s_.self) return misuse("no other member has that name");
    if (open_) return fail("the last greeting has no answer yet; try again later");
    if (!send(*s_.table.find(meant->id()), kGreeting, request.words)) return fail("that member cannot be greeted");
    open_ = Open{ticket, meant->id(), s_.now};
    return success();
  }

  MessageResult on_message(Member& sender, const Endpoint& /*from*/, const Message& message) override {
    if (message.kind == kGreeting) {
      ++received_;
      Delivery delivery;
      delivery.kind = kGreetedNotice;
      delivery.id = sender.id();
      delivery.name = reported_name(sender);
      delivery.payload = to_vector(message.payload.first(std::min(message.payload.size(), limits::kEventPayload)));
      s_.out.push(std::move(delivery));
      send(sender, kAnswer, {});
    } else if (open_ && open_->member == sender.id()) {
      const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(s_.now - open_->sent_at);
      s_.out.push(OperationNews{open_->ticket, Greet::Result{reported_name(sender), took.count()}});
      open_.reset();
    }
    return MessageResult::taken;
  }

  std::optional<Instant> next_deadline() const override {
    return open_ ? std::optional(open_->sent_at + Duration(kSettings[0].read(s_.config))) : std::nullopt;
  }

  void on_timer() override {
    if (!open_ || s_.now < next_deadline()) return;
    s_.out.push(OperationNews{.ticket = open_->ticket, .failure = fail("the member has not answered in time")});
    open_.reset();
  }

 private:
  struct Open {
    Ticket ticket;
    NodeId member;
    Instant sent_at;
  };

  bool send(Member& to, MessageKind kind, std::string_view words) {
    Message& message = sender_.blank(kind);
    message.payload = as_bytes(words);
    return sender_.send(to, message, {});  // false if, for example, it does not fit in a datagram
  }

  Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, UsesOutputs> s_;
  Sender& sender_;
  std::uint64_t& received_;
  std::optional<Open> open_;
};

inline Fallible<void> Greet::begin(const Services& services, Ticket ticket) const {
  return services.get<Greeting>().greet(*this, ticket);
}

}  // namespace quorumor
