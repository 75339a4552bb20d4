// The state that the healed world must reach, and the time limit for it.
//
// The world is settled if, at the honest members that run:
//   * each has entered the newest term, unless its order does not list them, and has joined in it;
//   * each of them is Alive, and not failed, at each other one;
//   * crashed members are Dead (or unknown), and members that left are Left or Dead. Unreachable is accepted if there
//     is no quorum, or if fewer than k of the members that may accuse the subject still live, or at a newcomer if fewer
//     members still live than it must hear by the census. Such a member must be failed;
//   * revoked members are Evicted wherever they are known, whether they run or lie;
//   * the digests of all member tables are equal.
// Members that lie and run need not fulfil this, and others may hold them in any state.
//
// A member that waits to join by seeds that are all gone gets other seeds when the world heals (run/setting.cpp).
//
// The limit (docs/protocol/detection.md) is a sum of steps that may have to happen one after another. n machines, P the
// probe period, T its timeout, W the shortest suspicion window, all by the scenario's settings:
//   detection      12 P + 16 T   a turn in a shuffled cycle, a probe scaled by local health, observers' own probes
//   windows        9 W           one at full length, and three shortest ones: two deferrals, one repeated probe
//   dissemination  10 log2(n + 1) gossip intervals, once for accusations and once for cores
//   sync           2 (sync interval + patience x scale of n) + sync deadline
//   rejoin         2 rejoin intervals + 20 P   seeds and some of the lost are dialled again; one of the lost is pinged
//                                in ten periods
//   reboot         3 P           a process that has just begun
#pragma once

#include "sim/check/checker.h"

#include <optional>

namespace quorumor::sim {

// What is not settled yet, in one sentence; nothing if all is. Cheap checks come first.
std::optional<std::string> find_unsettled(const Stage& stage);

}  // namespace quorumor::sim
