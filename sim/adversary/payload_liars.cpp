// Members that attack large payloads (services/payloads/swarm.h). They download like honest members, and rewrite what
// they send on the payload channel. A rewritten message keeps its length, so flow control does not notice.
#include "services/payloads/payload_message.h"
#include "services/payloads/payloads.h"
#include "sim/adversary/families.h"
#include "sim/adversary/output_editor.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

class PayloadLiar : public OutputEditor {
 public:
  using OutputEditor::OutputEditor;

 protected:
  // `bytes` is the encoding of `message`. Returns true if it has changed them.
  virtual bool edit(const NodeCore& core, PayloadMessage message, MutableBytes bytes) = 0;

  static bool offer(PayloadMessage have, const ChunkSet& chunks, MutableBytes bytes) {
    if (std::exchange(have.chunks, chunks) == chunks) return false;
    std::ranges::copy(encode_payload_message(have), bytes.begin());
    return true;
  }
  // The receiver skips a message of an unknown type.
  static bool suppress(MutableBytes bytes) {
    bytes.front() = std::byte{0};
    return true;
  }

 private:
  bool edit_output(Index, const NodeCore& core, Output& output, Buffers& buffers) override {
    auto* const request = std::get_if<StreamRequest>(&output);
    if (request == nullptr || request->action != StreamRequest::Action::send) return true;
    request->bytes = buffers.emplace_back(to_vector(request->bytes));
    rewrite(core, buffers.back());
    return true;
  }

  // One request holds whole frames.
  void rewrite(const NodeCore& core, MutableBytes rest) {
    while (rest.size() >= kChannelLengthSize) {
      const std::size_t length = load_le<std::uint32_t>(rest.data());
      if (length > rest.size() - kChannelLengthSize) return;
      const MutableBytes bytes = rest.subspan(kChannelLengthSize, length);
      rest = rest.subspan(kChannelLengthSize + length);
      const auto frame = decode_channel_frame(bytes);
      if (!frame || frame.value().channel != kPayloadChannel) continue;
      const auto message = decode_payload_message(frame.value().message);
      if (message && edit(core, *message, bytes.subspan(kChannelHeaderSize, frame.value().message.size()))) count();
    }
  }
};

// Offers every chunk, and answers no request.
class ChunkStaller final : public PayloadLiar {
 public:
  using PayloadLiar::PayloadLiar;

 private:
  bool edit(const NodeCore& /*core*/, PayloadMessage message, MutableBytes bytes) override {
    if (message.type == PayloadMessage::Type::request) return false;
    if (message.type != PayloadMessage::Type::have) return suppress(bytes);
    return offer(message, ChunkSet::first(chunk_count(message.manifest.size)), bytes);
  }
};

// Changes the last byte of each chunk, and keeps its proof.
class ChunkForger final : public PayloadLiar {
 public:
  using PayloadLiar::PayloadLiar;

 private:
  bool edit(const NodeCore& /*core*/, PayloadMessage message, MutableBytes bytes) override {
    if (message.type != PayloadMessage::Type::chunk) return false;
    bytes.back() ^= std::byte{1};
    return true;
  }
};

// Broadcasts a payload every `delay`, and hands out all of it but the last chunk.
class ChunkWithholder final : public PayloadLiar {
 public:
  using PayloadLiar::PayloadLiar;
  static constexpr std::size_t kChunksDefault = 3;

 private:
  void look_around() override {
    if (!is_due()) return;
    const std::size_t chunks = std::min(part().count == 0 ? kChunksDefault : part().count, ChunkSet::kChunksMax);
    for (const Index liar : liars()) {
      if (!is_active(liar)) continue;
      std::string payload(chunks * limits::kChunk, '\0');
      rng().fill(std::as_writable_bytes(std::span(payload)));
      world().broadcast(liar, "withheld", payload);
    }
  }

  bool edit(const NodeCore& core, PayloadMessage message, MutableBytes bytes) override {
    const auto view = CoreAccess::impl(core).state.services.get<Payloads>().view(message.manifest.root);
    if (!view || !view->is_own) return false;
    const std::size_t last = chunk_count(message.manifest.size) - 1;
    if (message.type == PayloadMessage::Type::have) return offer(message, ChunkSet::first(last), bytes);
    return message.type == PayloadMessage::Type::chunk && message.index == last && suppress(bytes);
  }
};

}  // namespace

std::unique_ptr<Adversary> make_chunk_staller(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<ChunkStaller>(part, std::move(context));
}
std::unique_ptr<Adversary> make_chunk_forger(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<ChunkForger>(part, std::move(context));
}
std::unique_ptr<Adversary> make_chunk_withholder(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<ChunkWithholder>(part, std::move(context));
}

}  // namespace quorumor::sim
