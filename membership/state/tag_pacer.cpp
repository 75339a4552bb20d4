#include "membership/state/tag_pacer.h"

#include <algorithm>

namespace quorumor {

constexpr ServiceDeclaration TagPacer::kDeclaration{.name = "tags", .make = make_service<TagPacer>};

// Only a node that has been a member starts with a keyring.
void TagPacer::on_start() {
  if (s_.ring.newest_with_key() == nullptr) return;
  recent_.take(s_.now, kRecent, kRecent.burst() - kReserved);
  sustained_.take(s_.now, kSustained, kSustained.burst() - kOverdraft - kAfterRestart);
}

void TagPacer::set(Bytes metadata) {
  count_claims();
  self_.set_metadata(metadata);
  if (!due_) due_ = std::max(recent_.ready_at(kRecent, 1 + kReserved), sustained_.ready_at(kSustained, 1 + kOverdraft));
  on_timer();
}

void TagPacer::on_timer() {
  if (!due_) return;
  count_claims();  // a claim earlier in this call may have ended the wait
  if (due_ && s_.now >= *due_) claim();
}

void TagPacer::claim() {
  due_.reset();
  self_.advance();
  count_claims();
}

// Several claims of one call count as one, because only the last is sent.
void TagPacer::count_claims() {
  if (!s_.self->core || s_.self->core->core.at == counted_) return;
  counted_ = s_.self->core->core.at;
  recent_.take(s_.now, kRecent);
  sustained_.take(s_.now, kSustained);
  due_.reset();
}

}  // namespace quorumor
