// `quorumor apply`: finds the orders in a file, and carries each out at a node.
#pragma once

#include "base/bytes.h"
#include "base/time.h"
#include "cli/common/commands.h"

#include <string>
#include <vector>

namespace quorumor {

struct OrderOptions {
  std::string dir, file, root;
  ByteVector content;  // one order of `file`
  Duration timeout{};  // zero: not given
  bool json = false, force = false;
  bool is_last = true;  // no further order of `file` follows
};

struct OrderKind {
  const char* noun;
  bool (*matches)(Bytes);
  Fallible<int> (*carry_out)(const OrderOptions&);  // requires: `matches` accepts the content
};
struct FoundOrder {
  const OrderKind* kind;
  ByteVector content;
};
inline constexpr std::size_t kFileOrdersMax = 1024;
// The orders in a file, which may be text, binary, or several files of either form joined by `cat`. Each is listed
// once. Fails if any is damaged. `name` is for messages.
Fallible<std::vector<FoundOrder>> find_orders(Bytes file, const std::string& name);

void add_apply_command(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
