// Runs a node from a shared object.
#include <quorumor/node.h>

#include <cstdio>

// Starts a cluster of one and prints its member. An error must arrive here as quorumor::Error.
int run_plugin(const char* directory) {
  quorumor::NodeOptions options;
  options.directory = directory;
  options.bind = {"127.0.0.1:0"};
  options.bootstrap = true;
  try {
    const auto node = quorumor::Node::start(options, {});
    const quorumor::MemberInfo self = node->members().front();
    std::printf("%s %s\n", self.name.c_str(), quorumor::to_string(self.state));
    return 0;
  } catch (const quorumor::Error& error) {
    std::printf("caught: %s\n", error.what());
    return 0;
  }
}
