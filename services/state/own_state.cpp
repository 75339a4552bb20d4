#include "services/state/own_state.h"

#include "membership/state/self_claim.h"

namespace quorumor {

OwnState::OwnState(const ServiceHost& host, StateStore& store)
    : s_(host), file_slot_(host.own_slot), counters_(host.own_counters), claim_(host.self_claim), store_(store) {
  if (host.own_file.empty()) return;
  image_ = decode_state_file(s_.cluster, host.own_file).value_or(StateImage{});
  has_state_ = true;
}

Fallible<StateImage> OwnState::plan(std::span<const StateChange> changes) const {
  static_assert(kStateKeyMax == 255 && kStateKeysMax == 1024, "the messages below say so");
  const StateImage& before = accepted();
  // A state that was stored under a higher setting may shrink in steps.
  const std::size_t allowed = std::max(state_max(s_.config), before.size());
  const auto too_large = [this](std::size_t size) {
    return misuse("the state would have at least " + std::to_string(size) +
                  " bytes of keys and values, and state_max is " + std::to_string(state_max(s_.config)) +
                  "; delete keys, or raise that setting on all nodes");
  };
  // The limit lets one call delete all keys and set as many new ones.
  if (changes.size() > 2 * kStateKeysMax) return misuse("one call changes at most 2048 keys of the state");
  std::size_t added = 0;
  for (const StateChange& change : changes) {
    if (!is_state_key(change.key)) {
      return misuse("a key of the state is 1 to 255 bytes of UTF-8 without spaces and control characters");
    }
    if (change.value) added += change.key.size() + change.value->size();
  }
  if (added > allowed) return too_large(added);
  StateImage next = before.changed(changes, std::max(before.last(), version()));
  if (next.size() > allowed) return too_large(next.size());
  if (next.keys() > kStateKeysMax) return misuse("a member's state has at most 1024 keys; delete some first");
  if (s_.leaving || s_.silent) return fail(ErrorCode::closed, "this node is about to end");
  return next;
}

Fallible<void> OwnState::change(std::span<const StateChange> changes) {
  BOOST_OUTCOME_TRY(StateImage next, plan(changes));
  if (next.last() == accepted().last()) return success();  // no value differs
  if (writing_) {
    waiting_ = std::move(next);
  } else {
    write(std::move(next));
  }
  return success();
}

void OwnState::write(StateImage image) {
  s_.out.push(Persist{file_slot_, /*before_sending=*/false, encode_state_file(s_.cluster, image)});
  writing_ = std::move(image);
}

void OwnState::on_written(bool on_disk) {
  std::optional<StateImage> written = std::exchange(writing_, std::nullopt);
  std::optional<StateImage> next = std::exchange(waiting_, std::nullopt);
  // The versions are equal if this write only restored the old image after a failure.
  if (written && written->last() != image_.last()) {
    // A failed write may have replaced the file all the same, so the old image is written again. If that fails too, the
    // driver repeats it until the disk works.
    if (!on_disk) return write(image_);
    store_.report(*s_.self, written->last(), image_.changes_to(*written));
    image_ = std::move(*written);
    has_state_ = true;
    next_head_cost_ = budgets::state_head_cost(image_.delta_size(store_.holding(s_.id()).after));
  }
  if (next) write(std::move(*next));
}

// Members show the checks of a departed member as failing, so a leaving node has nothing to add.
void OwnState::set_checks(const CheckResults& results) {
  if (!s_.leaving) checks_ = encode_check_results(results);
}

OwnState::Due OwnState::due() const noexcept {
  // While this process writes a higher generation to disk, it must sign no further head under the present one.
  if ((!has_state_ && !checks_) || !s_.joined || s_.silent || claim_.awaits_generation()) return Due::nothing;
  const StateStore::Held* const held = store_.find(s_.id());
  const bool is_current = held != nullptr && held->image.last() == image_.last() &&
                          held->head.generation == s_.generation &&
                          held->head.serial == s_.self->credential->credential.serial;
  if (!is_current) return Due::state;
  return equal(bytes_of(held->image.checks()), bytes_of(checks_)) ? Due::nothing : Due::checks;
}

std::optional<Instant> OwnState::next_deadline() const {
  const Due what = due();
  if (what == Due::nothing) return std::nullopt;
  if (s_.leaving) return s_.now;
  const Instant ready = heads_.ready_at(rate(), next_head_cost_);
  return what == Due::checks ? std::max(ready, check_heads_.ready_at(check_rate())) : ready;
}

bool OwnState::sign_if_due() {
  const Due what = due();
  if (what == Due::nothing) return false;
  const bool is_held_back = what == Due::checks && !check_heads_.allows(s_.now, check_rate());
  if ((is_held_back || !heads_.take(s_.now, rate(), next_head_cost_)) && !s_.leaving) return false;
  if (what == Due::checks) check_heads_.take(s_.now, check_rate());
  sign_head();
  return true;
}

void OwnState::sign_head() {
  has_state_ = true;
  StateImage image = image_.with_checks(checks_);
  const StateStore::Held* const held = store_.find(s_.id());
  StateHead head;
  head.owner = s_.id();
  head.serial = s_.self->credential->credential.serial;
  head.generation = s_.generation;
  head.version = std::max(image_.last(), held != nullptr ? held->head.version + 1 : 0);
  head.at = std::clamp(s_.wall_now(), WallTime{}, kRecordTimeMax);
  head.size = static_cast<std::uint32_t>(image_.size());
  head.root = image.root();
  // The first head of a process carries the whole state if that fits a datagram. Otherwise its delta is empty, because
  // members may hold the state from before the restart.
  const std::uint64_t first_start = image.delta_size(/*after=*/0) <= kStateInlineMax ? 0 : image_.last();
  store_.put_own({head, rank_of(head), sign_state_head(s_.identity, s_.cluster, head), s_.identity.public_key()},
                 std::move(image), held != nullptr ? held->image.last() : first_start);
  next_head_cost_ = 1;
  ++counters_["state_heads_signed"];
}

}  // namespace quorumor
