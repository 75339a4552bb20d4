// quorumor's side of `scripts/compare --only calls`. It uses only the public C++ library.
//
//   quorumor-calls server|client|busy BIND ADVERTISE SERVER_ADDRESS FOLDER [SETTING=VALUE...]
//
// FOLDER has the directories of three admitted nodes with these names. `busy` is a second client.
#include "bench/calls/load.h"
#include "quorumor/node.h"

namespace quorumor::call_load {
namespace {

constexpr std::size_t kFirstSetting = 5;

NodeOptions options_from(const std::vector<std::string>& words) {
  NodeOptions options;
  options.bootstrap = words[0] == "server";
  options.bind = {words[1]};
  options.advertise = words[2];
  if (!options.bootstrap) options.join = {words[3]};
  options.directory = words[4] + "/" + words[0];
  for (std::size_t i = kFirstSetting; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    options.settings[words[i].substr(0, equals)] = words[i].substr(equals + 1);
  }
  return options;
}

void run_node(const NodeOptions& options) {
  Callbacks callbacks;
  callbacks.on_call = [](const UserEvent& /*call*/, const Payload& request, const Reply& reply) {
    if (request->size() == kSlowRequestBytes) work_slowly();
    reply.answer(std::string(kAnswerBytes, 'x'));
  };
  const auto node = Node::start(options, callbacks);
  node->wait_joined();
  if (options.bootstrap) return run_server();

  const CallInfo first = node->call("server", "echo", "", kTimeout);  // opens the connection
  if (!first.answered()) give_up("the first call failed: " + first.reason);
  run_client([&](const Request& request, std::function<void()> answered) {
    node->begin_call("server", "echo", request, kTimeout,
                     [tell = std::move(answered)](const Expected<CallInfo>& ended) {
                       if (!ended) give_up(ended.error().what());
                       const CallInfo& call = ended.value();
                       if (!call.answered() || call.payload->size() != kAnswerBytes)
                         give_up("a call failed: " + call.reason);
                       tell();
                     });
  });
}

}  // namespace
}  // namespace quorumor::call_load

int main(int argc, char** argv) {
  using namespace quorumor::call_load;
  try {
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words.size() < kFirstSetting) {
      give_up("usage: quorumor-calls server|client|busy BIND ADVERTISE SERVER_ADDRESS FOLDER [SETTING=VALUE...]");
    }
    run_node(options_from(words));
  } catch (const std::exception& error) {
    give_up(error.what());
  }
}
