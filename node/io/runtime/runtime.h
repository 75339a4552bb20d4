// The event loop around a core: UDP sockets drained until EAGAIN, TLS streams, one timer, the state directory. It makes
// no protocol decisions. Everything runs on the thread that runs the io_context, except blocking work (fsync of
// snapshots, rings, verdicts, tags and state), which runs on one helper thread. A Persist with before_sending is
// written synchronously; if the write fails, the node continues, but sends nothing more of that call. Verdicts are the
// exception: only the answer to the command waits for them (OperationInfo::awaited_file).
#pragma once

#include "base/rate_limiter.h"
#include "base/wording.h"
#include "node/core/resume_watch.h"
#include "node/io/clock.h"
#include "node/io/dns/name_lookup.h"
#include "node/io/dns/seed_resolver.h"
#include "node/io/runtime/driver.h"
#include "node/io/runtime/flood_watch.h"
#include "node/io/runtime/lag_watch.h"
#include "node/io/runtime/member_addresses.h"
#include "node/io/runtime/path_watch.h"
#include "node/io/runtime/persister.h"
#include "node/io/runtime/recent_datagrams.h"
#include "node/io/runtime/tag_writer.h"
#include "node/io/udp/former_addresses.h"
#include "node/io/udp/udp_sockets.h"

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace quorumor {

class AddressWatch;
struct Binding;
struct Boot;
class Streams;

// A node's directory that this process has locked, and has unlocked if it is sealed.
struct HeldDirectory {
  StateDirectory directory;
  FileLock lock;
};

struct RuntimeOptions {
  std::filesystem::path directory;       // NODEDIR
  std::vector<std::string> bind;         // HOST:PORT, numeric or name; at least one; port 0 picks one
  std::optional<std::string> advertise;  // HOST:PORT; otherwise found from `bind`
  std::vector<std::string> join;         // HOST:PORT; names are resolved in the background, for ever
  std::vector<AddressRange> networks;    // at most Groups::kRangesMost; each is a group (defense/sampling/groups.h)
  Groups::SystemOf system_of;            // may be empty: addresses are not grouped by autonomous system
  bool bootstrap = false;
  ClusterParameters parameters;  // for bootstrap
  Minimum minimum{};             // its value is valid
  Config config;
  PassphraseSource passphrase;  // for a sealed directory
  EventRules events;
  AllowRules allow;
  Tags tags;              // under the changes that are kept in the directory (own_tags.h)
  std::string release{};  // stated to other members; empty: the library's version

  std::vector<std::any> service_options{};  // as in CoreOptions
  // From a Reservation: the start takes this lock, and does not read the passphrase again, which a pipe gives only
  // once.
  std::shared_ptr<HeldDirectory> held{};
  FrontEnd front_end = FrontEnd::agent;  // decides whether notes name flags or NodeOptions
};

// Fails unless this release and its OpenSSL support all these features. `needed_by` is the subject of the message.
Fallible<void> check_supported(std::string_view needed_by, Features features);

// The reason of a join_failed event starts with this if TCP connected and TLS failed.
inline constexpr const char* kTlsFailure = "TLS handshake failed: ";

class Runtime final : public Driver {
 public:
  using EventSink = std::function<void(const Report& event, WallTime at)>;  // called on the loop's thread
  using NoteSink = std::function<void(const std::string& line)>;            // operator-facing notes (rate-limited)

  // Problems that an operator must fix while the node tries again: a file that cannot be written (rate-limited).
  using ErrorSink = std::function<void(const std::string& line)>;

  // Locks the directory, loads and checks everything, binds, starts the core. Every error is one line and leaves
  // nothing behind: port in use, missing or damaged files, second agent, no ring and no way to get one. Blocks only to
  // resolve names in `bind` and `advertise`. The first events arrive when the loop runs. Sinks must not throw; unless
  // stated otherwise they may call any function here except the destructor. Without `on_error`, errors go to `on_note`.
  static Fallible<std::unique_ptr<Runtime>> start(boost::asio::io_context& loop, RuntimeOptions options,
                                                  EventSink on_event, NoteSink on_note, ErrorSink on_error = {});
  ~Runtime() override { close(); }

  // Call all other functions on the loop's thread, or while the loop does not run.

  void join(std::vector<std::string> endpoints) override;
  Fallible<void> configure_tags(const Tags& configured) override { return tag_writer_->configure(configured); }
  Fallible<void> renew() override;
  // Hands the core the renewals that an operator has put in the directory (node/io/store/given_renewals.h).
  Fallible<void> take_renewals();
  void post(std::function<void()> then) override;

  // Takes effect when the change is on disk. On error nothing has changed. Do not call from a sink.
  // `done` is called once, on the loop's thread, perhaps before the function returns.
  void change_tags(const TagChanges& changes, Completion done);
  // Stops sockets, streams and timers, writes the last snapshot, releases the lock. Idempotent. Queries still work.
  void close();

  const NodeCore& core() const override { return *core_; }
  std::vector<Endpoint> listening() const override { return listening_; }
  DriverCounters counters() const override;
  std::size_t open_streams() const override;
  const std::vector<Endpoint>& advertised() const { return advertised_; }
  const StateDirectory& directory() const { return directory_; }  // unlocked, if it is sealed
  Tags tags() const { return tags_.in_force(); }
  DiskTrouble disk_trouble() const { return persister_->examine(); }
  const RecentDatagrams& recent_datagrams() const { return recent_datagrams_; }
  std::vector<SeedResolver::View> named_seeds() const { return resolver_->views(); }
  Instant now() const { return clock_.now(); }
  WallTime wall_now() const override { return Clock::wall_now(); }
  Credential credential() const { return core_->credential(); }  // the credential in force
  const ClusterId& cluster() const { return cluster_; }
  const std::string& label() const { return label_; }
  // The addresses in this node's bundle that it joins through.
  const std::vector<std::string>& introducers() const { return introducers_; }

 private:
  Runtime(boost::asio::io_context& loop, Clock clock, Boot& booted, EventSink on_event, NoteSink on_note,
          ErrorSink on_error);
  Fallible<void> open(const RuntimeOptions& options, Boot& booted);
  Fallible<void> start_core(const RuntimeOptions& options, Boot& booted);

  void perform(const Call& call) override;
  void carry_out(std::span<const Output> outputs);
  using Written =
      std::vector<std::pair<Persist::What, bool>>;  // writes with before_sending, and whether each succeeded
  void carry_out_call(std::span<const Output> outputs, Written& written);
  void hold_back(const Output& output);
  void carry_out_one(const Transmit& transmit);
  void carry_out_one(const StreamRequest& request);
  void carry_out_one(const Report& report);
  void carry_out_one(const OperationNews& news) { tell_caller(news); }
  void carry_out_one(const Persist& persist);
  void on_queued_write(Persist::What what, const Fallible<void>& result);
  void when_written(Persist::What file, Completion done) override { persister_->when_written(file, std::move(done)); }
  void tell_tags();
  void note(const std::string& line) override;
  void tell_error(const std::string& line);

  void listen(Binding binding);  // roaming.cpp, as the rest of this group
  void watch_addresses();
  std::vector<Endpoint> route_targets() const;
  std::vector<Endpoint> route_sources() const;
  void follow_addresses();
  void follow_interface(const std::string& bind);
  void follow_advertised();
  void follow_routes();

  void resume_if_copied();
  void arm();
  void on_timer();
  void watch_for_features();

  boost::asio::io_context& loop_;
  Clock clock_;
  std::optional<FileLock> lock_;
  StateDirectory directory_;
  std::string label_;
  std::vector<std::string> introducers_;
  ClusterId cluster_;
  OwnTags tags_;
  EventSink on_event_;
  NoteSink on_note_;
  ErrorSink on_error_;
  RateLimiter limiter_{RateLimiter::kNotes};
  DriverCounters counters_;

  HelperThread helper_;
  UdpSockets sockets_;
  std::vector<Endpoint> listening_;
  std::vector<Endpoint> advertised_;
  FrontEnd front_end_ = FrontEnd::agent;
  bool has_fixed_advertise_ = false;
  bool watches_refusals_ = false;
  std::vector<Endpoint> numeric_seeds_, resolved_seeds_;  // at most kSeedsMax each; their routes choose the address
  std::vector<Endpoint> route_sources_;                   // the last address of each IP version that led to the seeds
  FormerAddresses former_addresses_;
  std::map<std::string, std::vector<Endpoint>> interfaces_;  // by --bind: the addresses bound for it
  std::shared_ptr<AddressWatch> address_watch_;
  std::shared_ptr<Streams> streams_;
  MemberAddresses addresses_;
  std::shared_ptr<Persister> persister_;
  std::shared_ptr<TagWriter> tag_writer_;
  NameLookup lookup_{loop_};
  std::shared_ptr<SeedResolver> resolver_;
  std::unique_ptr<NodeCore> core_;

  boost::asio::steady_timer timer_{loop_};
  std::optional<Instant> armed_;
  Instant wall_due_{};
  Features features_told_ = 0;  // of the orders held
  FloodWatch floods_;
  LagWatch lags_;
  RecentDatagrams recent_datagrams_;
  PathWatch paths_;
  ResumeWatch resumes_;
  bool started_ = false;  // until then, events wait for the loop
  // Handlers that may run after this object is destroyed hold a weak pointer to this.
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace quorumor
