// Dispatches each effect that a machine has posted (membership/parts/results/effects.h): first to the membership
// protocol, then to the other machines and the services, through their hooks.
#include "node/core/impl.h"

namespace quorumor {
namespace {

struct Consequences {
  CoreAccess::Impl& i;

  void operator()(const MemberEvicted& e) const { i.connections.drop(e.member); }

  void operator()(const FeatureOrdered&) const { i.connections.close_forbidden(); }

  void operator()(const StreamEnded& e) const {
    if (e.succeeded) i.intake.on_answer(e.peer);
    const bool was_joined = i.state.joined;  // this sync may change that
    CoreAccess::Impl::each(i, [&](auto& m) {
      if constexpr (requires { m.on_sync_ended(e, was_joined); }) {
        if (e.purpose != StreamPurpose::probe) m.on_sync_ended(e, was_joined);
      }
    });
    if (e.succeeded) i.probes.on_stream_answer(e.peer);
    // A node that restarted without a list would take itself for the whole cluster, and its own word for a quorum.
    const bool has_grown = i.writer.head.live_peak < std::min(i.state.basis(), Census::kLeast);
    if (e.succeeded && has_grown) i.snapshot_at = std::min(i.snapshot_at, i.state.now + 1s);
  }

  void operator()(const ProbeResult& e) const { i.watch.on_result(e); }
  void operator()(const MemberAccused& e) const { i.watch.on_accused(e.subject); }
  void operator()(const ProbeWished& e) const { i.watch.on_probe_wished(e.subject); }
  void operator()(const LastProbeDue& e) const { i.watch.on_last_probe_due(e.subject); }
  void operator()(const RecordHeld& e) const {
    i.frames.on_held(e);
    if (e.kind == RumorKind::core) i.watch.on_claim(e.id);
    if (e.kind == RumorKind::credential && e.id == i.state.id()) i.transitions.names().on_credential(*i.state.self);
  }
  void operator()(const DigestConfirmed& e) const { i.transitions.on_digest_confirmed(e.member); }
  void operator()(const BodyChanged& e) const {
    const Member* const member = i.state.table.find(e.member);
    if (member != nullptr && member->met) i.probe_cycle.prove(e.member);  // it may have a new address
  }
  void operator()(const MemberForgotten& e) const {
    if (Member* const member = i.state.table.find(e.member)) i.forget(*member);
  }
  void operator()(const MemberDenied& e) const {
    Sender::Options options = Sender::bare();
    options.is_denied = true;
    if (Member* const member = i.state.table.find(e.member)) i.probes.ping(*member, options);
  }
  void operator()(const SessionKeySwitched&) const { i.channels.reopen_all(); }
  template <class OfServices>
  void operator()(const OfServices&) const {}
};

}  // namespace

void NodeCore::Impl::settle() {
  const auto dispatch = [this](const auto& effect) {
    Consequences{*this}(effect);
    each(*this, [&effect](auto& m) {
      if constexpr (requires { m.on_effect(effect); }) m.on_effect(effect);
    });
  };
  do {
    while (const auto effect = state.effects.next()) {
      std::visit(dispatch, *effect);
      state.services.tell(&Service::on_effect, *effect);
    }
  } while (tell_ring());
}

// True if the ring has changed, by whomever: then each machine hears of it, and may change it again.
bool NodeCore::Impl::tell_ring() {
  if (state.ring.version() == ring_told) return false;
  ring_told = state.ring.version();
  state.links.forget_epochs_not_in(state.ring);
  state.adapt_policy();
  each(*this, [](auto& m) {
    if constexpr (requires { m.on_ring(); }) m.on_ring();
  });
  return true;
}

}  // namespace quorumor
