// Remembers the last epoch that a keymaster shared with failed members, while it rotates alone.
//
// A keymaster can prove only its last kRememberedLinksMax epochs to a returning member, so it limits how far it gets
// ahead (keymaster.h). A restart forgets which epoch each member held. So the shared epoch is stored on disk.
//
// "QISOL1" | cluster id 32 | epoch u64 | checksum. The file exists only during an isolation. Damage counts as no file.
#pragma once

#include "crypto/primitives/container.h"
#include "membership/parts/service.h"

#include <optional>

namespace quorumor {

class Isolation final : public Service {
 public:
  static constexpr std::size_t kBytes = kContainerOverhead + sizeof(ClusterId) + sizeof(std::uint64_t);
  static const ServiceDeclaration kDeclaration;

  static ByteVector encode(const ClusterId& cluster, Epoch since);
  static std::optional<Epoch> decode(const ClusterId& cluster, Bytes file);

  explicit Isolation(const ServiceHost& host);

  // The keymaster is isolated, and last shared this epoch with failed members. Returns the lowest such epoch so far.
  Epoch begin_or_continue(Epoch shared);
  void end() { store(Epoch{}); }

  void on_term(const Succession& /*succession*/) override { end(); }

 private:
  void store(Epoch since);

  Needs<ReadsCluster, UsesOutputs> s_;
  Persist::What slot_;
  Epoch since_;  // 0: not isolated
};

}  // namespace quorumor
