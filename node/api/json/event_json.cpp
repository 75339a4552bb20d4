#include "node/api/json/event_json.h"
#include "node/api/json/answers.h"
#include "node/api/json/requests.h"

#include "node/api/json/json_values.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace quorumor {

namespace json = boost::json;

namespace {

constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

Fallible<std::string> string_at(const json::object& object, std::string_view key, std::string fallback) {
  const json::value* value = object.if_contains(json::string_view(key.data(), key.size()));
  if (value == nullptr) return fallback;
  if (!value->is_string()) return misuse("\"" + std::string(key) + "\" must be a string");
  return std::string(value->get_string().data(), value->get_string().size());
}

Fallible<void> check_keys(const json::object& object) {
  for (const auto& entry : object) {
    const std::string_view key(entry.key().data(), entry.key().size());
    if (key == "name" || key == "payload" || key == "payload_encoding" || key == "ttl_ms" || key == "quorum") continue;
    return misuse(
        "unknown key in the body; known are \"name\", \"payload\", \"payload_encoding\", \"ttl_ms\" and \"quorum\"");
  }
  return success();
}

}  // namespace

void put_payload(json::object& out, Bytes payload) {
  const bool readable = is_printable_utf8(as_text(payload));
  out["payload"] = readable ? json_text(as_text(payload)) : json_text(to_base64(payload));
  out["payload_encoding"] = readable ? "text" : "base64";
}

std::string to_base64(Bytes bytes) {
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  for (; !bytes.empty(); bytes = bytes.subspan(std::min<std::size_t>(3, bytes.size()))) {
    std::uint32_t group = 0;
    for (std::size_t i = 0; i < 3; ++i) {
      group = (group << 8) | (i < bytes.size() ? std::to_integer<std::uint32_t>(bytes[i]) : 0U);
    }
    for (std::size_t i = 0; i < 4; ++i) {
      out += i <= bytes.size() ? kBase64[(group >> (18 - 6 * i)) & 0x3f] : '=';
    }
  }
  return out;
}

std::optional<ByteVector> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  const std::size_t padding = text.empty() ? 0 : (text.back() == '=') + (text[text.size() - 2] == '=');
  ByteVector out;
  std::uint32_t group = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool padded = i >= text.size() - padding;
    const std::size_t digit = padded ? 0 : kBase64.find(text[i]);
    if (digit == std::string_view::npos) return std::nullopt;
    group = (group << 6) | static_cast<std::uint32_t>(digit);
    if (i % 4 != 3) continue;
    for (const unsigned shift : {16U, 8U, 0U}) out.push_back(static_cast<std::byte>((group >> shift) & 0xff));
    group = 0;
  }
  out.resize(out.size() - padding);
  if (to_base64(out) != text) return std::nullopt;  // bits beside the last byte, or "=" in the wrong place
  return out;
}

Fallible<EventOrder> parse_event(std::string_view body) {
  boost::system::error_code error;
  const json::value value = json::parse(json::string_view(body.data(), body.size()), error);
  if (error) return misuse("the body is not JSON: " + error.message());
  if (!value.is_object()) return misuse("the body is not a JSON object");
  const json::object& object = value.get_object();
  BOOST_OUTCOME_TRYV(check_keys(object));
  EventOrder out;
  BOOST_OUTCOME_TRY(out.name, string_at(object, "name", ""));
  if (out.name.empty()) return misuse("\"name\" is missing: the event's name, 1 to 64 characters of [a-z0-9._-]");
  BOOST_OUTCOME_TRY(const std::string payload, string_at(object, "payload", ""));
  BOOST_OUTCOME_TRY(const std::string encoding, string_at(object, "payload_encoding", "text"));
  if (encoding == "base64") {
    auto bytes = from_base64(payload);
    if (!bytes) return misuse("\"payload\" is not base64 (RFC 4648, padded)");
    out.payload = std::move(*bytes);
  } else if (encoding == "text") {
    out.payload = to_vector(as_bytes(payload));
  } else {
    return misuse("\"payload_encoding\" must be \"text\" or \"base64\"");
  }
  if (const json::value* ttl = object.if_contains("ttl_ms")) {
    if (!ttl->is_int64() || ttl->get_int64() < kEventTtlMin.count() || ttl->get_int64() > kEventTtlMax.count()) {
      return misuse("\"ttl_ms\" must be a whole number of milliseconds from 1 to 3600000");
    }
    out.ttl = std::chrono::milliseconds{ttl->get_int64()};
  }
  if (const json::value* quorum = object.if_contains("quorum")) {
    if (!quorum->is_bool()) return misuse("\"quorum\" must be true or false");
    out.needs_quorum = quorum->get_bool();
  }
  return out;
}

std::string event_order_json(const EventOrder& order) {
  json::object out;
  out["name"] = json_text(order.name);
  put_payload(out, order.payload);
  out["ttl_ms"] = order.ttl.count();
  if (order.needs_quorum) out["quorum"] = true;
  return json::serialize(out);
}

json::object user_event_json(const Event& event) {
  json::object out;
  out["name"] = json_text(event.topic);
  put_payload(out, event.payload);
  out["sequence"] = json_text(std::to_string(event.sequence.value));
  out["sent"] = json_text(rfc3339(event.sent_at));
  out["ttl_ms"] = event.ttl.count();
  out["mode"] = event.kind == Event::Kind::query ? "query" : event.needs_quorum ? "quorum" : "signed";
  if (event.needs_quorum) {
    json::array signers;
    for (const std::string& name : event.signers) signers.push_back(json_text(name));
    out["signers"] = std::move(signers);
  }
  return out;
}

}  // namespace quorumor
