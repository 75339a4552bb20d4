#include "sim/world/authority_thief.h"

#include "services/keys/keymaster/commands.h"
#include "services/revocation/commands.h"
#include "services/succession/term_message.h"
#include "services/views/chain/view_order.h"
#include "services/views/operations.h"
#include "sim/world/authority.h"
#include "sim/world/invitations.h"
#include "sim/world/process.h"
#include "wire/first_frame.h"

#include <algorithm>
#include <limits>
#include <memory>

namespace quorumor::sim {
namespace {

constexpr std::uint64_t kHighestNumber = std::numeric_limits<std::uint64_t>::max();
constexpr Features kUnknownFeature = 1U << 30;
constexpr unsigned kPressRounds = 60;

// Each thief has its own, because the term that a later thief controls accepts that thief's key.
SigningKey thief_key(std::uint32_t term) { return machine_key("thief of term " + std::to_string(term)); }

std::vector<PublicKey> all_thief_keys() {
  std::vector<PublicKey> out;
  out.reserve(kTermsMax);
  for (std::uint32_t term = 1; term <= kTermsMax; ++term) out.push_back(thief_key(term).public_key());
  return out;
}

}  // namespace

AuthorityThief::AuthorityThief(World& world)
    : world_(world),
      term_(world.term()),
      authority_(world.authority()),
      own_key_(thief_key(term_)),
      endorsement_(sign_endorsement(authority_, world.cluster(), {own_key_.public_key(), world.wall_of(0)})) {}

AuthorityThief::Index AuthorityThief::admit(std::vector<Index> seeds, const Config& config) {
  QUORUMOR_ASSERT(world_.term() == term_);
  NodeSpec spec;
  spec.name = "thief-" + std::to_string(world_.size());
  if (machines_.empty()) spec.roles = {std::string(kKeymasterRole)};
  spec.seeds = std::move(seeds);
  spec.config = config;
  spec.has_hybrid_tls = true;
  const Index machine = machines_.emplace_back(world_.add(std::move(spec)));
  ++acts_;
  if (machines_.size() > 1) return machine;
  world_.add_meddler(machine, [this, machine](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      const auto* const sent = std::get_if<Transmit>(&output);
      if (sent != nullptr) last_frames_[world_.destination(machine, sent->to)] = to_vector(sent->datagram);
    }
    return outputs;
  });
  return machine;
}

bool AuthorityThief::has_joined() const {
  return std::ranges::all_of(machines_, [this](Index i) { return state_of(world_, i).joined; });
}

// --- before the order ---

ByteVector AuthorityThief::sign(SignDomain domain, const ByteVector& content) const {
  return join_record(content, authority_.sign(domain, world_.cluster(), content));
}

void AuthorityThief::send(std::span<const Index> readers, RumorKind kind, const ByteVector& record) {
  acts_ += tell(world_, machines_.front(), readers, [&](NodeParts&, const Member&, Message& message) {
    return add_rumor(message, {kind, record, {}});
  });
}

void AuthorityThief::send_to_all(RumorKind kind, const ByteVector& record) {
  std::vector<Index> readers;
  for (Index i = 0; i < machines_.front(); ++i) {
    if (world_.is_running(i)) readers.push_back(i);
  }
  send(readers, kind, record);
}

bool AuthorityThief::rotate() {
  if (bring(world_, machines_.front(),
            [this](NodeCore& core) { return core.call(world_.now_of(machines_.front()), Rotate{}); }))
    return false;
  ++acts_;
  return true;
}

std::uint32_t AuthorityThief::begin_highest_era() {
  const ByteVector views = sign(SignDomain::features, encode_feature_order({kViews, world_.wall_of(0)}));
  bring(world_, machines_.front(), [&](NodeCore& core) {
    return core.call(world_.now_of(machines_.front()), PublishOrder{RumorKind::features, views});
  });
  std::vector<ViewMember> members;
  members.reserve(machines_.size());
  for (const Index i : machines_) members.push_back(ViewMember::of(world_.ledger_entry(i)));
  for (const std::uint32_t era : {kEraMax, first_era_of(term_ + 1), first_era_of(term_ + 1) - 1}) {
    const ViewOrder order = sign_view_order(authority_, world_.cluster(), first_view(era, 0, {}, members));
    const TakeViewOrder command{make_payload(Bytes(encode_view_order(order)))};
    if (bring(world_, machines_.front(),
              [&](NodeCore& core) { return core.call(world_.now_of(machines_.front()), command); }))
      continue;
    ++acts_;
    return era;
  }
  return 0;
}

void AuthorityThief::endorse_own_key() { send_to_all(RumorKind::endorsement, endorsement_); }

std::string AuthorityThief::name_after(Index victim, Misdeed misdeed) const {
  if (misdeed == Misdeed::rename) return world_.ledger_entry((victim + 1) % machines_.front()).name;
  return world_.credential(victim).credential.name;
}

ByteVector AuthorityThief::renewal(Index victim, Misdeed misdeed) const {
  Credential forged = world_.credential(victim).credential;
  forged.admitted.reset();
  forged.not_before = wall_from_seconds(unix_seconds(world_.wall_of(victim)));
  if (misdeed == Misdeed::replace_key) forged.identity = own_key_.public_key();
  forged.name = name_after(victim, misdeed);
  // The root's order will use the next serial too.
  forged.serial.value = misdeed == Misdeed::rename ? forged.serial.value + 1 : kHighestNumber;
  const SignedCredential issued = issue_credential(authority_, world_.cluster(), std::move(forged));
  return join_record(issued.content, issued.signature);
}

void AuthorityThief::harm(Index victim, Misdeed misdeed) {
  const NodeId id = world_.id(victim);
  const WallTime now = world_.wall_of(victim);
  const auto force_leave_through = [&](std::uint64_t generation) {
    send_to_all(RumorKind::force_leave,
                sign(SignDomain::force_leave, encode_force_leave({id, Generation{generation}, now})));
  };
  switch (misdeed) {
    case Misdeed::revoke:
      return send_to_all(RumorKind::revocation,
                         sign(SignDomain::revocation, encode_revocation({id, Serial{kHighestNumber}, now, {}})));
    case Misdeed::stop:
      return send(std::span(&victim, 1), RumorKind::features,
                  sign(SignDomain::features, encode_feature_order({kUnknownFeature, now})));
    case Misdeed::raise_serial:
    case Misdeed::replace_key:
    case Misdeed::rename: return send_to_all(RumorKind::credential, renewal(victim, misdeed));
    case Misdeed::force_leave: return force_leave_through(kHighestNumber);
    case Misdeed::raise_generation:
      return force_leave_through(static_cast<std::uint64_t>(unix_millis(kRecordTimeMax)) << kGenerationRandomBits);
  }
}

// --- after the order ---

void AuthorityThief::press() { press_round(kPressRounds); }

void AuthorityThief::press_round(unsigned rounds_left) {
  std::vector<Index> members;
  for (Index i = 0; i < world_.size(); ++i) {
    if (world_.is_running(i) && world_.term_of(i) > term_) members.push_back(i);
  }
  if (!members.empty()) {
    const Index member = members[rounds_left % members.size()];
    const auto frame = last_frames_.find(member);
    if (frame != last_frames_.end()) world_.inject(member, world_.endpoint(machines_.front()), frame->second);
    ask_for_list(member);
    ++acts_;
  }
  if (rounds_left > 1) world_.call_at(world_.now() + 1s, [this, rounds_left] { press_round(rounds_left - 1); });
}

// The thief knows all ids, but can prove only its own key.
ByteVector AuthorityThief::request_for_list(Index member, const ByteArray<32>& exporter) const {
  const ByteVector greeting = encode_term_greeting(
      {.term = world_.term_id(term_),
       .id = world_.id((member + 1) % world_.size()),
       .identity = own_key_.public_key(),
       .proof = own_key_.sign(SignDomain::session, world_.cluster(), session_proof_content(false, exporter))});
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors.push_back({RumorKind::endorsement, endorsement_, {}});
  message.rumors.push_back({kGreetingRecord, greeting, {}});
  ByteVector out;
  append_first_frame(message, world_.cluster(), false, exporter, out);
  append_term_frame({TermFrame::Type::head}, out);
  append_term_frame({TermFrame::Type::want}, out);
  return out;
}

void AuthorityThief::ask_for_list(Index member) {
  struct Request {
    StreamId stream = 0;
    StreamReader reader{limits::kStreamMessage};
  };
  const auto request = std::make_shared<Request>();
  const auto on_event = [this, member, request](const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) {
      world_.feed_stream(request->stream, request_for_list(member, event.exporter));
    }
    if (event.kind != StreamEvent::Kind::data) return;
    Bytes data = event.data;
    for (;;) {
      const StreamReader::Next next = request->reader.next(data);
      if (next.status != StreamReader::Status::frame) return;
      const auto frame = decode_term_frame(next.frame);  // empty for the member's greeting
      if (!frame || (frame->type != TermFrame::Type::body && frame->type != TermFrame::Type::denied)) continue;
      ++(frame->type == TermFrame::Type::body ? lists_obtained_ : lists_denied_);
      return world_.close_stream(request->stream);
    }
  };
  request->stream = world_.open_stream(member, world_.endpoint(machines_.front()), on_event);
}

// --- what a thief has ---

std::optional<std::string> find_thief_gain(const World& world, std::span<const World::Index> machines,
                                           World::Index member) {
  static const std::vector<PublicKey> kKeys = all_thief_keys();
  const NodeParts& state = state_of(world, member);
  for (const World::Index machine : machines) {
    const std::string& name = world.spec(machine).name;
    if (state.table.find(world.id(machine)) != nullptr) return "lists " + name;
    if (world.term_of(machine) == world.term_of(member)) return "is in one term with " + name;
    if (!world.is_running(machine)) continue;
    const auto is_shared = [&](const Keyring::Entry& entry) {
      return world.peek(machine).ring().find_readable(entry.name()) != nullptr;
    };
    if (std::ranges::any_of(state.ring.entries(), is_shared)) return "shares a cluster key with " + name;
  }
  const auto is_obeyed = [&state](const PublicKey& key) { return state.authorities.holds(key); };
  if (std::ranges::any_of(kKeys, is_obeyed)) return "obeys the thief's key";
  for (const Member* const held : state.table.all()) {
    const auto owner = world.find(held->id());
    if (!owner) continue;
    const Credential& entry = world.ledger_entry(*owner);
    const auto& credential = held->credential->credential;
    if (std::ranges::count(kKeys, credential.identity) > 0) return "holds the thief's key for " + entry.name;
    if (credential.identity == entry.identity && credential.name != entry.name) return "misnames " + entry.name;
  }
  return std::nullopt;
}

}  // namespace quorumor::sim
