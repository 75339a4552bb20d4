// Commands from an operator or an embedding program.
#include "node/core/impl.h"
#include "services/keys/foreign_chains.h"
#include "services/keys/provisional.h"

#include <algorithm>

namespace quorumor {

std::span<const Output> NodeCore::bootstrap(Instant now, const ClusterParameters& parameters) {
  Impl& i = *impl_;
  QUORUMOR_ASSERT(i.state.ring.newest() == nullptr);
  QUORUMOR_ASSERT(i.state.self->credential->whole().has_role(kKeymasterRole));
  i.begin(now);
  EpochKey key = EpochKey::generate(i.state.secret_rng);
  Announcement a;
  a.signer = i.state.id();
  a.signer_serial = i.state.self->credential->credential.serial;
  a.generation = i.state.generation;
  a.epoch = Epoch{1};
  a.commitment = key.commitment(i.state.cluster);
  a.parameters = parameters;
  // Whoever begins with a shorter interval than the usual floor has chosen a lower one.
  a.parameters.interval_floor_s = std::min(parameters.interval_floor_s, parameters.min_interval_s);
  a.signed_at = i.state.wall_now();
  a.census = 1;
  const auto link = i.state.draws.link(i.state.self->credential->whole().draws, a.signed_at);
  QUORUMOR_ASSERT(link.has_value());
  a.link = *link;
  i.state.ring.bootstrap(sign_announcement(i.state.identity, i.state.cluster, std::move(a)), std::move(key),
                         i.state.self->credential->record);
  i.state.provisional.end();
  i.joiner.set_joined("started a new cluster");
  i.is_first_epoch = true;
  return i.end();
}

std::span<const Output> NodeCore::join(Instant now, std::span<const Endpoint> endpoints) {
  impl_->begin(now);
  impl_->joiner.add_seeds(endpoints, false);
  impl_->joiner.on_timer();
  return impl_->end();
}

std::span<const Output> NodeCore::join_by_names(Instant now, std::span<const Endpoint> endpoints,
                                                std::span<const Endpoint> news) {
  impl_->begin(now);
  impl_->joiner.set_named_seeds(endpoints, news);
  impl_->joiner.on_timer();
  return impl_->end();
}

std::span<const Output> NodeCore::tell_members(Instant now, std::uint32_t members, WallTime told_at) {
  impl_->begin(now);
  impl_->state.members_told = members;
  impl_->state.members_told_at = told_at;
  Census& census = impl_->state.census;
  const std::size_t before = census.stated();
  impl_->state.adapt_census();
  if (census.stated() > before) census.judge_anew();
  return impl_->end();
}

std::span<const Output> NodeCore::leave(Instant now) {
  impl_->begin(now);
  impl_->leave.begin();
  return impl_->end();
}

Result<std::span<const Output>, KeysError> NodeCore::rotate(Instant now, const RotateOptions& options) {
  Impl& i = *impl_;
  i.begin(now);
  if (const auto error = i.keymaster.rotate(options)) return *error;
  return i.end();
}

std::span<const Output> NodeCore::write_again(Instant now) {
  impl_->begin(now);
  impl_->self.write_again();
  return impl_->end();
}

Result<std::span<const Output>, KeysError> NodeCore::retire(Instant now, Epoch through) {
  Impl& i = *impl_;
  i.begin(now);
  if (const auto error = i.keymaster.retire(through)) return *error;
  return i.end();
}

Result<std::span<const Output>, KeysError> NodeCore::adopt_chain(Instant now, std::uint64_t name) {
  Impl& i = *impl_;
  i.begin(now);
  const Keyring::Entry* own = i.state.ring.newest_with_key();
  if (i.state.leaving || i.state.silent) return KeysError::ending;
  if (!i.state.joined) return KeysError::not_joined;
  if (own == nullptr) return KeysError::no_ring;
  if (ForeignChains::name_of(own->announcement.digest()) == name) return KeysError::own_chain;
  if (i.state.foreign.adopt(name, now) == nullptr) return KeysError::unknown_chain;
  i.joiner.seek_chain();
  return i.end();
}

Result<std::span<const Output>, BroadcastError> NodeCore::broadcast(Instant now, std::string_view name, Bytes payload,
                                                                    std::chrono::milliseconds ttl, EventPolicy policy) {
  Impl& i = *impl_;
  i.begin(now);
  if (const auto error = i.events.check(name, payload.size(), ttl, policy)) return *error;
  i.events.broadcast(name, payload, ttl, policy);
  return i.end();
}

std::optional<BroadcastError> NodeCore::check_broadcast(std::string_view name, std::size_t payload,
                                                        std::chrono::milliseconds ttl, EventPolicy policy) const {
  return impl_->events.check(name, payload, ttl, policy);
}

Result<std::span<const Output>, BroadcastError> NodeCore::ask(Instant now, const Question& question) {
  Impl& i = *impl_;
  i.begin(now);
  if (const auto error = i.queries.ask(question)) return *error;
  return i.end();
}

std::span<const Output> NodeCore::answer(Instant now, const Event& query, AnswerStatus status, Bytes payload) {
  impl_->begin(now);
  impl_->queries.answer(query, status, payload);
  return impl_->end();
}

Result<std::span<const Output>, VerdictError> NodeCore::Impl::bring(Instant now, RumorKind kind, Bytes record) {
  begin(now);
  if (const auto error = revocations.command(kind, record)) return *error;
  return settle_order();
}

Result<std::span<const Output>, VerdictError> NodeCore::Impl::settle_order() {
  // Who brought it may go now: it must not be lost if this process ends before it has told anybody.
  revocations.persist(true);
  return end();
}

Result<std::span<const Output>, VerdictError> NodeCore::revoke(Instant now, Bytes record) {
  return impl_->bring(now, RumorKind::revocation, record);
}

Result<std::span<const Output>, VerdictError> NodeCore::force_leave(Instant now, Bytes record) {
  return impl_->bring(now, RumorKind::force_leave, record);
}

Result<std::span<const Output>, VerdictError> NodeCore::enable(Instant now, Bytes record) {
  return impl_->bring(now, RumorKind::features, record);
}

Result<std::span<const Output>, VerdictError> NodeCore::endorse(Instant now, std::span<const ByteVector> records) {
  impl_->begin(now);
  if (const auto error = impl_->revocations.endorse(records)) return *error;
  return impl_->settle_order();
}

Result<std::span<const Output>, RenewError> NodeCore::renew(Instant now, const SignedCredential& credential) {
  Impl& i = *impl_;
  i.begin(now);
  if (const auto error = i.renewal.by_order(credential)) return *error;
  return i.end();
}

Result<std::span<const Output>, NotForgotten> NodeCore::forget(Instant now, std::string_view name) {
  Impl& i = *impl_;
  i.begin(now);
  NotForgotten why{std::string(name)};
  std::vector<Member*> gone;
  for (Member* const m : i.state.table.all()) {
    if (m->credential->credential.name != name && to_hex(m->id()) != name) continue;
    if (m != i.state.self && !m->is_live()) {
      gone.push_back(m);
    } else {
      why.state = m->state;
      why.is_self = m == i.state.self;
    }
  }
  if (gone.empty()) return why;
  for (Member* const m : gone) i.forget(*m);
  return i.end();
}

Result<std::span<const Output>, NoSync> NodeCore::sync(Instant now, const NodeId& member, StreamId& stream) {
  Impl& i = *impl_;
  i.begin(now);
  const Member* const peer = i.state.table.find(member);
  if (i.state.leaving || i.state.silent) return NoSync::ending;
  if (!i.state.joined) return NoSync::not_joined;
  if (peer == nullptr) return NoSync::unknown;
  if (peer == i.state.self) return NoSync::itself;
  if (is_revoked(*peer)) return NoSync::evicted;
  const auto endpoint = endpoint_of(i.state, *peer);
  if (!endpoint) return NoSync::no_address;
  const auto begun = i.sessions.begin(*endpoint, SyncCause::command);
  if (!begun) return NoSync::busy;
  stream = *begun;
  return i.end();
}

Fallible<std::span<const Output>> NodeCore::command(Instant now, std::string_view name, std::string_view argument,
                                                    std::string& answer) {
  impl_->begin(now);
  for (const auto& [declaration, service] : impl_->state.services.all()) {
    for (std::size_t i = 0; i < declaration->commands.size(); ++i) {
      if (declaration->commands[i].name != name) continue;
      if (impl_->state.silent) return fail(to_string(NoSync::ending));
      BOOST_OUTCOME_TRY(answer, service->on_command(i, argument));
      return impl_->end();
    }
  }
  return misuse("no service has this command");
}

const char* to_string(NoSync why) noexcept {
  switch (why) {
    case NoSync::ending: return "this node is leaving, or its credential no longer holds";
    case NoSync::not_joined: return "this node has not joined a cluster yet";
    case NoSync::itself: return "a node does not sync with itself; name another member";
    case NoSync::unknown: return "this node no longer knows that member";
    case NoSync::evicted: return "that member is evicted: nobody syncs with it";
    case NoSync::no_address: return "this node has no address of that member yet; try again in some seconds";
    case NoSync::busy: return "a connection to that member is under way, or this node has too many; try again";
  }
  return "?";
}

std::string to_string(const NotForgotten& why) {
  if (why.is_self) return why.name + " is this node itself";
  if (why.state == MemberState::unknown) return "there is no member '" + why.name + "'";
  return why.name + " is " + to_string(why.state) +
         ": only members that are dead, unreachable, evicted or have left can be forgotten";
}

bool NodeCore::set_metadata(Instant now, Bytes metadata) {
  if (metadata.size() > limits::kMetadata) return false;
  impl_->begin(now);
  impl_->self.set_metadata(metadata);
  impl_->note_due();  // there is something to gossip now
  return true;
}

}  // namespace quorumor
