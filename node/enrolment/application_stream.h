// Carries one attempt of an Applicant over TLS, before this node has a core. It only dials, so it works behind NAT.
// An *application* is an invited node's request for a credential. enrolment.h decides when and where to send it.
#pragma once

#include "base/failure.h"
#include "node/io/dns/name_lookup.h"
#include "node/io/driver_counters.h"
#include "services/admission/applicant.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

class Streams;
struct StreamEvent;

class ApplicationStream {
 public:
  // Gets a failure if no TLS session came about; otherwise the applicant has the result.
  using Done = std::function<void(const Fallible<void>& sent)>;

  // Dials one address of `member`, drawn from those that its name has. Calls `done` once, from the loop, after some
  // seconds at most. `done` may destroy this object. Requires: the applicant outlives this object.
  ApplicationStream(boost::asio::io_context& loop, Applicant& applicant, const std::string& member,
                    std::vector<Endpoint> bound, Done done);
  ~ApplicationStream();  // cancels the attempt
  ApplicationStream(const ApplicationStream&) = delete;
  ApplicationStream& operator=(const ApplicationStream&) = delete;

 private:
  void on_resolved(const NameLookup::Answer& addresses);
  void on_event(const StreamEvent& event);
  void finish_within(Duration time);
  Fallible<void> result() const;

  boost::asio::io_context& loop_;
  Applicant& applicant_;
  std::vector<Endpoint> bound_;  // the dial leaves from one of these
  Done done_;
  boost::asio::steady_timer timer_;
  NameLookup lookup_;
  DriverCounters counters_;
  std::shared_ptr<Streams> streams_;
  Endpoint peer_;
  std::optional<Failure> failure_;  // before the dial
  bool is_connected_ = false;
  std::shared_ptr<char> alive_ = std::make_shared<char>();  // tells a queued timer handler that this object exists
};

}  // namespace quorumor
