// The address service records the address at which each member has answered this node. `quorumor render`, which fills
// templates with the member list, prints only these, because a member can claim the address of any machine. This header
// and addresses.cpp are the whole service. It has no messages of its own, and uses the pings of
// docs/protocol/detection.md. A *try* is one round of pings, and perhaps dials, to a member's addresses.
//
//  * An answer is an ack that repeats the sequence of a ping to that address (return_path.h), or a TLS session that
//    this node has dialled. The source of a datagram or of an inbound connection shows nothing: a router may share it.
//  * Of several, the first in the member's claim counts. An address counts no longer once the member stops claiming it.
//  * An answer is asked for again after kFresh. The address is dropped if that fails while the member is still heard.
//  * This service sends only when `ask` is called, and then with back-off and within two rate limits.
//  * After the first `ask`, the node keeps the addresses in a file. So a failed member keeps its own across a restart.
//
// An attacker can still: name any address at which it gets the traffic of its gossip port, such as that of its router.
//
// The file: "QADDR1" | cluster id 32 | count u32 | (member id 16 | endpoint as in a body) ... | checksum
#pragma once

#include "base/gcra.h"
#include "crypto/primitives/container.h"
#include "membership/parts/service.h"
#include "membership/parts/services/durable_file.h"
#include "membership/table/per_member.h"
#include "services/operations/fields.h"
#include "services/operations/operation.h"

#include <optional>
#include <utility>
#include <vector>

namespace quorumor {

namespace api {
// `address` is null if the member has answered at none. `asking`: its answer may still come.
QUORUMOR_JSON_OBJECT(AnsweredAddress, (Text, id), (Text, member), (optional<Text>, address), (bool, asking));
using AnsweredAddresses = vector<AnsweredAddress>;
}  // namespace api

class Addresses final : public Service {
 public:
  using Stored = std::vector<std::pair<NodeId, Endpoint>>;
  static constexpr Duration kFresh = 2min;
  static constexpr std::size_t kStoredMax = 65'536;
  // The sum follows the layout above. An endpoint takes at most 19 bytes.
  static constexpr std::size_t kBytesMax = kContainerOverhead + 32 + 4 + kStoredMax * (16 + 19);
  static const ServiceDeclaration kDeclaration;

  explicit Addresses(const ServiceHost& host);

  std::optional<Endpoint> answered_at(const Member& member) const;
  // Tries the addresses that would be better than the known ones, and returns what is known now.
  api::AnsweredAddresses ask();

  void on_start() override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_effect(const Effect& effect) override;
  void on_restart(const Member& member) override;
  void on_call_end() override;
  std::optional<Instant> next_deadline() const override { return file_.next_deadline(); }

  static ByteVector encode(const ClusterId& cluster, const Stored& addresses);
  static std::optional<Stored> decode(const ClusterId& cluster, Bytes bytes);

 private:
  struct Known {
    Endpoint at{};
    Instant fresh_until{};
    std::uint8_t tries = 0;   // since the last answer
    std::uint8_t misses = 0;  // tries of `at` after which the member was heard, but not there
    Instant rechecked_at{};   // the last try, if a member at `at` could have answered it; otherwise zero
    Instant due{};            // of the next try
  };

  Endpoints addresses_to_try(const Member& member) const;
  void note_answer(const Member& member, const Endpoint& at);
  void try_addresses(Member& member, const Endpoints& addresses);

  Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsSelf, ReadsAddresses, UsesTable, ReadsContacts, ReadsJoined,
        UsesOutputs, UsesServices>
      s_;
  DurableFile file_;
  bool keeps_file_;
  Stored restored_;  // until the start
  PerMember<Known> known_{s_.table};
  Gcra pings_, dials_;
};

struct AskAddresses {
  using Result = api::AnsweredAddresses;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/addresses",
      .text =
          "Returns for each member the `address` at which it has answered this node, or null. Pings the others at a "
          "limited rate; `asking` is true while an answer may still come."};

  static Fallible<Result> run(const Services& services) { return services.get<Addresses>().ask(); }
};

}  // namespace quorumor
