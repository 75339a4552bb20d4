// The bodies of admin requests. Each parser checks a body completely; unknown keys are errors, and every failure is a
// usage error of one line. The CLI writes the bodies with the functions next to the parsers.
#pragma once

#include "base/failure.h"
#include "membership/parts/output.h"
#include "node/io/runtime/own_tags.h"
#include "services/events/selection.h"
#include "services/keys/keys.h"
#include "services/operations/request_text.h"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumor {

// 1 to kJoinEndpointsMax addresses. Ports may be left out.
inline constexpr std::size_t kJoinEndpointsMax = 16;
Fallible<std::vector<std::string>> parse_join(std::string_view body);

// A zone's name as typed: without surrounding blanks, and in lower case.
Fallible<std::string> parse_zone(std::string_view text);

inline constexpr std::chrono::milliseconds kEventTtlDefault{60'000};
struct EventOrder {
  std::string name;
  Payload payload;  // never null; of any size: the sending code checks it
  std::chrono::milliseconds ttl = kEventTtlDefault;
  bool needs_quorum = false;
  std::string zone{};  // empty: all zones
};
Fallible<EventOrder> parse_event(std::string_view body);
std::string event_order_json(const EventOrder& order);

Fallible<Question> parse_question(std::string_view body);
std::string question_json(const Question& question);

Fallible<TagChanges> parse_tag_changes(std::string_view body);
std::string tag_changes_json(const TagChanges& changes);

// A revocation or a force-leave as sent on the wire (content || signature, wire/records.h), with the endorsements that
// its signature may need: the cluster may not know the standby authority that signed it yet.
struct AuthorityOrder {
  ByteVector record;
  std::vector<ByteVector> endorsements{};  // at most kChainRecordsMax
};
Fallible<AuthorityOrder> parse_order(std::string_view body);
std::string order_json(const AuthorityOrder& order);

// An empty body changes no parameter.
Fallible<RotateOptions> parse_rotate(std::string_view body);
Fallible<Epoch> parse_retire(std::string_view body);
Fallible<std::uint64_t> parse_adopt(std::string_view body);

}  // namespace quorumor
