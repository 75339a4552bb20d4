// quorumor, embedded: a member of a cluster inside your program.
//
//   quorumor::NodeOptions options;
//   options.directory = "/var/lib/myapp/quorumor";   // from `quorumor node init` and `quorumor node install`
//   options.bind = {"0.0.0.0:7947"};
//   options.advertise = "192.0.2.7:7947";
//   options.join = {"192.0.2.1:7947"};
//   auto node = quorumor::Node::start(options, {});   // throws quorumor::Error
//   node->wait_joined();
//   for (const auto& m : node->members()) use(m.name, m.state);
//
// Thread rules. A Node owns one thread for its protocol. Every method may be called from any thread and, unless stated
// otherwise, from a callback. Callbacks run on the node's thread, one at a time: keep them short and do not block.
// They run in order, except that waiting calls and queries take turns by sender, and other callbacks may pass them.
// The same holds for messages, once 16 callbacks wait.
// Queries from another thread wait for the node's thread: never call a query while holding a lock that a callback
// takes. `close` (and the destructor) returns after the last callback has returned; called from a callback, it only
// starts the shutdown. After `close`, queries return the last known values.
//
// With NodeOptions::polled, callbacks run in Node::dispatch instead, on the thread that calls it. They may then block,
// and may call the methods that other callbacks must not call. `dispatch` still runs the waiting callbacks after
// `close`. The destructor drops them, and waits for one that is running on another thread.
//
// A message is acknowledged, and an event is recorded as delivered, only when its callback starts. `close` drops those
// that still wait: a message's sender gets an error, and an event comes again after a restart if it still lives.
//
// A callback may also use, close or destroy another node. If callbacks would then wait for each other, one of them
// proceeds as if it were a callback of the node that it has called. No callback starts after the destructor.
//
// The node's threads block all signals except those of faults, such as SIGSEGV. `exit` closes the nodes that are open.
//
// Fork rules. A node stays with the process that started it. In a child of fork(), its methods throw Error, `close` and
// the destructor do nothing, and a Reply must not be used. The child holds the node's ports and directory lock until it
// calls exec or exits. A child may start its own node only if no node was running at the fork.
//
// This header includes only the standard library and its own parts. For Boost.Asio, see quorumor/asio.h.
#pragma once

#include "quorumor/callbacks.h"
#include "quorumor/completion.h"
#include "quorumor/error.h"
#include "quorumor/keys.h"
#include "quorumor/members.h"
#include "quorumor/messages.h"
#include "quorumor/notices.h"
#include "quorumor/options.h"
#include "quorumor/state.h"
#include "quorumor/views.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

// You may derive from Node, for a test double. Methods that were added after the first release are not pure, so that
// such a class keeps compiling: unless overridden, they throw Error, or call the older form that copies.
class Node {
 public:
  // Returns once sockets are bound and the protocol runs; joining continues in the background. Throws Error. With
  // NodeOptions::invitation, the first start also waits for the admission. A revoked node throws, unless it has a
  // root: it then asks other members for a new term for 30 s, and reports `revoked` if there is none.
  static std::unique_ptr<Node> start(const NodeOptions& options, Callbacks callbacks);
  virtual ~Node() = default;

  // Each endpoint is written as in NodeOptions::join. Throws Error if one of them cannot be a member's address; then
  // none is used. Joining continues in the background.
  virtual void join(const std::vector<std::string>& endpoints) = 0;
  // Tells the other members that this node leaves, and waits for `timeout` at most. Returns true once enough of them
  // know. Must not be called from a callback.
  virtual bool leave(std::chrono::milliseconds timeout = std::chrono::seconds{6}) = 0;
  // Sends an event to every member: a name as in docs/reference/input.md that does not begin with "quorumor.", a
  // payload of at most 16 MiB, and for how long members may pass the event on (1 ms to 1 h). Returns when the
  // event is on this node's disk; concurrent calls share a flush. Throws Error if this node cannot send or store the
  // event. Called from a callback, it does not wait, and sends the event after the callback has returned.
  virtual void broadcast(const std::string& name, const std::string& payload,
                         std::chrono::milliseconds ttl = std::chrono::seconds{60}) = 0;
  // Signs an event that no member can cause alone: every member gets it, once, when enough of the members that are
  // drawn for such events have signed the same name and payload within the TTL. Else on_notice gets `undeliverable`.
  // Throws Error as `broadcast` does, and if too few members are alive.
  virtual void propose(const std::string& name, const std::string& payload,
                       std::chrono::milliseconds ttl = std::chrono::seconds{60});
  // Asks members, and waits for all answers, for the query's timeout at most. The payload and what the options list
  // have 512 bytes together. Throws Error as `broadcast` does, if 16 queries of this node are under way, and if the
  // node is closed meanwhile. Must not be called from a callback.
  virtual Answers query(const std::string& name, const std::string& payload, const QueryOptions& options = {});
  // Replaces NodeOptions::tags; every member gets the new ones. Throws Error if they cannot be tags: then nothing
  // changes.
  virtual void set_tags(const std::map<std::string, std::string>& tags);
  // Adopts the credential that `quorumor apply` has put into the directory, without a restart. Throws Error if the
  // credential cannot be used: then the previous one stays in force. Called from a callback, it does so after the
  // callback has returned, and on_notice gets the failure as an `error`.
  virtual void renew();
  virtual void close() = 0;  // idempotent; without leave, the other members see a failure

  virtual std::vector<MemberInfo> members() const = 0;             // this node first; a consistent copy
  virtual std::map<std::string, std::uint64_t> stats() const = 0;  // counters and gauges by name
  virtual std::vector<std::string> endpoints() const = 0;          // HOST:PORT of each socket, with its actual port

  // `broadcast` and `propose` without a copy of the payload. Null counts as empty.
  virtual void broadcast_shared(const std::string& name, const Payload& payload,
                                std::chrono::milliseconds ttl = std::chrono::seconds{60});
  virtual void propose_shared(const std::string& name, const Payload& payload,
                              std::chrono::milliseconds ttl = std::chrono::seconds{60});

  // Sends a message of at most 16 MiB to one member, given by its name or id, and waits until its program takes it. The
  // timeout (1 ms to 1 h) starts again whenever the transfer makes progress. Throws Error with the reason; after a
  // timeout, the member may still have the message. Must not be called from a callback.
  virtual void send(const std::string& member, const std::string& name, const std::string& payload,
                    std::chrono::milliseconds timeout = std::chrono::seconds{10});
  // The same without waiting and without a copy, so a callback may call it. `done` runs once, as a callback, unless the
  // node is closed first. Without `done`, on_notice gets a failure as a `note`. Throws Error only if the node is
  // closed.
  virtual void send_async(const std::string& member, const std::string& name, const Payload& payload,
                          const SendDone& done = {}, std::chrono::milliseconds timeout = std::chrono::seconds{10});

  // Changes this node's state, which every member gets and which survives a restart. Returns when the change is on disk
  // and `state` shows it. Throws Error if a key is invalid, the state would be too large, or the write fails: then
  // nothing changes. Also throws if the write takes over 60 s or the node is closed meanwhile: then the change may
  // still be stored. Called from a callback, it only checks the change and does not wait: on_state follows when the
  // change is on disk, or an `error` notice if the write fails.
  virtual void change_state(const StateChanges& changes);
  void set_state(const std::string& key, std::string value) { change_state({{key, std::move(value)}}); }
  void delete_state(const std::string& key) { change_state({{key, std::nullopt}}); }
  // One value of a member, given by its name or id. Empty if this node knows no such member or key. Throws Error if
  // several members of this name have the key.
  virtual std::optional<std::string> state(const std::string& member, const std::string& key) const;
  // The keys that begin with `prefix`, of each member that has one, sorted by name. A member that has failed or left
  // keeps its state until it is forgotten: check `members` before you use it.
  virtual std::vector<PublishedState> states(const std::string& prefix = {}) const;

  // `broadcast` and `propose` for the members of one zone, which need not be this node's. They also throw Error if
  // `zone` is empty.
  virtual void broadcast_to_zone(const std::string& zone, const std::string& name, const std::string& payload,
                                 std::chrono::milliseconds ttl = std::chrono::seconds{60});
  virtual void propose_to_zone(const std::string& zone, const std::string& name, const std::string& payload,
                               std::chrono::milliseconds ttl = std::chrono::seconds{60});

  // These two send nothing. A member is given by its name or id, and an empty text means this node. They throw Error
  // if there is no such member, or if several live members have the name. A member can lie about its own position.

  // Empty if there is no figure yet, or if one of the two is dead, has left or is evicted.
  virtual std::optional<RoundTripInfo> round_trip(const std::string& member, const std::string& other = {}) const;
  // All of `members`: this one first, then the others by their distance from it, then those without a figure.
  virtual std::vector<NearMember> nearest(const std::string& member = {}) const;

  // Agreed views (NodeOptions::views). The results are empty until `on_view` is first due; `quorum` says why.

  virtual std::optional<ViewInfo> view() const;
  // The matching member that has been in the view longest.
  virtual std::optional<LeaderInfo> leader(const AmongOptions& among = {}) const;
  // The members that own a key (any bytes), spread over zones. A new member takes only its share of the keys.
  virtual OwnersInfo owners(const std::string& key, std::size_t replicas = 1, const AmongOptions& among = {}) const;
  virtual QuorumInfo quorum() const;

  virtual KeysInfo keys() const;
  // Gives the cluster a new key, waits until every live member holds it, retires the older keys, and returns the new
  // epoch. Throws Error if this node is no keymaster, or if the last rotation is too recent (`keys`). Also throws after
  // `timeout` (at most 1 h): then the new key keeps spreading, and this call retires nothing. Must not be called from a
  // callback.
  virtual std::uint64_t rotate_key(std::chrono::milliseconds timeout = std::chrono::seconds{60});

  // These two need NodeOptions::polled.

  // For poll, select or level-triggered epoll: readable while callbacks wait, and for ever once the node has ended.
  // The node owns the descriptor until it is destroyed: do not read or close it.
  virtual int descriptor() const;
  // Runs at most `most` waiting callbacks on this thread, in order, and does not wait for more. A callback's exception
  // reaches the caller. Concurrent calls take turns. Returns false once the node has ended and all callbacks have run.
  virtual bool dispatch(std::size_t most = 64);

  // The leader's lease. It needs agreed views, and all threads of a program share it.

  // Asks the voters for the lease or its renewal, and waits for one probe interval at most. Call it every 200 ms or so:
  // it sends nothing unless this node leads. A refusal does not shorten an earlier lease. Throws Error if this node
  // has no view yet, or no member matches. Must not be called from a callback.
  virtual LeaseInfo ask_lease(const AmongOptions& among = {});
  // True if a lease from `ask_lease` is not released and lasts longer than `margin`. It only reads the clock.
  virtual bool holds_lease(const AmongOptions& among = {}, std::chrono::milliseconds margin = {}) const;
  // Says that this program has stopped acting, so the next leader need not wait for the lease to end. Call it before
  // `leave`, and when another member leads. Does nothing if there is no lease to release.
  virtual void release_lease(const AmongOptions& among = {});

  virtual TermInfo term() const;
  // Begins a new term for the whole cluster, and returns when this node is in it. `order` is the content of the file
  // that `quorumor root sign` has written. Members that it does not list are reported as `evicted` and `forgotten`.
  // Until the term's first key arrives, this node sends no events. Throws Error if the node's root has not signed the
  // order, or the order does not list this node. Must not be called from a callback.
  virtual void succeed(const std::string& order);

  // Waits until this node is in its cluster and can send. Throws Error if the node ends first, or after `timeout`, with
  // the reason of the last failed attempt; the node then keeps trying. Must not be called from a callback.
  virtual void wait_joined(std::chrono::milliseconds timeout = std::chrono::seconds{60});

  // Asks one member, given by its name or id, and waits for the answer. Request and answer have at most 16 MiB. Small
  // calls to one member arrive in order. Throws UsageError for an invalid name, size or timeout (1 ms to 1 h); the
  // result describes all other failures. Must not be called from a callback.
  virtual CallInfo call(const std::string& member, const std::string& name, const std::string& payload,
                        std::chrono::milliseconds timeout = std::chrono::seconds{10});

  // Replaces NodeOptions::allow. The new rules also apply to the state that this node holds, and to callbacks that wait
  // for `dispatch`. Throws UsageError if a rule is invalid: then nothing changes. Called from a callback, it replaces
  // the rules after the callback has returned.
  virtual void set_allow(const std::vector<Allow>& rules);

  // The non-blocking forms of the methods that wait. They do not even wait for the node's thread, so a callback may
  // call them. Operations begin in the order of these calls. A null Payload counts as empty.
  //
  // They throw Error only if the node has ended (`closed`), or has 16,384 open operations (`busy`). Otherwise `done`
  // runs exactly once, as a callback, and never inside the method. It may be empty. `close` ends open operations with
  // ErrorCode::closed. The destructor and `exit` destroy their `done` without calling it.

  virtual Cancellation begin_call(const std::string& member, const std::string& name, const Payload& payload,
                                  std::chrono::milliseconds timeout, OnDone<CallInfo> done);
  virtual Cancellation begin_send(const std::string& member, const std::string& name, const Payload& payload,
                                  std::chrono::milliseconds timeout, OnDone<> done);
  virtual Cancellation begin_query(const std::string& name, const std::string& payload, const QueryOptions& options,
                                   OnDone<Answers> done);
  virtual Cancellation begin_change_state(const StateChanges& changes, OnDone<> done);
  virtual Cancellation begin_ask_lease(const AmongOptions& among, OnDone<LeaseInfo> done);
  virtual Cancellation begin_rotate_key(std::chrono::milliseconds timeout, OnDone<std::uint64_t> done);
  virtual Cancellation begin_succeed(const std::string& order, OnDone<> done);
  virtual Cancellation begin_renew(OnDone<> done);
  virtual Cancellation begin_wait_joined(std::chrono::milliseconds timeout, OnDone<> done);
  virtual Cancellation begin_leave(std::chrono::milliseconds timeout, OnDone<bool> done);
  virtual void begin_close(OnDone<> done);  // `done` runs when the ports and the directory are free

  // `dispatch` as a function that an event loop may keep, and call during or after the node's destruction. It then
  // returns false. Needs NodeOptions::polled.
  virtual std::function<bool()> dispatcher(std::size_t most = 64);
};

// The defaults for subclasses.

inline void Node::propose(const std::string& /*name*/, const std::string& /*payload*/,
                          std::chrono::milliseconds /*ttl*/) {
  throw Error("this subclass of Node does not override propose");
}

inline Answers Node::query(const std::string& /*name*/, const std::string& /*payload*/,
                           const QueryOptions& /*options*/) {
  throw Error("this subclass of Node does not override query");
}

inline void Node::set_tags(const std::map<std::string, std::string>& /*tags*/) {
  throw Error("this subclass of Node does not override set_tags");
}

inline void Node::renew() { throw Error("this subclass of Node does not override renew"); }

inline void Node::broadcast_shared(const std::string& name, const Payload& payload, std::chrono::milliseconds ttl) {
  broadcast(name, payload ? *payload : std::string{}, ttl);
}

inline void Node::propose_shared(const std::string& name, const Payload& payload, std::chrono::milliseconds ttl) {
  propose(name, payload ? *payload : std::string{}, ttl);
}

inline void Node::send(const std::string& /*member*/, const std::string& /*name*/, const std::string& /*payload*/,
                       std::chrono::milliseconds /*timeout*/) {
  throw Error("this subclass of Node does not override send");
}

inline void Node::send_async(const std::string& /*member*/, const std::string& /*name*/, const Payload& /*payload*/,
                             const SendDone& /*done*/, std::chrono::milliseconds /*timeout*/) {
  throw Error("this subclass of Node does not override send_async");
}

inline void Node::change_state(const StateChanges& /*changes*/) {
  throw Error("this subclass of Node does not override change_state");
}

inline std::optional<std::string> Node::state(const std::string& /*member*/, const std::string& /*key*/) const {
  throw Error("this subclass of Node does not override state");
}

inline std::vector<PublishedState> Node::states(const std::string& /*prefix*/) const {
  throw Error("this subclass of Node does not override states");
}

inline void Node::broadcast_to_zone(const std::string& /*zone*/, const std::string& /*name*/,
                                    const std::string& /*payload*/, std::chrono::milliseconds /*ttl*/) {
  throw Error("this subclass of Node does not override broadcast_to_zone");
}

inline void Node::propose_to_zone(const std::string& /*zone*/, const std::string& /*name*/,
                                  const std::string& /*payload*/, std::chrono::milliseconds /*ttl*/) {
  throw Error("this subclass of Node does not override propose_to_zone");
}

inline std::optional<RoundTripInfo> Node::round_trip(const std::string& /*member*/,
                                                     const std::string& /*other*/) const {
  throw Error("this subclass of Node does not override round_trip");
}

inline std::vector<NearMember> Node::nearest(const std::string& /*member*/) const {
  throw Error("this subclass of Node does not override nearest");
}

inline std::optional<ViewInfo> Node::view() const { throw Error("this subclass of Node does not override view"); }

inline std::optional<LeaderInfo> Node::leader(const AmongOptions& /*among*/) const {
  throw Error("this subclass of Node does not override leader");
}

inline OwnersInfo Node::owners(const std::string& /*key*/, std::size_t /*replicas*/,
                               const AmongOptions& /*among*/) const {
  throw Error("this subclass of Node does not override owners");
}

inline QuorumInfo Node::quorum() const { throw Error("this subclass of Node does not override quorum"); }

inline KeysInfo Node::keys() const { throw Error("this subclass of Node does not override keys"); }

inline std::uint64_t Node::rotate_key(std::chrono::milliseconds /*timeout*/) {
  throw Error("this subclass of Node does not override rotate_key");
}

inline int Node::descriptor() const { throw Error("this subclass of Node does not override descriptor"); }

inline bool Node::dispatch(std::size_t /*most*/) { throw Error("this subclass of Node does not override dispatch"); }

inline LeaseInfo Node::ask_lease(const AmongOptions& /*among*/) {
  throw Error("this subclass of Node does not override ask_lease");
}

inline bool Node::holds_lease(const AmongOptions& /*among*/, std::chrono::milliseconds /*margin*/) const {
  throw Error("this subclass of Node does not override holds_lease");
}

inline void Node::release_lease(const AmongOptions& /*among*/) {
  throw Error("this subclass of Node does not override release_lease");
}

inline TermInfo Node::term() const { throw Error("this subclass of Node does not override term"); }

inline void Node::succeed(const std::string& /*order*/) {
  throw Error("this subclass of Node does not override succeed");
}

inline void Node::wait_joined(std::chrono::milliseconds /*timeout*/) {
  throw Error("this subclass of Node does not override wait_joined");
}

// NOLINTBEGIN(performance-unnecessary-value-param): overrides keep `done`
inline CallInfo Node::call(const std::string& /*member*/, const std::string& /*name*/, const std::string& /*payload*/,
                           std::chrono::milliseconds /*timeout*/) {
  throw Error("this subclass of Node does not override call");
}

inline void Node::set_allow(const std::vector<Allow>& /*rules*/) {
  throw Error("this subclass of Node does not override set_allow");
}

inline Cancellation Node::begin_call(const std::string& /*member*/, const std::string& /*name*/,
                                     const Payload& /*payload*/, std::chrono::milliseconds /*timeout*/,
                                     OnDone<CallInfo> /*done*/) {
  throw Error("this subclass of Node does not override begin_call");
}

inline Cancellation Node::begin_send(const std::string& /*member*/, const std::string& /*name*/,
                                     const Payload& /*payload*/, std::chrono::milliseconds /*timeout*/,
                                     OnDone<> /*done*/) {
  throw Error("this subclass of Node does not override begin_send");
}

inline Cancellation Node::begin_query(const std::string& /*name*/, const std::string& /*payload*/,
                                      const QueryOptions& /*options*/, OnDone<Answers> /*done*/) {
  throw Error("this subclass of Node does not override begin_query");
}

inline Cancellation Node::begin_change_state(const StateChanges& /*changes*/, OnDone<> /*done*/) {
  throw Error("this subclass of Node does not override begin_change_state");
}

inline Cancellation Node::begin_ask_lease(const AmongOptions& /*among*/, OnDone<LeaseInfo> /*done*/) {
  throw Error("this subclass of Node does not override begin_ask_lease");
}

inline Cancellation Node::begin_rotate_key(std::chrono::milliseconds /*timeout*/, OnDone<std::uint64_t> /*done*/) {
  throw Error("this subclass of Node does not override begin_rotate_key");
}

inline Cancellation Node::begin_succeed(const std::string& /*order*/, OnDone<> /*done*/) {
  throw Error("this subclass of Node does not override begin_succeed");
}

inline Cancellation Node::begin_renew(OnDone<> /*done*/) {
  throw Error("this subclass of Node does not override begin_renew");
}

inline Cancellation Node::begin_wait_joined(std::chrono::milliseconds /*timeout*/, OnDone<> /*done*/) {
  throw Error("this subclass of Node does not override begin_wait_joined");
}

inline Cancellation Node::begin_leave(std::chrono::milliseconds /*timeout*/, OnDone<bool> /*done*/) {
  throw Error("this subclass of Node does not override begin_leave");
}

inline void Node::begin_close(OnDone<> /*done*/) { throw Error("this subclass of Node does not override begin_close"); }

// NOLINTEND(performance-unnecessary-value-param)

inline std::function<bool()> Node::dispatcher(std::size_t /*most*/) {
  throw Error("this subclass of Node does not override dispatcher");
}

}  // namespace quorumor
