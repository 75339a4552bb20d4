// The functions of quorumor/quorumor.h that call one method of a running node.
#include "bindings/c/handles.h"
#include "bindings/c/results.h"

#include <span>

namespace quorumor::c {
namespace {

using Milliseconds = std::chrono::milliseconds;

// Stores what `get` returns as a result for C.
template <class Struct, class Get>
quorumor_status give(quorumor_node* handle, const Struct** result, const Get& get) {
  if (result != nullptr) *result = nullptr;
  return with_open_node(handle, [&](Node& node) {
    const Struct*& out = required(result, "result");
    out = make_result([&](Arena& arena) { return to_c(arena, arena.keep(get(node))); });
  });
}

template <class T>
std::span<const T> span_from(const T* items, std::size_t count, const char* name) {
  return count == 0 ? std::span<const T>() : std::span<const T>(&required(items, name), count);
}

std::string value_from(const quorumor_pair& pair) { return bytes_from(pair.value, pair.size, "value"); }

Payload payload_from(const void* payload, std::size_t size) {
  return std::make_shared<const std::string>(bytes_from(payload, size, "payload"));
}

QueryOptions query_options_from(std::uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers) {
  QueryOptions out{.timeout = Milliseconds(timeout_ms), .large_answers = large_answers};
  if (filter == nullptr) return out;
  for (const char* name : span_from(filter->names.items, filter->names.count, "names")) {
    out.names.push_back(text_from(name, "names"));
  }
  for (const quorumor_pair& tag : span_from(filter->tags.items, filter->tags.count, "tags")) {
    out.tags[text_from(tag.key, "key")].push_back(value_from(tag));
  }
  out.zone = optional_text(filter->zone);
  return out;
}

}  // namespace
}  // namespace quorumor::c

using namespace quorumor::c;
using quorumor::Node;

quorumor_status quorumor_join(quorumor_node* node, const char* endpoint) {
  return with_open_node(node, [&](Node& self) { self.join({text_from(endpoint, "endpoint")}); });
}

quorumor_status quorumor_wait_joined(quorumor_node* node, uint32_t timeout_ms) {
  return with_open_node(node, [&](Node& self) { self.wait_joined(Milliseconds(timeout_ms)); });
}

quorumor_status quorumor_renew(quorumor_node* node) {
  return with_open_node(node, [](Node& self) { self.renew(); });
}

quorumor_status quorumor_leave(quorumor_node* node, uint32_t timeout_ms) {
  return with_open_node(node, [&](Node& self) {
    if (self.leave(Milliseconds(timeout_ms))) return QUORUMOR_OK;
    return report(QUORUMOR_TIMEOUT, "too few members have acknowledged the leave, so some may report a failure");
  });
}

quorumor_status quorumor_get_members(quorumor_node* node, const quorumor_members** members) {
  return give(node, members, [](Node& self) { return self.members(); });
}

quorumor_status quorumor_get_endpoints(quorumor_node* node, const quorumor_texts** endpoints) {
  return give(node, endpoints, [](Node& self) { return self.endpoints(); });
}

quorumor_status quorumor_get_stats(quorumor_node* node, const quorumor_stats** stats) {
  return give(node, stats, [](Node& self) { return self.stats(); });
}

quorumor_status quorumor_set_tags(quorumor_node* node, const quorumor_pair* tags, size_t count) {
  return with_open_node(node, [&](Node& self) {
    std::map<std::string, std::string> all;
    for (const quorumor_pair& tag : span_from(tags, count, "tags")) all[text_from(tag.key, "key")] = value_from(tag);
    self.set_tags(all);
  });
}

quorumor_status quorumor_broadcast(quorumor_node* node, const char* name, const void* payload, size_t size,
                                   uint32_t ttl_ms, const char* zone) {
  return with_open_node(node, [&](Node& self) {
    const quorumor::Payload bytes = payload_from(payload, size);
    if (zone != nullptr) return self.broadcast_to_zone(zone, text_from(name, "name"), *bytes, Milliseconds(ttl_ms));
    self.broadcast_shared(text_from(name, "name"), bytes, Milliseconds(ttl_ms));
  });
}

quorumor_status quorumor_propose(quorumor_node* node, const char* name, const void* payload, size_t size,
                                 uint32_t ttl_ms, const char* zone) {
  return with_open_node(node, [&](Node& self) {
    const quorumor::Payload bytes = payload_from(payload, size);
    if (zone != nullptr) return self.propose_to_zone(zone, text_from(name, "name"), *bytes, Milliseconds(ttl_ms));
    self.propose_shared(text_from(name, "name"), bytes, Milliseconds(ttl_ms));
  });
}

quorumor_status quorumor_send(quorumor_node* node, const char* member, const char* name, const void* payload,
                              size_t size, uint32_t timeout_ms) {
  return with_open_node(node, [&](Node& self) {
    self.send(text_from(member, "member"), text_from(name, "name"), bytes_from(payload, size, "payload"),
              Milliseconds(timeout_ms));
  });
}

quorumor_status quorumor_send_async(quorumor_node* node, const char* member, const char* name, const void* payload,
                                    size_t size, uint32_t timeout_ms) {
  return with_open_node(node, [&](Node& self) {
    self.send_async(text_from(member, "member"), text_from(name, "name"), payload_from(payload, size), {},
                    Milliseconds(timeout_ms));
  });
}

quorumor_status quorumor_query(quorumor_node* node, const char* name, const void* payload, size_t size,
                               uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers,
                               const quorumor_answers** answers) {
  return give(node, answers, [&](Node& self) {
    return self.query(text_from(name, "name"), bytes_from(payload, size, "payload"),
                      query_options_from(timeout_ms, filter, large_answers));
  });
}

quorumor_status quorumor_change_state(quorumor_node* node, const quorumor_pair* changes, size_t count) {
  return with_open_node(node, [&](Node& self) {
    quorumor::StateChanges all;
    for (const quorumor_pair& change : span_from(changes, count, "changes")) {
      all[text_from(change.key, "key")] = change.value != nullptr ? std::optional(value_from(change)) : std::nullopt;
    }
    self.change_state(all);
  });
}

quorumor_status quorumor_get_states(quorumor_node* node, const char* prefix, const quorumor_states** states) {
  return give(node, states, [&](Node& self) { return self.states(optional_text(prefix)); });
}

quorumor_status quorumor_get_view(quorumor_node* node, const quorumor_view** view) {
  return give(node, view, [](Node& self) { return self.view().value_or(quorumor::ViewInfo{}); });
}

quorumor_status quorumor_get_leader(quorumor_node* node, const char* role, const char* zone,
                                    const quorumor_view** leader) {
  return give(node, leader, [&](Node& self) {
    const auto found = self.leader({optional_text(role), optional_text(zone)});
    return found ? quorumor::ViewInfo{found->token, "", {found->member}} : quorumor::ViewInfo{};
  });
}

quorumor_status quorumor_get_owners(quorumor_node* node, const void* key, size_t size, size_t replicas,
                                    const char* role, const char* zone, const quorumor_view** owners) {
  return give(node, owners, [&](Node& self) {
    auto found = self.owners(bytes_from(key, size, "key"), replicas, {optional_text(role), optional_text(zone)});
    return quorumor::ViewInfo{found.token, "", std::move(found.members)};
  });
}

quorumor_status quorumor_get_quorum(quorumor_node* node, const quorumor_quorum** quorum) {
  return give(node, quorum, [](Node& self) { return self.quorum(); });
}

quorumor_status quorumor_ask_lease(quorumor_node* node, const char* role, const char* zone,
                                   const quorumor_lease** lease) {
  return give(node, lease, [&](Node& self) { return self.ask_lease({optional_text(role), optional_text(zone)}); });
}

bool quorumor_holds_lease(quorumor_node* node, const char* role, const char* zone, uint32_t margin_ms) {
  bool holds = false;
  with_open_node(node, [&](Node& self) {
    holds = self.holds_lease({optional_text(role), optional_text(zone)}, Milliseconds(margin_ms));
  });
  return holds;
}

quorumor_status quorumor_release_lease(quorumor_node* node, const char* role, const char* zone) {
  return with_open_node(node, [&](Node& self) { self.release_lease({optional_text(role), optional_text(zone)}); });
}

quorumor_status quorumor_get_keys(quorumor_node* node, const quorumor_keys** keys) {
  return give(node, keys, [](Node& self) { return self.keys(); });
}

quorumor_status quorumor_rotate_key(quorumor_node* node, uint32_t timeout_ms, uint64_t* epoch) {
  return with_open_node(node, [&](Node& self) {
    const std::uint64_t begun = self.rotate_key(Milliseconds(timeout_ms));
    if (epoch != nullptr) *epoch = begun;
  });
}

quorumor_status quorumor_get_term(quorumor_node* node, const quorumor_term** term) {
  return give(node, term, [](Node& self) { return self.term(); });
}

quorumor_status quorumor_succeed(quorumor_node* node, const void* order, size_t size) {
  return with_open_node(node, [&](Node& self) { self.succeed(bytes_from(order, size, "order")); });
}
