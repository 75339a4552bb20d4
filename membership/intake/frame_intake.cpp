#include "membership/intake/frame_intake.h"

#include "membership/parts/routing/paths.h"
#include "membership/parts/services/cluster_features.h"
#include "membership/spread/rumor_queue.h"

#include <algorithm>

namespace quorumor {

Result<FrameIntake::Opened, DropReason> FrameIntake::open(const Result<FrameHead, DropReason>& head, Bytes frame,
                                                          MutableBytes buffer) {
  if (!head) return head.error();
  BOOST_OUTCOME_TRY(const auto envelope, s_.links.read(s_.ring, head.value(), frame));
  Member* const sender = s_.table.find_prefix(envelope.header.sender_prefix);
  if (sender == nullptr || !sender->core || sender == s_.self) return DropReason::unknown_sender;
  const Core core = sender->core->whole();
  const Links::Peer peer{s_.contacts[*sender].link, sender->id(), core.session_key, core.key_number};
  const auto result = s_.links.open(envelope, peer, frame, buffer);
  if (!result && result.error() == DropReason::forged) intake_.on_unopened(*sender);
  BOOST_OUTCOME_TRY(const auto opened, result);
  if (peer.link == Links::kNone) s_.contacts.own(*sender).link = opened.link;
  if (is_too_old(s_, *sender)) return ++s_.counters.frames_too_old, DropReason::unexpected;
  return Opened{sender, opened.under, opened.plain, opened.is_newest};
}

// An overtaken frame is no sign of life, unless it has the sender's first message: path frames meet nobody.
WayBack::Answer FrameIntake::take(const Opened& frame, const Message& message, const std::optional<Endpoint>& from) {
  Member& sender = *frame.sender;
  s_.counters.unknown_messages += message.is_unknown ? 1 : 0;
  s_.counters.unknown_rumors += message.skipped;
  note_sender(frame, message);
  if (frame.is_newest && from && from->is_ip()) {
    Contact& contact = s_.contacts.own(sender);
    contact.source = *from;
    if (contact.proven == from && is_first_hand(s_.id(), sender, *from)) contact.last_heard_directly = s_.now;
  }
  if (frame.is_newest || !sender.heard) intake_.on_heard(sender);
  // Rumors first: an accusation of this node among them is refuted in the very answer.
  Wants missing;
  apply_rumors(sender, message, missing);
  ask(sender, missing, from);
  s_.services.tell(&Service::on_frame, sender, from, message);
  return intake_.on_belief(sender, message.belief, message.kind == MessageKind::ack);
}

void FrameIntake::note_sender(const Opened& frame, const Message& message) {
  const Member& sender = *frame.sender;
  // Without the defense, whoever agrees ends a difference.
  const bool was_probed = !s_.policy->probes_itself() || (message.kind == MessageKind::ack && frame.is_newest &&
                                                          s_.contacts[sender].unanswered_since.has_value());
  s_.contacts.on_frame(s_.now, sender, frame.under, frame.is_newest);
  Contact& contact = s_.contacts.own(sender);
  // A frame that was overtaken states a key that its sender may have wiped since. The newest may state a lower one:
  // a revocation moves members back to the other branch of a fork.
  const EntryName stated{message.newest_epoch, message.newest_commitment};
  if (frame.is_newest || contact.stated.stands_before(stated)) contact.stated = stated;
  const bool agrees = message.digest == pair_digest(s_, sender) || reaper_.follows(sender, message.digest);
  if (digests_.note(s_.now, sender, agrees, was_probed)) s_.effects.post(SyncWished{sender.id()});
  if (was_probed) s_.services.tell(&Service::on_awaited_frame, sender, message);
}

void FrameIntake::apply_rumors(const Member& sender, const Message& message, Wants& missing) {
  const auto want = [&](RumorKind kind, const NodeId& id, std::uint64_t coordinate = 0) {
    const WantItem item{kind, id, coordinate};
    const bool is_new = std::find(missing.begin(), missing.end(), item) == missing.end();
    if (is_new && item.is_valid() && missing.size() < missing.capacity()) missing.push_back(item);
  };
  if (!message.rumors.empty() && !s_.quotas.admits(s_.now, sender, Channel::forgeries, 1, /*is_proven=*/true)) {
    s_.counters.rumors_refused += message.rumors.size();
    return;
  }
  for (const Rumor& rumor : message.rumors) {
    if (has_met_forgery_) return;
    if (!may_verify(sender, rumor)) continue;
    const std::uint64_t checks = s_.counters.signature_checks;
    const IntakeResult result = take(sender.id(), rumor);
    s_.quotas.note_verified(s_.now, sender, static_cast<std::uint32_t>(s_.counters.signature_checks - checks));
    has_met_forgery_ = result == IntakeResult::forged;
    if (has_met_forgery_) s_.quotas.take(s_.now, sender, Channel::forgeries);
    if (result != IntakeResult::orphaned) continue;
    const WantItem depends_on = intake_.missing();
    if (is_late(depends_on)) continue;
    want(depends_on.kind, depends_on.id);
    // Where its credential is missing, its core most often is too: both are asked for before the rumor itself.
    const bool has_number = intake_.coordinate() != 0;
    want(rumor.kind == RumorKind::accusation || has_number ? RumorKind::core : rumor.kind, depends_on.id);
    if (has_number) want(rumor.kind, depends_on.id, intake_.coordinate());
  }
}

// A member that says again and again that it has restarted makes all that it signs depend on a claim which its budget
// does not allow yet. This node asks for that claim when the budget does (late_claims.h), and not at each such record.
bool FrameIntake::is_late(const WantItem& missing) const {
  const Member* const origin = missing.kind == RumorKind::core ? s_.table.find(missing.id) : nullptr;
  if (origin == nullptr || !origin->core || s_.quotas.allows(s_.now, *origin, Channel::claims)) return false;
  return origin->is_live() && origin->evidence().witnesses().empty();
}

// The authority's words, and what may end a doubt.
bool FrameIntake::may_verify(const Member& sender, const Rumor& rumor) {
  if (s_.quotas.has_spare_checks(s_.now)) return true;  // nearly always, and then nothing is decoded here
  bool is_urgent = RumorQueue::class_of(rumor.kind) == RumorQueue::Class::orders;
  if (rumor.kind == RumorKind::core) {
    const auto core = decode_core(rumor.content());
    const Member* const origin = core ? s_.table.find(core.value().id) : nullptr;
    is_urgent = origin != nullptr && (!origin->is_live() || !origin->evidence().witnesses().empty());
  }
  return s_.quotas.may_verify(s_.now, sender, is_urgent);
}

IntakeResult FrameIntake::take_introduced(const Rumor& rumor, const NodeId* owner) {
  if (has_met_forgery_) return IntakeResult::refused;
  const IntakeResult result = intake_.take(rumor, owner);
  has_met_forgery_ = result == IntakeResult::forged;
  return result;
}

// Whoever speaks of a thing has what it depends on. One question a member and fifth of a second.
void FrameIntake::ask(Member& sender, const Wants& missing, const std::optional<Endpoint>& at) {
  if (missing.empty()) return;
  auto& asked_at = asked_.own(sender);
  if (asked_at && s_.now - *asked_at < 200ms) return;
  asked_at = s_.now;
  Message& question = sender_.blank(MessageKind::want);
  question.wants = missing;
  sender_.send(sender, question, Sender::bare(at));
}

// --- what waits ----------------------------------------------------------------------------------------------------

IntakeResult FrameIntake::take(const NodeId& sender, const Rumor& rumor) {
  const IntakeResult result = intake_.take(rumor, &sender);
  if (result != IntakeResult::orphaned) return result;
  pen_.put(s_.now, sender, intake_.missing().kind, intake_.missing().id, rumor);
  s_.counters.rumors_lapsed = pen_.lost();
  return result;
}

// Of those that one member has sent, none is looked at after a badly signed one.
void FrameIntake::on_held(const RecordHeld& record) {
  if (pen_.empty()) return;
  released_.clear();
  pen_.release(record.kind, record.id, released_);
  for (auto w = released_.begin(); w != released_.end(); ++w) {
    if (take(w->sender, w->rumor()) != IntakeResult::forged) continue;
    const auto is_of_same = [&w](const Pen::Waiting& other) { return other.sender == w->sender; };
    released_.erase(std::remove_if(w + 1, released_.end(), is_of_same), released_.end());
  }
}

void FrameIntake::on_timer() {
  pen_.expire(s_.now);
  s_.counters.rumors_lapsed = pen_.lost();
}

}  // namespace quorumor
