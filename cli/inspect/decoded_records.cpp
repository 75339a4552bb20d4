// The signed contents that rumors carry.
#include "cli/inspect/decoded.h"
#include "cli/inspect/decoded_terms.h"
#include "defense/proof/equivocation.h"
#include "pki/times.h"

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

json::object decoded_fields(const Credential& c) {
  json::object out;
  out["id"] = to_hex(c.id);
  out["name"] = c.name;
  out["zone"] = c.zone;
  out["roles"] = json::array(c.roles.begin(), c.roles.end());
  if (c.draws) out["tip_of_draws"] = to_hex(c.draws->tip);
  out["identity_key"] = to_hex(c.identity);
  out["serial"] = number(c.serial);
  out["not_before"] = to_text(c.not_before);
  out["not_after"] = to_text(c.not_after);
  return out;
}

json::object decoded_fields(const Core& c) {
  json::object out;
  out["id"] = to_hex(c.id);
  out["serial"] = number(c.at.serial);
  out["generation"] = number(c.at.generation);
  out["incarnation"] = number(c.at.incarnation);
  out["session_key"] = to_hex(c.session_key);
  if (c.key_number != 0) out["key_number"] = std::to_string(c.key_number);
  out["leaving"] = c.leaving;
  out["next_event"] = number(c.next_event);
  out["body_digest"] = to_hex(c.body_digest);
  return out;
}

json::array feature_list(Features features) {
  const std::vector<std::string> names = feature_names(features);
  return json::array(names.begin(), names.end());
}

json::object decoded_fields(const Body& b) {
  json::object out;
  out["id"] = to_hex(b.id);
  out["protocol"] = std::to_string(b.protocol_min) + " to " + std::to_string(b.protocol_max);
  json::array endpoints;
  for (const Endpoint& e : b.endpoints) endpoints.push_back(json::string(e.to_string()));
  out["endpoints"] = std::move(endpoints);
  out["metadata"] = text_or_hex(b.metadata);
  if (b.fields.empty()) return out;
  const BodyFields fields = decode_body_fields(b.fields).value_or(BodyFields{});
  out["features"] = feature_list(fields.features);
  out["release"] = std::string(fields.release);
  if (!fields.root.empty()) out["root"] = to_hex(fields.root) + "...";
  out["unknown_fields"] = fields.skipped;
  return out;
}

json::object decoded_fields(const Accusation& a) {
  json::object out;
  out["accuser"] = to_hex(a.accuser);
  out["serial"] = number(a.serial);
  out["generation"] = number(a.generation);
  json::array epochs, subjects;
  for (const Epoch epoch : a.epochs) epochs.push_back(json::string(number(epoch)));
  for (const AccusedSubject& s : a.subjects) {
    json::object subject;
    subject["id"] = to_hex(s.id);
    subject["generation"] = number(s.generation);
    subject["incarnation"] = number(s.incarnation);
    subjects.push_back(std::move(subject));
  }
  out["epochs"] = std::move(epochs);
  out["subjects"] = std::move(subjects);
  return out;
}

json::object decoded_fields(const AnnouncementHead& a) {
  json::object out;
  out["kind"] = a.kind == AnnouncementKind::begin ? "begin" : "retire";
  out["epoch"] = number(a.epoch);
  out["signer"] = to_hex(a.signer);
  out["signer_serial"] = number(a.signer_serial);
  out["generation"] = number(a.generation);
  out["signed_at"] = to_text(a.signed_at);
  out["link_of_draws"] = to_hex(a.link);
  return out;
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
  json::array revocations;
  for (const Digest& digest : a.revocations) revocations.push_back(json::string(to_hex(digest)));
  out["revocations"] = std::move(revocations);
  return out;
}

json::object decoded_fields(const Revocation& r) {
  json::object out;
  out["id"] = to_hex(r.id);
  out["serial"] = number(r.serial);
  out["at"] = to_text(r.at);
  out["reason"] = r.reason;
  return out;
}

json::object decoded_fields(const ForceLeave& f) {
  json::object out;
  out["id"] = to_hex(f.id);
  out["generation"] = number(f.generation);
  out["at"] = to_text(f.at);
  return out;
}

json::object decoded_fields(const FeatureOrder& o) {
  json::object out;
  out["features"] = feature_list(o.features);
  out["at"] = to_text(o.at);
  out["unknown_fields"] = skipped_fields(o).value_or(0);
  return out;
}

json::object decoded_fields(const EventHeader& e) {
  json::object out;
  out["origin"] = to_hex(e.origin);
  out["serial"] = number(e.serial);
  out["generation"] = number(e.generation);
  out["sequence"] = number(e.sequence);
  out["at"] = to_text(e.at);
  out["ttl_ms"] = e.ttl.count();
  out["quorum"] = e.policy == EventPolicy::corroborated;
  out["query"] = e.policy == EventPolicy::question;
  out["name"] = e.name;
  if (e.is_large) out["large"] = true;
  out["payload_size"] = e.payload_size;
  out["payload_digest"] = to_hex(e.payload_digest);
  return out;
}

json::object decoded_fields(const Endorsement& e) {
  json::object out;
  out["key"] = to_hex(e.key);
  out["at"] = to_text(e.at);
  return out;
}

json::value content_or_hex(RumorKind kind, Bytes record) {
  auto decoded = decoded_record(kind, content_of(record));
  return decoded ? json::value(std::move(*decoded)) : json::value(json::string(to_hex(record)));
}

json::value story_json(const Proof& p, Bytes record) {
  if (p.kind != RumorKind::announcement) return content_or_hex(p.kind, record);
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
  out["credential"] = content_or_hex(RumorKind::credential, p.credential);
  return out;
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

constexpr std::array<const char*, kRumorKinds> kRumorNames = {"credential",  "core",         "body",
                                                              "accusation",  "announcement", "revocation",
                                                              "force-leave", "proof",        "event",
                                                              "endorsement", "feature-order"};

}  // namespace

const char* rumor_name(RumorKind kind) noexcept {
  if (kind == kTermRumor) return "term";
  return is_valid(kind) && !is_service_kind(kind) ? kRumorNames[static_cast<std::size_t>(kind) - 1] : "unknown";
}

std::string text_or_hex(Bytes bytes) {
  const bool is_text =
      std::all_of(bytes.begin(), bytes.end(), [](std::byte b) { return b >= std::byte{0x20} && b < std::byte{0x7f}; });
  return is_text ? std::string(as_text(bytes)) : "hex:" + to_hex(bytes);
}

std::optional<json::object> decoded_record(RumorKind kind, Bytes content) {
  if (kind == kTermRumor) return decoded_term(content);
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
      json::object reading;
      reading["format"] = rumor_name(kind);
      reading["signature"] = has_signature ? "present, not verified" : "none";
      for (auto& field : *fields) reading[field.key()] = std::move(field.value());
      readings.push_back(std::move(reading));
    }
  }
  if (readings.empty()) return std::nullopt;
  if (readings.size() == 1) return std::move(readings.front().get_object());
  json::object out;
  out["format"] = "one of several rumors";
  out["readings"] = std::move(readings);
  return out;
}

}  // namespace quorumor
