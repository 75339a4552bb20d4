// The operations of the node itself that have a body (services/operations/operation.h). They need the runtime or the
// program around the core, so they get a NodeContext. Those that only read are in readings.cpp.
//
// `validate` checks the fields and fills in the members after them. Every failure is a usage error of one line.
#pragma once

#include "node/api/json/objects.h"
#include "node/io/runtime/own_tags.h"
#include "services/events/selection.h"
#include "services/keys/keys.h"
#include "services/operations/request_text.h"

namespace quorumor {

class NodeContext;

// A zone's name as typed: without surrounding blanks, and in lower case.
Fallible<std::string> parse_zone(std::string_view text);

inline constexpr std::size_t kJoinEndpointsMax = 16;
inline constexpr std::chrono::milliseconds kEventTtlDefault{60'000};

namespace api {

// 1 to kJoinEndpointsMax addresses. Ports may be left out.
struct JoinSeeds {
  QUORUMOR_FIELDS(JoinSeeds, (Omittable<Texts>, endpoints));
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/join",
      .text =
          R"(Adds addresses to join through. Body: `{"endpoints": ["HOST:PORT"]}`. The results appear under `seeds` )"
          R"(in the status.)",
      .status = 202,
      .form = R"("endpoints" must be an array of "HOST:PORT", and no other key is known)"};

  Fallible<void> validate();
  NoResult serve(const NodeContext& c) const;
};

struct EditTags {
  QUORUMOR_FIELDS(EditTags, (Omittable<TextMap>, set), (Omittable<Texts>, delete_));
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/tags",
      .text =
          R"(Changes this node's tags. Body: `{"set": {"role": "web"}, "delete": ["old"]}`. Both keys are optional.)",
      .status = 202,
      .wait = OperationInfo::Wait::disk,
      .form = R"(the body must be {"set": {"KEY": "VALUE", ...}, "delete": ["KEY", ...]}, or one of the two)"};

  static EditTags of(const TagChanges& changes);
  Fallible<void> validate() const;
  void serve(const NodeContext& c, const Respond& respond) const;
};

struct SendRawEvent {
  QUORUMOR_FIELDS(SendRawEvent, (Text, name), (Omittable<std::chrono::milliseconds>, ttl_ms), (bool, quorum),
                  (Omittable<Text>, zone), (Payload, payload));
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/event/raw",
      .has_query = true,
      .text =
          "Sends the body, up to 16 MiB, as the payload of the event `?name=NAME`. Also takes `ttl_ms`, `quorum` and "
          "`zone`.",
      .status = 202};

  Fallible<void> validate();
  Fallible<EventSent> serve(const NodeContext& c) const;
};

struct SendJsonEvent {
  QUORUMOR_FIELDS(SendJsonEvent, (Omittable<Text>, name), (Omittable<Text>, payload),
                  (Omittable<Text>, payload_encoding), (Omittable<Integer>, ttl_ms), (Omittable<bool>, quorum),
                  (Omittable<Text>, zone));
  SendRawEvent event{};
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/event",
      .text =
          R"(Sends an event. Body: `{"name": "deploy", "payload": "v2", "payload_encoding": "text", "ttl_ms": 60000, )"
          R"("quorum": false}`. Only `name` is required. The encoding is `text` or `base64`. For a payload of more )"
          R"(than 512 bytes, the answer has its `size` and `root`. With `zone`, only the members of that zone get )"
          R"(the event.)",
      .status = 202};

  static SendJsonEvent of(const SendRawEvent& event);
  Fallible<void> validate();
  Fallible<EventSent> serve(const NodeContext& c) const { return event.serve(c); }
};

struct SendQuery {
  QUORUMOR_FIELDS(SendQuery, (Omittable<Text>, name), (Omittable<Text>, payload), (Omittable<Text>, payload_encoding),
                  (Omittable<Integer>, timeout_ms), (Omittable<Texts>, nodes), (Omittable<TextsMap>, tags),
                  (Omittable<bool>, acks), (Omittable<bool>, large_answers), (Omittable<Text>, zone));
  Question question{};
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/query",
      .text =
          R"(Sends a query. Body: `{"name": "load", "payload": "", "payload_encoding": "text", "timeout_ms": 10000, )"
          R"("nodes": ["n2"], "tags": {"role": ["web"]}, "acks": true, "large_answers": false}`. Only `name` is )"
          R"(required. Streams one line per answer (`member`, `status`, `payload`, `truncated`), then a summary )"
          R"((`asked`, `answered`, `no_answer`). Without `large_answers`, an answer is cut to 900 bytes. With it, )"
          R"(an answer may have 16 MiB, and all large answers together 64 MiB. With `zone`, only the members of that )"
          R"(zone are asked. An answer from another pool has `pool`.)"};

  static SendQuery of(const Question& question);
  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const NodeContext& c) const;
};

// An order as sent on the wire (content || signature, wire/verdict_kinds.h), with the endorsements that its signature
// may need: the cluster may not know the standby authority that signed it yet.
struct OrderBody {
  QUORUMOR_FIELDS(OrderBody, (Omittable<Text>, record), (Omittable<boost::json::value>, endorsements));
  ByteVector order{};
  std::vector<ByteVector> standbys{};  // at most kChainRecordsMax

  static OrderBody of(Bytes order, std::span<const ByteVector> standbys = {});
  Fallible<void> validate();
  void publish(RumorKind kind, const NodeContext& c, const Respond& respond) const;
};

constexpr OperationInfo order_info(std::string_view path, std::string_view text) noexcept {
  return {
      .method = "POST",
      .path = path,
      .text = text,
      .status = 202,
      .wait = OperationInfo::Wait::disk,
      .form =
          R"(the body must be {"record": "HEX"}, what `quorumor authority revoke` signed, and perhaps "endorsements")"};
}

struct PublishRevocation : OrderBody {
  static constexpr OperationInfo kInfo = order_info(
      "/v1/revoke",
      R"(Publishes a revocation. Body: `{"record": "HEX"}`, plus `"endorsements": ["HEX"]` if a standby authority )"
      R"(signed it.)");

  void serve(const NodeContext& c, const Respond& respond) const { publish(RumorKind::revocation, c, respond); }
};

struct PublishForceLeave : OrderBody {
  static constexpr OperationInfo kInfo =
      order_info("/v1/force-leave", "Publishes a forced leave. Same body as `/v1/revoke`.");

  void serve(const NodeContext& c, const Respond& respond) const { publish(RumorKind::force_leave, c, respond); }
};

struct PublishFeatures : OrderBody {
  bool is_forced = false;
  static constexpr OperationInfo kInfo = order_info(
      "/v1/enable",
      "Publishes a feature order. Same body as `/v1/revoke`. Answers 409 and names the live members that are too old, "
      "unless `?force=true` is given.");

  Fallible<void> read_query(std::string_view query);
  Fallible<void> prepare(const NodeContext& c) const;
  void serve(const NodeContext& c, const Respond& respond) const { publish(RumorKind::features, c, respond); }
};

// The values are written as in a configuration file. An empty body changes no parameter.
struct RotateKeys {
  QUORUMOR_FIELDS(RotateKeys, (Omittable<Text>, suite), (Omittable<Text>, beta), (Omittable<Text>, epsilon),
                  (Omittable<Text>, epoch_interval_min), (Omittable<bool>, defense), (Omittable<bool>, path_attacker));
  RotateOptions options{};
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/keys/rotate",
      .text = R"(Starts a rotation on a keymaster and returns the new `epoch`. Optional body, with any of these keys: )"
              R"(`{"suite": "aes-256-gcm", "beta": "0.1", "epsilon": "1e-4", "defense": true, "path_attacker": false, )"
              R"("epoch_interval_min": "5m"}`.)",
      .status = 202};

  Fallible<void> validate();
  Fallible<Rotated> serve(const NodeContext& c) const;
};

struct RetireKeys {
  QUORUMOR_FIELDS(RetireKeys, (Omittable<Text>, through));
  Epoch epoch{};
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/keys/retire",
                                       .text = R"(Retires all epochs up to a number. Body: `{"through": "6"}`.)",
                                       .status = 202,
                                       .form = R"(the body must be {"through": "N"}, N the greatest epoch to retire)"};

  Fallible<void> validate();
  Fallible<void> serve(const NodeContext& c) const;
};

struct AdoptKeys {
  QUORUMOR_FIELDS(AdoptKeys, (Omittable<Text>, chain));
  std::uint64_t name = 0;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/keys/adopt",
      .text = R"(Replaces this node's keys with another chain. Body: `{"chain": "3fa9c04d2e11b7a8"}`.)",
      .status = 202,
      .form = R"(the body must be {"chain": "NAME"}, 16 hexadecimal digits as `quorumor keys list` shows them)"};

  Fallible<void> validate();
  Fallible<void> serve(const NodeContext& c) const;
};

}  // namespace api
}  // namespace quorumor
