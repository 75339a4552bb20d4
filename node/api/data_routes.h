// The parsers and handlers of the routes for an application's data: events, queries, payloads, messages and member
// state. The table in admin_api.cpp describes each route.
#pragma once

#include "node/api/route.h"

namespace quorumor::route {

Fallible<EventOrder> parse_raw_event(const RawInput& in);
Reply send_event(const Context& c, const EventOrder& order);
Reply send_query(const Context& c, const Question& question);

Reply list_payloads(const Context& c);
Fallible<Digest> parse_root(const Input& in);
Reply get_payload(const Context& c, const Digest& root);

Fallible<DirectMessage> parse_message(const RawInput& in);
Reply send_message(const Context& c, const DirectMessage& message);

Fallible<StateSelection> parse_state_selection(const Input& in);
Reply read_state(const Context& c, const StateSelection& selection);
struct MemberKey {
  std::string member;
  std::string key;
};
Fallible<MemberKey> parse_member_key(const Input& in);
Reply get_state(const Context& c, const MemberKey& wanted);
Fallible<std::vector<StateChange>> parse_state_value(const RawInput& in);
Reply change_state(const Context& c, const std::vector<StateChange>& changes);

}  // namespace quorumor::route
