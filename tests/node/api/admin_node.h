// A real node on loopback, and its admin API without the socket.
#pragma once

#include "node/api/runtime_admin.h"
#include "node/io/helpers.h"
#include "services/events/operations.h"

#include <algorithm>

namespace quorumor::admin_test {

struct AdminNode {
  // Without `seed` the node is a keymaster that starts a cluster. Its name is "n" and its number. It
  // answers each query with the query's payload.
  AdminNode(boost::asio::io_context& its_loop, unsigned char number, const AdminNode* seed = nullptr,
            const LogRing* log = nullptr)
      : loop(its_loop) {
    RuntimeOptions options;
    options.directory =
        test::make_node(folder, "n" + std::to_string(number), number,
                        seed != nullptr ? std::vector<std::string>{} : std::vector<std::string>{"keymaster"});
    options.bind = {"127.0.0.1:0"};
    options.config = Config::local();
    options.bootstrap = seed == nullptr;
    options.parameters.min_interval_s = 1;
    if (seed != nullptr) options.join = {seed->address()};
    const auto on_event = [this](const Report& event, WallTime at) {
      static_cast<void>(admin->on_event(event, at));
      events.push_back(event);
      if (event->kind == Event::Kind::query)
        runtime->begin_if_open(
            SendAnswer{event.delivery(), AnswerStatus::answered, make_payload(event.delivery().data())});
    };
    auto started =
        Runtime::start(loop, options, on_event, {}, [this](const std::string& line) { errors.push_back(line); });
    REQUIRE_MESSAGE(started.has_value(), test::message_of(started));
    runtime = std::move(started).value();
    auto opened = RuntimeAdmin::start(loop, *runtime, options.directory, {}, {[this] { ++leaves; }, [] {}, {}, log});
    REQUIRE_MESSAGE(opened.has_value(), test::message_of(opened));
    admin = std::move(opened).value();
  }

  // Waits for a deferred answer.
  AdminAnswer ask(std::string_view method, std::string_view target, std::string_view body = {}) {
    std::optional<AdminAnswer> deferred;
    AdminAnswer out = admin->answer({method, target, body, [&](const AdminAnswer& answer) { deferred = answer; }});
    if (!out.is_deferred) return out;
    REQUIRE(test::run_until(loop, [&] { return deferred.has_value(); }));
    return *deferred;
  }

  std::string address() const { return runtime->listening().at(0).to_string(); }
  // Runs the loop until this node has reported such an event.
  Report wait_for(Event::Kind kind) {
    const auto find = [&] {
      return std::find_if(events.begin(), events.end(), [kind](const Report& e) { return e->kind == kind; });
    };
    REQUIRE(test::run_until(loop, [&] { return find() != events.end(); }));
    return *find();
  }

  test::TemporaryFolder folder;
  boost::asio::io_context& loop;
  std::vector<Report> events;
  std::vector<std::string> errors;
  int leaves = 0;
  std::unique_ptr<Runtime> runtime;
  std::unique_ptr<RuntimeAdmin> admin;
};

}  // namespace quorumor::admin_test
