#include "services/keys/epochs.h"

#include "base/duration_text.h"
#include "membership/spread/rumor_queue.h"
#include "membership/state/signed_by.h"
#include "services/keys/epoch_pace.h"
#include "services/keys/grafts.h"

#include <algorithm>

namespace quorumor {
namespace {

// False if its signer had begun a later process when it signed, as that process says.
bool is_of_its_time(const Announcement& a, Generation present) noexcept {
  return a.generation == present || a.signed_at <= began_at(present) + kSignedAheadMost;
}

// Gossip does not say whether an epoch has a successor. Within its minimum interval it rarely has one.
bool is_recent(const Needs<ReadsClock>& state, const Announcement& a) noexcept {
  return state.wall_now() < a.signed_at + std::chrono::seconds{a.parameters.min_interval_s};
}

// This node may have ended between writing an announcement of its own and telling anybody of it.
void announce_again(const Needs<ReadsSelf, UsesQueue>& state, const SignedAnnouncement& held) {
  if (held.announcement.signer != state.id()) return;
  state.queue.push(announcement_key(held.digest()), {RumorKind::announcement, held.record(), {}});
}

}  // namespace

const char* to_string(AnnouncementRefusal reason) noexcept {
  switch (reason) {
    case AnnouncementRefusal::malformed: return "malformed";
    case AnnouncementRefusal::not_entitled: return "not_entitled";
    case AnnouncementRefusal::bad_signature: return "bad_signature";
    case AnnouncementRefusal::wrong_link: return "wrong_link";
    case AnnouncementRefusal::buried: return "buried";
    case AnnouncementRefusal::unchained: return "unchained";
    case AnnouncementRefusal::too_soon: return "too_soon";
    case AnnouncementRefusal::forked: return "forked";
    case AnnouncementRefusal::not_now: return "not_now";
  }
  return "?";
}

// --- announcements in ----------------------------------------------------------------------------------------------

IntakeResult Epochs::refuse(AnnouncementRefusal reason) noexcept {
  ++s_.counters.announcements_refused[static_cast<std::size_t>(reason)];
  return IntakeResult::refused;
}

IntakeResult Epochs::refuse(RingError error) noexcept {
  switch (error) {
    case RingError::known: return IntakeResult::known;
    case RingError::buried: return refuse(AnnouncementRefusal::buried);
    case RingError::too_soon: return refuse(AnnouncementRefusal::too_soon);
    case RingError::bad_parameters: return refuse(AnnouncementRefusal::malformed);
    default: return refuse(AnnouncementRefusal::unchained);
  }
}

bool Epochs::is_waiting(const Digest& digest) const noexcept {
  return std::any_of(held_.begin(), held_.end(), [&](const Held& h) { return h.digest == digest; });
}

// The one entry of this signer whose key nobody has given yet.
const Keyring::Entry* Epochs::withheld_by(const Keyring& ring, const NodeId& signer) noexcept {
  const auto& entries = ring.entries();
  const auto found = std::find_if(entries.begin(), entries.end(), [&](const Keyring::Entry& entry) {
    return !entry.has_key() && entry.announcement.announcement.signer == signer;
  });
  return found == entries.end() ? nullptr : &*found;
}

// How long an announcement must wait; nothing if it need not.
std::optional<Duration> Epochs::wait_of(const Announcement& a, const Digest& digest) const {
  if (a.kind == AnnouncementKind::retire) return std::nullopt;          // its conditions are what it waits for
  if (!holds_revocations(s_.verdicts, a)) return kRevocationsPatience;  // or until one more is held
  const Duration ahead = ahead_of_clock(s_, a);
  if (ahead > Duration::zero()) return std::min<Duration>(ahead, kPatience);
  const auto& entries = s_.ring.entries();
  const bool on_a_key = a.epoch == Epoch{1} || std::any_of(entries.begin(), entries.end(), [&](const auto& entry) {
                          return entry.has_key() && entry.announcement.digest() == a.predecessor;
                        });
  // What has lost its predecessor's key to the ring's end was chained to it; what never had it waits for it.
  const bool has_lost = std::none_of(entries.begin(), entries.end(),
                                     [&](const auto& entry) { return entry.announcement.digest() == a.predecessor; });
  if (!on_a_key && !has_lost) return kPatience;
  const auto place = s_.ring.check_offer(a, digest, excuse_of(s_));
  if (!place && place.error() == RingError::too_soon) {  // after one from the future (take)
    return interval_left(s_, *s_.ring.predecessor_of(a), a.predecessor);
  }
  const Duration left = pace_left(s_, a, digest, is_recent(s_, a));
  return left > Duration::zero() ? std::optional(left) : std::nullopt;
}

std::size_t Epochs::waiting_of(const NodeId& signer) const noexcept {
  return static_cast<std::size_t>(
      std::count_if(held_.begin(), held_.end(), [&](const Held& h) { return h.signer == signer; }));
}

std::vector<Epochs::Held>::const_iterator Epochs::displaced() const noexcept {
  return std::find_if(held_.begin(), held_.end(), [&](const Held& h) { return waiting_of(h.signer) > 1; });
}

bool Epochs::has_place_in_pen(const NodeId& signer) const noexcept {
  const std::size_t own = waiting_of(signer);
  return own < kHeldOfSigner && (held_.size() < kHeldMax || (own == 0 && displaced() != held_.end()));
}

IntakeResult Epochs::put_off(const Rumor& rumor, const Announcement& a, const Digest& digest, Duration wait) {
  refuse(AnnouncementRefusal::not_now);
  if (held_.size() == kHeldMax) held_.erase(displaced());
  const bool awaits = a.kind == AnnouncementKind::begin && !holds_revocations(s_.verdicts, a);
  const Duration patience = awaits ? kRevocationsPatience : kPatience;
  held_.push_back({to_vector(rumor.record), digest, a.signer, s_.now + wait, s_.now + patience, awaits});
  // This node's clock may be the wrong one, and catching up may have used up its rate limit. Other members know.
  const bool may_be_held =
      ahead_of_clock(s_, a) > Duration::zero() ||
      (a.kind == AnnouncementKind::begin && pace_left(s_, a, digest, is_recent(s_, a)) > Duration::zero());
  if (s_.joined && may_be_held) s_.grafts.seek(digest, s_.now);
  return IntakeResult::known;
}

IntakeResult Epochs::check_signature(const HeldCredential& signer, const Announcement& a, const Rumor& rumor) {
  const ByteVector stated = signed_record_of(rumor.record);
  struct {
    const ClusterId& cluster;
    Counters& counters;
    bool& has_met_old_key;
  } in_term{s_.ring.cluster(), s_.counters, s_.has_met_old_key};
  const auto check = check_signer(in_term, signer, a.signer_serial, SignDomain::announcement, {rumor.kind, stated, {}});
  return check == IntakeResult::accepted ? check : (refuse(AnnouncementRefusal::bad_signature), check);
}

IntakeResult Epochs::take(const Rumor& rumor) {
  auto decoded = decode_announcement(rumor.content());
  if (!decoded) return refuse(AnnouncementRefusal::malformed);
  Announcement& a = decoded.value();
  const Digest digest = announcement_digest(rumor.content());
  if (is_waiting(digest)) return IntakeResult::known;
  if (ByteVector first = contradicted_by(a, digest); !first.empty()) return meet_second(rumor, a, std::move(first));
  const bool begins = a.kind == AnnouncementKind::begin;
  const auto place = begins ? s_.ring.check_offer(a, digest, excuse_of(s_)) : s_.ring.check_retirement(a);
  if (!place) {
    const Announcement* before = place.error() == RingError::too_soon ? s_.ring.predecessor_of(a) : nullptr;
    const bool is_after_future = before != nullptr && s_.wall_now() < before->signed_at;
    if (!is_after_future) return refuse(place.error());  // else it waits
  }

  const Member* signer = s_.table.find(a.signer);
  if (signer == nullptr || signer->newest_serial() < a.signer_serial) {
    missing_ = {RumorKind::credential, a.signer, 0};
    return IntakeResult::orphaned;
  }
  if (!signer->core || signer->core->core.at.generation < a.generation) {
    missing_ = {RumorKind::core, a.signer, 0};
    return IntakeResult::orphaned;
  }
  if (!is_of_its_time(a, signer->core->core.at.generation)) return refuse(AnnouncementRefusal::not_entitled);
  const HeldCredential& under = signer->credential_of(a.signer_serial);
  if (!is_signer_heeded(s_, a, under.credential.identity)) return refuse(AnnouncementRefusal::not_entitled);
  // Not a lie, so no proof: the signer may have been given its draws since.
  if (a.is_version_1 && !shows_due_link(a, under.whole().draws)) return refuse(AnnouncementRefusal::not_entitled);
  const Keyring::Entry* withheld = begins ? withheld_by(s_.ring, a.signer) : nullptr;
  if (withheld != nullptr) {  // by signed times, so that no two displace each other in turn
    const Duration apart = withheld->epoch() == a.epoch ? strictest_interval(s_.ring) : Duration::zero();
    const WallTime since = withheld->announcement.announcement.signed_at;
    if (a.signed_at <= since || a.signed_at - since < apart) return refuse(AnnouncementRefusal::forked);
  }
  // What must wait and finds no place is dropped unverified: nothing remembers it, so each repetition would cost a
  // check.
  const auto wait = wait_of(a, digest);
  if (wait && !has_place_in_pen(a.signer)) return refuse(AnnouncementRefusal::not_now), IntakeResult::known;
  if (const auto check = check_signature(under, a, rumor); check != IntakeResult::accepted) return check;
  if (wait) return put_off(rumor, a, digest, *wait);
  if (!shows_due_link(a, under.whole().draws)) {
    s_.effects.post(TwoStories{RumorKind::announcement, a.signer, to_vector(rumor.record), {}});
    return refuse(AnnouncementRefusal::wrong_link);
  }
  if (withheld != nullptr) s_.ring.drop_keyless(withheld->announcement.digest());
  return hold(under, rumor, std::move(a));
}

IntakeResult Epochs::hold(const HeldCredential& signer, const Rumor& rumor, Announcement announcement) {
  const bool begins = announcement.kind == AnnouncementKind::begin;
  SignedAnnouncement whole{to_vector(rumor.content()), rumor.signature(), std::move(announcement)};
  const auto held =
      begins ? s_.ring.offer(whole, signer.record, excuse_of(s_)) : s_.ring.hold_retirement(whole, signer.record);
  if (!held) return refuse(held.error());
  note_taken(s_, whole);
  s_.grafts.settle(whole.digest());  // it may have waited
  return IntakeResult::accepted;
}

std::optional<KeysError> Epochs::put_own(Keyring& ring, const SignedAnnouncement& announcement, EpochKey key) const {
  if (const Keyring::Entry* lost = withheld_by(ring, s_.id())) ring.drop_keyless(lost->announcement.digest());
  const auto offered = ring.offer(announcement, s_.self->credential->record, excuse_of(s_));
  if (!offered) return offered.error() == RingError::too_soon ? KeysError::too_soon : KeysError::refused;
  if (ring.set_key(announcement.announcement.epoch, std::move(key))) return std::nullopt;
  ring.drop_keyless(announcement.digest());
  return KeysError::refused;
}

std::optional<KeysError> Epochs::announce(const SignedAnnouncement& announcement, EpochKey key) {
  if (const auto error = put_own(s_.ring, announcement, std::move(key))) return error;
  ++s_.counters.rotations;
  note_taken(s_, announcement);
  return std::nullopt;
}

std::optional<KeysError> Epochs::announce_retirement(const SignedAnnouncement& announcement) {
  if (!s_.ring.hold_retirement(announcement, s_.self->credential->record)) return KeysError::refused;
  ++s_.counters.retirements;
  note_taken(s_, announcement);
  return std::nullopt;
}

// What waits is taken as if it had just come; whatever still must wait is put back.
void Epochs::retry(const std::function<bool(const Held&)>& is_due) {
  std::vector<Held> due;
  for (std::size_t i = 0; i < held_.size();) {
    const bool expired = s_.now >= held_[i].until;
    if (!expired && !is_due(held_[i])) {
      ++i;
      continue;
    }
    if (!expired) due.push_back(std::move(held_[i]));
    held_.erase(held_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  for (const Held& h : due) {
    take({RumorKind::announcement, h.record, {}});
    for (Held& again : held_) {
      if (again.digest == h.digest) again.until = h.until;  // its patience does not begin anew
    }
  }
}

// --- two announcements of one signer under one number ---------------------------------------------------------------

ByteVector Epochs::contradicted_by(const Announcement& a, const Digest& digest) const {
  if (s_.ring.has_verified(digest)) return {};
  if (const SignedAnnouncement* const held = s_.ring.contradicted_by(a, digest)) return held->record();
  for (const Held& h : held_) {
    if (h.signer != a.signer) continue;
    const auto waiting = decode_announcement(content_of(h.record));
    if (waiting && share_number(waiting.value(), a)) return h.record;  // no digest waits twice
  }
  return {};
}

// What is held has been verified.
IntakeResult Epochs::meet_second(const Rumor& rumor, const Announcement& a, ByteVector first) {
  const Member* const signer = s_.table.find(a.signer);
  if (signer == nullptr || is_signer_out(s_.verdicts, a)) return refuse(AnnouncementRefusal::forked);
  const auto check = check_signature(signer->credential_of(a.signer_serial), a, rumor);
  if (check != IntakeResult::accepted) return check;
  s_.effects.post(TwoStories{RumorKind::announcement, a.signer, std::move(first), to_vector(rumor.record)});
  return refuse(AnnouncementRefusal::forked);
}

// Two processes of one keymaster have begun this number. An honest one does so after its directory was restored from a
// backup, and a liar may say that it was: nobody can tell them apart, so an operator is told.
void Epochs::tell_of_restored(const SignedAnnouncement& one) {
  const Announcement& a = one.announcement;
  if (a.epoch <= told_restored_) return;
  const auto& entries = s_.ring.entries();
  const bool is_repeated = std::any_of(entries.begin(), entries.end(), [&](const Keyring::Entry& other) {
    const Announcement& b = other.announcement.announcement;
    return a.epoch == b.epoch && a.signer == b.signer && a.generation != b.generation;
  });
  const Member* const signer = s_.table.find(a.signer);
  if (!is_repeated || signer == nullptr) return;
  told_restored_ = a.epoch;
  s_.event(Event::Kind::member_cloned, *signer,
           "two of its processes have begun epoch " + std::to_string(a.epoch.value) +
               ": its directory was restored from a backup, or it lies");
}

// Both may have come into the ring: from a disk, or by a stream from members that had met only one of them each.
void Epochs::find_contradictions() {
  for (const auto* const list : {&s_.ring.entries(), &s_.ring.retired()}) {
    for (const Keyring::Entry& entry : *list) {
      const SignedAnnouncement& one = entry.announcement;
      if (!entry.is_evicted) tell_of_restored(one);
      const SignedAnnouncement* const other = s_.ring.contradicted_by(one.announcement, one.digest());
      if (other == nullptr || entry.is_evicted) continue;
      s_.effects.post(TwoStories{RumorKind::announcement, one.announcement.signer, one.record(), other->record()});
    }
  }
}

// --- retirement ----------------------------------------------------------------------------------------------------

void Epochs::on_probe_acked(const Member& from, Epoch under) {
  if (under <= acked_[from]) return;
  acked_.own(from) = under;
  judge_at_ = s_.now;  // this may be the last ack that a retirement needs
}

void Epochs::on_restart(const Member& member) {
  if (acked_[member] != Epoch{}) acked_.own(member) = Epoch{};
}

std::optional<RetirementView> Epochs::retirement() const {
  const auto& held = s_.ring.retirement();
  if (!held || held->through() <= s_.ring.retired_floor()) return std::nullopt;
  RetirementView out;
  out.through = held->through();
  out.signer = held->announcement.announcement.signer;
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  out.newer_key = newest != nullptr && out.through < newest->epoch();
  const std::size_t alive = alive_members(s_.table);
  for (const auto& m : s_.table.all()) {
    const bool counts = m != s_.self && m->state == MemberState::alive && out.through < acked_by(*m);
    out.acked += counts ? 1 : 0;
  }
  // Whoever is alone obeys alone. To wait for another would be for ever: it holds the others for dead by accusations
  // that lapse only with their epochs.
  out.needed = std::min({(alive + 1) / 2, kAckersMost, alive > 0 ? alive - 1 : 0});
  return out;
}

void Epochs::step_retirement() {
  const auto pending = retirement();
  if (!pending) return;
  judge_at_ = s_.now + s_.config.probe_interval;
  if (!pending->newer_key || pending->acked < pending->needed) return;
  if (!s_.ring.retire_through(pending->through)) return;
  ++s_.counters.epochs_retired;
  const Member* signer = s_.table.find(pending->signer);
  s_.event(Event::Kind::epoch_retired, signer != nullptr ? *signer : *s_.self,
           "through epoch " + std::to_string(pending->through.value));
}

void Epochs::plan_wipes() {
  const auto& retired = s_.ring.retired();
  std::erase_if(wipes_, [&](const Wipe& w) {
    return std::none_of(retired.begin(), retired.end(), [&](const auto& e) { return e.commitment() == w.commitment; });
  });
  for (const Keyring::Entry& entry : retired) {
    const bool planned =
        std::any_of(wipes_.begin(), wipes_.end(), [&](const Wipe& w) { return w.commitment == entry.commitment(); });
    if (!planned) wipes_.push_back({entry.commitment(), s_.now + 2 * 6 * transitions_.window_min()});
  }
}

// --- time ----------------------------------------------------------------------------------------------------------

void Epochs::tell_of_newest() {
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  if (newest == nullptr) return;
  const std::uint64_t commitment = commitment_prefix(newest->commitment());
  if (newest->epoch() == told_ && commitment == told_commitment_) return;
  const bool first = told_ == Epoch{};
  told_ = newest->epoch();
  told_commitment_ = commitment;
  if (first) return;  // what a node joins with is not news
  const Member* signer = s_.table.find(newest->announcement.announcement.signer);
  s_.event(Event::Kind::epoch_began, signer != nullptr ? *signer : *s_.self, "epoch " + std::to_string(told_.value));
}

// Once an epoch: whoever reads the log learns that a clock is wrong, and what follows from it.
void Epochs::warn_of_future() {
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  if (newest == nullptr) return;
  const Announcement& a = newest->announcement.announcement;
  if (a.signed_at <= s_.wall_now() + kSignedAheadMost || warned_of_ == a.commitment) return;
  warned_of_ = a.commitment;
  const Member* signer = s_.table.find(a.signer);
  s_.event(Event::Kind::clock_warning, signer != nullptr ? *signer : *s_.self,
           "epoch " + std::to_string(a.epoch.value) + " is signed at " + to_text(a.signed_at) +
               ", and this machine's clock says " + to_text(s_.wall_now()) +
               ": somebody's clock is or was wrong; the next rotation waits for one interval by this machine's time");
}

void Epochs::withdraw_own(Epoch from) {
  told_restored_ = std::max(told_restored_, s_.ring.newest()->epoch());  // it begins these numbers again, and rightly
  s_.ring.withdraw(s_.id(), from);
  s_.event(
      Event::Kind::clock_warning, *s_.self,
      "this node began epoch " + std::to_string(from.value) +
          " while its clock was behind, so no other member takes it: it is withdrawn, and the next rotation follows "
          "the epoch before it");
}

void Epochs::judge_signers() {
  s_.ring.judge_signers([this](const NodeId& signer, Serial serial) { return s_.verdicts.is_evicted(signer, serial); });
}

void Epochs::on_revocation() {
  judge_signers();
  retry([](const Held& h) { return h.awaits_revocations; });
}

void Epochs::begin() {
  judge_signers();
  find_contradictions();
  for (const Keyring::Entry& entry : s_.ring.entries()) s_.pace.note_taken(entry.announcement.digest(), s_.now);
  if (const Keyring::Entry* newest = s_.ring.newest_with_key()) {
    told_ = newest->epoch();
    told_commitment_ = commitment_prefix(newest->commitment());
    if (newest->epoch() != Epoch{1}) announce_again(s_, newest->announcement);
  }
  if (const auto& held = s_.ring.retirement()) announce_again(s_, held->announcement);
  plan_wipes();
}

void Epochs::on_term() {
  held_.clear();
  told_restored_ = Epoch{};
  for (const Member* const member : s_.table.all()) on_restart(*member);
}

void Epochs::on_ring() {
  retry([](const Held&) { return true; });
  judge_signers();
  find_contradictions();
  for (const Keyring::Entry& entry : s_.ring.entries()) s_.pace.note_taken(entry.announcement.digest(), s_.now);
  plan_wipes();
  tell_of_newest();
}

void Epochs::on_timer() {
  retry([this](const Held& h) { return h.retry_at <= s_.now; });
  warn_of_future();
  if (s_.joined && s_.now >= judge_at_) step_retirement();
  for (std::size_t i = 0; i < wipes_.size();) {
    if (s_.now < wipes_[i].at) {
      ++i;
      continue;
    }
    s_.ring.wipe_retired(wipes_[i].commitment);
    ++s_.counters.epochs_wiped;
    wipes_.erase(wipes_.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

std::optional<Instant> Epochs::next_deadline() const {
  std::optional<Instant> next;
  const auto consider = [&](Instant at) {
    if (!next || at < *next) next = at;
  };
  for (const Held& h : held_) consider(std::min(h.retry_at, h.until));
  for (const Wipe& w : wipes_) consider(w.at);
  const auto& held = s_.ring.retirement();
  if (s_.joined && held && s_.ring.retired_floor() < held->through()) consider(judge_at_);
  return next;
}

}  // namespace quorumor
