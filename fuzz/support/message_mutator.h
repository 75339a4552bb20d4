// Changes a message so that it stays one: fields take values that decide something (the same, one more, the greatest),
// rumors are dropped, repeated, exchanged, given another kind, taken from another message. One change in four is to a
// word of the encoding as Cap'n Proto reads it: a pointer's kind, offset or size. Bytes that are no message stay as
// they are.
#pragma once

#include "wire/message.h"

#include "target.h"

namespace quorumor::fuzz {

// As Target::Mutate says; for the plaintext of one datagram, of one introduction, or of one message of a stream.
std::size_t mutate_message(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed);
std::size_t mutate_introduction(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed);
std::size_t mutate_stream_message(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed);

// Draws for mutators: fast, and the same for the same seed (splitmix64).
class Draw {
 public:
  explicit Draw(std::uint64_t seed) noexcept : state_(seed) {}
  std::uint64_t next() noexcept {
    state_ += 0x9e3779b97f4a7c15ULL;
    std::uint64_t z = state_;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9ULL;
    z = (z ^ z >> 27) * 0x94d049bb133111ebULL;
    return z ^ z >> 31;
  }
  std::size_t below(std::size_t n) noexcept { return static_cast<std::size_t>(next() % n); }

 private:
  std::uint64_t state_;
};

}  // namespace quorumor::fuzz
