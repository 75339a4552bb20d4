// Moves *parcels* in datagrams: steps, views, orders and proposed changes (view_message.h). An *offer* is this node's
// own record that a member probably has a parcel. A *fetch* asks that member for a window of parts at a time, so nobody
// can push bytes at this node. Streams would not do: a voter talks to hundreds of members at once, and to members that
// are leaving.
//
//  * One fetch of each kind runs at first, so a parcel that many members offer arrives once. While the fetches take
//    longer than a timeout, another starts. Beyond kRunningMax it replaces the slowest. So each slow source delays a
//    parcel by one timeout.
//  * A member whose fetch has failed goes last, and waits twice as long after each failure.
//
// Bound: one offer for each member and kind; kRunningMax parcels of each kind, which grow only as their parts arrive.
#pragma once

#include "base/backoff.h"
#include "services/views/view_outbox.h"

#include <map>

namespace quorumor {

inline constexpr std::size_t kParcelWindow = 16;  // parts for each request

class ParcelFetcher {
 public:
  static constexpr std::size_t kRunningMax = 4;
  static constexpr unsigned kTriesMax = 4;  // requests for one window
  struct Fetched {
    Parcel parcel{};
    ByteVector bytes{};  // not verified; empty if the member lacks the parcel
  };

  ParcelFetcher(const ServiceHost& host, ViewOutbox& outbox) : s_(host), outbox_(outbox) {}

  // Replaces the member's earlier offer of this kind.
  void offer(const NodeId& from, const Parcel& parcel);
  // Forgets the offers and fetches that are no longer needed.
  void drop_if(FunctionRef<bool(const Parcel&)> is_unneeded);
  // The parcel, once it is whole. The caller then reports whether it was of use.
  std::optional<Fetched> on_part(const NodeId& from, const ViewMessage::Part& part);
  void report(const NodeId& from, bool is_useful);
  void on_erase(const NodeId& member);
  // Sends the requests that are due, and returns the time of the next.
  std::optional<Instant> advance();

 private:
  struct Fetch {
    NodeId from{};
    Parcel parcel{};
    std::uint32_t ticket = 0;                         // the parts repeat it, which ties them to this fetch
    Instant began_at{}, ask_at{};                     // the request is repeated at `ask_at`
    unsigned tries = 0;                               // requests since the last progress
    std::size_t total = 0;                            // the parcel's size; 0 until the first part has stated it
    ByteVector bytes{};                               // without gaps
    std::map<std::size_t, ByteVector> early_parts{};  // parts that came before their turn, by offset
    std::size_t window_end = 0;                       // the offset up to which parts were requested
  };
  // After a failed fetch, the member is not asked again before `until`.
  struct Penalty {
    Backoff backoff{};
    Instant until{};
  };
  std::optional<Instant> start_next(Parcel::Kind kind);
  void ask(Fetch& fetch);
  void drop_slowest(Parcel::Kind kind);

  Needs<ReadsClock, ReadsConfig> s_;
  ViewOutbox& outbox_;
  std::map<Parcel::Kind, std::map<NodeId, Parcel>> offers_;
  std::vector<Fetch> fetches_;
  std::map<NodeId, Penalty> penalties_;
  std::uint32_t last_ticket_ = 0;
};

// Answers requests, within a rate for each member that keeps the parts below its budget of frames.
class ParcelServer {
 public:
  static constexpr Rate kPartRate{100, 1s, 160};

  ParcelServer(const ServiceHost& host, ViewOutbox& outbox) : s_(host), outbox_(outbox) {}

  bool may_serve(const Member& member) const { return served_[member].allows(s_.now, kPartRate); }
  // `parcel`: empty if this node lacks it.
  void serve(const Member& member, const ViewMessage::Request& request, Bytes parcel);

 private:
  Needs<ReadsClock, ReadsTable> s_;
  ViewOutbox& outbox_;
  PerMember<Gcra> served_{s_.table};
};

}  // namespace quorumor
