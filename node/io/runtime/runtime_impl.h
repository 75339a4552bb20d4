// The implementation of Runtime. Private to runtime.cpp and runtime_commands.cpp.
#pragma once

#include "base/assert.h"
#include "base/rate_limiter.h"
#include "node/core/resume_watch.h"
#include "node/io/clock.h"
#include "node/io/dns/name_lookup.h"
#include "node/io/dns/seed_resolver.h"
#include "node/io/runtime/boot.h"
#include "node/io/runtime/flood_watch.h"
#include "node/io/runtime/member_addresses.h"
#include "node/io/runtime/persister.h"
#include "node/io/runtime/runtime.h"
#include "node/io/runtime/tag_writer.h"
#include "node/io/runtime/urgent_writes.h"
#include "node/io/tls/streams.h"
#include "node/io/udp/binding.h"
#include "node/io/udp/udp_sockets.h"

#include <boost/asio/post.hpp>

#include <map>

namespace quorumor {

// Fails unless this release supports all these features. `needed_by` is the subject of the message.
Fallible<void> check_supported(std::string_view needed_by, Features features);

struct Runtime::Impl {
  Impl(boost::asio::io_context& the_loop, Clock the_clock, Boot&& booted, EventSink event, NoteSink note,
       ErrorSink error)
      : loop(the_loop),
        clock(the_clock),
        lock(std::move(booted.lock)),
        directory(booted.directory),
        label(std::move(booted.label)),
        introducers(std::move(booted.introducers)),
        cluster(booted.core.cluster),
        config(booted.config),
        tags(std::move(booted.tags)),
        on_event(std::move(event)),
        on_note(std::move(note)),
        on_error(std::move(error)),
        timer(the_loop) {}

  Fallible<void> open(const RuntimeOptions& options, Boot& booted);
  Fallible<void> begin(const RuntimeOptions& options, Boot& booted);
  void note(const std::string& line);
  void tell_error(const std::string& line);

  // Every call into the core goes through here: its outputs are carried out before anything else happens.
  template <class Call>
  void call(Call&& make);
  template <class Call>
  void call_now(Call&& make);
  void resume_if_copied();
  void carry_out(std::span<const Output> outputs);
  void hold_back(const Output& output);
  void carry_out_one(const Transmit& transmit);
  void carry_out_one(const StreamRequest& request) { streams->carry_out(request); }
  void carry_out_one(const Event& event);
  void carry_out_one(const QueryNews& news);
  void carry_out_one(const Persist& persist);
  void tell(const Event& event);

  void arm();
  void on_timer();
  void watch_for_clones();
  void watch_for_floods();
  void watch_for_features();
  void join(const std::vector<std::string>& texts);
  Fallible<void> broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                           EventPolicy policy = EventPolicy::origin_signed);
  Fallible<void> ask(Question question, QuerySink tell);
  void answer(const Event& query, AnswerStatus status, Bytes payload);
  Fallible<void> renew();
  void tell_tags();
  template <class Command>
  Fallible<void> command(const char* without_disk, Command&& make);
  Fallible<void> write_again(const char* without_disk);  // what the disk refused before: it may take it now
  void close();

  boost::asio::io_context& loop;
  Clock clock;
  std::optional<FileLock> lock;
  StateDirectory directory;
  std::string label;
  std::vector<std::string> introducers;
  ClusterId cluster;
  ValidatedConfig config;
  OwnTags tags;
  EventSink on_event;
  NoteSink on_note;
  ErrorSink on_error;
  RateLimiter limiter{RateLimiter::kNotes};
  DriverCounters counters;

  HelperThread helper;
  UdpSockets sockets{loop};
  std::vector<Endpoint> listening;
  std::vector<Endpoint> advertised;
  std::shared_ptr<Streams> streams;
  MemberAddresses addresses;
  std::shared_ptr<Persister> persister;
  std::shared_ptr<TagWriter> tag_writer;
  UrgentWrites urgent;
  NameLookup lookup{loop};
  std::shared_ptr<SeedResolver> resolver;
  std::unique_ptr<NodeCore> core;

  boost::asio::steady_timer timer;
  std::optional<Instant> armed;
  Instant wall_due{};
  std::uint64_t clones_told = 0;
  Features features_told = 0;  // of the orders held
  FloodWatch floods;
  ResumeWatch resumes;
  EventRules event_rules;
  std::map<std::uint64_t, QuerySink> queries;  // by ticket: those under way
  std::uint64_t next_ticket = 1;
  bool started = false;  // until then, events wait for the loop
  bool in_core = false;  // the core's outputs are being carried out
  bool closed = false;
  // Handlers that may run after this object is destroyed hold a weak pointer to this.
  std::shared_ptr<char> alive = std::make_shared<char>();

  template <class Then>
  void post(Then then) {
    boost::asio::post(loop, [weak = std::weak_ptr<char>(alive), then = std::move(then)] {
      if (weak.lock()) then();
    });
  }
};

template <class Call>
void Runtime::Impl::call(Call&& make) {
  if (closed) return;
  QUORUMOR_ASSERT(!in_core);
  in_core = true;
  if (started) resume_if_copied();
  call_now(make);
  in_core = false;
  arm();
}

template <class Call>
void Runtime::Impl::call_now(Call&& make) {
  urgent.begin_command();
  carry_out(make(clock.now()));
  while (const auto written = urgent.take()) {
    if (closed) break;
    carry_out(core->on_written(clock.now(), written->what, written->on_disk));
  }
}

}  // namespace quorumor
