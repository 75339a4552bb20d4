#include "seeds.h"
#include "services/calls/call_message.h"

namespace quorumor::fuzz {

void make_call_seeds() {
  using Type = CallMessage::Type;
  const auto save_one = [](const std::string& name, const CallMessage& message) {
    CallMessageBuffer buffer;
    save_chosen("calls/" + name, needs_pieces(message.size) ? 1 : 0, encode_call_message(message, buffer));
  };
  const Bytes data = as_bytes("hello");
  save_one("request", {.id = 1, .size = 5, .timeout = 10s, .name = "get", .data = data});
  save_one("request-short", {.size = 6, .name = "get", .data = data});
  save_one("request-bad-name", {.name = "a b"});
  save_one("request-bad-timeout", {.timeout = 2h, .name = "get"});
  save_one("request-largest", {.size = limits::kLargePayload, .name = "put"});
  save_one("request-too-large", {.size = limits::kLargePayload + 1, .name = "put"});
  save_one("answer", {.type = Type::answer, .id = 1, .size = 5, .data = data});
  save_one("answer-bad-ending", {.type = Type::answer, .ending = CallEnding{6}});
  save_one("refusal-with-data", {.type = Type::answer, .size = 5, .ending = CallEnding::refused, .data = data});
  save_one("piece", {.type = Type::request_piece, .data = data});
  save_one("piece-empty", {.type = Type::answer_piece});
  save_one("piece-too-long", {.type = Type::answer_piece, .size = limits::kLargePayload, .data = data});
  save_one("cancel", {.type = Type::cancel, .id = 1, .size = 5});
  save_one("probe-with-data", {.type = Type::probe, .id = 1, .data = data});
  save_one("unknown", {.type = Type{9}});
}

}  // namespace quorumor::fuzz
