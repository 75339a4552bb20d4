#include "services/keys/epoch_rules.h"

#include "membership/spread/rumor_queue.h"
#include "services/keys/epoch_pace.h"

#include <algorithm>
#include <limits>
#include <set>

namespace quorumor {
namespace {

constexpr std::chrono::minutes kToldAgain{1};
constexpr std::chrono::milliseconds kClockGrain{10};  // wall clocks and signed times are rounded

std::chrono::seconds interval_of(const Announcement& a) noexcept {
  return std::chrono::seconds{a.parameters.min_interval_s};
}

Digest digest_of(const Rumor& revocation) noexcept { return revocation_digest(revocation.content()); }

// Does one of these revocations throw out whoever signed `before`?
bool evicts_signer(const Verdicts& verdicts, const Announcement& before, const std::vector<Digest>& revocations) {
  return std::any_of(revocations.begin(), revocations.end(), [&](const Digest& digest) {
    if (!verdicts.knows(digest)) return false;
    NodeId half{};
    std::copy_n(digest.begin(), half.size(), half.begin());
    const auto revocation = decode_revocation(verdicts.revocation_by_digest(half).content());
    return revocation && revocation.value().id == before.signer && before.signer_serial <= revocation.value().serial;
  });
}

// When this node took it, if it was signed ahead of this node's wall clock then. That clock may have passed its time by
// now: the interval does not begin anew for that.
std::optional<Instant> taken_from_the_future(const Needs<ReadsClock, ReadsPace>& state, const Announcement& before,
                                             const Digest& digest) {
  const auto taken = state.pace.taken_at(digest);
  const bool was_ahead = taken && state.wall_now() - (state.now - *taken) + kClockGrain < before.signed_at;
  return was_ahead ? taken : std::nullopt;
}

// A remembered link that is older than the traceable chain may be part of that chain, so it does not count. A held
// epoch beyond such a gap counts, because a long partition leaves the same gap.
std::vector<Digest> named_off_chain(const Keyring& ring, const Verdicts& verdicts, Epoch through) {
  const Keyring::Entry* const newest = ring.newest_with_key();
  if (newest == nullptr || verdicts.revocations() == 0) return {};
  std::set<Digest> seen;
  Epoch oldest_traced;
  for (const Announcement* a = &newest->announcement.announcement; a != nullptr; a = ring.predecessor_of(*a)) {
    seen.insert(a->revocations.begin(), a->revocations.end());
    oldest_traced = a->epoch;
  }
  std::vector<Digest> out;
  const auto collect = [&](const Announcement& a) {
    for (const Digest& revocation : a.revocations) {
      if (a.epoch <= through && verdicts.knows(revocation) && seen.insert(revocation).second) out.push_back(revocation);
    }
  };
  for (const Keyring::Entry& entry : ring.entries()) collect(entry.announcement.announcement);
  for (const Keyring::Entry& entry : ring.retired()) collect(entry.announcement.announcement);
  for (const Bytes content : ring.remembered()) {
    const auto link = decode_announcement(content);
    if (link && oldest_traced <= link.value().epoch) collect(link.value());
  }
  return out;
}

}  // namespace

bool holds_revocations(const Verdicts& verdicts, const Announcement& announcement) noexcept {
  if (announcement.is_post_quantum() && !has_all(verdicts.features(), kPostQuantum)) return false;
  return std::all_of(announcement.revocations.begin(), announcement.revocations.end(),
                     [&](const Digest& revocation) { return verdicts.knows(revocation); });
}

bool is_signer_out(const Verdicts& verdicts, const Announcement& announcement) noexcept {
  return verdicts.is_evicted(announcement.signer, announcement.signer_serial);
}

bool is_signer_revoked(const Verdicts& verdicts, const Announcement& announcement) noexcept {
  const Serial through = verdicts.revoked_through(announcement.signer);
  return through != Serial{} && announcement.signer_serial <= through;
}

bool is_signed_when_out(const Verdicts& verdicts, const Announcement& announcement) {
  if (!is_signer_revoked(verdicts, announcement)) return false;
  const auto revocation = decode_revocation(verdicts.revocation_of(announcement.signer).content());
  return revocation && revocation.value().at + kSignedAheadMost < announcement.signed_at;
}

bool is_signer_heeded(const Needs<ReadsTable, ReadsVerdicts>& state, const Announcement& announcement,
                      const PublicKey& identity) noexcept {
  if (is_signer_out(state.verdicts, announcement)) return false;
  const Member* const signer = state.table.find(announcement.signer);
  if (signer == nullptr) return true;
  if (signer->state == MemberState::evicted) return false;
  if (signer->newest_serial() < announcement.signer_serial) return true;  // it has a newer one than is held here
  const auto& held = signer->credential_of(announcement.signer_serial).credential;
  return held.is_keymaster && held.identity == identity;
}

Duration interval_left(const Needs<ReadsClock, ReadsPace>& state, const Announcement& before, const Digest& digest) {
  const Duration by_signed_times = before.signed_at + interval_of(before) - state.wall_now();
  if (by_signed_times <= Duration::zero()) return Duration::zero();
  const auto taken = taken_from_the_future(state, before, digest);
  const Duration by_own_clock = taken ? *taken + interval_of(before) - state.now : by_signed_times;
  return std::max(std::min(by_signed_times, by_own_clock), Duration::zero());
}

Keyring::Excuse excuse_of(const Needs<ReadsClock, ReadsPace, ReadsVerdicts>& state) {
  return [state](const Announcement& before, const Announcement& next) {
    if (evicts_signer(state.verdicts, before, next.revocations)) return true;
    const auto taken = taken_from_the_future(state, before, next.predecessor);
    return taken && *taken + interval_of(before) <= state.now;
  };
}

Duration strictest_interval(const Keyring& ring) noexcept {
  std::chrono::seconds out{kIntervalFloorLeast};
  for (const Keyring::Entry& entry : ring.entries()) {
    if (entry.has_key()) out = std::max(out, interval_of(entry.announcement.announcement));
  }
  return out;
}

Duration ahead_of_clock(const Needs<ReadsClock>& state, const Announcement& announcement) noexcept {
  return std::max<Duration>(announcement.signed_at - state.wall_now() - kSignedAheadMost, Duration::zero());
}

Duration pace_left(const Needs<ReadsClock, ReadsRing, ReadsPace>& state, const Announcement& announcement,
                   const Digest& digest, bool is_newest) {
  using enum EpochPace::Place;
  if (state.pace.taken_at(digest)) return Duration::zero();
  const EpochPace::Place place = state.ring.knows(digest) ? skipped : is_newest ? newest : earlier;
  return state.pace.wait(announcement.signer, place, state.now, strictest_interval(state.ring));
}

void note_taken(const Needs<ReadsClock, ReadsRing, UsesQueue, UsesCounters, UsesPace>& state,
                const SignedAnnouncement& taken) {
  const Announcement& a = taken.announcement;
  const Digest digest = taken.digest();
  const auto taken_before = state.pace.taken_at(digest);
  if (a.kind == AnnouncementKind::begin && !taken_before) {
    state.pace.charge(a.signer, state.now, strictest_interval(state.ring));
    state.pace.note_taken(digest, state.now);
  }
  ++state.counters.announcements_accepted;
  if (a.kind == AnnouncementKind::begin && taken_before && state.now - *taken_before >= kToldAgain) return;
  const ByteVector record = join_record(taken.content, taken.signature);
  state.queue.push(announcement_key(digest), {RumorKind::announcement, record, {}});
}

std::vector<Digest> revocations_off_chain(const Keyring& ring, const Verdicts& verdicts) {
  return named_off_chain(ring, verdicts, Epoch{std::numeric_limits<std::uint64_t>::max()});
}

bool has_missed_revocation(const Keyring& ring, const Verdicts& verdicts) {
  const Keyring::Entry* const newest = ring.newest_with_key();
  return newest != nullptr && !named_off_chain(ring, verdicts, newest->epoch()).empty();
}

// Each kind gets at least half of the places, so that neither can crowd the other out.
std::vector<Digest> revocations_to_announce(const Keyring& ring, const Verdicts& verdicts) {
  const Announcement& before = ring.newest_with_key()->announcement.announcement;
  const std::vector<Digest> off_chain = revocations_off_chain(ring, verdicts);
  const std::size_t reserved = std::min(off_chain.size(), kAnnouncedRevocationsMax / 2);
  std::vector<Digest> out = verdicts.unannounced(kAnnouncedRevocationsMax - reserved);
  for (const Digest& revocation : off_chain) {
    if (out.size() < kAnnouncedRevocationsMax && std::ranges::count(out, revocation) == 0) out.push_back(revocation);
  }
  if (!is_signer_revoked(verdicts, before)) return out;
  const Digest of_signer = digest_of(verdicts.revocation_of(before.signer));
  if (std::find(out.begin(), out.end(), of_signer) != out.end()) return out;
  if (out.size() == kAnnouncedRevocationsMax) out.pop_back();
  out.push_back(of_signer);
  return out;
}

}  // namespace quorumor
