// A member whose application takes its events and messages slowly, or not at all.
#include "services/events/inbox.h"
#include "services/events/events.h"
#include "services/federation/pool_lab.h"
#include "services/messages/operations.h"
#include "sim/world/authority.h"
#include "sim/world/foreign_site.h"
#include "sim/world/slow_program.h"

#include <map>
#include <string>
#include <vector>

namespace quorumor::test {
namespace {

// Three members, and the slow one, n3. It takes nothing until `take_all`.
struct InboxLab : LabPool {
  static constexpr Index kSlow = 3;

  explicit InboxLab(std::size_t window = 2, const std::vector<AllowText>& rules = {}) : LabPool("here", 4, 5) {
    program.emplace(world, kSlow, window);
    world.set_edit_options([this, rules](Index node, CoreOptions& options) {
      program->edit_options(node, options);
      if (node == kSlow) options.allow_rules = AllowRules::parse(rules).value();
      options.service_options.emplace_back(ForeignPools{far.pool()});
    });
    world.set_operation_listener([this](Index /*node*/, const OperationNews& news) {
      results[news.ticket] = news.failure ? news.failure->message : "delivered";
    });
    restart_slow();
  }

  Inbox& inbox() { return CoreAccess::impl(world.core(kSlow)).events.inbox; }
  // The snapshot is written first, as at an orderly end.
  void restart_slow() {
    world.run_for(3s);
    world.restart(kSlow);
    inbox().on_expired = [this](const Delivery& event) { expired += event.topic; };
    world.run_for(10s);
  }
  // One event for each letter, with that letter as its name.
  void send(Index from, std::string_view names, std::chrono::milliseconds ttl = 10min, std::size_t size = 1) {
    for (const char letter : names) {
      REQUIRE_FALSE(world.broadcast(from, std::string(1, letter), *sample_payload(size, letter), ttl));
    }
    world.run_for(3s);
  }
  Ticket post(Index from, const std::string& topic, std::size_t size = 1, std::chrono::milliseconds timeout = 10min) {
    const DirectMessage message{"n3", topic, sample_payload(size, topic[0]), timeout};
    world.act(from, [&](NodeCore& core) { return core.call(world.now(), message, ++tickets).value(); });
    world.run_for(3s);
    return tickets;
  }
  void take_all(Duration time = 10s) {
    program->set_pause(1ms);
    world.run_for(time);
    program->set_pause(std::nullopt);
  }
  void take_one() {
    program->set_pause(1s);
    world.run_for(1500ms);
    program->set_pause(std::nullopt);
  }
  std::string taken(Event::Kind kind = Event::Kind::user_event) const {
    std::string names;
    for (const Delivery& item : heard(kSlow, kind)) names += item.topic;
    return names;
  }

  // The members from `first` to before `end` sign the quorum event Q.
  void sign(Index first, Index end, std::chrono::milliseconds ttl = 2min) {
    for (; first < end; ++first) REQUIRE_FALSE(world.broadcast(first, "Q", "v", ttl, /*needs_quorum=*/true));
    world.run_for(3s);
  }
  std::size_t quorum() { return world.peek(kSlow).stats().quorum.threshold; }
  void grow(std::size_t members) {
    for (; members > 0; --members) world.start(world.add(spec("n" + std::to_string(world.size()), {0})));
    world.run_for(20s);
  }
  // Q lies between the events a and b of its sender, n0. So it waits if the window is 1.
  void send_around_quorum_event(Index signers, std::chrono::milliseconds ttl = 2min) {
    send(0, "a");
    sign(0, 1, ttl);
    sign(1, signers, ttl);
    send(0, "b", 1h);
    REQUIRE(inbox().untaken() + inbox().waiting() == 3);
  }
  std::vector<std::string> signers_of_taken() const {
    std::vector<std::string> names;
    for (const Delivery& event : heard(kSlow)) names.insert(names.end(), event.signers.begin(), event.signers.end());
    return names;
  }
  std::vector<std::string> missed() const {
    std::vector<std::string> reasons;
    for (const auto& record : world.events()) {
      if (record.node == kSlow && record.event.kind == kMissedNotice) reasons.push_back(record.event.reason);
    }
    return reasons;
  }

  Drbg far_rng{ByteArray<32>{}, "foreign site"};
  sim::ForeignSite far{far_rng, 2, world.wall_of(0)};
  std::optional<sim::SlowProgram> program;
  std::map<Ticket, std::string> results;
  Ticket tickets = 0;
  std::string expired;
};

}  // namespace

TEST_CASE("inbox: events beyond a sender's window wait in order, and delay no other sender") {
  InboxLab lab;
  lab.send(0, "abcdef");
  lab.send(1, "X");
  CHECK(lab.inbox().untaken() == 3);
  CHECK(lab.inbox().waiting() == 4);
  lab.take_all();
  CHECK(lab.taken() == "abXcdef");
  CHECK(lab.inbox().untaken() + lab.inbox().waiting() == 0);
}

TEST_CASE("inbox: a restart brings exactly the events that were not taken") {
  InboxLab lab(2, {{{"user:r"}, {}}});
  lab.send(0, "abrcrd");  // the refused events are recorded at once, between the others
  lab.take_one();
  REQUIRE(lab.taken() == "a");
  lab.restart_slow();
  lab.take_one();
  lab.restart_slow();
  lab.take_all();
  CHECK(lab.taken() == "abcd");
  lab.restart_slow();
  CHECK(lab.inbox().untaken() == 0);
}

TEST_CASE("inbox: a restart brings the node's own untaken events, before its new ones") {
  InboxLab lab;
  lab.send(InboxLab::kSlow, "ab");
  lab.send(InboxLab::kSlow, "c", 10min, 5000);
  lab.take_one();
  lab.restart_slow();
  lab.send(InboxLab::kSlow, "d");
  lab.take_all();
  CHECK(lab.taken() == "abcd");
  lab.restart_slow();
  CHECK(lab.inbox().untaken() == 0);
}

TEST_CASE("inbox: late signers make up for a quorum that rises before the take") {
  enum class Take : std::uint8_t { within_ttl, after_ttl, after_restart };
  for (const std::size_t window : {1U, 8U}) {
    for (const Take take : {Take::within_ttl, Take::after_ttl, Take::after_restart}) {
      CAPTURE(window);
      CAPTURE(take);
      InboxLab lab(window);
      lab.send_around_quorum_event(2);
      lab.grow(13);
      REQUIRE(lab.quorum() == 4);
      lab.sign(2, 17, 30s);
      if (take == Take::after_ttl) {
        lab.world.run_for(1min);  // the late statements end
        lab.take_one();           // a waiting event is offered
        lab.world.run_for(3min);  // the event's own statements end
      }
      if (take == Take::after_restart) lab.restart_slow();
      lab.take_all();
      CHECK(lab.missed().empty());
      CHECK_FALSE(lab.inbox().holds_decisions());
      lab.restart_slow();
      lab.take_all();
      CHECK(std::ranges::count(lab.taken(), 'Q') == 1);
      const auto signers = lab.signers_of_taken();
      CHECK(signers.size() >= 4);
      CHECK(std::ranges::adjacent_find(signers, std::greater_equal{}) == signers.end());
    }
  }
}

TEST_CASE("inbox: a quorum event with too few signers for a risen quorum is reported as missed") {
  for (const std::size_t window : {1U, 8U}) {
    CAPTURE(window);
    InboxLab lab(window);
    lab.send_around_quorum_event(2);
    lab.sign(0, 3);  // one late signer, and two that sign again
    lab.grow(13);
    REQUIRE(lab.quorum() == 4);
    lab.take_all();
    CHECK(lab.taken() == "ab");
    CHECK_FALSE(lab.inbox().holds_decisions());
    lab.sign(3, 17);
    lab.restart_slow();
    lab.take_all();
    CHECK(lab.taken() == "ab");
    CHECK(lab.missed() ==
          std::vector<std::string>{"missed events of n0: a quorum event had too few signers after the quorum rose"});
  }
}

TEST_CASE("inbox: a quorum event keeps its signers if the quorum falls and rises again") {
  for (const std::size_t window : {1U, 8U}) {
    CAPTURE(window);
    InboxLab lab(window);
    lab.grow(13);
    REQUIRE(lab.quorum() == 4);
    lab.send_around_quorum_event(17, 1h);
    for (InboxLab::Index node = 4; node < 17; ++node) lab.world.leave(node);
    REQUIRE(lab.world.run_until([&] { return lab.quorum() < 4; }, 50min));
    lab.grow(13);
    REQUIRE(lab.quorum() == 4);
    lab.take_all();
    CHECK(lab.taken() == "aQb");
    CHECK(lab.signers_of_taken().size() >= 4);
    CHECK(lab.missed().empty());
  }
}

TEST_CASE("inbox: a late signer replaces a revoked one") {
  for (const std::size_t window : {1U, 8U}) {
    CAPTURE(window);
    InboxLab lab(window);
    lab.send_around_quorum_event(2);
    lab.sign(2, 3);
    REQUIRE_FALSE(sim::revoke(lab.world, 1, 0));
    lab.world.run_for(3s);
    lab.take_all();
    CHECK(lab.taken() == "aQb");
    CHECK(lab.signers_of_taken() == std::vector<std::string>{"n0", "n2"});
  }
}

TEST_CASE("inbox: a rise of the quorum wakes a queue that holds a quorum event") {
  InboxLab lab(8);
  lab.send_around_quorum_event(2);
  std::size_t at_last_wake = 0;
  const WatchRights watch{[&] { at_last_wake = lab.quorum(); }};
  lab.world.act(InboxLab::kSlow, [&](NodeCore& core) { return core.call(lab.world.now(), watch); });
  while (lab.quorum() == 2) lab.grow(1);
  CHECK(at_last_wake == lab.quorum());
}

TEST_CASE("inbox: a restart brings an untaken event with several signers, or from another pool, once") {
  InboxLab lab(1, {{{"user:cosigned"}, {"role:ops"}, 2}});
  lab.send(0, "a");
  std::string name;
  SUBCASE("a quorum") {
    name = "agreed";
    for (std::size_t node = 0; node < 3; ++node) REQUIRE_FALSE(lab.world.broadcast(node, name, "v", 10min, true));
  }
  SUBCASE("cosigners") {
    name = "cosigned";
    for (const std::size_t node : {1U, 2U}) {
      lab.world.crash(node);
      lab.world.set_roles(node, {"ops"});
      lab.world.start(node);
      lab.world.run_for(10s);
      REQUIRE_FALSE(lab.world.broadcast(node, name, "v", 10min));
    }
  }
  SUBCASE("a gateway") {
    const EventHeader header = lab.far.header(0, 1, "v", lab.world.wall_of(0));
    name = header.name;
    const ByteVector carrier = encode_envelope(lab.far.event(0, 1, "v", header.at));
    sim::with_core(lab.world, 0, [&](auto& core) { core.events.broadcast(kCarrierName, carrier, 60s); });
  }
  lab.world.run_for(3s);
  REQUIRE(lab.inbox().untaken() + lab.inbox().waiting() == 2);
  lab.restart_slow();
  lab.take_all();
  CHECK((lab.taken() == "a" + name || lab.taken() == name + "a"));
  lab.restart_slow();
  CHECK(lab.inbox().untaken() == 0);
}

TEST_CASE("inbox: an event that expires while it waits is reported, and an offered one never expires") {
  InboxLab lab;
  lab.send(0, "abcd", 5s);
  lab.send(0, "e");
  lab.world.run_for(20s);
  CHECK(lab.expired == "cd");
  CHECK(lab.inbox().waiting() == 1);
  lab.take_all();
  CHECK(lab.taken() == "abe");
}

TEST_CASE("inbox: waiting events of a sender that loses its rights are neither delivered nor reported") {
  InboxLab lab;
  lab.send(1, "abcd");
  SUBCASE("a revocation") { REQUIRE_FALSE(sim::revoke(lab.world, 1, 0)); }
  SUBCASE("a rule") {
    const std::vector<AllowText> rules{{{"user"}, {"name:n2"}}};
    CoreAccess::impl(lab.world.core(InboxLab::kSlow)).events.gate.access.set_rules(AllowRules::parse(rules).value());
  }
  lab.send(2, "X");
  lab.take_one();
  CHECK(lab.inbox().untaken() + lab.inbox().waiting() == 2);  // b and X, so the core has not offered c or d
  lab.take_all();
  CHECK(lab.taken() == "X");
  CHECK(lab.expired.empty());
  CHECK(lab.inbox().untaken() + lab.inbox().waiting() == 0);
}

TEST_CASE("inbox: a waiting event gets its payload again after an eviction") {
  InboxLab lab(1);
  lab.world.crash(InboxLab::kSlow);
  lab.config.of_services["payload_memory"] = 32 * kMiB;
  lab.world.set_config(InboxLab::kSlow, lab.config);
  lab.restart_slow();
  lab.send(0, "abcde", 10min, 8 * kMiB);
  REQUIRE(lab.world.run_until([&] { return lab.inbox().waiting() == 4; }, 5min));
  const auto is_evicted = [&](const Delivery& event) {
    return lab.world.peek(InboxLab::kSlow).services().get<Payloads>().find(event.manifest.root) == nullptr;
  };
  lab.send(1, "XY", 10min, 8 * kMiB);
  REQUIRE(lab.world.run_until([&] { return lab.inbox().waiting() == 5; }, 5min));
  REQUIRE(is_evicted(lab.heard(0).at(1)));
  lab.take_all(2min);
  std::string of_first;
  for (const Delivery& event : lab.heard(InboxLab::kSlow)) {
    CHECK((*event.large == *sample_payload(8 * kMiB, event.topic[0])));
    if (event.name == "n0") of_first += event.topic;
  }
  CHECK(of_first == "abcde");
}

TEST_CASE("inbox: bytes fill a window, and a sender with an empty window has a reserve") {
  InboxLab lab(100);
  const Payload largest = make_payload(std::string(limits::kLargePayload, 'x'));
  // Offers messages of this sender while they have room, and returns their number.
  const auto fill = [&](int sender, const Payload& payload) {
    Delivery message;
    message.kind = kMessageNotice;
    message.id[0] = static_cast<std::byte>(sender);
    message.large = payload;
    int count = 0;
    for (; lab.inbox().has_room(message); ++count) lab.inbox().offer_message(message);
    return count;
  };
  std::vector<int> counts;
  for (int sender = 1; sender <= 7; ++sender) counts.push_back(fill(sender, largest));
  CHECK(counts == std::vector{2, 2, 1, 1, 1, 1, 0});
  CHECK(fill(7, nullptr) == 1);
  lab.send(0, "ab", 1min, 1000);
  CHECK(lab.inbox().waiting() == 0);  // events have their own total
}

TEST_CASE("inbox: a message is acknowledged when it is taken, and is offered once") {
  for (const std::size_t size : {std::size_t{1}, std::size_t{5000}}) {
    CAPTURE(size);
    InboxLab lab;
    for (const char* const name : {"a", "b", "c"}) lab.post(0, name, size);
    const Ticket own = lab.post(InboxLab::kSlow, "o", size);
    CHECK(lab.results.empty());
    CHECK(lab.inbox().untaken() == 3);
    lab.take_one();
    CHECK(lab.results == std::map<Ticket, std::string>{{1, "delivered"}});
    lab.take_all();
    CHECK(lab.taken(kMessageNotice) == "aboc");
    for (Ticket ticket = 1; ticket <= own; ++ticket) CHECK(lab.results[ticket] == "delivered");
  }
}

TEST_CASE("inbox: the sender of a message that is never taken gets an error") {
  InboxLab lab;
  const auto ends_with_error = [&](Ticket ticket, const char* words) {
    return lab.results[ticket].find(words) != std::string::npos;
  };
  SUBCASE("a timeout") {
    CHECK(ends_with_error(lab.post(0, "a", 1, 2s), "its program is not receiving"));
    CHECK(ends_with_error(lab.post(InboxLab::kSlow, "o", 1, 2s), "its program is not receiving"));
    // The late take of the first message must not acknowledge this one, which has the same slot.
    const Ticket next = lab.post(0, "b");
    lab.take_one();
    lab.world.run_for(5s);
    CHECK_FALSE(lab.results.contains(next));
  }
  SUBCASE("a restart") {
    const Ticket ticket = lab.post(0, "a");
    lab.restart_slow();
    CHECK(ends_with_error(ticket, "has stopped or restarted"));
  }
  SUBCASE("a new rule") {
    const Ticket ticket = lab.post(0, "a");
    const std::vector<AllowText> rules{{{"message"}, {}}};
    CoreAccess::impl(lab.world.core(InboxLab::kSlow)).events.gate.access.set_rules(AllowRules::parse(rules).value());
    lab.take_all();
    CHECK(ends_with_error(ticket, "refuses this message"));
  }
}

TEST_CASE("inbox: no more events of other pools wait than the store can hold") {
  InboxLab lab;
  lab.send(0, "a");
  const EventStore& store = CoreAccess::impl(lab.world.core(InboxLab::kSlow)).events.store;
  const EventKey carrier = store.keys().front();
  Delivery forwarded;
  forwarded.kind = Delivery::Kind::user_event;
  forwarded.origin_pool = "far";
  sim::with_core(lab.world, InboxLab::kSlow, [&](auto& core) {
    for (std::size_t i = 0; i < store.capacity() + 10; ++i) core.events.inbox.add_event(forwarded, {{carrier}});
  });
  CHECK(lab.inbox().waiting() == store.capacity());
}

}  // namespace quorumor::test
