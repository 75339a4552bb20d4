#include "node/api/data_routes.h"

#include "services/operations/request_text.h"
#include "services/payloads/payloads.h"
#include "wire/event_names.h"

#include <set>

namespace quorumor::route {
namespace {

// Bytes of answers that may wait for the asker: sixteen of the largest.
constexpr std::size_t kAnswersBacklog = 16 * limits::kLargePayload;

Fallible<std::string> name_parameter(const UrlQuery& query) {
  std::string name;
  BOOST_OUTCOME_TRYV(read_parameter(query, "name", name));
  if (!is_event_name(name)) return misuse(std::string("name must be ") + kEventNameRule);
  return name;
}

// The core holds equal payloads once, so it may hold an earlier copy of this one.
std::optional<Manifest> manifest_of(const NodeCore& core, const Payload& payload) {
  if (payload->size() <= limits::kEventPayload) return std::nullopt;
  for (const PayloadView& view : core.services().get<Payloads>().views()) {
    const Payload held =
        view.manifest.size == payload->size() ? core.services().get<Payloads>().find(view.manifest.root) : nullptr;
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
  api::Omittable<std::chrono::milliseconds> ttl;
  BOOST_OUTCOME_TRYV(read_parameter(query, "ttl_ms", ttl));
  out.ttl = ttl.value_or(out.ttl);
  BOOST_OUTCOME_TRYV(read_parameter(query, "quorum", out.needs_quorum));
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
  return AdminAnswer{200, api::json_text(api::list_of(c.core.services().get<Payloads>().views(), convert))};
}

Fallible<Digest> parse_root(const Input& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"root"}));
  std::string digits;
  BOOST_OUTCOME_TRYV(read_parameter(query, "root", digits));
  const auto root = array_from_hex<sizeof(Digest)>(digits);
  if (!root) return misuse("root must be 64 hexadecimal digits");
  return *root;
}

Reply get_payload(const Context& c, const Digest& root) {
  if (Payload payload = c.core.services().get<Payloads>().find(root)) return raw_answer(std::move(payload));
  return admin_error(404, "this node does not hold all of that payload; it may have expired or been evicted");
}

}  // namespace quorumor::route
