// The task (task.h) behind each waiting method of quorumor::Node, which documents its arguments and its result.
#pragma once

#include "node/embed/task.h"
#include "services/calls/operations.h"

namespace quorumor {

// These two end when the service has carried out the operation.
SharedTask<> operation_task(AnyOperation operation);
SharedTask<> disk_task(AnyOperation operation);  // also gives up on a stalled disk
// Runs `command` outside any sink.
SharedTask<> command_task(std::function<Fallible<void>(Driver&)> command);

SharedTask<CallInfo> call_task(CallMember call);
SharedTask<Answers> query_task(const std::string& name, const std::string& payload, const QueryOptions& options);
// `holder` and `asked_at` are taken when the program asks, so that a later release also covers this request.
SharedTask<LeaseInfo> lease_task(AmongOptions among, std::shared_ptr<HeldLeases::Holder> holder, Duration asked_at);
SharedTask<std::uint64_t> rotation_task(Duration limit);
SharedTask<> succession_task(const std::string& order);
SharedTask<> joined_task(Duration limit);
SharedTask<bool> leave_task(Duration limit);
SharedTask<> close_task();

CallInfo unanswered_call(CallInfo::Status status, const Error& reason);
void send_lease_release(Driver& driver, const AmongOptions& among, const std::string& holder);

}  // namespace quorumor
