// This node as a relay: it keeps paths to hidden members (its clients), and passes sealed frames on.
//
//  * A client's address is used only after the client has answered a challenge there. A request from a new address
//    first challenges the old one, and has no effect if that still answers. So an attacker on the path gains nothing
//    by delivering copies of requests early.
//  * A frame goes on only along a validated path, or back to the address that its receiver has just sent from. That
//    address gets three bytes for each byte that came from it.
//  * Half of `relay_bandwidth` is reserved for each sender's first kAssured bytes, which covers probes. All other
//    traffic shares the second half, and one sender gets half of that. So flooders cannot starve the failure detector.
//  * Only kAssuredOfPair of that goes to one receiver. Otherwise a liar could use up an honest sender's reserve by
//  asking
//    it for long answers.
//
// A relay can still drop or delay frames. own_relays.h deals with that.
#pragma once

#include "base/gcra.h"
#include "membership/detect/return_path.h"
#include "membership/paths/routes.h"
#include "membership/spread/sender.h"

#include <array>

namespace quorumor {

class Carrier {
 public:
  static constexpr Duration kLease = 45s;  // clients renew after 20 s
  static constexpr Duration kReturnLife = 5s;
  static constexpr Rate kAssured{4096, 1s, 16384};  // bytes of one sender
  static constexpr Rate kAssuredOfPair{1024, 1s, 6144};

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsLeaving, ReadsAblation, UsesCounters, UsesLinks>;

  Carrier(const Needs& needs, Sender& sender, Routes& routes);

  void on_hold(const Member& client, const Endpoint& from);
  void on_response(const Member& client, const Endpoint& from, Sequence token);
  // Passes on a frame that is for another member.
  void on_carry(const Member& sender, const Endpoint& from, const path::Carry& carry);

 private:
  struct Source {
    Gcra assured, shared;
    std::array<Gcra, 16> to;  // by the receiver's slot in the table
    Endpoint address;         // not validated
    Instant heard_at;
    std::size_t credit = 0;  // bytes that may go there
  };
  bool accepts(const Member& client);
  void grant(const Member& client, const Endpoint& path);
  void challenge(const Member& client, const Endpoint& address);
  bool take_bandwidth(Source& source, const Member& target, std::uint32_t bytes);
  bool pass_on(const Member& target, const path::Carry& carry, std::size_t bytes);

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  ReturnPath tokens_{s_.links.secret("quorumor clients")};
  PerMember<Source> sources_{s_.table};
  PerMember<Source> gateways_{s_.table};  // what a member passes on for others must not use up its own reserve
  Rate half_, quarter_;                   // of relay_bandwidth
  Gcra assured_, shared_;
};

}  // namespace quorumor
