#include "services/joining/anchors.h"

#include "membership/parts/peers/sampler.h"

#include <algorithm>

namespace quorumor {
namespace {

// `unknown`: the member is remembered, and nobody has confirmed it since this node's start.
bool has_failed(const Member& m) noexcept {
  return m.lapsed || m.state == MemberState::unknown || m.state == MemberState::left || m.state == MemberState::evicted;
}

}  // namespace

bool Anchors::has(const Member& member) const noexcept {
  return std::find(ids_.begin(), ids_.end(), member.id()) != ids_.end();
}

void Anchors::restore(const AnchorIds& ids) {
  for (const NodeId& id : ids) {
    const Member* const member = s_.table.find(id);
    if (member != nullptr && member != s_.self && !has(*member)) ids_.push_back(id);
  }
}

void Anchors::on_erase(const Member& member) {
  ids_.erase(std::remove(ids_.begin(), ids_.end(), member.id()), ids_.end());
}

std::optional<Instant> Anchors::next_deadline() const {
  return s_.joined && s_.policy->probes_itself() ? std::optional(review_at_) : std::nullopt;
}

void Anchors::on_timer() {
  if (!next_deadline() || s_.now < review_at_) return;
  review_at_ = s_.now + s_.config.rejoin_interval;
  if (!knows_enough(s_) || !may_judge(s_)) return;
  const AnchorIds before = ids_;
  drop_failed();
  if (ids_.size() < kAnchorsMax) fill_one();
  if (ids_ != before) s_.snapshot_dirty = true;
}

// One at a time: a node that has just restarted among liars keeps the others, while its roll call goes on.
void Anchors::drop_failed() {
  const auto failed =
      std::find_if(ids_.begin(), ids_.end(), [this](const NodeId& id) { return has_failed(*s_.table.find(id)); });
  if (failed != ids_.end()) ids_.erase(failed);
}

void Anchors::fill_one() {
  boost::container::static_vector<const Member*, kAnchorsMax> held;
  for (const NodeId& id : ids_) held.push_back(s_.table.find(id));
  const Member* const drawn =
      s_.sampler.draw_elsewhere(s_.table.all(), {held.data(), held.size()}, [this](const Member& m) {
        return m.heard && m.state == MemberState::alive && is_peer(s_, m);
      });
  if (drawn != nullptr) ids_.push_back(drawn->id());
}

}  // namespace quorumor
