#include "node/api/service_routes.h"

#include "node/core/explanation.h"
#include "node/core/services.h"

namespace quorumor::route {
namespace {

class RunningNode final : public RouteContext {
 public:
  explicit RunningNode(const Context& context) : c_(context) {}

  const Services& services() const override { return c_.core.services(); }
  const std::string& label() const override { return c_.runtime.label(); }
  WallTime wall_now() const override { return c_.runtime.wall_now(); }
  Fallible<Named> find_member(const std::string& member) const override {
    const auto found = explain(c_, member.empty() ? to_hex(c_.core.id()) : member);
    if (!found) return not_found(found.error().message);
    return Named{found.value().id, found.value().name};
  }
  Fallible<void> begin(AnyOperation operation, Sink sink) const override {
    return c_.runtime.begin(std::move(operation), std::move(sink));
  }
  void watch(const std::shared_ptr<LineQueue>& lines, Watcher watcher) const override {
    c_.admin.watch(lines, std::move(watcher));
  }

 private:
  const Context& c_;
};

AdminAnswer service_answer(const Fallible<RouteAnswer>& given, unsigned status) {
  if (!given) return to_answer(given.error());
  const RouteAnswer& answer = given.value();
  if (answer.raw) return raw_answer(answer.raw);
  return {.status = status, .body = answer.json, .queue = answer.lines};
}

AdminCommand command_of(const ServiceRoute& route) {
  const auto parse = [&route](const Input& in, const Payload& raw) -> Fallible<AdminCommand::Action> {
    const Payload bytes = raw || !route.takes_bytes ? raw : make_payload(std::string(in.body));
    BOOST_OUTCOME_TRY(ServiceRoute::Serve serve, route.parse({in.query, in.body, bytes}));
    return AdminCommand::Action([&info = route.info, serve = std::move(serve)](const Context& c) -> Reply {
      AdminAnswer out = when_answered(c, [&](const Later& answer) {
        serve(RunningNode(c),
              [&info, answer](const Fallible<RouteAnswer>& given) { answer(service_answer(given, info.status)); });
      });
      out.ends_by_itself = info.wait == OperationInfo::Wait::members;
      return out;
    });
  };
  return {route, parse};
}

}  // namespace

std::vector<AdminCommand> service_commands() {
  std::vector<AdminCommand> out;
  for (const ServiceInterface* offered : declared_interfaces()) {
    for (const ServiceRoute& route : offered->routes) out.push_back(command_of(route));
  }
  return out;
}

}  // namespace quorumor::route
