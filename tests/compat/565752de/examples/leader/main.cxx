// Runs one job on the leader of the agreed view: it increments a counter in a file that all members can write.
//
//   leader NODEDIR HOST:PORT COUNTER --bootstrap            the first node of a new cluster
//   leader NODEDIR HOST:PORT COUNTER --join HOST:PORT       any other
//
// The job runs only under the leader's lease. A process can still be paused between its check and its write. So each
// write carries the lease's token, and the store refuses a token below the highest that it has seen. The program ends
// with its standard input.
#include <fcntl.h>
#include <poll.h>
#include <quorumor/node.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <exception>
#include <iostream>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

namespace {

// Stands for a database with a conditional write. The file holds "TOKEN COUNT WRITER".
class FencedCounter {
 public:
  explicit FencedCounter(const std::string& path) : file_(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
    require(file_ >= 0, path);
  }
  FencedCounter(const FencedCounter&) = delete;
  FencedCounter& operator=(const FencedCounter&) = delete;
  ~FencedCounter() { close(file_); }

  // False if a later leader has written. The check and the write happen under one lock.
  bool increment(std::uint64_t token, const std::string& writer) const {
    require(flock(file_, LOCK_EX) == 0, "cannot lock the counter");
    std::string record(kRecordBytes, ' ');
    require(pread(file_, record.data(), record.size(), 0) >= 0, "cannot read the counter");
    std::uint64_t highest = 0, count = 0;
    std::istringstream(record) >> highest >> count;
    if (token >= highest) {
      record = std::to_string(token) + ' ' + std::to_string(count + 1) + ' ' + writer;
      record.resize(kRecordBytes, ' ');
      const bool is_written = pwrite(file_, record.data(), kRecordBytes, 0) == static_cast<ssize_t>(kRecordBytes);
      require(is_written && fsync(file_) == 0, "cannot write the counter");
    }
    flock(file_, LOCK_UN);
    return token >= highest;
  }

 private:
  static constexpr std::size_t kRecordBytes = 512;

  static void require(bool holds, const std::string& what) {
    if (!holds) throw std::system_error(errno, std::generic_category(), what);
  }

  int file_;
};

// Waits for up to 200 ms. False when standard input has ended.
bool wait_for_next_step() {
  pollfd input{STDIN_FILENO, POLLIN, 0};
  std::array<char, 256> ignored{};
  return poll(&input, 1, 200) <= 0 || read(STDIN_FILENO, ignored.data(), ignored.size()) > 0;
}

// Does one step of the job if this node holds the lease, and says what happened.
std::string step(quorumor::Node& node, const FencedCounter& counter) {
  const auto leader = node.leader();
  const quorumor::QuorumInfo quorum = node.quorum();
  if (!leader || !quorum.in_touch) return "paused " + quorum.reason;
  if (!leader->member.self) {
    node.release_lease();
    return "following " + leader->member.name + ' ' + std::to_string(leader->token);
  }
  const quorumor::LeaseInfo lease = node.ask_lease();
  if (!lease.held || !node.holds_lease()) return "waiting " + lease.reason;
  return (counter.increment(lease.token, lease.leader) ? "working " : "fenced ") + std::to_string(lease.token);
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  quorumor::NodeOptions options;
  if (words.size() == 5 && words[4] == "--bootstrap") {
    options.bootstrap = options.views = true;
  } else if (words.size() == 6 && words[4] == "--join") {
    options.join = {words[5]};
  } else {
    std::cerr << "usage: leader NODEDIR HOST:PORT COUNTER (--bootstrap | --join HOST:PORT)\n";
    return 2;
  }
  options.directory = words[1];
  options.bind = {words[2]};
  options.admin_socket = true;  // for `quorumor view --dir NODEDIR`
  try {
    const FencedCounter counter(words[3]);
    const auto node = quorumor::Node::start(options, {});
    for (const std::string& endpoint : node->endpoints()) std::cout << "listening " << endpoint << std::endl;
    for (std::string before; wait_for_next_step();) {
      const std::string outcome = step(*node, counter);
      if (outcome != before) std::cout << outcome << std::endl;
      before = outcome;
    }
    node->release_lease();
    node->leave();  // the next leader waits neither for the failure detector nor for the lease
    node->close();
  } catch (const std::exception& e) {
    std::cerr << "leader: " << e.what() << '\n';
    return 1;
  }
  return 0;
}
