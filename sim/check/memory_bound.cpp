// Every container of a core has a limit; none is ever over it, and all together hold no more bytes than those limits
// allow for the members that there are. Probed at: kSample members each second in turn, all at the end.
#include "sim/check/memory_bound.h"

#include "sim/check/data_memory.h"
#include "sim/check/parts.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr std::size_t kNode = 64;     // a map's or set's own node, and an allocation's overhead
constexpr std::size_t kIndexed = 32;  // a member's places in the table's lists and its index
constexpr std::size_t kSession = 2 * limits::kStreamMessage + 4096;  // what one stream may hold in its buffers
// With its place in the index, the longest credential and a core.
constexpr std::size_t kFloor =
    sizeof(Floor) + 16 + 2 * (sizeof(ByteVector) + limits::kSignature) + kCredentialContentMax + limits::kCoreContent;
// A rumor in the queue is in two indexes beside its bytes; none is longer than a datagram and a payload.
constexpr std::size_t kQueued = 3 * kNode + 128;
constexpr std::size_t kEvent = sizeof(EventPosition) + sizeof(EventStore::Held) + 3 * kNode;  // beside its bytes
constexpr std::size_t kOrigin = sizeof(NodeId) + sizeof(EventStore::Origin) + 2 * kNode;
constexpr std::size_t kRange = sizeof(EventRange) + sizeof(Instant);

// With what machines keep beside the table (membership/table/per_member.h), but for times and counts of a fixed size.
std::size_t bytes_of(const Member& m, const Transitions& transitions) {
  std::size_t out = sizeof(Member) + kIndexed + sizeof(HeldCredential) + kNode + m.credential->record.capacity();
  if (m.core) out += sizeof(HeldCore) + kNode;
  if (m.body) {
    out += sizeof(HeldBody) + kNode + m.body->record.capacity() + m.body->endpoints.capacity() * sizeof(Endpoint);
  }
  for (const Transition& t : transitions.history(m)) out += sizeof(Transition) + t.reason.capacity();
  if (transitions.doubt(m) != nullptr) out += sizeof(Doubt) + kNode;
  if (!m.dossier) return out;
  const Dossier& dossier = *m.dossier;
  out += sizeof(Dossier) + kNode;
  if (dossier.evidence) out += sizeof(Evidence) + kNode;
  if (dossier.events) out += sizeof(EventsTaken) + kNode;
  for (const Witness& w : m.evidence().witnesses()) {
    out += sizeof(Witness) + kNode;
    // One record for all subjects of a batch: each bears its part.
    if (w.record) out += w.record->capacity() / static_cast<std::size_t>(std::max(1L, w.record.use_count()));
  }
  if (dossier.renewal) out += sizeof(HeldCredential) + kNode + dossier.renewal->record.capacity();
  return out;
}

// The most that one member can take: its records at their longest, two credentials among them
// (membership/table/renewal.h), kHistory reasons, and `accusers` accusations.
std::size_t member_bound(std::size_t accusers) {
  constexpr std::size_t kCredential = sizeof(HeldCredential) + kNode + kCredentialContentMax + limits::kSignature;
  return sizeof(Member) + kIndexed + 2 * kCredential + sizeof(HeldCore) + sizeof(HeldBody) + sizeof(Dossier) +
         sizeof(Evidence) + sizeof(EventsTaken) + 8 * kNode + limits::kBody + limits::kEndpoints * sizeof(Endpoint) +
         Transitions::kHistory * (sizeof(Transition) + 256) + sizeof(Doubt) +
         accusers * (sizeof(Witness) + kNode + kAccusationContentMax + limits::kSignature);
}

class MemoryBound final : public Checker {
 public:
  static constexpr std::size_t kSample = 8;

  explicit MemoryBound(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "memory-bound"; }

  void on_second(const Stage& stage) override {
    for (std::size_t i = 0; i < std::min(kSample, stage.world.size()); ++i) {
      next_ = (next_ + 1) % stage.world.size();
      check(stage, next_);
    }
  }
  void on_phase(const Stage& stage, Phase phase) override {
    if (phase != Phase::over) return;
    for (World::Index i = 0; i < stage.world.size(); ++i) check(stage, i);
  }

 private:
  void check(const Stage& stage, World::Index node) {
    if (!stage.world.is_running(node) || !stage.cast.is_honest(node)) return;
    in_force();
    const std::string over = find_overflow(stage.world, node);
    if (!over.empty()) {
      return violated(stage, name_of(stage, node) + "'s " + over, shared_->trace.window(stage, node, node));
    }
    const std::size_t bytes = memory_of(stage.world, node), bound = memory_bound_of(stage.world, node);
    if (bytes <= bound) return;
    violated(stage,
             name_of(stage, node) + " holds " + std::to_string(bytes) + " bytes, " + std::to_string(bound) +
                 " are the most",
             shared_->trace.window(stage, node, node));
  }

  SharedPtr shared_;
  World::Index next_ = 0;
};

}  // namespace

std::size_t memory_of(const World& world, World::Index node) {
  const NodeParts& s = look_into(world, node);
  const auto& impl = CoreAccess::impl(world.peek(node));
  std::size_t out = sizeof(impl);
  for (const auto& m : s.table.all()) out += bytes_of(*m, impl.transitions);
  out += s.floors.size() * kFloor;
  out += s.queue.bytes() + s.queue.size() * kQueued;
  out += impl.frames.waiting() * (sizeof(Pen::Waiting) + limits::kDatagram);
  out += Links::memory_bound(s.links.size(), s.links.active()) - Links::memory_bound(0, 0);
  out += impl.connections.size() * kSession;
  out += impl.event_store.bytes() + impl.event_store.size() * kEvent + impl.event_store.origins() * kOrigin;
  out += impl.deliveries.origins() * kOrigin + impl.deliveries.ranges() * kRange;
  out += impl.quorum_events.bytes();
  out += data_memory_of(s);
  return out;
}

std::size_t memory_bound_of(const World& world, World::Index node) {
  const NodeParts& s = look_into(world, node);
  const auto& impl = CoreAccess::impl(world.peek(node));
  const std::size_t members = s.table.size();
  const std::size_t accusers = std::min(kWitnessesHeld, members);
  const std::size_t origins = world.size();  // forgotten members included
  const std::size_t events = std::min(EventStore::kMost, origins * EventStore::kOfOrigin);
  return sizeof(impl) + members * member_bound(accusers) + std::min(Floors::kMost, world.size()) * kFloor +
         RumorQueue::kQueuedMax * (limits::kDatagram + limits::kEventPayload + kQueued) +
         Pen::kHeldMax * (sizeof(Pen::Waiting) + limits::kDatagram) + Links::memory_bound(members, members) +
         s.config.streams_max * kSession + events * (EventSnapshot::kRecordMax + limits::kEventPayload + kEvent) +
         origins * (2 * kOrigin + EventSnapshot::kRangesOfOrigin * kRange) + QuorumEvents::bytes_most() +
         data_memory_bound_of(s);
}

std::string find_overflow(const World& world, World::Index node) {
  const NodeParts& s = look_into(world, node);
  const auto& impl = CoreAccess::impl(world.peek(node));
  const auto over = [](const char* what, std::size_t held, std::size_t most) {
    if (held <= most) return std::string{};
    return std::string(what) + " hold " + std::to_string(held) + ", " + std::to_string(most) + " are the most";
  };
  std::string out;
  const auto check = [&](const char* what, std::size_t held, std::size_t most) {
    if (out.empty()) out = over(what, held, most);
  };
  check("member table's places", s.table.size(), s.config.members_max + 1);
  check("view's members", s.sampler.view().members().size(), s.config.view_max);
  check("floors", s.floors.size(), Floors::kMost);
  check("rumors", s.queue.size(), RumorQueue::kQueuedMax);
  check("pen's places", impl.frames.waiting(), Pen::kHeldMax);
  check("late claims", impl.late.size(), LateClaims::kMost);
  check("links", s.links.size(), kLinksMax);
  check("session keys", s.links.own_keys(), kOwnKeysMax);
  check("streams", impl.connections.size(), s.config.streams_max);
  check("tunnels", impl.network.tunnels.size(), 2 * s.config.streams_max);
  check("relay's clients", impl.network.routes.clients(), s.config.relay_members);
  check("probes", impl.probes.running(), Probes::kProbesMost);
  check("live events", impl.event_store.size(), EventStore::kMost);
  check("origins of live events", impl.event_store.origins(), EventStore::kOriginsMost);
  check("ranges of delivered events", impl.deliveries.ranges(), EventSnapshot::kRangesMost);
  check("open quorum statements", impl.quorum_events.statements(), impl.event_store.size());
  check("queries", impl.queries.open(), Queries::kOpenMost);
  check("answers on their way", impl.queries.sending(), Queries::kSendingMost);
  check_data_limits(s, check);
  for (const auto& m : s.table.all()) {
    const EventStore::Origin* const origin = impl.event_store.origin(m->id());
    check("live events of one member", origin != nullptr ? origin->events.size() : 0, EventStore::kOfOrigin);
    check("accusations of one member", m->evidence().witnesses().size(), kWitnessesHeld);
    check("transitions of one member", impl.transitions.history(*m).size(), Transitions::kHistory);
  }
  return out;
}

std::unique_ptr<Checker> memory_bound_checker(SharedPtr shared) {
  return std::make_unique<MemoryBound>(std::move(shared));
}

}  // namespace quorumor::sim
