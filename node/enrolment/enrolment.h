// Gets a credential for an agent or an embedded node that starts with only an invitation
// (docs/protocol/identity.md). The node applies to members until it is admitted or is refused for good. This runs on
// the caller's loop and never blocks it. application_stream.h carries one attempt.
//
// It applies to the invitation's introducers and to the `join` addresses in turn, one at a time. It reads the
// invitation's file again before each attempt and before it gives up, so a new invitation needs no restart.
//
// An `InvitationToken` is the decoded invitation: its key, one grant for each keymaster, and its introducers
// (`told()`). An `Applicant` builds the applications and reads the answers, without I/O. It is *over* once the node is
// admitted, or every grant is used up or closed.
#pragma once

#include "base/backoff.h"
#include "base/endpoint.h"
#include "base/failure.h"
#include "node/api/json/objects.h"
#include "node/api/log_ring.h"
#include "services/admission/applicant.h"
#include "services/admission/token/invitation_token.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

// The failure of a start with an expired invitation begins with this.
inline constexpr const char* kInvitationExpired = "the invitation expired at ";

class ApplicationStream;

struct EnrolmentOptions {
  std::string directory{};
  std::string invitation{};  // a file, or a stream such as "-"; empty: none
  std::string name{};        // empty: the host name
  bool bootstrap = false;    // refused, because an invitation is for a running cluster
};

// This machine's host name as a member's name. It may be invalid.
std::string own_host_name();
// True if there is an invitation, and the directory has no credential.
bool needs_admission(const EnrolmentOptions& options);
// The invitation's introducers, if its file is still there and the node's bundle has none, as after a renewal.
std::vector<std::string> seeds_from_invitation(const EnrolmentOptions& options);

class Enrolment {
 public:
  // All are called from the loop.
  struct Hooks {
    std::function<void(LogLevel level, const std::string& line)> note;  // logs; also called when `reason` changes
    // True if another pool of this agent is in that cluster. A new invitation for it is then ignored.
    std::function<bool(const ClusterId& cluster)> is_other_pool;
    // Called once, and may destroy the enrolment. No bundle: an operator has installed a credential meanwhile.
    std::function<void(const Fallible<std::optional<Bundle>>& result)> on_over;
  };

  // Reads the invitation, and checks the name and the expiry. Requires: `join` outlives the result; it may change.
  static Fallible<std::unique_ptr<Enrolment>> make(boost::asio::io_context& loop, EnrolmentOptions options,
                                                   const std::vector<std::string>& join, Hooks hooks);
  ~Enrolment();
  Enrolment(const Enrolment&) = delete;
  Enrolment& operator=(const Enrolment&) = delete;

  // Sends nothing before the loop runs. Each attempt leaves from one of the addresses that `bound` returns then.
  void begin(const PublicKey& identity, std::function<std::vector<Endpoint>()> bound);

  ClusterId cluster() const noexcept { return token_.cluster(); }
  const std::string& label() const noexcept { return token_.label; }
  const std::string& name() const noexcept { return name_; }
  std::string invitation() const;  // its id, as the authority lists it
  WallTime expires() const;
  const std::vector<api::Seed>& addresses() const noexcept { return addresses_; }
  std::string reason() const;  // why the node is not admitted yet; requires: `begin` was called

 private:
  Enrolment(boost::asio::io_context& loop, EnrolmentOptions options, const std::vector<std::string>& join, Hooks hooks,
            InvitationToken token, std::string name);
  void reread_invitation();
  void add_new_addresses();
  std::optional<Failure> final_refusal() const;
  void attempt_after(Duration pause);
  void attempt();
  void on_attempted(const std::string& address, const Fallible<void>& sent);
  void retry_after_backoff(bool was_answered);
  void finish(const Fallible<std::optional<Bundle>>& result);

  boost::asio::io_context& loop_;
  EnrolmentOptions options_;
  const std::vector<std::string>& join_;
  Hooks hooks_;
  InvitationToken token_;
  std::string name_;
  PublicKey identity_{};
  std::function<std::vector<Endpoint>()> bound_;
  std::optional<Applicant> applicant_;
  std::unique_ptr<ApplicationStream> stream_;  // null between attempts
  std::vector<api::Seed> addresses_;           // at most kIntroducersMax + kSeedsMax
  std::string refusal_;                        // the last refusal of a member, until it stops answering
  std::string refused_by_;
  std::string file_problem_;      // why the file's present content is not used
  std::size_t next_address_ = 0;  // modulo the number of addresses
  Backoff backoff_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();  // tells a queued timer handler that this object exists
};

}  // namespace quorumor
