// Early failure: marks a member as failed within about a probe timeout if its process has ended on a machine that still
// runs (docs/protocol/detection.md). The kernel of that machine closes connections and refuses datagrams and dials.
//
// A *refusal* is an ICMP "port unreachable" or a refused TCP dial from the member's own address. A *hint* tells other
// members of a refusal. A *process* is one run of a member's agent, identified by its generation.
//
// Start reading this folder here. idle_connections.h notices closed connections, crash_hint.h encodes hints, and
// crash_hints.h receives them.
//
//  * A closed connection, an ICMP error and another member's hint prove nothing. Each only starts an *inquiry*: a few
//    pings, and a dial if the first ping has no result.
//  * A refusal counts only at an address where the member's present process has answered this node by that protocol,
//    so a firewall that always rejects causes none. An ICMP error must quote one of the inquiry's pings.
//  * Linux sends each receiver only one ICMP error a second. So after a hint, a refused dial also counts at the address
//    of the member's acks, unless this node has seen that address refuse dials to the running process.
//  * An ICMP error from another address shows a router that rejects. No refusal counts until the next direct ack.
//  * After a refusal of its own, a node sends hints and probes the member directly, through relays and by a dial. The
//    member has failed if none gets an answer. A paused or overloaded process refuses nothing, so the usual timeouts
//    apply to it.
//  * The member's state does not change, and nobody is accused.
//
// An attacker can still make a paused member fail early: from the path, or once by a hint if a firewall resets this
// node's dials. It can also use up a node's inquiries about a member, so that this node finds a crash only at the usual
// time.
//
// Bound: kInquiriesMax inquiries, and one entry for each member.
#pragma once

#include "base/gcra.h"
#include "services/crashes/idle_connections.h"

#include <boost/container/static_vector.hpp>

#include <vector>

namespace quorumor {

inline constexpr ConfigKey kCrashSettings[] = {
    {"early_failure", /*initial=*/1, /*from=*/0, /*to=*/1,
     "Whether this node marks a member as failed within a second when the member's machine refuses connections and "
     "datagrams, because its process has ended. Set it to false on all nodes if a quick restart after a crash must "
     "not run the member-failed and member-join handlers."}};

inline bool fails_early(const Config& config) noexcept { return kCrashSettings[0].read(config) != 0; }

inline constexpr ServiceCounter kCrashCounters[] = {
    {"crash_inquiries", "Members that this node pinged after a closed connection, an ICMP error or a crash hint."},
    {"crash_refusals", "Inquiries in which the member's address refused this node."},
    {"early_failures", "Members that this node marked as failed after such a refusal."},
};

class Crashes final : public Service, public IdleConnections::Listener {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr const char* kReason = "its address refuses this node, and it answers no ping";
  static constexpr std::size_t kInquiriesMax = 64;
  static constexpr std::size_t kPingsMax = 6;  // of one inquiry, because kernels limit the rate of ICMP errors
  // An ICMP error quotes the start of the datagram that caused it. This many bytes include ciphertext, which an
  // off-path forger cannot know.
  static constexpr std::size_t kQuoteBytes = 48;

  explicit Crashes(const ServiceHost& host);

  // The member has failed early, and has neither answered nor restarted since.
  bool has_crashed(const Member& member) const noexcept { return process_of(member).has_crashed; }
  // The member has refused this node, and the probe that follows is under way.
  bool is_refusing(const Member& member) const noexcept;
  // A refusal by the member would count, and a connection would tell this node of its end.
  bool is_watching(const Member& member) const noexcept;

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  // An ICMP error for a datagram to `to` has come from that address itself.
  void on_refused(const Endpoint& to, Bytes quote) override;
  // Such an error has come from another address, which means a router.
  void on_rejected(const Endpoint& to) override;
  void on_member(const Member& member) override;
  void on_restart(const Member& member) override;
  void on_erase(const Member& member) override { idle_connections_.on_member(member); }
  void on_effect(const Effect& effect) override;
  void on_start() override;
  // This node was paused, so the silence during its inquiries proves nothing. Each begins again, and needs a fresh
  // refusal and a whole probe.
  void on_gap() override;
  void on_timer() override;
  void on_call_end() override;
  std::optional<Instant> next_deadline() const override;

 private:
  // What this node knows of one process of a member.
  struct Process {
    Generation generation{};
    Gcra hearsay_inquiries{};               // limits the inquiries after hints and ICMP errors, which others can forge
    Gcra loss_inquiries{};                  // limits the inquiries after lost connections
    Endpoint udp_address{}, tcp_address{};  // where it has answered this node; unset if it has not
    bool is_restarted = false;              // it has replaced an earlier process, and has not been pinged since
    Gcra address_pings{};                   // limits the pings that establish udp_address; kept across restarts
    bool has_crashed = false;
    bool refuses_dials = false;  // a dial was refused although the process may have been running
    bool is_rejected = false;    // a router has sent an ICMP error since the last direct ack
  };
  // Selects Process::udp_address or Process::tcp_address.
  using AddressField = Endpoint Process::*;
  struct Inquiry {  // NOLINT(bugprone-exception-escape): moving a static_vector of bytes cannot throw
    NodeId member{};
    Generation generation{};
    Instant due{};  // of the next ping; after a refusal, of the inquiry's end
    std::size_t pings = 0;
    // The first bytes of each ping to Process::udp_address.
    boost::container::static_vector<ByteArray<kQuoteBytes>, kPingsMax> quotes{};
    std::optional<Instant> refused_at{};
    bool is_hinted = false, has_dialled = false;
    bool is_delayed = false;          // by a pause or a lag, so a refused dial may be older than the inquiry
    AddressField refusing = nullptr;  // the address that has refused, if one has
  };

  void on_connection_lost(const NodeId& peer) override;
  void on_dial_refused(const NodeId& peer, const Endpoint& at) override;
  void on_test_connected(const NodeId& peer) override;

  bool is_active() const noexcept;
  // Both return the entry of the member's present process. The entry of an earlier process counts as empty.
  const Process& process_of(const Member& member) const noexcept;
  Process& mutable_process(const Member& member);
  Member* subject_of(const Inquiry& inquiry) const;
  Inquiry* inquiry_about(const NodeId& member) noexcept;
  bool must_inquiries_wait() const;
  bool may_inquire(const Member& member);
  void inquire(const Member& member);
  void inquire_on_hearsay(const Member& member);
  // The address at which a refused dial counts in this inquiry. Unset if there is none.
  Endpoint dial_address(const Inquiry& inquiry, const Member& member) const;
  void distrust(const Member& member, AddressField address);
  void ping_after_sync(const StreamEnded& ended);
  void ping(Inquiry& inquiry, Member& member);
  void on_own_refusal(Inquiry& inquiry, Member& member, AddressField refusing);
  void on_answer(const Member& member);
  void hint_others(const Member& subject);
  void on_probed(const ProbeResult& result);
  void fail_early(Member& member);
  void end_inquiry(const NodeId& member);

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesTable, ReadsContacts, UsesSampler, ReadsAblation,
        ReadsLive, ReadsJoined, ReadsLeaving, UsesOutputs, UsesServices>
      s_;
  Transitions& transitions_;
  Sender& sender_;
  OwnCounters<kCrashCounters> counters_;
  bool is_enabled_;
  IdleConnections idle_connections_{s_, *this};
  PerMember<Process> processes_{s_.table};
  std::vector<Inquiry> inquiries_;
  Gcra own_hints_, lookups_;  // rate limits for sending hints, and for finding the member of an ICMP error
};

}  // namespace quorumor
