// Queries in the admin API's JSON.
//   request:  {"name": "...", "payload": "...", "payload_encoding": "text" or "base64", "timeout_ms": N,
//              "nodes": ["NAME", ...], "tags": {"KEY": ["VALUE", ...], ...}, "acks": true or false}
//             all but the name may be left out
//   answers:  {"member": "n2", "status": "received", "working", "answered" or "failed", "payload": "...",
//              "payload_encoding": ..., "truncated": true or false}
//   the end:  {"asked": N, "answered": N, "no_answer": ["n7", ...]}
#pragma once

#include "base/failure.h"
#include "node/api/log_ring.h"
#include "services/events/selection.h"

#include <string>
#include <string_view>

namespace quorumor {

// Unknown keys are errors.
Fallible<Question> parse_question(std::string_view body);
std::string question_json(const Question& question);

// What one query brings; ends with it. Holds every line: each member says `working`, and answers, once.
class AnswerLines final : public LineRing {
 public:
  AnswerLines() : LineRing(2 * (kLinksMax + 1) + 1) {}
  void add(const QueryNews& news);
};

}  // namespace quorumor
