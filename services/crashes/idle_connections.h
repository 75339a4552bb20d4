// Idle TLS connections, which the kernel closes as soon as the process at either end has ended.
//
//  * A node dials its *successor*: the next member by id that it reaches without a relay. Both ends watch, so a member
//    has two watchers, and a node dials one connection.
//  * Nothing follows the hellos. So a connection costs no traffic, and gives its peer no way to cause work.
//  * Each lost connection doubles the wait before the next dial, so forged resets cause few handshakes and pings.
//  * A test dial only asks whether an address refuses connections. It ends before the hellos.
//
// An attacker can still fill all places for accepted connections, or cut connections. The next probe of a crashed
// member is then the first sign.
//
// Bound: one dialled connection and the one that it replaces, kAcceptedMax accepted ones and kTestsMax test dials.
#pragma once

#include "base/backoff.h"
#include "membership/parts/service.h"
#include "membership/streams/connections.h"

#include <vector>

namespace quorumor {

class IdleConnections final : private ConnectionUser {
 public:
  static constexpr std::size_t kAcceptedMax = 8;
  static constexpr std::size_t kTestsMax = 8;
  static constexpr unsigned kDoublingsMax = 9;  // of the wait before a dial, which starts at one probe period
  static constexpr int kStablePeriods = 60;     // a connection that lasts this long resets the wait

  class Listener {
   public:
    virtual void on_connection_lost(const NodeId& peer) = 0;
    virtual void on_dial_refused(const NodeId& peer, const Endpoint& at) = 0;
    virtual void on_test_connected(const NodeId& peer) = 0;  // some process speaks TLS at that address

   protected:
    ~Listener() = default;
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts>;

  IdleConnections(const Needs& needs, Listener& listener) : s_(needs), listener_(listener) {}

  // Must be called before all others.
  void start(Connections& connections);
  // The member's state, process or addresses have changed.
  void on_member(const Member& member);
  // Without dialling, this node only accepts connections.
  void set_dialling(bool is_dialling);
  // Closes outdated connections, and dials the successor.
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_; }
  // Replaces the dialled connection by one with new TLS keys. Neither end's listener hears of it.
  void reopen();
  // Starts a test dial. The listener hears if it connects or is refused.
  void test_dial(const Member& member, const Endpoint& at);
  // A connection to a former process may stay open for a period after a restart, and does not count here.
  bool leads_to_process_of(const Member& member) const noexcept;
  // True if `a` comes before `b` on the ring of ids that starts at this node.
  bool comes_before(const NodeId& a, const NodeId& b) const;

 private:
  // A `replaced` connection was dialled, and stays open until the one from `reopen` is accepted.
  enum class Role : std::uint8_t { dialled, accepted, test, replaced };
  struct Entry {
    Connection* connection = nullptr;
    Role role = Role::dialled;
    NodeId peer{};
    Generation generation;  // of the peer's process when the connection began
  };

  bool serves(const Hello& hello) const override { return hello.watch; }
  bool admits(const Credential& peer, const Hello& hello) override;
  void on_connected(Connection& connection) override;
  void on_open(Connection& connection, const Hello& hello) override;
  void on_frame(Connection& connection, Bytes frame) override;
  void on_drained(Connection& /*connection*/) override {}
  void on_closed(Connection& connection) override;

  bool is_connected_to(const NodeId& peer) const noexcept;
  bool can_be_watched(const Member& member) const;
  void choose_successor();
  void dial(const Member& member, const Endpoint& at, Role role);
  void send_hello(Connection& connection);
  void back_off();
  std::size_t count(Role role) const noexcept;
  template <class Predicate>
  void close_if(const Predicate& predicate);

  Needs s_;
  Listener& listener_;
  Connections* connections_ = nullptr;
  std::vector<Entry> entries_;
  bool is_dialling_ = false;
  std::optional<NodeId> successor_;
  Generation successor_generation_;
  Backoff dial_backoff_;
  Instant dial_at_;  // the earliest time to dial the successor
  std::optional<Instant> due_;
};

}  // namespace quorumor
