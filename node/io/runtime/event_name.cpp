#include "node/io/runtime/event_name.h"

#include "services/operations/notice.h"

#include "membership/table/precedence.h"
#include "wire/refusal_name.h"

namespace quorumor {

const char* state_name(MemberState state, bool met) noexcept {
  return state == MemberState::alive && !met ? kUnconfirmed : to_string(state);
}

std::string event_reason(const Report& event) {
  using Kind = Event::Kind;
  const bool is_refusal =
      event->kind == Kind::join_refused || event->kind == Kind::seed_refused || event->kind == Kind::peer_refused;
  return is_refusal ? refusal_name(event.notice().refusal) : reason_of(event);
}

}  // namespace quorumor
