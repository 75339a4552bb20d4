// Uses the library in ways that the last release allows and its examples do not show. surface_test.py reads the
// output.
//
//   library_user NODEDIR SILENT_ADDRESS
#include <quorumor/node.h>

#include <future>
#include <iostream>

namespace {

// Overrides only the pure methods.
class TestDouble final : public quorumor::Node {
 public:
  void join(const std::vector<std::string>& /*endpoints*/) override {}
  bool leave(std::chrono::milliseconds /*timeout*/) override { return true; }
  void broadcast(const std::string& /*name*/, const std::string& /*payload*/,
                 std::chrono::milliseconds /*ttl*/) override {}
  void close() override {}
  std::vector<quorumor::MemberInfo> members() const override { return {}; }
  std::map<std::string, std::uint64_t> stats() const override { return {}; }
  std::vector<std::string> endpoints() const override { return {}; }
};
static_assert(!std::is_abstract_v<TestDouble>, "a new method of Node must not be pure");

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  quorumor::NodeOptions options;
  options.directory = argv[1];
  options.bind = {"127.0.0.1:0"};
  options.bootstrap = true;
  options.preset = quorumor::NodeOptions::Preset::local;

  std::string notices;
  std::promise<void> join_failed;
  bool has_failed = false;
  quorumor::Callbacks callbacks;
  callbacks.on_notice = [&](const quorumor::Notice& notice) {
    notices += "notice " + notice.kind + " " + notice.reason + "\n";
    if (has_failed || notice.endpoint != argv[2]) return;
    has_failed = true;
    join_failed.set_value();
  };
  const auto node = quorumor::Node::start(options, callbacks);
  node->join({argv[2]});
  join_failed.get_future().wait();
  node->leave();
  node->close();
  std::cout << notices;
  for (const auto& stat : node->stats()) std::cout << "stat " << stat.first << '\n';
  return 0;
}
