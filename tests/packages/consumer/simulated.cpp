// Uses quorumor::fuzz without a fuzzer: prints the event that a simulated member sends.
#include <quorumor/fuzz.h>

int main() {
  const auto start = [](quorumor::Node&) {
    quorumor::fuzz::Program program;
    program.callbacks.on_event = [](const quorumor::UserEvent& event) {
      std::printf("%s %s %s\n", event.member.c_str(), event.name.c_str(), event.payload.c_str());
    };
    return program;
  };
  return quorumor::fuzz::run_cluster("n1 event deploy v2\nwait\n", {}, start).empty() ? 0 : 1;
}
