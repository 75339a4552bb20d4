// Plays all members of a cluster but one, for scripts/scale. The agent joins through 127.1.0.1:PORT.
//
//   quorumor-crowd AUTHORITY_DIR PORT PLAYERS
//
// Reads one command a line, answers each with one line, and ends with its input.
//
//   verify     checks the players' signatures as a joining node must, and prints the CPU seconds
//   meet       each player pings the agent once
//   churn N    from now on, N players join and N leave each second
//   vanish N   N players fall silent, and their observers accuse them
#include "bench/crowd/datagrams.h"
#include "bench/crowd/sockets.h"
#include "membership/table/suspicion.h"
#include "node/io/clock.h"
#include "pki/authority_directory.h"

#include <poll.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>

namespace quorumor::crowd {
namespace {

// A vanished member is first probed and accused within about this time.
constexpr Duration kFirstAccusation = 2s, kAccusing = 4s;

class Play {
 public:
  Play(Crowd& crowd, Sockets& sockets) : crowd_(crowd), sockets_(sockets) {}

  void run() {
    const Sockets::Receive receive = [this](const Endpoint& from, const Endpoint& to, Bytes datagram) {
      datagrams_.on_datagram(clock_.now(), from, to, datagram);
    };
    for (Instant tick = clock_.now(); read_command();) {
      tick = std::max(tick + Datagrams::kTick, clock_.now() + 1ms);
      sockets_.run_for(tick - clock_.now(), receive);
      on_tick(clock_.now());
    }
  }

 private:
  // False at the end of the input.
  bool read_command() {
    pollfd input{0, POLLIN, 0};
    if (::poll(&input, 1, 0) <= 0) return true;
    std::array<char, 64> line{};
    if (std::fgets(line.data(), static_cast<int>(line.size()), stdin) == nullptr) return false;
    const std::string_view text(line.data());
    const std::string_view verb = text.substr(0, text.find_first_of(" \n"));
    std::printf("%s\n", obey(verb, std::strtoul(line.data() + verb.size(), nullptr, 10)).c_str());
    return std::fflush(stdout) == 0;
  }

  std::string obey(std::string_view verb, std::size_t number) {
    const auto speaking = std::ranges::count(crowd_.players, false, &Player::is_silent);
    if (verb == "verify") {
      const std::clock_t before = std::clock();
      if (!crowd_.verify_all()) return "error: a wrong signature";
      return std::to_string(static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC);
    }
    if (crowd_.agent == nullptr) return "error: the agent has not joined";
    if (verb == "meet") {
      datagrams_.greet(MessageKind::ping);
    } else if (verb == "churn") {
      churn_ = static_cast<std::int64_t>(number);
      churn_at_ = clock_.now();
    } else if (verb == "vanish" && number > 0 && std::cmp_less(number, speaking)) {
      crowd_.vanish(number);
      accuse_at_ = clock_.now() + kFirstAccusation;
      const Config lan = Config::lan();
      declare_at_ =
          accuse_at_ + kAccusing + suspicion_timeout_min(lan.suspicion_mult, crowd_.table.size(), lan.probe_interval);
      accuse_every_ = kAccusing / static_cast<std::int64_t>(number);
    } else {
      return "error: no such command, or a wrong number";
    }
    return "ok";
  }

  void on_tick(Instant now) {
    for (; churn_ > 0 && churn_at_ <= now; churn_at_ += Duration{1s} / churn_) {
      Player* const player = crowd_.join(Clock::wall_now());
      if (player == nullptr) continue;
      datagrams_.introduce(*player);
      crowd_.leave();
    }
    // Signing must not delay the answers to probes.
    while (accuse_at_ <= now && clock_.now() < now + Datagrams::kTick / 2 && crowd_.accuse())
      accuse_at_ += accuse_every_;
    if (now >= declare_at_) crowd_.declare_deaths();
    datagrams_.on_tick(now);
  }

  Crowd& crowd_;
  Sockets& sockets_;
  Clock clock_;
  Datagrams datagrams_{crowd_, [this](const Endpoint& from, const Endpoint& to, Bytes datagram) {
                         sockets_.send(from, to, datagram);
                       }};
  std::int64_t churn_ = 0;
  Instant churn_at_, accuse_at_, declare_at_;
  Duration accuse_every_{};
};

Fallible<void> run(char** words) {
  const std::size_t port = std::strtoul(words[2], nullptr, 10), size = std::strtoul(words[3], nullptr, 10);
  if (port == 0 || port > UINT16_MAX) return fail("PORT must be 1 to 65535");
  if (size < 2 || size >= kLinksMax) return fail("PLAYERS must be 2 to " + std::to_string(kLinksMax - 1));
  BOOST_OUTCOME_TRY(const AuthorityDirectory authority, AuthorityDirectory::open(words[1]));
  BOOST_OUTCOME_TRY(SigningKey key, authority.key({}));
  Crowd crowd(std::move(key), authority.cluster(), static_cast<std::uint16_t>(port), size, Clock::wall_now());
  BOOST_OUTCOME_TRY(const std::unique_ptr<Sockets> sockets, Sockets::open(crowd, static_cast<std::uint16_t>(port)));
  Play(crowd, *sockets).run();
  return success();
}

}  // namespace
}  // namespace quorumor::crowd

int main(int argc, char** argv) try {
  if (argc != 4) {
    std::fprintf(stderr, "usage: quorumor-crowd AUTHORITY_DIR PORT PLAYERS\n");
    return 2;
  }
  const auto done = quorumor::crowd::run(argv);
  if (!done) std::fprintf(stderr, "quorumor-crowd: %s\n", done.error().message.c_str());
  return done ? 0 : 1;
} catch (...) {
  std::fprintf(stderr, "quorumor-crowd: ended by an exception\n");
  return 1;
}
