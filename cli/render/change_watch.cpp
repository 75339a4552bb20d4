#include "cli/render/change_watch.h"

#include "node/api/readings.h"

#include <chrono>
#include <utility>

namespace quorumor::render {

ChangeWatch::ChangeWatch(std::string directory, bool addresses)
    : directory_(std::move(directory)), addresses_(addresses), stream_(open()) {}

std::optional<ChangeWatch::Stream> ChangeWatch::open() const {
  auto client = AdminClient::connect(directory_);
  if (!client || !client.value().follow(request_of(api::AwaitChange{addresses_}))) return std::nullopt;
  auto line = client.value().next_line(std::chrono::seconds{5});
  if (!line || !line.value()) return std::nullopt;
  return Stream{std::move(client).value(), std::move(*line.value())};
}

// The next stream opens before the former closes, so no notice falls between them.
bool ChangeWatch::stays_unchanged(Duration time, int interrupt) {
  if (!stream_ || stream_->client.has_more_within(std::chrono::ceil<std::chrono::milliseconds>(time), interrupt))
    return false;
  std::optional<Stream> next = open();
  if (!next || next->digest != stream_->digest || stream_->client.has_more_within({})) return false;
  stream_.emplace(std::move(*next));
  return true;
}

}  // namespace quorumor::render
