// Network coordinates: estimates of the round trip between any two members (docs/protocol/coordinates.md). No other
// part of the protocol reads them. This service sends no datagram, sets no timer and draws no random number.
//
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
      "coordinates", 1, 0, 1,
      "Whether this node exchanges network coordinates, which let `rtt` and `members --near` estimate the round trip "
      "between any two members. They add at most 40 bytes to a probe period and affect nothing else."};

  explicit Coordinates(const ServiceHost& host);

  // Either may be this node. Empty unless both positions are known.
  std::optional<Duration> estimate(const Member& a, const Member& b) const noexcept;
  std::optional<Position> position_of(const Member& member) const noexcept;
  const MemberTable& members() const noexcept { return s_.table; }
  bool is_self(const Member& member) const noexcept { return &member == s_.self; }

  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_round_trip(const Member& member, Duration took) override;
  void on_restart(const Member& member) override;
  void on_erase(const Member& member) override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLive, ReadsAblation>;
  using Period = std::uint32_t;  // counted so that kUnconfirmed is too long ago to be reported
  static constexpr Period kNever = 0, kUnconfirmed = 1;

  struct Held {
    PackedPosition position{};
    Period stated = kNever;  // by its owner
  };
  // The last ping or ack, for the hook that follows in the same call.
  struct Heard {
    NodeId sender{};
    Instant at{};
    CoordinateNote note{};
  };
  struct Inquiry {
    NodeId subject{};
    unsigned pings = 0;
    std::optional<NodeId> asked{};  // only its next ack may report
    std::optional<std::pair<NodeId, Held>> first_report{};
  };

  Period period() const noexcept;
  const CoordinateNote* just_heard(const Member& sender) const noexcept;
  bool believes(const PackedPosition& position) noexcept;
  void hold(const Member& member, const Held& held);
  bool is_stale(const Member& member) const noexcept;
  const Member* next_stale() noexcept;
  std::optional<std::uint32_t> inquire(const Member& of);
  std::optional<CoordinateNote::Report> report_on(std::uint32_t wanted) const noexcept;
  void take_report(const Member& sender, const CoordinateNote::Report& report);

  Needs s_;
  std::span<std::uint64_t> counters_;
  bool is_enabled_;
  Instant began_;
  Vivaldi vivaldi_;
  PerMember<Held> held_{s_.table};
  std::vector<std::pair<std::uint32_t, Member::Slot>> by_prefix_;  // the members in `held_`, sorted
  std::optional<Heard> heard_;
  std::optional<Inquiry> inquiry_;
  std::size_t cursor_ = 0;  // in the table
};

}  // namespace quorumor
