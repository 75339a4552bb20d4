#include "cli/lead/lease_holder.h"

#include "base/bytes.h"
#include "cli/client/asking.h"
#include "pki/files/system_rng.h"
#include "services/lease/operations.h"
#include "services/views/operations.h"

#include <algorithm>
#include <array>

namespace quorumor {
namespace {

constexpr std::chrono::seconds kLocalPatience{1};  // for calls that the agent answers by itself

template <class Operation>
Fallible<std::string> send_within(std::chrono::seconds patience, const std::string& dir, const Operation& operation) {
  const HttpRequest request = request_of(operation);
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(dir));
  client.set_patience(patience);
  return client.request(request);
}

template <class Operation>
Fallible<typename Operation::Result> call_within(std::chrono::seconds patience, const std::string& dir,
                                                 const Operation& operation) {
  BOOST_OUTCOME_TRY(const std::string answer, send_within(patience, dir, operation));
  return read_answer<typename Operation::Result>(answer);
}

template <class Operation>
Operation scoped(const LeaseTarget& target) {
  Operation out;
  if (!target.role.empty()) out.role = target.role;
  if (!target.zone.empty()) out.zone = target.zone;
  return out;
}

std::string random_holder_name() {
  std::array<std::byte, 16> drawn{};
  system_random(drawn);
  return to_hex(drawn);
}

}  // namespace

LeaseStep LeaseHolder::step(bool wants_grant) {
  const auto answer = call_within(kLocalPatience, target_.dir, scoped<GetLease>(target_));
  if (!answer) return {.reason = answer.error().message};
  const auto& lease = answer.value();
  if (!lease.leads) {
    if (name_.empty()) previous_leader_ = lease.leader;
    return {.is_deposed = true, .reason = lease.reason.value_or(lease.leader + " leads")};
  }
  if (!wants_grant) return {};
  const auto half = std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(lease.lease_ms) / 2);
  return ask(std::max(half, 2 * kLocalPatience));
}

// With a lease of 5 s: renewal after 1 s, SIGTERM after 3 s, SIGKILL after 4.5 s.
LeaseStep LeaseHolder::ask(std::chrono::seconds patience) {
  if (name_.empty()) name_ = random_holder_name();
  auto request = scoped<AskLease>(target_);
  request.holder = name_;
  const BootTime asked = boot_time();
  const auto answer = call_within(patience, target_.dir, request);
  if (!answer) return {.reason = answer.error().message};
  const auto& lease = answer.value();
  if (!lease.held)
    return {.reason = lease.reason.value_or("the voters did not grant it"),
            .is_handover = !lease.leads || lease.wait_ms > 0};
  const BootTime length = std::chrono::milliseconds(lease.lease_ms);
  const Deadlines deadlines{.terminate = asked + length * 3 / 5, .kill = asked + length * 9 / 10};
  const BootTime renewal = asked + length / 5;
  if (boot_time() >= deadlines.terminate) return {.reason = "the voters' answer came too late"};
  return {.grant = LeaseGrant{deadlines, renewal, lease.leader, lease.view, lease.token}};
}

void LeaseHolder::release() {
  if (name_.empty()) return;
  auto request = scoped<ReleaseLease>(target_);
  request.holder = std::exchange(name_, {});
  static_cast<void>(send_within(kLocalPatience, target_.dir, request));
}

std::string LeaseHolder::leader_id() const {
  const auto leader = call_within(kLocalPatience, target_.dir, scoped<GetLeader>(target_));
  return leader && leader.value().self ? leader.value().id : "";
}

}  // namespace quorumor
