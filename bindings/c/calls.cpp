// The functions of quorumor/quorumor.h that call one method of a running node.
#include "bindings/c/arguments.h"
#include "bindings/c/handles.h"
#include "bindings/c/results.h"

namespace quorumor::c {
namespace {

// Stores what `get` returns as a result for C.
template <class Struct, class Get>
quorumor_status give(quorumor_node* handle, const Struct** result, const Get& get) {
  if (result != nullptr) *result = nullptr;
  return with_open_node(handle, [&](Node& node) {
    const Struct*& out = required(result, "result");
    out = make_result([&](Arena& arena) { return to_c(arena, arena.keep(get(node))); });
  });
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
  return with_open_node(node, [&](Node& self) { return report_leave(self.leave(Milliseconds(timeout_ms))); });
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

quorumor_status quorumor_get_round_trip(quorumor_node* node, const char* member, const char* other,
                                        const quorumor_round_trip** round_trip) {
  return give(node, round_trip,
              [&](Node& self) { return self.round_trip(optional_text(member), optional_text(other)); });
}

quorumor_status quorumor_get_nearest(quorumor_node* node, const char* member, const quorumor_near_members** members) {
  return give(node, members, [&](Node& self) { return self.nearest(optional_text(member)); });
}

quorumor_status quorumor_set_allow(quorumor_node* node, const quorumor_rule* rules, size_t count) {
  return with_open_node(node, [&](Node& self) {
    std::vector<quorumor::Allow> all;
    for (const quorumor_rule& rule : span_from(rules, count, "rules")) all.push_back(rule_from(rule));
    self.set_allow(all);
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

quorumor_status quorumor_call(quorumor_node* node, const char* member, const char* name, const void* payload,
                              size_t size, uint32_t timeout_ms, const quorumor_call_result** result) {
  return give(node, result, [&](Node& self) {
    return self.call(text_from(member, "member"), text_from(name, "name"), bytes_from(payload, size, "payload"),
                     Milliseconds(timeout_ms));
  });
}

quorumor_status quorumor_change_state(quorumor_node* node, const quorumor_pair* changes, size_t count) {
  return with_open_node(node, [&](Node& self) { self.change_state(changes_from(changes, count)); });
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
