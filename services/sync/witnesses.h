// Reaches the witnesses of an epoch that a node cannot dial (docs/protocol/keys.md, "Witnesses behind NAT").
//
// A node that has missed many rotations needs three *witnesses*: members that hold the new key
// (services/keys/grafts.h). It shares no key with them, so it can dial only those with an open port. The others answer
// through such a member:
//
//  1. The *asker* sends a request with a nonce in a sync, if the server has shown an epoch that lacks witnesses.
//  2. That server, the *intermediary*, passes the request to kPolledMax random members, in datagrams.
//  3. Each that holds the key answers with a signed *testimony* (testimony.h).
//  4. The intermediary sends these before its keyring in the asker's next sync.
//
// A testimony counts exactly as a keyring that its signer shows over TLS. The asker applies the handshake's checks to
// the signer's credential, and the nonce limits the testimony's age. So the intermediary needs no trust, and verifies
// nothing. A lying one can only withhold testimonies, and the asker then uses another.
//
// Bounds: one poll for each member. A sync causes at most kPolledMax datagrams at the server, and as many signature
// checks at the client. The budget `testimonies` limits what a member can make a witness sign.
#pragma once

#include "membership/parts/service.h"
#include "services/sync/recent_senders.h"
#include "services/sync/testimony.h"
#include "wire/stream.h"

#include <map>
#include <optional>
#include <vector>

namespace quorumor {

class Witnesses final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kPolledMax = 6;
  static constexpr Duration kRequestLifetime = 2min;  // of a nonce, and of a poll

  explicit Witnesses(const ServiceHost& host) : s_(host), sender_(host.sender), recent_(host) {}

  const RecentSenders& recent_senders() const noexcept { return recent_; }
  // False if a dial would need a tunnel, and this node exchanges frames with neither the member nor one of its relays.
  bool can_dial(const Member& member) const;

  // --- the asker ---
  void append_request(const Digest& announcement, ByteVector& out);
  // The nonce that a testimony must have now.
  std::optional<TestimonyRequest::Nonce> nonce() const noexcept {
    return nonce_ && s_.now < nonce_->drawn_at + kRequestLifetime ? std::optional(nonce_->value) : std::nullopt;
  }
  // Counts the witness if the record is a valid answer to this node's request.
  void on_testimony_record(Bytes record);

  // --- the intermediary ---
  void on_request_record(const NodeId& asker, Bytes record);
  // Appends the testimonies that have arrived for this member, if there are any, and ends its poll.
  void append_testimonies(const NodeId& asker, ByteVector& out);

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& /*message*/) override {
    recent_.on_frame(sender.id());
  }
  void on_erase(const Member& member) override { polls_.erase(member.id()); }

 private:
  struct OwnNonce {
    TestimonyRequest::Nonce value{};
    Instant drawn_at;
    std::vector<Digest> announcements{};  // the last Grafts::kCandidatesMax that were requested with it
  };
  struct Poll {
    TestimonyRequest request{};
    Instant began;
    std::vector<NodeId> awaited{};
    std::vector<EncodedTestimony> testimonies{};  // with `awaited`, at most kPolledMax
  };

  const Keyring::Entry* find_held(const Digest& announcement) const;
  void testify(Member& intermediary, const TestimonyRequest& request);
  void collect(const Testimony& testimony);
  bool send(Member& to, MessageKind kind, Bytes payload);

  Needs<ReadsClock, ReadsCluster, ReadsIdentity, ReadsSelf, ReadsAddresses, ReadsRing, UsesTable, ReadsContacts,
        ReadsFloors, ReadsVerdicts, UsesSampler, UsesPublicRng, UsesCounters, ReadsServices>
      s_;
  Sender& sender_;
  RecentSenders recent_;
  std::optional<OwnNonce> nonce_;
  std::map<NodeId, Poll> polls_;  // by asker; only members of the table
};

}  // namespace quorumor
