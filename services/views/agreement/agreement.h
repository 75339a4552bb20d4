// One Tendermint decision (Buchman, Kwon, Milosevic: "The latest gossip on BFT consensus", arXiv 1807.04938,
// algorithm 1) as a deterministic state machine. The caller authenticates messages, writes the disk and sends.
//
// The *voters* decide one *value*, a hash whose *content* only the caller knows. At most f of them lie. They try in
// numbered *rounds*, each with a proposal and two *steps* of voting: prevotes and precommits. A vote for *nil* is a
// vote for no value. A voter that precommits a value *locks* it, and prevotes no other until it sees a newer quorum of
// prevotes. services/views/voter.h is the caller, and docs/protocol/views.md has the protocol.
//
// Safety: with at most f liars, no two honest voters decide different values, whatever the network does, and an honest
// voter judged the decided value kGood. Liveness: once a quorum of honest voters is connected, with delays well below
// `timeout_max`, and they judge each other's candidates kGood, they decide.
//
// The timeout T begins at `timeout`, and grows by `timeout_growth` up to `timeout_max`: with each round since this
// voter was last idle, and for good with each round in which a value came too late. So rounds that fail only because
// voters refuse the proposal do not lengthen T for good.
//
// A round:
//  1. The proposer proposes its valid value (the latest with a quorum of prevotes), or otherwise its candidate.
//  2. A voter prevotes the proposal if its lock allows that, and the value is kGood or had a quorum of prevotes. It
//     prevotes nil after 2 T, or at once if the proposer has failed.
//  3. On a quorum of prevotes for a value, it locks and precommits the value. It precommits nil on a quorum of nil
//     prevotes, or T after a quorum has prevoted anything or more than f voters have precommitted.
//  4. A quorum of precommits for a value decides. The next round starts 3 T after a quorum has precommitted anything,
//     or at once if the prevotes were nil as well. A voter skips to a round that more than f voters have reached.
//
// The paper assumes that every message reaches everyone. Here messages may be lost and memory is bounded:
//  * A vote also shows that its voter has passed all earlier steps, so only the latest votes need to be repeated.
//  * Only a voter's first vote in a step counts. A quorum that contains a liar's other vote arrives whole: prevotes
//    through on_prevote_quorum, and precommits as a certificate that makes the caller drop this machine.
//  * Votes are held for the previous, current and next round, and for each voter's highest round: at most 8 a voter.
//    Proposals are held for the current and next round.
//  * A voter is idle (no timer, no new vote) unless its caller has a change, it has a valid value, or more than f
//    voters have voted in its round. If a change is withdrawn, the voters become idle again in the next round.
//
// Liars can still waste the rounds in which they propose, lengthen T by late votes, and keep a voter that has voted
// repeating its votes.
//
// Use: pass messages to on_*, then call advance(). Also call advance() after construction, at next_timeout(), and
// when an answer of the Host may have changed. on_vote and advance take O(voters).
#pragma once

#include "base/backoff.h"
#include "base/time.h"
#include "crypto/primitives/hash.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumor::agreement {

using Voter = std::uint32_t;  // 0 .. voters - 1
using Round = std::uint32_t;
inline constexpr Round kLastRound = 0x7fff'ffff;  // messages of later rounds are dropped

// Any two quorums share more than f voters, and therefore an honest one.
constexpr std::uint32_t quorum_of(std::uint32_t voters, std::uint32_t liars) { return (voters + liars) / 2 + 1; }

struct Settings {
  std::uint32_t voters{};  // c
  std::uint32_t liars{};   // f
  std::uint32_t quorum{};  // quorum_of(c, f)
  Voter self{};
  Duration timeout{250ms};  // should cover a disk write and a message's delay
  Duration timeout_growth{50ms};
  Duration timeout_max{10s};
  Duration repeat_pause_min{};  // before messages are sent again
};

enum class Phase : std::uint8_t { kPrevote, kPrecommit };

struct Vote {
  Voter voter{};
  Round round{};
  Phase phase{};
  std::optional<Digest> value{};  // nullopt is nil
  bool operator==(const Vote&) const = default;
};

struct Proposal {
  Round round{};
  Digest value{};
  std::optional<Round> valid_round{};  // an earlier round whose quorum of prevotes for `value` the proposal carries
  bool operator==(const Proposal&) const = default;
};

// A value that a quorum voted for in a round.
struct Backed {
  Round round{};
  Digest value{};
  bool operator==(const Backed&) const = default;
};

// What a voter restarts from. The step follows from the rounds of the two votes.
// With `valid`, the caller stores the value's content and its quorum of signed prevotes. Without them, a cluster that
// restarts whole could neither propose the value again nor release its locks.
struct Durable {
  Round round{};
  std::optional<Proposal> proposal{};  // this voter's latest; like the votes, it may be of an earlier round
  std::optional<Vote> prevote{};
  std::optional<Vote> precommit{};
  std::optional<Backed> locked{};  // the latest value that this voter precommitted
  std::optional<Backed> valid{};   // the latest known quorum of prevotes; never older than `locked`
  bool operator==(const Durable&) const = default;
};

enum class Judgement : std::uint8_t {
  kUnusable,  // the content is missing or malformed: this voter never votes for it while that lasts
  kNotYet,    // well formed, but this voter lacks its own evidence; a quorum of prevotes replaces that
  kGood,
};

// What the machine asks its caller, only during advance(). All answers except proposer() may change between calls.
class Host {
 public:
  virtual ~Host() = default;
  // The same at every voter. It must rotate through all voters.
  virtual Voter proposer(Round round) const = 0;
  // Only a hint that saves a timeout. It must not stay true for voters that are reachable.
  virtual bool is_failed(Voter voter) const = 0;
  // True if the caller wants something decided. That makes an idle voter take part in the round.
  virtual bool has_change() const = 0;
  // True if the caller holds its change back after refusals. Such a voter starts no round, but follows any other voter
  // into one.
  virtual bool has_paused_change() const { return false; }
  // The value that this voter would propose now, if any. Asked until it gives one, once it is this voter's turn.
  virtual std::optional<Digest> candidate() = 0;
  virtual Judgement judge(const Digest& value) = 0;
};

// To be done in the order of the fields. Nothing after `store` may leave the node until `store` is on disk, and until
// every earlier `store` is on disk or replaced.
struct Actions {
  std::optional<Durable> store{};
  // To all other voters. The machine has already counted them. They are new or, while nothing moves, repeated after
  // T, 2 T, 4 T and then every 8 T, where T counts as four base timeouts at most. A repeated proposal may be skipped
  // if its content or its quorum is gone.
  std::optional<Proposal> proposal{};
  std::vector<Vote> votes{};
  // Set with a repetition: send the content and the prevotes of this value, for on_prevote_quorum. The proposers of
  // this round and the next need them each time; the other voters may take turns.
  std::optional<Backed> share{};
  // These voters prevoted in a round that this idle voter has left. Send them state().precommit.
  std::vector<Voter> behind{};
  // Reported once; the machine then does nothing more. The caller must bring the precommits of this round and value
  // to every voter that has not decided. The content may be missing here; an honest voter has stored it.
  std::optional<Backed> decision{};
};

enum class Intake : std::uint8_t {
  kHeld,           // keep the signed message while holds() says so
  kIgnored,        // a duplicate, out of range, or of a round that is not held
  kContradiction,  // its sender said something else in the same step; the first message stays
};

class Agreement {
 public:
  // Requires: self < voters, liars < quorum <= voters, positive timeouts. `stored` is the last Actions::store of this
  // voter for this decision, if any.
  explicit Agreement(const Settings& settings, const Durable& stored = {});

  // Requires: the proposer of its round signed it, and the caller has verified the quorum of `valid_round`.
  Intake on_proposal(const Proposal& proposal);
  // Requires: its voter signed it. Pass duplicates too: they show who is behind.
  Intake on_vote(const Vote& vote);
  // Requires: the caller has verified a quorum of prevotes, and has the value's well-formed content.
  // kHeld: it is now state().valid.
  Intake on_prevote_quorum(const Backed& backed);

  // When state().valid changes here, or a decision is reported, the quorum consists of votes that were kHeld and of
  // this voter's own. So collect their signatures first, and only then discard what holds() no longer names.
  Actions advance(Instant now, Host& host);
  // As of the last advance(). nullopt: idle or decided.
  std::optional<Instant> next_timeout() const;

  const Durable& state() const { return state_; }
  const std::optional<Backed>& decision() const { return decision_; }
  bool holds(const Vote& vote) const;
  // Whether a held proposal, the lock or the valid value names `value`. The caller keeps the content of these.
  bool needs(const Digest& value) const;
  // A value has come too late within the last rotation of the proposers, which takes one round for each voter.
  // Rounds then fail by timing, not by refusal.
  bool is_slow() const {
    return last_late_round_ && state_.round <= std::uint64_t{*last_late_round_} + settings_.voters;
  }

 private:
  struct Timers {
    std::optional<Instant> propose{};
    std::optional<Instant> prevote{};
    std::optional<Instant> precommit{};
    std::optional<Instant> repeat{};
  };

  bool apply_next_rule(Instant now, Host& host, Actions& actions);
  bool try_propose(Host& host, Actions& actions);
  bool try_prevote(Instant now, Host& host, Actions& actions);
  bool try_precommit(Instant now, Actions& actions);
  bool try_next_round(Instant now, Actions& actions);
  bool is_acceptable(const Proposal& proposal, Host& host) const;
  bool is_active(const Host& host) const;
  void note_if_late(Round round, const std::optional<Vote>& own);
  void start_timers(Instant now);
  void repeat(Instant now, Actions& actions);
  void enter_round(Round round, Actions& actions);
  void cast(Round round, Phase phase, const std::optional<Digest>& value, Actions& actions);
  void record_vote(const Vote& vote);
  void prune(std::vector<Vote>& votes) const;
  const Vote* find(Voter voter, Round round, Phase phase) const;
  bool has_quorum(Round round, Phase phase, const std::optional<Digest>& value) const;
  std::optional<Digest> value_with_prevote_quorum() const;
  std::uint32_t count_reached(Phase phase) const;
  Round round_of_honest_voter() const;
  Duration timeout() const;

  Settings settings_;
  Durable state_;
  Durable stored_;                        // as in the last Actions::store
  std::vector<std::vector<Vote>> votes_;  // by voter, each sorted by round and phase
  std::vector<Proposal> proposals_;
  std::vector<Voter> behind_;  // collected for the next Actions::behind
  std::optional<Backed> decision_;
  bool has_reported_decision_ = false;  // an Actions::decision has been returned
  Timers timers_;
  Backoff repeat_backoff_;
  std::uint32_t busy_rounds_ = 0;             // rounds entered since this voter was last idle; each lengthens T
  std::uint32_t late_rounds_ = 0;             // rounds in which a value came too late; each lengthens T for good
  std::optional<Round> last_late_round_;      // the latest of those rounds
  std::optional<Round> last_proposal_round_;  // the latest round whose proposal has arrived
};

}  // namespace quorumor::agreement
