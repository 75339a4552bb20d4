// Who is asked by a query, and how a query's event says so: its payload begins with the selection, and the rest is what
// the application asks. So everything about a query is under its event's signature, and costs no layout of its own.
//
//   options u8 (1: members without a handler answer too; 2: a zone follows) | [zone str8] | names u8
//   | {name str8} ... | tags u8 | {key str8 | values u8 | {value bytes16} ...} ... | payload
//
// A member is asked if it is in the zone, its name is listed, and it has one of the values of each tag key. Each
// condition may be absent. Why values, and no expressions: a member would evaluate another's expression, and some take
// hours. The asker's own program finds the values that its expression matches (cli/cluster/query_command.cpp).
#pragma once

#include "membership/parts/results/output.h"
#include "membership/table/member_table.h"
#include "wire/tags.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

struct Selection {
  std::vector<std::string> names;                        // none: whatever name
  std::map<std::string, std::vector<std::string>> tags;  // by key, the values that are asked
  bool wants_acks = true;
  std::string zone{};  // empty: whatever zone
  bool operator==(const Selection&) const = default;
};

struct Question {
  std::uint64_t ticket = 0;  // comes back in OperationNews, whose result is a QueryNews
  std::string name;
  ByteVector payload;
  std::chrono::milliseconds timeout{10'000};  // kEventTtlMin to kEventTtlMax
  Selection of;
  bool wants_large_answers = false;  // otherwise an answer is cut to limits::kAnswer bytes
};

// What becomes of a query of this node: an answer, or its end. The end is the last of a query.
struct QueryNews {
  std::uint64_t ticket = 0;  // of the query, as its asker chose it
  bool is_over = false;
  // An answer. `working` is followed by another of the same member, or by the query's end.
  std::string member;
  AnswerStatus status = AnswerStatus::received;
  ByteVector payload;
  bool is_truncated = false;  // this is only the beginning of the member's answer
  Payload large{};            // an answer of more than limits::kAnswer bytes; `payload` is empty then
  std::string pool{};         // of the member, if a gateway has forwarded the answer
  NodeId id{};                // of a member of this pool; a name can pass to another member during a query
  // The end.
  std::size_t asked = 0;             // members, this node included
  std::vector<std::string> missing;  // the names of those that have not answered in time, sorted

  Bytes data() const noexcept { return large ? bytes_of(large) : Bytes(payload); }
};

// Empty if it does not fit an event.
std::optional<ByteVector> encode_question(const Selection& of, Bytes payload);
struct OpenedQuestion {
  Selection of;
  Bytes payload;  // part of the event's
};
std::optional<OpenedQuestion> decode_question(Bytes event_payload);

bool is_asked(const Selection& of, const Member& member);

// Takes the selection off the payload of a query's event. False if `self` is not asked, or the payload is malformed.
bool open_query(Delivery& query, const Member& self);

}  // namespace quorumor
