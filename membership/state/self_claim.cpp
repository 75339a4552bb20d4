#include "membership/state/self_claim.h"

#include "membership/state/local_health.h"
#include "wire/fields.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void SelfClaim::begin(const FormerEvents& former_events) {
  former_events_ = former_events;
  rebuild(Incarnation{1}, false);
  s_.table.set_state(*s_.self, MemberState::alive, s_.now);
  s_.policy->on_state(s_.id(), MemberState::alive);
  announce();
}

void SelfClaim::on_root() {
  if (s_.authorities.trusted_root() && s_.self->body->fields().root.empty()) advance();
}

void SelfClaim::on_term() {
  const Incarnation last = s_.self->core->core.at.incarnation;
  s_.table.drop_core(*s_.self);
  rebuild(last.next().value_or(last), false);
  announce();
}

void SelfClaim::rebuild(Incarnation incarnation, bool leaving) {
  Body body;
  body.id = s_.id();
  body.endpoints = s_.advertise;
  body.metadata = s_.metadata;
  body.fields = encode_body_fields(s_.software.features(), s_.software.release, s_.reach, is_retired_);
  if (const auto root = s_.authorities.trusted_root()) append_root_field(body.fields, *root);
  append_former_events_field(body.fields, former_events_);
  if (s_.software.sends_reserved) append_field(body.fields, kReservedField, {});
  const ByteVector body_record = encode_body(body);

  Core core;
  core.id = s_.id();
  core.at = {s_.self->credential->credential.serial, s_.generation, incarnation};
  core.session_key = s_.links.session_key();
  core.key_number = s_.links.key_number();
  core.leaving = leaving;
  core.next_event = s_.next_event;
  core.body_digest = body_digest(body_record);
  const auto content = encode_core(core);
  const Signature signature = s_.identity.sign(SignDomain::core, s_.cluster, content);

  s_.table.set_core(*s_.self, HeldCore(join_record(content, signature)));
  s_.self->body = HeldBody(body_record, std::move(body));
  s_.snapshot_dirty = true;
}

void SelfClaim::announce(RumorQueue::Purpose purpose) {
  const NodeId id = s_.id();
  s_.queue.push({RumorKind::credential, id, {}}, {RumorKind::credential, s_.self->credential->record, {}});
  s_.queue.push({RumorKind::core, id, {}}, {RumorKind::core, s_.self->core->record, {}}, purpose);
  s_.queue.push({RumorKind::body, id, {}}, {RumorKind::body, s_.self->body->record, {}});
}

std::optional<Incarnation> SelfClaim::next_incarnation() const noexcept {
  const Incarnation held = s_.self->core->core.at.incarnation;
  if (s_.links.key_number() != 0 && held >= kRenewedIncarnationMax) return std::nullopt;
  return held.next();
}

void SelfClaim::advance(RumorQueue::Purpose purpose) {
  const auto next = next_incarnation();
  if (!next) return move_past(s_.generation);
  rebuild(*next, s_.self->core->core.leaving);
  announce(purpose);
}

Duration SelfClaim::pause(Duration longest) const noexcept {
  unsigned least = Muting::kRefutationsCounted;
  for (const Witness& w : s_.self->evidence().witnesses()) {
    least = std::min(least, s_.muting[*s_.self].refutations(w.accuser, s_.now));
  }
  const Duration doubled = least > 1 ? Duration{1s} * (1 << (least - 1)) : 1s;
  return std::min<Duration>(doubled, std::max<Duration>(longest, 1s));
}

// Other members may hold accusations that have not arrived here, so half of a quorum is enough. The doubt of a muted
// accuser adds nothing to its accusation.
bool SelfClaim::is_suspected(const Member* doubter) const {
  if (!s_.policy->probes_itself() || s_.policy->overrides_epoch()) return true;
  const auto& witnesses = s_.self->evidence().witnesses();
  const Muting& muting = s_.muting[*s_.self];
  if (doubter != nullptr && (!muting.is_muted(doubter->id(), s_.now) ||
                             std::ranges::count(witnesses, doubter->id(), &Witness::accuser) == 0)) {
    return true;
  }
  std::vector<NodeId> muted;
  muting.muted(s_.now, muted);
  const Tally tally = s_.policy->judge(s_.id(), witnesses, muted);
  return tally.suspected || 2 * tally.counting >= tally.needed;
}

void SelfClaim::refute(Duration longest, const Member* doubter) {
  if (s_.self->core->core.leaving || s_.self->evidence().witnesses().empty()) return;
  s_.effects.post(SelfAccused{});
  const Duration wait = is_suspected(doubter) ? pause(longest) : kHarmlessWindows * longest;
  const Instant at = refuted_at_ ? *refuted_at_ + wait : s_.now;
  if (at <= s_.now) return refute_now();
  refute_at_ = refute_at_ ? std::min(*refute_at_, at) : at;
}

void SelfClaim::refute_now() {
  refute_at_.reset();
  if (s_.self->core->core.leaving || s_.self->evidence().witnesses().empty()) return;
  refuted_at_ = s_.now;
  std::rotate(refutations_.begin(), refutations_.begin() + 1, refutations_.end());
  refutations_.back() = {s_.now, s_.self->evidence().witnesses().front().accuser};
  ++s_.counters.refutations;
  const Member* accuser = s_.table.find(s_.self->evidence().witnesses().front().accuser);
  const std::string who(accuser != nullptr ? accuser->credential->credential.name : "?");
  // One accuser may be wrong about us, or a liar; two mean that we were slow.
  const std::size_t accusers = s_.self->evidence().accusers();
  if (accusers >= 2) s_.health.apply(+1);
  note_refuted(s_, *s_.self);
  advance(RumorQueue::Purpose::refutation);
  s_.event(Event::Kind::refuted, *s_.self,
           "accused by " + who + (accusers > 1 ? " and " + std::to_string(accusers - 1) + " more" : ""));
}

bool SelfClaim::is_often_accused() const noexcept {
  const Refutation& first = refutations_.front();
  const auto is_by_another = [&first](const Refutation& r) { return r.accuser != first.accuser; };
  return first.at != Instant{} && s_.now - first.at < kLately &&
         std::any_of(refutations_.begin(), refutations_.end(), is_by_another);
}

void SelfClaim::on_timer() {
  if (refute_at_ && s_.now >= *refute_at_) refute_now();
  if (wanted_ && s_.now >= write_again_at_) write_wanted();
}

std::optional<Instant> SelfClaim::next_deadline() const {
  if (!wanted_) return refute_at_;
  return refute_at_ ? std::min(*refute_at_, write_again_at_) : write_again_at_;
}

void note_refuted(const Needs<ReadsClock, UsesMuting>& state, const Member& member) {
  const NodeId* last = nullptr;
  for (const Witness& w : member.evidence().witnesses()) {
    if (last != nullptr && *last == w.accuser) continue;  // they are ascending
    last = &w.accuser;
    state.muting.own(member).refuted(w.accuser, state.now);
  }
}

void SelfClaim::leave() {
  const auto next = next_incarnation();
  if (!next) return;
  rebuild(*next, true);
  s_.table.set_state(*s_.self, MemberState::left, s_.now);
  s_.policy->on_state(s_.id(), MemberState::left);
  announce();
}

// The next claim carries it. TagPacer decides when that is.
void SelfClaim::set_metadata(Bytes metadata) { s_.metadata = to_vector(metadata); }

void SelfClaim::meet_own(const Core& other) {
  if (other.at.generation <= s_.generation) {
    // Our own past, or our own present from a claim that we have since moved on from.
    if (other.at.generation == s_.generation && other.at.incarnation >= s_.self->core->core.at.incarnation) {
      // Somebody else signs at our coordinates. If that process has a session key of its own, a later generation tells
      // the two apart, and one of them will go on.
      if (other.session_key != s_.links.session_key()) return move_past(s_.generation);
      s_.silent = true;
      s_.event(Event::Kind::clone_alarm, *s_.self, "another process uses this identity and generation");
    }
    return;
  }
  if (wanted_) return;  // the disk does not have a greater one yet
  if (s_.joined && ++met_higher_ >= 2) {
    s_.silent = true;
    s_.event(Event::Kind::clone_alarm, *s_.self, "another process uses this identity");
    return;
  }
  const auto counter = [](Generation generation) { return generation.value >> kGenerationRandomBits; };
  is_outbidding_ = counter(other.at.generation) == counter(s_.generation) + 1;
  move_past(other.at.generation);
}

void SelfClaim::outlive(Generation through) { move_past(through); }

void SelfClaim::move_past(Generation generation) {
  if (wanted_ && generation < *wanted_) return;
  const std::uint64_t upper = generation.value >> kGenerationRandomBits;
  if (upper >= (std::uint64_t{1} << 48) - 1) return;  // the end of the range: only a new credential serial helps
  wanted_ = Generation{((upper + 1) << kGenerationRandomBits) | s_.public_rng.below(1 << kGenerationRandomBits)};
  write_wanted();
}

void SelfClaim::write_wanted() {
  write_again_at_ = s_.now + kWriteAgain;
  ByteVector bytes(8);
  store_le<std::uint64_t>(bytes.data(), wanted_->value);
  s_.out.push(Persist{Persist::What::generation, true, std::move(bytes)});
}

void SelfClaim::on_written(bool on_disk) {
  if (!wanted_ || !on_disk) return;
  former_events_.continue_after({s_.generation, Sequence{s_.next_event.value - 1}});
  s_.generation = *wanted_;
  wanted_.reset();
  if (std::exchange(is_outbidding_, false)) ++clones_outbid_;
  rebuild(Incarnation{1}, s_.leaving && s_.self->core->core.leaving);
  announce();
}

}  // namespace quorumor
