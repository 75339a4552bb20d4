#include "seeds.h"
#include "services/messages/letter.h"
#include "services/payloads/payload_message.h"
#include "wire/message.h"

namespace quorumor::fuzz {
namespace {

void save_channel_seeds(const PayloadContent& content) {
  using enum PayloadMessage::Type;
  const auto save_one = [](const std::string& name, const PayloadMessage& message) {
    save_chosen("payloads/" + name, 0, encode_payload_message(message));
  };
  const Manifest& manifest = content.manifest();
  save_one("have", {have, manifest, content.chunks(), true});
  save_one("have-too-many", {have, manifest, ChunkSet::first(4)});
  save_one("have-largest", {have, {limits::kLargePayload}, ChunkSet::first(ChunkSet::kChunksMax)});
  save_one("request", {request, manifest});
  save_one("request-past-end", {request, manifest, {}, false, 3});
  save_one("request-empty", {request});
  save_one("decline", {decline, manifest});
  save_one("chunk", {chunk, manifest, {}, false, 2, content.proof(2), content.chunk(2)});
  save_one("chunk-wrong-proof", {chunk, manifest, {}, false, 2, content.proof(1), content.chunk(2)});
  save_one("chunk-short", {chunk, manifest, {}, false, 1, content.proof(1), content.chunk(2)});
  save_one("knock", {PayloadMessage::Type::knock, manifest});
  save_one("unknown", {PayloadMessage::Type{6}, manifest});
}

void save_letter_seeds(const Manifest& manifest) {
  using enum Letter::Type;
  const auto save_one = [](const std::string& name, const Letter& letter) {
    save_chosen("payloads/letter-" + name, 1, encode_letter(letter));
  };
  save_one("small", {.name = "note", .payload = as_bytes("hello")});
  save_one("too-long", {.name = "note", .payload = ByteVector(limits::kEventPayload + 1)});
  save_one("bad-name", {.name = "a b"});
  save_one("large", {.type = large, .name = "note", .manifest = manifest});
  save_one("not-large", {.type = large, .name = "note", .manifest = {limits::kEventPayload}});
  save_one("knock", {.type = knock});
  save_one("receipt", {.type = receipt, .chunks = 2});
  save_one("bad-status", {.type = receipt, .status = Letter::Status{5}});
  save_one("unknown", {.type = Letter::Type{5}});
}

void save_answer_seed(const Manifest& manifest) {
  const auto encoded = encode_manifest(manifest);
  Message message;
  message.kind = MessageKind::answer;
  message.newest_epoch = Epoch{1};
  message.status = AnswerStatus::answered;
  message.answer = as_bytes("the beginning");
  message.is_truncated = true;
  message.manifest = encoded;
  alignas(8) ByteArray<limits::kDatagram> out{};
  save("message/large-answer", encode_message(message, out));
}

}  // namespace

void make_payload_seeds() {
  const PayloadContent content(make_payload(std::string(2 * limits::kChunk + 5, 'a')));
  save_channel_seeds(content);
  save_letter_seeds(content.manifest());
  save_answer_seed(content.manifest());
}

}  // namespace quorumor::fuzz
