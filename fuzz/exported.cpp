// The file of `quorumor export`, as --from reads it. Each input is read as it is, and again with the checksums that it
// and its parts lack. What is accepted encodes to the same bytes.
#include "cli/authority/node_source.h"
#include "crypto/primitives/hash.h"
#include "input.h"
#include "membership/table/member_log.h"
#include "target.h"

using namespace quorumor;

namespace {

struct ChecksummedPart {
  std::string_view name, domain;
  std::size_t start = 0;  // of the bytes that the checksum covers
};

constexpr ChecksummedPart kChecksummedParts[] = {{"admissions", "quorumor admissions"},
                                                 {"bans", "quorumor bans"},
                                                 {"issued", "quorumor issued"},
                                                 {"members", "quorumor snapshot", kPieceHead},
                                                 {"renewals", "quorumor renewals"},
                                                 {"verdicts", "quorumor verdicts"},
                                                 {"views", "quorumor view log"}};

void repair_parts(NodeExport& node) {
  for (const ChecksummedPart& format : kChecksummedParts) {
    const auto part = node.parts.find(format.name);
    if (part == node.parts.end()) continue;
    part->second = fuzz::with_checksum(part->second, [&format](Bytes body) {
      return hash(format.domain, {body.subspan(std::min(body.size(), format.start))});
    });
  }
}

void read_export(Bytes bytes) {
  const auto node = decode_export(bytes);
  if (!node) return;
  QUORUMOR_ASSERT(equal(encode_export(*node), bytes));
  NodeSource source{*node, "FILE"};
  repair_parts(source);
  const auto bundle = source.bundle();
  static_cast<void>(evidence_of(bundle ? bundle.value().cluster() : ClusterId{}, source));
}

}  // namespace

FUZZ_TARGET(exported) {
  read_export(input);
  read_export(fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor exported node", {body}); }));
}
