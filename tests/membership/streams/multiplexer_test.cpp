#include "membership/streams/multiplexer.h"

#include "support/allocations.h"
#include "wire/stream.h"

#include <doctest/doctest.h>

#include <array>
#include <deque>
#include <random>

using namespace quorumor;

namespace {

// Two multiplexers and the stream between them.
struct Pipe {
  Multiplexer sender, receiver;
  std::array<std::size_t, 256> carried{};  // message bytes, by channel
  Instant now;
  ByteVector batch;
  StreamReader reader{limits::kStreamMessage};

  // Returns false if there was nothing to carry.
  bool carry(Multiplexer& from, Multiplexer& to) {
    batch.clear();
    from.fill(now, batch);
    for (Bytes in = batch; !in.empty();) {
      const ChannelFrame frame = decode_channel_frame(reader.next(in).frame).value();
      if (!to.receive(now, frame)) FAIL("an honest peer was refused");
      carried.at(frame.channel) += frame.message.size();
    }
    return !batch.empty();
  }
  bool forward() { return carry(sender, receiver); }
  bool back() { return carry(receiver, sender); }
  void fill_queue(ChannelId id, Bytes message) {
    while (sender.send(id, message)) continue;
  }
  void read_all(ChannelId id) {
    while (receiver.peek(id)) receiver.pop(id);
  }
  // Keeps both queues full and the reader up to date.
  void run(std::size_t batches, Bytes of_first, Bytes of_second) {
    for (std::size_t i = 0; i < batches; ++i) {
      if (!of_first.empty()) fill_queue(1, of_first);
      if (!of_second.empty()) fill_queue(2, of_second);
      forward();
      read_all(1);
      read_all(2);
      back();
    }
  }
};

const ByteVector kLargest(kChannelMessageMax), kSmall(1000);

// Sends all that the window allows in each of eight round trips. Returns the bytes of the last one.
std::size_t send_bulk(Pipe& pipe, Duration round_trip, std::size_t growth_max) {
  constexpr ChannelId kId = kLargeRequestChannel;
  for (int round = 0; round < 8; ++round) {
    pipe.carried = {};
    do {
      pipe.fill_queue(kId, kLargest);
      pipe.read_all(kId);
      if (pipe.receiver.is_growth_wanted(kId)) pipe.receiver.widen(kId, growth_max);
    } while (pipe.forward());
    pipe.now += round_trip;
    pipe.back();
  }
  return pipe.carried[kId];
}

}  // namespace

TEST_CASE("a full queue refuses a message, and reports once that the largest message fits again") {
  Pipe pipe;
  CHECK_FALSE(pipe.sender.take_room(1));
  pipe.fill_queue(1, kSmall);
  CHECK(pipe.sender.send(2, kSmall));
  CHECK_FALSE(pipe.sender.take_room(1));
  while (!pipe.sender.take_room(1)) REQUIRE(pipe.forward());
  CHECK_FALSE(pipe.sender.take_room(1));
  CHECK(pipe.sender.send(1, kLargest));
}

TEST_CASE("a channel stops at its window until the reader takes messages, and other channels go on") {
  Pipe pipe;
  do {
    pipe.fill_queue(1, kSmall);
  } while (pipe.forward());
  CHECK(pipe.carried[1] == kChannelWindow / channel_frame_size(kSmall.size()) * kSmall.size());
  CHECK_FALSE(pipe.back());
  REQUIRE(pipe.sender.send(2, kLargest));
  CHECK(pipe.forward());
  CHECK(pipe.carried[2] == kLargest.size());
  pipe.read_all(1);
  CHECK(pipe.back());
  CHECK(pipe.forward());
}

TEST_CASE("busy channels get equal bytes whatever their message sizes, and an idle channel saves up nothing") {
  Pipe pipe;
  pipe.run(50, kLargest, {});
  pipe.carried = {};
  pipe.run(100, kLargest, kSmall);
  const auto [less, more] = std::minmax(pipe.carried[1], pipe.carried[2]);
  CHECK(less > 50 * Multiplexer::kBatch);
  CHECK(more - less < more / 25);
}

TEST_CASE("a message on a quiet channel is in the next batch") {
  Pipe pipe;
  for (std::size_t sent = 1; sent <= 20; ++sent) {
    pipe.run(3 + sent % 2, kLargest, kLargest);
    REQUIRE(pipe.sender.send(3, kSmall));
    pipe.run(1, kLargest, kLargest);
    CHECK(pipe.carried[3] == sent * kSmall.size());
  }
}

TEST_CASE("a peer may use its whole window and no more, also with empty messages") {
  for (const std::size_t size : {std::size_t{0}, kChannelMessageMax}) {
    Multiplexer receiver;
    const ChannelFrame frame{ChannelFrame::Type::message, 1, Bytes(kLargest).first(size)};
    std::size_t taken = 0;
    for (; taken <= kChannelWindow && receiver.receive({}, frame); ++taken) receiver.pop(1);  // no credit is sent
    CHECK(taken == kChannelWindow / channel_frame_size(size));
  }
}

TEST_CASE("only the channels of large calls have the wide window") {
  for (ChannelId id = 82; id <= 86; ++id) {
    Multiplexer receiver;
    std::size_t taken = 0;
    while (taken < 100 && receiver.receive({}, {ChannelFrame::Type::message, id, kLargest})) ++taken;
    CHECK(taken == (id == 83 || id == 85 ? 31 : 7));
  }
}

TEST_CASE("a peer may return only the credit that was used") {
  Pipe pipe;
  const auto credit = [&](std::size_t bytes) {
    return pipe.sender.receive({}, {ChannelFrame::Type::credit, 1, {}, static_cast<std::uint32_t>(bytes)});
  };
  CHECK_FALSE(credit(1));
  REQUIRE(pipe.sender.send(1, kSmall));
  pipe.forward();
  CHECK_FALSE(credit(channel_frame_size(kSmall.size()) + 1));
  CHECK(credit(channel_frame_size(kSmall.size())));
  CHECK_FALSE(credit(0xffffffff));
}

TEST_CASE("a window grows only on a long link, as far as the receiver allows, and only while it is needed") {
  Pipe near, far;
  CHECK(send_bulk(near, 1ms, kWindowGrowthMax) <= kWideChannelWindow);
  CHECK(send_bulk(far, 50ms, 0) <= kWideChannelWindow);
  CHECK(send_bulk(far, 50ms, 2 * kWideChannelWindow) == 3 * kWideChannelWindow - kLargest.size());
  far.now += Multiplexer::kGrowthHold;
  far.forward();
  CHECK(far.receiver.growth() == 0);
  CHECK(send_bulk(far, 50ms, 0) <= kWideChannelWindow);
}

TEST_CASE("a peer cannot exceed a grown window, give back bytes that it uses, or widen unasked") {
  using Type = ChannelFrame::Type;
  Multiplexer receiver;
  const auto takes = [&](Type type, std::uint32_t bytes = 0) {
    return receiver.receive({}, {type, kLargeRequestChannel, kLargest, bytes});
  };
  CHECK_FALSE(takes(Type::widen, 1));
  CHECK_FALSE(takes(Type::narrow, 1));
  REQUIRE(takes(Type::want_window));
  CHECK_FALSE(takes(Type::want_window));
  receiver.widen(kLargeRequestChannel, kWindowGrowthMax);
  std::size_t taken = 0;
  while (taken < 100 && takes(Type::message)) ++taken;
  CHECK(taken == 63);
  CHECK_FALSE(takes(Type::narrow, kWideChannelWindow));
}

TEST_CASE("steady traffic allocates nothing") {
  Pipe pipe;
  pipe.run(50, kLargest, kSmall);
  const test::Allocations allocations;
  pipe.run(50, kLargest, kSmall);
  CHECK(allocations.count() == 0);
}

TEST_CASE("model: in any order of operations each channel delivers what a plain queue would") {
  Pipe pipe;
  std::array<std::deque<ByteVector>, 4> model;
  std::mt19937 rng(1);
  const auto read_one = [&](ChannelId id) {
    const auto message = pipe.receiver.peek(id);
    if (!message) return false;
    REQUIRE(equal(*message, model[id].at(0)));
    model[id].pop_front();
    pipe.receiver.pop(id);
    return true;
  };
  for (std::size_t step = 0; step < 4000; ++step) {
    const auto id = static_cast<ChannelId>(rng() % model.size());
    const auto what = rng() % 8;
    if (what < 4) {
      ByteVector message(rng() % (what == 0 ? 20 : kChannelMessageMax + 1), static_cast<std::byte>(step));
      if (pipe.sender.send(id, message)) model[id].push_back(std::move(message));
    }
    if (what == 4) pipe.forward();
    if (what == 5) pipe.back();
    if (what > 5) read_one(id);
  }
  do {
    for (ChannelId id = 0; id < 4; ++id) {
      while (read_one(id)) continue;
    }
    pipe.back();
  } while (pipe.forward());
  for (const auto& rest : model) CHECK(rest.empty());
}
