// Datagrams, the messages inside them, and streams.
#include "cli/inspect/decoded.h"
#include "cli/inspect/decoded_terms.h"
#include "membership/table/precedence.h"
#include "node/core/services.h"
#include "services/state/state_wire.h"
#include "wire/frame.h"
#include "wire/refusal_name.h"
#include "wire/stream.h"

#include <boost/json/array.hpp>

#include <algorithm>
#include <array>
#include <vector>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr const char* kNotShown = "present, not shown";
constexpr std::array<const char*, kMessageKinds> kDecodedMessages = {"ping",      "ack",   "nack", "relay",
                                                                     "relayed",   "hint",  "want", "epoch_key_request",
                                                                     "epoch_key", "answer"};
constexpr std::array<const char*, kStreamKinds> kDecodedStreams = {"hello",  "ring", "rumors", "done",
                                                                   "belief", "tree", "over"};

// The name of the service that has this kind of message or rumor.
template <class HasKind>
std::string service_with(const HasKind& has_kind) {
  const auto services = declared_services();
  const auto found = std::find_if(services.begin(), services.end(), has_kind);
  return std::string(found == services.end() ? "unknown" : (*found)->name);
}

json::object service_rumor_json(const Rumor& rumor) {
  json::object out;
  out["rumor"] = service_with([&](const ServiceDeclaration* service) {
    return std::find(service->rumors.begin(), service->rumors.end(), rumor.kind) != service->rumors.end();
  });
  const bool is_head = rumor.kind == kStateRumor && rumor.record.size() == StateHead::kRecordSize;
  const auto head = is_head ? decode_state_head(rumor.record.first(StateHead::kContentSize)) : std::nullopt;
  if (head) {
    out["owner"] = to_hex(head->owner);
    out["generation"] = std::to_string(head->generation.value);
    out["version"] = std::to_string(head->version);
    out["size"] = head->size;
    out["root"] = to_hex(head->root);
  } else if (const auto term = rumor.kind == kTermRumor ? decode_term_record(rumor.record) : std::nullopt) {
    out["term"] = term_fields(*term);
  } else {
    out["undecodable"] = to_hex(rumor.record);
  }
  out["payload"] = text_or_hex(rumor.payload);
  return out;
}

void add_manifest(json::object& out, Bytes bytes) {
  const auto manifest = decode_manifest(bytes);
  if (manifest) out["manifest"] = json::object{{"size", manifest->size}, {"root", to_hex(manifest->root)}};
}

json::object rumor_json(const Rumor& rumor) {
  if (is_service_kind(rumor.kind)) return service_rumor_json(rumor);
  json::object out;
  out["rumor"] = rumor_name(rumor.kind);
  if (auto fields = decoded_record(rumor.kind, rumor.content())) {
    for (auto& field : *fields) out[field.key()] = std::move(field.value());
  } else {
    out["undecodable"] = to_hex(rumor.record);
  }
  if (rumor.kind == RumorKind::event) out["payload"] = text_or_hex(rumor.payload);
  if (out.contains("large")) add_manifest(out, rumor.payload);
  return out;
}

json::object belief_json(const Belief& belief) {
  return json::object{{"state", to_string(belief.state)},
                      {"generation", std::to_string(belief.generation.value)},
                      {"incarnation", std::to_string(belief.incarnation.value)}};
}

json::object want_json(const WantItem& item) {
  return {{"rumor", rumor_name(item.kind)}, {"id", to_hex(item.id)}, {"coordinate", std::to_string(item.coordinate)}};
}

void add_own_fields(json::object& out, const Message& m) {
  switch (m.kind) {
    case MessageKind::relay:
    case MessageKind::relayed:
      out["peer"] = to_hex(m.peer);
      out["sealed_bytes"] = m.sealed.size();
      break;
    case MessageKind::hint:
      out["subject"] = to_hex(m.peer);
      out["generation"] = std::to_string(m.generation.value);
      out["incarnation"] = std::to_string(m.incarnation.value);
      break;
    case MessageKind::want: out["wants"] = json_list(m.wants, want_json); break;
    case MessageKind::epoch_key: out["key"] = kNotShown; [[fallthrough]];
    case MessageKind::epoch_key_request: out["epoch"] = std::to_string(m.epoch.value); break;
    case MessageKind::answer:
      out["status"] = static_cast<int>(m.status);
      out["receipt"] = m.is_receipt;
      out["answer"] = text_or_hex(m.answer);
      out["truncated"] = m.is_truncated;
      add_manifest(out, m.manifest);
      break;
    default: break;
  }
  if (!is_service_kind(m.kind)) return;
  out["kind"] = static_cast<int>(m.kind);
  out["service"] = service_with([&](const ServiceDeclaration* service) {
    const auto is_it = [&](const MessageRule& rule) { return rule.kind == m.kind; };
    return std::any_of(service->messages.begin(), service->messages.end(), is_it);
  });
  out["payload"] = text_or_hex(m.payload);
}

json::object message_json(const Message& m) {
  json::object out;
  out["format"] = "message";
  const char* const name = is_service_kind(m.kind) ? "service" : kDecodedMessages[static_cast<std::size_t>(m.kind)];
  out["message"] = m.is_unknown ? "unknown" : name;
  if (m.skipped != 0) out["unknown_rumors"] = m.skipped;
  out["sequence"] = std::to_string(m.sequence.value);
  add_own_fields(out, m);
  out["newest_epoch"] = std::to_string(m.newest_epoch.value);
  out["digest"] = std::to_string(m.digest);
  out["belief"] = belief_json(m.belief);
  out["next_event"] = m.next_event;
  if (m.event_summary != 0) out["event_summary"] = m.event_summary;
  out["rumors"] = json_list(m.rumors, rumor_json);
  return out;
}

json::object ring_view_json(const RingView& ring) {
  json::object out{{"floor", std::to_string(ring.floor.value)}, {"provisional", ring.provisional}};
  json::array entries;
  for (const RingEntryView& entry : ring.entries) {
    json::object one = rumor_json({RumorKind::announcement, entry.announcement, {}});
    one["key"] = entry.key.empty() ? "none" : kNotShown;
    entries.push_back(std::move(one));
  }
  out["entries"] = std::move(entries);
  out["links"] = ring.chain.size();
  return out;
}

json::object stream_message_json(const StreamMessage& m) {
  json::object out;
  out["message"] = m.is_unknown ? "unknown" : kDecodedStreams[static_cast<std::size_t>(m.kind)];
  if (m.skipped != 0) out["unknown_rumors"] = m.skipped;
  if (m.kind == StreamKind::hello) {
    out["protocol"] = std::to_string(m.hello.version_min) + " to " + std::to_string(m.hello.version_max);
    out["probe"] = m.hello.probe;
    out["credential"] = rumor_json({RumorKind::credential, m.hello.credential, {}});
    out["endorsements"] = m.hello.endorsements.size();
  }
  if (m.kind == StreamKind::ring) out["ring"] = ring_view_json(m.ring);
  if (m.kind == StreamKind::belief) out["belief"] = belief_json(m.belief);
  if (m.kind == StreamKind::rumors) out["rumors"] = json_list(m.rumors, rumor_json);
  if (m.kind == StreamKind::tree) {
    out["branches"] = m.tree.branches.size();
    out["members"] = m.tree.ids.size();
    out["wants"] = m.tree.wants.size();
  }
  return out;
}

// The decoders want their bytes at a multiple of 8.
std::vector<std::uint64_t> aligned(Bytes bytes) {
  std::vector<std::uint64_t> out((bytes.size() + 7) / 8);
  if (!bytes.empty()) std::memcpy(out.data(), bytes.data(), bytes.size());
  return out;
}

void add_fields(json::object& out, const Introduction& introduction) {
  out["reply"] = introduction.reply;
  out["credential"] = rumor_json({RumorKind::credential, introduction.credential, {}});
  out["core"] = rumor_json({RumorKind::core, introduction.core, {}});
}

void add_introduction(json::object& out, Bytes frame, const Keyring::Entry& epoch, const NodeId& receiver) {
  std::array<std::uint64_t, limits::kDatagram / 8> space{};
  const auto plain = std::as_writable_bytes(std::span(space)).first(frame.size() - limits::kLongOverhead);
  const bool is_open =
      open_long(plain, frame, receiver, epoch.secrets) || open_long(plain, frame, NodeId{}, epoch.secrets);
  Introduction introduction;
  if (!is_open || !decode_introduction(plain, introduction)) {
    out["content"] = "for another receiver, or forged";
    return;
  }
  add_fields(out, introduction);
}

// One frame, taken off `rest`; without keys nobody can tell where an introduction ends.
json::object take_frame(Bytes& rest, const FrameHead& head, const DatagramKeys* keys) {
  Bytes frame = std::exchange(rest, {});
  json::object out{{"frame", head.type == kLongType ? "introduction" : "short"}, {"epoch_tag", to_hex(head.tag)}};
  const Keyring::Entry* epoch = keys == nullptr ? nullptr : keys->ring.find_tag(head.tag);
  if (epoch == nullptr) {
    out["bytes"] = frame.size();
    out["content"] = keys == nullptr ? "sealed" : "sealed under an epoch that this ring does not have";
    return out;
  }
  out["epoch"] = std::to_string(epoch->epoch().value);
  if (head.type == kShortType) {
    const ShortHeader header = unmask_short(frame, keys->receiver, epoch->secrets);
    ByteArray<8> prefix{};
    store_le(prefix.data(), header.sender_prefix);
    out["bytes"] = frame.size();
    out["sender"] = to_hex(prefix) + "...";
    out["counter"] = std::to_string(FrameCounter::unpack(header.counter).value);
    out["content"] = "sealed between its two members; no file has the key";
    return out;
  }
  const auto whole = split_long(frame, epoch->secrets);
  out["bytes"] = whole ? whole.value().size() : frame.size();
  if (!whole) {
    out["content"] = "forged";
    return out;
  }
  rest = frame.subspan(whole.value().size());
  add_introduction(out, whole.value(), *epoch, keys->receiver);
  return out;
}

}  // namespace

std::optional<json::object> decoded_message(Bytes plain) {
  const auto words = aligned(plain);
  const Bytes bytes = std::as_bytes(std::span(words)).first(plain.size());
  Message message;
  if (decode_message(bytes, message)) return message_json(message);
  return std::nullopt;
}

std::optional<json::object> decoded_introduction(Bytes plain) {
  const auto words = aligned(plain);
  Introduction introduction;
  if (!decode_introduction(std::as_bytes(std::span(words)).first(plain.size()), introduction)) return std::nullopt;
  json::object out;
  out["format"] = "introduction";
  add_fields(out, introduction);
  return out;
}

std::optional<json::object> decoded_stream(Bytes stream) {
  StreamReader reader(limits::kStreamMessage);
  json::array messages;
  while (!stream.empty()) {
    const StreamReader::Next next = reader.next(stream);
    if (next.status == StreamReader::Status::refusal && stream.empty()) {
      messages.push_back(json::object{{"message", "refusal"}, {"reason", refusal_name(next.refusal)}});
      break;
    }
    StreamMessage message;
    if (next.status != StreamReader::Status::frame || !decode_stream_message(next.frame, message)) return std::nullopt;
    messages.push_back(stream_message_json(message));
  }
  if (messages.empty()) return std::nullopt;
  return json::object{{"format", "stream"}, {"messages", std::move(messages)}};
}

std::optional<json::object> decoded_datagram(Bytes datagram, const DatagramKeys* keys) {
  json::object out{{"format", "datagram"}, {"bytes", datagram.size()}};
  json::array frames;
  while (!datagram.empty()) {
    const auto head = parse_head(datagram);
    if (!head && frames.empty()) return std::nullopt;
    if (!head) {
      out["rest"] = to_hex(datagram);
      break;
    }
    frames.push_back(take_frame(datagram, head.value(), keys));
  }
  if (frames.empty()) return std::nullopt;
  out["frames"] = std::move(frames);
  return out;
}

}  // namespace quorumor
