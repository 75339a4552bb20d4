#include "node/embed/invited_start.h"

#include "base/duration_text.h"
#include "base/text.h"
#include "node/embed/cancel_scope.h"
#include "node/enrolment/enrolment.h"
#include "node/io/runtime/reservation.h"

#include <utility>

namespace quorumor {
namespace {

Fallible<void> obtain_credential(const EnrolmentOptions& invited, Duration timeout, RuntimeOptions& runtime) {
  boost::asio::io_context loop{1};
  bool is_over = false;
  Fallible<std::optional<Bundle>> result = std::optional<Bundle>();
  Enrolment::Hooks hooks;
  hooks.note = [](LogLevel /*level*/, const std::string& /*line*/) {};  // the timeout's error has the reason
  // An agent refuses an invitation to a cluster that it already runs as another pool. An embedded node has no others.
  hooks.is_other_pool = [](const ClusterId& /*cluster*/) { return false; };
  hooks.on_over = [&](const Fallible<std::optional<Bundle>>& ending) {
    is_over = true;
    result = ending;
    loop.stop();
  };
  BOOST_OUTCOME_TRY(const auto enrolment, Enrolment::make(loop, invited, runtime.join, std::move(hooks)));
  // An admission spends a use of the invitation. So the node first reserves its directory and ports, which can fail.
  BOOST_OUTCOME_TRY(Reservation reservation, Reservation::make(loop, runtime, enrolment->cluster(), enrolment->name()));
  BOOST_OUTCOME_TRY(const PublicKey identity, reservation.directory().public_key());
  enrolment->begin(identity, [&reservation] { return reservation.bound(); });

  const std::stop_token token = CancelScope::token();
  const std::stop_callback on_cancel(token, [&loop] { loop.stop(); });
  loop.run_for(timeout);
  if (!is_over && token.stop_requested()) throw Cancelled();
  if (!is_over)
    return fail(ErrorCode::timed_out, "not admitted within " + to_text(timeout) + ": " + one_line(enrolment->reason()));
  BOOST_OUTCOME_TRY(const std::optional<Bundle> bundle, std::move(result));
  if (bundle) {
    BOOST_OUTCOME_TRYV(reservation.directory().install_bundle(*bundle));
  }
  runtime.held = std::move(reservation).hand_over();  // frees the ports, and keeps the directory locked
  return success();
}

}  // namespace

Fallible<void> use_invitation(const NodeOptions& options, RuntimeOptions& runtime) {
  if (options.invitation_timeout < 1ms || options.invitation_timeout > 1h) {
    return misuse("NodeOptions::invitation_timeout is out of range; give 1ms to 1h");
  }
  const EnrolmentOptions invited{options.directory, options.invitation, options.name, options.bootstrap};
  if (needs_admission(invited)) {
    BOOST_OUTCOME_TRYV(obtain_credential(invited, options.invitation_timeout, runtime));
  }
  if (runtime.join.empty()) runtime.join = seeds_from_invitation(invited);
  return success();
}

}  // namespace quorumor
