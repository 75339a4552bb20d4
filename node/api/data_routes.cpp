#include "node/api/data_routes.h"

#include "base/names.h"
#include "node/api/url_query.h"
#include "wire/event_names.h"

#include <set>

namespace quorumor::route {
namespace {

// Bytes of answers that may wait for the asker: sixteen of the largest.
constexpr std::size_t kAnswersBacklog = 16 * limits::kLargePayload;
constexpr std::string_view kRawContentType = "application/octet-stream";

Fallible<std::string> required_parameter(const UrlQuery& query, const std::string& name) {
  const auto found = query.find(name);
  if (found == query.end() || found->second.empty()) return misuse("the query lacks " + name + "=...");
  return found->second;
}

Fallible<bool> flag_parameter(const UrlQuery& query, const std::string& name) {
  const auto found = query.find(name);
  if (found == query.end() || found->second == "false") return false;
  if (found->second != "true") return misuse(name + " must be true or false");
  return true;
}

Fallible<std::chrono::milliseconds> time_parameter(const UrlQuery& query, const std::string& name,
                                                   std::chrono::milliseconds otherwise) {
  const auto found = query.find(name);
  if (found == query.end()) return otherwise;
  const std::chrono::milliseconds time{parse_unsigned<std::uint32_t>(found->second).value_or(0)};
  if (time < kEventTtlMin || time > kEventTtlMax) return misuse(name + " must be a whole number from 1 to 3600000");
  return time;
}

Fallible<std::string> name_parameter(const UrlQuery& query) {
  BOOST_OUTCOME_TRY(std::string name, required_parameter(query, "name"));
  if (!is_event_name(name)) return misuse(std::string("name must be ") + kEventNameRule);
  return name;
}

Fallible<std::string> member_parameter(const UrlQuery& query) {
  BOOST_OUTCOME_TRY(const std::string given, required_parameter(query, "member"));
  std::string member = member_name_from(given);
  if (!is_valid_member_name(member)) return misuse("member must be a member's name or id");
  return member;
}

// A value's key may be any bytes here, and an error must be valid JSON.
std::string key_for_error(const std::string& key) {
  return std::string_view(payload_encoding(as_bytes(key))) == "text" ? "'" + key + "'" : "of these bytes";
}

AdminAnswer raw_answer(Payload payload) { return {.content_type = kRawContentType, .raw = std::move(payload)}; }

// The core holds equal payloads once, so it may hold an earlier copy of this one.
std::optional<Manifest> manifest_of(const NodeCore& core, const Payload& payload) {
  if (payload->size() <= limits::kEventPayload) return std::nullopt;
  for (const PayloadView& view : core.payloads()) {
    const Payload held = view.manifest.size == payload->size() ? core.payload(view.manifest.root) : nullptr;
    if (held && (held == payload || *held == *payload)) return view.manifest;
  }
  return std::nullopt;
}

// A mistyped zone would otherwise pass for a delivered event.
Fallible<void> check_zone_exists(const NodeCore& core, const std::string& zone) {
  if (zone.empty()) return success();
  std::set<std::string_view> zones;
  core.for_each_member([&zones](const MemberView& member) { zones.insert(member.zone); });
  if (zones.contains(zone)) return success();
  std::string known;
  for (const std::string_view each : zones) known += (known.empty() ? "" : ", ") + std::string(each);
  return fail(
      "no member is in the zone '" + zone + "'; " +
      (known.empty() ? "no credential names a zone, see `quorumor authority admit --help`" : "use one of " + known));
}

}  // namespace

// --- events and queries ---

Fallible<EventOrder> parse_raw_event(const RawInput& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"name", "ttl_ms", "quorum", "zone"}));
  EventOrder out;
  out.payload = in.body;
  BOOST_OUTCOME_TRY(out.name, name_parameter(query));
  BOOST_OUTCOME_TRY(out.ttl, time_parameter(query, "ttl_ms", out.ttl));
  BOOST_OUTCOME_TRY(out.needs_quorum, flag_parameter(query, "quorum"));
  if (query.contains("zone")) {
    BOOST_OUTCOME_TRY(out.zone, parse_zone(query.at("zone")));
  }
  return out;
}

Reply send_event(const Context& c, const EventOrder& order) {
  const EventPolicy policy = order.needs_quorum ? EventPolicy::corroborated : EventPolicy::origin_signed;
  BOOST_OUTCOME_TRYV(check_zone_exists(c.core, order.zone));
  BOOST_OUTCOME_TRYV(c.runtime.broadcast_payload(order.name, order.payload, order.ttl, policy, order.zone));
  const auto manifest = manifest_of(c.core, order.payload);
  if (!manifest) return accepted();
  return AdminAnswer{202, api::json_text(api::EventSent{true, manifest->size, to_hex(manifest->root)})};
}

Reply send_query(const Context& c, const Question& question) {
  BOOST_OUTCOME_TRYV(check_zone_exists(c.core, question.of.zone));
  const auto lines = std::make_shared<LineQueue>(kAnswersBacklog);
  BOOST_OUTCOME_TRYV(c.runtime.ask(question, [&admin = c.admin, weak = std::weak_ptr(lines)](const QueryNews& news) {
    if (const auto open = weak.lock()) add_answer(*open, news);
    admin.on_lines();
  }));
  return AdminAnswer{.queue = lines};
}

// --- payloads ---

Reply list_payloads(const Context& c) {
  const auto convert = [](const PayloadView& view) {
    return api::HeldPayload{
        to_hex(view.manifest.root), view.manifest.size, view.member, view.is_own, view.held, view.uploaded};
  };
  return AdminAnswer{200, api::json_text(api::list_of(c.core.payloads(), convert))};
}

Fallible<Digest> parse_root(const Input& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"root"}));
  BOOST_OUTCOME_TRY(const std::string digits, required_parameter(query, "root"));
  const auto root = array_from_hex<sizeof(Digest)>(digits);
  if (!root) return misuse("root must be 64 hexadecimal digits");
  return *root;
}

Reply get_payload(const Context& c, const Digest& root) {
  if (Payload payload = c.core.payload(root)) return raw_answer(std::move(payload));
  return admin_error(404, "this node does not hold all of that payload; it may have expired or been evicted");
}

// --- messages ---

Fallible<DirectMessage> parse_message(const RawInput& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"member", "name", "timeout_ms"}));
  DirectMessage out{.payload = in.body};
  BOOST_OUTCOME_TRY(out.member, member_parameter(query));
  BOOST_OUTCOME_TRY(out.name, name_parameter(query));
  BOOST_OUTCOME_TRY(out.timeout, time_parameter(query, "timeout_ms", out.timeout));
  return out;
}

Reply send_message(const Context& c, const DirectMessage& message) {
  if (const auto known = explain(c, message.member); !known) return admin_error(404, known.error().message);
  const auto begin = [&](Runtime::Completion done) { c.runtime.send(message, std::move(done)); };
  AdminAnswer out = when_done(c, begin, 200);
  out.ends_by_itself = true;
  return out;
}

// --- member state ---

Fallible<StateSelection> parse_state_selection(const Input& in) {
  BOOST_OUTCOME_TRY(UrlQuery query, parse_url_query(in.query, {"member", "prefix", "watch"}));
  StateSelection out{.prefix = query["prefix"]};
  if (query.contains("member")) {
    BOOST_OUTCOME_TRY(out.member, member_parameter(query));
  }
  BOOST_OUTCOME_TRY(out.is_watch, flag_parameter(query, "watch"));
  return out;
}

// A watcher may wait for a member that has not joined yet.
Reply read_state(const Context& c, const StateSelection& selection) {
  const std::vector<StateView> current = c.core.states(selection.member, selection.prefix);
  if (current.empty() && !selection.member.empty() && !selection.is_watch) {
    if (const auto known = explain(c, selection.member); !known) return admin_error(404, known.error().message);
  }
  return AdminAnswer{.queue = c.admin.state_readers().open(selection, current)};
}

Fallible<MemberKey> parse_member_key(const Input& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"member", "key"}));
  MemberKey out;
  BOOST_OUTCOME_TRY(out.member, member_parameter(query));
  BOOST_OUTCOME_TRY(out.key, required_parameter(query, "key"));
  return out;
}

Reply get_state(const Context& c, const MemberKey& wanted) {
  const auto member = explain(c, wanted.member);
  if (!member) return admin_error(404, member.error().message);
  for (const StateView& state : c.core.states(to_hex(member.value().id), wanted.key)) {
    if (const auto found = state.values.find(wanted.key); found != state.values.end()) return raw_answer(found->second);
  }
  return admin_error(404, wanted.member + " has no key " + key_for_error(wanted.key) +
                              "; `quorumor state list --member " + wanted.member + "` lists its keys");
}

Fallible<std::vector<StateChange>> parse_state_value(const RawInput& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"key"}));
  BOOST_OUTCOME_TRY(std::string key, required_parameter(query, "key"));
  return std::vector<StateChange>{{std::move(key), in.body}};
}

Reply change_state(const Context& c, const std::vector<StateChange>& changes) {
  const auto begin = [&](const Runtime::Completion& done) {
    if (const auto changed = c.runtime.change_state(changes, done); !changed) done(changed);
  };
  return when_done(c, begin, 200);
}

}  // namespace quorumor::route
