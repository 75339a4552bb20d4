// Runs the health checks of an agent, each by its own timer and one run at a time. Everything here happens on the
// loop's thread, including the timeouts, so a hung program cannot keep its check passing.
#pragma once

#include "agent/health/health_check.h"

#include <boost/asio/io_context.hpp>

#include <functional>
#include <memory>

namespace quorumor {

struct CheckStatus {
  std::string name;
  bool is_passing = false;
  std::string reason{};  // the outcome of the last run: one line of valid UTF-8
};

class HealthChecks {
 public:
  // Called from the loop when CheckTally::count has news.
  using OnChange = std::function<void(const CheckStatus&)>;
  // Called with a line for the log when a run's processes are killed, unless the run before had the same line.
  using OnKill = std::function<void(const std::string&)>;

  // `environment` is for commands: "NAME=VALUE". Requires: the loop outlives this object.
  HealthChecks(boost::asio::io_context& loop, std::vector<std::string> environment, OnChange on_change, OnKill on_kill)
      : loop_(loop),
        environment_(std::move(environment)),
        on_change_(std::move(on_change)),
        on_kill_(std::move(on_kill)) {}
  HealthChecks(const HealthChecks&) = delete;
  HealthChecks& operator=(const HealthChecks&) = delete;

  // A check with the same name and target keeps its status. Any other starts as failing. The runs of the checks that
  // are gone are stopped, for the reason `why`. Requires: the checks are valid, and their names differ.
  void replace(const std::vector<HealthCheck>& checks, const std::string& why = "the check has changed");
  std::vector<CheckStatus> statuses() const;  // in the order of the configuration

 private:
  class Monitor;

  boost::asio::io_context& loop_;
  std::vector<std::string> environment_;
  OnChange on_change_;
  OnKill on_kill_;
  std::vector<std::shared_ptr<Monitor>> monitors_;
};

}  // namespace quorumor
