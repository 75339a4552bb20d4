// The inputs of the target `core`: a cluster, the steps that happen to it, and a tape that decides the fate of its
// datagrams. Any bytes are a script.
//
//   nodes u8 | adversary u8 | settings u16 | count of steps u8 | {what u8, who u8, when u8, how u8} ... | tape
#pragma once

#include "base/codec.h"

#include <vector>

namespace quorumor::fuzz {

// Faults come first: the simulator does them (core.cpp). Commands follow: an operator gives them (core_commands.h).
// clang-format off
enum class Do : std::uint8_t {
  crash, restart, pause, block, cut, degrade, mend, event, rotate, retire, revoke, fall, disk, leave, skew, renew, join,
  ask, tag, force_leave, forget, sync, resume, endorse, retune, dial, adopt, burst, propose, inspect
};
// clang-format on
inline constexpr unsigned kFaultKinds = static_cast<unsigned>(Do::ask);
inline constexpr unsigned kStepKinds = static_cast<unsigned>(Do::inspect) + 1;

struct CoreScript {
  static constexpr std::size_t kStepsMost = 32, kSettings = 13;
  // Without any: the preset `local`, a cluster that has formed, and one keymaster.
  enum Setting : std::uint16_t {
    lan = 1 << 0,  // a slower preset: the same number of probes, and timers of minutes run out
    wan = 1 << 1,
    unformed = 1 << 2,
    two_keymasters = 1 << 3,
    forgetful = 1 << 4,
    rotating = 1 << 5,
    aes = 1 << 6,
    shared_secret = 1 << 7,
    few_links = 1 << 8,
    full_table = 1 << 9,
    zones = 1 << 10,
    no_stream_probe = 1 << 11,
    view = 1 << 12,
  };
  struct Step {
    Do what = Do::inspect;
    std::uint8_t who = 0;   // the low four bits choose a member, the high four a second member
    std::uint8_t when = 0;  // w * w / 3200 probe periods after the step before: 57 is one period, 255 twenty
    std::uint8_t how = 0;   // for how long, in the same measure; its low bits choose among variants
  };

  std::uint8_t nodes = 3;      // 3 to 7
  std::uint8_t adversary = 0;  // 0: none; else counts through sim::behaviours()
  std::uint16_t settings = 0;
  std::vector<Step> steps{};
  Bytes tape{};

  bool has(Setting setting) const noexcept { return (settings & setting) != 0; }

  // The tape is a part of `input`.
  static CoreScript read(Bytes input) {
    Reader in(input);
    CoreScript out{static_cast<std::uint8_t>(3 + in.u8() % 5), in.u8(), in.u16()};
    for (std::size_t n = in.u8() % (kStepsMost + 1); n > 0 && in.left() >= 4; --n) {
      out.steps.push_back({static_cast<Do>(in.u8() % kStepKinds), in.u8(), in.u8(), in.u8()});
    }
    out.tape = in.raw(in.left());
    return out;
  }

  // Requires: at most kStepsMost steps.
  ByteVector write() const {
    ByteVector out(5 + 4 * steps.size() + tape.size());
    Writer w(out);
    w.u8(static_cast<std::uint8_t>(nodes - 3));
    w.u8(adversary);
    w.u16(settings);
    w.u8(static_cast<std::uint8_t>(steps.size()));
    for (const Step& step : steps) {
      for (const std::uint8_t value : {static_cast<std::uint8_t>(step.what), step.who, step.when, step.how})
        w.u8(value);
    }
    w.raw(tape);
    return out;
  }
};

}  // namespace quorumor::fuzz
