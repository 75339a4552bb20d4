// This node's own claim: only here does its incarnation rise. A claim is built and signed once and cached in the member
// table like every other claim; it changes when the node refutes, leaves, or changes its own data.
#pragma once

#include "membership/parts/needs.h"
#include "membership/spread/rumor_queue.h"

#include <array>

namespace quorumor {

class SelfClaim {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsIdentity, UsesGeneration, UsesMetadata,
                                ReadsSelf, ReadsAddresses, UsesPublicRng, UsesTable, UsesMuting, UsesQueue, UsesHealth,
                                UsesPolicy, UsesCounters, ReadsNextEvent, ReadsJoined, ReadsLeaving, UsesSilent,
                                UsesSnapshot, UsesLinks, UsesOutputs, ReadsSoftware, UsesEffects>;

  explicit SelfClaim(const Needs& needs) : s_(needs) {}

  // The first claim of this boot. Ensures: self has a core and a body, and is Alive.
  void begin(const FormerEvents& former_events);
  // Issues a new claim if this node has a root, and its body states none.
  void on_root();
  // Issues the same claim under the next incarnation, and queues it for gossip. At the end of the range the generation
  // rises instead: an incarnation never wraps, and a node that could not raise it could refute nothing any more.
  void advance(RumorQueue::Purpose purpose = RumorQueue::Purpose::news);
  // Refutes valid accusations at the current coordinate by the next incarnation, at most one a second. If all accusers
  // have been refuted before, the pause doubles each time, up to `longest` (a shortest suspicion window, so that no
  // reader's window ends meanwhile). A refutation that is due earlier follows when the pause is over.
  // Accusations that make this node suspect nowhere have a pause of kHarmlessWindows such windows, because every
  // refutation must reach all members. `doubter`: a peer that has stated its suspicion.
  void refute(Duration longest, const Member* doubter = nullptr);
  static constexpr int kHarmlessWindows = 4;  // a lone accuser's own window is six
  // True if this node has refuted kOften times in kLately, and not the same accuser each time, who may lie: perhaps
  // others cannot reach the address that it claims.
  bool is_often_accused() const noexcept;
  void on_timer();
  std::optional<Instant> next_deadline() const;
  // The result of writing the wanted generation to disk. Until it is on disk it is not used, and this process continues
  // under its last one; a failed write is repeated.
  void on_written(bool on_disk);
  // Writes it again now, if the last write has failed.
  void write_again() {
    if (wanted_) write_wanted();
  }
  // True while a later generation is being written: until then this process signs nothing that only one process may.
  bool awaits_generation() const noexcept { return wanted_.has_value(); }
  void leave();
  // States in the claims of this process that it gives up its vote.
  void retire() {
    is_retired_ = true;
    advance();
  }
  // The credential was renewed: issues the claim under its serial.
  void renewed() { advance(); }
  // The same for a new term, whose serial may be lower than the last one.
  void on_term();
  // The authority has force-left every generation up to `through`: this process continues under a later one.
  void outlive(Generation through);
  void set_metadata(Bytes metadata);
  // Handles a validly signed core of this node's id that this process did not issue. Before the node has joined, a
  // greater generation makes it take one above that (a clock was once ahead, or a disk was restored). After that, the
  // second such core means that another process uses this identity. So does a core of the same generation and session
  // key; one of another session key makes this process take a later generation.
  void meet_own(const Core& other);
  // How often this process has outbid an earlier process that still ran with its identity. The earlier process answers
  // this one's generation with the next; this one takes the next again, and the earlier process falls silent.
  std::uint64_t clones_outbid() const noexcept { return clones_outbid_; }

 private:
  static constexpr Duration kWriteAgain = 5s;
  static constexpr Duration kLately = 10min;
  static constexpr std::size_t kOften = 5;
  void move_past(Generation generation);
  void write_wanted();
  void refute_now();
  bool is_suspected(const Member* doubter) const;
  Duration pause(Duration longest) const noexcept;
  std::optional<Incarnation> next_incarnation() const noexcept;
  void rebuild(Incarnation incarnation, bool leaving);
  void announce(RumorQueue::Purpose purpose = RumorQueue::Purpose::news);

  Needs s_;
  std::optional<Instant> refuted_at_;
  struct Refutation {
    Instant at;
    NodeId accuser{};  // the first one
  };
  std::array<Refutation, kOften> refutations_{};  // the last ones, in order
  std::optional<Instant> refute_at_;              // when a delayed refutation is due
  std::optional<Generation> wanted_;              // being written, or the write failed
  Instant write_again_at_;                        // if the write failed
  FormerEvents former_events_;
  int met_higher_ = 0;
  bool is_outbidding_ = false;  // `wanted_` answers a clone
  bool is_retired_ = false;
  std::uint64_t clones_outbid_ = 0;
};

// Call when the member is about to refute its accusers at its current coordinate: notes each accuser for muting.
void note_refuted(const Needs<ReadsClock, UsesMuting>& state, const Member& member);

}  // namespace quorumor
