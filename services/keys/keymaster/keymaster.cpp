#include "services/keys/keymaster/keymaster.h"

#include "services/keys/epoch_pace.h"
#include "services/keys/keymaster/isolation.h"
#include "services/keys/protection/protection_watch.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kRingUnwritable = "this node cannot write a new key to its disk; see `quorumor status`";
constexpr std::string_view kKeyNotShared =
    "most members do not hold that key; `quorumor keys status` names them, so check their credentials and clocks";
constexpr std::string_view kTooFarAhead =
    "this node is alone, and absent members could not follow more rotations; bring them back, or evict them";

// A member from the stored list is `unknown` until this process hears of it.
bool may_return(const Member* member) noexcept {
  if (member->state == MemberState::unknown) return member->core && !is_revoked(*member);
  return member->is_failed() && member->state != MemberState::left && member->state != MemberState::evicted;
}

// If this keymaster is alone: records that, and returns how many epochs it is ahead of absent members. Otherwise 0.
std::uint64_t note_isolation(const Keymaster::Needs& node) {
  if (alive_members(node.table) > 1 || std::ranges::none_of(node.table.all(), may_return)) return 0;
  const Epoch newest = node.ring.newest_with_key()->epoch();
  Epoch shared = newest;
  for (const Member* const member : node.table.all()) {
    const Epoch stated = node.contacts[*member].stated.epoch;  // 0 if this process has not heard the member
    if (may_return(member) && stated != Epoch{}) shared = std::min(shared, stated);
  }
  return newest.value - node.services.get<Isolation>().begin_or_continue(shared).value;
}

}  // namespace

const char* to_string(KeysError error) noexcept {
  switch (error) {
    case KeysError::no_ring: return "this node has no cluster key yet: it has not joined";
    case KeysError::not_joined: return "this node has not joined the cluster yet";
    case KeysError::not_keymaster: return "this node's credential does not have the role keymaster";
    case KeysError::no_link:
      return "this node's credential lets it draw no observers at this hour: check the clock; if that is right, "
             "have the authority admit this node again with the request that `quorumor node show --json` prints "
             "(`admit` says if the node needs a new identity)";
    case KeysError::ending: return "this node is leaving";
    case KeysError::bad_parameters:
      return "a parameter of the next epoch is out of range (the minimum interval may double or halve at most, between "
             "the cluster's floor and 24 h; path_attacker needs the defense, and a beta of at most 0.2)";
    case KeysError::too_soon: return "the newest epoch is younger than the cluster's minimum interval";
    case KeysError::last_epoch: return "epochs have come to the end of their numbers";
    case KeysError::unknown_epoch: return "this node holds no epoch of that number";
    case KeysError::newest_epoch: return "that is the newest epoch whose key this node holds: rotate first";
    case KeysError::unknown_chain: return "no member has shown a chain of that name; `quorumor keys list` names those";
    case KeysError::own_chain: return "this node is on that chain already";
    case KeysError::is_retired: return "that epoch's retirement has been announced already";
    case KeysError::refused: return "this node's own ring does not take it: see `quorumor keys status`, and try again";
    case KeysError::being_written:
      return "this node is writing to its disk what must be there before it announces anything: try again in a moment";
    case KeysError::below_minimum:
      return "that is below this keymaster's minimum protection, which `quorumor status` shows; to lower the "
             "protection, first change [minimum] on every node and restart it";
  }
  return "?";
}

bool Keymaster::is_keymaster() const { return s_.self->credential->credential.is_keymaster; }

std::optional<KeysError> Keymaster::check() const {
  if (s_.leaving || s_.silent) return KeysError::ending;
  if (s_.ring.newest_with_key() == nullptr) return KeysError::no_ring;
  if (!s_.joined) return KeysError::not_joined;
  if (!is_keymaster()) return KeysError::not_keymaster;
  if (own_.is_pending() || own_.could_repeat() || self_.awaits_generation()) return KeysError::being_written;
  return std::nullopt;
}

Duration Keymaster::forbidden_for() const {
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  if (newest == nullptr) return {};
  const Announcement& before = newest->announcement.announcement;
  if (is_signer_revoked(s_.verdicts, before)) return {};  // the next one names that revocation, which excuses it
  const Digest digest = newest->announcement.digest();
  // An epoch may be signed too little ahead to count as from the future. `signing_time` makes up for that difference.
  const Duration held_for = s_.now - s_.pace.taken_at(digest).value_or(s_.now);
  const Duration by_own_clock = std::chrono::seconds{before.parameters.min_interval_s} - held_for;
  return std::clamp(by_own_clock, Duration::zero(), interval_left(s_, before, digest));
}

// Signed times rise along a chain wherever that is possible: who was away can then follow it by them alone. So what
// follows an epoch that is signed a little ahead of this clock is signed ahead as well, within what others take.
WallTime Keymaster::signing_time(const Announcement& before) const {
  const WallTime now = s_.wall_now();
  const WallTime earliest = before.signed_at + std::chrono::seconds{before.parameters.min_interval_s};
  return earliest <= now + kSignedAheadMost / 2 ? std::max(now, earliest) : now;
}

// The first own epoch that was signed too soon after its predecessor, if no majority holds it. That happens where only
// this node's clock was behind: the predecessor looked as if it came from the future. No member that holds the
// predecessor ever takes such an epoch, nor any that follows it, so this node would go on without them for ever.
std::optional<Epoch> Keymaster::stranded() const {
  bool has_older_key = false;
  for (const Keyring::Entry& entry : s_.ring.entries()) {
    const Announcement& a = entry.announcement.announcement;
    const Announcement* const before = s_.ring.predecessor_of(a);
    const auto taken = s_.pace.taken_at(entry.announcement.digest());
    if (has_older_key && a.signer == s_.id() && before != nullptr && taken && s_.now - *taken >= kStrandedAfter) {
      const WallTime earliest = before->signed_at + std::chrono::seconds{before->parameters.min_interval_s};
      if (a.signed_at < earliest && earliest <= s_.wall_now() && !is_shared(entry)) return a.epoch;
    }
    has_older_key = has_older_key || entry.has_key();
  }
  return std::nullopt;
}

// One member that lies about what it holds changes little.
bool Keymaster::is_shared(const Keyring::Entry& entry) const {
  const std::size_t alive = alive_members(s_.table);
  return alive == 1 || 2 * holders_of(s_, entry) > alive;
}

// On top of the newest key: of a fork all pick the same, once they hold the same.
std::optional<KeysError> Keymaster::rotate(const RotateOptions& options) {
  if (const auto error = check()) return error;
  const Keyring::Entry& predecessor = *s_.ring.newest_with_key();
  const Announcement& before = predecessor.announcement.announcement;
  const auto epoch = before.epoch.next();
  if (!epoch) return KeysError::last_epoch;
  if (forbidden_for() > Duration::zero()) return KeysError::too_soon;

  EpochKey key = EpochKey::generate(s_.secret_rng);
  Announcement a;
  a.signer = s_.id();
  a.signer_serial = s_.self->credential->credential.serial;
  a.generation = s_.generation;
  a.epoch = *epoch;
  a.predecessor = predecessor.announcement.digest();
  a.commitment = key.commitment(s_.ring.cluster());
  ProtectionWatch& protection = s_.services.get<ProtectionWatch>();
  const ProtectionWatch::NextEpoch next = protection.next_epoch(before.parameters);
  a.parameters = next.parameters;
  if (has_all(s_.verdicts.features(), kPostQuantum)) a.parameters.features |= kPostQuantumEpoch;
  if (options.suite) a.parameters.suite = *options.suite;
  if (options.defense) a.parameters.defense = *options.defense;
  if (options.path_attacker) a.parameters.path_attacker = *options.path_attacker;
  if (options.beta_ppm) a.parameters.beta_ppm = *options.beta_ppm;
  if (options.epsilon_exponent) a.parameters.epsilon_exponent = *options.epsilon_exponent;
  if (options.min_interval_s) a.parameters.min_interval_s = *options.min_interval_s;
  a.revocations = revocations_to_announce(s_.ring, s_.verdicts);
  a.signed_at = signing_time(before);
  const bool recounts = next.needs_new_census || is_signer_out(s_.verdicts, before);
  a.census = recounts ? static_cast<std::uint32_t>(known_members()) : census();
  if (is_below(protection_of(a.parameters), protection.minimum())) {
    return KeysError::below_minimum;
  }
  if (!is_valid(a) || !may_follow(before.parameters, a.parameters)) return KeysError::bad_parameters;
  const auto link = s_.draws.link(s_.self->credential->whole().draws, a.signed_at);
  if (!link) return KeysError::no_link;
  a.link = *link;
  note_isolation(s_);
  return own_.prepare(sign_announcement(s_.identity, s_.ring.cluster(), std::move(a)), std::move(key));
}

// The last hour's peak: one that is restarting the cluster member by member must not state a part of it.
std::size_t Keymaster::known_members() const noexcept {
  return std::min<std::size_t>(std::max(s_.live, s_.policy->basis()), kLinksMax);
}

std::size_t Keymaster::census_after_leaves() const noexcept {
  const std::size_t stated = s_.census.stated();
  return std::max(known_members(), stated - std::min(stated, absences_.released()));
}

std::uint32_t Keymaster::census() const noexcept {
  const auto after_leaves = static_cast<std::uint32_t>(census_after_leaves());
  const bool may_lower = keyed_at_ && s_.now - *keyed_at_ >= kShrunkAfter;
  if (!may_lower) return after_leaves;
  return std::min(after_leaves, census_to_state(static_cast<std::uint32_t>(known_members()), s_.census.stated()));
}

void Keymaster::on_written(bool on_disk) {
  if (!on_disk && own_.is_pending()) obstacle_ = kRingUnwritable;
  if (own_.on_written(on_disk) == OwnAnnouncements::Outcome::began) poll_.start();
  outlive_signed();
}

void Keymaster::outlive_signed() {
  if (own_.could_repeat() && !self_.awaits_generation()) self_.outlive(s_.generation);
}

std::optional<KeysError> Keymaster::retire(Epoch through) {
  if (const auto error = check()) return error;
  const Epoch newest = s_.ring.newest_with_key()->epoch();
  if (newest < through && s_.ring.find(through) == nullptr) return KeysError::unknown_epoch;
  if (newest <= through) return KeysError::newest_epoch;
  const auto& held = s_.ring.retirement();
  if (through <= s_.ring.retired_floor() || (held && through <= held->through())) return KeysError::is_retired;
  const Keyring::Entry* entry = s_.ring.find(through);
  if (entry == nullptr) return KeysError::unknown_epoch;
  Announcement a = entry->announcement.announcement;
  a.kind = AnnouncementKind::retire;
  a.signer = s_.id();
  a.signer_serial = s_.self->credential->credential.serial;
  a.generation = s_.generation;
  a.predecessor = entry->announcement.digest();
  a.revocations.clear();
  a.signed_at = std::clamp(s_.wall_now(), WallTime{}, wall_from_millis(kSignedTimeMax));
  return own_.prepare_retirement(sign_announcement(s_.identity, s_.ring.cluster(), std::move(a)));
}

// --- by itself -----------------------------------------------------------------------------------------------------

Duration Keymaster::step() const noexcept {
  return std::clamp(s_.config.rotate_interval / kSteps, kStepLeast, kStepMost);
}

// Under the newest seed and number, so that it is another one's turn each time.
unsigned Keymaster::rank() const {
  const Keyring::Entry& newest = *s_.ring.newest_with_key();
  ByteArray<8> number;
  store_le<std::uint64_t>(number.data(), newest.epoch().value);
  const auto draw = [&](const Member& m) { return hash("quorumor keymaster", {newest.seed, number, m.id()}); };
  const Digest own = draw(*s_.self);
  unsigned out = 0;
  for (const auto& m : s_.table.all()) {
    if (m == s_.self || m->state != MemberState::alive || m->lapsed) continue;
    if (m->credential->credential.is_keymaster && draw(*m) < own) ++out;
  }
  return out;
}

bool Keymaster::rotates_by_itself() const {
  return s_.config.rotate_interval != Duration::zero() && is_keymaster() && s_.ring.newest_with_key() != nullptr;
}

Duration Keymaster::key_age() const noexcept {
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr) return {};
  constexpr std::chrono::milliseconds kAgeMax = std::chrono::years{100};  // a Duration ends at 292 years
  const auto signed_ago = std::clamp(s_.wall_now() - newest->announcement.announcement.signed_at, 0ms, kAgeMax);
  return std::max<Duration>(signed_ago, s_.now - taken_at_);
}

bool Keymaster::is_overdue() const { return rotates_by_itself() && key_age() > 2 * s_.config.rotate_interval; }

// The newest key's age is known by its signed time alone after a restart; a clock that is wrong delays or hurries one
// rotation, by an interval at most.
void Keymaster::plan() {
  rotate_at_.reset();
  look_at_.reset();
  if (!rotates_by_itself()) return;
  const Duration interval = s_.config.rotate_interval;
  const Duration age = std::min(key_age(), interval);
  const auto jitter = static_cast<std::uint64_t>((step() / 2).count());
  newest_since_ = s_.now - age;
  rotate_at_ = newest_since_ + interval + Duration{static_cast<std::int64_t>(s_.secret_rng.below(jitter))};
  look_at_ = s_.now + std::min(step() / 4, interval / 20);
}

void Keymaster::on_ring() {
  outlive_signed();
  const Keyring::Entry* newest = s_.ring.newest_with_key();
  const std::uint64_t commitment = newest != nullptr ? commitment_prefix(newest->commitment()) : 0;
  if (commitment != newest_) {
    is_key_exposed_ = keyed_at_ && newest != nullptr && is_signer_out(s_.verdicts, newest->announcement.announcement);
  }
  // The losing branch of a fork may arrive after the winning one.
  is_key_exposed_ = is_key_exposed_ || has_missed_revocation(s_.ring, s_.verdicts);
  if (commitment == newest_) return;
  if (!keyed_at_) keyed_at_ = s_.now;
  newest_ = commitment;
  taken_at_ = s_.now;
  obstacle_ = {};
  plan();
}

std::optional<Instant> Keymaster::rotates_at() const {
  if (!rotate_at_) return std::nullopt;
  // The epoch's own census: other nodes lack what the authority may have told this node.
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  const Announcement* const a = newest != nullptr ? &newest->announcement.announcement : nullptr;
  const bool has_outgrown = a != nullptr && Census::is_outgrown(a->census, s_.live, a->parameters.beta_ppm);
  const Instant at = has_outgrown ? std::min(*rotate_at_, taken_at_ + kOutgrownAfter) : *rotate_at_;
  return at + step() * rank();
}

void Keymaster::on_timer() {
  if (s_.now >= strands_at_ && !check()) {
    strands_at_ = s_.now + kStrandedAfter / 3;
    if (const auto from = stranded()) own_.withdraw(*from);
  }
  if (rotates_by_itself() != look_at_.has_value()) plan();  // a renewal has given or taken the role
  // The plan was made while the clock was behind, as it is after each boot of a machine without a hardware clock.
  if (look_at_ && std::min(key_age(), s_.config.rotate_interval) > s_.now - newest_since_ + step()) plan();
  if (look_at_) rotate_early();
  if (!look_at_ || s_.now < *look_at_) return;
  look_at_ = s_.now + std::min(step() / 4, s_.config.rotate_interval / 20);
  if (s_.joined && is_shared(*s_.ring.newest_with_key())) {
    if (holders_of(s_, *s_.ring.newest_with_key()) > 1) s_.services.get<Isolation>().end();
    if (s_.now >= own_.retry_at()) retire_if_due();
  }
  if (s_.now >= rotates_at()) try_rotation();
}

// The detector's timer calls this at least once a period.
void Keymaster::rotate_early() {
  const std::size_t stated = s_.census.stated();
  const bool have_many_left = stated >= Census::kLeast && 4 * census_after_leaves() <= 3 * stated;
  const bool is_key_classical =
      has_all(s_.verdicts.features(), kPostQuantum) && !s_.ring.newest_with_key()->is_post_quantum();
  if (!have_many_left && !is_key_classical && !is_key_exposed_ && !is_overdue()) return early_at_.reset();
  if (!early_at_) early_at_ = s_.now + kLeftStep * (1 + rank());
  if (s_.now < *early_at_) return;
  early_at_.reset();
  try_rotation();
}

// A failed attempt is repeated at the next look.
void Keymaster::try_rotation() {
  if (own_.is_pending()) return;
  if (const auto error = check(); error || s_.now < own_.retry_at()) {
    obstacle_ = !error || error == KeysError::being_written ? kRingUnwritable : to_string(*error);
  } else if (!is_shared(*s_.ring.newest_with_key())) {
    // If most others do not hold the last key, they lack more than a new one: their credentials have expired, most
    // likely. Each further epoch would push one that all share out of the ring.
    obstacle_ = kKeyNotShared;
  } else if (note_isolation(s_) >= kRememberedLinksMax / 2) {
    // A keymaster that is cut off stays within the part of the chain that it can prove to the others when it returns.
    obstacle_ = kTooFarAhead;
  } else if (const auto refusal = rotate({})) {
    obstacle_ = to_string(*refusal);
  }
}

void Keymaster::retire_if_due() {
  const Keyring::Entry& newest = *s_.ring.newest_with_key();
  const auto& entries = s_.ring.entries();
  const Keyring::Entry* older = nullptr;
  for (const Keyring::Entry& entry : entries) {
    if (entry.epoch() < newest.epoch()) older = &entry;  // the newest of the older ones
  }
  if (older == nullptr) return;
  Duration patience = std::min<Duration>(s_.config.rotate_interval / 2, kRetireAfterMost);
  const bool own = newest.announcement.announcement.signer == s_.id();
  if (!own) patience += step() * (1 + rank());
  const bool all_hold = own && holders_of(s_, newest) == alive_members(s_.table);
  if (all_hold || s_.now >= newest_since_ + patience) static_cast<void>(retire(older->epoch()));
}

std::optional<Instant> Keymaster::next_deadline() const { return look_at_; }

}  // namespace quorumor
