// quorumor for C, and for every language that can call C. Link with `pkg-config --cflags --libs quorumor-c`.
// docs/library/c.md has an example. quorumor/node.h describes the same operations in more detail.
//
// Errors. A function that can fail returns a status, and quorumor_last_error has the reason. A pointer result is then
// NULL. No exception crosses this interface. Pointer arguments must not be NULL unless stated otherwise.
//
// Memory. The library copies its arguments. A result stays valid until you pass it to quorumor_free, even after the
// node is destroyed. Texts in results are never NULL unless stated otherwise. Bytes in results are followed by a NUL
// that their size does not count. Everything that other members send is untrusted input.
//
// Threads. A node runs the protocol on threads of its own, which block all signals except those of faults. Any thread
// may call any function, also concurrently, with two exceptions: nothing else may use a node during or after
// quorumor_destroy, and only one thread at a time may use a quorumor_options. By default, your code never runs on the
// node's thread: items wait in a queue for quorumor_next. `exit` closes the nodes that are open.
//
// Fork. A node stays with the process that started it. In a child of fork(), its functions return QUORUMOR_FORKED,
// and quorumor_close and quorumor_destroy do nothing. The child holds the node's ports and directory lock until it
// calls exec or exits. A child may start its own node only if no node was running at the fork.
//
// Compatibility. Later releases only add functions, statuses, error codes, kinds of items, and fields at the end of
// the structs that are reached through a pointer to one. Never allocate those structs yourself.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
// NOLINTBEGIN(readability-identifier-naming)

typedef enum quorumor_status {
  QUORUMOR_OK = 0,
  QUORUMOR_INVALID = 1,  // an argument or an option can never work
  QUORUMOR_FAILED = 2,   // a port is in use, a member does not answer, the disk is full, ...
  QUORUMOR_TIMEOUT = 3,  // only from quorumor_next, quorumor_next_outcome and a leave
  QUORUMOR_CLOSED = 4,
  QUORUMOR_FORKED = 5,
  QUORUMOR_NO_MEMORY = 6,
  QUORUMOR_CANCELLED = 7,  // only after quorumor_cancel or quorumor_scope_cancel
} quorumor_status;

// The kind of a failure, in more detail than its status. quorumor/error_code.h explains each one.
typedef enum quorumor_error_code {
  QUORUMOR_ERROR_NONE = 0,  // no call has failed on this thread
  QUORUMOR_ERROR_FAILED = 1,
  QUORUMOR_ERROR_INVALID = 2,
  QUORUMOR_ERROR_NOT_FOUND = 3,
  QUORUMOR_ERROR_NOT_JOINED = 4,
  QUORUMOR_ERROR_CLOSED = 5,
  QUORUMOR_ERROR_REVOKED = 6,
  QUORUMOR_ERROR_REFUSED = 7,
  QUORUMOR_ERROR_UNSUPPORTED = 8,
  QUORUMOR_ERROR_BUSY = 9,
  QUORUMOR_ERROR_UNAVAILABLE = 10,
  QUORUMOR_ERROR_TIMED_OUT = 11,
  QUORUMOR_ERROR_INTERRUPTED = 12,
  QUORUMOR_ERROR_DISK = 13,
  QUORUMOR_ERROR_CANCELLED = 14,
} quorumor_error_code;

const char* quorumor_version(void);  // such as "0.7.0"
const char* quorumor_status_text(quorumor_status status);
// One line about this thread's last failure. It is valid until the next call on this thread.
const char* quorumor_last_error(void);
quorumor_error_code quorumor_last_error_code(void);              // of the same failure
const char* quorumor_error_code_name(quorumor_error_code code);  // such as "not_joined"
// Frees a result of this library, with everything that it points to. NULL is allowed.
void quorumor_free(const void* result);

// --- Values. The layout of these five never changes. ---

typedef struct quorumor_texts {
  size_t count;
  const char* const* items;
} quorumor_texts;

typedef struct quorumor_pair {
  const char* key;
  const char* value;  // `size` bytes; in a change of state, NULL deletes the key
  size_t size;
} quorumor_pair;

typedef struct quorumor_pairs {
  size_t count;
  const quorumor_pair* items;
} quorumor_pairs;

// The members that a query asks. Zero-initialise it: an empty field matches all members.
typedef struct quorumor_filter {
  quorumor_texts names;
  quorumor_pairs tags;  // each key must match; if a key is repeated, one of its values must
  const char* zone;
} quorumor_filter;

// An [[allow]] table of an agent. `on` and `from` are lists with commas, as in quorumor_options_allow.
typedef struct quorumor_rule {
  const char *on, *from;
  size_t signers;  // mostly 1
} quorumor_rule;

// --- Results ---

typedef struct quorumor_member {
  const char *id, *name, *zone;
  const char* state;  // alive, unconfirmed, suspect, unreachable, dead, left or evicted
  const char* path;   // direct, punched, relayed, tcp or none; empty for this node
  quorumor_texts endpoints;
  quorumor_pairs tags;
  uint64_t generation, incarnation;
  bool self;
  bool failed;      // stop using this member; this needs no quorum, so `state` may still be alive
  bool superseded;  // another member holds this name
  // The authority has signed `name`, `zone` and these roles. A member chooses its own `tags`, so grant nothing by them.
  quorumor_texts roles;
  quorumor_texts checks_passing, checks_failing;  // the names of its health checks, by its own report
} quorumor_member;

typedef struct quorumor_members {
  size_t count;
  const quorumor_member* const* items;  // this node first
} quorumor_members;

// The time for a datagram to go from one member to another and back.
typedef struct quorumor_round_trip {
  uint64_t time_us;
  bool known;     // false if there is no figure yet, or if one of the two members is gone
  bool measured;  // by this node's own probes; otherwise it is estimated from network coordinates
} quorumor_round_trip;

typedef struct quorumor_near_member {
  const quorumor_member* member;
  const quorumor_round_trip* round_trip;
} quorumor_near_member;

typedef struct quorumor_near_members {
  size_t count;
  const quorumor_near_member* const* items;
} quorumor_near_members;

// quorumor/notices.h explains each kind. Later releases may add kinds.
typedef enum quorumor_notice_kind {
  QUORUMOR_NOTICE_OTHER = 0,
  QUORUMOR_NOTICE_ALIVE = 1,
  QUORUMOR_NOTICE_SUSPECT = 2,
  QUORUMOR_NOTICE_UNREACHABLE = 3,
  QUORUMOR_NOTICE_DEAD = 4,
  QUORUMOR_NOTICE_LEFT = 5,
  QUORUMOR_NOTICE_EVICTED = 6,
  QUORUMOR_NOTICE_FAILED = 7,
  QUORUMOR_NOTICE_RECOVERED = 8,
  QUORUMOR_NOTICE_FORGOTTEN = 9,
  QUORUMOR_NOTICE_CLONED = 10,
  QUORUMOR_NOTICE_UPDATED = 11,
  QUORUMOR_NOTICE_CHECKS = 12,
  QUORUMOR_NOTICE_JOINED = 13,
  QUORUMOR_NOTICE_JOIN_FAILED = 14,
  QUORUMOR_NOTICE_JOIN_REFUSED = 15,
  QUORUMOR_NOTICE_SEED_REFUSED = 16,
  QUORUMOR_NOTICE_PEER_REFUSED = 17,
  QUORUMOR_NOTICE_REFUTED = 18,
  QUORUMOR_NOTICE_RENEWED = 19,
  QUORUMOR_NOTICE_EPOCH_BEGAN = 20,
  QUORUMOR_NOTICE_EPOCH_RETIRED = 21,
  QUORUMOR_NOTICE_ECLIPSED = 22,
  QUORUMOR_NOTICE_UNDELIVERABLE = 23,
  QUORUMOR_NOTICE_AUTHORITY_ENDORSED = 24,
  QUORUMOR_NOTICE_FOREIGN_CHAIN = 25,
  QUORUMOR_NOTICE_CHAIN_ADOPTED = 26,
  QUORUMOR_NOTICE_ADDRESS_CONFLICT = 27,
  QUORUMOR_NOTICE_CLOCK_WARNING = 28,
  QUORUMOR_NOTICE_CLONE_ALARM = 29,
  QUORUMOR_NOTICE_REVOKED = 30,
  QUORUMOR_NOTICE_LEAVE_DONE = 31,
  QUORUMOR_NOTICE_VIEW_ALARM = 32,
  QUORUMOR_NOTICE_ADMISSION = 33,
  QUORUMOR_NOTICE_ADMISSION_REFUSED = 34,
  QUORUMOR_NOTICE_ADMISSION_ALARM = 35,
  QUORUMOR_NOTICE_TERM = 36,
  QUORUMOR_NOTICE_TERM_ALARM = 37,
  QUORUMOR_NOTICE_POOL_TERM = 38,
  QUORUMOR_NOTICE_POOL_ALARM = 39,
  QUORUMOR_NOTICE_NOTE = 40,
  QUORUMOR_NOTICE_ERROR = 41,
  QUORUMOR_NOTICE_STOPPED = 42,
  QUORUMOR_NOTICE_ACCESS_REFUSED = 43,
  QUORUMOR_NOTICE_SIGNERS_AWAITED = 44,
  QUORUMOR_NOTICE_ROTATION_OVERDUE = 45,
  QUORUMOR_NOTICE_MISSED = 46,
} quorumor_notice_kind;

// A change or a problem.
typedef struct quorumor_notice {
  int64_t time_ms;  // since 1970, as all times
  const char *kind, *member, *id, *reason, *endpoint, *cause;
  quorumor_texts accusers;
  quorumor_notice_kind type;  // `kind` as an enumerator
} quorumor_notice;

// An event, a message, a query or a call from `member`.
typedef struct quorumor_event {
  int64_t sent_ms;  // by the sender's clock
  const char *name, *member, *id;
  const char* zone;                   // the only zone that gets it; empty: all
  const char *origin_pool, *gateway;  // empty unless it comes from another cluster
  const char* payload;
  size_t size;
  uint64_t generation, sequence;
  quorumor_texts signers;       // of an event that needed several
  quorumor_texts member_roles;  // from the sender's credential
  const char* member_zone;      // likewise
  bool is_call;
  int64_t deadline_ms;  // of a call: when its caller stops waiting, by this machine's clock; otherwise 0
} quorumor_event;

typedef enum quorumor_call_status {
  QUORUMOR_CALL_ANSWERED = 0,
  QUORUMOR_CALL_FAILED = 1,        // the member's handler has failed
  QUORUMOR_CALL_REFUSED = 2,       // an allow rule of the member forbids the call
  QUORUMOR_CALL_NO_HANDLER = 3,    // nothing at the member takes a call of this name and size
  QUORUMOR_CALL_NOT_SENT = 4,      // the call has not run, so it is safe to repeat
  QUORUMOR_CALL_MAY_HAVE_RUN = 5,  // a timeout, a cancellation or a closed connection came after the call was sent
} quorumor_call_status;

typedef struct quorumor_call_result {
  quorumor_call_status status;
  quorumor_error_code code;  // why the call was not answered
  const char* reason;        // the same as one line
  const char* status_name;   // such as "not_sent"
  const char* payload;       // the answer, or what a failed handler said
  size_t size;
} quorumor_call_result;

typedef struct quorumor_answer {
  const char *member, *pool;
  const char* payload;  // NULL: the member does not answer this query
  size_t size;
  bool failed, truncated;
} quorumor_answer;

typedef struct quorumor_answers {
  size_t count;
  const quorumor_answer* const* items;
  quorumor_texts missing;  // the members that did not answer in time
} quorumor_answers;

// A member's state. In an item, it has only the keys that have changed.
typedef struct quorumor_state {
  const char *member, *id;
  quorumor_pairs values;
} quorumor_state;

typedef struct quorumor_states {
  size_t count;
  const quorumor_state* const* items;
} quorumor_states;

typedef struct quorumor_view_member {
  const char *id, *name, *zone;
  quorumor_texts roles;
  bool self, voter;
} quorumor_view_member;

// An agreed view, or some of its members. Without a view, `token` and `count` are 0.
typedef struct quorumor_view {
  uint64_t token;  // the fencing token, which rises with every view
  size_t count;
  const quorumor_view_member* const* items;
} quorumor_view;

typedef struct quorumor_quorum {
  const char* reason;  // why there is no view or no quorum
  size_t voters, voters_reachable, voters_needed;
  bool enabled;   // the cluster has agreed views
  bool in_touch;  // this node reaches a quorum of the voters
} quorumor_quorum;

typedef struct quorumor_lease {
  const char* leader;  // the name of the member that leads
  const char* reason;  // why the lease is not held
  uint64_t token;      // send it with each write: a process can be paused between its check and its write
  uint64_t until_ms;   // if `held`: when the lease ends, on CLOCK_BOOTTIME; it runs from before the request
  uint64_t wait_ms;    // above 0 if this node leads, but its predecessor's lease may last this long
  bool held;
} quorumor_lease;

typedef struct quorumor_keys {
  uint64_t epoch, retired_through, rotation_allowed_in_ms;
  size_t alive, holders;    // live members, and how many of them hold `epoch`
  quorumor_texts laggards;  // at most 32
  bool keymaster;
} quorumor_keys;

// The time in which one authority rules the cluster.
typedef struct quorumor_term {
  const char* authority;  // its public key
  const char* root;       // the fingerprint of the root that this node obeys; empty: it has none
  uint32_t number;        // from 1
} quorumor_term;

typedef struct quorumor_stats {
  quorumor_texts names;
  const uint64_t* values;  // one for each name
} quorumor_stats;

typedef struct quorumor_log_entry {
  int64_t time_ms;
  const char* level;  // debug, info, warning or error
  const char *kind, *member, *message;
} quorumor_log_entry;

// Bits, so that quorumor_options_receive can take several.
enum quorumor_kind {
  QUORUMOR_NOTICE = 1,
  QUORUMOR_EVENT = 2,
  QUORUMOR_MESSAGE = 4,
  QUORUMOR_QUERY = 8,  // answer it with quorumor_reply
  QUORUMOR_STATE = 16,
  QUORUMOR_VIEW = 32,
  QUORUMOR_LOG = 64,
  // The queue holds 65,536 items and 64 MiB of each kind, and further items were dropped here. Read the members, the
  // states and the view again. You always get this kind. Events, messages and calls are never dropped here.
  QUORUMOR_OVERFLOW = 128,
  // Answer it with quorumor_reply. Without this kind, calls of at most 512 bytes arrive as QUORUMOR_QUERY.
  QUORUMOR_CALL = 256,
};

// What a node delivers to your program. Only the field of its kind is set.
typedef struct quorumor_item {
  uint32_t kind;
  const quorumor_notice* notice;
  const quorumor_event* event;  // also for a message, a query and a call
  const quorumor_state* state;
  const quorumor_view* view;
  const quorumor_log_entry* log;
  uint64_t dropped;  // the number of items, for QUORUMOR_OVERFLOW
} quorumor_item;

// --- Options ---

typedef struct quorumor_options quorumor_options;
typedef struct quorumor_node quorumor_node;

quorumor_status quorumor_options_create(quorumor_options** options);
void quorumor_options_destroy(quorumor_options* options);  // NULL is allowed

// Sets an option:
//   directory, passphrase_file                   text
//   advertise                                    HOST[:PORT], as for an agent
//   bind, join                                   the same; each call adds one. Without bind: all addresses
//   invitation, name                             a file from `quorumor authority invite`; by default the host name
//   test_cluster                                 any text, in place of a directory: the nodes of this process with the
//                                                same text form a throw-away cluster
//   invitation_timeout                           how long quorumor_start waits for admission; by default 60s
//   root                                         the fingerprint of the root that may replace the authority
//   quorum_events, refused_events                an event's name, or a prefix and `*`; each call adds one
//   bootstrap, views, voters                     true or false
//   admin_socket, coordinates                    true or false
//   preset                                       lan, wan or local
//   log_level                                    debug, info, warning or error
// Any other name is a timing or a limit of the protocol, as in an agent's configuration file: "probe_interval" and
// "500ms". quorumor_start checks those.
quorumor_status quorumor_options_set(quorumor_options* options, const char* name, const char* value);
quorumor_status quorumor_options_set_tag(quorumor_options* options, const char* key, const char* value);
// Accepts another cluster's events and queries from a gateway. `quorumor authority show` prints `authority` and
// `label`. A quorum event from there needs more than `liars` signers.
quorumor_status quorumor_options_accept_pool(quorumor_options* options, const char* name, const char* authority,
                                             const char* label, size_t liars);
// Follows the accepted pool of this name to a new authority, if the root with this fingerprint orders that.
quorumor_status quorumor_options_set_pool_root(quorumor_options* options, const char* name, const char* root);
// Adds a rule, as an [[allow]] table of an agent. `on` and `from` are lists with commas: "user:deploy,query" and
// "role:ops,name:web-*". `signers` is mostly 1. quorumor_start checks the rules.
quorumor_status quorumor_options_allow(quorumor_options* options, const char* on, const char* from, size_t signers);
// Chooses the kinds of items. The default is all except QUORUMOR_QUERY, QUORUMOR_CALL and QUORUMOR_LOG. Without
// QUORUMOR_QUERY, the node declines queries.
quorumor_status quorumor_options_receive(quorumor_options* options, uint32_t kinds);
// For languages with a garbage collector, which free an ignored item late. A call then stops counting against its
// caller's limits 1 s after the caller has given up, even without a reply or quorumor_free; at most 8 calls a second.
quorumor_status quorumor_options_expire_calls(quorumor_options* options);

// Passes items to `handler` on the node's thread, one at a time, in place of the queue. The first call may come before
// quorumor_start returns. The handler owns each item. It must not block, throw or longjmp, and must not call
// quorumor_leave, quorumor_query, quorumor_send, quorumor_ask_lease, quorumor_rotate_key, quorumor_succeed,
// quorumor_call or quorumor_wait_joined, which fail there. Their quorumor_begin_ forms work.
typedef void (*quorumor_handler)(void* context, quorumor_node* node, const quorumor_item* item);
quorumor_status quorumor_options_set_handler(quorumor_options* options, quorumor_handler handler, void* context);

// Passes the node's log to `logger`, in place of QUORUMOR_LOG items. It runs inside quorumor_next or, if there is a
// handler, on the node's thread. The entry is valid only during the call.
typedef void (*quorumor_logger)(void* context, const quorumor_log_entry* entry);
quorumor_status quorumor_options_set_logger(quorumor_options* options, quorumor_logger logger, void* context);

// --- A node's life ---

// Returns once the sockets are bound. The node joins in the background. You may destroy or reuse `options` afterwards.
// With an invitation and no credential in the directory, it first waits until the node is admitted.
quorumor_status quorumor_start(const quorumor_options* options, quorumor_node** node);
// Waits until the node is in its cluster and can send. If this fails at the timeout, the node keeps trying.
quorumor_status quorumor_wait_joined(quorumor_node* node, uint32_t timeout_ms);
quorumor_status quorumor_join(quorumor_node* node, const char* endpoint);
// Adopts the credential that `quorumor apply` has put into the directory.
quorumor_status quorumor_renew(quorumor_node* node);
// Tells the other members that this node leaves. QUORUMOR_TIMEOUT: too few of them have acknowledged that.
quorumor_status quorumor_leave(quorumor_node* node, uint32_t timeout_ms);
// Stops the node and ends waiting calls. Without a leave, the other members see a failure. Afterwards, only
// the queues of items and outcomes work, and the other functions return QUORUMOR_CLOSED. NULL is allowed.
void quorumor_close(quorumor_node* node);
// Closes and frees the node. The handler is not called afterwards. NULL is allowed.
void quorumor_destroy(quorumor_node* node);

// --- Receive. The first four are for nodes without a handler. ---

// For poll, select or level-triggered epoll: readable when quorumor_next has work. Do not read or close it.
quorumor_status quorumor_descriptor(quorumor_node* node, int* descriptor);
// Takes the next item, and waits for `timeout_ms` at most; a negative value means for ever. QUORUMOR_TIMEOUT: no item
// came in time, or a signal has ended the wait. QUORUMOR_CLOSED: the node has ended, and the queue is empty.
// Only now is a message acknowledged, or an event recorded as delivered. A close removes both from the queue: the
// message's sender gets an error, and the event comes again after a restart if it still lives.
quorumor_status quorumor_next(quorumor_node* node, int timeout_ms, const quorumor_item** item);
// As quorumor_next, but an event or a message counts as taken only at quorumor_confirm. Use it if you queue items
// again, or want to finish the work first. Confirm each one before you free it and before the close, with the node that
// gave it: unconfirmed items use up their sender's share of the queue. For other items, quorumor_confirm does nothing.
quorumor_status quorumor_next_unconfirmed(quorumor_node* node, int timeout_ms, const quorumor_item** item);
quorumor_status quorumor_confirm(quorumor_node* node, const quorumor_item* item);
// Answers a query or a call, at any time before the asker's timeout. Only the first reply counts. A NULL payload
// declines the query, unless `failed` is set. If you free the item without a reply, the asker gets a failure.
quorumor_status quorumor_reply(const quorumor_item* query, const void* payload, size_t size, bool failed);
// For a program that queues calls itself. If the caller no longer waits, or this node leaves, it ends the call as
// QUORUMOR_CALL_NOT_SENT and returns true. Use it only before you begin the work. For other items, it returns false.
bool quorumor_skip_if_withdrawn(const quorumor_item* call);

// --- Members and tags ---

quorumor_status quorumor_get_members(quorumor_node* node, const quorumor_members** members);
quorumor_status quorumor_get_endpoints(quorumor_node* node, const quorumor_texts** endpoints);  // with actual ports
quorumor_status quorumor_get_stats(quorumor_node* node, const quorumor_stats** stats);
// Replaces all tags of this node: at most 512 bytes of text.
quorumor_status quorumor_set_tags(quorumor_node* node, const quorumor_pair* tags, size_t count);
// These two send nothing. A member is given by its name or id, and NULL means this node. A member can lie about its own
// position.
quorumor_status quorumor_get_round_trip(quorumor_node* node, const char* member, const char* other,
                                        const quorumor_round_trip** round_trip);
// All members: this one first, then the others by their distance from it, then those without a figure.
quorumor_status quorumor_get_nearest(quorumor_node* node, const char* member, const quorumor_near_members** members);
// Replaces the rules of quorumor_options_allow, also for the items in the queue. An invalid rule changes nothing.
quorumor_status quorumor_set_allow(quorumor_node* node, const quorumor_rule* rules, size_t count);

// --- Events, messages, queries and calls. A payload may be NULL if its size is 0. Times range from 1 ms to 1 h. ---

// Sends an event of at most 16 MiB to the members of `zone`, or to all members if `zone` is NULL.
quorumor_status quorumor_broadcast(quorumor_node* node, const char* name, const void* payload, size_t size,
                                   uint32_t ttl_ms, const char* zone);
// The same, but members get the event only when a quorum has proposed the same name and payload.
quorumor_status quorumor_propose(quorumor_node* node, const char* name, const void* payload, size_t size,
                                 uint32_t ttl_ms, const char* zone);
// Sends at most 16 MiB to one member, given by its name or id, and waits until its program has taken the message.
quorumor_status quorumor_send(quorumor_node* node, const char* member, const char* name, const void* payload,
                              size_t size, uint32_t timeout_ms);
// The same without waiting. A failure becomes a notice of the kind `note`.
quorumor_status quorumor_send_async(quorumor_node* node, const char* member, const char* name, const void* payload,
                                    size_t size, uint32_t timeout_ms);
// Asks members, and waits for all answers or the timeout. The payload and the filter have 512 bytes together. An answer
// has 900 bytes at most, or 16 MiB with `large_answers`. A NULL filter asks all members, including this node: if it
// receives queries, another thread must answer.
quorumor_status quorumor_query(quorumor_node* node, const char* name, const void* payload, size_t size,
                               uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers,
                               const quorumor_answers** answers);
// Asks one member, given by its name or id, and waits for the answer. Request and answer have at most 16 MiB. A call
// runs at most once. QUORUMOR_OK only means that there is a result: check its `status`.
quorumor_status quorumor_call(quorumor_node* node, const char* member, const char* name, const void* payload,
                              size_t size, uint32_t timeout_ms, const quorumor_call_result** result);

// --- Member state ---

// Changes this node's state, all keys or none, and returns when the change is on disk. In a handler it does not wait.
quorumor_status quorumor_change_state(quorumor_node* node, const quorumor_pair* changes, size_t count);
// The keys that begin with `prefix`, of each member that has one. NULL means all keys.
quorumor_status quorumor_get_states(quorumor_node* node, const char* prefix, const quorumor_states** states);

// --- Agreed views. `role` and `zone` limit the choice of members, and may be NULL. ---

// All members in order of entry.
quorumor_status quorumor_get_view(quorumor_node* node, const quorumor_view** view);
// At most one member.
quorumor_status quorumor_get_leader(quorumor_node* node, const char* role, const char* zone,
                                    const quorumor_view** leader);
// At most `replicas` members that own a key, the primary first.
quorumor_status quorumor_get_owners(quorumor_node* node, const void* key, size_t size, size_t replicas,
                                    const char* role, const char* zone, const quorumor_view** owners);
quorumor_status quorumor_get_quorum(quorumor_node* node, const quorumor_quorum** quorum);

// --- The leader's lease, for the same `role` and `zone`. It needs agreed views. ---

// Asks the voters for the lease or its renewal, and waits for one probe interval at most. A refusal is QUORUMOR_OK with
// `held` false, and does not shorten an earlier lease. Call it every 200 ms or so: only a leader sends anything.
// It fails while this node has no view, and if no member matches.
quorumor_status quorumor_ask_lease(quorumor_node* node, const char* role, const char* zone,
                                   const quorumor_lease** lease);
// True if this node's lease is not released and lasts longer than `margin_ms`. False after any error. It never waits.
bool quorumor_holds_lease(quorumor_node* node, const char* role, const char* zone, uint32_t margin_ms);
// Says that this program has stopped acting, so the next leader need not wait for the lease to end. Call it before
// quorumor_leave, and when another member leads.
quorumor_status quorumor_release_lease(quorumor_node* node, const char* role, const char* zone);

// --- Keys ---

quorumor_status quorumor_get_keys(quorumor_node* node, const quorumor_keys** keys);
// Gives the cluster a new key, waits until every live member holds it, and retires the older keys. It needs the role
// keymaster. If it fails at the timeout, the new key keeps spreading. `epoch` may be NULL.
quorumor_status quorumor_rotate_key(quorumor_node* node, uint32_t timeout_ms, uint64_t* epoch);

// --- Terms ---

quorumor_status quorumor_get_term(quorumor_node* node, const quorumor_term** term);
// Begins a new term for the whole cluster, and returns when this node is in it. `order` is the content of the file that
// `quorumor root sign` has written.
quorumor_status quorumor_succeed(quorumor_node* node, const void* order, size_t size);

// --- Operations that do not wait ---

// How an operation has ended: what its waiting form would have returned.
typedef struct quorumor_outcome {
  uint64_t operation;
  void* context;
  quorumor_status status;
  quorumor_error_code code;
  const char* error;  // as quorumor_last_error; empty after QUORUMOR_OK
  // After QUORUMOR_OK, the field for the operation's result is set. It is freed with the outcome.
  const quorumor_call_result* call;
  const quorumor_answers* answers;
  const quorumor_lease* lease;
  uint64_t epoch;
} quorumor_outcome;

// Runs on the node's thread, under the rules of a quorumor_handler, perhaps before the function that began the
// operation has returned. It owns the outcome. It is not called after quorumor_destroy, so destroying a node on its own
// thread drops the outcomes of open operations. There, call quorumor_begin_close, and destroy the node in its `done`.
typedef void (*quorumor_done)(void* context, const quorumor_outcome* outcome);

// These return at once. After QUORUMOR_OK, the operation has exactly one outcome, at the latest when the node closes.
// The outcome goes to `done` or, if that is NULL, waits for quorumor_next_outcome. `operation` gets a number above 0,
// and may be NULL. A node has at most 65,536 operations, including those whose outcomes wait.
quorumor_status quorumor_begin_call(quorumor_node* node, const char* member, const char* name, const void* payload,
                                    size_t size, uint32_t timeout_ms, quorumor_done done, void* context,
                                    uint64_t* operation);
quorumor_status quorumor_begin_send(quorumor_node* node, const char* member, const char* name, const void* payload,
                                    size_t size, uint32_t timeout_ms, quorumor_done done, void* context,
                                    uint64_t* operation);
quorumor_status quorumor_begin_query(quorumor_node* node, const char* name, const void* payload, size_t size,
                                     uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers,
                                     quorumor_done done, void* context, uint64_t* operation);
quorumor_status quorumor_begin_change_state(quorumor_node* node, const quorumor_pair* changes, size_t count,
                                            quorumor_done done, void* context, uint64_t* operation);
quorumor_status quorumor_begin_ask_lease(quorumor_node* node, const char* role, const char* zone, quorumor_done done,
                                         void* context, uint64_t* operation);
quorumor_status quorumor_begin_rotate_key(quorumor_node* node, uint32_t timeout_ms, quorumor_done done, void* context,
                                          uint64_t* operation);
quorumor_status quorumor_begin_succeed(quorumor_node* node, const void* order, size_t size, quorumor_done done,
                                       void* context, uint64_t* operation);
quorumor_status quorumor_begin_renew(quorumor_node* node, quorumor_done done, void* context, uint64_t* operation);
quorumor_status quorumor_begin_wait_joined(quorumor_node* node, uint32_t timeout_ms, quorumor_done done, void* context,
                                           uint64_t* operation);
quorumor_status quorumor_begin_leave(quorumor_node* node, uint32_t timeout_ms, quorumor_done done, void* context,
                                     uint64_t* operation);
quorumor_status quorumor_begin_close(quorumor_node* node, quorumor_done done, void* context, uint64_t* operation);

// Ends an operation early, without waiting. Unless it ends first, its outcome is QUORUMOR_CANCELLED, or a call's result
// with QUORUMOR_ERROR_CANCELLED. It may still take effect. A close and an ended operation ignore this.
void quorumor_cancel(quorumor_node* node, uint64_t operation);
// Takes the outcome of this operation, or of any if `operation` is 0. It waits for `timeout_ms` at most; a negative
// value means for ever. Unread items never delay it. QUORUMOR_CLOSED: you have closed the node, and no outcome is left.
// On the node's thread, the timeout must be 0.
quorumor_status quorumor_next_outcome(quorumor_node* node, uint64_t operation, int timeout_ms,
                                      const quorumor_outcome** outcome);
// For poll, select or level-triggered epoll: readable while outcomes wait. Do not read or close it.
quorumor_status quorumor_outcome_descriptor(quorumor_node* node, int* descriptor);

// --- Cancel a waiting function ---

// Between quorumor_scope_begin and quorumor_scope_end, another thread can cancel this thread's waits in quorumor_start,
// quorumor_leave, quorumor_send, quorumor_query, quorumor_change_state, quorumor_ask_lease, quorumor_rotate_key,
// quorumor_succeed, quorumor_call and quorumor_wait_joined. They return QUORUMOR_CANCELLED. What the node has begun
// continues, as after a timeout.
typedef struct quorumor_scope quorumor_scope;

// A thread has at most one scope.
quorumor_status quorumor_scope_begin(quorumor_scope** scope);
// Ends the present wait and all later ones in the scope. Call it on any thread, but not during or after
// quorumor_scope_end, and not from a signal handler. NULL is allowed.
void quorumor_scope_cancel(quorumor_scope* scope);
// Frees the scope. Call it on the thread that began it. NULL is allowed.
void quorumor_scope_end(quorumor_scope* scope);

// NOLINTEND(readability-identifier-naming)
#ifdef __cplusplus
}
#endif
