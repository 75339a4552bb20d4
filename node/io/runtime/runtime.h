// The event loop around a core: UDP sockets drained until EAGAIN, TLS streams, one timer, the state directory. It makes
// no protocol decisions. Everything runs on the thread that runs the io_context, except blocking work (fsync of
// snapshots, rings, verdicts and tags), which runs on one helper thread. A Persist with before_sending is written
// synchronously; if the write fails, the node continues, but sends nothing more of that call. Verdicts are the
// exception: only the answer to the command waits for them (`when_verdicts_stored`).
#pragma once

#include "node/core/core.h"
#include "node/io/dns/seed_resolver.h"
#include "node/io/driver_counters.h"
#include "node/io/runtime/disk_trouble.h"
#include "node/io/runtime/event_rules.h"
#include "node/io/runtime/own_tags.h"
#include "node/io/store/state_directory.h"

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <vector>

namespace quorumor {

struct RuntimeOptions {
  std::filesystem::path directory;       // NODEDIR
  std::vector<std::string> bind;         // HOST:PORT, numeric or name; at least one; port 0 picks one
  std::optional<std::string> advertise;  // HOST:PORT; required for a wildcard bind
  std::vector<std::string> join;         // HOST:PORT; names are resolved in the background, for ever
  std::vector<AddressRange> networks;    // at most Groups::kRangesMost; each is a group (defense/sampling/groups.h)
  Groups::SystemOf system_of;            // may be empty: addresses are not grouped by autonomous system
  bool bootstrap = false;
  ClusterParameters parameters;  // for bootstrap
  Config config;
  PassphraseSource passphrase;  // for a sealed directory
  EventRules events;
  Tags tags;              // under the changes that are kept in the directory (own_tags.h)
  std::string release{};  // stated to other members; empty: the library's version
};

class Runtime {
 public:
  using EventSink = std::function<void(const Event& event, WallTime at)>;  // called on the loop's thread
  using NoteSink = std::function<void(const std::string& line)>;           // operator-facing notes (rate-limited)

  // Problems that an operator must fix while the node tries again: a file that cannot be written (rate-limited).
  using ErrorSink = std::function<void(const std::string& line)>;

  // Locks the directory, loads and checks everything, binds, starts the core. Every error is one line and leaves
  // nothing behind: port in use, missing or damaged files, second agent, no ring and no way to get one. Blocks only to
  // resolve names in `bind` and `advertise`. The first events arrive when the loop runs. Sinks must not throw; unless
  // stated otherwise they may call any function here except the destructor. Without `on_error`, errors go to `on_note`.
  static Fallible<std::unique_ptr<Runtime>> start(boost::asio::io_context& loop, RuntimeOptions options,
                                                  EventSink on_event, NoteSink on_note, ErrorSink on_error = {});
  ~Runtime();  // closes

  // Call all of these on the loop's thread (or while the loop does not run).
  void join(std::vector<std::string> endpoints);  // HOST:PORT; an unusable address becomes a note
  void leave();                                   // Event::left follows
  // Sends an event to every member's application. The failure is one line, with `usage` if no node could send the
  // event; else the cause is this node's state. Called from a sink, it sends the event after the sink has returned.
  Fallible<void> broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                           EventPolicy policy = EventPolicy::origin_signed);
  // Asks members. `tell` gets every answer and the query's end, perhaps before this function returns, and is then
  // destroyed, as it is when this node closes; it is called as a sink is. The failure as for `broadcast`. Do not call
  // from a sink.
  using QuerySink = std::function<void(const QueryNews& news)>;
  Fallible<void> ask(Question question, QuerySink tell);
  // What this node answers to a query that the event sink was told of; see NodeCore. Whoever has a sink must answer.
  void answer(const Event& query, AnswerStatus status, Bytes payload = {});
  // Records signed by the authority (content || signature), and the credential that is now in the directory: see
  // NodeCore. The failure is one line; nothing has changed then, unless the line says so. Do not call from a sink.
  Fallible<void> revoke(Bytes record);
  Fallible<void> force_leave(Bytes record);
  Fallible<void> enable(Bytes record);
  Fallible<void> endorse(const std::vector<ByteVector>& records);  // may be empty
  Fallible<void> renew();
  // `done` is called once, on the loop's thread, perhaps before the function returns.
  using Completion = std::function<void(const Fallible<void>& result)>;
  // Waits until the verdicts and endorsements in force are on disk. They stay in force if the write fails.
  void when_verdicts_stored(Completion done);
  // See NodeCore. The failure (also of a write) is one line; nothing has changed then. Do not call from a sink.
  Fallible<Epoch> rotate(const RotateOptions& options);
  Fallible<void> retire(Epoch through);
  Fallible<void> adopt_chain(std::uint64_t name);
  Fallible<void> forget(std::string_view member);
  Fallible<StreamId> sync(const NodeId& member);  // NodeCore::syncs reports it under this id once it is over
  // Every member gets the tags with this node's next claim. On error (one line) nothing has changed. Do not call from a
  // sink.
  void change_tags(const TagChanges& changes, Completion done);  // takes effect when the change is on disk
  Fallible<void> configure_tags(Tags configured);
  Tags tags() const;
  // The `members` file records which events were delivered. A sink that queues events can store its queue first:
  // `write` is called before each write of that file, on any thread, until `close` returns. Its failure fails that
  // write.
  void write_before_members(std::function<Fallible<void>()> write);
  // Stops sockets, streams and timers, writes the last snapshot, releases the lock. Idempotent. Queries still work.
  void close();

  const NodeCore& core() const;
  const StateDirectory& directory() const;  // unlocked, if it is sealed
  DriverCounters counters() const;
  std::size_t open_streams() const;
  const DiskTrouble& disk_trouble() const;
  std::vector<SeedResolver::View> named_seeds() const;
  Instant now() const;
  WallTime wall_now() const;
  Credential credential() const;  // the credential in force
  const ClusterId& cluster() const;
  const std::string& label() const;
  const std::vector<std::string>& introducers() const;  // the addresses of its bundle that this node joins by
  // The endpoints that it listens on (port 0 resolved), and those that it advertises.
  std::vector<Endpoint> listening() const;
  std::vector<Endpoint> advertised() const;

 private:
  struct Impl;
  explicit Runtime(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorumor
