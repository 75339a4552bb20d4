// Explains why a member is in its state at this node: who accuses it and which accusations count, the state of its
// window, the result of this node's own probe, and what is still missing for a death. State is local
// (docs/protocol/detection.md), so an operator must be able to ask each node for its own reasons.
//
// This is only a report: it decides nothing, and reads the inputs that transitions.h decides by. It holds values, not
// views, so it outlives the call. Times are ages, counted back from `at`, because the core has no calendar. Bounds are
// given beside the lists.
#pragma once

#include "membership/detect/address_conflicts.h"
#include "membership/state/transitions.h"

#include <string>
#include <string_view>

namespace quorumor {

class Probes;

// Whether an accusation counts at this reader now.
enum class Weight : std::uint8_t {
  counts,           // towards k, muted or not
  not_an_observer,  // the accuser does not rank among the observers that count
  out_of_reach,     // the accuser is itself Dead or Unreachable, and the next rank takes its place
  not_a_member      // the accuser is unknown, left or evicted
};

struct Explanation {
  struct Past {
    Duration age{};
    MemberState state = MemberState::unknown;
    std::string reason;
  };
  struct Rank {
    Epoch epoch;
    std::optional<unsigned> rank;  // 0 is the first; empty: ranks too low, or the epoch is not live
  };
  struct Accuser {
    NodeId id{};
    std::string name;  // empty if this node does not know it
    Generation generation;
    boost::container::static_vector<Rank, limits::kAccusationEpochs> ranks;
    Duration heard{};
    Weight weight = Weight::counts;
    unsigned refuted = 0;  // how often this subject has refuted it, not yet forgiven
    bool muted = false;    // refuted twice: its accusation alone does not make the subject suspect
    bool self = false;
  };
  struct Observer {
    NodeId id{};
    std::string name;
    MemberState state = MemberState::unknown;
    bool self = false;
  };
  struct Muted {
    NodeId id{};
    std::string name;
    unsigned refuted = 0;
  };
  struct Window {
    Duration began{};        // age
    Duration ends_in{};      // negative: time since it ended
    bool over = false;       // the window has ended; a last probe may keep it open past ends_in
    unsigned deferrals = 0;  // of Doubt::kDeferralsMost
  };
  struct SharedAddress {
    NodeId id{};  // of the other member that claims the endpoint
    std::string name;
    Endpoint endpoint;
  };

  Instant at;
  NodeId id{};
  std::string name;
  bool self = false;
  bool has_claim = false;  // a core is held; else `coordinate` is empty
  MemberState state = MemberState::unknown;
  bool lapsed = false;  // it neither ranks nor counts: dead or unreachable for long, or a candidate that did not answer
  bool met = false;     // this process has heard from it; else Alive only repeats its claim
  Duration since{};
  Coordinate coordinate;
  std::vector<Past> history;  // oldest first, at most Member::kHistory

  bool defended = false;  // by a quorum; else one accuser is enough, and readers do not probe
  Tally tally;
  std::vector<Accuser> accusers;  // ascending by id, at most kWitnessesHeld
  std::vector<Observer> silent;   // observers under the newest epoch that have not accused it, best rank first
  std::vector<Muted> muted;       // accusers that this member has refuted twice, at most Muting::kMutingMax
  std::optional<Window> window;   // Suspect, Unreachable and Dead
  LastProbe probe = LastProbe::none;
  std::optional<Duration> probe_ended;  // age
  std::optional<Duration> last_heard;   // age
  std::optional<Duration> round_trip;   // mean, once enough samples are known
  double phi = 0;
  std::vector<SharedAddress> shared_addresses;  // only one of the members can be there; at most AddressConflicts::kMost
  bool may_declare = false;  // this node has synced with enough members, and knows enough, to declare deaths
  bool may_judge = true;     // it knows enough of its cluster, or once did, by the census
  bool failed = false;       // as MemberView::failed
  std::size_t synced_with = 0, syncs_needed = 0;
  std::uint64_t refutations = 0;  // by this node itself, since it started
  // What is still missing for Dead, one phrase each, or why the question does not arise. Empty for Dead.
  std::vector<std::string> missing;
};

const char* to_string(Weight weight) noexcept;    // "counts", "not_an_observer", ...
const char* to_string(LastProbe probe) noexcept;  // "none", "due", ...

// Finds the member by name, or by id as 32 hexadecimal digits. If several members have the name (an old machine and its
// successor), it prefers a live one, then the one whose state changed last. Empty if there is none. `now` is used only
// for the ages, since the last call into a quiet core may be long ago. Costs a walk of the ranks for each accuser and
// epoch: meant for operators.
using Explained = Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsMuting, ReadsVerdicts,
                        UsesPolicy, ReadsCensus, ReadsCounters, ReadsJoined, UsesSyncs>;
std::optional<Explanation> explain(const Explained& state, const Transitions& transitions, const Probes& probes,
                                   std::string_view name, Instant now);

}  // namespace quorumor
