#include "node/embed/report_backlog.h"

#include "services/messages/operations.h"

namespace quorumor {
namespace {

bool counts_in_backlog(const Report& report) {
  return report->kind != kCallNotice && (!report.is_delivery() || report.delivery().inbox_number == 0);
}

std::size_t backlog_bytes_of(const Report& report) {
  if (!report.is_delivery()) return 0;
  std::size_t out = report.delivery().data().size();
  if (const auto* const changes = std::get_if<StateChangeList>(&report.delivery().detail)) {
    for (const StateChange& change : *changes) out += bytes_of(change.value).size();
  }
  return out;
}

}  // namespace

void ReportBacklog::push(Waiting waiting) {
  if (counts_in_backlog(waiting.report)) {
    ++reports_;
    bytes_ += backlog_bytes_of(waiting.report);
  }
  const NodeId sender = waiting.report->id;
  if (is_request(waiting.report->kind)) return queue_.push_request(sender, std::move(waiting));
  if (waiting.report->kind == kMessageNotice) return queue_.push_message(sender, std::move(waiting));
  queue_.push_ordered(std::move(waiting));
}

std::optional<ReportBacklog::Waiting> ReportBacklog::pop() {
  auto out = queue_.pop([](const Waiting& request) { return !request.source || !request.source->must_wait(); });
  if (out && counts_in_backlog(out->report)) {
    --reports_;
    bytes_ -= backlog_bytes_of(out->report);
  }
  return out;
}

std::vector<ReportBacklog::Waiting> ReportBacklog::take_withdrawn_calls() {
  std::vector<Waiting> out;
  const auto is_withdrawn = [](const Waiting& request) { return request.source && request.source->is_withdrawn(); };
  for (auto& entry : queue_.extract_requests_if(is_withdrawn)) out.push_back(std::move(entry.item));
  return out;
}

}  // namespace quorumor
