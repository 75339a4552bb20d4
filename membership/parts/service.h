// The interface between the membership protocol and the services on top of it. A service declares what it uses in a
// ServiceDeclaration and overrides the hooks that it needs. The core knows services only through `Services`.
// services/README.md has an example.
#pragma once

#include "base/failure.h"
#include "base/function_ref.h"
#include "membership/parts/limits/budgets.h"
#include "membership/parts/needs.h"
#include "membership/parts/results/intake_result.h"
#include "membership/parts/settings/config_keys.h"

#include <algorithm>

namespace quorumor {

class Channels;
class Probes;
class SelfClaim;
class Sender;
class Service;
class Succession;
class Transitions;
struct ServiceHost;
struct ServiceInterface;  // services/operations/interface.h

struct MessageRule {
  MessageKind kind;
  // A declared one. The receiver charges it before the service sees the message, and the sender keeps within it
  // (membership/spread/pacer.h).
  const Budget* budget = nullptr;
};

struct ServiceCounter {
  std::string_view name;  // unique among all counters
  std::string_view help;
};

// One file in the node's directory. The service writes it with a Persist output for ServiceHost::own_slot.
struct StoredFile {
  std::string_view name;
  std::size_t bytes_max;
  // A node does not start with a file that fails this check. nullptr: the file is read by other means.
  bool (*is_sound)(const ClusterId& cluster, Bytes content) = nullptr;
  std::optional<Persist::What> named_slot = {};  // only for a file that Persist::What names
};

// Kinds and stream channels are fixed numbers that no two services may share. New kinds start at kFirstServiceKind.
struct ServiceDeclaration {
  std::string_view name;
  std::unique_ptr<Service> (*make)(const ServiceHost& host) = nullptr;
  std::span<const RumorKind> rumors = {};
  std::span<const MessageRule> messages = {};
  std::optional<std::uint8_t> stream_channel = {};
  std::uint8_t further_channels = 0;  // the numbers after `stream_channel` that it uses too; all share the hooks
  std::span<const Budget> budgets = {};
  std::span<const ServiceCounter> counters = {};
  std::span<const ConfigKey> settings = {};
  std::optional<StoredFile> file = {};
  const ServiceInterface& (*interface)() = nullptr;  // its operations, notices and gauges

  template <class Visit>
  void for_each_channel(const Visit& visit) const {
    if (!stream_channel) return;
    for (int i = 0; i <= further_channels; ++i) visit(static_cast<std::uint8_t>(*stream_channel + i));
  }
  bool has_channel(std::uint8_t channel) const noexcept {
    return stream_channel && channel >= *stream_channel && channel - *stream_channel <= further_channels;
  }
};

// What a service is constructed from. It converts to the service's own, narrower Needs.
struct ServiceHost
    : Needs<ReadsClock, ReadsConfig, ReadsCluster, UsesAuthorities, ReadsIdentity, ReadsGeneration, ReadsSelf,
            ReadsAddresses, ReadsRing, UsesTable, ReadsContacts, ReadsFloors, UsesVerdicts, UsesQuotas, UsesQueue,
            UsesSampler, UsesPolicy, UsesPublicRng, UsesSecretRng, UsesCounters, UsesNextEvent, ReadsAblation,
            ReadsLive, ReadsJoined, ReadsRejoins, ReadsLeaving, UsesSilent, UsesSnapshot, UsesOldKey, UsesOutputs,
            UsesEffects, UsesServices, ReadsSoftware, ReadsMinimum, UsesHistory> {
  SelfClaim& self_claim;
  Transitions& transitions;
  Sender& sender;
  std::span<std::uint64_t> own_counters;  // in the order of the declaration
  Bytes own_file;                         // empty if there is none; valid only during construction
  Persist::What own_slot;                 // meaningful only if the service declares a file
  std::span<const std::any> options;      // CoreOptions::service_options; valid only during construction

  // The option of this type, or the type's default.
  template <class Option>
  Option option() const {
    for (const std::any& one : options) {
      if (const auto* const found = std::any_cast<Option>(&one)) return *found;
    }
    return {};
  }
};

template <class Implementation>
std::unique_ptr<Service> make_service(const ServiceHost& host) {
  return std::make_unique<Implementation>(host);
}

// One rumor on its way in. The record's size is checked, its content and signature are not.
struct RumorOffer {
  const Rumor& rumor;
  const NodeId* sender = nullptr;  // the member that passed it on, if known
  // The last credential received that is outdated or belongs to a forgotten member. The rumor may be signed under it.
  // It is not verified.
  Bytes forgotten_credential;
  WantItem missing = {};         // set with the result `orphaned`: the record that the rumor depends on
  std::uint64_t coordinate = 0;  // set with `orphaned`: names this rumor in a want, such as an event's sequence
};

enum class MessageResult : std::uint8_t {
  taken,
  prove_sender,  // taken, and the core checks that the sender owns the address
  over_limit,
  unexpected
};

enum class Reading : std::uint8_t { taken, paused };

// The steps of this node's leave (membership/detect/own_leave.h).
enum class LeaveStep : std::uint8_t {
  claim,  // its claim says that it leaves; members then close their channels to it
  end     // its process may end
};
using Heirs = std::span<const Member* const>;

class Service {
 public:
  Service() = default;
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;
  virtual ~Service() = default;

  // --- the declared kinds ---
  virtual IntakeResult on_rumor(RumorOffer&) { return IntakeResult::refused; }
  // A peer asks for a rumor. Views passed to `add` must stay valid until the call into the core ends.
  virtual void on_want(const WantItem&, FunctionRef<void(const Rumor&)> /*add*/) {}
  // The sender is authenticated. The payload is not checked.
  virtual MessageResult on_message(Member&, const Endpoint&, const Message&) { return MessageResult::unexpected; }

  // --- members ---
  // The member's state or its `failed` flag has changed. The hook must not change any member's state.
  virtual void on_member(const Member&) {}
  // The member is new, or has a new credential. `is_restored`: that comes from this node's disk.
  virtual void on_credential(Member&, bool /*is_restored*/) {}
  virtual void on_restart(const Member&) {}  // it has a new process
  virtual void on_erase(const Member&) {}    // it is about to be removed from the table
  // True if this node must not forget the member, although it is gone.
  virtual bool keeps(const Member&) const noexcept { return false; }
  // The member has gained or lost its name (membership/parts/names.h). Of one name, losses are told before gains.
  virtual void on_name(const Member&) {}
  virtual void on_round_trip(const Member&, Duration) {}

  // --- frames ---
  // Any authenticated frame, after its rumors. Without an endpoint, a relay carried it.
  virtual void on_frame(Member&, const std::optional<Endpoint>&, const Message&) {}
  // A frame from a member that this node was waiting for, before its rumors.
  virtual void on_awaited_frame(const Member&, const Message&) {}
  // The member has answered a probe, in a frame sealed under this epoch.
  virtual void on_probe_acked(const Member&, Epoch /*under*/) {}
  // An ICMP error says that nothing listens at this address. `quote` is the start of the datagram that it claims to
  // answer. Anybody can forge both.
  virtual void on_refused(const Endpoint& /*to*/, Bytes /*quote*/) {}
  // An ICMP error about this address has come from another one, such as a router's.
  virtual void on_rejected(const Endpoint& /*to*/) {}
  // An ack is about to be sent, and the service may set its own fields in it.
  virtual void fill_ack(Message&) const {}
  // A ping or an ack is about to go to a proven address of a member. The notes are dropped if they do not fit.
  // The hook must not send. The receiver finds them in on_frame.
  virtual void fill_notes(const Member& /*to*/, MessageKind, Notes&) {}
  // True while this node must probe all members, and not only its partial view.
  virtual bool needs_all_members() const noexcept { return false; }

  // --- the declared stream channel (membership/streams/channels.h) ---
  // The payload is not checked. After `paused`, the same message comes again when the service calls Channels::resume.
  virtual Reading on_channel_message(const Member&, Bytes) { return Reading::taken; }
  virtual void on_channel_room(const Member&) {}    // a send to it returned `full`, and any message fits now
  virtual void on_channel_closed(const NodeId&) {}  // messages to it and from it may be lost

  // --- this node ---
  virtual void on_start() {}
  virtual void on_ring() {}  // keys have changed
  virtual void on_gap() {}   // the process was paused
  // This node has entered a new term: nothing that the former authority or its keymasters have signed counts any more.
  // The members that do not stay are already erased, all connections are closed, and the keyring is empty.
  virtual void on_term(const Succession&) {}
  virtual void on_effect(const Effect&) {}
  virtual void on_timer() {}  // also called for the deadlines of others
  virtual std::optional<Instant> next_deadline() const { return std::nullopt; }
  virtual void on_call_end() {}  // the place to push a Persist that can wait
  // The result of a write of the declared file (node/core/reported_files.h).
  virtual void on_written(bool /*on_disk*/) {}

  // --- this node's leave ---
  // True while the step should wait, because no staying member has confirmed something that this node holds.
  virtual bool delays_leave(LeaveStep) const noexcept { return false; }
  // Offers the unconfirmed data to these members, of which the last was chosen most recently. Repeated while the
  // service delays the claim.
  virtual void hand_over(Heirs) {}
  // The step is taken now. The service reports what is still unconfirmed.
  virtual void on_leave_step(LeaveStep) {}
};

inline void keep_earlier(std::optional<Instant>& best, std::optional<Instant> candidate) noexcept {
  if (candidate && (!best || *candidate < *best)) best = candidate;
}

// The running services of one node, and which of them owns each kind.
class Services {
 public:
  struct Entry {
    const ServiceDeclaration* declaration;
    Service* service;
  };

  explicit Services(const Quotas& quotas) : quotas_(&quotas) {}

  // Requires: no other service has one of its kinds. Both arguments must outlive all calls.
  void add(const ServiceDeclaration& declaration, Service& service);
  std::span<const Entry> all() const noexcept { return entries_; }

  // Calls a hook of each service, in the order in which they were added.
  template <class Hook, class... Arguments>
  void tell(Hook hook, Arguments&&... arguments) const {
    for (const Entry& entry : entries_) (entry.service->*hook)(arguments...);
  }
  bool keep(const Member& member) const noexcept {
    return std::ranges::any_of(entries_, [&member](const Entry& entry) { return entry.service->keeps(member); });
  }
  // A machine of the core (node/core/impl.h), which commands may then get like a service.
  template <class Machine>
  void add_machine(Machine& machine) {
    machines_.emplace_back(&kTagOf<Machine>, &machine);
  }
  // Requires: the service or machine has been added.
  template <class Implementation>
  Implementation& get() const noexcept {
    if constexpr (std::is_base_of_v<Service, Implementation>) {
      return static_cast<Implementation&>(find(Implementation::kDeclaration));
    } else {
      return *static_cast<Implementation*>(find_machine(&kTagOf<Implementation>));
    }
  }

  // Requires: the core is constructed.
  Channels& channels() const noexcept { return *channels_; }
  void set_channels(Channels& channels) noexcept { channels_ = &channels; }
  Probes& probes() const noexcept { return *probes_; }
  void set_probes(Probes& probes) noexcept { probes_ = &probes; }

  // nullptr if no service has declared the kind.
  Service* owner_of(RumorKind kind) const noexcept;
  // nullptr if no service has declared a budget for the kind.
  const Budget* budget_of(MessageKind kind) const noexcept;
  // Charges the budget and passes the message on. Empty if no service has declared its kind.
  std::optional<MessageResult> receive(const Needs<ReadsClock, UsesQuotas>& node, Member& sender, const Endpoint& from,
                                       const Message& message) const;

 private:
  struct Receiver {
    MessageKind kind;
    Channel channel;  // of the budget, if there is one
    const Budget* budget;
    Service* service;
  };
  Service& find(const ServiceDeclaration& declaration) const noexcept;
  template <class Machine>
  static inline char kTagOf = 0;  // its address names the type
  void* find_machine(const char* tag) const noexcept;
  const Receiver* receiver_of(MessageKind kind) const noexcept;

  const Quotas* quotas_;
  std::vector<Entry> entries_;
  std::vector<Receiver> receivers_;
  std::vector<std::pair<const char*, void*>> machines_;
  Channels* channels_ = nullptr;
  Probes* probes_ = nullptr;
};

}  // namespace quorumor
