// This node's own probes of members, at most kProbesMost at once. One machine for six kinds:
//
//   cycle   the probe of a period: a ping; after the first timeout a second one with an introduction, and relays that
//           carry a sealed ping (relayer.h); a TLS probe if there is still no answer. Scaled by local health.
//   verify  the same, because a hint or an accusation asks this observer to probe for itself. Never scaled.
//   check   the same, to judge whether a member has failed (failure_watch.h). Never scaled, and accuses nobody.
//   first   of a candidate, a member that this node knows only from others: without TLS, never scaled, and its failure
//           causes no accusation. It decides whether the candidate ranks and counts (standing.h).
//   crash   after the member's address has refused this node (services/crashes/crashes.h): two pings, relays and all
//           other paths at once, for one probe timeout. Never scaled, without TLS, and accuses nobody.
//   last    of an accused member, before it can be declared dead: two pings and two relays within a probe timeout, with
//           an accusation to refute. The probe ends there only if its silence is conclusive: this node's own paths lose
//           nothing, the target was not heard since its window began, and every relay has tried and reported no answer.
//           Otherwise it continues by TLS, with more pings and relays, to its deadline (kLastPatience). Never scaled.
//           Why: neither a lossy path nor a liar that keeps relays from trying may reduce a last probe to a single
//           ping, and a crash on good paths must still be found without delay.
//
// A member may have several addresses and relays. A probe pings each other path once: with the second ping if the last
// answer did not come directly, else when the relays have had their time; a last probe at its start. An answer proves
// that address, and this node uses it from then on. Earlier pings would let one lost datagram change the pair's path.
// A last probe also repeats its first ping at once under each other live key that the member may hold.
//
// A relay brings an answer back or sends a nack: early if it does not try, and then another is asked at once; at 80 %
// of the probe timeout if no answer came (relayer.h). Either shows that the relay, and the path to it, works.
// A relay for which the pace has no room (membership/spread/pacer.h) is not asked, so its silence counts for nothing.
//
// If a member with relays was heard in its window, a last probe also pings its last direct path.
//
// Any authenticated answer of the target to the probe's sequence ends the probe, over whatever path. The first timeout
// follows from the target's measured round trips (round_trips.h); the end is fixed, so that answers over relays have
// enough time. Timeouts grow with the round trip to the zone of the target and of each relay (zones.h), and with load
// (waits.h).
#pragma once

#include "membership/detect/address_conflicts.h"
#include "membership/detect/flap_damping.h"
#include "membership/detect/ping_times.h"
#include "membership/detect/return_path.h"
#include "membership/parts/service.h"
#include "membership/parts/stream_prober.h"
#include "membership/spread/sender.h"
#include "membership/state/transitions.h"
#include "membership/table/per_member.h"
#include "membership/table/round_trips.h"

#include <algorithm>
#include <vector>

namespace quorumor {

class Probes {
 public:
  static constexpr std::size_t kProbesMost = 128;
  static constexpr std::size_t kLastMost = 96;  // of them last probes, so that the cycle always continues
  static constexpr unsigned kLastPatience = 8;  // probe timeouts, but at most a stream_deadline

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSampler, UsesTable,
                                UsesContacts, UsesHealth, UsesPolicy, UsesCounters, UsesLinks, UsesOutputs, UsesEffects,
                                UsesServices, ReadsMuting>;

  Probes(const Needs& needs, Transitions& transitions, Sender& sender, StreamProber& streams)
      : s_(needs),
        transitions_(transitions),
        sender_(sender),
        streams_(streams),
        return_path_(needs.links.secret("quorumor sequences")),
        conflicts_(needs),
        flaps_(needs, return_path_) {}

  // False if there is no room, if the target cannot be reached (no address, no key), or if a probe of this kind is
  // already running for it.
  bool begin(Member& target, ProbeKind kind);
  // False if triage postpones a verification or a check of this member. Otherwise the probe is charged to its budget.
  bool admit(const Member& target);
  // In triage, any probe of the target except a crash probe counts as a verification and as a check.
  bool is_running(const NodeId& target, ProbeKind kind) const noexcept;
  bool has_room(ProbeKind kind = ProbeKind::cycle) const noexcept;
  std::size_t running() const noexcept { return probes_.size(); }

  // A ping outside any probe: to prove an endpoint, or as an answer to an introduction. Its ack changes nothing else.
  bool ping(Member& to, const Sender::Options& options);
  // Call at each doubt about the member. True while it may be neither verified nor accused (flap_damping.h).
  bool damps(Member& member);
  // A ping over TLS. An answer is the effect DialAnswered.
  bool dial(const Endpoint& to, Duration deadline) { return streams_.dial_probe(to, deadline, false); }
  // True if it was the answer to a probe.
  // `agrees`: the ack states the same digest as this node's.
  bool on_ack(Member& from, Sequence sequence, bool direct, bool agrees = false);
  bool wants_digests() const noexcept { return transitions_.lacks_confirmations(); }
  // True if an ack that comes from `endpoint` shows that `from` got a ping which was sent there.
  bool proves(const Member& from, const Endpoint& endpoint, Sequence sequence) const noexcept {
    return return_path_.proves(from.id(), endpoint, sequence);
  }
  // True if an ack with this sequence comes long after its probe's ping, and another ack has overtaken it.
  bool is_outrun(const Member& from, Sequence sequence) const noexcept {
    return s_.contacts[from].answered_last_ping &&
           ping_times_.is_sent_before(sequence, s_.now - 2 * s_.config.probe_timeout);
  }
  void on_nack(const Member& relay, Sequence sequence);
  void on_stream_answer(const NodeId& from);  // it has authenticated in a TLS session
  void on_timer();
  void on_erase(const Member& member);
  // The process was paused, so running probes prove nothing. They begin again at the next timer, except for last and
  // crash probes, whose owners decide that.
  void on_gap();
  std::optional<Instant> next_deadline() const;

  const AddressConflicts& conflicts() const noexcept { return conflicts_; }
  const RoundTrips& round_trips(const Member& with) const noexcept { return round_trips_[with]; }
  void add_round_trip(const Member& with, Duration took) {
    round_trips_.own(with).add(took);
    s_.services.tell(&Service::on_round_trip, with, took);
  }

  // After every unanswered ping to a proven endpoint; else once in ten seconds. Last probes have exceptions.
  bool may_introduce(const Member& to) const noexcept;

 private:
  enum class Word : std::uint8_t {
    none,      // yet; if none comes, the relay, the path to it or this node itself is in doubt
    declined,  // the relay did not try
    in_vain    // the relay tried, and no answer came
  };
  struct Asked {
    NodeId relay{};
    Instant at;
    Word word = Word::none;
  };
  struct Flight {
    ProbeKind kind = ProbeKind::cycle;
    NodeId target{};
    Coordinate at;
    Endpoint address;   // of its first ping
    Sequence sequence;  // of its pings
    Sequence carried;   // of those that relays carry; Sequence{} before the first
    boost::container::static_vector<Sequence, Paths::static_capacity> elsewhere;  // of pings on its other paths
    Instant asked_at;  // of its first ping, and then of its second
    Instant sent_at, second_at, stream_at, fails_at;
    bool second_sent = false, stream_tried = false;
    bool dialled = false;
    bool is_early = false;       // it began before `has_transport_`
    bool spared_relays = false;  // it has asked fewer than it wanted, to stay within their limits
    bool extended = false;       // a last probe that goes on to its deadline
    Instant again_at;            // of a last probe: the next ping
    unsigned pings = 1;
    boost::container::static_vector<Asked, 16> asked;

    Instant due() const noexcept;  // its next step
    bool asked_with(Sequence s) const noexcept {
      return s == sequence || (s == carried && s != Sequence{}) ||
             std::count(elsewhere.begin(), elsewhere.end(), s) != 0;
    }
  };
  void repeat_interrupted();
  void second_try(Flight& probe);
  void try_all_paths(Member& target, Flight& probe);
  void third_try(Flight& probe);
  void try_other_keys(Member& target, const Endpoint& address, Sequence sequence);
  void try_elsewhere(Flight& probe);
  void try_reserve_relays(Flight& probe);
  void ask_relays(Member& target, Flight& probe, unsigned more);
  void wait_for_relays(Flight& probe);
  bool may_relay(const Member& relay, const Member& target) const noexcept;
  void ask(Member& relay, Member& target, Flight& probe);
  void try_stream(Flight& probe);
  bool outwaits_overload(Flight& probe);
  bool is_over(Flight& probe);
  bool is_urgent_probe_over(Flight& probe);
  bool says_enough(const Member& target, const Flight& probe) const noexcept;
  void probe_again(Member& target, Flight& probe);
  void fail(const Flight& probe);
  void end(std::size_t at, bool answered);

  Needs s_;
  const Transitions& transitions_;
  Sender& sender_;
  StreamProber& streams_;
  ReturnPath return_path_;
  AddressConflicts conflicts_;
  FlapDamping flaps_;
  PingTimes ping_times_;
  PerMember<RoundTrips> round_trips_{s_.table};
  std::vector<Flight> probes_;
  std::vector<Flight> interrupted_;  // by a pause; at most kProbesMost
  // One bit for each of the last 16 answered cycle probes: the first ping was answered directly. Shows whether this
  // node's own paths lose datagrams; unanswered probes do not show that and are left out.
  std::uint16_t first_pings_ = 0xffff;
  // An ack has shown that this node's usual transport works: UDP, or streams once it knows that it lacks UDP.
  bool has_transport_ = false;
  std::array<std::byte, limits::kDatagram> sealed_{};
};

}  // namespace quorumor
