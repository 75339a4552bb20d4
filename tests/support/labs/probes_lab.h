// Probes that a test begins one by one, at members that answer or not as the test likes.
#pragma once

#include "support/labs/detector_lab.h"

namespace quorumor::test {

struct ProbesLab : DetectorLab {
  explicit ProbesLab(std::size_t members = 8, FixtureSetup setup = {})
      : DetectorLab(adjusted(members, std::move(setup))) {}
  static FixtureSetup adjusted(std::size_t members, FixtureSetup setup) {
    FixtureSetup out = quiet(members);
    out.config.probe_timeout = 500ms;
    out.config.stream_probe = setup.config.stream_probe;
    out.config.indirect_probes = setup.config.indirect_probes;
    if (setup.endpoint) out.endpoint = setup.endpoint;
    return out;
  }
  // Begins a probe of a member; its ping's sequence.
  Sequence probe(std::size_t at, ProbeKind kind) {
    forget();
    act([&](Impl& i) { REQUIRE(i.probes.begin(member(at), kind)); });
    REQUIRE(said(MessageKind::ping, at).size() == 1);
    return said(MessageKind::ping, at).front().sequence;
  }
  int health() { return impl.state.health.score(); }
  bool running(std::size_t at, ProbeKind kind) { return impl.probes.is_running(id(at), kind); }
  std::set<std::size_t> relays(std::size_t target = 2) {
    std::set<std::size_t> out;
    for (const Heard& h : said(MessageKind::relay)) {
      if (h.peer == id(target)) out.insert(h.to);
    }
    return out;
  }
};

inline FixtureSetup without_streams() {
  FixtureSetup setup;
  setup.config.stream_probe = false;
  return setup;
}

}  // namespace quorumor::test
