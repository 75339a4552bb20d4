#include "services/sync/turns.h"

#include <algorithm>
#include <iterator>

namespace quorumor {
namespace {

struct Rule {
  Turn turn;
  StreamKind kind;
  Turn next;
};

constexpr Rule kRules[] = {
    {Turn::listening, StreamKind::ring, Turn::listening},   {Turn::listening, StreamKind::rumors, Turn::listening},
    {Turn::listening, StreamKind::belief, Turn::listening}, {Turn::listening, StreamKind::tree, Turn::listening},
    {Turn::listening, StreamKind::done, Turn::telling},     {Turn::listening, StreamKind::over, Turn::closing},

    {Turn::asking, StreamKind::belief, Turn::asking},       {Turn::asking, StreamKind::rumors, Turn::closing},
    {Turn::asking, StreamKind::ring, Turn::closing},
};

}  // namespace

Turn first_turn(Side side) noexcept {
  if (side == Side::client) return Turn::listening;
  if (side == Side::server) return Turn::telling;
  return side == Side::probing ? Turn::asking : Turn::answered;
}

std::optional<Turn> next_turn(Turn turn, StreamKind kind) noexcept {
  const auto rule = std::find_if(std::begin(kRules), std::end(kRules),
                                 [&](const Rule& r) { return r.turn == turn && r.kind == kind; });
  return rule != std::end(kRules) ? std::optional(rule->next) : std::nullopt;
}

}  // namespace quorumor
