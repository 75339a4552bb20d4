// Nobody is made to send a stranger more than it got from there. Whoever forges a source address, or passes a member's
// datagrams on under another one, has the receiver answer somebody who never asked; what counts is how many bytes go
// there for each byte that seemed to come from there.
//
//  * Counted are datagrams whose source is not the address of the machine that sent them, and everything that the
//    receiver sends to that address before the call is over. The limit holds for each datagram, so it holds in all.
//  * Excused: an address that the receiver holds for proven of some member, before the call or by this datagram. An
//    outsider can let a member's own datagram come late, from where that member really is.
//  * An address at which no machine stands, or has stood, is never held for proven, whoever claims it.
//
// Bound: the addresses that machines have spoken from, before and after translation.
#include "sim/check/parts.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>

namespace quorumor::sim {
namespace {

class NoReflection final : public Checker {
 public:
  explicit NoReflection(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "no-reflection"; }

  void on_delivery(const Stage& stage, World::Index from, World::Index to, Bytes datagram) override {
    const Endpoint& source = stage.world.handed_from();
    // A router's translation is no forgery, and a machine may have roamed since it sent the datagram.
    forged_ = from >= stage.world.size() || (!stage.world.is_routed() && stage.world.endpoint(from) != source);
    if (!forged_ || !stage.cast.is_honest(to)) return;
    excused_ = is_proven(stage, to, source);
    source_ = source;
    in_ = datagram.size();
    out_ = 0;
  }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    stood_at_.insert(stage.world.endpoint(from));
    stood_at_.insert(stage.world.sent_from());
    if (forged_ && t.to == source_) out_ += t.datagram.size();
  }

  void on_delivered(const Stage& stage, World::Index, World::Index to, Bytes) override {
    if (!std::exchange(forged_, false) || !stage.cast.is_honest(to)) return;
    excused_ = excused_ || is_proven(stage, to, source_);
    if (in_force(!excused_) && out_ > limits::kAmplification * in_) {
      violated(stage,
               name_of(stage, to) + " sent " + std::to_string(out_) + " bytes to " + source_.to_string() + " for " +
                   std::to_string(in_) + " that seemed to come from there",
               shared_->trace.window(stage, to, to));
    }
    if (!stage.world.find(source_) && !stood_at_.contains(source_) && is_proven(stage, to, source_)) {
      violated(stage, name_of(stage, to) + " holds " + source_.to_string() + " for proven, where nobody is",
               shared_->trace.window(stage, to, to));
    }
  }

 private:
  static bool is_proven(const Stage& stage, World::Index node, const Endpoint& at) {
    const NodeParts& s = look_into(stage.world, node);
    const auto& all = s.table.all();
    return std::any_of(all.begin(), all.end(), [&](const Member* m) { return s.contacts[*m].proven == at; });
  }

  SharedPtr shared_;
  boost::unordered_flat_set<Endpoint, std::hash<Endpoint>> stood_at_;  // never iterated
  Endpoint source_;
  std::size_t in_ = 0, out_ = 0;
  bool forged_ = false, excused_ = false;
};

}  // namespace

std::unique_ptr<Checker> no_reflection_checker(SharedPtr shared) {
  return std::make_unique<NoReflection>(std::move(shared));
}

}  // namespace quorumor::sim
