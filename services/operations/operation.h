// An operation is what an application asks of a service. It is a struct in the service's folder: its members are the
// request, `Result` is the type of its result, and one of three functions carries it out.
//
//   Result read(const Services&) const;                   changes nothing (NodeCore::read); may return a Fallible
//   Fallible<Result> run(const Services&) const;          ends within the call (NodeCore::call)
//   Fallible<void> begin(const Services&, Ticket) const;  the service pushes OperationNews when it ends
//
// A *command* is a step that an operation or the runtime takes, and that tests may take alone. It has no result and no
// route. It may hold views, because it is never deferred, and its error may be any type with a to_failure
// (NodeCore::call, Driver::command):
//
//   std::optional<Error> apply(const Services&) const;    or void, if it cannot fail
//
// After an error nothing has changed. These members are optional:
//
//   static constexpr OperationInfo kInfo;                 needed for a route (route_of.h) and for a client's call
//   Fallible<void> check(const Services&) const;          the error that the call would return now
//
// These two are optional as well, and only a driver uses them:
//
//   Fallible<void> set_up(const Services&) const;         runs first, in a call of its own, so that its writes are done
//                                                         before the operation; its changes stay after an error
//   std::string if_dropped() const;                       begins the warning that is logged if a queued call fails,
//                                                         and no caller waits for its result
#pragma once

#include "base/failure.h"
#include "membership/parts/results/output.h"

#include <any>
#include <functional>
#include <optional>
#include <string>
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
  std::string_view form{};  // describes a valid body; replaces errors about its keys and types
  // The first words of the error message if a write that must precede sending (Persist::before_sending) fails in the
  // call. They say what has taken effect. If this is empty, such a failure is not an error.
  std::string_view without_disk{};
  // A driver reports success only when this file is on disk. If that write fails, `without_disk` begins the error.
  std::optional<Persist::What> awaited_file{};
  std::string_view if_closed = "this node has ended";  // the error if the node has closed before the call
  std::string_view if_ended = "this node has ended";   // the error if it closes during the operation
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

// Takes a command as a step of an operation.
template <IsCommand Command>
Fallible<NoResult> apply_command(const Command& command, const Services& services) {
  if (const auto error = command.apply(services)) return to_failure(*error);
  return NoResult{};
}

// An operation that changes something, with its type erased so that a driver can queue it.
class AnyOperation {
 public:
  template <class Operation>
  requires IsImmediate<Operation> || IsLate<Operation>
  explicit(false) AnyOperation(Operation operation)
      : operation_(std::move(operation)),
        info_(info_of<Operation>()),
        start_(start_as<Operation>),
        check_(check_as<Operation>),
        if_dropped_(if_dropped_as<Operation>) {
    if constexpr (requires { &Operation::set_up; }) set_up_ = set_up_as<Operation>;
  }

  const OperationInfo& info() const noexcept { return info_; }
  // The result, or an empty value if it comes later.
  Fallible<std::any> start(const Services& services, Ticket ticket) const {
    return start_(operation_, services, ticket);
  }
  Fallible<void> check(const Services& services) const { return check_(operation_, services); }
  bool has_set_up() const noexcept { return set_up_ != nullptr; }
  // Requires: has_set_up().
  Fallible<void> set_up(const Services& services) const { return set_up_(operation_, services); }
  std::string if_dropped() const { return if_dropped_(operation_); }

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
  template <class Operation>
  static Fallible<void> set_up_as(const std::any& held, const Services& services) {
    return std::any_cast<const Operation&>(held).set_up(services);
  }
  template <class Operation>
  static std::string if_dropped_as(const std::any& held) {
    const auto& operation = std::any_cast<const Operation&>(held);
    if constexpr (requires { operation.if_dropped(); }) return operation.if_dropped();
    return "a request from a callback has failed";
  }

  std::any operation_;
  OperationInfo info_;
  Fallible<std::any> (*start_)(const std::any&, const Services&, Ticket);
  Fallible<void> (*check_)(const std::any&, const Services&);
  std::string (*if_dropped_)(const std::any&);
  Fallible<void> (*set_up_)(const std::any&, const Services&) = nullptr;
};

}  // namespace quorumor
