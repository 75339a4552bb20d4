// A member with real credentials that floods one other member, as fast as one core allows: the load for
// tests/e2e/host/floods.py.
//
//   quorumor-insider NODEDIR BIND SEED VICTIM SECONDS
//
// It joins as any agent does, and goes on answering probes. Of a hundred datagrams 86 are pings; the others ask the
// victim to probe, to relay and to tell, and carry forged claims, new claims of the flooder itself, and events. It
// accuses nobody: what liars can do by that is no question of load. Prints how many datagrams it has sent.
#include "node/core/impl.h"
#include "node/io/runtime/runtime.h"
#include "sim/world/signing.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace quorumor {
namespace {

namespace asio = boost::asio;

class Flood {
 public:
  Flood(asio::io_context& loop, Runtime& runtime, const Member& victim, const Endpoint& at, Duration time)
      : loop_(loop), runtime_(runtime), victim_(victim.id()), at_(at), end_(runtime.now() + time) {
    to_.sin_family = AF_INET;
    to_.sin_port = htons(at.port);
    std::memcpy(&to_.sin_addr, at.address.data(), sizeof(to_.sin_addr));
  }
  ~Flood() { ::close(socket_); }
  Flood(const Flood&) = delete;
  Flood& operator=(const Flood&) = delete;

  void turn() {
    if (runtime_.now() >= end_) return loop_.stop();
    // A flooder may do with its own process what it likes.
    auto& core = const_cast<NodeCore&>(runtime_.core());
    auto& impl = CoreAccess::impl(core);
    impl.begin(runtime_.now());
    Member* const victim = impl.state.table.find(victim_);
    impl.self.advance(RumorQueue::Purpose::news);
    for (int i = 0; i < 100 && victim != nullptr; ++i) {
      Message& message = impl.sender.blank(MessageKind::ping, Sequence{++last_});
      fill(impl.state, *victim, message, i);
      Sender::Options options;
      options.to = at_;
      options.gossip = false;
      options.is_paced = false;
      impl.sender.send(*victim, message, options);
    }
    std::optional<Persist::What> written;
    for (const Output& output : impl.end()) {
      if (const auto* transmit = std::get_if<Transmit>(&output)) send(transmit->datagram);
      if (const auto* persist = std::get_if<Persist>(&output); persist != nullptr && persist->before_sending) {
        written = persist->what;
      }
    }
    if (written) core.on_written(runtime_.now(), *written, true);
    asio::post(loop_, [this] { turn(); });
  }
  std::uint64_t sent() const noexcept { return sent_; }

 private:
  // Not counted if this machine does not take it.
  void send(Bytes datagram) {
    const ssize_t size = ::sendto(socket_, datagram.data(), datagram.size(), MSG_DONTWAIT,
                                  reinterpret_cast<const sockaddr*>(&to_), sizeof(to_));
    sent_ += size > 0 ? 1 : 0;
  }

  void fill(NodeParts& own, const Member& victim, Message& message, int kind) {
    const auto& all = own.table.all();
    const Member& other = *all[last_ % all.size()];
    if (&other == own.self || &other == &victim || !other.core) return;
    if (kind < 4) {
      message.kind = MessageKind::hint;
      message.peer = other.id();
      message.generation = other.core->core.at.generation;
      message.incarnation = other.core->core.at.incarnation;
    } else if (kind < 7) {
      message.kind = MessageKind::relay;
      message.peer = other.id();
      message.sealed = sealed_;
    } else if (kind < 10) {
      message.kind = MessageKind::want;
      message.wants.push_back({RumorKind::core, other.id(), 0});
    } else if (kind < 12) {
      Core core = other.core->whole();
      core.at.incarnation.value += last_;
      record_ = join_record(encode_core(core), Signature{});
      message.rumors.push_back({RumorKind::core, record_, {}});
    } else if (kind == 12) {
      message.rumors.push_back({RumorKind::core, own.self->core->record, {}});
    } else if (kind == 13) {
      record_ = sim::sign_event(own, as_bytes("flood"), 10s);
      message.rumors.push_back({RumorKind::event, record_, as_bytes("flood")});
    }
  }

  asio::io_context& loop_;
  Runtime& runtime_;
  NodeId victim_;
  Endpoint at_;
  Instant end_;
  int socket_ = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in to_{};
  std::uint64_t last_ = 0, sent_ = 0;
  ByteVector record_;
  ByteArray<60> sealed_{std::byte{1}};
};

const Member* find_member(const Runtime& runtime, std::string_view name) {
  for (const auto& m : CoreAccess::impl(runtime.core()).state.table.all()) {
    if (m->credential->credential.name == name && m->state == MemberState::alive) return m;
  }
  return nullptr;
}

int run(char** words) {
  asio::io_context loop{1};
  RuntimeOptions options;
  options.directory = words[1];
  options.bind = {words[2]};
  options.join = {words[3]};
  const auto say = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); };
  auto started = Runtime::start(
      loop, options, [](const Report&, WallTime) {}, say);
  if (!started) return say(started.error().message), 1;
  Runtime& runtime = *started.value();
  const Member* victim = nullptr;
  std::optional<Endpoint> at;
  for (const Instant end = runtime.now() + 60s; !at; loop.run_for(std::chrono::milliseconds{50})) {
    if (runtime.now() > end) return say("not in the cluster, or no such member, after 60 s"), 1;
    victim = find_member(runtime, words[4]);
    if (victim != nullptr && victim->body) at = victim->body->endpoints.front();
  }
  const auto seconds = std::strtol(words[5], nullptr, 10);
  Flood flood(loop, runtime, *victim, *at, std::chrono::seconds{seconds});
  asio::post(loop, [&flood] { flood.turn(); });
  loop.restart();
  loop.run();
  std::printf("%llu datagrams in %ld s\n", static_cast<unsigned long long>(flood.sent()), seconds);
  return 0;
}

}  // namespace
}  // namespace quorumor

int main(int argc, char** argv) {
  if (argc == 6) return quorumor::run(argv);
  std::fprintf(stderr, "quorumor-insider NODEDIR BIND SEED VICTIM SECONDS\n");
  return 2;
}
