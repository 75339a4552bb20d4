// The cluster to which the target `insider` speaks, and how its inputs are written. The cluster's keys are the same in
// each run, so that seeds can hold records that really verify (make_seeds.cpp).
#pragma once

#include "base/codec.h"
#include "sim/world/formed.h"

#include <algorithm>

namespace quorumor::fuzz {

inline constexpr std::uint64_t kInsiderSeed = 1;
inline constexpr sim::World::Index kListener = 0, kInsider = 1;

inline void form_insiders_cluster(sim::World& world) {
  world.set_recording(false);
  sim::start_formed(world, 3, Config::local(), 0, 2);  // the liar is a keymaster, like the listener
  sim::unshare_records(world);
  // The first epoch is an hour old: the liar may begin another. A clock step would change generations and session keys.
  for (sim::World::Index i = 0; i < world.size(); ++i) {
    world.set_wall_offset(i, 1h);
    world.core(i).set_wall_clock(world.now(), world.wall_of(i));
  }
}

// One thing that the liar says, and how. In an input: way u8 | again u8 | size u16 | plaintext.
struct Said {
  enum class Way : std::uint8_t {
    datagram,
    dialling,         // the first message of a stream that the liar opens
    dialled_to_sync,  // or of one that the listener opens to it
    dialled_to_join,
    dialled_to_probe,
    stream,       // a further message of the last stream
    raw,          // bytes of it, as they are
    relayed,      // a frame of the liar's own, inside a datagram that says that the liar carries it
    introduction  // a long frame, which goes before the next datagram
  };
  static constexpr std::size_t kWays = 9, kStreamWays = 6;  // those of streams follow `datagram`

  bool is_message() const { return way == Way::datagram || way == Way::relayed; }
  bool is_of_stream() const { return !is_message() && way != Way::introduction; }
  std::size_t size_max() const {
    if (way == Way::introduction) return limits::kDatagram - limits::kLongOverhead;
    return is_message() ? limits::kPlain : limits::kStreamMessage;
  }

  Way way = Way::datagram;
  std::uint8_t again = 0;  // how often it is said once more
  Bytes plain;
};

inline void append_said(ByteVector& input, const Said& said) {
  ByteArray<4> head{static_cast<std::byte>(said.way), std::byte{said.again}};
  store_le(head.data() + 2, static_cast<std::uint16_t>(said.plain.size()));
  input.insert(input.end(), head.begin(), head.end());
  input.insert(input.end(), said.plain.begin(), said.plain.end());
}

// At most `most` of what an input says, whatever its bytes are.
inline std::vector<Said> read_said(Bytes input, std::size_t most) {
  std::vector<Said> out;
  Reader in(input);
  while (in.left() > 4 && out.size() < most) {
    Said said;
    said.way = static_cast<Said::Way>(in.u8() % Said::kWays);
    said.again = in.u8();
    said.plain = in.raw(std::min({std::size_t{in.u16()}, in.left(), said.size_max()}));
    out.push_back(said);
  }
  return out;
}

}  // namespace quorumor::fuzz
