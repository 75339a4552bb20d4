// Whom a node with a view contacts, and that it judges all members as before.
#include "membership/parts/peers/sampler.h"
#include "services/events/commands.h"
#include "support/labs/detector_lab.h"

namespace quorumor {
namespace {

using test::DetectorLab;

constexpr std::size_t kClusterSize = 120, kView = 32;

bench::FixtureSetup with_view(std::size_t members, std::size_t view) {
  bench::FixtureSetup setup = DetectorLab::with(members);
  setup.config.view_max = view;
  return setup;
}

struct ViewLab : DetectorLab {
  explicit ViewLab(std::size_t members = kClusterSize) : DetectorLab(with_view(members, kView)) { pass(2s); }
  const std::vector<Member*>& view() const { return impl.state.sampler.view().members(); }
  std::set<std::size_t> indices() const {
    std::set<std::size_t> out;
    for (const Member* const m : view()) out.insert(index(m->id()));
    return out;
  }
};

TEST_CASE("partial view: every member has the same chance of a place, and this node has none") {
  DetectorLab lab(with_view(kClusterSize, 0));
  constexpr int kViews = 3000;
  std::map<const Member*, int> counts;
  int all = 0;
  for (int i = 0; i < kViews; ++i) {
    PartialView view(lab.impl.state.table, kView);
    view.on_period(lab.impl.state.secret_rng, *lab.impl.state.self);
    REQUIRE(view.members().size() <= kView);
    for (const Member* const m : view.members()) ++counts[m];
    all += static_cast<int>(view.members().size());
  }
  CHECK(counts.size() == kClusterSize - 1);
  CHECK(!counts.contains(lab.impl.state.self));
  const double expected = static_cast<double>(all) / (kClusterSize - 1), share = expected / kViews;
  double chi_square = 0;
  for (const auto& [member, count] : counts) {
    chi_square += (count - expected) * (count - expected) / (expected * (1 - share));
  }
  CHECK(chi_square < 173);  // 118 degrees of freedom: one true generator in a thousand exceeds this
}

TEST_CASE("partial view: members that did not count for a while have the same chance as the others") {
  DetectorLab lab(with_view(kClusterSize, 0));
  NodeParts& s = lab.impl.state;
  const auto has_been_away = [](const Member& m) { return m.slot % 2 == 1; };
  int away = 0, all = 0;
  for (int i = 0; i < 1000; ++i) {
    PartialView view(s.table, kView);
    const auto pass = [&] {
      for (unsigned period = 0; period < PartialView::kPeriods; ++period) view.on_period(s.secret_rng, *s.self);
    };
    pass();
    for (Member* const m : s.table.all()) m->lapsed = has_been_away(*m);
    pass();
    for (const Member* const m : view.members()) REQUIRE(!has_been_away(*m));
    for (Member* const m : s.table.all()) m->lapsed = false;
    pass();
    for (const Member* const m : view.members()) away += has_been_away(*m) ? 1 : 0;
    all += static_cast<int>(view.members().size());
  }
  CHECK(static_cast<double>(away) / all == doctest::Approx(60.0 / 119).epsilon(0.03));
}

TEST_CASE("partial view: only its members are probed in turn and sent gossip, and they change one by one") {
  ViewLab lab;
  for (int round = 0; round < 30; ++round) {
    const std::set<std::size_t> before = lab.indices();
    REQUIRE(before.size() > kView / 2);
    lab.forget();
    lab.move_on(100);  // news: there is something to gossip
    lab.pass(lab.impl.state.config.probe_interval);
    std::set<std::size_t> allowed = lab.indices();
    allowed.insert(before.begin(), before.end());
    CHECK(allowed.size() <= before.size() + 1);
    CHECK(!lab.heard.empty());
    for (const auto& heard : lab.heard) CHECK((allowed.contains(heard.to) || heard.to == 100 || heard.to == 1));
  }
}

TEST_CASE("partial view: as long as this node's own events are live, it probes all members") {
  ViewLab lab;
  const auto probed_outside = [&] {
    lab.forget();
    lab.pass(20s);  // two members of the view change
    const std::set<std::size_t> view = lab.indices();
    std::set<std::size_t> out;
    for (const auto& heard : lab.said(MessageKind::ping)) {
      if (!view.contains(heard.to)) out.insert(heard.to);
    }
    return out.size();
  };
  CHECK(probed_outside() <= 2);
  const auto sent = lab.f.node().call(lab.f.now(), BroadcastEvent{"deploy", nullptr, 60s});
  REQUIRE(sent.has_value());
  lab.take(sent.value());
  CHECK(probed_outside() > 5);
  lab.pass(60s);
  CHECK(probed_outside() <= 2);
}

TEST_CASE("partial view: a member outside of it is judged as before, by probes of this node's own") {
  ViewLab lab;
  std::size_t outside = 2;
  while (lab.indices().contains(outside)) ++outside;
  lab.answers.erase(outside);
  for (const std::size_t observer : lab.observers_of(outside)) lab.accuse(observer, outside);
  CHECK(lab.state(outside) == MemberState::suspect);
  lab.forget();
  REQUIRE(lab.pass_until([&] { return lab.state(outside) == MemberState::dead; }, 2min));
  CHECK(std::any_of(lab.heard.begin(), lab.heard.end(), [&](const auto& h) { return h.to == outside; }));
}

TEST_CASE("partial view: who is gone gives way at the next period, and who is back has its chance again") {
  ViewLab lab;
  const std::set<std::size_t> before = lab.indices();
  for (const std::size_t i : before) {
    lab.act([&](test::Impl& impl) { impl.transitions.on_unheard(lab.member(i)); });
    REQUIRE(lab.state(i) == MemberState::unreachable);
  }
  lab.pass(lab.impl.state.config.probe_interval);
  CHECK(lab.view().size() > kView / 2);
  for (const Member* const m : lab.view()) CHECK(m->counts());
}

TEST_CASE("partial view: a member that is erased from the table leaves the view at once") {
  ViewLab lab;
  const auto has = [&](const NodeId& id) {
    return std::any_of(lab.view().begin(), lab.view().end(), [&](const Member* m) { return m->id() == id; });
  };
  const NodeId gone = lab.view().front()->id();
  lab.act([&](test::Impl& impl) { impl.erase(*impl.state.table.find(gone)); });
  CHECK(!has(gone));
  lab.pass(2 * PartialView::kPeriods * lab.impl.state.config.probe_interval);
  CHECK(!has(gone));
  for (const Member* const m : lab.view()) CHECK(lab.impl.state.table.find(m->id()) == m);
}

TEST_CASE("partial view: none while it would hold everybody, nor where it is off") {
  CHECK(ViewLab(kView + 1).view().empty());
  CHECK(!ViewLab(kView + 2).view().empty());
  DetectorLab off(with_view(kClusterSize, 0));
  off.pass(20s);
  CHECK(off.impl.state.sampler.view().members().empty());
}

}  // namespace
}  // namespace quorumor
