#include "agent/reload.h"
#include "node/io/address_problem.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("a reload takes the log level and new seeds, and names what waits for a restart") {
  AgentSettings running;
  running.join = {"a:1", "b:1"};
  AgentSettings now = running;
  CHECK(to_sentence(compare_settings(running, now), now) == "configuration read again: log_level is info");

  now.log_level = "debug";
  now.join = {"b:1", "a:1", "c:1"};
  const Reload more = compare_settings(running, now);
  CHECK(more.join == std::vector<std::string>{"c:1"});
  CHECK(more.deferred.empty());
  CHECK(to_sentence(more, now) == "configuration read again: log_level is debug; joins by c:1 too");

  now.tags = {{"role", "web"}};
  now.handlers.push_back({{parse_trigger("user").value()}, {"x"}, 30s});
  CHECK(to_sentence(compare_settings(running, now), now) ==
        "configuration read again: log_level is debug; joins by c:1 too; the tags have changed; handlers: 1");

  now.join = {"a:1"};
  now.bind = {"h:1"};
  now.config.gossip_fanout += 1;
  const Reload less = compare_settings(running, now);
  CHECK(less.join.empty());
  CHECK(less.deferred == std::vector<std::string>{"bind", "join", "gossip_fanout"});
}

TEST_CASE("a reload names the settings of a new cluster, and seeds beyond the limit, as not applied") {
  AgentSettings running;
  for (std::size_t i = 1; i < kSeedsMax; ++i) running.join.push_back("a:" + std::to_string(i));
  AgentSettings now = running;
  now.join.insert(now.join.end(), {"b:1", "c:1"});
  now.parameters.beta_ppm = 1;
  CHECK(to_sentence(compare_settings(running, now), now) ==
        "configuration read again: log_level is info; joins by b:1 too; restart the agent to apply the other changes: "
        "join; not applied, because they count only for a new cluster: bootstrap.beta");
}
