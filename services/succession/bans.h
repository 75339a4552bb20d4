// A *ban* keeps out a key that a planned order lists, although a former term had revoked, convicted or voided it.
// Signing an order takes days. A member that is evicted in that time is still on the list, and could return by applying
// the order itself (docs/protocol/authority.md). terms.h defines the terms.
//
// * Bans are decided from this node's verdicts and written before the new credential, because the new term drops the
//   verdicts.
// * A ban acts as a conviction without a proof: no renewal lifts it, only another key. It is never sent, and does not
//   count in the digest by which members compare their verdicts, because their bans may differ.
// * A node refuses an order under which it would ban itself. Members without the ban would accept it, and it would
//   take the silence of the others for failures.
// * An order after a leak ends all bans, because the thief may have caused them.
// * A ban is settled once the new authority has revoked the member and the cluster key has been rotated. Until then,
//   members without the ban accept that member.
//
//   file  "QBANS1" | cluster id 32 | {authority 32 | id 16 | key 32 | serial u64 | settled u8 | name str8} ...
//         | checksum 32
#pragma once

#include "membership/parts/service.h"
#include "services/succession/order/succession.h"

#include <map>

namespace quorumor {

struct Ban {
  PublicKey authority{};  // of the term in which it holds
  NodeId id{};
  PublicKey key{};
  Serial serial{};  // of the listed credential
  bool is_settled = false;
  std::string name{};
  friend bool operator==(const Ban&, const Ban&) = default;
};

// The command that settles a ban, if the new authority runs it.
std::string ban_ending_command(const std::string& id_in_hex);

class Bans final : public Service {
 public:
  static constexpr std::size_t kBansMax = 2 * kSuccessionMembersMax;  // of the present term and of the next
  static constexpr std::size_t kFixedBytes =
      32 + 16 + 32 + 8 + 1 + 1;  // of one ban in the file, without the name's characters
  static ByteVector encode(const ClusterId& cluster, std::span<const Ban> bans);
  static std::optional<std::vector<Ban>> decode(const ClusterId& cluster, Bytes file);
  // A name has a length byte, and so at most 255 characters.
  static constexpr StoredFile kFile{"bans", kContainerOverhead + sizeof(ClusterId) + kBansMax*(kFixedBytes + 255),
                                    [](const ClusterId& cluster, Bytes content) {
                                      return decode(cluster, content).has_value();
                                    }};
  static const ServiceDeclaration kDeclaration;

  explicit Bans(const ServiceHost& host);

  // The bans with which this node would enter the order's term, ascending by id.
  std::vector<Ban> bans_for(const Succession& order) const;
  // Writes the order's bans together with those of the present term. Returns true if a write has begun.
  // Terms::on_bans_written then gets its result.
  bool prepare(const Succession& order);
  // Adds the present term's bans to the verdicts. Call it whenever those begin afresh.
  void enforce();
  // The number of convictions in the verdicts that come from bans, and so have no proof.
  std::size_t unproven() const noexcept;
  std::vector<NodeId> open_ids() const;  // of the bans that are not settled
  // One line on the bans that are not settled; empty if there is none.
  std::string trouble() const;

  void on_start() override { settle(); }
  void on_ring() override { settle(); }
  void on_effect(const Effect& effect) override {
    if (std::holds_alternative<RevocationHeld>(effect)) settle();
  }
  void on_written(bool on_disk) override;

 private:
  // True if this node's verdicts have evicted the listed key, and the authority has not readmitted it.
  bool is_out(const Succession::Listed& listed, WallTime proposed_at) const;
  bool is_open(const Ban& ban) const noexcept;
  void settle();

  Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, ReadsRing, ReadsTable, ReadsFloors, UsesVerdicts,
        UsesOutputs, UsesServices>
      s_;
  Persist::What slot_;
  std::vector<Ban> bans_;
  std::optional<std::vector<Ban>> prepared_;  // while they are being written
  std::map<NodeId, WallTime> revoked_since_;  // when this process first held the new authority's revocation
};

}  // namespace quorumor
