// Network coordinates: estimates of the round trip between any two members (docs/protocol/sites.md). No other
// part of the protocol reads them. This service sends no datagram, sets no timer and draws no random number.
//
// A *position* is a member's network coordinate, and that member is its *owner*. A position has *settled* once it rests
// on enough measured round trips. A *report* is a position that another member than its owner passes on. An *inquiry*
// collects reports about one member, its *subject*. Ages are counted in probe periods.
//
// This is the file to start with. The others are:
//   position.h         a position, and the round trip that two positions predict
//   vivaldi.h          fits this node's position to the measured round trips
//   coordinate_note.h  the encoding of positions in pings and acks
//   operations.h       what applications can ask
//
// Rules:
//  * Each ping and each ack carries its sender's position. An ack to a probe is also a sample for vivaldi.h.
//  * Positions out of bounds are ignored. A position is used for estimates once its owner says that it has settled.
//  * A node rarely hears members of other zones, or outside its partial view. So each ping may ask for the position of
//    one member that was not heard for a probe cycle, and the ack reports it.
//  * A report could be a lie about an honest member. So this node takes the median of the held position and the reports
//    of two members. One report is enough only if nothing is held, and such a position is not passed on. The owner's
//    own word replaces any report.
//
// An attacker can still: choose its own position; supply the first position of a member that this node has not heard;
// misplace such a member if it is asked twice in a row. Memory: 24 bytes a member.
#pragma once

#include "membership/parts/service.h"
#include "membership/table/per_member.h"
#include "services/coordinates/coordinate_note.h"
#include "services/coordinates/vivaldi.h"

#include <utility>
#include <vector>

namespace quorumor {

class Coordinates final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr ConfigKey kEnabled{
      "coordinates", /*initial=*/1, /*from=*/0, /*to=*/1,
      "Whether this node exchanges network coordinates, which let `rtt` and `members --near` estimate the round trip "
      "between any two members. They add at most 40 bytes to a probe period and affect nothing else."};

  explicit Coordinates(const ServiceHost& host);

  // The estimated round trip between two members. Either may be this node. Empty unless both positions are known.
  std::optional<Duration> estimate(const Member& a, const Member& b) const noexcept;
  std::optional<Position> position_of(const Member& member) const noexcept;
  const MemberTable& members() const noexcept { return s_.table; }
  bool is_self(const Member& member) const noexcept { return &member == s_.self; }

  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  // The member's ack has answered a probe of this node after the time `took`.
  void on_round_trip(const Member& member, Duration took) override;
  void on_restart(const Member& member) override;
  void on_erase(const Member& member) override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLive, ReadsAblation>;
  // The number of a probe period (see `current_period`), or one of the two marks below.
  using Period = std::uint32_t;
  static constexpr Period kNever = 0;  // no position is known
  // The position serves for estimates, but counts as stale and is not passed on.
  static constexpr Period kUnconfirmed = 1;

  struct KnownPosition {
    PackedPosition position{};
    Period stated_in = kNever;  // when its owner stated the position
  };
  // The note of the last ping or ack. `on_frame` keeps it for `fill_notes` or `on_round_trip`, which follow in the same
  // call and do not get the message.
  struct ReceivedNote {
    NodeId sender{};
    Instant at{};
    CoordinateNote note{};
  };
  struct ReceivedReport {
    NodeId reporter{};
    KnownPosition content{};
  };
  struct Inquiry {
    NodeId subject{};
    unsigned pings = 0;                            // how many pings have asked about the subject
    std::optional<NodeId> asked{};                 // only the next ack of this member may carry a report
    std::optional<ReceivedReport> first_report{};  // waits for a second member's report
  };

  Period current_period() const noexcept;
  const CoordinateNote* current_note_from(const Member& sender) const noexcept;
  bool check_bounds(const PackedPosition& position) noexcept;
  void remember(const Member& member, const KnownPosition& known);
  bool is_stale(const Member& member) const noexcept;
  const Member* next_stale() noexcept;
  std::optional<std::uint32_t> inquire(const Member& peer);
  std::optional<CoordinateNote::Report> report_on(std::uint32_t wanted) const noexcept;
  void on_report(const Member& sender, const CoordinateNote::Report& report);

  Needs s_;
  std::span<std::uint64_t> counters_;
  bool is_enabled_;
  Instant started_at_;
  Vivaldi vivaldi_;
  PerMember<KnownPosition> positions_{s_.table};
  // The members in `positions_`, sorted by short id, because a ping names its subject only by that.
  std::vector<std::pair<std::uint32_t, Member::Slot>> by_short_id_;
  std::optional<ReceivedNote> last_note_;
  std::optional<Inquiry> inquiry_;
  std::size_t cursor_ = 0;  // the index in the member table at which `next_stale` stopped
};

}  // namespace quorumor
