// Repeats a short piece of a text, up to thousands of times. Deep nesting and long lists reach no new edge on the way,
// so an engine does not grow them step by step; but they overflow stacks, and make quadratic loops run for minutes.
#pragma once

#include "message_mutator.h"

#include <string>

namespace quorumor::fuzz {

// `most`: the longest that the text may become.
inline void repeat_piece(std::string& text, std::size_t most, Draw& draw) {
  if (text.empty() || text.size() >= most) return;
  const std::size_t at = draw.below(text.size());
  const std::string piece = text.substr(at, 1 + draw.below(4));
  std::string pieces;
  for (std::size_t n = ((most - text.size()) >> draw.below(12)) / piece.size(); n > 0; --n) pieces += piece;
  text.insert(at, pieces);
}

}  // namespace quorumor::fuzz
