// Copies the authority's renewed credentials (*renewals*) to every member, and keeps them on disk. Every member needs
// all of them, because a member that is off during a renewal may return through any member, long after all have
// forgotten it (docs/protocol/identity.md).
//
// Start reading this folder here. renewal_store.h holds the renewals in hashed buckets, courier.h brings each to the
// member that it is for, lost_roles.h reports members that ignore theirs, and commands.h is the driver's interface.
//
// The stores converge by anti-entropy, with three messages:
//
//  * A *summary* is the digest of the whole store. A node sends it to a random member every kQuietPause, and to a
//    member that it has synced with. After a new renewal it sends kFanout summaries in each of kEagerRounds rounds. A
//    node without renewals sends nothing.
//  * A member with another digest sends an *ask* on a stream channel, with the digests of its buckets. The answer is a
//    series of *batches*, with the credentials of the buckets that differ.
//  * A credential is taken if it is newer than the stored one, valid now, not revoked and signed by the authority. The
//    signature is checked last. Entries are dropped when they expire or are revoked.
//  * Only a member that was asked may send batches. A bad signature ends its answer, and counts as a forgery.
//
// An attacker can still: download the store at kAnswerRate for each identity; make this node ask at kAskRate; and pass
// on genuine credentials one at a time, each of which causes a round of exchanges.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"
#include "membership/parts/services/durable_file.h"
#include "services/access/access.h"
#include "services/renewal/lost_roles.h"
#include "services/renewal/renewal_store.h"

#include <map>

namespace quorumor {

// As HeldRenewals, it shows the access service which roles a renewal has removed.
class Renewals final : public Service, private HeldRenewals {
 public:
  static constexpr Duration kQuietPause = 30s;
  static constexpr Duration kEagerPause = 1s;
  static constexpr unsigned kEagerRounds = 10;
  static constexpr std::size_t kFanout = 3;
  static constexpr Duration kWritePause = 1s;    // from a change to the write of the file
  static constexpr Rate kAskRate{1, 15s, 3};     // asks sent to one member
  static constexpr Rate kAnswerRate{1, 15s, 4};  // asks of one member that are answered
  static constexpr std::uint8_t kChannel = 80;

  static constexpr MessageRule kMessages[] = {{MessageKind{80}}};  // the summary
  enum Counter : std::uint8_t { taken, forged, delivered };
  static constexpr ServiceCounter kCounters[] = {{"renewals_taken", "Renewed credentials that were new to this node."},
                                                 {"renewals_forged",
                                                  "Renewed credentials from members that had a bad signature."},
                                                 {"renewals_delivered",
                                                  "Renewed credentials sent to members whose credential had expired."}};
  // Members send the content again, so a damaged file counts as empty and does not stop the node.
  static constexpr StoredFile kFile{"renewals", kRenewalsBytesMax, [](const ClusterId&, Bytes) { return true; }};
  static constexpr ServiceDeclaration kDeclaration{.name = "renewal",
                                                   .make = make_service<Renewals>,
                                                   .messages = kMessages,
                                                   .stream_channel = kChannel,
                                                   .counters = kCounters,
                                                   .file = kFile,
                                                   .interface = lost_roles_interface};

  explicit Renewals(const ServiceHost& host);

  // Takes the operator's credentials. Requires: their signatures are verified.
  void take_verified(std::span<const Bytes> credentials);
  const RenewalStore& store() const noexcept { return store_; }
  ByteVector encode_store() const;  // as in the file
  // Visits the listed members that use an older credential than one that this node holds.
  void for_each_outdated(FunctionRef<void(const Member&)> visit) const;
  // Rises with each credential that is taken.
  std::uint64_t version() const noexcept override { return version_; }
  void count(Counter counter) noexcept { ++counters_[counter]; }

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  Reading on_channel_message(const Member& peer, Bytes bytes) override;
  void on_channel_room(const Member& peer) override { answer(peer); }
  void on_channel_closed(const NodeId& peer) override;
  void on_effect(const Effect& effect) override;
  void on_term(const Succession& succession) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;

  // Returns the stored renewal of `id` if its serial is above `serial`, otherwise no bytes.
  Bytes find_newer(const NodeId& id, Serial serial) const override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, UsesTable, ReadsContacts,
                                ReadsVerdicts, UsesQuotas, UsesSampler, UsesOutputs, UsesServices>;

  struct RateLimits {
    Gcra asks, answers;
  };
  // An answer in progress. It pauses while the channel is full.
  struct Answer {
    RenewalBuckets::Set buckets;
    NodeId next{};           // the first id that is not sent yet
    bool asks_back = false;  // the peer may hold renewals that this node lacks
  };

  // Decodes the record if it is new to the store, valid now and not revoked. Does not verify the signature.
  std::optional<Credential> decode_if_new(Bytes record) const;
  void put(const Credential& credential, Bytes record);
  void prune();
  bool takes_part(const Member& member) const;
  void send_summary(Member& to);
  void ask(const Member& peer, RenewalMessage::Type type);
  void on_ask(const Member& peer, const RenewalMessage& message);
  void answer(const Member& peer);
  void on_batch(const Member& peer, const RenewalMessage& message);

  Needs s_;
  DurableFile file_;
  Sender& sender_;
  std::span<std::uint64_t> counters_;
  RenewalStore store_;
  PerMember<RateLimits> rate_limits_{s_.table};
  // Both have at most one entry for each channel connection.
  std::map<NodeId, Answer> answers_;
  std::map<NodeId, std::size_t> asked_;  // how many more credentials the member may send
  std::uint64_t version_ = 0;
  unsigned eager_rounds_left_ = 0;
  Instant round_at_;
  std::optional<Instant> batch_at_;  // of the last batch with news
};

}  // namespace quorumor
