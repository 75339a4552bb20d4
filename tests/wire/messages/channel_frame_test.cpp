#include "wire/channel_frame.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

std::string channel_frame_hex(const ChannelFrame& frame) {
  ByteVector out;
  append_channel_frame(frame, out);
  return to_hex(out);
}

}  // namespace

TEST_CASE("golden: channel frames") {
  CHECK(channel_frame_hex({ChannelFrame::Type::message, 3, as_bytes("hello")}) ==
        "10000000010300000500000068656c6c6f000000");
  CHECK(channel_frame_hex({ChannelFrame::Type::credit, 3, {}, 65536}) == "080000000203000000000100");
  CHECK(channel_frame_hex({ChannelFrame::Type::want_window, 83}) == "080000000553000000000000");
  CHECK(channel_frame_hex({ChannelFrame::Type::widen, 83, {}, 65536}) == "080000000653000000000100");
  CHECK(channel_frame_hex({ChannelFrame::Type::narrow, 83, {}, 65536}) == "080000000753000000000100");
}

TEST_CASE("a channel message of any size up to the limit decodes to itself") {
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, std::size_t{8}, std::size_t{9}, kChannelMessageMax}) {
    const ByteVector message(size, std::byte{7});
    ByteVector out;
    append_channel_frame({ChannelFrame::Type::message, 200, message}, out);
    CHECK(out.size() == channel_frame_size(size));
    const auto frame = decode_channel_frame(Bytes(out).subspan(kChannelLengthSize));
    REQUIRE(frame.has_value());
    CHECK(frame.value().channel == 200);
    CHECK(equal(frame.value().message, message));
  }
}

TEST_CASE("a channel frame with a wrong size is refused, and one of an unknown type is not") {
  const auto decode = [](std::string_view hex) { return decode_channel_frame(from_hex(hex).value()); };
  CHECK(decode("01030000000000").error() == ChannelFrameError::too_short);
  CHECK(decode("0103000001800000").error() == ChannelFrameError::too_large);
  CHECK(decode("0103000001000000").error() == ChannelFrameError::wrong_size);
  CHECK(decode("01030000000000000000000000000000").error() == ChannelFrameError::wrong_size);
  CHECK(decode("ff03ffffffffffff0000000000000000").has_value());
  CHECK(decode("0203ffff09000000").value().credit == 9);
}
