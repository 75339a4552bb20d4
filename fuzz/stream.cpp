// StreamReader over any bytes, and decode_stream_message over the frames that it cuts. The first input byte picks
// the cap and the size of the pieces that the stream arrives in. Frames must not depend on the pieces; a message
// that is accepted must encode again to something that decodes to the same fields. Each frame is also read as a frame
// of a connection with channels. The whole input is also read as the ticket and as an echo of a visit.
#include "../tests/wire/messages/message_samples.h"

#include "base/codec.h"
#include "message_mutator.h"
#include "reasons.h"
#include "schema_fields.h"
#include "target.h"
#include "wire/channel_frame.h"
#include "wire/first_frame.h"
#include "wire/visit.h"

using namespace quorumor;

namespace {

auto stream_messages =
    fuzz::Reasons::of<DecodeError>("decode_stream_message", {{{DecodeError::misaligned, DecodeError::too_large},
                                                              "StreamReader cuts no such frame"}});

auto channel_frames = fuzz::Reasons::of<ChannelFrameError>("decode_channel_frame");

struct Got {
  StreamReader::Status status;
  ByteVector frame;
  Refusal refusal;
  friend bool operator==(const Got&, const Got&) = default;
};

// As the first frame of a stream, sealed. It opens on this stream and in this direction alone.
void check_first(const StreamMessage& message, Bytes encoded) {
  if (encoded.size() + 8 + kAeadTag > limits::kStreamUnauthenticated) return;
  const ClusterId cluster{};
  const ByteArray<32> stream{}, other{std::byte{1}};
  ByteVector framed;
  append_first_frame(message, cluster, true, stream, framed);
  const Bytes sealed = Bytes(framed).subspan(4);
  std::vector<std::uint64_t> storage;
  QUORUMOR_ASSERT(session_proof_content(true, stream) != session_proof_content(false, stream));
  QUORUMOR_ASSERT(!open_first_frame(encoded, cluster, true, stream, storage));
  QUORUMOR_ASSERT(!open_first_frame(sealed, cluster, false, stream, storage));
  QUORUMOR_ASSERT(!open_first_frame(sealed, cluster, true, other, storage));
  const auto opened = open_first_frame(sealed, cluster, true, stream, storage);
  QUORUMOR_ASSERT(opened && equal(*opened, encoded));
}

void check_stream_message(Bytes frame) {
  StreamMessage first;
  if (!stream_messages.note(decode_stream_message(frame, first))) {
    QUORUMOR_ASSERT(test::same(first, StreamMessage{}) && !first.is_unknown && first.skipped == 0);
    return;
  }
  // A sender may leave out words that we always write: then ours can be too long.
  if (stream_message_size(first) > limits::kStreamMessage) return;
  ByteVector encoded;
  append_stream_message(first, encoded);
  const auto words = test::aligned_copy(Bytes(encoded).subspan(4));
  StreamMessage second;
  QUORUMOR_ASSERT(decode_stream_message(std::as_bytes(std::span(words)), second));
  QUORUMOR_ASSERT(test::same(first, second));
  QUORUMOR_ASSERT(first.is_unknown || first.skipped > 0 ||
                  has_same_fields(fuzz::SchemaRoot::stream_message, frame, std::as_bytes(std::span(words))));
  check_first(first, Bytes(encoded).subspan(4));
}

void check_channel_frame(Bytes frame) {
  const auto first = channel_frames.note(decode_channel_frame(frame));
  if (!first) return;
  ByteVector encoded;
  append_channel_frame(first.value(), encoded);
  QUORUMOR_ASSERT(encoded.size() <= kChannelLengthSize + frame.size());
  const ChannelFrame second = decode_channel_frame(Bytes(encoded).subspan(kChannelLengthSize)).value();
  QUORUMOR_ASSERT(second.type == first.value().type && second.channel == first.value().channel);
  QUORUMOR_ASSERT(second.credit == first.value().credit && equal(second.message, first.value().message));
}

void check_visit(Bytes input) {
  if (const auto ticket = decode_visit_ticket(input)) {
    ByteVector encoded;
    append_visit_ticket(*ticket, encoded);
    QUORUMOR_ASSERT(decode_visit_ticket(Bytes(encoded).subspan(4)) == ticket);
  }
  if (const auto echo = decode_echo(input)) {
    ByteVector encoded(input.size());
    encode_echo(*echo, encoded);
    QUORUMOR_ASSERT(decode_echo(encoded) == echo);
  }
}

void check_refusal(Refusal reason) {
  ByteVector encoded;
  append_refusal(reason, encoded);
  Bytes in = encoded;
  QUORUMOR_ASSERT(StreamReader(limits::kStreamUnauthenticated).next(in).refusal == reason);
}

std::vector<Got> read_in_pieces(Bytes stream, std::size_t cap, std::size_t piece) {
  StreamReader reader(cap);
  std::vector<Got> out;
  while (!stream.empty()) {
    Bytes in = stream.first(std::min(piece, stream.size()));
    stream = stream.subspan(in.size());
    for (;;) {
      const auto next = reader.next(in);
      if (next.status == StreamReader::Status::need_more) break;
      QUORUMOR_ASSERT(next.frame.size() <= cap);
      out.push_back({next.status, to_vector(next.frame), next.refusal});
      if (next.status == StreamReader::Status::frame) {
        check_stream_message(next.frame);
        check_channel_frame(next.frame);
        std::vector<std::uint64_t> storage;
        QUORUMOR_ASSERT(!open_first_frame(next.frame, {}, true, {}, storage));  // nobody has sealed it
      }
      if (next.status == StreamReader::Status::refusal) check_refusal(next.refusal);
      if (next.status == StreamReader::Status::bad_length) {
        QUORUMOR_ASSERT(reader.next(stream).status == StreamReader::Status::bad_length);  // for good
        return out;
      }
    }
    QUORUMOR_ASSERT(in.empty());
  }
  return out;
}

// What stands behind each length in an input.
std::vector<Bytes> frames_in(Bytes input) {
  std::vector<Bytes> out;
  Reader in(input);
  in.u8();
  while (in.left() > 4) {
    const std::size_t size = in.u32();
    if (size > in.left()) break;
    if (size != 0) out.push_back(in.raw(size));
  }
  return out;
}

// Changes the message in one frame, and corrects the frame's length.
std::size_t mutate_frame(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  fuzz::Draw draw(seed);
  const Bytes input = buffer.first(size);
  const std::vector<Bytes> frames = frames_in(input), others = frames_in(other);
  if (frames.empty()) return 0;
  const Bytes frame = frames[draw.below(frames.size())];
  const Bytes second = others.empty() ? Bytes{} : others[draw.below(others.size())];
  ByteVector made = to_vector(frame);
  made.resize(buffer.size());
  made.resize(fuzz::mutate_stream_message(made, frame.size(), second, draw.next()));
  if (made.empty()) return 0;
  const auto at = static_cast<std::size_t>(frame.data() - input.data());
  ByteVector out = to_vector(input.first(at));
  store_le(&out[at - 4], static_cast<std::uint32_t>(made.size()));
  for (const Bytes part : {Bytes(made), input.subspan(at + frame.size())})
    out.insert(out.end(), part.begin(), part.end());
  return fuzz::put_mutated(out, buffer);
}

}  // namespace

FUZZ_TARGET(stream, mutate_frame) {
  if (input.empty()) return;
  const auto first = std::to_integer<std::size_t>(input.front());
  const std::size_t cap = first % 2 == 0 ? limits::kStreamUnauthenticated : limits::kStreamMessage;
  const std::size_t piece = 1 + first / 2;
  const Bytes stream = input.subspan(1);
  check_visit(stream);
  check_channel_frame(stream);  // of a size that StreamReader does not cut
  QUORUMOR_ASSERT(read_in_pieces(stream, cap, piece) == read_in_pieces(stream, cap, input.size()));
}
