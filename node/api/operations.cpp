#include "node/api/operations.h"

#include "base/typed_text.h"
#include "membership/state/forget_member.h"
#include "node/api/address.h"
#include "node/api/cluster_options.h"
#include "node/api/feature_check.h"
#include "node/api/member_lookup.h"
#include "node/api/node_context.h"
#include "services/joining/commands.h"
#include "services/payloads/payloads.h"
#include "services/revocation/commands.h"
#include "wire/event_names.h"

#include <charconv>
#include <set>

namespace quorumor {

Fallible<std::string> parse_zone(std::string_view text) {
  std::string zone = word_from(text);
  if (is_valid_name(zone)) return zone;
  return misuse(
      "a zone's name is 1 to 64 characters of a-z, 0-9, '.', '_' and '-'; `quorumor members --detailed` shows each "
      "member's");
}

namespace api {
namespace {

// Bytes of answers that may wait for the asker: sixteen of the largest.
constexpr std::size_t kAnswersBacklog = 16 * limits::kLargePayload;

// Reads the name and returns the payload, which events and queries have in common.
template <class Body>
Fallible<ByteVector> read_message(const Body& body, std::string& name) {
  name = body.name.value_or("");
  if (name.empty()) return misuse(std::string("\"name\" is missing: the event's name, ") + kEventNameRule);
  return decode_field("payload", body.payload.value_or(""), body.payload_encoding);
}

bool is_ttl(std::chrono::milliseconds time) { return time >= kEventTtlMin && time <= kEventTtlMax; }

// Empty if the text is not hexadecimal.
ByteVector hex_bytes(const std::string& digits) { return from_hex(digits).value_or(ByteVector{}); }

// The core holds equal payloads once, so it may hold an earlier copy of this one.
std::optional<Manifest> manifest_of(const Payloads& payloads, const Payload& payload) {
  if (payload->size() <= limits::kEventPayload) return std::nullopt;
  for (const PayloadView& view : payloads.views()) {
    const Payload held = view.manifest.size == payload->size() ? payloads.find(view.manifest.root) : nullptr;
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

struct StartSync {
  QUORUMOR_FIELDS(StartSync, (Text, name));
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/sync",
      .has_query = true,
      .text =
          "Starts a sync with the member `?name=NAME`. No body. The answer has the `stream` number of its entry in "
          "`/v1/syncs`.",
      .status = 202,
      .not_found_status = 409};

  Fallible<void> validate() { return read_member_name("name", name); }
  Fallible<SyncBegun> serve(const NodeContext& c) const {
    BOOST_OUTCOME_TRY(const NodeId member, find_member_id(c.core, name));
    StreamId stream = 0;
    BOOST_OUTCOME_TRYV(c.runtime.command("no sync has begun", BeginSync{member, stream}));
    return SyncBegun{U64(stream)};
  }
};

struct Forget {
  QUORUMOR_FIELDS(Forget, (Text, name));
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/forget",
      .has_query = true,
      .text = "Removes the member `?name=NAME` from this node's list, unless it is alive. No body.",
      .not_found_status = 409};

  Fallible<void> validate() { return read_member_name("name", name); }
  Fallible<void> serve(const NodeContext& c) const {
    return c.runtime.command("it is forgotten until this node restarts", ForgetMember{name});
  }
};

struct LeaveCluster {
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/leave",
                                       .text = "Leaves the cluster and stops the agent. No body.",
                                       .status = 202};

  static NoResult serve(const NodeContext& c) {
    c.admin.program().leave();
    return {};
  }
};

struct LoadCredential {
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/renew",
                                       .text = "Loads and describes the node directory's new credential. No body."};

  static Fallible<RouteAnswer> serve(const NodeContext& c) {
    BOOST_OUTCOME_TRYV(c.runtime.renew());
    c.admin.program().renewed();
    return RouteAnswer{credential_text(c.runtime.credential(), c.wall_now())};
  }
};

struct LoadRenewals {
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/renewals",
                                       .text = "Spreads the renewals in the node's directory. No body.",
                                       .status = 202};

  static Fallible<void> serve(const NodeContext& c) { return c.runtime.take_renewals(); }
};

}  // namespace

// --- members ---

Fallible<void> JoinSeeds::validate() {
  if (!endpoints) return misuse(std::string(kInfo.form));
  if (endpoints->empty() || endpoints->size() > kJoinEndpointsMax) {
    return misuse("\"endpoints\" must hold 1 to " + std::to_string(kJoinEndpointsMax) + " addresses");
  }
  for (std::string& address : *endpoints) {
    BOOST_OUTCOME_TRY(address, complete_address(address, "endpoint"));
  }
  return success();
}

NoResult JoinSeeds::serve(const NodeContext& c) const {
  c.admin.join(endpoints.value_or(Texts{}));
  return {};
}

EditTags EditTags::of(const TagChanges& changes) {
  TextMap set;
  Texts gone;
  for (const auto& [key, value] : changes) {
    if (value) set[key] = *value;
    if (!value) gone.push_back(key);
  }
  return {set, gone};
}

Fallible<void> EditTags::validate() const {
  if (!set && !delete_) return misuse(std::string(kInfo.form));
  return success();
}

void EditTags::serve(const NodeContext& c, const Respond& respond) const {
  TagChanges changes;
  for (const std::string& key : delete_.value_or(Texts{})) changes[key] = std::nullopt;
  for (const auto& [key, value] : set.value_or(TextMap{})) {
    if (is_tag_key(key) && tag_needs_protocol_2(key) && !has_all(c.core.stats().features, kProtocol2)) {
      return respond(fail(ErrorCode::unsupported,
                          "tag " + key + ": a key with ':' needs protocol-2; rename it, or " + kEnableProtocol2));
    }
    changes[key] = value;
  }
  c.runtime.change_tags(changes, [respond](const Fallible<void>& result) { respond(answer_of(result)); });
}

// --- events and queries ---

Fallible<void> SendRawEvent::validate() {
  if (!is_event_name(name)) return misuse(std::string("name must be ") + kEventNameRule);
  if (!zone) return success();
  BOOST_OUTCOME_TRY(*zone, parse_zone(*zone));
  return success();
}

Fallible<EventSent> SendRawEvent::serve(const NodeContext& c) const {
  const EventPolicy policy = quorum ? EventPolicy::corroborated : EventPolicy::origin_signed;
  BOOST_OUTCOME_TRYV(check_zone_exists(c.core, zone.value_or("")));
  BOOST_OUTCOME_TRYV(
      c.runtime.broadcast_payload(name, payload, ttl_ms.value_or(kEventTtlDefault), policy, zone.value_or("")));
  const auto manifest = manifest_of(c.services().get<Payloads>(), payload);
  return manifest ? EventSent{true, manifest->size, to_hex(manifest->root)} : EventSent{true};
}

SendJsonEvent SendJsonEvent::of(const SendRawEvent& event) {
  const auto [text, encoding] = encode_payload(bytes_of(event.payload));
  SendJsonEvent out{event.name, text, encoding, event.ttl_ms.value_or(kEventTtlDefault).count(), {}, event.zone};
  if (event.quorum) out.quorum = true;
  return out;
}

Fallible<void> SendJsonEvent::validate() {
  BOOST_OUTCOME_TRY(const ByteVector bytes, read_message(*this, event.name));
  event.payload = make_payload(Bytes(bytes));
  event.ttl_ms = std::chrono::milliseconds(ttl_ms.value_or(kEventTtlDefault.count()));
  if (!is_ttl(*event.ttl_ms)) return misuse(std::string("\"ttl_ms\" ") + kMillisecondsRule);
  event.quorum = quorum.value_or(false);
  if (!zone) return success();
  BOOST_OUTCOME_TRY(event.zone.emplace(), parse_zone(*zone));
  return success();
}

SendQuery SendQuery::of(const Question& question) {
  const auto [text, encoding] = encode_payload(question.payload);
  SendQuery out{question.name,         text, encoding, question.timeout.count(), question.of.names, question.of.tags,
                question.of.wants_acks};
  if (question.wants_large_answers) out.large_answers = true;
  if (!question.of.zone.empty()) out.zone = question.of.zone;
  return out;
}

Fallible<void> SendQuery::validate() {
  question.of = {nodes.value_or(Texts{}), tags.value_or(TextsMap{}), acks.value_or(true)};
  for (std::string& member : question.of.names) member = member_name_from(member);
  if (timeout_ms) question.timeout = std::chrono::milliseconds(*timeout_ms);
  if (!is_ttl(question.timeout)) return misuse(std::string("\"timeout_ms\" ") + kMillisecondsRule);
  BOOST_OUTCOME_TRY(question.payload, read_message(*this, question.name));
  question.wants_large_answers = large_answers.value_or(false);
  if (!zone) return success();
  BOOST_OUTCOME_TRY(question.of.zone, parse_zone(*zone));
  return success();
}

Fallible<RouteAnswer> SendQuery::serve(const NodeContext& c) const {
  BOOST_OUTCOME_TRYV(check_zone_exists(c.core, question.of.zone));
  const auto lines = std::make_shared<LineQueue>(kAnswersBacklog);
  BOOST_OUTCOME_TRYV(c.runtime.ask(question, [&admin = c.admin, weak = std::weak_ptr(lines)](const QueryNews& news) {
    if (const auto open = weak.lock()) add_answer(*open, news);
    admin.on_lines();
  }));
  return RouteAnswer{.lines = lines};
}

// --- orders ---

OrderBody OrderBody::of(Bytes order, std::span<const ByteVector> standbys) {
  OrderBody out{to_hex(order)};
  if (!standbys.empty()) out.endorsements.emplace(to_json(list_of(standbys, [](Bytes each) { return to_hex(each); })));
  return out;
}

Fallible<void> OrderBody::validate() {
  if (!record) return misuse(std::string(PublishRevocation::kInfo.form));
  order = hex_bytes(*record);
  if (order.empty()) return misuse("\"record\" is not hexadecimal");
  if (!endorsements) return success();
  const boost::json::array* const list = endorsements->if_array();
  if (list == nullptr || list->empty() || list->size() > kChainRecordsMax) {
    return misuse("\"endorsements\" must be an array of 1 to " + std::to_string(kChainRecordsMax) +
                  " strings of hexadecimal");
  }
  for (const boost::json::value& each : *list) {
    standbys.push_back(hex_bytes(from_json<Text>(each)));
    if (!each.is_string() || standbys.back().empty()) return misuse("an endorsement is not hexadecimal");
  }
  return success();
}

// The endorsements come first, because the order's signature may need them. They stay if the order is refused.
void OrderBody::publish(RumorKind kind, const NodeContext& c, const Respond& respond) const {
  Fallible<void> taken = c.runtime.command(kInForce, Endorse{standbys});
  if (taken) taken = c.runtime.command(kInForce, PublishOrder{kind, order});
  if (!taken) return respond(taken.error());
  c.runtime.when_verdicts_stored([respond](const Fallible<void>& result) { respond(answer_of(result)); });
}

Fallible<void> PublishFeatures::read_query(std::string_view query) {
  is_forced = query == "force=true";
  if (!is_forced && !query.empty()) return misuse("the only query is ?force=true");
  return success();
}

Fallible<void> PublishFeatures::prepare(const NodeContext& c) const {
  if (is_record_size(RumorKind::features, order.size())) {
    const auto decoded = decode_feature_order(content_of(order));
    BOOST_OUTCOME_TRYV(check_supported("the order", decoded ? decoded.value().features : 0));
  }
  return is_forced ? success() : check_members_support(c.core, order);
}

// --- keys ---

Fallible<void> RotateKeys::validate() {
  if (suite) {
    BOOST_OUTCOME_TRY(options.suite, parse_suite(*suite, "suite"));
  }
  if (beta) {
    BOOST_OUTCOME_TRY(options.beta_ppm, parse_beta(*beta, "beta"));
  }
  if (epsilon) {
    BOOST_OUTCOME_TRY(options.epsilon_exponent, parse_epsilon(*epsilon, "epsilon"));
  }
  if (epoch_interval_min) {
    BOOST_OUTCOME_TRY(options.min_interval_s, parse_epoch_interval(*epoch_interval_min, "epoch_interval_min"));
  }
  if (defense) options.defense = *defense;
  if (path_attacker) options.path_attacker = *path_attacker;
  return success();
}

Fallible<Rotated> RotateKeys::serve(const NodeContext& c) const {
  BOOST_OUTCOME_TRY(const Epoch epoch, c.runtime.rotate(options));
  return Rotated{true, U64(epoch.value)};
}

Fallible<void> RetireKeys::validate() {
  epoch = Epoch{parse_whole_number(through.value_or("")).value_or(0)};
  if (epoch == Epoch{}) return misuse(std::string(kInfo.form));
  return success();
}

Fallible<void> RetireKeys::serve(const NodeContext& c) const { return c.runtime.retire(epoch); }

Fallible<void> AdoptKeys::validate() {
  const std::string digits = chain.value_or("");
  const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), name, 16).ptr;
  if (digits.size() != 16 || end != digits.data() + digits.size()) return misuse(std::string(kInfo.form));
  return success();
}

Fallible<void> AdoptKeys::serve(const NodeContext& c) const {
  return c.runtime.command("this node keeps its chain", AdoptChain{name});
}

}  // namespace api

std::vector<ServiceRoute> changing_routes() {
  using namespace api;
  return node_routes<JoinSeeds, LeaveCluster, EditTags, StartSync, Forget, SendJsonEvent, SendRawEvent, SendQuery,
                     RotateKeys, RetireKeys, AdoptKeys, PublishRevocation, PublishForceLeave, PublishFeatures,
                     LoadCredential, LoadRenewals>();
}

}  // namespace quorumor
