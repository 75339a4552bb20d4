// A deterministic world around the core: virtual time that jumps to the next event, a network with latency, loss and
// cuts, abstract streams, disks that survive crashes. The same seed gives the same trace, to the byte; `trace_hash`
// proves it. Tests run in it; nodes here are the same object code as the daemon's.
//
// Order: what is due at one moment happens in the order in which it was sent; then timers fire, by machine. Datagrams
// for a stopped process wait in its socket (kSocketBuffer of them; later ones are lost). When the process goes on, all
// of them arrive at once, and then its timers fire. A blocked process's timers keep running (sim/world/blocking.cpp).
// Cost: an event costs O(log of what is in flight) beside the core's own work; nothing is done for each node.
// Not thread-safe. Memory grows with what is in flight, with the recorded events, and with n * n bytes of views.
#pragma once

#include "crypto/primitives/drbg.h"
#include "membership/parts/results/authority_errors.h"
#include "node/core/core.h"
#include "services/events/selection.h"
#include "services/keys/keys.h"
#include "sim/disk/disk.h"
#include "sim/net/ending.h"
#include "sim/net/network_model.h"
#include "sim/net/router.h"
#include "sim/world/node_spec.h"
#include "sim/world/process_clock.h"
#include "sim/world/views.h"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <queue>
#include <set>
#include <string>
#include <vector>

namespace quorumor {
class Succession;
}

namespace quorumor::sim {
class World {
 public:
  using Index = std::size_t;
  using Sent = std::array<std::uint64_t, kMessageKinds>;  // messages, by kind
  // The most datagrams that wait for a stopped or blocked process, and the most that wait to leave a blocked one; later
  // ones are lost. Linux's default buffer of 212,992 bytes holds this many of 208 bytes; a kernel counts its own
  // overhead too, but grants twice the size to a process that asks for more, as the daemon does
  // (node/io/udp/udp_socket.h).
  static constexpr std::size_t kSocketBuffer = 212'992 / 208;
  static constexpr std::uint32_t kAll = kAllPpm;
  static constexpr Index kNobody = NetworkModel::kNobody;  // no machine of this world
  static constexpr std::size_t kZoneMax = 250 * 250;       // machines
  static constexpr std::uint32_t kZonesMax = 100 * 250;

  explicit World(std::uint64_t seed, std::uint32_t chain_links = kChainLinks);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // --- the cast ---
  Index add(NodeSpec spec);        // makes an identity, a credential, an address; does not start
  Index add_clone_of(Index node);  // another machine with the same identity, credential and disk
  std::size_t size() const noexcept { return nodes_.size(); }
  void set_wall_offset(Index node, Duration offset);      // its wall clock, from its next start
  void set_wall_offset_now(Index node, Duration offset);  // a running node reacts as the daemon does (resume_watch.h)
  void set_parameters(const ClusterParameters& parameters) { parameters_ = parameters; }  // of later bootstraps
  const ClusterParameters& parameters() const noexcept { return parameters_; }
  void set_all_hybrid_tls(bool on) { all_hybrid_tls_ = on; }  // machines added later have it
  void set_shared_secret(bool on) { shared_secret_ = on; }    // machines added later admit themselves by a passphrase
  void set_reserved_kinds(bool on) { reserved_kinds_ = on; }  // nodes started later send some (software.h)
  void set_signed_zones(bool on) { signed_zones_ = on; }      // machines added later have "z" + NodeSpec::zone signed
  // Whether the setting `early_failure` applies to nodes started later. Tests of other parts do without its streams.
  void set_early_failure(bool on) { early_failure_ = on; }
  // Called at each start of a machine, before its core is made.
  void set_edit_options(std::function<void(Index, CoreOptions&)> edit) { edit_options_ = std::move(edit); }
  void set_roles(Index node, std::vector<std::string> roles);  // a new credential; requires: it does not run
  const SignedCredential& credential(Index node) const;
  void set_credential(Index node, SignedCredential credential);  // on its disk: its core learns by NodeCore::renew
  void set_endorsements(Index node, std::vector<ByteVector> records);  // the same of standby authorities (CoreOptions)
  void set_seeds(Index node, std::vector<Index> seeds);                // from its next start
  void set_hybrid_tls(Index node, bool on);                            // requires: it does not run
  void set_config(Index node, const Config& config);                   // from its next start
  void start(Index node, bool bootstrap = false);
  void crash(Index node, Ending ending = Ending::container);  // without a leave; the disk stays
  Ending ending_of(Index node) const;                         // requires: it does not run
  void restart(Index node);                                   // crashes first if it runs; with its disk
  void move(Index node, std::uint32_t zone);                  // to another address there; requires: it does not run
  void wipe_disk(Index node);             // ring, snapshot and generation; not identity and credential
  void set_ring(Index node, Bytes ring);  // as if it had been on its disk
  void put_file(Index node, Disk::What what, Bytes content);  // the same for any file
  void set_keep_snapshots(bool on) { keep_snapshots_ = on; }  // off: none is kept (n of them are n * n * 600 bytes)
  std::unique_ptr<NodeCore> crash_keeping_core(Index node, Ending ending);  // the caller may still read the core
  // Closes the node's streams behind the data that is on its way. The reset after a crash may overtake that data.
  void close_streams(Index node);
  // Disks, and crashes in the middle of a call (disk.h). To start a node its disk must not fail.
  void set_disk_fault(Index node, Disk::Fault fault);
  const Disk& disk(Index node) const;
  void restore_disk(Index node, const Disk& backup, std::optional<Disk::What> kept);  // requires: it does not run
  void set_fall(Index node, std::optional<Fall> fall);
  // Called when a process has fallen; it must call `crash`. Nothing else happens before.
  void set_on_fall(std::function<void(Index)> on_fall) { on_fall_ = std::move(on_fall); }
  void leave(Index node);
  void join(Index node, const std::vector<Endpoint>& endpoints);
  // The error of NodeCore::broadcast; nothing if the event was sent.
  std::optional<BroadcastError> broadcast(Index node, std::string_view name, std::string_view payload,
                                          std::chrono::milliseconds ttl = 60s, bool needs_quorum = false);
  bool is_running(Index node) const;
  bool is_paused(Index node) const;
  std::uint64_t boot(Index node) const;  // changes with each start and each crash
  // The caller may change it: deadline and views are read again. Do not keep the reference across a run.
  NodeCore& core(Index node);
  const NodeCore& peek(Index node) const;  // read only: costs nothing
  // Makes a node do something beyond its core's public interface; the outputs are carried out.
  void act(Index node, const std::function<std::span<const Output>(NodeCore&)>& what);
  const NodeSpec& spec(Index node) const;
  const Endpoint& endpoint(Index node) const;
  const NodeId& id(Index node) const;
  std::optional<Index> find(const NodeId& id) const { return views_.find(id); }
  std::optional<Index> find(const Endpoint& endpoint) const;
  const ClusterId& cluster() const noexcept { return cluster_; }

  // --- authorities and terms (terms.cpp; succession.h has the operator's commands) ---
  std::uint32_t term() const noexcept { return static_cast<std::uint32_t>(1 + later_terms_.size()); }  // the newest
  const SigningKey& authority() const noexcept { return authority_of(term()); }
  const SigningKey& authority_of(std::uint32_t term) const noexcept;
  ClusterId term_id(std::uint32_t term) const noexcept;
  // The authority's Authorities::chain, which new bundles and invitations carry.
  const std::vector<ByteVector>& chain() const noexcept { return chain_; }
  void set_chain(std::vector<ByteVector> chain) { chain_ = std::move(chain); }
  // From now on this authority signs. No node has the order yet.
  void begin_term(SigningKey authority, std::shared_ptr<const Succession> order);
  const Succession& order() const noexcept { return *later_terms_.back().order; }  // requires: term() > 1
  bool is_listed(Index node, std::uint32_t term) const;                            // requires: term > 1
  // True if the machine is in an earlier term, and the newest order does not list it.
  bool is_left_out(Index node) const { return term_of(node) < term() && !is_listed(node, term()); }
  std::uint32_t term_of(Index node) const;              // of the credential on its disk
  std::optional<Instant> term_since(Index node) const;  // when an order brought the machine into that term
  // The setting `root`. A process reads it at its start.
  void set_root_setting(Index node, const Digest& fingerprint);
  const std::optional<Digest>& root_setting(Index node) const;
  const std::optional<Digest>& pinned_root(Index node) const;  // the setting at the machine's last start
  // The last credential that the operator has given to the machine or listed in an order. A thief cannot change it.
  const Credential& ledger_entry(Index node) const;
  const std::vector<ByteVector>& chain_of(Index node) const;  // of its bundle
  // Replaces the credential and the chain on the machine's disk, and leaves the ledger as it is.
  void set_bundle(Index node, SignedCredential credential, std::vector<ByteVector> chain);

  // --- the network ---
  NetworkModel& network() noexcept { return network_; }
  const NetworkModel& network() const noexcept { return network_; }
  // Shortcuts for the network's `everywhere`, links and reachability. A loss here affects only datagrams.
  void set_latency(Duration least, Duration most);  // uniform
  void set_loss(std::uint32_t ppm);
  void set_loss(Index from, Index to, std::uint32_t ppm);  // on this link instead
  void clear_link_losses() { network_.clear_links(); }
  void set_duplication(std::uint32_t ppm);
  // The bandwidth that all streams of one machine share when they send; empty: no limit. With a `queue`, datagrams
  // use it too, and are lost if they would wait longer. Requires: more than 0.
  void set_uplink(std::optional<std::uint64_t> bits_per_second, std::optional<Duration> queue = std::nullopt);
  // The last time until which this machine's uplink has delayed data by more than a probe timeout.
  std::optional<Instant> congested_until(Index node) const;
  // False: no datagram or stream gets from one node to the other; a stream in use falls silent for ever, a new one is
  // refused.
  void set_reachable(std::function<bool(Index from, Index to)> rule) { network_.set_reachable(std::move(rule)); }
  void set_pause(Index node, bool paused);
  // While a node is blocked, messages from it and to it wait; its timers keep running, and its core does not notice. At
  // the end of the block the messages leave and arrive, each in order. A crash ends the block. Requires, to block: the
  // node runs.
  void set_block(Index node, bool blocked);
  bool is_blocked(Index node) const;
  // `censor` gets what one call into `node`'s core sent, and returns true to drop all datagrams of that call. For
  // members that lie by silence.
  void set_censor(Index node, std::function<bool(const Sent&)> censor);
  // A meddler replaces the outputs of each call into `node`'s core: what it returns is carried out instead, and must
  // live until the next call. For members that lie; several apply in the order of adding, also after restarts.
  using Meddler = std::function<std::span<const Output>(NodeCore&, std::span<const Output>)>;
  std::uint64_t add_meddler(Index node, Meddler meddler);
  void remove_meddler(Index node, std::uint64_t meddler);  // not from within it

  // --- CPU time (shared_host.cpp) ---
  static constexpr Duration kIdleCost = 650us;  // of one member in a probe period, at most
  // The machines for which `has` is true share this much CPU time; 2 s are two cores. Without `has`, none does.
  void set_shared_host(Duration cpu_per_second, std::function<bool(Index)> has);
  bool is_on_shared_host(Index node) const { return host_.has && host_.has(node); }
  bool awaits_cpu(Index node) const;  // it stands still, as a paused process does
  Duration host_cpu_per_second() const noexcept { return host_.cpu_per_second; }
  Duration host_cpu_used() const noexcept { return host_.used; }

  // --- routers, roaming and closed ports (routing.cpp) ---
  // A machine gets behind a router by NodeSpec::router or by `roam`. Its `endpoint` is then its own, private address.
  using RouterId = std::size_t;
  RouterId add_router(const RouterSpec& spec);
  const RouterSpec& router(RouterId router) const;
  std::optional<RouterId> router_of(Index node) const;
  // The router gets a new public address, and loses its mappings and streams. No core is told, except behind a
  // firewall, where the machines' own addresses change.
  void renumber(RouterId router);
  // The machine gets a new address behind `router`, or a public one in `zone`. A running core is told.
  void roam(Index node, std::optional<RouterId> router = std::nullopt,
            std::optional<std::uint32_t> zone = std::nullopt);
  std::optional<Instant> readdressed_at(Index node) const;  // the last change of its own or its router's address
  void set_ports(Index node, const Ports& ports);           // not a fault: NetworkModel::mend_all keeps it
  const Ports& ports(Index node) const;
  bool is_routed() const noexcept { return is_routed_; }  // routers, roaming or closed ports have been used
  bool is_neighbor(Index a, Index b) const;               // both are behind the same router
  bool is_filtered(Index node) const;                     // its router drops what the machine has not asked for
  bool accepts_dial(Index from, Index to) const;
  const Endpoint& public_endpoint(Index node) const;         // its own address or its router's, with the bound port
  const Endpoint& endpoint_for(Index from, Index to) const;  // what an operator of `from` gives as the address of `to`
  // The machine that a datagram of `from` is addressed to, whether or not a filter admits it; kNobody if none.
  Index destination(Index from, const Endpoint& to) const;

  // --- attackers on the path, and outsiders ---
  // Called for each datagram that is sent (`to` may be kNobody), after the tap and before the network's own faults. All
  // that are set are called, in that order; delays add up. None of them may set or remove one.
  using PathId = std::uint64_t;
  PathId set_path(std::function<PathEffect(Index from, Index to, Bytes datagram)> path);
  void remove_path(PathId path) { paths_.erase(path); }
  bool has_paths() const noexcept { return !paths_.empty(); }
  // Delivers a made-up datagram, or a captured one again. No router or closed port stops it.
  void inject(Index to, const Endpoint& from, Bytes datagram);
  // The same for an ICMP error which says that `at` has refused a datagram.
  void inject_refusal(Index to, const Endpoint& at, Bytes quote, bool is_by_router = false);
  void reset_streams(Index node);  // closes its connections at both ends
  // Opens a stream as an outsider, from an address of its own: TLS accepts anybody, as the daemon's does. `heard` gets
  // what a core would (connected, data, closed); it may feed and close the stream. Feed the stream once it is
  // connected.
  StreamId open_stream(Index to, const Endpoint& from, std::function<void(const StreamEvent&)> heard);
  void feed_stream(StreamId stream, Bytes data);
  void close_stream(StreamId stream);
  struct Captured {
    Instant at;
    Endpoint from, to;
    ByteVector datagram;
  };
  void set_capture(bool on) { capturing_ = on; }
  const std::vector<Captured>& captured() const noexcept { return captured_; }

  // Called for each datagram that is sent, even if it is lost.
  void set_tap(std::function<void(Index from, const Transmit&)> tap) { tap_ = std::move(tap); }
  const Endpoint& sent_from() const noexcept { return sent_from_; }  // the source of the last, after translation
  // Called for each datagram that a core is handed: before the core has it, and after the core's answers to it have
  // been tapped. `from` is the real sender, kNobody if it was injected.
  using Handed = std::function<void(Index from, Index to, Bytes)>;
  void set_delivery(Handed before) { delivery_ = std::move(before); }
  void set_delivered(Handed after) { delivered_ = std::move(after); }
  const Endpoint& handed_from() const noexcept { return handed_from_; }  // the source of the last, true or forged
  // Called for each event of a stream, before the core has it.
  void set_stream_tap(std::function<void(Index to, const StreamEvent&)> tap) { stream_tap_ = std::move(tap); }

  // Called after each call into a core, before its outputs are carried out.
  void set_call_tap(std::function<void(Index)> tap) { call_tap_ = std::move(tap); }

  // Called for each request that a core makes of a stream.
  void set_request_tap(std::function<void(Index from)> tap) { request_tap_ = std::move(tap); }

  // Called for the bytes that a machine or an outsider sends on a connected stream, even if they never arrive.
  void set_stream_sent_tap(std::function<void(Index from, Index to, Bytes)> tap) { stream_sent_tap_ = std::move(tap); }
  // The machine at the other end of a connected stream; kNobody if there is none.
  Index stream_peer(Index node, StreamId stream) const;

  // --- time ---
  Instant now() const noexcept { return now_; }  // world time (process_clock.h)
  // Each process that starts later gets a monotonic clock with its own origin, and a drift of at most this much.
  // Empty: their clocks show world time. Wall clocks do not drift.
  void set_clock_drift(std::optional<std::uint32_t> ppm) { clock_drift_ppm_ = ppm; }
  std::optional<std::uint32_t> clock_drift() const noexcept { return clock_drift_ppm_; }
  const ProcessClock& clock(Index node) const;                               // of the machine's latest process
  Instant now_of(Index node) const { return clock(node).reading_at(now_); }  // for each call into its core
  WallTime wall_of(Index node) const;
  void run_for(Duration duration);
  // Until `done` holds (checked after every event) or `limit` has passed; returns whether `done` holds.
  bool run_until(const std::function<bool()>& done, Duration limit);
  // Runs all that is due at the next instant. If that is after `end`, moves the clock to `end` and returns false.
  bool step(Instant end);
  void call_at(Instant at, std::function<void()> what);  // once, when that moment comes

  // --- what was seen ---
  const std::vector<Recorded>& events() const noexcept { return events_; }
  void set_recording(bool on) { recording_ = on; }
  void clear_events() { events_.clear(); }
  // Called for each event, recorded or not.
  void set_listener(std::function<void(const Recorded&)> listener) { listener_ = std::move(listener); }
  // Called when a direct message of `node` ends.
  using OperationListener = std::function<void(Index node, const OperationNews&)>;
  void set_operation_listener(OperationListener listener) { operation_listener_ = std::move(listener); }
  std::size_t count(Event::Kind kind) const;
  MemberState state_of(Index subject, Index reader);  // unknown if the reader does not list it
  bool all_see(MemberState state, Index subject);     // every running node except the subject itself
  bool all_alive();                                   // every running node sees every running node Alive
  std::uint64_t trace_hash() const noexcept { return trace_; }
  std::uint64_t datagrams() const noexcept { return datagrams_; }
  std::uint64_t socket_overflows() const noexcept { return socket_overflows_; }
  std::optional<Instant> overflowed_at(Index node) const;          // when its socket last lost a datagram
  std::uint64_t oversized() const noexcept { return oversized_; }  // sent, longer than limits::kDatagram

 private:
  struct Node;
  struct Happening;
  struct Site;
  struct Streams;
  struct Waiting;
  using Slot = std::uint32_t;
  struct Due {  // in the queue: earliest first, then in order of arrival
    Instant at;
    std::uint64_t order;
    Slot slot;
    friend bool operator<(const Due& a, const Due& b) { return a.at != b.at ? a.at > b.at : a.order > b.order; }
  };
  struct Deadline {  // of a node's core; stale unless it is still the node's `due`
    Instant at;
    Index node;
    friend bool operator<(const Deadline& a, const Deadline& b) { return a.at > b.at; }
  };
  struct LaterTerm {
    SigningKey authority;
    std::shared_ptr<const Succession> order;
  };
  struct SharedHost {
    Duration cpu_per_second{}, used{};
    std::function<bool(Index)> has;
    std::multimap<Duration, Index> waiting;  // by Node::served
    Duration served{};                       // of the last turn's process, before that turn
    Index running = kNobody;
    std::uint64_t turns = 0;
    bool is_busy = false;
  };
  bool must_await_turn(Index node);  // if so, queues the process
  void plan_turn(Duration after);
  void take_turn();
  void fire_timer(Index node);
  Index make(NodeSpec spec, const Node* twin_of);
  Endpoint next_address(std::optional<std::uint32_t> zone);
  void number_router(RouterId router);
  void attach(Index node, std::optional<RouterId> router, std::optional<std::uint32_t> zone);
  void attach_outside(Index node, std::optional<std::uint32_t> zone);
  void take_place(Index node, Index gone);
  void detach(Index node);
  void tell_addresses(Index node);
  bool passes_ports(Index node, std::size_t size) const;
  std::optional<Endpoint> leave_network(Index from, Index receiver, const Transmit& t);
  bool enters_network(const Happening& h) const;
  bool is_dial_dropped(Index from, const Endpoint& to) const;
  Endpoint stream_source(Index from, Index to);
  void carry_out(Index node, std::span<const Output> outputs);
  void transmit(Index node, const Transmit& t);
  void refuse(const Happening& datagram);
  void send(Index node, const Output& output);
  void let_go(Index node);
  void look_at_clock(Index node);
  void correct_wall_clock(Index node);
  void read_disk(const Node& node, CoreOptions& options) const;
  std::optional<std::size_t> falls_after(Node& node, std::span<const Output> outputs);
  void fall(Index node);
  void settle_falls();
  bool persist(Index node, const Persist& p);
  void retry_writes_later(Index node);
  void hold_back(Index node, const Output& output);
  Slot new_slot(Index node);
  void schedule(Slot slot, Instant at);
  void happen(Slot slot);
  void note_deadline(Index node);
  void refresh_touched();
  void step_timers();
  std::optional<Instant> next_time();
  Index node_at(const Endpoint& endpoint) const;  // kNobody if none
  void mix(std::uint64_t value) noexcept;
  WallTime wall(const Node& node) const;

  Drbg rng_;
  std::uint32_t chain_links_;
  SigningKey founder_, foreign_;
  std::deque<LaterTerm> later_terms_;
  std::vector<ByteVector> chain_;
  ClusterId cluster_{};
  ClusterParameters parameters_;
  Instant now_;
  std::optional<std::uint32_t> clock_drift_ppm_;
  std::vector<std::unique_ptr<Node>> nodes_;
  boost::unordered_flat_map<Endpoint, Index, std::hash<Endpoint>> by_endpoint_;  // never iterated
  std::vector<std::unique_ptr<Site>> sites_;                                     // by RouterId
  std::map<Endpoint, RouterId> site_by_address_;                                 // shared addresses, with port 0
  std::set<Endpoint> abandoned_;
  bool is_routed_ = false;
  std::vector<std::unique_ptr<Happening>> slots_;  // reused, with their buffers
  std::vector<Slot> free_;
  std::priority_queue<Due> queue_;
  std::uint64_t next_order_ = 0, next_meddler_ = 0;
  std::priority_queue<Deadline> deadlines_;
  std::vector<Index> due_, touched_;  // scratch
  NetworkModel network_;
  SharedHost host_;
  std::unique_ptr<Streams> streams_;
  std::map<std::optional<std::uint32_t>, std::size_t> machines_of_zone_;
  std::map<PathId, std::function<PathEffect(Index, Index, Bytes)>> paths_;
  PathId next_path_ = 1;
  std::function<void(Index, const Transmit&)> tap_;
  std::function<void(Index, const StreamEvent&)> stream_tap_;
  std::function<void(Index)> call_tap_, request_tap_;
  std::function<void(Index, CoreOptions&)> edit_options_;
  Handed delivery_, delivered_, stream_sent_tap_;
  bool signed_zones_ = false, early_failure_ = false, all_hybrid_tls_ = false;
  Endpoint handed_from_, sent_from_;
  bool capturing_ = false, recording_ = true, keep_snapshots_ = true, shared_secret_ = false, reserved_kinds_ = false;
  std::vector<Captured> captured_;
  std::vector<Recorded> events_;
  std::function<void(const Recorded&)> listener_;
  OperationListener operation_listener_;
  std::vector<Index> fallen_;
  std::function<void(Index)> on_fall_;
  Views views_;
  std::uint64_t trace_ = 0xcbf29ce484222325ULL, datagrams_ = 0, socket_overflows_ = 0, oversized_ = 0;
};

}  // namespace quorumor::sim
