// `quorumor apply`, and the former commands that each publish one kind of order. Both run the same functions.
#pragma once

#include "base/bytes.h"
#include "base/time.h"
#include "cli/common/commands.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr const char* kFormerCommands = "Former commands, which apply replaces";  // a group in --help

struct OrderOptions {
  std::string dir, file, root;
  std::optional<ByteVector> content;  // one order of `file`, if `apply` has read it
  Duration timeout{};                 // zero: not given
  bool json = false, force = false;
  bool is_last = true;  // no further order of `file` follows
};

struct OrderKind {
  const char* noun;
  bool (*matches)(Bytes);
  Fallible<int> (*carry_out)(const OrderOptions&);
};
struct FoundOrder {
  const OrderKind* kind;
  ByteVector content;
};
inline constexpr std::size_t kFileOrdersMax = 1024;
// The orders in a file, which may be text, binary, or several files of either form joined by `cat`. Each is listed
// once. Fails if any is damaged. `name` is for messages.
Fallible<std::vector<FoundOrder>> find_orders(Bytes file, const std::string& name);

// Requires: `content`.
Fallible<int> apply_root_order(const OrderOptions& o);

void add_apply_command(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
