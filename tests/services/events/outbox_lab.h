// A simulated cluster whose applications send events through the outbox.
#pragma once

#include "node/core/services.h"
#include "services/events/outbox.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <functional>
#include <string>
#include <vector>

namespace quorumor::test {

// The first members are keymasters, and so trusted. The others have no role.
struct OutboxLab {
  using EditOptions = std::function<void(sim::World::Index, CoreOptions&)>;

  explicit OutboxLab(std::size_t members, EditOptions edit = {}, std::size_t keymasters = 1) : world(1) {
    world.set_edit_options(std::move(edit));
    sim::start_formed(world, members, {}, /*zones=*/0, keymasters);
    world.set_operation_listener([this](sim::World::Index, const OperationNews& news) { results.push_back(news); });
    world.run_for(2s);
  }

  static Persist::What slot() { return slot_of(*Outbox::kDeclaration.file); }

  Fallible<void> send(std::size_t node, const SendUserEvent& event) {
    Fallible<void> out = success();
    world.act(node, [&](NodeCore& core) -> std::span<const Output> {
      const auto outputs = core.call(world.now_of(node), event, ++tickets);
      if (outputs) return outputs.value();
      out = outputs.error();
      return {};
    });
    return out;
  }
  Fallible<void> send(std::size_t node, std::string name, std::string payload, std::chrono::milliseconds ttl = 60s) {
    return send(node, {.name = std::move(name), .ttl_ms = ttl, .payload = make_payload(std::move(payload))});
  }

  // The payloads of the events that the member's application has got, in order.
  std::vector<std::string> got(std::size_t node) const {
    std::vector<std::string> out;
    for (const auto& record : world.events()) {
      if (record.node == node && record.event.kind == Event::Kind::user_event)
        out.emplace_back(as_text(record.delivery.data()));
    }
    return out;
  }

  sim::World world;
  std::vector<OperationNews> results;
  Ticket tickets = 0;
};

}  // namespace quorumor::test
