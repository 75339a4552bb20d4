#include "fuzz/conversation/acceptance.h"

#include "declared.h"
#include "sim/cast/own_frames.h"

#include <algorithm>
#include <numeric>

namespace quorumor::fuzz {
namespace {

std::string describe(Topic topic, const ServiceDeclaration& service) {
  const char* what = ": channel ";
  if (topic.layer == Layer::message) what = ": message kind ";
  if (topic.layer == Layer::record) what = ": rumor kind ";
  return std::string(service.name) + what + std::to_string(topic.kind);
}

std::uint64_t refused_messages(const NodeParts& node) {
  return std::accumulate(node.counters.dropped.begin(), node.counters.dropped.end(), node.counters.unknown_messages);
}

// The channels that have a message in these bytes of a stream.
std::set<ChannelId> channels_in(Bytes bytes) {
  std::set<ChannelId> out;
  StreamReader reader(limits::kStreamMessage);
  for (auto next = reader.next(bytes); next.status == StreamReader::Status::frame; next = reader.next(bytes)) {
    const auto frame = decode_channel_frame(next.frame);
    if (frame && frame.value().type == ChannelFrame::Type::message) out.insert(frame.value().channel);
  }
  return out;
}

bool is_reaction_of(const ServiceDeclaration& service, const Output& output) {
  if (const auto* const request = std::get_if<StreamRequest>(&output)) {
    return std::ranges::any_of(channels_in(request->bytes), [&](ChannelId id) { return service.has_channel(id); });
  }
  const auto* const news = std::get_if<OperationNews>(&output);
  return delivery_in(output) != nullptr || (news != nullptr && !news->failure);
}

}  // namespace

Acceptance::Acceptance(sim::World& world) {
  for (const Services::Entry& entry : sim::state_of(world, kLiarsPeer).services.all()) {
    const ServiceDeclaration* const service = entry.declaration;
    for (const MessageRule& rule : service->messages) owners_[Topic::of(Layer::message, rule.kind)] = service;
    for (const RumorKind kind : service->rumors) owners_[Topic::of(Layer::record, kind)] = service;
    service->for_each_channel([&](ChannelId channel) { owners_[{Layer::channel_message, channel}] = service; });
  }
  for (const auto& [topic, service] : owners_) declared().is_accepted.try_emplace(describe(topic, *service), false);
  world.add_meddler(kLiarsPeer, [this](NodeCore&, std::span<const Output> outputs) {
    on_peer_outputs(outputs);
    return outputs;
  });
}

void Acceptance::note_accepted(Topic topic) const {
  const auto owner = owners_.find(topic);
  if (owner != owners_.end()) declared().is_accepted[describe(topic, *owner->second)] = true;
}

void Acceptance::on_delivery(const sim::Stage& stage, Index /*from*/, Index to, Bytes /*datagram*/) {
  refused_before_ = refused_messages(sim::state_of(stage.world, to));
  rumors_before_ = sim::state_of(stage.world, to).counters.rumors_accepted;
}

void Acceptance::on_delivered(const sim::Stage& stage, Index from, Index to, Bytes datagram) {
  const NodeParts& receiver = sim::state_of(stage.world, to);
  if (from != kLiar || !stage.world.is_running(kLiar) || receiver.silent) return;
  sim::OwnFrame frame;
  const Message* const message = frame.open_message(stage.world, from, to, datagram);
  if (message == nullptr) return;
  if (refused_messages(receiver) == refused_before_) note_accepted(Topic::of(Layer::message, message->kind));
  // The counter does not tell kinds apart. A kind is certain if the other rumors are too few to explain the count.
  for (const Rumor& rumor : message->rumors) {
    const auto alike = static_cast<std::size_t>(std::ranges::count(message->rumors, rumor.kind, &Rumor::kind));
    if (receiver.counters.rumors_accepted - rumors_before_ > message->rumors.size() - alike) {
      note_accepted(Topic::of(Layer::record, rumor.kind));
    }
  }
}

void Acceptance::on_stream_sent(const sim::Stage& /*stage*/, Index from, Index to, Bytes bytes) {
  if (from == kLiar && to == kLiarsPeer) in_flight_.insert(to_vector(bytes));
}

void Acceptance::on_stream_data(const sim::Stage& /*stage*/, Index to, Bytes bytes) {
  if (to == kLiarsPeer && in_flight_.erase(to_vector(bytes)) > 0) arriving_ = channels_in(bytes);
}

void Acceptance::on_peer_outputs(std::span<const Output> outputs) {
  const std::set<ChannelId> arrived = std::exchange(arriving_, {});
  if (arrived.size() != 1) return;
  const auto owner = owners_.find({Layer::channel_message, *arrived.begin()});
  const auto is_reaction = [&](const Output& output) { return is_reaction_of(*owner->second, output); };
  if (owner != owners_.end() && std::ranges::any_of(outputs, is_reaction)) note_accepted(owner->first);
}

}  // namespace quorumor::fuzz
