// The file of `quorumor export`, as --from reads it. Each input is read as it is, and again with the checksum that it
// lacks. What is accepted encodes to the same bytes.
#include "cli/authority/node_source.h"
#include "crypto/primitives/hash.h"
#include "input.h"
#include "target.h"

using namespace quorumor;

namespace {

void read_export(Bytes bytes) {
  const auto node = decode_export(bytes);
  if (!node) return;
  QUORUMOR_ASSERT(equal(encode_export(*node), bytes));
  static_cast<void>(evidence_of({}, NodeSource{*node, "FILE"}));
}

}  // namespace

FUZZ_TARGET(exported) {
  read_export(input);
  read_export(fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor exported node", {body}); }));
}
