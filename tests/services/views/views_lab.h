// A simulated cluster with agreed views. At its end it checks that no two members held different views under one
// number.
#pragma once

#include "services/views/chain/ownership.h"
#include "services/views/operations.h"
#include "services/views/view_roles.h"
#include "services/views/views.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

namespace quorumor::test {

struct ViewsLab {
  using Index = sim::World::Index;
  enum class Start : std::uint8_t { bootstrap, order, off };
  struct Named {
    std::size_t voters = 3;  // 0: everybody votes
    bool fails_early = false;
  };

  sim::World world;

  explicit ViewsLab(std::size_t members, Start start = Start::order, std::uint64_t seed = 1, std::uint32_t zones = 0)
      : world(seed) {
    if (start == Start::bootstrap) {
      world.set_parameters({.features = kViews});
      start_cluster(world, members);
    } else {
      sim::start_formed(world, members, {}, zones);
    }
    if (start == Start::order) REQUIRE_FALSE(give(0, order(2)).has_value());
    if (start != Start::off) REQUIRE(agree_on(members, 20s));
  }
  // The first members have the role.
  ViewsLab(std::size_t members, Named named, std::uint64_t seed = 1) : world(seed) {
    world.set_parameters({.features = kViews | (named.voters > 0 ? kVoters : 0)});
    world.set_early_failure(named.fails_early);
    sim::NodeSpec founder = spec("n0");
    founder.roles.emplace_back(kVoterRole);
    world.start(world.add(founder), true);
    world.run_for(100ms);
    for (Index i = 1; i < members; ++i) add(i < named.voters);
    REQUIRE(agree_on(members, 20s));
  }
  ~ViewsLab() {
    std::map<ViewNumber, Digest> held;
    for (const sim::Recorded& r : world.events()) {
      if (r.event.kind != kViewNotice) continue;
      const AgreedView& seen = *r.event.details<NewView>().view;
      if (held.try_emplace(seen.number, seen.digest).first->second != seen.digest)
        FAIL_CHECK("two views of one number");
    }
  }

  Index add(bool is_voter = false) {
    sim::NodeSpec added = spec("n" + std::to_string(world.size()), {running().front()});
    if (is_voter) added.roles = {std::string(kVoterRole)};
    const Index i = world.add(added);
    world.start(i);
    return i;
  }
  std::vector<Index> running() const {
    std::vector<Index> all;
    for (Index i = 0; i < world.size(); ++i) {
      if (world.is_running(i)) all.push_back(i);
    }
    return all;
  }
  // Of the running members.
  ByteVector order(std::uint32_t era) const {
    std::vector<ViewMember> members;
    for (const Index i : running()) members.push_back(ViewMember::of(world.credential(i).credential));
    return encode_view_order(
        sign_view_order(world.authority(), world.cluster(), first_view(era, 100'000, {}, members)));
  }
  std::optional<Failure> give(Index to, const ByteVector& signed_order) {
    return sim::bring(world, to, [&](NodeCore& core) {
      return core.call(world.now(), TakeViewOrder{make_payload(Bytes(signed_order))});
    });
  }

  NodeParts& parts(Index i) { return CoreAccess::impl(world.core(i)).state; }
  Views& views(Index i) { return parts(i).services.get<Views>(); }
  ViewStatus status(Index i) const { return world.peek(i).read(ReadViewStatus{}); }
  ByteVector chain(Index i) const { return to_vector(bytes_of(world.peek(i).read(ExportViews{}).value())); }
  ViewPtr view(Index i) const { return CoreAccess::impl(world.peek(i)).state.services.get<Views>().view(); }
  bool has(Index reader, Index member) const { return view(reader)->find(world.id(member)) != nullptr; }
  Index proposer(std::uint32_t round) const {
    const ViewPtr held = view(running().front());
    return *world.find(held->voters[proposer_order(*held)[round]].id);
  }

  bool within(Duration limit, const std::function<bool()>& holds) {
    for (const Instant end = world.now() + limit; !holds(); world.run_for(50ms)) {
      if (world.now() >= end) return false;
    }
    return true;
  }
  // All running members but `except` come to hold one view of this size.
  bool agree_on(std::size_t size, Duration limit, const std::set<Index>& except = {}) {
    return within(limit, [&] {
      std::set<Digest> digests;
      for (const Index i : running()) {
        if (except.contains(i)) continue;
        if (!view(i) || view(i)->members.size() != size) return false;
        digests.insert(view(i)->digest);
      }
      return digests.size() == 1;
    });
  }
  // Ends each process when its leave is complete, as the agent does.
  void leave(Index i) { leave_together({i}); }
  void leave_together(std::set<Index> leavers) {
    std::size_t seen = world.events().size();
    for (const Index i : leavers) world.leave(i);
    while (!leavers.empty()) {
      const auto has_left = [&] {
        while (seen < world.events().size() && world.events()[seen].event.kind != Event::Kind::left) ++seen;
        return seen < world.events().size();
      };
      REQUIRE(world.run_until(has_left, 6s));
      const Index i = world.events()[seen++].node;
      if (leavers.erase(i) != 0) world.crash(i);
    }
  }
  std::optional<Failure> retire(Index i, bool is_forced = false) {
    return sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), RetireVote{is_forced}); });
  }
  // All running members are in touch with a quorum, and hold one view of exactly themselves.
  bool settle(Duration limit) {
    return within(limit, [&] {
      const std::vector<Index> all = running();
      return std::ranges::all_of(all, [&](Index i) {
        return status(i).in_touch && view(i)->members.size() == all.size() && has(all[0], i) &&
               view(i)->digest == view(all[0])->digest;
      });
    });
  }
  // The views that applications at this member have heard of.
  std::vector<Event> told(Index i) const {
    std::vector<Event> out;
    for (const sim::Recorded& r : world.events()) {
      if (r.node == i && r.event.kind == kViewNotice && !r.event.is_unconfirmed) out.push_back(r.event);
    }
    return out;
  }

  void say(Index from, Index to, const ViewMessage::Body& body, std::optional<ViewNumber> held = std::nullopt) {
    world.act(from, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      impl.state.services.get<Views>().send(world.id(to), {held ? *held : view(from)->number, body});
      return impl.end();
    });
  }
  // Without the network, so the sender need not run.
  void deliver(Index from, Index to, const ViewMessage& said) {
    const ByteVector payload = encode_view_message(said);
    world.act(to, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      Message message;
      message.kind = said.kind();
      message.payload = payload;
      views(to).on_message(*impl.state.table.find(world.id(from)), {}, message);
      return impl.end();
    });
  }
  void propose(Index from, std::uint32_t round, const ViewChange& change) {
    const ViewPtr held = view(from);
    const ByteVector encoded = encode_view_change(change);
    ViewMessage::Proposal proposal{.round = round, .value = change_value(*held, encoded), .change = encoded};
    proposal.signature = statement_of(held->number, proposal).sign(parts(from).identity, world.cluster());
    for (const Index to : running()) say(from, to, proposal);
  }
  template <class Body>
  void drop(Index from) {
    views(from).set_filter([](const NodeId&, const ViewMessage& m) { return !std::holds_alternative<Body>(m.body); });
  }
};

}  // namespace quorumor::test
