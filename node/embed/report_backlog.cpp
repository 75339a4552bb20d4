#include "node/embed/report_backlog.h"

#include "services/messages/operations.h"

namespace quorumor {
namespace {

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
  if (waiting.report->kind != kCallNotice) {
    ++reports_;
    bytes_ += backlog_bytes_of(waiting.report);
  }
  const NodeId sender = waiting.report->id;
  if (is_request(waiting.report->kind)) return queue_.push_request(sender, std::move(waiting));
  queue_.push_ordered(std::move(waiting));
}

std::optional<ReportBacklog::Waiting> ReportBacklog::pop() {
  auto out = queue_.pop([](const Waiting& request) { return !request.source || !request.source->must_wait(); });
  if (out && out->report->kind != kCallNotice) {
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

bool ReportBacklog::has_room_for_message(const NodeId& sender) const {
  const auto is_of_sender = [&sender](const auto& entry) {
    return entry.item.report->kind == kMessageNotice && entry.item.report->id == sender;
  };
  return std::cmp_less(std::ranges::count_if(queue_.ordered(), is_of_sender), kMessagesOfSenderMax);
}

}  // namespace quorumor
