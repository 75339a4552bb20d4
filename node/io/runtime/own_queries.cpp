#include "node/io/runtime/own_queries.h"

namespace quorumor {
namespace {

OwnAnswer tell_round_trip(const NodeCore& core, std::string_view member) {
  OwnAnswer out{AnswerStatus::failed, "it knows no such member"};
  core.for_each_member([&](const MemberView& m) {
    if (m.name != member && to_hex(m.id) != member) return;
    if (m.self) {
      out.text = "that is itself";
    } else if (!m.round_trip) {
      out.text = "it has measured too few round trips to that member yet";
    } else {
      const auto us = std::chrono::duration_cast<std::chrono::microseconds>(*m.round_trip).count();
      out = {AnswerStatus::answered, std::to_string(us)};
    }
  });
  return out;
}

}  // namespace

OwnAnswer answer_own_query(const NodeCore& core, const Event& query) {
  if (query.topic == kRoundTripQuery) return tell_round_trip(core, as_text(query.payload));
  return {};
}

}  // namespace quorumor
