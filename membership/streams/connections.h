// Authenticates the peers of TLS streams, and passes each connection to the protocol that runs on it (its user).
//
// The client sends its hello first (handshake.h). The server verifies it, and picks the user that serves it. That user
// answers with the server's hello. Nothing from a peer that has not authenticated is believed: its refusal ends the
// connection and has no other effect.
//
// Inbound connections may use 75 % of `streams_max`. When a part of that is full, base/fair_share.h decides:
//  * Clients that have not authenticated share what is free by address. They never displace one that has.
//  * A *session* is an authenticated connection that is not lasting, such as a sync. Sessions and channels leave 12.5 %
//    of `streams_max` to those clients. Sessions are shared by member.
//  * A *join* is the first session of a peer that is not a live member. Other sessions may use 25 % of `streams_max`,
//    so joins have reserved places. A join gives way only without progress, so that a mass join wastes no transfer.
//  * A probe is answered even without a place, because it may decide about a death.
//
// Bounds: `streams_max` connections, and those that carry frames or calls or are idle; 4 KiB for a frame and
// `stream_deadline` until the peer has authenticated; then 64 KiB for a frame, and the deadline that the user sets. A
// connection has one batch of bytes in flight: the user builds the next one when the driver has drained it.
#pragma once

#include "base/fair_share.h"
#include "membership/intake/intake.h"
#include "membership/streams/handshake.h"
#include "membership/streams/refusal_notes.h"

#include <map>
#include <memory>

namespace quorumor {

class ConnectionUser;

struct Connection {
  enum class Stage : std::uint8_t {
    dialling,    // the driver has not connected yet
    greeting,    // waiting for the peer's hello
    dismissed,   // the server has shown this client its revocation or renewal; waiting for the refusal
    petitioned,  // the client has no valid credential, and a user is preparing the answer to its petition
    open,        // the peer has authenticated
    closed
  };
  enum class Tls : std::uint8_t { none, classical, hybrid };  // none: a tunnel, or not connected yet
  ~Connection() { wipe(out); }                                // it may hold epoch keys
  bool is_inbound() const noexcept { return (id & kInboundStream) != 0; }
  bool is_open() const noexcept { return stage == Stage::open; }
  bool has_own_budget() const noexcept { return carries_frames || carries_calls || is_idle; }
  bool is_inbound_session() const noexcept { return is_inbound() && is_open() && !is_lasting && !has_own_budget(); }

  // The user writes these three.
  Instant deadline;         // the connection is closed then
  ByteVector out;           // the next batch; it must not change while `is_draining`
  bool is_lasting = false;  // from the next batch on, the driver does not limit the connection's lifetime

  bool carries_frames = false;  // it has a budget of its own, and does not count against `streams_max`
  bool carries_calls = false;   // the same
  bool is_idle = false;         // the same; it is lasting, and nothing is sent after the hellos
  bool is_tcp = false;          // it has connected, and not by a tunnel
  bool is_join = false;         // it may use the places that are reserved for joins
  bool was_refused = false;     // the peer's kernel refused the dial
  // After the first frames, which go to `on_petition` on both sides, the user reads and writes frames. The connection
  // never opens, so the user must not believe the peer.
  bool has_no_hellos = false;

  StreamId id = 0;
  Stage stage = Stage::dialling;
  Tls tls = Tls::none;
  ConnectionUser* user = nullptr;  // of an inbound connection: set when it opens
  Endpoint endpoint;               // the address dialled, or the address that the peer connected from
  Instant began;
  Instant moved_at;  // the last bytes that came or went, or the beginning
  Instant heard_at;  // the last bytes that came
  bool is_draining = false;
  // The TLS exporter value. Each hello signs it, which binds the hello to this connection.
  ByteArray<32> exporter{};
  StreamReader reader{limits::kStreamUnauthenticated};
  Credential peer;  // set when the connection opens
  Features peer_features = 0;
  std::optional<Refusal> refusal;  // why the connection was closed, if either side said so
  bool refused_here = false;       // this side said it
  RefusedServer refused;
};

// A protocol that runs on connections. Any hook may close its connection, which stays valid until the core's call ends.
class ConnectionUser {
 public:
  // True if this user serves a client with this hello.
  virtual bool serves(const Hello& hello) const = 0;
  // True if there is room for this authenticated client. Otherwise it is refused as busy.
  virtual bool admits(const Credential& peer, const Hello& hello) = 0;
  // A client without a valid credential has sent records in place of a hello. Nothing about it is verified. True if
  // this user serves it: the user then ends the connection with Connections::answer, at once or later.
  virtual bool on_petition(Connection& /*connection*/, std::span<const Rumor> /*records*/) { return false; }
  // A dial has connected: the user must send the client's hello.
  virtual void on_connected(Connection& connection) = 0;
  // The peer has authenticated. On an inbound connection, the user's first batch starts with the server's hello.
  virtual void on_open(Connection& connection, const Hello& hello) = 0;
  virtual void on_frame(Connection& connection, Bytes frame) = 0;
  // These two are called only while the connection is open. With `has_no_hellos`, on_drained is called too.
  virtual void on_drained(Connection& connection) = 0;
  virtual void on_traffic(Connection& /*connection*/, std::size_t /*bytes_in*/, std::size_t /*bytes_out*/) {}
  // The last call for a connection, whichever side closed it.
  virtual void on_closed(Connection& connection) = 0;

 protected:
  ~ConnectionUser() = default;
};

// Runs connections in frames where TCP cannot connect (membership/paths/tunnels.h). It stands between Connections and
// the driver, and reports through Connections::on_event, never from within these calls.
class Tunneller {
 public:
  // Returns true if the request is for a tunnel, and the driver must not get it.
  virtual bool take(const StreamRequest& request) = 0;
  // A TCP dial has begun. If it does not connect, a tunnel to the member at that address may replace it.
  virtual void stand_by(StreamId id, const Endpoint& to) = 0;
  // A tunnel for channels to this member has begun. The member may open a TCP connection in its place.
  virtual void ask_to_dial_back(const Member& hidden, bool for_calls) = 0;

 protected:
  ~Tunneller() = default;
};

// Holds renewed credentials for members that have expired (services/renewal/courier.h).
class RenewalDesk {
 public:
  // A valid credential for the same id and key, with a higher serial; empty if there is none.
  virtual Bytes renewal_of(const Credential& expired) const = 0;
  virtual void on_fetched() = 0;  // a client was sent its renewal
  // This node has refused a server that proved this credential. The hook must not dial.
  virtual void on_expired_server(const Credential& expired, const Endpoint& at) = 0;

 protected:
  ~RenewalDesk() = default;
};

class Connections {
 public:
  static constexpr std::size_t kSessionsPerPeerMax = 2;  // inbound; a further one replaces the oldest, to save memory

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsSelf,
                                ReadsRing, ReadsTable, UsesFloors, ReadsVerdicts, UsesCounters, ReadsSilent,
                                UsesOutputs, UsesEffects, ReadsSoftware, ReadsQuotas, ReadsServices>;

  Connections(const Needs& needs, Intake& intake) : s_(needs), intake_(intake) {}
  // Called by each user's constructor.
  void add_user(ConnectionUser& user) { users_.push_back(&user); }

  // Must be called before the first connection.
  void set_tunneller(Tunneller& tunneller) noexcept { tunneller_ = &tunneller; }
  Tunneller& tunneller() const noexcept { return *tunneller_; }
  void set_renewal_desk(RenewalDesk& desk) noexcept { desk_ = &desk; }
  void set_term_exchange(ConnectionUser& user) noexcept { term_exchange_ = &user; }
  // A silent node takes no part in the protocol. This lets the term exchange dial and accept all the same, so that the
  // node can fetch the order for a new term.
  void open_while_silent(bool is_open) noexcept { is_open_while_silent_ = is_open; }

  // Returns nullptr at the limit, or if this node is silent. `to` is an IP address, or names a member to which a tunnel
  // must lead (dial_address_of).
  Connection* dial(const Endpoint& to, ConnectionUser& user, bool may_tunnel = true);
  // Appends this side's hello to `out`. `wishes` has the flags that say what will run on the connection.
  void append_hello(Connection& connection, const Hello& wishes);
  // Hands `out` to the driver. Requires: the connection is not draining.
  void send(Connection& connection);
  void close(Connection& connection);
  // Sends these records as the server's first frame, and closes the connection. Requires: they fit in that frame.
  void answer(Connection& connection, std::span<const Rumor> records);
  // Closes the connection. A server also tells its client and its operator why.
  void refuse(Connection& connection, Refusal reason);
  // True if the peer has every feature that the cluster has switched on, which may change after the hello.
  bool has_features(const Connection& connection) const noexcept;

  // From the driver, as the first step of a call into the core.
  void on_stream(StreamId id, const StreamEvent& event);
  // The same for the events of a tunnel, at any point of a call.
  void on_event(StreamId id, const StreamEvent& event);
  // Closes every connection with this peer. If `peer` is this node itself, closes all connections.
  void drop(const NodeId& peer);
  // Closes the classical TLS connections if the feature post-quantum is on.
  void close_forbidden();
  void on_erase(const Member& peer) { drop(peer.id()); }
  void on_timer();
  std::optional<Instant> next_deadline() const;
  std::size_t size() const noexcept;  // without those that have their own budget; at most streams_max

 private:
  bool is_shut_for(const ConnectionUser* user) const noexcept {
    return s_.silent && !(is_open_while_silent_ && user == term_exchange_);
  }
  Connection& add(StreamId id, const Endpoint& endpoint);
  void on_connected(Connection& connection, const StreamEvent& event);
  Duration turn() const;
  bool make_room_to_greet(const Connection& newcomer);
  void charge_greeting(const Connection& connection);
  bool is_joining(const NodeId& peer);
  // True if the other authenticated clients leave only the places that are reserved for greetings.
  bool is_full_without(const Connection& newcomer) const;
  // Empty if there is room for this session. Otherwise the places for which it competes.
  std::optional<std::vector<FairShare<NodeId>::Place>> rivals_of(const Connection& newcomer, const NodeId& peer) const;
  bool admit(Connection& connection, const Credential& peer, const Hello& hello);
  bool is_forbidden(const Connection& connection) const noexcept;
  void on_data(Connection& connection, Bytes data);
  void on_first_frame(Connection& connection, Bytes frame);
  void on_hello(Connection& connection, const Hello& hello);
  void on_expired(Connection& connection, const Hello& hello);
  void on_petition(Connection& connection, std::span<const Rumor> records);
  void report_refusal(const Connection& connection, Refusal reason);
  void remove(Connection& connection);
  void request(const StreamRequest& request);
  template <class Predicate>
  void close_if(const Predicate& predicate);

  Needs s_;
  Intake& intake_;
  Tunneller* tunneller_ = nullptr;
  RenewalDesk* desk_ = nullptr;
  ConnectionUser* term_exchange_ = nullptr;
  bool is_open_while_silent_ = false;
  std::vector<ConnectionUser*> users_;
  std::map<StreamId, std::unique_ptr<Connection>> connections_;
  std::vector<std::unique_ptr<Connection>> removed_;  // kept until a later call: outputs point into their buffers
  StreamId next_outbound_ = 1;
  RefusalNotes notes_;
  FairShare<Endpoint> greeting_use_;
  FairShare<NodeId> session_use_;
};

}  // namespace quorumor
