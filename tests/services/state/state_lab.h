// A simulated cluster, and what the tests of member state ask of it.
#pragma once

#include "services/state/member_state.h"
#include "services/state/operations.h"
#include "sim/world/authority.h"
#include "support/labs/support.h"

namespace quorumor::test {

using Values = std::map<std::string, std::string>;

inline StateChange set_to(std::string key, std::string value) {
  return {std::move(key), make_payload(std::move(value))};
}
inline StateImage image_of(const Values& values) {
  std::vector<StateChange> changes;
  for (const auto& [key, value] : values) changes.push_back(set_to(key, value));
  return StateImage{}.changed(changes, 0);
}

struct StateLab {
  using Index = sim::World::Index;
  sim::World world{1};
  Config config;

  explicit StateLab(std::size_t members, Config of_all = {}) : config(std::move(of_all)) {
    for (std::size_t i = 0; i < members; ++i) {
      add();
      if (i == 0) world.run_for(100ms);
    }
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
    world.run_for(3s);
  }

  Index add() {
    const std::size_t i = world.size();
    auto added = spec("n" + std::to_string(i), std::vector<std::size_t>(i == 0 ? 0 : 1, 0));
    added.config = config;
    world.add(added);
    world.start(i, i == 0);
    return i;
  }

  NodeParts& parts(Index i) { return CoreAccess::impl(world.core(i)).state; }
  const StateStore& store(Index i) { return parts(i).services.get<MemberStates>().store(); }
  std::uint64_t count(Index i, StateCounters::Name name) {
    std::size_t offset = 0;
    for (const ServiceDeclaration* service : declared_services()) {
      if (service == &MemberStates::kDeclaration) break;
      offset += service->counters.size();
    }
    return parts(i).counters.of_services[offset + name.index];
  }
  std::uint64_t total(StateCounters::Name name) {
    std::uint64_t sum = 0;
    for (Index i = 0; i < world.size(); ++i) sum += world.is_running(i) ? count(i, name) : 0;
    return sum;
  }

  std::optional<Failure> attempt(Index i, const std::vector<StateChange>& changes) {
    return sim::bring(world, i, [&](NodeCore& core) {
      return core.call(world.now(), ChangeState{{changes.begin(), changes.end()}});
    });
  }
  void change(Index i, const std::vector<StateChange>& changes) { REQUIRE_FALSE(attempt(i, changes).has_value()); }
  void set(Index i, std::string key, std::string value) { change(i, {set_to(std::move(key), std::move(value))}); }

  Values seen(Index reader, Index owner) const {
    Values values;
    for (const StateView& view : world.peek(reader).read(ReadStates{to_hex(world.id(owner)), ""})) {
      for (const auto& [key, value] : view.values) values[key] = *value;
    }
    return values;
  }
  // What an application knows that has only followed the events.
  Values told(Index reader, Index owner) const {
    Values values;
    for (const sim::Recorded& r : world.events()) {
      if (r.node != reader || r.event.kind != kStateNotice || r.event.id != world.id(owner)) continue;
      for (const StateChange& c : r.delivery.details<StateChangeList>())
        c.value ? void(values[c.key] = *c.value) : void(values.erase(c.key));
    }
    return values;
  }
  bool all_see(Index owner, const Values& values) const {
    for (Index i = 0; i < world.size(); ++i) {
      if (world.is_running(i) && seen(i, owner) != values) return false;
    }
    return true;
  }
  bool within(Duration limit, const std::function<bool()>& holds) {
    for (const Instant end = world.now() + limit; !holds(); world.run_for(50ms)) {
      if (world.now() >= end) return false;
    }
    return true;
  }
  bool reaches_all(Index owner, Duration limit) {
    const Values values = seen(owner, owner);
    return within(limit, [&] { return all_see(owner, values); });
  }

  // A head that `signer` makes in the name of `owner`.
  ByteVector sign(Index signer, Index owner, const StateImage& image, std::uint64_t version,
                  std::optional<Generation> generation = std::nullopt) {
    const StateHead head{world.id(owner),
                         world.credential(owner).credential.serial,
                         generation.value_or(parts(owner).generation),
                         version,
                         world.wall_of(owner),
                         static_cast<std::uint32_t>(image.size()),
                         image.root()};
    return sign_state_head(parts(signer).identity, world.cluster(), head);
  }
  // What `to` makes of a rumor from `from`.
  IntakeResult offer(Index from, Index to, Bytes record, Bytes delta) {
    IntakeResult result{};
    world.act(to, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      result = impl.intake.take({kStateRumor, record, delta}, &world.id(from));
      return impl.end();
    });
    return result;
  }
  void say(Index from, Index to, const StateMessage& message) {
    world.act(from, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      const Member& peer = *impl.state.table.find(world.id(to));
      CHECK(impl.channels.send(peer, kStateStream, encode_state_message(message)) == SendResult::queued);
      return impl.end();
    });
  }
  // Streams still work.
  void drop_datagrams_to(Index to) {
    for (Index from = 0; from < world.size(); ++from) world.set_loss(from, to, sim::World::kAll);
  }
};

}  // namespace quorumor::test
