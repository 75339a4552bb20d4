#include "node/api/view_readers.h"

#include "node/api/json/view_json.h"

namespace quorumor {

std::shared_ptr<LineQueue> ViewReaders::open(const NodeCore& core, const Among& among) {
  auto lines = std::make_shared<LineQueue>(kBacklog);
  if (ViewStatus status = view_status(core); status.is_confirmed) {
    status.view = status.told;
    lines->add(api::json_text(whole_view_of(status, among, core.id())));
  }
  std::erase_if(watchers_, [](const Watcher& watcher) { return watcher.lines.expired(); });
  watchers_.push_back({among, lines});
  return lines;
}

void ViewReaders::on_event(const NodeCore& core, const Event& event) {
  if (event.kind != Event::Kind::view_changed || !event.view || watchers_.empty()) return;
  ViewStatus status = view_status(core);
  status.view = event.view;  // one call of the core may install several
  for (const Watcher& watcher : watchers_) {
    if (const auto lines = watcher.lines.lock()) {
      lines->add(api::json_text(whole_view_of(status, watcher.among, core.id())));
    }
  }
}

}  // namespace quorumor
