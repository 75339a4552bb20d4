// Names over a DNS server of our own, which answers, refuses or keeps silent as a name asks it to.
#include "node/io/dns/name_lookup.h"

#include "helpers.h"

#include <boost/asio/ip/udp.hpp>

#include <array>
#include <map>

using namespace quorumor;
using test::run_until;

namespace {

namespace asio = boost::asio;
using asio::ip::udp;

// What an SRV record says of a host: type, class, TTL and length, then priority, weight, port and the name.
void add_service(std::vector<unsigned char>& out, unsigned char priority, unsigned char port, const std::string& host) {
  const auto size = static_cast<unsigned char>(6 + 1 + host.size() + 1 + 4 + 1);
  out.insert(out.end(), {0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 9, 0, size, 0, priority, 0, 0, 0, port});
  out.push_back(static_cast<unsigned char>(host.size()));
  out.insert(out.end(), host.begin(), host.end());
  out.insert(out.end(), {4, 't', 'e', 's', 't', 0});
}

// good.test: one A and one AAAA. v6.test: an AAAA alone. none.test: no such name. silent*.test: no answer.
// _many._udp.test: a service of both, and of a host that does not exist. _lost._udp.test: of that host alone.
// _hanging._udp.test: of good.test and silent.test. v4.test: an A, and no answer for AAAA. *.broken: SERVFAIL.
// *.wild: an A.
struct Server {
  explicit Server(asio::io_context& loop) : socket(loop, udp::endpoint{asio::ip::address_v4::loopback(), 0}) { next(); }
  std::string address() const { return "127.0.0.1:" + std::to_string(socket.local_endpoint().port()); }

  void next() {
    socket.async_receive_from(asio::buffer(buffer), from,
                              [this](const boost::system::error_code& error, std::size_t n) {
                                if (error) return;
                                answer(n);
                                next();
                              });
  }
  void answer(std::size_t n) {
    std::string name;
    std::size_t at = 12;
    while (at < n && buffer[at] != 0) {
      const auto length = static_cast<std::size_t>(buffer[at]);
      name += std::string(reinterpret_cast<const char*>(&buffer[at + 1]), length) + ".";
      at += 1 + length;
    }
    const unsigned type = buffer[at + 2];
    ++asked[name];
    if (name.starts_with("silent") || (name == "v4.test." && type == 28)) return;
    std::vector<unsigned char> out(buffer.begin(), buffer.begin() + static_cast<std::ptrdiff_t>(at + 5));
    out[2] = 0x81;
    out[3] = name == "none.test." ? 0x83 : name.ends_with(".broken.") ? 0x82 : 0x80;
    out[6] = out[7] = out[8] = out[9] = out[10] = out[11] = 0;
    if (type == 33 && name == "_many._udp.test.") {
      out[7] = 3;
      add_service(out, 2, 9, "v6");
      add_service(out, 1, 8, "good");
      add_service(out, 1, 8, "none");
    } else if (type == 33 && name == "_lost._udp.test.") {
      out[7] = 1;
      add_service(out, 1, 8, "none");
    } else if (type == 33 && name == "_hanging._udp.test.") {
      out[7] = 2;
      add_service(out, 1, 8, "silent");
      add_service(out, 2, 8, "good");
    }
    const bool has = (name == "good.test." || name == "v6.test.") && (type == 28 || name == "good.test.");
    if (has || name == "v4.test." || (name.ends_with(".wild.") && type == 1)) {
      out[7] = 1;
      const unsigned size = type == 28 ? 16 : 4;
      const unsigned char head[] = {0xc0, 12, 0, static_cast<unsigned char>(type), 0, 1, 0, 0,
                                    0,    9,  0, static_cast<unsigned char>(size)};
      out.insert(out.end(), std::begin(head), std::end(head));
      for (unsigned i = 0; i < size; ++i) out.push_back(static_cast<unsigned char>(type == 28 ? 0x20 + i : 10 + i));
    }
    boost::system::error_code ignored;
    socket.send_to(asio::buffer(out), from, 0, ignored);
  }

  udp::socket socket;
  udp::endpoint from;
  std::array<unsigned char, 512> buffer{};
  std::map<std::string, int> asked;
};

struct LookupLab {
  asio::io_context loop{1};
  Server server{loop};
  std::map<std::string, NameLookup::Answer> answers;
  std::unique_ptr<NameLookup> lookup;

  explicit LookupLab(Duration patience = 20s) {
    lookup = std::make_unique<NameLookup>(loop, NameLookup::Options{server.address(), patience, 100ms});
  }
  void ask(const std::string& name, std::uint16_t port = 7) {
    lookup->ask({name, port}, [this, name](const NameLookup::Answer& a) { answers.emplace(name, a); });
  }
};

}  // namespace

TEST_CASE("A and AAAA, with the port that was asked for; either is enough") {
  LookupLab lab;
  lab.ask("good.test");
  lab.ask("v6.test");
  CHECK(lab.answers.empty());  // never from within
  REQUIRE(run_until(lab.loop, [&] { return lab.answers.size() == 2; }));
  const NameLookup::Answer& good = lab.answers.at("good.test");
  REQUIRE(good.has_value());
  CHECK(good.value().size() == 2);
  CHECK(std::count(good.value().begin(), good.value().end(), Endpoint::v4(10, 11, 12, 13, 7)) == 1);
  const NameLookup::Answer& v6 = lab.answers.at("v6.test");
  REQUIRE(v6.has_value());
  REQUIRE(v6.value().size() == 1);
  CHECK(v6.value()[0].family == Endpoint::Family::v6);
}

TEST_CASE("a service's records say hosts and ports; a host that is missing takes nothing from the others") {
  LookupLab lab;
  lab.ask("_many._udp.test", 0);
  lab.ask("_lost._udp.test", 0);
  lab.ask("_none._udp.test", 0);
  REQUIRE(run_until(lab.loop, [&] { return lab.answers.size() == 3; }));
  const NameLookup::Answer& many = lab.answers.at("_many._udp.test");
  REQUIRE(many.has_value());
  CHECK(many.value().size() == 3);
  CHECK(std::count(many.value().begin(), many.value().end(), Endpoint::v4(10, 11, 12, 13, 8)) == 1);
  const auto is_of_other = [](const Endpoint& e) { return e.family == Endpoint::Family::v6 && e.port == 9; };
  CHECK(std::count_if(many.value().begin(), many.value().end(), is_of_other) == 1);
  for (const char* lost : {"_lost._udp.test", "_none._udp.test"}) {
    REQUIRE_FALSE(lab.answers.at(lost).has_value());
    test::check_message(lab.answers.at(lost).error().message, {lost});
  }
}

TEST_CASE("a service's host whose lookup hangs does not hold back the others") {
  LookupLab lab;
  lab.ask("_hanging._udp.test", 0);
  REQUIRE(run_until(lab.loop, [&] { return !lab.answers.empty(); }));
  REQUIRE(lab.answers.at("_hanging._udp.test").has_value());
  CHECK(lab.answers.at("_hanging._udp.test").value().size() == 2);
  CHECK(lab.server.asked["silent.test."] <= 4);  // A and AAAA; c-ares would go on to ask a third time
}

TEST_CASE("a name that does not exist fails at once, and the error names it and says why") {
  LookupLab lab;
  lab.ask("none.test");
  REQUIRE(run_until(lab.loop, [&] { return !lab.answers.empty(); }));
  REQUIRE_FALSE(lab.answers.at("none.test").has_value());
  test::check_message(lab.answers.at("none.test").error().message, {"none.test", "not found"});
}

TEST_CASE("silent servers delay no other name, and end in an error of their own") {
  LookupLab lab(Duration{3s});
  for (const char* name : {"silent-1.test", "silent-2.test", "silent-3.test", "good.test"}) lab.ask(name);
  REQUIRE(run_until(lab.loop, [&] { return lab.answers.contains("good.test"); }));
  CHECK(lab.answers.size() == 1);  // none of the silent ones, each of which takes three seconds, came before it
  REQUIRE(run_until(lab.loop, [&] { return lab.answers.size() == 4; }));
  test::check_message(lab.answers.at("silent-2.test").error().message, {"silent-2.test", "in time"});
}

TEST_CASE("nothing comes once it is gone, whatever was under way") {
  LookupLab lab;
  lab.ask("silent-1.test");
  lab.ask("good.test");
  test::run_for(lab.loop, std::chrono::milliseconds{1});
  lab.answers.clear();
  lab.lookup.reset();
  test::run_for(lab.loop, std::chrono::milliseconds{100});
  CHECK(lab.answers.empty());
}

TEST_CASE("a name of /etc/hosts needs no server") {
  LookupLab lab;
  lab.ask("localhost");
  REQUIRE(run_until(lab.loop, [&] { return !lab.answers.empty(); }));
  REQUIRE(lab.answers.at("localhost").has_value());
  for (const Endpoint& e : lab.answers.at("localhost").value()) CHECK(e.is_loopback());
}

TEST_CASE("an AAAA question without an answer does not hold back the A answer") {
  LookupLab lab(1h);
  lab.ask("v4.test");
  REQUIRE(run_until(lab.loop, [&] { return !lab.answers.empty(); }));
  CHECK(lab.answers.at("v4.test").value().size() == 1);
  CHECK(lab.server.asked.at("v4.test.") == 2);  // no question had to be repeated
}

// tests/e2e/networks/search_list.py covers a domain with SERVFAIL. It needs a new process, because glibc caches the
// list.
TEST_CASE("the search list does not apply to a service's hosts") {
  struct Search {
    explicit Search(const char* domain) {
      ::setenv("LOCALDOMAIN", domain, 1);
      ::setenv("RES_OPTIONS", "ndots:5", 1);
    }
    ~Search() { ::unsetenv("LOCALDOMAIN"), ::unsetenv("RES_OPTIONS"); }
  };
  LookupLab lab;
  const Search search("wild");
  lab.ask("_many._udp.test");
  REQUIRE(run_until(lab.loop, [&] { return !lab.answers.empty(); }));
  CHECK(lab.server.asked.contains("good.test."));
  CHECK_FALSE(lab.server.asked.contains("good.test.wild."));
}
