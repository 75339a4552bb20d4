// What operators and applications ask of the nodes of the target `core`, at any moment and in any state: before a node
// has joined, while it leaves, after it was revoked. A node may refuse a command, but must then say why.
#pragma once

#include "core_script.h"
#include "defense/certificate/check.h"
#include "forced_leaves.h"
#include "membership/state/forget_member.h"
#include "node/core/explanation.h"
#include "services/events/commands.h"
#include "services/joining/commands.h"
#include "services/keys/keymaster/commands.h"
#include "services/keys/keymaster/keymaster.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"

#include <cstdio>

namespace quorumor::fuzz {

class Command {
 public:
  using Index = sim::World::Index;

  // `number`: of the command in its script.
  Command(sim::World& world, const CoreScript::Step& step, std::size_t number)
      : world_(world),
        step_(step),
        number_(number),
        at_(step.who % 16U % world.size()),
        other_(step.who / 16U % world.size()) {}

  // Adds a forced leave to `forced`.
  void give(ForcedLeaves& forced) {
    if (!takes_commands(world_, at_)) return;
    const Instant now = world_.now();
    StreamId stream = 0;
    switch (step_.what) {
      case Do::ask: return ask();
      case Do::tag: return tag();
      case Do::force_leave: return force_leave(forced);
      case Do::forget: return order([&](NodeCore& c) { return c.call(now, ForgetMember{world_.spec(other_).name}); });
      case Do::sync: return order([&](NodeCore& c) { return c.call(now, BeginSync{world_.id(other_), stream}); });
      case Do::resume: return resume();
      case Do::endorse: return endorse();
      case Do::retune: return retune();
      case Do::dial: return dial();
      case Do::adopt: return adopt();
      case Do::burst: return burst();
      case Do::propose: return propose();
      default: return inspect();
    }
  }

  // From now on the application of this node answers queries, in the way that the question's first byte says.
  static void answer_queries(sim::World& world, Index node) {
    world.add_meddler(node, [&world, node](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        const auto* const event = delivery_in(output);
        if (event == nullptr || event->kind != Event::Kind::query) continue;
        world.call_at(world.now(), [&world, node, query = *event] { answer(world, node, query); });
      }
      return outputs;
    });
  }

 private:
  static bool takes_commands(const sim::World& world, Index node) {
    return world.is_running(node) && !world.is_paused(node);
  }
  static void answer(sim::World& world, Index node, const Delivery& query) {
    const unsigned how = query.payload.empty() ? 0 : std::to_integer<unsigned>(query.payload.front());
    const auto say = [&](AnswerStatus status, const ByteVector& payload) {
      if (!takes_commands(world, node)) return;
      world.act(node, [&](NodeCore& core) { return core.call(world.now(), AnswerQuery{query, status, payload}); });
    };
    say(how % 3 == 0 ? AnswerStatus::received : AnswerStatus::working, {});
    if (how % 3 == 1) say(AnswerStatus::answered, ByteVector(4 * how));
  }

  template <class Error>
  static void explain(const std::optional<Error>& error) {
    QUORUMOR_ASSERT(!error || !std::string(to_string(*error)).empty());
  }
  template <class Call>
  void order(const Call& call) {
    explain(sim::bring(world_, at_, call));
  }
  bool bit(unsigned which) const noexcept { return (step_.how >> which & 1) != 0; }

  void ask() {
    Question question{step_.when, "uptime", {std::byte{step_.how}}, 1ms + 10ms * step_.how, {}};
    if (bit(0)) question.of.names = {world_.spec(other_).name};
    if (bit(1)) question.of.tags = {{"role", {"", "x"}}};
    question.of.wants_acks = !bit(2);
    sim::bring(world_, at_, [&](NodeCore& core) { return core.call(world_.now(), AskQuery{question}); });
  }
  void tag() {
    const auto tags = encode_tags({{"role", std::string(2U * step_.how, 'x')}});
    if (tags) QUORUMOR_ASSERT(world_.core(at_).set_metadata(world_.now(), *tags));
  }
  void force_leave(ForcedLeaves& forced) {
    forced.add(world_, other_, at_);
    explain(sim::force_leave(world_, other_, at_));
  }
  void resume() {
    ByteArray<32> entropy{static_cast<std::byte>(number_)};  // never the same twice
    world_.act(at_, [&](NodeCore& core) { return core.resume(world_.now(), world_.wall_of(at_), entropy); });
  }
  void endorse() {
    const ByteArray<32> seed{std::byte{step_.how}};
    const Endorsement standby{SigningKey::from_seed(seed).public_key(), wall_from_seconds(1'700'000'000)};
    const std::array records{sign_endorsement(world_.authority(), world_.cluster(), standby)};
    order([&](NodeCore& core) { return core.call(world_.now(), Endorse{records}); });
  }
  // A rotation that changes the cluster's parameters.
  void retune() {
    RotateOptions options;
    if (bit(0)) options.suite = bit(1) ? Suite::aes256_gcm : Suite::chacha20_poly1305;
    if (bit(2)) options.beta_ppm = 22'000U * (step_.who / 16U);  // up to a third
    if (bit(3)) options.min_interval_s = step_.how / 16U;
    if (bit(4)) options.path_attacker = bit(5);
    world_.act(at_, [&](NodeCore& core) { return core.call(world_.now(), WriteAgain{}); });
    order([&](NodeCore& core) { return core.call(world_.now(), Rotate{options}); });
  }
  void dial() {
    const std::array seeds{bit(0) ? Endpoint::v4(203, 0, 113, step_.how, 7947) : world_.endpoint(other_)};
    world_.act(at_, [&](NodeCore& core) {
      return bit(1) ? core.call(world_.now(), SetNamedSeeds{seeds, seeds}) : core.call(world_.now(), AddSeeds{seeds});
    });
  }
  void adopt() {
    const KeysView keys = world_.peek(at_).read(ReadKeys{});
    const std::uint64_t chain = keys.foreign.empty() ? keys.chain + step_.how : keys.foreign.front().name;
    order([&](NodeCore& core) { return core.call(world_.now(), AdoptChain{chain}); });
  }
  void burst() {
    for (unsigned n = 0; n <= step_.how / 4U; ++n) world_.broadcast(at_, "burst", "x", bit(0) ? 300ms : 60s);
  }
  // Each bit of `how` is a member that signs.
  void propose() {
    for (unsigned i = 0; i < 8 && i < world_.size(); ++i) {
      if (bit(i) && takes_commands(world_, i)) world_.broadcast(i, "agree", "", other_ == 0 ? 60s : 1s, true);
    }
  }

  // All that an operator can ask. A stranger must be convinced by each certificate that a node makes.
  void inspect() const {
    const NodeCore& core = world_.peek(at_);
    const Instant now = world_.now();
    for (const EpochView& epoch : core.read(ReadKeys{}).epochs) core.read(ReadLaggards{epoch.epoch, 2});
    core.for_each_peer(now, [](const PeerView&) {});
    core.read(ReadReachedSeeds{});
    explain(core.services().get<Keymaster>().check());
    core.for_each_member([&](const MemberView& member) {
      QUORUMOR_ASSERT(member.state == MemberState::unknown || core.explain(now, member.name));
      const ByteVector file = core.certify(member.id);
      if (file.empty()) return;
      // The cluster may have shrunk far below its census: this stranger knows the size.
      const auto death = decode_certificate(file).value().certificate.death;
      const auto size = death ? std::optional(death->members) : std::nullopt;
      const CertificateReport report = check_certificate(world_.authority().public_key(), file, size);
      if (!report.follows) std::fprintf(stderr, "broken promise certified: %s\n", report.findings.back().text.c_str());
      QUORUMOR_ASSERT(report.follows);
    });
  }

  sim::World& world_;
  CoreScript::Step step_;
  std::size_t number_;
  Index at_, other_;
};

}  // namespace quorumor::fuzz
