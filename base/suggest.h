// Suggests the most similar known word for a mistyped one.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// The number of insertions, deletions, replacements and swaps of neighbours that turn one word into the other (optimal
// string alignment). Time and memory grow with the product of the lengths: meant for words of a command line.
std::size_t edit_distance(std::string_view a, std::string_view b);
// The first of the nearest words; empty if none is near (a distance of up to a third of its length, or one step).
std::optional<std::string> suggest(std::string_view typed, const std::vector<std::string>& words);

}  // namespace quorumor
