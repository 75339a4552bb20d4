// An operation is what an application asks of a service. It is a struct in the service's folder: its members are the
// request, `Result` is the type of its result, and one of three functions carries it out.
//
//   Result read(const Services&) const;                   changes nothing (NodeCore::read); may return a Fallible
//   Fallible<Result> run(const Services&) const;          ends within the call (NodeCore::call)
//   Fallible<void> begin(const Services&, Ticket) const;  the service pushes OperationNews when it ends
//
// An operation without a result that only this program calls is a *command*. It may hold views, because it is never
// deferred, and its error may be any type with a to_string (NodeCore::call, Driver::command):
//
//   std::optional<Error> apply(const Services&) const;    or void, if it cannot fail
//
// After an error nothing has changed. These members are optional:
//
//   static constexpr OperationInfo kInfo;                 needed for a route (route_of.h) and for a client's call
//   Fallible<void> check(const Services&) const;          the error that the call would return now
#pragma once

#include "base/failure.h"
#include "membership/parts/output.h"

#include <any>
#include <functional>
#include <string_view>

namespace quorumor {

class Services;

// The result of an operation that only succeeds or fails.
struct NoResult {};

struct OperationInfo {
  // What a client may have to wait for.
  enum class Wait : std::uint8_t {
    nothing,
    disk,
    members  // the operation has a timeout of its own; an agent limits how many such requests are open
  };

  std::string_view method{}, path{};
  bool has_query = false;      // a POST whose fields are in the URL (request_text.h)
  std::string_view text{};     // Markdown, for the reference
  std::string_view command{};  // a subcommand that takes the fields as arguments; empty: none
  std::string_view help{};     // of the subcommand
  unsigned status = 200;       // of a success
  unsigned failure_status = 409;
  unsigned not_found_status = 404;  // of a failure with the code `not_found`
  std::string_view content_type = "application/json";
  Wait wait = Wait::nothing;
  std::string_view form{};  // replaces the errors about a body's keys and types
  // Begins the error if a write with before_sending fails in the call, and says what holds then. Empty: no error.
  std::string_view without_disk{};
  std::string_view if_ended = "this node has ended";  // the error if the node closes first
};

template <class Operation>
constexpr OperationInfo info_of() noexcept {
  if constexpr (requires { Operation::kInfo; }) return Operation::kInfo;
  return {};
}

template <class Operation>
concept IsImmediate = requires(const Operation& operation, const Services& services) {
  operation.run(services);
};
template <class Operation>
concept IsLate = requires(const Operation& operation, const Services& services) {
  operation.begin(services, Ticket{});
};

template <class Operation>
concept IsCommand = requires(const Operation& operation, const Services& services) {
  operation.apply(services);
};

// An operation that changes something, without its type.
class AnyOperation {
 public:
  template <class Operation>
  requires IsImmediate<Operation> || IsLate<Operation>
  explicit(false) AnyOperation(Operation operation)
      : operation_(std::move(operation)),
        info_(info_of<Operation>()),
        start_(start_as<Operation>),
        check_(check_as<Operation>) {}

  const OperationInfo& info() const noexcept { return info_; }
  // The result, or an empty value if it comes later.
  Fallible<std::any> start(const Services& services, Ticket ticket) const {
    return start_(operation_, services, ticket);
  }
  Fallible<void> check(const Services& services) const { return check_(operation_, services); }

 private:
  template <class Operation>
  static Fallible<std::any> start_as(const std::any& held, const Services& services, [[maybe_unused]] Ticket ticket) {
    const auto& operation = std::any_cast<const Operation&>(held);
    if constexpr (IsImmediate<Operation>) {
      BOOST_OUTCOME_TRY(typename Operation::Result result, operation.run(services));
      return success(std::any(std::move(result)));
    } else {
      BOOST_OUTCOME_TRYV(operation.begin(services, ticket));
      return success(std::any());
    }
  }
  template <class Operation>
  static Fallible<void> check_as(const std::any& held, const Services& services) {
    const auto& operation = std::any_cast<const Operation&>(held);
    if constexpr (requires { operation.check(services); }) return operation.check(services);
    return success();
  }

  std::any operation_;
  OperationInfo info_;
  Fallible<std::any> (*start_)(const std::any&, const Services&, Ticket);
  Fallible<void> (*check_)(const std::any&, const Services&);
};

}  // namespace quorumor
