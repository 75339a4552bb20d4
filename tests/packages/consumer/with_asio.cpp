// Uses its own Asio beside the library's: first with a real node, and then with a real timer in a simulation.
#include <quorumor/asio.h>
#include <quorumor/simulation_asio.h>

#include <cstdio>

int main() try {
  using namespace std::chrono_literals;
  boost::asio::io_context loop;
  quorumor::NodeOptions options;
  options.test_cluster = "with-asio";
  quorumor::AsioNode node(loop, options, {.on_query = [](const auto& call) { return call.payload; }});
  node->wait_joined();
  node.async_call("n1", "echo", "answered", 1min, [&](boost::system::error_code, const quorumor::CallInfo& result) {
    std::puts(result.payload->c_str());
    node->close();
  });
  loop.run();

  quorumor::simulation::simulate([](quorumor::simulation::Cluster& cluster) {
    cluster.start("a", [](auto& process) { return std::make_unique<boost::asio::steady_timer>(executor_of(process)); });
    cluster.run_for(1s);
  });
} catch (const std::exception& error) {
  std::puts(error.what());
  return 1;
}
