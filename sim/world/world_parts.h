// The parts of a world: machines, and what is on its way to them. Private to this room.
#pragma once

#include "node/core/resume_watch.h"
#include "node/core/services.h"
#include "sim/world/world.h"

namespace quorumor::sim {

// What a blocked process has sent; its core's own bytes do not outlive its call.
struct World::Waiting {
  Output output;  // Transmit or StreamRequest; its bytes are these:
  ByteVector bytes;
};

// A router and the network behind it.
struct World::Site {
  explicit Site(const RouterSpec& s) : spec(s), router(s) {}
  RouterSpec spec;
  Router router;
  Endpoint address;                    // if its machines share one
  std::map<Endpoint, Index> machines;  // by their own addresses
  std::size_t leases = 0;
};

struct World::Node {
  NodeSpec spec;
  Endpoint endpoint, outside;  // its own address, and its public one
  std::optional<RouterId> router;
  Ports ports;
  std::optional<Instant> readdressed_at;
  bool owes_addresses = false;  // its core has not been told of its new address
  Secret<32> identity_seed;
  SignedCredential credential;
  std::vector<ByteVector> endorsements;  // of its bundle: Authorities::chain
  std::uint32_t term = 1;                // of that chain
  std::optional<Instant> term_since;
  std::optional<Digest> root_setting, pinned_root;
  Credential ledger_entry;
  PublicKey authority{};
  ClusterId cluster{};
  Disk disk;
  std::vector<ByteVector> owed{file_slots()};  // what the disk refused, to be written again
  std::optional<Fall> fall;

  std::unique_ptr<NodeCore> core;
  std::uint64_t boot = 0;  // what is still due for an earlier boot is dropped
  bool paused = false, blocked = false;
  bool awaits_turn = false;           // on the shared host
  Duration served{};                  // its CPU time there, for fair turns
  Ending ending = Ending::container;  // of its last process, while it does not run
  bool is_lost() const noexcept { return !core && ending == Ending::machine; }
  bool refuses() const noexcept { return !core && ending == Ending::process; }
  bool fallen = false;         // it has ended in the middle of a call, and is about to be crashed
  bool touched = false;        // by a test: its deadline and views are to be read again
  std::optional<Instant> due;  // its core's next deadline in world time, as it stands in the heap
  ProcessClock clock;
  Duration wall_offset{};
  ResumeWatch resumes;
  std::vector<Slot> held;       // arrived while it was stopped or blocked
  std::vector<Waiting> outbox;  // sent while it was blocked
  std::size_t held_datagrams = 0, outbox_datagrams = 0;
  std::optional<Instant> overflowed_at;
  std::function<bool(const Sent&)> censor;
  std::map<std::uint64_t, Meddler> meddlers;
  Sent sent{};  // as of the last call, for the censor
};

struct World::Happening {
  Index node = 0;
  std::uint64_t boot = 0;
  bool is_stream = false;
  bool is_by_router = false;  // that ICMP error
  bool is_refusal = false;    // of a dial, or an ICMP error about a datagram to `from`
  Endpoint from;
  Endpoint to;             // of a datagram that has yet to pass the receiver's router and ports
  Index sender = kNobody;  // of a datagram
  StreamId stream = 0;
  StreamEvent::Kind kind = StreamEvent::Kind::closed;
  ByteArray<32> exporter{};
  bool is_hybrid = false;  // of a stream that has connected
  ByteVector data;
  std::function<void()> call;  // an action that belongs to no node
};

}  // namespace quorumor::sim
