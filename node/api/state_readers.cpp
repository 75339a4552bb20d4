#include "node/api/state_readers.h"

#include "node/api/json/objects.h"

#include <limits>

namespace quorumor {
namespace {

void add_state_line(LineQueue& lines, const std::string& member, const NodeId& id, const StateChange& change) {
  api::StateLine out{.member = member, .id = to_hex(id), .key = change.key};
  if (!change.value) return lines.add(api::json_text(out));
  const char* const encoding = payload_encoding(bytes_of(change.value));
  out.value = "";
  out.value_encoding = encoding;
  lines.add(api::json_text(out), "value", change.value, encoding);
}

}  // namespace

std::shared_ptr<LineQueue> StateReaders::open(const StateSelection& selection, const std::vector<StateView>& current) {
  // The core limits the state that it holds, and the values are shared with it.
  auto lines = std::make_shared<LineQueue>(std::numeric_limits<std::size_t>::max());
  for (const StateView& state : current) {
    for (const auto& [key, value] : state.values) add_state_line(*lines, state.member, state.id, {key, value});
  }
  if (!selection.is_watch) {
    lines->end();
    return lines;
  }
  lines->add(api::json_text(api::StateCurrent{true}));
  lines->limit_growth(kBacklog);
  std::erase_if(watchers_, [](const Watcher& watcher) { return watcher.lines.expired(); });
  watchers_.push_back({selection, lines});
  return lines;
}

void StateReaders::on_event(const Event& event) {
  if (event.kind != Event::Kind::state_changed) return;
  for (const Watcher& watcher : watchers_) {
    const std::shared_ptr<LineQueue> lines = watcher.lines.lock();
    const std::string& member = watcher.selection.member;
    if (!lines || (!member.empty() && member != event.name && member != to_hex(event.id))) continue;
    for (const StateChange& change : event.changes) {
      if (change.key.starts_with(watcher.selection.prefix)) add_state_line(*lines, event.name, event.id, change);
    }
  }
}

}  // namespace quorumor
