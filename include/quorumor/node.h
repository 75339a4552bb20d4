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
// otherwise, from a callback. Callbacks run on the node's thread, one at a time, in order: keep them short and do not
// block. Queries from another thread wait for the node's thread: never call a query while holding a lock that a
// callback takes. `close` (and the destructor) returns after the last callback has returned; called from a callback, it
// only starts the shutdown. After `close`, queries return the last known values.
//
// With NodeOptions::polled, callbacks run in Node::dispatch instead, on the thread that calls it. They may then block,
// and may call the methods that other callbacks must not call. The node's threads block all signals.
//
// Fork rules. A node stays with the process that started it. In a child of fork(), its methods throw Error, `close` and
// the destructor do nothing, and a Reply must not be used. The child holds the node's ports and directory lock until it
// calls exec or exits. A child may start its own node only if no node was running at the fork. Close every node before
// the process exits.
//
// This header includes only the standard library and quorumor/error_code.h.
#pragma once

#include "quorumor/error_code.h"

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

// An error that an operator can correct: a missing file, a port in use. what() is one line that says what to do.
class Error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;

  // The kind of this error. Catch by reference, because a copy as a plain Error has the code `failed`.
  ErrorCode code() const noexcept;
};

// The Error for an argument or an option that can never work, so a retry is useless.
class UsageError : public Error {
 public:
  using Error::Error;
};

// A line of the node's log (Callbacks::on_log), as an agent would write it.
struct LogEntry {
  enum class Level { debug, info, warning, error };
  std::chrono::system_clock::time_point at{};
  Level level = Level::info;
  std::string kind{};     // as Notice::kind; for data: user_event, query, message, ...
  std::string member{};   // name of the member that the line is about, if any
  std::string message{};  // one line without control characters

  const char* level_name() const noexcept {
    constexpr const char* kNames[] = {"debug", "info", "warning", "error"};
    return kNames[static_cast<int>(level)];
  }
};

// Another cluster whose events and queries this node accepts when a gateway forwards them.
struct AcceptedPool {
  std::string name;       // what UserEvent::origin_pool will say: 1 to 64 of a-z, 0-9, '.', '_' and '-'
  std::string authority;  // the key that founded it, 64 hex digits; `quorumor authority show` prints it
  std::string label;      // its label, from the same command
  std::size_t liars = 1;  // a quorum event from there needs more signers than this
  std::string root{};     // the fingerprint of its root: this node then follows it to a new authority
};

// Which members may send what to this node's callbacks, as an [[allow]] table of an agent (docs/guide/access.md).
struct Allow {
  std::vector<std::string> on;    // such as "user:deploy", "query", "state:service/" or "*"
  std::vector<std::string> from;  // such as "role:ops", "zone:dmz" or "name:web-*"; empty: nobody
  std::size_t signers = 1;        // so many of them must send the same event
};

struct NodeOptions {
  std::string directory;  // the node's state directory
  // Addresses are written as for an agent: HOST[:PORT], with the port 7947 unless given.
  std::vector<std::string> bind;         // also INTERFACE[:PORT]; port 0 picks a free one; empty: all addresses
  std::optional<std::string> advertise;  // where others reach this node; by default found from bind
  std::vector<std::string> join;         // members to join through; also the name of an SRV record
  bool bootstrap = false;                // start a new cluster (needs the keymaster role)
  enum class Preset { lan, wan, local } preset = Preset::lan;
  std::string passphrase_file;  // for a directory sealed by `quorumor node seal`; else empty
  // Events that on_event does not get, by name; `deploy*` stands for all names that begin so. Those of `quorum_events`
  // it gets only if a quorum has signed them (see `propose`), those of `refused_events` never.
  std::vector<std::string> quorum_events, refused_events;
  // What this node says about itself to the others: at most 512 bytes in all. Keys are 1 to 64 letters, digits, '_',
  // '-', '.' or ':'; values are one line of text. Changes by `quorumor tags` are kept in the directory and win.
  std::map<std::string, std::string> tags{};
  // Opens `directory`/agent.sock (mode 0600), as an agent does: then `quorumor members --dir DIRECTORY` and the other
  // commands work on this node. `quorumor leave` also ends the node, which reports `leave_done`, then `stopped`.
  bool admin_socket = false;
  // Notices as release ca616dc gave them: `kind` has hyphens (`leave-done`), and `reason` ends with " (ENDPOINT)" if
  // there is an endpoint.
  bool hyphenated_notices = false;
  // With `bootstrap`: the protocol version that every member must speak. 2 also admits nodes of release 16136ea5,
  // and 1 those of f2065456.
  unsigned protocol = 3;
  // With `bootstrap`: the members agree on a sequence of views (Node::view). Needs protocol 2.
  bool views = false;
  // Exchange network coordinates. Without them, Node::round_trip knows only this node's own measurements.
  bool coordinates = true;
  std::vector<AcceptedPool> accepted_pools{};  // at most 64; an entry for this node's own cluster is ignored
  // Timings and limits that replace those of the preset, with the names and values of an agent's configuration file:
  // {{"probe_interval", "500ms"}, {"suspicion_mult", "6"}}. Only the protocol's settings exist here.
  std::map<std::string, std::string> settings{};
  LogEntry::Level log_level = LogEntry::Level::info;  // the lowest level that Callbacks::on_log gets
  // Callbacks wait in a queue until the program calls Node::dispatch. See also Callbacks::on_overflow.
  bool polled = false;
  // With `bootstrap` and `views`: only members with the role `voter` vote. This node needs that role.
  bool voters = false;
  // A file from `quorumor authority invite`. If `directory` has no credential, Node::start makes an identity and waits
  // until the node is admitted. Later starts work without the file.
  std::string invitation{};
  std::string name{};  // under which the invitation admits this node; empty: the host name
  // After this time (1 ms to 1 h), Node::start throws Error with the reason. Starting again spends no further use.
  std::chrono::milliseconds invitation_timeout = std::chrono::seconds{60};
  // The fingerprint of the root that may replace the authority, 64 hex digits. Empty: the root that the authority
  // names.
  std::string root{};
  std::vector<Allow> allow{};  // at most 64; the first whose `on` matches decides
  // For tests: the running nodes of this process with the same text here form a cluster that needs no files. Each is a
  // keymaster and voter, with a temporary directory that `close` removes. `name` defaults to n1, n2, ..., and `bind` to
  // a free port on 127.0.0.1. Leave `directory`, `invitation`, `join` and `bootstrap` unset.
  std::string test_cluster{};
};

// `unconfirmed`: the member claims to be alive, but this process has not heard from it yet. After a start, each live
// member is `unconfirmed` for a moment. A claim may also be older than its member's death.
enum class State { alive, suspect, unreachable, dead, left, evicted, unconfirmed };
const char* to_string(State state) noexcept;

struct MemberInfo {
  std::string id;  // 32 hex digits
  std::string name;
  std::string zone;
  State state = State::alive;
  std::uint64_t generation = 0;
  std::uint64_t incarnation = 0;
  std::vector<std::string> endpoints;
  std::map<std::string, std::string> tags{};
  bool self = false;
  // Stop using this member: it is dead, or it does not answer this node's own probes. Needs no quorum, so `state` may
  // still be alive, suspect or unreachable.
  bool failed = false;
  unsigned protocol = 0;                // the highest protocol version that it speaks; 0: not known yet
  std::string release{};                // empty until the cluster has switched on protocol-2
  std::vector<std::string> features{};  // that it supports, such as "protocol-2"
  // How this node sends to it: "direct", "punched" (through its NAT), "relayed", "tcp" or "none". Empty for this node.
  std::string path{};
  std::string relay{};  // the relay's name, if `path` is "relayed"
  bool hidden = false;  // it cannot be reached directly, so it uses relays
  // Another member holds this name. Notices, events and answers then give this member's id in place of its name.
  bool superseded = false;
};

// A change or a problem that this node reports. `kind` is the word that `quorumor events` prints and that the admin API
// returns as "event":
//   alive suspect unreachable dead left evicted     the state of `member` at this node (alive: by its claim, see State)
//   failed             stop using `member`: it does not answer this node's probes, or it is dead. Needs no quorum
//   recovered          `member` was failed and answers again
//   forgotten          `member` was gone for long, or an operator said so: it is no longer listed
//   cloned             two processes ran as `member`; the process started last continues
//   updated            `member` has new endpoints or metadata, or a new process (`reason`: restarted)
//   checks             the results of the health checks of `member` have changed; `reason` lists them
//   joined             this node is in the cluster
//   join_failed        no node could be reached at `endpoint`; this node tries again
//   join_refused       `endpoint` refused this node; `reason` is one word: expired, revoked, busy, ...
//   seed_refused       this node refused the peer that answered at `endpoint`; `reason` as above
//   peer_refused       this node refused a peer that connected from `endpoint`; `reason` as above; reported at a
//                      limited rate
//   refuted            other members suspected this node, and it has refuted that
//   renewed            this node adopted a newer credential for itself
//   epoch_began epoch_retired                       an epoch of the cluster's keys began or retired
//   eclipsed           this node knows far fewer members than its cluster has (`reason`): perhaps its seeds lie
//   undeliverable      a proposed event got no quorum, a payload came too late, or a leave cut off data (`reason`)
//   authority_endorsed foreign_chain chain_adopted address_conflict clock_warning   `reason` is text for an operator
//   clone_alarm revoked                             this node sends nothing any more: close it
//   leave_done         the leave is complete
//   view_alarm         agreed views have stopped, or a voter has contradicted itself; `reason` says which
//   admission admission_refused                     this node has decided on the holder of an invitation (`reason`)
//   admission_alarm    a keymaster has admitted two nodes under one number; `reason` names them
//   term               this node has learnt its root, or has entered a new term (Node::term)
//   term_alarm         a member obeys another root, or a term has begun without this node
//   pool_term          an accepted pool has a new authority, and this node follows it
//   pool_alarm         an accepted pool is said to have a new authority; set AcceptedPool::root
// Kinds about this process, with a `reason` for an operator to read:
//   note               information
//   error              an operator must fix it: a file that cannot be written (this node tries again), or a callback
//                      that threw
//   stopped            this node has shut itself down: close it
struct Notice {
  std::chrono::system_clock::time_point at;
  std::string kind;
  std::string member;  // name of the member that the notice is about, if any
  std::string id;
  std::string reason;
  std::string endpoint;  // HOST:PORT that the notice is about, if any; for `updated`: where the member is now reached
  // What `unreachable`, `dead`, `left` and `evicted` rest on; else empty:
  //   accusations   by `accusers`; `accusers_needed` of them are enough for a death
  //   silence       this node's own probes failed, and too few members accuse it
  //   own_word      the member announced its leave
  //   force_leave   the authority declared the process gone
  //   revocation    the authority refuses the node
  //   proof         the member's key has signed what no honest node signs
  std::string cause;
  std::vector<std::string> accusers;  // names
  std::size_t accusers_needed = 0;
};

// Up to 16 MiB, shared with the node without a copy. Keep it as long as you like, and read it on any thread. Never
// change a string that you have passed to the node in this form.
using Payload = std::shared_ptr<const std::string>;

// An event from a member's application (this node's own included): signed by that member, delivered once.
struct UserEvent {
  std::chrono::system_clock::time_point sent;  // by the sender's clock
  std::string name;
  std::string payload;           // bytes, at most 512; always empty in callbacks that also get a Payload
  std::string member;            // the sender's name
  std::string id;                // the sender's id
  std::uint64_t generation = 0;  // the sender's generation
  std::uint64_t sequence = 0;    // the event's number within that generation
  // For an event that needed several signers: the names of the members that have signed it; `member` is one of them.
  std::vector<std::string> signers;
  std::string zone{};  // the only zone that gets it; empty: all
  // If it comes from another cluster: that cluster's AcceptedPool::name, and the name of the member that forwarded it.
  // `member`, `id` and `signers` then belong to that cluster, so a member of this one may have the same name.
  std::string origin_pool{}, gateway{};
  std::vector<std::string> member_roles{};  // from the sender's credential
  std::string member_zone{};                // likewise
};

// Whom a query asks: every live member, this node included, unless something is listed.
struct QueryOptions {
  std::chrono::milliseconds timeout = std::chrono::seconds{10};  // 1 ms to 1 h
  std::vector<std::string> names{};                              // only these members
  // Only members that have, for each key, a tag with one of these values.
  std::map<std::string, std::vector<std::string>> tags{};
  bool large_answers = false;  // accept answers of up to 16 MiB instead of 900 bytes; needs protocol-2
  std::string zone{};          // only members with this zone in their credential; needs protocol-2
};

struct Answer {
  std::string member;                    // its name
  std::optional<std::string> payload{};  // see QueryOptions for its limit; empty: nothing there answers this query
  bool failed = false;                   // what should answer has failed; `payload` is what it said
  bool truncated = false;                // `payload` is only the beginning of the answer
  std::string pool{};                    // the member's cluster, if a gateway has forwarded the answer
};

struct Answers {
  std::vector<Answer> answers;       // in the order in which they came
  std::vector<std::string> missing;  // the names of those that were asked and have not answered in time
};

// Answers one query (Callbacks::on_question). Copy it, keep it, and use it on any thread, also after the node has been
// closed or destroyed. It never waits. Only the first call on any copy counts. If the last copy is destroyed without a
// call, the answer is a failure.
class Reply {
 public:
  // To test your callback, pass a function that records the answer. Its `member` is empty.
  explicit Reply(std::function<void(Answer)> send) : send_(std::move(send)) {}

  // A payload over the asker's limit (QueryOptions::large_answers) is cut to 900 bytes.
  void answer(std::string payload) const { send_({.member = {}, .payload = std::move(payload)}); }
  void fail(std::string payload = {}) const { send_({.member = {}, .payload = std::move(payload), .failed = true}); }
  void decline() const { send_({}); }  // this node does not answer queries of this name

 private:
  std::function<void(Answer)> send_;
};

// Keys of member state with their new values. An empty optional deletes the key.
using StateChanges = std::map<std::string, std::optional<std::string>>;

// Keys that have changed together in the state of a member, which may be this node.
struct StateUpdate {
  std::string member;  // its name
  std::string id;
  StateChanges changes;
};

// A member's state as this node knows it.
struct PublishedState {
  std::string member;  // its name
  std::string id;
  std::uint64_t generation = 0;  // (generation, version) rises with each change
  std::uint64_t version = 0;
  std::map<std::string, std::string> values;
};

// The time for a datagram to go from one member to another and back.
struct RoundTripInfo {
  std::chrono::microseconds time{};
  bool measured = false;  // by this node's own probes; otherwise it is estimated from network coordinates
};

struct NearMember {
  MemberInfo member;
  std::optional<RoundTripInfo> round_trip{};  // empty: no figure yet
};

// A member of an agreed view, as its credential describes it.
struct ViewMemberInfo {
  std::string id;
  std::string name;
  std::string zone;
  std::vector<std::string> roles;
  bool self = false;
  bool voter = false;  // it votes on the next view
};

// An agreed view. All honest members that hold a view with this token hold the same one.
struct ViewInfo {
  // The fencing token: it rises with every view, also from one era to the next. Send it with each write, and let the
  // store refuse a token that is lower than one it has seen.
  std::uint64_t token = 0;
  std::string number;                   // the same for people, as ERA.COUNT: "1.17"
  std::vector<ViewMemberInfo> members;  // never empty; in order of entry, so the first one is the leader
};

// Limits a choice to members with this role and this zone in their credential. An empty text matches all.
struct AmongOptions {
  std::string role{}, zone{};
};

// A leader may be cut off, or replaced in a view that this node has not got yet. Only the token makes writes safe.
struct LeaderInfo {
  ViewMemberInfo member;
  std::uint64_t token = 0;  // of the view in which it leads
};

// The result of Node::ask_lease. No two honest members hold the lease of one scope (AmongOptions) at once.
struct LeaseInfo {
  bool held = false;
  // If `held`: when the lease ends, on CLOCK_BOOTTIME, which counts suspended time. It runs from before the request.
  std::chrono::nanoseconds until{};
  std::uint64_t token = 0;  // send it with each write: a process can be paused between its check and its write
  std::string leader{};     // the name of the member that leads the scope
  // Above 0 if this node leads, but its predecessor's lease may last this long. Keep asking: a release ends the wait.
  std::chrono::milliseconds wait{};
  std::string reason{};  // one line that says why the lease is not held
};

struct OwnersInfo {
  std::vector<ViewMemberInfo> members;  // the primary first; fewer than asked for if too few members match
  std::uint64_t token = 0;              // of the view in which they own the key; 0: this node has no view
};

// Whether this node can expect further views, as far as its failure detector knows.
struct QuorumInfo {
  bool enabled = false;   // the cluster has agreed views
  bool in_touch = false;  // this node reaches a quorum of the voters; if not, its view may be out of date
  std::size_t voters = 0, voters_reachable = 0, voters_needed = 0;
  std::string reason{};  // one line that says why there is no view or no quorum
};

// The cluster's keys as this node knows them. It never contains a key.
struct KeysInfo {
  std::uint64_t epoch = 0;                          // of the newest key that this node holds; 0: none yet
  std::uint64_t retired_through = 0;                // all epochs up to this one are retired
  std::size_t alive = 0, holders = 0;               // live members, and how many of them hold `epoch`
  std::vector<std::string> laggards{};              // names of live members that are not known to hold it; at most 32
  bool keymaster = false;                           // this node may rotate
  std::chrono::milliseconds rotation_allowed_in{};  // the rest of the cluster's minimum time between rotations
};

// A term is the time in which one authority rules the cluster. Only an order of the root begins the next.
struct TermInfo {
  std::uint32_t number = 1;
  std::string authority{};  // its public key, 64 hex digits
  std::string root{};       // the fingerprint of the root that this node obeys; empty: it has none
};

// The result of Node::send_async: empty if the member has acknowledged the message, otherwise one line that says why
// not.
using SendDone = std::function<void(const std::optional<std::string>& failure)>;

// Callbacks should not throw. If one does, the node continues: an application's error must not end its member.
// on_notice receives the exception as an `error`, each text at most once in five minutes; "callback_failures" in
// stats() counts all exceptions.
struct Callbacks {
  std::function<void(const Notice&)> on_notice{};
  // Events of one member arrive in the order in which it sent them. A missing event holds back later ones for a few
  // seconds at most. If it arrives after them, its sequence shows that. An event of more than 512 bytes is withheld,
  // and on_notice gets a `note`: use on_payload for those.
  std::function<void(const UserEvent&)> on_event{};
  // A member asks (`Node::query`, `quorumor query`). The result is the answer, limited as for a Reply. An empty
  // optional says that this node does not answer queries of this name. Any member can ask anything.
  std::function<std::optional<std::string>(const UserEvent&)> on_query{};
  // Replaces on_event, and gets events of every size. The Payload is never null.
  std::function<void(const UserEvent&, const Payload&)> on_payload{};
  // A message to this node alone (`Node::send`, `quorumor send`), delivered once. The Payload is never null. The node
  // acknowledges messages also if this callback is not set.
  std::function<void(const UserEvent&, const Payload&)> on_message{};
  // A member's state has changed, or has arrived for the first time. Versions may be skipped, but never go back. When a
  // member is forgotten or evicted, all its keys are deleted.
  std::function<void(const StateUpdate&)> on_state{};
  // Replaces on_query, for answers that take time. The asker waits for the Reply until the query's timeout.
  std::function<void(const UserEvent&, Reply)> on_question{};
  // This node holds a new agreed view. Views may be skipped, but tokens only rise. After a restart, the first call
  // waits until a quorum of the voters has confirmed that the view is the newest.
  std::function<void(const ViewInfo&)> on_view{};
  // The node's log, from NodeOptions::log_level up. Each kind is limited to 10 lines in 10 seconds.
  std::function<void(const LogEntry&)> on_log{};
  // Only with NodeOptions::polled. The queue holds 65,536 calls and 64 MiB of payloads for each callback, and this many
  // further calls were dropped at this point. Read `members`, `states` and `view` again. Dropped events and messages
  // are lost, and dropped queries fail. Without this callback, on_notice gets an `error`.
  std::function<void(std::uint64_t dropped)> on_overflow{};
};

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
  // payload of at most 16 MiB, and for how long members may pass the event on (1 ms to 1 h). More than 512 bytes need
  // protocol-2. Throws Error if this node cannot send the event. Called from a callback, it sends the event after the
  // callback has returned.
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

  // Messages and member state need protocol-2.

  // Sends a message of at most 16 MiB to one member, given by its name or id, and waits for the acknowledgment. The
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

  // `broadcast` and `propose` for the members of one zone, which need not be this node's. They need protocol-2, and
  // also throw Error if `zone` is empty.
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

  // The leader's lease. It needs agreed views and protocol-3, and all threads of a program share it.

  // Asks the voters for the lease or its renewal, and waits for one probe interval at most. Call it every 200 ms or so:
  // it sends nothing unless this node leads. A refusal does not shorten an earlier lease. Throws Error if this node
  // has no view yet, protocol-3 is off, or no member matches. Must not be called from a callback.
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
};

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

}  // namespace quorumor
