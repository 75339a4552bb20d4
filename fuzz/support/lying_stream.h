// A stream between the listener and the liar, who authenticates with its real keys and then says what it likes. Its
// records are signed again (said_again.h), and so is the proof in its hello.
//
// Whatever the liar says:
// * A session takes a bounded number of records and turns, and one ring (services/sync/sessions.h).
// * It costs the listener a bounded number of signature checks: some for each new record, and for all that is repeated
//   no more than forgeries may cost.
// * What the listener says is well-formed.
#pragma once

#include "insider.h"
#include "reasons.h"
#include "said_again.h"
#include "services/events/events.h"
#include "sim/memo/memo.h"
#include "stream_end.h"
#include "target.h"
#include "wire/first_frame.h"
#include "wire/messages/message_samples.h"

namespace quorumor::fuzz {

// What inputs have made the listener say. An `over` ends a whole sync.
struct HeardInSessions {
  Reasons kinds = Reasons::of<StreamKind>("a session");
  Reasons refusals = Reasons::of<Refusal>("a session", {{{Refusal::no_ring}, "it is never sent"}});
};

class LyingStream {
 public:
  // Requires: fast crypto is on, since it counts the signature checks.
  LyingStream(sim::World& world, HeardInSessions& heard)
      : world_(world), heard_(heard), listener_(world, kListener, world.endpoint(kInsider)) {}

  // `number`: greater than those of the streams before.
  void open(Said::Way way, std::uint32_t number) {
    switch (way) {
      case Said::Way::dialled_to_sync:
        return spend(checks_of_news_, [&] { return listener_.dial(StreamPurpose::sync); });
      case Said::Way::dialled_to_join:
        return spend(checks_of_news_, [&] { return listener_.dial(StreamPurpose::join); });
      case Said::Way::dialled_to_probe:
        return spend(checks_of_news_, [&] { return listener_.dial(StreamPurpose::probe); });
      default: return spend(checks_of_news_, [&] { return listener_.accept(number); });
    }
  }
  void say(const Said& said) {
    const auto words = test::aligned_copy(said.plain);
    StreamMessage message;
    std::deque<ByteVector> records;
    ByteVector bytes = to_vector(said.plain);
    if (said.way != Said::Way::raw) {
      const bool is_message =
          decode_stream_message(std::as_bytes(std::span(words)).first(bytes.size()), message).has_value();
      bytes = is_message ? framed(message, said.way != Said::Way::stream, records) : framed(bytes);
    }
    has_raw_ = has_raw_ || said.way == Said::Way::raw || bytes.empty() || message.hello.channels;
    // No record is shorter than its signature.
    checks_of_news_ += kChecksOfRecord * (said.plain.size() / limits::kSignature);
    for (std::size_t i = 0; i <= said.again && listener_.is_open(); ++i) {
      spend(i == 0 ? checks_of_news_ : checks_again_, [&] { return listener_.hear(bytes); });
      count(message);
    }
  }

 private:
  // Of a proof, or of a credential where the cluster has standby authorities.
  static constexpr std::int64_t kChecksOfRecord = 2 * (1 + kEndorsedMax);
  // Hellos, a ring, and what waited for a record of this session (membership/spread/pen.h).
  static constexpr std::int64_t kChecksOfSession = 256;
  // Badly signed records, as many that name a former key, and records that could not be verified the first time.
  static constexpr std::int64_t kChecksAgain = 2 * Sessions::kForgedMost + Sessions::kChecksOfProof;

  template <class Act>
  void spend(std::int64_t& checks, const Act& act) {
    const auto before = sim::memo_counts().checks_asked;
    const ByteVector answer = act();
    checks -= static_cast<std::int64_t>(sim::memo_counts().checks_asked - before);
    QUORUMOR_ASSERT(checks >= 0);
    note_outcome(hash_u64("quorumor fuzz answer", {answer}));
    hear(answer);
  }
  void hear(Bytes answer) {
    for (;;) {
      const StreamReader::Next next = reader_.next(answer);
      if (next.status == StreamReader::Status::refusal) heard_.refusals.see(next.refusal);
      if (next.status != StreamReader::Status::frame) return QUORUMOR_ASSERT(answer.empty());
      std::vector<std::uint64_t> storage;
      const ClusterId& cluster = world_.cluster();
      const auto first = open_first_frame(next.frame, cluster, listener_.is_server(), StreamEnd::kExporter, storage);
      StreamMessage message;
      QUORUMOR_ASSERT(decode_stream_message(first ? *first : next.frame, message));
      heard_.kinds.see(message.kind);
    }
  }
  // Raw bytes may hide what follows them from the listener: it waits for the rest of a frame. A connection with
  // channels skips the messages of a session.
  void count(const StreamMessage& message) {
    rings_ += message.kind == StreamKind::ring ? 1 : 0;
    turns_ += message.kind == StreamKind::done ? 1 : 0;
    records_ += message.rumors.size() + message.tree.entries() - message.tree.events.size();
    events_ += message.tree.events.size();
    if (!listener_.is_open() || has_raw_) return;
    QUORUMOR_ASSERT(rings_ <= 1 && turns_ <= Sessions::kTurnsMost && records_ <= Sessions::kRecordsMax);
    QUORUMOR_ASSERT(events_ <= 2 * sim::state_of(world_, kListener).services.get<Events>().store.capacity());
  }

  // Empty if the message is too long once it is whole.
  ByteVector framed(StreamMessage& message, bool is_first, std::deque<ByteVector>& records) const {
    const NodeParts& liar = sim::state_of(world_, kInsider);
    sign_again(liar, message.rumors, records);
    for (RingEntryView& entry : message.ring.entries) {
      entry.announcement = signed_again(liar, RumorKind::announcement, entry.announcement, records);
    }
    const auto content = session_proof_content(!listener_.is_server(), StreamEnd::kExporter);
    message.hello.proof = liar.identity.sign(SignDomain::session, liar.cluster, content);
    ByteVector out;
    const std::size_t size = stream_message_size(message);
    if (is_first && size + sizeof(std::uint64_t) + kAeadTag <= limits::kStreamUnauthenticated) {
      append_first_frame(message, liar.cluster, !listener_.is_server(), StreamEnd::kExporter, out);
    } else if (size <= limits::kStreamMessage) {
      append_stream_message(message, out);
    }
    return out;
  }
  static ByteVector framed(Bytes frame) {
    ByteVector out(4);
    store_le(out.data(), static_cast<std::uint32_t>(frame.size()));
    out.insert(out.end(), frame.begin(), frame.end());
    return out;
  }

  sim::World& world_;
  HeardInSessions& heard_;
  StreamEnd listener_;
  StreamReader reader_{limits::kStreamMessage};  // of what the listener says
  std::int64_t checks_of_news_ = kChecksOfSession, checks_again_ = kChecksAgain;
  bool has_raw_ = false;
  std::size_t rings_ = 0, turns_ = 0, records_ = 0, events_ = 0;
};

}  // namespace quorumor::fuzz
