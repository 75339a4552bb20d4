// A member's name from a host name or from typed text: trimmed, in lower case, and without a final dot.
#pragma once

#include "base/typed_text.h"

namespace quorumor {

inline std::string name_as_typed(std::string_view text) {
  std::string out = word_from(text);
  if (out.size() > 1 && out.back() == '.') out.pop_back();
  return out;
}

}  // namespace quorumor
