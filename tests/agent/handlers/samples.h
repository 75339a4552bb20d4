#pragma once

#include "agent/handlers/occasion.h"

namespace quorumor {

inline Event member_news(Event::Kind kind, const char* name, std::uint8_t id = 1) {
  Event out;
  out.kind = kind;
  out.name = name;
  out.id[0] = std::byte{id};
  return out;
}

inline Delivery user_news(const char* topic, const char* payload) {
  Delivery out{member_news(Event::Kind::user_event, "n2")};
  out.topic = topic;
  out.payload = to_vector(as_bytes(std::string_view(payload)));
  out.sent_at = WallTime{std::chrono::milliseconds{1234}};
  return out;
}

inline Delivery query_news(const char* topic, std::chrono::milliseconds timeout = 1h) {
  Delivery out = user_news(topic, "");
  out.kind = Event::Kind::query;
  out.ttl = timeout;
  return out;
}

inline Delivery large_news(const char* topic, std::string payload) {
  Delivery out = user_news(topic, "");
  out.large = make_payload(std::move(payload));
  out.manifest = {static_cast<std::uint32_t>(out.large->size()), hash("sample", {bytes_of(out.large).first(64)})};
  return out;
}

}  // namespace quorumor
