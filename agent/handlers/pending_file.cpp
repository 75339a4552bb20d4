#include "agent/handlers/pending_file.h"

#include "base/assert.h"
#include "base/codec.h"
#include "base/magics.h"
#include "base/names.h"
#include "crypto/primitives/hash.h"
#include "services/access/allow_rules.h"
#include "services/access/signatory.h"
#include "services/messages/operations.h"
#include "services/state/state_image.h"
#include "wire/event_names.h"
#include "wire/records.h"

namespace quorumor {
namespace {

constexpr std::size_t kFixedFieldsMost = 128;  // bytes of a record, without its names and payload
constexpr std::size_t kNoticeReasonMax = 1024;

enum class Record : std::uint8_t {
  handler = 1,
  run = 2,
  done = 3,
  payload = 4,
  data_run = 5,
  route = 6,
  senders = 7,
  signatures = 8,
  mark = 9,
  no_handlers = 10,
  key = 11,
  finished = 12,
  notice = 13
};

template <class Write>
void append_record(ByteVector& out, Record kind, std::size_t variable_bytes, Write write) {
  const std::size_t before = out.size();
  out.resize(before + kFixedFieldsMost + variable_bytes);
  Writer w(MutableBytes(out).subspan(before));
  w.u8(static_cast<std::uint8_t>(kind));
  write(w);
  QUORUMOR_ASSERT(!w.failed());
  out.resize(before + w.finish().size());
}

void write_event(Writer& w, const Delivery& event) {
  w.raw(event.id);
  w.bytes8(as_bytes(event.name));
  w.u64(event.generation.value);
  w.u64(event.sequence.value);
  w.i64(unix_millis(event.sent_at));
  w.u32(static_cast<std::uint32_t>(event.ttl.count()));
  w.bytes8(as_bytes(event.topic));
  w.bytes16(event.payload);
  w.u8(event.needs_quorum ? 1 : 0);
  w.u16(static_cast<std::uint16_t>(event.signers.size()));
  for (const std::string& signer : event.signers) w.bytes8(as_bytes(signer));
}

// Names become environment variables of a program, so they are checked as they are on the wire.
bool read_name(Reader& r, std::string& out) {
  out = as_text(r.bytes8());
  return is_valid_member_name(out);
}

bool read_event(Reader& r, Delivery& out) {
  out.kind = Delivery::Kind::user_event;
  out.id = r.array<16>();
  if (!read_name(r, out.name)) return false;
  out.senders = {Principal{.name = out.name != to_hex(out.id) ? out.name : ""}};
  out.generation = Generation{r.u64()};
  out.sequence = Sequence{r.u64()};
  out.sent_at = wall_from_millis(r.i64());
  if (out.sent_at < WallTime{} || out.sent_at > kRecordTimeMax) return false;
  out.ttl = std::chrono::milliseconds{r.u32()};
  out.topic = as_text(r.bytes8());
  if (!is_event_name(out.topic)) return false;
  out.payload = to_vector(r.bytes16());
  out.needs_quorum = r.u8() != 0;
  for (std::size_t signers = r.u16(); signers > 0; --signers) {
    if (!read_name(r, out.signers.emplace_back())) return false;
  }
  return out.payload.size() <= limits::kEventPayload;
}

bool read_senders(Reader& r, Delivery& event) {
  const std::size_t count = r.u8();
  if (count == 0 || count > 1 + AllowRule::kSignersMax || signatures_of(event) != nullptr) return false;
  event.senders.assign(count, Principal{.pool = event.origin_pool});
  for (Principal& sender : event.senders) {
    for (std::string* const name : {&sender.name, &sender.zone}) {
      if (!read_name(r, *name) && !name->empty()) return false;
    }
    for (std::size_t roles = r.u8(); roles > 0; --roles) {
      if (!read_name(r, sender.roles.emplace_back())) return false;
    }
  }
  return true;
}

void append_senders(ByteVector& out, std::uint64_t number, const std::vector<Principal>& senders) {
  std::size_t names = 0;
  for (const Principal& sender : senders) names += 2 + sender.roles.size();
  append_record(out, Record::senders, names * (2 + kMemberNameMax), [&](Writer& w) {
    w.u64(number);
    w.u8(static_cast<std::uint8_t>(senders.size()));
    for (const Principal& sender : senders) {
      w.bytes8(as_bytes(sender.name));
      w.bytes8(as_bytes(sender.zone));
      w.u8(static_cast<std::uint8_t>(sender.roles.size()));
      for (const std::string& role : sender.roles) w.bytes8(as_bytes(role));
    }
  });
}

bool read_signatures(Reader& r, Delivery& event) {
  Signatures& out = event.detail.emplace<Signatures>();
  out.needed = r.u8();
  out.of_senders.resize(event.senders.size());
  for (SignedUnder& under : out.of_senders) {
    under = {r.array<16>(), r.array<32>(), Serial{r.u64()}, r.array<32>()};
    under.is_counted = r.u8() != 0;
    if (r.u8() != 0) under.admitted = Admitted{r.array<32>(), r.array<32>(), r.u16(), r.array<16>()};
  }
  return out.needed <= out.counted();
}

void append_signatures(ByteVector& out, std::uint64_t number, const Signatures& signatures) {
  append_record(out, Record::signatures, signatures.of_senders.size() * sizeof(SignedUnder), [&](Writer& w) {
    w.u64(number);
    w.u8(static_cast<std::uint8_t>(signatures.needed));
    for (const SignedUnder& under : signatures.of_senders) {
      w.raw(under.id);
      w.raw(under.key.value_or(PublicKey{}));
      w.u64(under.serial.value);
      w.raw(under.authority);
      w.u8(under.is_counted ? 1 : 0);
      w.u8(under.admitted ? 1 : 0);
      if (!under.admitted) continue;
      w.raw(under.admitted->invitation);
      w.raw(under.admitted->keymaster);
      w.u16(under.admitted->number);
      w.raw(under.admitted->digest);
    }
  });
}

// The fields that record 5 adds to a run.
bool read_data(Reader& r, const PendingFile& file, PendingEvent& run) {
  Delivery& event = run.event.delivery();
  if (r.u8() != 0) event.kind = kMessageNotice;
  run.payload = r.u64();
  const Digest root = r.array<sizeof(Digest)>();
  if (run.payload == 0) return true;
  const auto payload = file.payloads.find(run.payload);
  if (payload == file.payloads.end()) return false;
  event.large = payload->second;
  event.manifest = {static_cast<std::uint32_t>(payload->second->size()), root};
  return event.payload.empty();
}

bool read_notice(Reader& r, std::uint64_t number, PendingFile& out) {
  const std::uint64_t handler = r.u64();
  Event notice;
  notice.kind = static_cast<Event::Kind>(r.u8());
  notice.id = r.array<16>();
  if (!read_name(r, notice.name)) return false;
  notice.reason = as_text(r.bytes16());
  const bool is_data = notice.kind == Delivery::Kind::user_event || notice.kind == kMessageNotice;
  if (is_data || backlog_of(notice.kind) != Backlog::stored) return false;
  if (notice.reason.size() > kNoticeReasonMax || notice.reason.find('\0') != std::string::npos) return false;
  return out.events.emplace(number, PendingEvent{notice, {{handler, 0}}}).second;
}

ByteVector encode_notice(std::uint64_t number, std::uint64_t handler, const Event& notice) {
  ByteVector out;
  append_record(out, Record::notice, kMemberNameMax + notice.reason.size(), [&](Writer& w) {
    w.u64(number);
    w.u64(handler);
    w.u8(static_cast<std::uint8_t>(notice.kind));
    w.raw(notice.id);
    w.bytes8(as_bytes(is_valid_member_name(notice.name) ? notice.name : to_hex(notice.id)));
    w.bytes16(as_bytes(std::string_view(notice.reason).substr(0, kNoticeReasonMax)));
  });
  return out;
}

// Null if the file has no event or message with this number.
Delivery* find_delivery(PendingFile& file, std::uint64_t number) {
  const auto found = file.events.find(number);
  return found != file.events.end() && found->second.event.is_delivery() ? &found->second.event.delivery() : nullptr;
}

bool read_state_key(Reader& r, std::uint64_t version, PendingFile& out) {
  const StateMark mark{Generation{r.u64()}, version, Serial{r.u64()}, r.array<32>()};
  const PendingKeyId id{r.array<16>(), std::string(as_text(r.bytes8()))};
  const std::uint8_t status = r.u8();
  if (!is_state_key(id.second) || status > 2) return false;
  out.keys.erase(id);
  return status == 0 || read_name(r, (out.keys[id] = {"", mark, status == 2}).owner_name);
}

bool read_record(Reader& r, bool& is_first_version, PendingFile& out) {
  const auto kind = static_cast<Record>(r.u8());
  const std::uint64_t number = r.u64();
  switch (kind) {
    case Record::handler: {
      PendingHandler handler{{r.u64(), r.u64()}, std::string(as_text(r.bytes8()))};
      return out.handlers.size() < Handler::kMost && out.handlers.emplace(number, std::move(handler)).second;
    }
    case Record::run:
    case Record::data_run: {
      PendingEvent run{Delivery{}};
      run.runs[r.u64()] = 0;
      if (is_first_version) {  // the other handlers had items of their own, if they wanted this event
        for (const auto& handler : out.handlers) run.runs.try_emplace(handler.first, kRunDone);
      }
      if (!read_event(r, run.event.delivery()) || (kind == Record::data_run && !read_data(r, out, run))) return false;
      return out.events.emplace(number, std::move(run)).second;
    }
    case Record::payload: {
      const Bytes bytes = r.raw(r.u32());
      if (number == 0 || bytes.size() <= limits::kEventPayload || bytes.size() > limits::kLargePayload) return false;
      return out.payloads.emplace(number, make_payload(bytes)).second;
    }
    case Record::route: {
      Delivery* const event = find_delivery(out, number);
      if (event == nullptr) return false;
      for (std::string* const name : {&event->zone, &event->origin_pool, &event->gateway}) {
        if (!read_name(r, *name) && !name->empty()) return false;
      }
      event->senders.front().pool = event->origin_pool;
      return true;
    }
    case Record::senders: {
      Delivery* const event = find_delivery(out, number);
      return event != nullptr && read_senders(r, *event);
    }
    case Record::signatures: {
      Delivery* const event = find_delivery(out, number);
      return event != nullptr && read_signatures(r, *event);
    }
    case Record::done: {
      const auto run = out.events.find(number);
      if (run == out.events.end()) return false;
      for (auto& entry : run->second.runs) entry.second = kRunDone;
      return true;
    }
    case Record::mark: {
      const std::uint64_t handler = r.u64();
      const std::uint8_t attempts = r.u8();
      const auto run = out.events.find(number);  // a rewrite may have removed it
      if (run != out.events.end()) run->second.runs[handler] = attempts;
      return true;
    }
    case Record::no_handlers:
      out.handlers.clear();
      is_first_version = false;
      return true;
    case Record::notice: return read_notice(r, number, out);
    case Record::key: return read_state_key(r, number, out);
    case Record::finished: {
      const auto end = static_cast<std::int64_t>(
          std::min<std::uint64_t>(number, static_cast<std::uint64_t>(unix_millis(kRecordTimeMax))));
      out.finished.emplace_back(r.array<sizeof(Digest)>(), wall_from_millis(end));
      return true;
    }
  }
  return false;
}

// Removes the first frame from `file` and returns its records.
std::optional<ByteVector> open_frame(const AeadKey& key, Bytes& file) {
  Reader r(file);
  const Bytes magic = r.raw(kPendingMagic.size());
  const std::uint32_t length = r.u32();
  const Nonce192 nonce = r.array<sizeof(Nonce192)>();
  const Bytes sealed = r.raw(length);
  if (r.failed() || !equal(magic, as_bytes(kPendingMagic)) || sealed.size() <= kAeadTag) return std::nullopt;
  ByteVector records(sealed.size() - kAeadTag);
  if (!xaead_open(records, sealed, magic, nonce, key.bytes())) return std::nullopt;
  file = file.last(r.left());
  return records;
}

}  // namespace

std::size_t open_runs(const PendingRuns& runs) {
  return static_cast<std::size_t>(std::ranges::count_if(runs, [](const auto& run) { return run.second != kRunDone; }));
}

HandlerKey key_of(const Handler& handler) {
  std::string triggers;
  for (const Trigger& trigger : handler.on) triggers += trigger.text() + '\0';
  std::string command;
  for (const std::string& word : handler.command) command += word + '\0';
  return {hash_u64("quorumor handler triggers", {as_bytes(triggers)}),
          hash_u64("quorumor handler command", {as_bytes(command)})};
}

ByteVector encode_pending_handlers(const PendingHandlers& handlers) {
  ByteVector out;
  append_record(out, Record::no_handlers, 0, [](Writer& w) { w.u64(0); });
  for (const auto& entry : handlers) {
    const std::string program = entry.second.program.substr(0, 255);
    append_record(out, Record::handler, program.size(), [&](Writer& w) {
      w.u64(entry.first);
      w.u64(entry.second.key.triggers);
      w.u64(entry.second.key.command);
      w.bytes8(as_bytes(program));
    });
  }
  return out;
}

ByteVector encode_pending_event(std::uint64_t number, std::uint64_t handler, const Report& report,
                                std::uint64_t payload) {
  if (!report.is_delivery()) return encode_notice(number, handler, report.notice());
  const Delivery& event = report.delivery();
  const bool is_message = event.kind == kMessageNotice;
  const Record kind = is_message || payload != 0 ? Record::data_run : Record::run;
  ByteVector out;
  const std::size_t names = (2 + event.signers.size()) * (1 + kMemberNameMax);
  append_record(out, kind, names + event.payload.size(), [&](Writer& w) {
    w.u64(number);
    w.u64(handler);
    write_event(w, event);
    if (kind == Record::run) return;
    w.u8(is_message ? 1 : 0);
    w.u64(payload);
    w.raw(event.manifest.root);
  });
  if (!event.zone.empty() || !event.origin_pool.empty()) {
    append_record(out, Record::route, event.zone.size() + event.origin_pool.size() + event.gateway.size(),
                  [&](Writer& w) {
                    w.u64(number);
                    for (const std::string* name : {&event.zone, &event.origin_pool, &event.gateway})
                      w.bytes8(as_bytes(*name));
                  });
  }
  const Principal& first = sender_of(event);
  if (event.senders.size() > 1 || !first.zone.empty() || !first.roles.empty())
    append_senders(out, number, event.senders);
  if (const Signatures* const signatures = signatures_of(event)) append_signatures(out, number, *signatures);
  out.shrink_to_fit();  // it may wait for long
  return out;
}

ByteVector encode_pending_payload(std::uint64_t number, Bytes payload) {
  ByteVector out;
  append_record(out, Record::payload, payload.size(), [&](Writer& w) {
    w.u64(number);
    w.u32(static_cast<std::uint32_t>(payload.size()));
    w.raw(payload);
  });
  return out;
}

ByteVector encode_pending_mark(std::uint64_t number, std::uint64_t handler, std::uint8_t attempts) {
  ByteVector out;
  append_record(out, Record::mark, 0, [&](Writer& w) {
    w.u64(number);
    w.u64(handler);
    w.u8(attempts);
  });
  return out;
}

ByteVector encode_pending_key(const PendingKeyId& id, const PendingKey* key) {
  const StateMark mark = key != nullptr ? key->mark : StateMark{};
  ByteVector out;
  append_record(out, Record::key, id.second.size() + kMemberNameMax, [&](Writer& w) {
    w.u64(mark.version);
    w.u64(mark.generation.value);
    w.u64(mark.serial.value);
    w.raw(mark.signer);
    w.raw(id.first);
    w.bytes8(as_bytes(id.second));
    if (key == nullptr) return w.u8(0);
    w.u8(key->is_deleted ? 2 : 1);
    w.bytes8(as_bytes(key->owner_name));
  });
  return out;
}

ByteVector encode_pending_finished(const Digest& identity, WallTime end) {
  ByteVector out;
  append_record(out, Record::finished, 0, [&](Writer& w) {
    w.i64(unix_millis(end));
    w.raw(identity);
  });
  return out;
}

AeadKey pending_key(const SigningKey& identity) {
  AeadKey out = AeadKey::zeroed();
  keyed_hash(out.bytes(), identity.seed().bytes(), "quorumor pending events", {});
  return out;
}

ByteVector seal_pending_frame(const AeadKey& key, Bytes records, Rng& rng) {
  ByteVector out(kPendingFrameOverhead + records.size());
  const std::size_t length = records.size() + kAeadTag;
  Nonce192 nonce;
  rng.fill(nonce);
  Writer w(out);
  w.raw(as_bytes(kPendingMagic));
  w.u32(static_cast<std::uint32_t>(length));
  w.raw(nonce);
  xaead_seal(MutableBytes(out).last(length), records, as_bytes(kPendingMagic), nonce, key.bytes());
  return out;
}

std::optional<PendingFile> decode_pending(const AeadKey& key, Bytes file) {
  PendingFile out;
  Bytes left = file;
  bool is_first_version = true;
  while (const auto records = open_frame(key, left)) {
    for (Reader r(*records); r.left() > 0;) {
      if (!read_record(r, is_first_version, out) || r.failed()) return std::nullopt;
    }
  }
  if (left.size() == file.size()) return std::nullopt;
  out.torn_bytes = left.size();
  return out;
}

}  // namespace quorumor
