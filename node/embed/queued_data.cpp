#include "node/embed/queued_data.h"

#include "services/access/access.h"
#include "services/events/inbox_commands.h"
#include "services/state/operations.h"

#include <algorithm>

namespace quorumor {

std::shared_ptr<QueuedData> QueuedData::of(const Delivery& given, const Services& services) {
  const bool has_owner = given.kind == kStateNotice || given.kind == kChecksNotice;
  if (!has_owner && signatures_of(given) == nullptr) return nullptr;
  auto out = std::make_shared<QueuedData>(QueuedData{given});
  out->event.payload = ByteVector();
  out->event.large = nullptr;
  if (has_owner) out->owner = services.get<Access>().find_signatory(given.id);
  return out;
}

// Deletions stay, and so do values that the node still shows. Otherwise the program's copy would differ from the
// node's.
bool QueuedData::review(const Services& services) {
  const Access& access = services.get<Access>();
  is_reviewed = true;
  // Events, queries, calls and messages name their signers. The review removes those whose signature is void.
  if (signatures_of(event) != nullptr) {
    const Review review = review_for_program(services, event);
    is_below_quorum = review == Review::too_few_signers;
    return review == Review::stands;
  }
  // `judge` removes the rights that the owner has lost since the data was queued, and fails if its credential is void.
  const bool stands = owner && access.rights.judge(owner->under, owner->rights);
  const auto is_refused = [&](AllowKind kind, const std::string& name) {
    // `refusing` finds the rule that refuses a list of senders, which here has only the owner.
    return !stands || access.rules().refusing(kind, name, {&owner->rights, 1}).has_value();
  };
  if (event.kind == kChecksNotice) {
    const auto& results = event.details<CheckResults>();
    return std::ranges::none_of(results, [&](const auto& one) { return is_refused(AllowKind::check, one.first); }) ||
           results == ReadChecks{event.id}.read(services);
  }
  auto& changes = alternative<StateChangeList>(event.detail);
  std::erase_if(changes, [&](const StateChange& change) {
    if (!change.value || !is_refused(AllowKind::state, change.key)) return false;
    return std::ranges::none_of(ReadStates{to_hex(event.id), change.key}.read(services), [&](const StateView& view) {
      const auto shown = view.values.find(change.key);
      return shown != view.values.end() && *shown->second == *change.value;
    });
  });
  return !changes.empty();
}

}  // namespace quorumor
