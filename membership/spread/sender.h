// Sends datagrams: fills in what every message carries, adds as many rumors as fit, chooses the epoch, seals. All
// datagrams go through here, so that none is unsealed, oversized, or longer than its address may get:
//   * a proven endpoint (return_path.h) of the receiver: whole datagrams, and gossip;
//   * the source of the datagram that is being answered: three bytes for each byte that came from there, over all
//     answers;
//   * an endpoint that the receiver claims but has not proven, unasked: limits::kUnprovenPing, or
//     kUnprovenIntroduction.
// The path (paths.h) decides how a sealed datagram leaves: whole, in parts, inside a frame to a relay, or in a stream.
// A message that does not fit is not sent. An introduction that does not fit is left out, and the message goes alone.
// A message that would exceed its receiver's rate limits is not sent either (pacer.h).
#pragma once

#include "membership/parts/routing/paths.h"
#include "membership/spread/pacer.h"
#include "membership/spread/rumor_key.h"
#include "wire/path_message.h"

#include <boost/container/static_vector.hpp>

#include <array>

namespace quorumor {

class Sender {
 public:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesPublicRng, ReadsRing, ReadsTable,
                      UsesContacts, ReadsVerdicts, UsesQueue, ReadsAblation, UsesCounters, ReadsNextEvent, ReadsSilent,
                      ReadsLive, UsesLinks, UsesOutputs, ReadsSoftware, ReadsServices, ReadsQuotas>;

  explicit Sender(const Needs& needs) : s_(needs), pacer_(needs) {}

  struct Options {
    std::optional<Endpoint> to;      // default: path_to(member)
    bool introduce = false;          // put an introduction before the message
    bool reply = false;              // mark it as an answer
    bool with_own_core = false;      // the receiver's belief of this node is outdated
    std::optional<EntryName> under;  // default: entry_for(member)
    bool even_evicted = false;       // to tell a member that it is evicted
    bool is_denied = false;          // state the belief Dead, on behalf of a peer that cannot tell the member
    bool is_retry = false;           // the first try got no answer, so its epoch is in doubt
    bool gossip = true;              // fill up with rumors, if the endpoint is proven
    bool is_paced = true;            // false only for the liars of tests and of the simulator
    SendPriority priority = SendPriority::normal;
  };
  // For a message that goes by itself, without gossip.
  static Options bare(const std::optional<Endpoint>& to = std::nullopt) noexcept {
    Options options;
    options.to = to;
    options.gossip = false;
    return options;
  }
  static Options bare(SendPriority priority) noexcept {
    Options options = bare();
    options.priority = priority;
    return options;
  }
  // While this object lives, a frame of `whom` under `under` is being answered: even if that epoch has retired here,
  // messages to `whom` are sealed under it, as long as it is readable.
  class Answering {
   public:
    Answering(Sender& sender, const Member& whom, const EntryName& under) noexcept
        : sender_(sender), before_(sender.answered_) {
      sender_.answered_ = {&whom, under};
    }
    ~Answering() { sender_.answered_ = before_; }
    Answering(const Answering&) = delete;
    Answering& operator=(const Answering&) = delete;

   private:
    Sender& sender_;
    std::pair<const Member*, EntryName> before_;
  };
  // While this object lives, a datagram of `bytes` bytes from `from` is being answered.
  class Metering {
   public:
    Metering(Sender& sender, const Endpoint& from, std::size_t bytes) noexcept
        : sender_(sender), from_before_(sender.metered_from_), left_before_(sender.metered_left_) {
      sender_.metered_from_ = from;
      sender_.metered_left_ = limits::kAmplification * bytes;
    }
    ~Metering() {
      sender_.metered_from_ = from_before_;
      sender_.metered_left_ = left_before_;
    }
    Metering(const Metering&) = delete;
    Metering& operator=(const Metering&) = delete;

   private:
    Sender& sender_;
    Endpoint from_before_;
    std::size_t left_before_;
  };
  // Must be called before a path other than UDP is used.
  void set_keeper(PathKeeper& keeper) noexcept { keeper_ = &keeper; }
  // For a caller that chooses its receiver or its time by the pace.
  Pacer& pacer() noexcept { return pacer_; }
  // Data for this member got no answer. If it went through a relay, further frames take the member's next relay.
  void change_relay(const Member& to);
  // The longest datagram that `to` may be sent at this address now.
  std::size_t most_to(const Member& to, const Endpoint& address, bool introduces) const noexcept;
  // False if nothing could be sent: no address, no epoch key, no link, too long for its address, no room in this call,
  // or held back by the pacer.
  bool send(Member& to, Message& message, const Options& options);
  // Sends a message about paths. An address that is not validated gets what `most_to` allows, or `allowance` bytes if
  // the caller has a reason of its own to trust it. Challenges and responses are never split: they test the MTU.
  bool send(const Member& to, const path::Message& message, const Endpoint& path, std::size_t allowance = 0);
  // Queues a verified rumor of a service's kind for gossip.
  void spread(const RumorKey& key, const Rumor& rumor);
  // Sends only if there is at least one rumor to tell `to`. The carrier is an empty Want.
  bool gossip(Member& to);
  // Seals a message without rumors for `to`, to be carried by a relay. Empty if there is no key for `to`.
  Bytes seal_bare(Member& to, Message& message, MutableBytes out, bool with_own_core = false);
  // The shortest accusation held of a member that is not Alive at this node; empty if none has at most `most` bytes.
  Bytes accusation_of(const Member& to, std::size_t most) const noexcept;
  // The live keys that the member may hold, except the one that `send` would choose now. Epochs before that of its last
  // frame are left out, because members drop their oldest keys first.
  boost::container::static_vector<EntryName, kLiveEpochsMax - 1> other_keys_for(const Member& to) const;
  // A message with nothing but its kind and sequence, reused: no allocation, no large construction.
  Message& blank(MessageKind kind, Sequence sequence = {});

 private:
  const Keyring::Entry* entry_for(const Member& to) const noexcept;
  void fill_header(Member& to, Message& message);
  bool add_rumors(Member& to, Message& message, std::size_t budget, const Options& options);
  void add_notes(const Member& to, Message& message, std::size_t most) const;
  void add_reserved(Message& message, std::size_t budget) const;
  bool is_narrow(const Member& to) const noexcept { return s_.reach.is_narrow || reach_of(to).is_narrow; }
  bool emit(const Member& to, const Endpoint& path, std::size_t size, bool may_split);
  bool emit_wrapped(const Member& to, const Endpoint& path, Bytes sealed);
  std::size_t write_introduction(Member& to, const Keyring::Entry& entry, bool reply, MutableBytes out);

  // Empty if the receiver would refuse the message. That should never happen, so it is counted.
  Bytes encode(const Message& message);

  Needs s_;
  Pacer pacer_;
  PathKeeper* keeper_ = nullptr;
  std::uint8_t split_number_ = 0;
  std::pair<const Member*, EntryName> answered_{};
  Endpoint metered_from_;  // no address: nothing is being answered
  std::size_t metered_left_ = 0;
  Message blank_;
  alignas(8) std::array<std::byte, limits::kDatagram> plain_{};
};

}  // namespace quorumor
