#include "services/sync/turns.h"

#include <algorithm>
#include <iterator>

namespace quorumor {
namespace {

struct Rule {
  Side side;
  Turn turn;
  Step step;
  Turn next;
};

constexpr Rule kRules[] = {
    {Side::client, Turn::dialling, Step::connected, Turn::greeting},
    {Side::client, Turn::greeting, Step::hello, Turn::listening},
    {Side::client, Turn::greeting, Step::rumors, Turn::dismissed},
    {Side::client, Turn::listening, Step::ring, Turn::listening},
    {Side::client, Turn::listening, Step::rumors, Turn::listening},
    {Side::client, Turn::listening, Step::belief, Turn::listening},
    {Side::client, Turn::listening, Step::tree, Turn::listening},
    {Side::client, Turn::listening, Step::done, Turn::telling},
    {Side::client, Turn::listening, Step::over, Turn::closing},
    {Side::client, Turn::telling, Step::told, Turn::listening},
    {Side::client, Turn::telling, Step::ended, Turn::closing},

    {Side::server, Turn::dialling, Step::connected, Turn::greeting},
    {Side::server, Turn::greeting, Step::hello, Turn::telling},
    {Side::server, Turn::telling, Step::told, Turn::listening},
    {Side::server, Turn::telling, Step::ended, Turn::closing},
    {Side::server, Turn::listening, Step::ring, Turn::listening},
    {Side::server, Turn::listening, Step::rumors, Turn::listening},
    {Side::server, Turn::listening, Step::belief, Turn::listening},
    {Side::server, Turn::listening, Step::tree, Turn::listening},
    {Side::server, Turn::listening, Step::done, Turn::telling},
    {Side::server, Turn::listening, Step::over, Turn::closing},

    {Side::probing, Turn::dialling, Step::connected, Turn::greeting},
    {Side::probing, Turn::greeting, Step::hello, Turn::asking},
    {Side::probing, Turn::greeting, Step::rumors, Turn::dismissed},
    {Side::probing, Turn::asking, Step::belief, Turn::asking},
    {Side::probing, Turn::asking, Step::rumors, Turn::closing},
    {Side::probing, Turn::asking, Step::ring, Turn::closing},

    {Side::probed, Turn::greeting, Step::hello, Turn::answered},
};

}  // namespace

std::optional<Turn> next_turn(Turn turn, Side side, Step step) noexcept {
  const auto rule = std::find_if(std::begin(kRules), std::end(kRules),
                                 [&](const Rule& r) { return r.side == side && r.turn == turn && r.step == step; });
  return rule != std::end(kRules) ? std::optional(rule->next) : std::nullopt;
}

bool has_met(Turn turn) noexcept {
  return turn == Turn::telling || turn == Turn::listening || turn == Turn::asking || turn == Turn::answered ||
         turn == Turn::closing;
}

}  // namespace quorumor
