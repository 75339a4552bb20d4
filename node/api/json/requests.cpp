#include "node/api/json/requests.h"

#include "base/typed_text.h"
#include "crypto/identity/authorities.h"
#include "node/api/address.h"
#include "node/api/cluster_options.h"
#include "node/api/json/objects.h"
#include "wire/event_names.h"

#include <charconv>

namespace quorumor {
namespace {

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

}  // namespace

Fallible<std::vector<std::string>> parse_join(std::string_view body) {
  const char* const form = "\"endpoints\" must be an array of \"HOST:PORT\"";
  BOOST_OUTCOME_TRY(auto given,
                    parse_body<api::JoinBody>(body, "unknown key in the body; only \"endpoints\" is known", form));
  if (!given.endpoints) return misuse(form);
  if (given.endpoints->empty() || given.endpoints->size() > kJoinEndpointsMax) {
    return misuse("\"endpoints\" must hold 1 to " + std::to_string(kJoinEndpointsMax) + " addresses");
  }
  for (std::string& address : *given.endpoints) {
    BOOST_OUTCOME_TRY(address, complete_address(address, "endpoint"));
  }
  return std::move(*given.endpoints);
}

Fallible<std::string> parse_zone(std::string_view text) {
  std::string zone = word_from(text);
  if (is_valid_name(zone)) return zone;
  return misuse(
      "a zone's name is 1 to 64 characters of a-z, 0-9, '.', '_' and '-'; `quorumor members --detailed` shows each "
      "member's");
}

Fallible<EventOrder> parse_event(std::string_view body) {
  const char* const unknown =
      R"(unknown key in the body; known are "name", "payload", "payload_encoding", "ttl_ms", "quorum" and "zone")";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::EventBody>(body, unknown));
  EventOrder out;
  BOOST_OUTCOME_TRY(const ByteVector payload, read_message(given, out.name));
  out.payload = make_payload(Bytes(payload));
  if (given.ttl_ms) out.ttl = std::chrono::milliseconds(*given.ttl_ms);
  if (!is_ttl(out.ttl)) return misuse(std::string("\"ttl_ms\" ") + kMillisecondsRule);
  out.needs_quorum = given.quorum.value_or(false);
  if (given.zone) {
    BOOST_OUTCOME_TRY(out.zone, parse_zone(*given.zone));
  }
  return out;
}

std::string event_order_json(const EventOrder& order) {
  const auto [payload, encoding] = encode_payload(bytes_of(order.payload));
  api::EventBody out{order.name, payload, encoding, order.ttl.count()};
  if (order.needs_quorum) out.quorum = true;
  if (!order.zone.empty()) out.zone = order.zone;
  return api::json_text(out);
}

Fallible<Question> parse_question(std::string_view body) {
  const char* const unknown =
      "unknown key in the body; known are name, payload, payload_encoding, timeout_ms, nodes, tags, acks, "
      "large_answers, zone";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::QueryBody>(body, unknown));
  Question out;
  out.of = {given.nodes.value_or(api::Texts{}), given.tags.value_or(api::TextsMap{}), given.acks.value_or(true)};
  for (std::string& name : out.of.names) name = member_name_from(name);
  if (given.timeout_ms) out.timeout = std::chrono::milliseconds(*given.timeout_ms);
  if (!is_ttl(out.timeout)) return misuse(std::string("\"timeout_ms\" ") + kMillisecondsRule);
  BOOST_OUTCOME_TRY(out.payload, read_message(given, out.name));
  out.wants_large_answers = given.large_answers.value_or(false);
  if (given.zone) {
    BOOST_OUTCOME_TRY(out.of.zone, parse_zone(*given.zone));
  }
  return out;
}

std::string question_json(const Question& question) {
  const auto [payload, encoding] = encode_payload(question.payload);
  api::QueryBody out{
      question.name,         payload, encoding, question.timeout.count(), question.of.names, question.of.tags,
      question.of.wants_acks};
  if (question.wants_large_answers) out.large_answers = true;
  if (!question.of.zone.empty()) out.zone = question.of.zone;
  return api::json_text(out);
}

Fallible<TagChanges> parse_tag_changes(std::string_view body) {
  const char* const form =
      R"(the body must be {"set": {"KEY": "VALUE", ...}, "delete": ["KEY", ...]}, or one of the two)";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::TagsBody>(body, form, form));
  if (!given.set && !given.delete_) return misuse(form);
  TagChanges out;
  for (const std::string& key : given.delete_.value_or(api::Texts{})) out[key] = std::nullopt;
  for (const auto& [key, value] : given.set.value_or(api::TextMap{})) out[key] = value;
  return out;
}

std::string tag_changes_json(const TagChanges& changes) {
  api::TextMap set;
  api::Texts gone;
  for (const auto& [key, value] : changes) {
    if (value) set[key] = *value;
    if (!value) gone.push_back(key);
  }
  return api::json_text(api::TagsBody{set, gone});
}

Fallible<AuthorityOrder> parse_order(std::string_view body) {
  const char* const form =
      R"(the body must be {"record": "HEX"}, what `quorumor authority revoke` signed, and perhaps "endorsements")";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::OrderBody>(body, form, form));
  if (!given.record) return misuse(form);
  AuthorityOrder out{hex_bytes(*given.record)};
  if (out.record.empty()) return misuse("\"record\" is not hexadecimal");
  if (!given.endorsements) return out;
  const boost::json::array* const list = given.endorsements->if_array();
  if (list == nullptr || list->empty() || list->size() > kChainRecordsMax) {
    return misuse("\"endorsements\" must be an array of 1 to " + std::to_string(kChainRecordsMax) +
                  " strings of hexadecimal");
  }
  for (const boost::json::value& each : *list) {
    out.endorsements.push_back(hex_bytes(api::from_json<api::Text>(each)));
    if (!each.is_string() || out.endorsements.back().empty()) return misuse("an endorsement is not hexadecimal");
  }
  return out;
}

std::string order_json(const AuthorityOrder& order) {
  api::OrderBody out{to_hex(order.record)};
  const auto endorsements = api::list_of(order.endorsements, [](Bytes each) { return to_hex(each); });
  if (!endorsements.empty()) out.endorsements.emplace(api::to_json(endorsements));
  return api::json_text(out);
}

Fallible<RotateOptions> parse_rotate(std::string_view body) {
  RotateOptions out;
  if (body.empty()) return out;
  const char* const unknown =
      "unknown key in the body; a rotation takes suite, beta, epsilon, defense, path_attacker and epoch_interval_min";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::RotateBody>(body, unknown));
  if (given.suite) {
    BOOST_OUTCOME_TRY(out.suite, parse_suite(*given.suite, "suite"));
  }
  if (given.beta) {
    BOOST_OUTCOME_TRY(out.beta_ppm, parse_beta(*given.beta, "beta"));
  }
  if (given.epsilon) {
    BOOST_OUTCOME_TRY(out.epsilon_exponent, parse_epsilon(*given.epsilon, "epsilon"));
  }
  if (given.epoch_interval_min) {
    BOOST_OUTCOME_TRY(out.min_interval_s, parse_epoch_interval(*given.epoch_interval_min, "epoch_interval_min"));
  }
  if (given.defense) out.defense = *given.defense;
  if (given.path_attacker) out.path_attacker = *given.path_attacker;
  return out;
}

Fallible<Epoch> parse_retire(std::string_view body) {
  const char* const form = R"(the body must be {"through": "N"}, N the greatest epoch to retire)";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::RetireBody>(body, form, form));
  const std::uint64_t epoch = parse_whole_number(given.through.value_or("")).value_or(0);
  if (epoch == 0) return misuse(form);
  return Epoch{epoch};
}

Fallible<std::uint64_t> parse_adopt(std::string_view body) {
  const char* const form =
      R"(the body must be {"chain": "NAME"}, 16 hexadecimal digits as `quorumor keys list` shows them)";
  BOOST_OUTCOME_TRY(const auto given, parse_body<api::AdoptBody>(body, form, form));
  const std::string digits = given.chain.value_or("");
  std::uint64_t name = 0;
  const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), name, 16).ptr;
  if (digits.size() != 16 || end != digits.data() + digits.size()) return misuse(form);
  return name;
}

}  // namespace quorumor
