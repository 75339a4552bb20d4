// No honest reader declares dead an honest member that it can reach, as long as no more members lie than the policy
// tolerates. Reach is judged by the reader's own last probe, which is what the protocol promises to take first:
//
//   answered   The probe's ping, sent the moment the probe began, was accepted by the subject's process, and what that
//              process sent back in the same call arrived before the declaration. Seen datagram by datagram, so that
//              loss, pauses and cuts are all in it.
//   reachable  For the whole time in which a last probe must have been, both directions were clear (NetworkModel), the
//              round trip fits into the probe timeout at its worst, the subject's process ran, and could read what the
//              reader speaks under: then a probe that was taken would have been answered. So a probe that was never
//              taken is no excuse.
//
// `reachable` is about a direct path: no closed port on it, and no filter in front of the subject.
//
// The same holds for the flag `failed`: no reader sets it by its own probes for a member that was reachable throughout
// the last two shortest windows, however many members lie. While the liars are within the tolerated share, that also
// holds for a hidden member that was connected by honest open members, whichever relays it names (in_touch.h).
//
// Nothing is said of a reader or subject that was blocked in that time: its probes left, or were answered, too late.
// Nor is a member `reachable` if the socket of either has overflowed in that time.
//
// A reader that holds an earlier process of the subject is right to call that one dead. Without defense nobody promises
// this: the figures count false deaths there, and this says nothing.
// Bound: one entry for each pair of a reader and a member that it doubts now, and one for each member.
#include "membership/parts/twins.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>

namespace quorumor::sim {
namespace {

std::uint64_t tag_of(Bytes datagram) {
  return datagram.size() < 8 ? 0 : load_le<std::uint64_t>(datagram.last(8).data());
}

class NoFalseDeath final : public Checker {
 public:
  explicit NoFalseDeath(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "no-false-death"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    shared_->trace.note(stage, r);
    const bool has_first_key = r.event.kind == Event::Kind::joined && stage.world.term_of(r.node) > 1;
    if (r.event.kind == Event::Kind::epoch_began || has_first_key) epoch_began_[r.node] = stage.world.now();
    const bool is_unanswered = r.event.kind == Event::Kind::member_failed && r.event.reason == Transitions::kNoAnswer;
    const auto subject = is_unanswered ? stage.world.find(r.event.id) : subject_of(stage, r.event);
    if (!subject || !stage.cast.is_honest(r.node) || !stage.cast.is_honest(*subject)) return;
    if (is_unanswered) return judge_failure(stage, r, *subject);
    const std::uint64_t pair = pair_key(r.node, *subject);
    switch (r.event.kind) {
      case Event::Kind::member_suspect:
      case Event::Kind::member_unreachable: doubted_.try_emplace(pair); return;
      case Event::Kind::member_dead: judge(stage, r, *subject); break;
      default: break;
    }
    if (r.event.kind != Event::Kind::member_updated) doubted_.erase(pair);
  }

  // What is done to links is in force from now on; what held before is not known any more. Whatever is not known to be
  // done to processes may be done to links.
  void on_action(const Stage& stage, const std::string& what, World::Index) override {
    static constexpr std::string_view kToProcesses[] = {"start",  "restart", "crash",   "leave", "pause",
                                                        "resume", "block",   "unblock", "join",  "event",
                                                        "rotate", "retire",  "skew",    "renew", "wipe",
                                                        "reach",  "left",    "discard", "calm",  "operation:"};
    const std::string_view word = std::string_view(what).substr(0, what.find(' '));  // "rotate refused (...)"
    const bool links = std::find(std::begin(kToProcesses), std::end(kToProcesses), word) == std::end(kToProcesses);
    if (links) changed_at_ = stage.world.now();
  }
  void on_phase(const Stage& stage, Phase) override { changed_at_ = stage.world.now(); }

  // Every death that is judged is a violation, so the coverage is sampled: could one pair's death be judged now?
  void on_second(const Stage& stage) override {
    const std::size_t n = stage.cast.size();
    if (n < 2) return;
    const World::Index reader = ++samples_ % n, subject = samples_ / n % n;
    const auto runs = [&](World::Index i) { return stage.cast.is_reader(i) && stage.world.is_running(i); };
    if (reader == subject || !runs(reader) || !runs(subject)) return;
    in_force(stage.cast.byzantine() <= look_into(stage.world, reader).policy->quorum().tolerated &&
             was_reachable(stage, reader, subject, probed_since(stage, reader)));
  }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    if (doubted_.empty() && !in_hand_) return;
    const auto to = receiver_of(stage.world, from, t);
    if (!to) return;
    if (in_hand_ && in_hand_->to == from && in_hand_->from == *to) in_hand_->answers.push_back(tag_of(t.datagram));
    const auto found = doubted_.find(pair_key(from, *to));
    if (found == doubted_.end() || !stage.world.is_running(from)) return;
    const Member* member = held_by(stage.world, from, stage.world.id(*to));
    if (member == nullptr) return;
    // An answer to a hidden member goes to the source of its datagram, where no probe does.
    if (!claims(*member, t.to) && look_into(stage.world, from).contacts[*member].proven != t.to) return;
    const Doubt* const doubt = CoreAccess::impl(stage.world.peek(from)).transitions.doubt(*member);
    if (doubt == nullptr || doubt->probe != LastProbe::running) return;
    Asked& asked = found->second;
    if (asked.probe != doubt->probe_at) asked = {doubt->probe_at, stage.world.now(), {}, {}, false};
    if (asked.at == stage.world.now()) asked.pings.push_back(tag_of(t.datagram));
  }

  void on_delivery(const Stage& stage, World::Index from, World::Index to, Bytes datagram) override {
    in_hand_.reset();
    answer_.reset();
    if (doubted_.empty() || from == World::kNobody) return;
    const std::uint64_t tag = tag_of(datagram);
    if (const auto asked = doubted_.find(pair_key(to, from)); asked != doubted_.end()) {
      const auto& answers = asked->second.answers;
      if (std::find(answers.begin(), answers.end(), tag) != answers.end()) {
        answer_ = InHand{to, from, accepted_messages(look_into(stage.world, to)), {}};
      }
    }
    const auto found = doubted_.find(pair_key(from, to));
    if (found == doubted_.end()) return;
    const auto& pings = found->second.pings;
    if (std::find(pings.begin(), pings.end(), tag) == pings.end()) return;
    in_hand_ = InHand{from, to, accepted_messages(look_into(stage.world, to)), {}};
  }

  void on_delivered(const Stage& stage, World::Index, World::Index to, Bytes) override {
    // Who holds few peers' keys may not be able to open an answer that was overtaken.
    if (answer_ && accepted_messages(look_into(stage.world, to)) != answer_->accepted) {
      // The answer may have ended the doubt, and must then not count for the next one.
      const auto doubt = doubted_.find(pair_key(to, answer_->to));
      if (doubt != doubted_.end()) doubt->second.answered = true;
    }
    answer_.reset();
    if (in_hand_ && accepted_messages(look_into(stage.world, to)) != in_hand_->accepted) {
      auto& answers = doubted_[pair_key(in_hand_->from, to)].answers;
      answers.insert(answers.end(), in_hand_->answers.begin(), in_hand_->answers.end());
    }
    in_hand_.reset();
  }

 private:
  // A reader's last probe of a subject.
  struct Asked {
    Instant probe;                       // as it was planned: which probe it is
    Instant at;                          // when it began
    std::vector<std::uint64_t> pings;    // tags of what was sent then, directly
    std::vector<std::uint64_t> answers;  // tags of what came back from the subject because of them
    bool answered = false;
  };
  // A last probe's ping that the subject's process is being handed.
  struct InHand {
    World::Index from = 0, to = 0;
    std::uint64_t accepted = 0;
    std::vector<std::uint64_t> answers;
  };

  // The event is about the subject's present process, which runs, and neither side was blocked since then.
  static bool is_about_running(const Stage& stage, const Recorded& r, World::Index subject, Instant since) {
    const Cast::Role& role = stage.cast[subject];
    if (!role.running || role.paused || role.left || role.revoked || !stage.world.is_running(subject)) return false;
    const NodeParts& own = look_into(stage.world, subject);
    const bool ends = own.silent || own.leaving || !own.joined || !own.self->core;
    if (ends || own.self->core->core.at.generation != r.event.generation) return false;
    return !was_blocked(stage, r.node, since) && !was_blocked(stage, subject, since);
  }

  void judge_failure(const Stage& stage, const Recorded& r, World::Index subject) {
    const Duration window = CoreAccess::impl(stage.world.peek(r.node)).transitions.window_min();
    const Instant since = stage.world.now() - stage.world.clock(r.node).world_duration_of(2 * window);
    if (!is_about_running(stage, r, subject, since)) return;
    if (!was_reachable(stage, r.node, subject, since) && !was_connected(stage, r.node, subject, since)) return;
    violated(stage, name_of(stage, r.node) + " reported " + name_of(stage, subject) + " as failed over a working path",
             shared_->trace.window(stage, r.node, subject));
  }

  void judge(const Stage& stage, const Recorded& r, World::Index subject) {
    const Instant since = probed_since(stage, r.node);
    if (!is_about_running(stage, r, subject, since)) return;
    const NodeParts& reader = look_into(stage.world, r.node);
    if (!reader.policy->probes_itself()) return;
    if (stage.cast.byzantine() > reader.policy->quorum().tolerated) return;
    const auto found = doubted_.find(pair_key(r.node, subject));
    const bool answered = found != doubted_.end() && found->second.answered;
    if (!answered && !was_reachable(stage, r.node, subject, since)) return;
    violated(stage,
             name_of(stage, r.node) + " declared " + name_of(stage, subject) + " dead although " +
                 (answered ? "it answered the last probe" : "a last probe would have been answered"),
             shared_->trace.window(stage, r.node, subject));
  }

  // A last probe begins within one period and one probe timeout of the declaration, and ends after a probe timeout.
  // Nothing is said of the targets of an on-path attacker, whose drops the network model does not know, or of a node
  // that holds few peers' keys and so does not open overtaken frames.
  bool could_read_frames(const Stage& stage, World::Index reader, World::Index subject, Instant since) const {
    const World& world = stage.world;
    if (stage.scenario.cluster.links_active != 0) return false;
    const Cast::Role& role = stage.cast[subject];
    const bool ran = role.started_at.value_or(world.now()) < since && role.resumed_at.value_or(since) <= since;
    if (!ran || changed_at_ > since) return false;
    // The paths of tests and fuzzers have no declared targets.
    const bool is_attacked = stage.scenario.adversaries.empty() || stage.cast.is_attacked_since(reader, since) ||
                             stage.cast.is_attacked_since(subject, since);
    if (world.has_paths() && is_attacked) return false;
    if (world.overflowed_at(reader) >= since || world.overflowed_at(subject) >= since) return false;
    if (!shares_epoch(stage, reader, subject, since)) return false;
    // A restored keymaster has given the reader's id to another key, so the subject cannot open the reader's frames.
    return !is_disputed(look_into(world, subject), world.credential(reader).credential);
  }

  bool was_reachable(const Stage& stage, World::Index reader, World::Index subject, Instant since) const {
    const World& world = stage.world;
    if (!could_read_frames(stage, reader, subject, since)) return false;
    const NodeParts& state = look_into(world, reader);
    const Config& config = state.config;
    const Instant now = world.now();
    const Member* member = state.table.find(world.id(subject));
    if (member == nullptr || !knows_address(world, reader, subject, *member, since) ||
        !is_unfiltered(world, reader, subject))
      return false;
    const Duration timeout = world.clock(reader).world_duration_of(config.probe_timeout);
    if (worst(world, reader, subject) + worst(world, subject, reader) >= timeout) return false;
    for (Instant at = since; at < now; at += kStep) {
      if (!is_clear_both_ways(world, at, reader, subject)) return false;
    }
    return is_clear_both_ways(world, now, reader, subject);
  }

  // A claimed address counts without the reader's proof if the network leads from it to the subject, and no queue on
  // either uplink can have held that proof up.
  static bool knows_address(const World& world, World::Index reader, World::Index subject, const Member& member,
                            Instant since) {
    const auto leads_there = [&](const Endpoint& address) { return world.destination(reader, address) == subject; };
    const auto& proven = look_into(world, reader).contacts[member].proven;
    if (proven && leads_there(*proven)) return true;
    if (world.congested_until(reader) > since || world.congested_until(subject) > since) return false;
    return member.body && std::ranges::any_of(member.body->endpoints, leads_there);
  }

  bool was_connected(const Stage& stage, World::Index reader, World::Index subject, Instant since) const {
    const NodeParts& state = look_into(stage.world, reader);
    const Member* const member = state.table.find(stage.world.id(subject));
    return member != nullptr && has_relays(*member) && stage.cast.byzantine() <= state.policy->quorum().tolerated &&
           could_read_frames(stage, reader, subject, since) && are_connected_by_relays(stage, reader, subject, since);
  }

  // Sides of a partition that rotated and retired cannot read one another until they have synced over TLS. What came to
  // the reader a moment ago may have come after its probe.
  bool shares_epoch(const Stage& stage, World::Index reader, World::Index subject, Instant since) const {
    const auto began = epoch_began_.find(reader);
    if (began != epoch_began_.end() && began->second > since) return false;
    // In a later term, a running subject may have been without any key until it took its last one.
    const auto taken = epoch_began_.find(subject);
    const bool has_new_key = taken != epoch_began_.end() && taken->second > since;
    if (stage.world.term_since(subject) > since || (has_new_key && stage.world.term_of(subject) > 1)) return false;
    const Keyring& theirs = look_into(stage.world, subject).ring;
    const auto& held = look_into(stage.world, reader).ring.entries();
    return std::any_of(held.begin(), held.end(), [&](const Keyring::Entry& entry) {
      return entry.has_key() && theirs.find_readable(entry.name()) != nullptr;
    });
  }

  static Instant probed_since(const Stage& stage, World::Index reader) {
    const Config& config = look_into(stage.world, reader).config;
    return stage.world.now() -
           stage.world.clock(reader).world_duration_of(config.probe_interval + config.probe_timeout);
  }

  static bool was_blocked(const Stage& stage, World::Index i, Instant since) {
    const Cast::Role& role = stage.cast[i];
    return role.blocked || (role.unblocked_at && *role.unblocked_at > since);
  }

  // The subject's router admits a ping at any time; the reader's router admits the ack because of the ping.
  static bool is_unfiltered(const World& world, World::Index reader, World::Index subject) {
    const auto passes = [&](World::Index i) {
      return !world.ports(i).is_udp_blocked && world.ports(i).datagram_max >= kFullDatagram;
    };
    return passes(reader) && passes(subject) && (!world.is_filtered(subject) || world.is_neighbor(reader, subject));
  }

  static bool is_clear_both_ways(const World& world, Instant at, World::Index a, World::Index b) {
    return world.network().is_clear(at, a, b) && world.network().is_clear(at, b, a);
  }

  static Duration worst(const World& world, World::Index from, World::Index to) {
    const NetworkModel::Link link = world.network().link(from, to);
    return link.latency.most + (link.reorder_ppm > 0 ? link.reorder_delay : Duration::zero());
  }

  static constexpr Duration kStep = 20ms;  // shorter than any flip-flop's turn that a scenario is likely to have
  SharedPtr shared_;
  boost::unordered_flat_map<std::uint64_t, Asked> doubted_;       // by reader and subject; never iterated
  boost::unordered_flat_map<World::Index, Instant> epoch_began_;  // when a member last took one
  std::optional<InHand> in_hand_;
  std::optional<InHand> answer_;  // to such a ping, that the reader is being handed
  Instant changed_at_;
  std::size_t samples_ = 0;
};

}  // namespace

std::unique_ptr<Checker> no_false_death_checker(SharedPtr shared) {
  return std::make_unique<NoFalseDeath>(std::move(shared));
}

}  // namespace quorumor::sim
