#include "services/state/member_state.h"

#include "services/broadcast/broadcast.h"
#include "services/state/operations.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr RumorKind kStateRumors[] = {kStateRumor};
constexpr MessageRule kStateMessages[] = {{kStateMessage}};
constexpr Budget kStateBudgets[] = {{"state", budgets::state_heads}};

}  // namespace

constexpr ServiceDeclaration MemberStates::kDeclaration{.name = "state",
                                                        .make = make_service<MemberStates>,
                                                        .rumors = kStateRumors,
                                                        .messages = kStateMessages,
                                                        .stream_channel = kStateStream,
                                                        .budgets = kStateBudgets,
                                                        .counters = kStateCounters,
                                                        .settings = kStateSettings,
                                                        .file = OwnState::kFile,
                                                        .interface = state_interface};

MemberStates::MemberStates(const ServiceHost& host)
    : s_(host),
      budget_(host.quotas.channel_of(kStateBudgets[0])),
      broadcast_(host.services.get<Broadcast>()),
      access_(host.services.get<Access>()),
      store_(host),
      own_(host, store_),
      server_(host, store_),
      requests_(host),
      pulls_(host, store_, requests_),
      departed_(host, store_, requests_),
      handover_(host, store_, own_, requests_),
      repair_(host, store_, requests_, departed_, handover_),
      checks_(host, store_) {}

// --- the application ---

Fallible<void> MemberStates::change(std::span<const StateChange> changes, Ticket ticket) {
  if (ticket != kNoTicket && open_changes_.size() >= kOpenChangesMax) {
    return fail(ErrorCode::busy,
                "earlier changes of the state still wait for the disk; check the disk, then try again");
  }
  BOOST_OUTCOME_TRYV(own_.change(changes));
  if (ticket != kNoTicket) open_changes_.push_back({ticket, own_.accepted().last()});
  answer_finished_changes();  // the change may need no write
  return success();
}

// Answers the callers whose change is on disk, or was taken back. A failed write takes back every change that is not on
// disk.
void MemberStates::answer_finished_changes() {
  std::erase_if(open_changes_, [this](const OpenChange& change) {
    if (change.version <= own_.image().last()) {
      s_.out.push(OperationNews{change.ticket, NoResult{}});
    } else if (change.version > own_.accepted().last()) {
      s_.out.push(OperationNews{.ticket = change.ticket,
                                .failure = fail(ErrorCode::disk, "the state was not changed"),
                                .blames_disk = true});
    } else {
      return false;
    }
    return true;
  });
}

Fallible<void> MemberStates::check(std::span<const StateChange> changes) const {
  BOOST_OUTCOME_TRYV(own_.plan(changes));
  return success();
}

// `member` is an id in hex, a name, or empty for all members. Only keys that begin with `prefix` are listed.
std::vector<StateView> MemberStates::views(std::string_view member, std::string_view prefix) const {
  std::vector<StateView> views;
  const auto id = array_from_hex<sizeof(NodeId)>(member);
  const Member* const by_id = id ? s_.table.find(*id) : nullptr;
  const auto add = [&](const Member& owner, Generation generation, std::uint64_t version, const StateImage& image) {
    const std::string_view name = owner.credential->credential.name;
    const bool is_wanted = by_id != nullptr ? by_id == &owner : member.empty() || member == name;
    if (!is_wanted || owner.superseded) return;
    StateView view{owner.id(), std::string(name), generation, version};
    const Clearance clearance = access_.clearance_of(owner);
    for (const auto& entry : image.entries()) {
      if (!entry->value || !entry->key.starts_with(prefix)) continue;
      if (!clearance.refusing(AllowKind::state, entry->key)) view.values.emplace(entry->key, entry->value);
    }
    if (!view.values.empty()) views.push_back(std::move(view));
  };
  add(*s_.self, s_.self->core->core.at.generation, own_.version(), own_.image());
  for (const auto& [owner, held] : store_.all()) {
    if (owner != s_.id()) add(*s_.table.find(owner), held.head.generation, held.head.version, held.image);
  }
  std::ranges::stable_sort(views, {}, &StateView::member);
  return views;
}

bool MemberStates::is_deleted(const NodeId& owner, std::string_view key, const StateMark& mark) const {
  if (owner == s_.id()) return s_.self->superseded || !own_.image().find(key);
  if (s_.verdicts.is_evicted(owner, mark.signer, mark.serial)) return true;
  const Member* const member = s_.table.find(owner);
  if (member == nullptr) return s_.floors.find(owner) != nullptr;
  const auto& credential = member->credential->credential;
  const bool has_new_key = credential.serial > mark.serial && credential.identity != mark.signer;
  if (member->state == MemberState::evicted || member->superseded || has_new_key) return true;
  const StateStore::Held* const held = store_.find(owner);
  return held != nullptr && held->rank >= StateRank{mark.generation, mark.version} && !held->image.find(key);
}

StateMark ReadStateMark::read(const Services& services) const {
  const StateStore::Held* const held = services.get<MemberStates>().store().find(owner);
  if (held == nullptr) return {};
  return {held->head.generation, held->head.version, held->head.serial, held->signer};
}

bool ReadIsKeyDeleted::read(const Services& services) const {
  return services.get<MemberStates>().is_deleted(owner, key, mark);
}

Fallible<void> MemberStates::set_checks(const CheckResults& results) {
  const auto is_valid = [](const auto& result) { return is_check_name(result.first); };
  if (results.size() > kChecksMax || !std::ranges::all_of(results, is_valid)) {
    return misuse("a member has at most " + std::to_string(kChecksMax) + " checks, and a name has " + kCheckNameRule);
  }
  own_.set_checks(results);
  publish();
  return success();
}

CheckResults MemberStates::checks(const NodeId& member) const {
  const Member* const owner = s_.table.find(member);
  return owner != nullptr ? checks_.results(*owner) : CheckResults{};
}

std::size_t MemberStates::keys() const noexcept {
  std::size_t count = s_.self->superseded ? 0 : own_.image().keys();
  for (const auto& [owner, held] : store_.all()) {
    if (owner != s_.id() && !s_.table.find(owner)->superseded) count += held.image.keys();
  }
  return count;
}

void MemberStates::on_start() {
  has_started_ = true;
  store_.report(*s_.self, own_.version(), StateImage{}.changes_to(own_.image()));
}

void MemberStates::on_written(bool on_disk) {
  own_.on_written(on_disk);
  publish();
  answer_finished_changes();
}

void MemberStates::publish() {
  if (!own_.sign_if_due()) return;
  spread(s_.id(), /*from=*/nullptr);
  checks_.mark_dirty(s_.id());
}

void MemberStates::on_call_end() {
  if (const Access::Version version = access_.version(); version != reviewed_access_) {
    reviewed_access_ = version;
    for (const Member* const member : s_.table.all()) review_access(*member);
  }
  checks_.on_call_end();
}

// Reports the keys and checks that the [[allow]] rules have begun or ceased to refuse for this owner.
void MemberStates::review_access(const Member& owner) {
  checks_.mark_dirty(owner.id());
  if (&owner == s_.self) {
    store_.review_access(owner, own_.version(), own_.image());
  } else if (const StateStore::Held* const held = store_.find(owner.id())) {
    store_.review_access(owner, held->head.version, held->image);
  }
}

void MemberStates::hand_over(Heirs heirs) {
  for (const Member* const heir : heirs) handover_.offer(*heir);
}

void MemberStates::on_leave_step(LeaveStep step) {
  if (step == LeaveStep::claim) handover_.report();
}

// --- heads ---

// Passes the owner's held head on along the broadcast tree, at most once. Returns true if it did. The delta is made
// from the verified copy, so no byte of a forwarder travels on.
bool MemberStates::spread(const NodeId& owner, const NodeId* from) {
  const StateStore::Held* const held = store_.mark_spread(owner);
  if (held == nullptr) return false;
  const bool fits = held->image.delta_size(held->start) <= kStateInlineMax;
  const ByteVector delta = fits ? held->image.delta(held->start) : ByteVector{};
  broadcast_.spread({kStateRumor, held->record, delta}, {/*origin=*/owner, held->head.at, from});
  return true;
}

IntakeResult MemberStates::on_rumor(RumorOffer& offer) {
  const Rumor& rumor = offer.rumor;
  const auto head = decode_state_head(rumor.content());
  if (!head || rumor.payload.size() > kStateInlineMax) return IntakeResult::refused;
  const StateRank rank = rank_of(*head);
  const IntakeResult screened = store_.screen(*head, rank, offer.missing);
  if (screened != IntakeResult::accepted) {
    // Anti-entropy was faster than the tree, and the members below this node still need the rumor.
    const bool is_held = screened == IntakeResult::known && rank == store_.rank(head->owner);
    return is_held && spread(head->owner, offer.sender) ? IntakeResult::accepted : screened;
  }
  const Member& owner = *s_.table.find(head->owner);
  pulls_.drop_if_invalid(owner);
  const StatePulls::Pull* const pull = pulls_.find(head->owner);
  const bool is_wanted = pull != nullptr && pull->wanted.rank == rank;
  // The head is verified already, and this copy has no delta either. Its sender is one more source for the pull.
  if (is_wanted && rumor.payload.empty()) {
    pulls_.want(pull->wanted, offer.sender, /*is_rumor=*/true);
    return IntakeResult::known;
  }
  // The rate limit is only tested here. It is charged after the signature check. Until then anybody may have
  // written the owner's id, so a refusal does not mark the owner as a flooder (`is_proven`).
  if (!is_wanted && !s_.quotas.admits(s_.now, owner, budget_, /*units=*/1, /*is_proven=*/false))
    return IntakeResult::known;
  SignedHead verified;
  const IntakeResult result = store_.verify(*head, rumor.record, verified);
  return result == IntakeResult::accepted ? on_verified_rumor(verified, rumor.payload, offer.sender) : result;
}

// Applies a verified head, or pulls its state if the delta does not lead there. The owner's rate limit is charged once
// for a head: when it is applied, or when it becomes the target of the pull.
IntakeResult MemberStates::on_verified_rumor(const SignedHead& head, Bytes delta, const NodeId* from) {
  const NodeId& owner = head.head.owner;
  if (owner == s_.id()) {
    own_.on_own_head();
    return IntakeResult::known;
  }
  const StatePulls::Pull* const pull = pulls_.find(owner);
  const bool is_charged = pull != nullptr && pull->wanted.rank == head.rank;
  const bool is_newest = pull == nullptr || pull->wanted.rank < head.rank;
  const bool is_applied = apply(head, delta, from != nullptr ? *from : owner) == StateStore::Applied::yes;
  if (!is_applied) pulls_.want(head, from, /*is_rumor=*/true);
  if (!is_charged && (is_applied || is_newest)) s_.quotas.take(s_.now, *s_.table.find(owner), budget_);
  return is_applied || is_newest ? IntakeResult::accepted : IntakeResult::known;
}

// `rumor_from`: the member whose rumor has led here. Without one, the head is not passed on.
StateStore::Applied MemberStates::apply(const SignedHead& head, Bytes delta, std::optional<NodeId> rumor_from) {
  std::size_t changed_bytes = 0;
  const StateStore::Held* const before = store_.find(head.head.owner);
  const Payload checks_before = before != nullptr ? before->image.checks() : nullptr;
  const StateStore::Applied applied = store_.apply(head, delta, changed_bytes);
  if (applied != StateStore::Applied::yes) return applied;
  pulls_.on_applied(head.head.owner);
  checks_.mark_dirty(head.head.owner);
  const Member& owner = *s_.table.find(head.head.owner);
  if (!equal(bytes_of(checks_before), bytes_of(store_.find(owner.id())->image.checks()))) checks_.note_refusals(owner);
  if (!rumor_from) return applied;
  charge_for_size(owner, changed_bytes);
  spread(head.head.owner, &*rumor_from);
  return applied;
}

// `on_verified_rumor` charges the first unit of a head. The rest of its cost is known only once the delta is applied,
// and is charged as far as the owner's rate limit has room.
void MemberStates::charge_for_size(const Member& owner, std::size_t changed_bytes) {
  for (std::uint32_t paid = 1; paid < budgets::state_head_cost(changed_bytes); ++paid) {
    if (s_.quotas.allows(s_.now, owner, budget_)) s_.quotas.take(s_.now, owner, budget_);
  }
}

// --- the stream channel ---

Reading MemberStates::on_channel_message(const Member& peer, Bytes bytes) {
  auto message = decode_state_message(bytes);
  if (!message) return Reading::taken;
  if (message->type == StateMessage::Type::request) {
    // A leaving node must not confirm an offer, so it answers without the head.
    if (s_.leaving && StateHandover::is_offer(peer, message->request)) message->request.holdings.clear();
    server_.on_request(peer, message->request);
    handover_.on_request(peer, message->request);
    return Reading::taken;
  }
  const StateRequests::Step step = requests_.on_answer(peer.id(), *message);
  if (step.kind == StateRequests::Step::Kind::state) on_answered_state(peer, step);
  if (step.kind == StateRequests::Step::Kind::end) end_answer(peer.id(), message->type == StateMessage::Type::done);
  return Reading::taken;
}

// Verifies and applies one state from the answer to a request. If its delta is unusable, the state is pulled.
void MemberStates::on_answered_state(const Member& peer, const StateRequests::Step& step) {
  const NodeId source = peer.id();
  const NodeId& owner = step.head.owner;
  if (owner == s_.id()) handover_.on_answer(peer, rank_of(step.head));
  WantItem missing;
  const IntakeResult screened = store_.screen(step.head, rank_of(step.head), missing);
  if (screened == IntakeResult::orphaned) departed_.on_missing_claim(owner);
  if (screened != IntakeResult::accepted) return;
  SignedHead head;
  const IntakeResult result = store_.verify(step.head, step.record, head);
  if (result == IntakeResult::forged) {
    s_.quotas.take(s_.now, peer, Channel::forgeries);
    return end_answer(source);
  }
  if (result != IntakeResult::accepted) return;
  if (owner == s_.id()) return own_.on_own_head();
  const StatePulls::Pull* const pull = pulls_.find(owner);
  const StateStore::Applied applied = apply(head, step.delta, pull != nullptr ? pull->rumor_from : std::nullopt);
  if (applied == StateStore::Applied::yes) return repair_.on_applied_from(source);
  pulls_.want(head, pull == nullptr ? &source : nullptr, /*is_rumor=*/false);
  if (applied == StateStore::Applied::mismatch) pulls_.on_mismatch(owner, source);
}

void MemberStates::end_answer(const NodeId& peer, bool is_complete) {
  requests_.close(peer);
  if (const Member* const member = s_.table.find(peer)) departed_.on_answer_end(*member, is_complete);
  pulls_.on_answer_end(peer);
  repair_.on_answer_end(peer);
}

void MemberStates::on_channel_closed(const NodeId& peer) {
  server_.on_closed(peer);
  end_answer(peer);
}

// --- anti-entropy ---

MessageResult MemberStates::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  return repair_.on_summary(sender, message.payload);
}

void MemberStates::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& /*message*/) {
  repair_.on_frame(sender);
}

void MemberStates::on_probe_acked(const Member& member, Epoch /*under*/) {
  repair_.on_probe_acked(member);
  handover_.on_probe_acked(member);
}

// --- members ---

// The owner's credential, claim, liveness or verdicts have changed. If that makes its head invalid, the state is
// dropped, and is no longer pulled or forwarded.
void MemberStates::revalidate(const Member& owner) {
  const bool was_held = store_.find(owner.id()) != nullptr;
  store_.drop_if_invalid(owner);
  review_access(owner);
  pulls_.drop_if_invalid(owner);
  if (was_held && store_.find(owner.id()) == nullptr) broadcast_.withdraw(owner.id(), kStateRumor);
}

void MemberStates::on_member(const Member& member) {
  revalidate(member);
  if (!member.is_live() || member.is_failed()) handover_.on_lost(member);
  if (member.state != MemberState::alive || member.is_failed()) return;
  repair_.on_returned(member);
  departed_.on_returned(member);
}

void MemberStates::on_restart(const Member& member) {
  checks_.mark_dirty(member.id());
  handover_.on_lost(member);
  repair_.on_returned(member);
  departed_.on_returned(member);
}

void MemberStates::on_credential(Member& member, bool /*is_restored*/) { revalidate(member); }

void MemberStates::on_erase(const Member& member) {
  store_.drop(member);
  checks_.on_erase(member);
  pulls_.drop(member.id());
  repair_.on_erase(member.id());
  departed_.on_erase(member.id());
}

void MemberStates::on_name(const Member& member) {
  if (&member == s_.self) {
    if (has_started_) store_.report_name(member, own_.version(), own_.image());
  } else if (const StateStore::Held* const held = store_.find(member.id())) {
    store_.report_name(member, held->head.version, held->image);
  }
  review_access(member);
}

void MemberStates::on_effect(const Effect& effect) {
  if (store_.all().empty()) return;
  if (const auto* const ended = std::get_if<StreamEnded>(&effect)) {
    if (ended->succeeded && ended->purpose != StreamPurpose::probe) repair_.send_summary(ended->peer);
  } else if (const auto* const record = std::get_if<RecordHeld>(&effect)) {
    if (const Member* const member = s_.table.find(record->id)) revalidate(*member);
  } else if (std::holds_alternative<RevocationHeld>(effect)) {
    for (const Member* const member : s_.table.all()) revalidate(*member);
  }
}

void MemberStates::on_timer() {
  publish();
  pulls_.on_timer();
  repair_.on_timer();
  departed_.on_timer();
  checks_.on_timer();
}

std::optional<Instant> MemberStates::next_deadline() const {
  std::optional<Instant> earliest = own_.next_deadline();
  keep_earlier(earliest, pulls_.next_deadline());
  keep_earlier(earliest, repair_.next_deadline());
  keep_earlier(earliest, departed_.next_deadline());
  return earliest;
}

}  // namespace quorumor
