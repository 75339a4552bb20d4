// The route of an operation (operation.h) whose fields are described. Its result becomes JSON, or the body if it is a
// Payload. These members of the operation are optional:
//
//   Fallible<void> validate();                               checks and corrects a request after it is parsed
//   Fallible<void> prepare(const RouteContext&) const;       runs before the operation, and may refuse it
//   Fallible<RouteAnswer> serve(const RouteContext&) const;  answers in place of `read`, `run` or `begin`
//   void serve(const RouteContext&, const Respond&) const;   the same for an answer that may come later
//
// The node's own operations (node/api/operations.h) get a subclass of RouteContext.
#pragma once

#include "services/operations/request_text.h"

namespace quorumor {

template <class Value>
Fallible<RouteAnswer> answer_of(const Value& result) {
  if constexpr (std::same_as<Value, RouteAnswer>) {
    return result;
  } else if constexpr (std::same_as<Value, NoResult>) {
    return RouteAnswer{.json = R"({"accepted":true})"};
  } else if constexpr (std::same_as<Value, Payload>) {
    return RouteAnswer{.raw = result};
  } else {
    return RouteAnswer{.json = api::json_text(result)};
  }
}

template <class Value>
Fallible<RouteAnswer> answer_of(const Fallible<Value>& result) {
  if (!result) return result.error();
  return answer_of(result.value());
}

inline Fallible<RouteAnswer> answer_of(const Fallible<void>& result) {
  if (!result) return result.error();
  return answer_of(NoResult{});
}

template <class Operation, class Context>
void serve_operation(const Operation& operation, const Context& context, const Respond& respond) {
  if constexpr (requires { operation.prepare(context); }) {
    if (const auto prepared = operation.prepare(context); !prepared) return respond(prepared.error());
  }
  if constexpr (requires { operation.serve(context); }) {
    respond(answer_of(operation.serve(context)));
  } else if constexpr (requires { operation.serve(context, respond); }) {
    operation.serve(context, respond);
  } else if constexpr (requires { operation.read(context.services()); }) {
    respond(answer_of(operation.read(context.services())));
  } else {
    const auto sink = [respond](const OperationNews& news) {
      respond(answer_of(news.as<typename Operation::Result>()));
    };
    if (const auto begun = context.begin(operation, sink); !begun) respond(begun.error());
  }
}

template <class Operation, class Context = RouteContext>
Fallible<ServiceRoute::Serve> parse_operation(const RequestText& text) {
  BOOST_OUTCOME_TRY(Operation operation, parse_valid<Operation>(text));
  return ServiceRoute::Serve([operation = std::move(operation)](const RouteContext& context, const Respond& respond) {
    serve_operation(operation, static_cast<const Context&>(context), respond);
  });
}

template <class Operation, class Context = RouteContext>
ServiceRoute route_of() {
  RequestShape shape = shape_of<Operation>();
  ServiceRoute out{Operation::kInfo, std::move(shape.fields), IsInQuery<Operation> || ReadsQuery<Operation>,
                   shape.has_payload, parse_operation<Operation, Context>};
  if constexpr (!Operation::kInfo.command.empty()) out.from_arguments = request_from_arguments<Operation>;
  return out;
}

}  // namespace quorumor
