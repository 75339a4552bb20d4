// Whom honest members deal with of their own accord, and who is alone.
//
// A partner is whoever is sent a datagram outside of a call that a datagram brought about: probes, relay requests,
// gossip. Answers (acks, what a relay forwards, what was asked for) are not chosen. Streams are not counted: a sync's
// partner is drawn as gossip's is. The first words of a leave are counted. Everybody is probed in turn, so the members
// that a node draws are counted apart: those to which no probe is under way. A link of the broadcast tree is drawn only
// at the end that has chosen it at random, and the successor in the ring of ids is never drawn.
#include "services/broadcast/tree.h"
#include "sim/cast/inspect.h"
#include "sim/cast/own_frames.h"
#include "sim/measure/parts.h"

namespace quorumor::sim {
namespace {

class Partners final : public Measure {
 public:
  void on_phase(const Stage& stage, Phase phase) override {
    phase_ = phase;
    if (phase == Phase::over) isolated_ = count_isolated(stage);
  }
  void on_delivery(const Stage&, World::Index, World::Index to, Bytes) override { answering_ = to; }
  void on_delivered(const Stage&, World::Index, World::Index, Bytes) override { answering_ = World::kNobody; }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    if (phase_ != Phase::measured || from == answering_ || from >= stage.cast.size()) return;
    if (!stage.cast.is_honest(from) || stage.cast.byzantine() == 0) return;
    const auto to = receiver_of(stage.world, from, t);
    if (!to || *to >= stage.cast.size()) return;
    if (chosen_.size() < stage.cast.size()) chosen_.resize(stage.cast.size());
    const bool lies = !stage.cast.is_honest(*to);
    chosen_[from].add(lies);
    if (chosen_.size() != drawn_.size()) drawn_.resize(chosen_.size());
    if (!is_probed(stage, from, *to) && !is_successor(stage, from, *to) && !is_on_undrawn_link(stage, from, *to, t))
      drawn_[from].add(lies);
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != Event::Kind::member_dead || !is_bystander(stage, r.node)) return;
    const auto subject = stage.world.find(r.event.id);
    if (subject && *subject < stage.cast.size() && is_to_go(stage.cast[*subject])) last_removal_ = r.at;
  }

  void on_second(const Stage& stage) override { check_removed(stage); }

  void report(const Stage& stage, RunResult& out) override {
    put_shares(out, "byzantine_partners", chosen_);
    put_shares(out, "byzantine_drawn", drawn_);
    if (!isolated_) isolated_ = count_isolated(stage);
    if (*isolated_) {
      out.figures["isolated"] = static_cast<double>((*isolated_)->members);
      out.figures["isolated_warned"] = static_cast<double>((*isolated_)->warned);
    }
    check_removed(stage);
    if (removed_at_) out.figures["removed_all_s"] = seconds_of(*removed_at_ - stage.began);
  }

 private:
  struct Chosen {
    std::uint64_t all = 0, lying = 0;
    void add(bool lies) noexcept {
      ++all;
      lying += lies ? 1 : 0;
    }
  };
  static void put_shares(RunResult& out, const char* figure, const std::vector<Chosen>& of) {
    std::vector<double> shares;
    for (const Chosen& c : of) {
      if (c.all > 0) shares.push_back(static_cast<double>(c.lying) / static_cast<double>(c.all));
    }
    if (!shares.empty()) put_samples(out, figure, std::move(shares));
  }
  static bool is_probed(const Stage& stage, World::Index by, World::Index node) {
    const Probes& probes = CoreAccess::impl(stage.world.peek(by)).probes;
    const auto is_by = [&](ProbeKind kind) { return probes.is_running(stage.world.id(node), kind); };
    return is_by(ProbeKind::cycle) || is_by(ProbeKind::verify) || is_by(ProbeKind::first) || is_by(ProbeKind::last) ||
           is_by(ProbeKind::check) || is_by(ProbeKind::crash);
  }

  static bool is_successor(const Stage& stage, World::Index from, World::Index to) {
    const auto distance = [&](World::Index i) {
      return id_prefix(stage.world.id(i)) - id_prefix(stage.world.id(from));
    };
    for (World::Index other = 0; other < stage.cast.size(); ++other) {
      if (other != from && stage.cast[other].running && distance(other) < distance(to)) return false;
    }
    return true;
  }
  bool is_on_undrawn_link(const Stage& stage, World::Index from, World::Index to, const Transmit& t) {
    const auto& tree = static_cast<const Tree&>(stage.world.peek(from).services().get<Broadcast>());
    const auto is_undrawn = [&](const Neighbour& link) {
      return !link.is_drawn && link.member->id() == stage.world.id(to);
    };
    if (std::ranges::none_of(tree.links(), is_undrawn)) return false;
    const Message* const message = frame_.open_message(stage.world, from, to, t.datagram);
    return message != nullptr && message->kind == kTreeMessage;
  }

  struct Isolated {
    std::size_t members = 0, warned = 0;
  };

  static bool is_to_go(const Cast::Role& role) {
    return role.at_fault || (!role.running && !role.left && role.boots > 0);
  }
  static bool is_bystander(const Stage& stage, World::Index i) {
    return i < stage.cast.size() && stage.cast.is_reader(i) && !stage.cast[i].at_fault && stage.world.is_running(i);
  }

  void check_removed(const Stage& stage) {
    if (stage.cast.size() > kPairsMembersMost) return;
    bool any = false, all = true;
    for (World::Index subject = 0; subject < stage.cast.size() && all; ++subject) {
      if (!is_to_go(stage.cast[subject])) continue;
      any = true;
      for (World::Index reader = 0; reader < stage.cast.size() && all; ++reader) {
        if (reader == subject || !is_bystander(stage, reader)) continue;
        const MemberState state = stage.world.state_of(subject, reader);
        all = state == MemberState::dead || state == MemberState::left;
      }
    }
    if (!any || !all) {
      removed_at_.reset();
    } else if (!removed_at_) {
      removed_at_ = last_removal_.value_or(stage.world.now());
    }
  }

  // Nothing where pairs are not followed.
  static std::optional<Isolated> count_isolated(const Stage& stage) {
    if (stage.cast.size() > kPairsMembersMost) return std::nullopt;
    Isolated out;
    if (count_readers(stage.cast) < 2) return out;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!stage.cast.is_reader(reader) || !stage.world.is_running(reader)) continue;
      bool alone = true;
      for (World::Index other = 0; other < stage.cast.size() && alone; ++other) {
        if (other == reader || !stage.cast.is_honest(other)) continue;
        alone = stage.world.state_of(other, reader) != MemberState::alive;
      }
      out.members += alone ? 1 : 0;
      out.warned += alone && !stage.world.peek(reader).stats().knows_enough ? 1 : 0;
    }
    return out;
  }

  Phase phase_ = Phase::warm_up;
  OwnFrame frame_;
  World::Index answering_ = World::kNobody;
  std::vector<Chosen> chosen_, drawn_;  // by member
  std::optional<Instant> last_removal_, removed_at_;
  std::optional<std::optional<Isolated>> isolated_;  // as of the end
};

}  // namespace

std::unique_ptr<Measure> partners_measure() { return std::make_unique<Partners>(); }

}  // namespace quorumor::sim
