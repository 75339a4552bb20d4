#include "node/io/runtime/event_name.h"

#include "membership/table/precedence.h"
#include "wire/refusal_name.h"

namespace quorumor {

const char* event_name(Event::Kind kind) noexcept {
  switch (kind) {
    case Event::Kind::member_alive: return "alive";
    case Event::Kind::member_suspect: return "suspect";
    case Event::Kind::member_unreachable: return "unreachable";
    case Event::Kind::member_dead: return "dead";
    case Event::Kind::member_left: return "left";
    case Event::Kind::member_updated: return "updated";
    case Event::Kind::member_evicted: return "evicted";
    case Event::Kind::joined: return "joined";
    case Event::Kind::join_refused: return "join_refused";
    case Event::Kind::seed_refused: return "seed_refused";
    case Event::Kind::peer_refused: return "peer_refused";
    case Event::Kind::join_failed: return "join_failed";
    case Event::Kind::refuted: return "refuted";
    case Event::Kind::clone_alarm: return "clone_alarm";
    case Event::Kind::revoked: return "revoked";
    case Event::Kind::left: return "leave_done";
    case Event::Kind::user_event: return "user_event";
    case Event::Kind::query: return "query";
    case Event::Kind::epoch_began: return "epoch_began";
    case Event::Kind::epoch_retired: return "epoch_retired";
    case Event::Kind::clock_warning: return "clock_warning";
    case Event::Kind::authority_endorsed: return "authority_endorsed";
    case Event::Kind::renewed: return "renewed";
    case Event::Kind::eclipsed: return "eclipsed";
    case Event::Kind::address_conflict: return "address_conflict";
    case Event::Kind::foreign_chain: return "foreign_chain";
    case Event::Kind::chain_adopted: return "chain_adopted";
    case Event::Kind::member_forgotten: return "forgotten";
    case Event::Kind::member_failed: return "failed";
    case Event::Kind::member_recovered: return "recovered";
    case Event::Kind::member_cloned: return "cloned";
    case Event::Kind::undeliverable: return "undeliverable";
  }
  return "unknown";
}

const char* state_name(MemberState state, bool met) noexcept {
  return state == MemberState::alive && !met ? kUnconfirmed : to_string(state);
}

std::string event_reason(const Event& event) {
  using Kind = Event::Kind;
  const bool is_refusal =
      event.kind == Kind::join_refused || event.kind == Kind::seed_refused || event.kind == Kind::peer_refused;
  return is_refusal ? refusal_name(event.refusal) : event.reason;
}

}  // namespace quorumor
