#include "services/joining/second_look.h"

#include "membership/parts/peers/sampler.h"
#include "membership/table/suspicion.h"

namespace quorumor {

// By then gossip has settled what was under way, as before a sync because of digests.
void SecondLook::on_synced(const NodeId& peer) {
  if (left_ > 0 || !s_.policy->probes_itself()) return;
  taught_by_ = peer;
  left_ = kLooks;
  wait_ = s_.config.sync_patience * sync_scale(s_.live);
  at_ = s_.now + wait_;
}

void SecondLook::on_timer() {
  if (left_ == 0 || s_.now < at_) return;
  --left_;
  wait_ *= 2;
  at_ = s_.now + wait_;
  if (!s_.silent && !s_.leaving) look();
}

std::optional<Instant> SecondLook::next_deadline() const { return left_ > 0 ? std::optional(at_) : std::nullopt; }

void SecondLook::look() {
  const Member* teacher = s_.table.find(taught_by_);
  if (teacher == nullptr) teacher = s_.self;
  Member* const any =
      s_.sampler.draw_one(s_.table.all(), [&](const Member& m) { return is_peer(s_, m) && &m != teacher; });
  Member* const elsewhere = s_.sampler.draw_elsewhere(s_.table.all(), {&teacher, 1},
                                                      [&](const Member& m) { return is_peer(s_, m) && &m != any; });
  DigestWatch::Asked asked;
  for (const Member* const member : {any, elsewhere}) {
    if (member != nullptr) asked.push_back(member->id());
  }
  frames_.ask_for_second_look(asked, s_.now + s_.config.sync_interval);
  for (const NodeId& id : asked) probes_.ping(*s_.table.find(id), {});
}

}  // namespace quorumor
