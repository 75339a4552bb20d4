// The files of `quorumor apply`, with any number of orders in binary or as text. The orders that are found must be
// found again when they are written as text.
#include "cli/keys/order_commands.h"
#include "pki/files/carried.h"
#include "sim/memo/memo.h"
#include "target.h"

using namespace quorumor;

namespace {

void check_order_file(Bytes file) {
  const auto found = find_orders(file, "FILE");
  if (!found) return QUORUMOR_ASSERT(!found.error().message.empty());
  QUORUMOR_ASSERT(!found.value().empty() && found.value().size() <= kFileOrdersMax);
  std::string blocks;
  for (const FoundOrder& order : found.value()) blocks += to_text_block("ORDER", order.content);
  const auto again = find_orders(as_bytes(blocks), "FILE");
  QUORUMOR_ASSERT(again &&
                  std::ranges::equal(again.value(), found.value(), {}, &FoundOrder::content, &FoundOrder::content));
}

}  // namespace

FUZZ_TARGET(orders) {
  sim::set_fast_crypto(true);
  check_order_file(input);
  check_order_file(as_bytes(to_text_block("ORDER", input)));  // with a checksum, which a fuzzer would not find
}
