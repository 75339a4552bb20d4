// The payload service: holds large payloads, and fetches them from other members in verified chunks. Events, messages
// and answers carry only a manifest. Start reading this folder here; docs/protocol/events.md has the protocol.
//
// Vocabulary:
//  * A *manifest* is a payload's size and its *root*, the hash against which each *chunk* is verified.
//  * All members exchange a *public* payload. A *private* one goes from its sender to one peer.
//  * A *lease* keeps a payload for some time, and is charged to the memory share of one member, its *owner*.
//
// Files:
//  * swarm.h implements this interface and has the rules. Its code is in swarm.cpp, downloads.cpp, uploads.cpp,
//    across_zones.cpp, reconnect.cpp and handover.cpp.
//  * content.h verifies and stores chunks, chunk_set.h is a set of them, and payload_message.h has the messages.
//  * payload_memory.h decides which payloads are held, pacing.h how fast chunks are requested, and fetchers.h which
//    members fetch from other zones.
//  * payload_view.h describes a payload to operators, and operations.h has their routes.
#pragma once

#include "membership/parts/service.h"
#include "services/payloads/payload_view.h"

#include <functional>

namespace quorumor {

inline constexpr std::uint8_t kPayloadChannel = 81;

class Payloads : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  // Several leases may name the same payload. It is held once, until the last of them ends.
  struct Lease {
    // The member whose share of memory the payload uses. For `fetch` it is also the member that has all of it.
    NodeId owner{};
    // Only this member gets the payload from this node, or gives it. Without one, all members exchange it.
    std::optional<NodeId> peer{};
    Instant until{};
  };
  // Called when a fetched payload is complete, never from within a function of this interface. It may call them.
  using Listener = std::function<void(const Manifest& manifest, const Payload& payload)>;

  virtual void listen(Listener listener) = 0;

  // True if this node's own share has room for a payload of this size.
  virtual bool has_room(std::size_t size) const noexcept = 0;
  // Offers a payload of this node. One that this node owns is never evicted before its lease ends. Empty if there is no
  // room. Requires: 1 to limits::kLargePayload bytes.
  virtual std::optional<Manifest> publish(const Payload& payload, const Lease& lease) = 0;
  // Returns the payload if this node has it. Otherwise fetches it until the lease ends, and tells the listeners.
  // Calling it again extends the lease.
  virtual Payload fetch(const Manifest& manifest, const Lease& lease) = 0;
  // Names the member that has brought this owner's latest event, and so has its payload or is fetching it.
  virtual void note_forwarder(const Member& owner, const NodeId& forwarder) = 0;
  // Opens a connection to the peer of a private payload, if there is none. The peer's own dial may have been refused.
  virtual void knock(const Manifest& manifest, const Member& peer) = 0;
  // Ends this node's own lease of a payload that it has published for one peer.
  virtual void release(const Digest& root, const NodeId& peer) = 0;

  virtual Payload find(const Digest& root) const = 0;  // null unless it is complete
  // The number of chunks that a private fetch from this peer has got so far.
  virtual std::size_t fetched(const Manifest& manifest, const NodeId& peer) const = 0;
  virtual std::optional<PayloadView> view(const Digest& root) const = 0;
  virtual std::vector<PayloadView> views() const = 0;
};

}  // namespace quorumor
