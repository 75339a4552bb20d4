// The signed contents that rumors carry.
#include "cli/inspect/decoded.h"
#include "cli/inspect/decoded_terms.h"
#include "defense/proof/equivocation.h"
#include "pki/times.h"
#include "wire/admission_records.h"
#include "wire/closure.h"
#include "wire/verdict_kinds.h"

#include <boost/json/array.hpp>

#include <algorithm>
#include <array>

namespace quorumor {
namespace {

namespace json = boost::json;

// 64 bits as text: readers of JSON may round numbers.
template <class T>
std::string number(const T& strong) {
  return std::to_string(strong.value);
}

// Shows the fields that a record's layout lists (base/layout.h).
struct ShownFields {
  json::object out;

  void operator()(const char* name, const auto& value) { out[name] = shown(value); }
  void operator()(const char* name, const auto& list, std::size_t) {
    out[name] = json_list(list, [](const auto& item) { return shown(item); });
  }
  void operator()(const char*, EventPolicy policy) {
    out["quorum"] = policy == EventPolicy::corroborated;
    out["query"] = policy == EventPolicy::question;
  }
  void implied(const char* name, bool is_set) {
    if (is_set) out[name] = true;
  }

  static std::uint32_t shown(std::uint32_t value) { return value; }
  static std::string shown(WallTime time) { return to_text(time); }
  static std::int64_t shown(std::chrono::milliseconds span) { return span.count(); }
  static std::string shown(const std::string& text) { return text; }
  static std::string shown(Bytes bytes) { return to_hex(bytes); }
  template <class Tag>
  static std::string shown(Strong<Tag> strong) {
    return number(strong);
  }
  static json::object shown(const AccusedSubject& subject) { return of(subject); }

  template <class Record>
  static json::object of(const Record& record) {
    ShownFields fields;
    Record::layout(record, fields);
    return std::move(fields.out);
  }
};

// For each record that has no function of its own below.
json::object decoded_fields(const auto& record) { return ShownFields::of(record); }

json::object decoded_fields(const Credential& c) {
  json::object out{{"id", to_hex(c.id)},
                   {"name", c.name},
                   {"zone", c.zone},
                   {"roles", json::array(c.roles.begin(), c.roles.end())}};
  if (c.draws) out["tip_of_draws"] = to_hex(c.draws->tip);
  out["identity_key"] = to_hex(c.identity);
  out["serial"] = number(c.serial);
  out["not_before"] = to_text(c.not_before);
  out["not_after"] = to_text(c.not_after);
  return out;
}

json::object decoded_fields(const Core& c) {
  json::object out{{"id", to_hex(c.id)},
                   {"serial", number(c.at.serial)},
                   {"generation", number(c.at.generation)},
                   {"incarnation", number(c.at.incarnation)},
                   {"session_key", to_hex(c.session_key)}};
  if (c.key_number != 0) out["key_number"] = std::to_string(c.key_number);
  out["leaving"] = c.leaving;
  out["next_event"] = number(c.next_event);
  out["body_digest"] = to_hex(c.body_digest);
  return out;
}

json::object decoded_fields(const Body& b) {
  json::object out{{"id", to_hex(b.id)},
                   {"protocol", std::to_string(b.protocol_min) + " to " + std::to_string(b.protocol_max)},
                   {"endpoints", json_list(b.endpoints, [](const Endpoint& e) { return e.to_string(); })},
                   {"metadata", text_or_hex(b.metadata)}};
  if (b.fields.empty()) return out;
  const BodyFields fields = decode_body_fields(b.fields).value_or(BodyFields{});
  out["features"] = feature_list(fields.features);
  out["release"] = std::string(fields.release);
  if (!fields.root.empty()) out["root"] = to_hex(fields.root) + "...";
  if (!fields.former_events.empty()) {
    out["former_events"] = json_list(FormerEvents(fields.former_events).lasts(), [](const FormerEvents::Last& last) {
      return json::object{{"generation", number(last.generation)}, {"last", number(last.sequence)}};
    });
  }
  out["unknown_fields"] = fields.skipped;
  return out;
}

json::object decoded_fields(const AnnouncementHead& a) {
  return json::object{{"kind", a.kind == AnnouncementKind::begin ? "begin" : "retire"},
                      {"epoch", number(a.epoch)},
                      {"signer", to_hex(a.signer)},
                      {"signer_serial", number(a.signer_serial)},
                      {"generation", number(a.generation)},
                      {"signed_at", to_text(a.signed_at)},
                      {"link_of_draws", to_hex(a.link)}};
}

json::object decoded_fields(const Announcement& a) {
  json::object out = decoded_fields(static_cast<const AnnouncementHead&>(a));
  out["predecessor"] = to_hex(a.predecessor);
  out["commitment"] = to_hex(a.commitment);
  out["suite"] = a.parameters.suite == Suite::aes256_gcm ? "aes-256-gcm" : "chacha20-poly1305";
  out["defense"] = a.parameters.defense;
  out["path_attacker"] = a.parameters.path_attacker;
  out["census"] = a.census;
  out["beta_ppm"] = a.parameters.beta_ppm;
  out["epsilon"] = "1e-" + std::to_string(a.parameters.epsilon_exponent);
  out["min_interval_s"] = a.parameters.min_interval_s;
  if (a.parameters.features != 0) out["features"] = feature_list(a.parameters.features);
  out["revocations"] = hex_list(a.revocations);
  return out;
}

json::object decoded_fields(const FeatureOrder& o) {
  json::object out = ShownFields::of(o);
  out["features"] = feature_list(o.features);
  out["unknown_fields"] = skipped_fields(o).value_or(0);
  return out;
}

json::value story_json(const Proof& p, Bytes record) {
  if (p.kind != RumorKind::announcement) return record_value(p.kind, record);
  const auto statement = decode_statement(content_of(record));
  return statement ? json::value(decoded_fields(statement.value())) : json::value(json::string(to_hex(record)));
}

json::object decoded_fields(const Proof& p) {
  json::object out;
  const auto conviction = conviction_of(p);
  out["convicts"] = conviction   ? to_hex(conviction->id)
                    : copy_of(p) ? "nobody: it shows that two processes ran as one member"
                                 : "nobody: it shows nothing that an honest member does not sign";
  out["one"] = story_json(p, p.first);
  if (!p.second.empty()) out["other"] = story_json(p, p.second);
  out["credential"] = record_value(RumorKind::credential, p.credential);
  return out;
}

json::object decoded_fields(const AdmissionRecord& a) {
  return {{"invitation", to_hex(a.admitted.invitation)},
          {"keymaster", to_hex(a.admitted.keymaster)},
          {"number", a.admitted.number},
          {"digest", to_hex(a.admitted.digest)},
          {"credential", decoded_fields(a.credential)}};
}

json::object decoded_fields(const Repeat& r) {
  return {{"one", decoded_fields(r[0])}, {"other", decoded_fields(r[1])}};
}

template <class Decoded>
std::optional<json::object> fields_if(const Decoded& decoded) {
  if (!decoded) return std::nullopt;
  return decoded_fields(decoded.value());
}

std::optional<json::object> decoded_term(Bytes content) {
  Reader in(content);
  const auto term = read_term(in);
  if (!term || !in.finish()) return std::nullopt;
  return term_fields(*term);
}

// The decoders of admissions take the signature too.
std::optional<json::object> decoded_whole_record(RumorKind kind, Bytes record) {
  if (kind == kLatestAdmissionRumor) return fields_if(decode_admission_record(record));
  if (kind == kRepeatRumor) return fields_if(decode_repeat(record));
  return decoded_record(kind, is_signed(kind) ? content_of(record) : record);
}

}  // namespace

const char* rumor_name(RumorKind kind) noexcept {
  if (const VerdictKind* const verdict = find_verdict(kind)) return verdict->name;
  switch (kind) {
    case RumorKind::credential: return "credential";
    case RumorKind::core: return "core";
    case RumorKind::body: return "body";
    case RumorKind::accusation: return "accusation";
    case RumorKind::announcement: return "announcement";
    case RumorKind::event: return "event";
    default: return "unknown";
  }
}

std::string text_or_hex(Bytes bytes) {
  const bool is_text =
      std::all_of(bytes.begin(), bytes.end(), [](std::byte b) { return b >= std::byte{0x20} && b < std::byte{0x7f}; });
  return is_text ? std::string(as_text(bytes)) : "hex:" + to_hex(bytes);
}

json::array feature_list(Features features) {
  const std::vector<std::string> names = feature_names(features);
  return json::array(names.begin(), names.end());
}

json::value record_value(RumorKind kind, Bytes record) {
  if (is_signed(kind) && !is_signed_record(record)) return nullptr;
  auto fields = decoded_whole_record(kind, record);
  return fields ? json::value(std::move(*fields)) : json::value(json::string(to_hex(record)));
}

std::optional<json::object> decoded_record(RumorKind kind, Bytes content) {
  if (kind == kTermRumor) return decoded_term(content);
  if (kind == kClosureRumor) return fields_if(decode_closure(content));
  switch (kind) {
    case RumorKind::credential: return fields_if(decode_credential(content));
    case RumorKind::core: return fields_if(decode_core(content));
    case RumorKind::body: return fields_if(decode_body(content));
    case RumorKind::accusation: return fields_if(decode_accusation(content));
    case RumorKind::announcement: return fields_if(decode_announcement(content));
    case RumorKind::revocation: return fields_if(decode_revocation(content));
    case RumorKind::force_leave: return fields_if(decode_force_leave(content));
    case RumorKind::proof: return fields_if(decode_proof(content));
    case RumorKind::event: return fields_if(decode_event(content));
    case RumorKind::endorsement: return fields_if(decode_endorsement(content));
    case RumorKind::features: return fields_if(decode_feature_order(content));
  }
  return std::nullopt;
}

// A record does not name its kind, and a signature looks like any other bytes, so several readings may fit.
std::optional<json::object> decoded_rumor(Bytes record) {
  json::array readings;
  for (const bool has_signature : {true, false}) {
    for (unsigned k = 1; k <= kRumorKinds + 1; ++k) {
      const auto kind = k <= kRumorKinds ? static_cast<RumorKind>(k) : kTermRumor;
      if (has_signature && !(is_signed(kind) && is_signed_record(record))) continue;
      auto fields = decoded_record(kind, has_signature ? content_of(record) : record);
      if (!fields) continue;
      json::object reading{{"format", rumor_name(kind)},
                           {"signature", has_signature ? "present, not verified" : "none"}};
      for (auto& field : *fields) reading[field.key()] = std::move(field.value());
      readings.push_back(std::move(reading));
    }
  }
  if (readings.empty()) return std::nullopt;
  if (readings.size() == 1) return std::move(readings.front().get_object());
  return json::object{{"format", "one of several rumors"}, {"readings", std::move(readings)}};
}

}  // namespace quorumor
