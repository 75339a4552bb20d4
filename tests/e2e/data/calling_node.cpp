// A node of full_speed_calls.py: calling_node DIRECTORY SEED
//
// Each line of input is `MEMBER NAME BYTES COUNT`, and keeps so many calls open from then on. The line `report` prints
// the number of answers for each earlier line. The handler of the call `back` answers only after it has called its
// caller. A call that is not answered, and any doubt about a member, end the program with an error.
#include "quorumor/node.h"

#include <atomic>
#include <cstdlib>
#include <deque>
#include <future>
#include <iostream>

namespace {

using namespace quorumor;

constexpr std::chrono::seconds kCallTimeout{120};  // longer than the test waits, so that no timeout resolves a deadlock

struct CallSeries {
  std::string member, name;
  Payload request;
  std::atomic<std::uint64_t> answers = 0;
};

[[noreturn]] void end_with(const std::string& problem) {
  std::cerr << problem << std::endl;
  std::_Exit(1);
}

void require_echo(const Expected<CallInfo>& ended, const Payload& request) {
  if (!ended) end_with(ended.error().what());
  if (!ended.value().answered()) end_with(ended.value().status_name() + (": " + ended.value().reason));
  if (*ended.value().payload != *request) end_with("an answer differs from its request");
}

void keep_calling(Node& node, CallSeries& series) {
  node.begin_call(series.member, series.name, series.request, kCallTimeout, [&](const Expected<CallInfo>& ended) {
    require_echo(ended, series.request);
    ++series.answers;
    keep_calling(node, series);
  });
}

void answer_call(Node& node, const UserEvent& call, const Payload& request, const Reply& reply) {
  if (call.name != "back") return reply.answer(*request);
  node.begin_call(call.member, "echo", request, kCallTimeout, [request, reply](const Expected<CallInfo>& ended) {
    require_echo(ended, request);
    reply.answer(*request);
  });
}

void require_calm(const Notice& notice) {
  for (const NoticeKind bad : {NoticeKind::suspect, NoticeKind::failed, NoticeKind::refuted, NoticeKind::error}) {
    if (notice.type == bad) end_with(notice.kind + " " + notice.member + " " + notice.reason);
  }
}

[[noreturn]] void follow_input(Node& node) {
  std::deque<CallSeries> all;
  for (std::string word; std::cin >> word;) {
    if (word == "report") {
      for (const CallSeries& series : all) std::cout << series.answers << ' ';
      std::cout << std::endl;
      continue;
    }
    CallSeries& series = all.emplace_back();
    std::size_t bytes = 0, count = 0;
    std::cin >> series.name >> bytes >> count;
    series.member = word;
    series.request = std::make_shared<const std::string>(bytes, static_cast<char>(all.size()));
    for (std::size_t i = 0; i < count; ++i) keep_calling(node, series);
  }
  std::_Exit(0);
}

}  // namespace

int main(int argc, char** argv) {
  try {
    if (argc != 3) end_with("usage: calling_node DIRECTORY SEED");
    NodeOptions options;
    options.directory = argv[1];
    options.bind = {"127.0.0.1:0"};
    options.join = {argv[2]};
    options.admin_socket = true;
    std::promise<Node*> started;
    Callbacks callbacks;
    callbacks.on_notice = require_calm;
    callbacks.on_call = [self = started.get_future().share()](const UserEvent& call, const Payload& request,
                                                              const Reply& reply) {
      answer_call(*self.get(), call, request, reply);
    };
    const auto node = Node::start(options, callbacks);
    started.set_value(node.get());
    follow_input(*node);
  } catch (const std::exception& error) {
    end_with(error.what());
  }
}
