// The parsers and handlers of the routes for events, queries and payloads. The table in admin_api.cpp describes each
// route.
#pragma once

#include "node/api/route.h"

namespace quorumor::route {

Fallible<EventOrder> parse_raw_event(const RawInput& in);
Reply send_event(const Context& c, const EventOrder& order);
Reply send_query(const Context& c, const Question& question);

Reply list_payloads(const Context& c);
Fallible<Digest> parse_root(const Input& in);
Reply get_payload(const Context& c, const Digest& root);

}  // namespace quorumor::route
