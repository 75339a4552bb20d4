#include "services/keys/keymaster/isolation.h"

#include "base/magics.h"

#include <string_view>

namespace quorumor {
namespace {

constexpr std::string_view kIsolationDomain = "quorumor isolation";

// A damaged file counts as no file, so it never keeps the node from starting.
bool is_usable_isolation_file(const ClusterId& /*cluster*/, Bytes /*content*/) { return true; }

}  // namespace

constexpr ServiceDeclaration Isolation::kDeclaration{.name = "isolation",
                                                     .make = make_service<Isolation>,
                                                     .file = StoredFile{"isolation", kBytes, is_usable_isolation_file}};

ByteVector Isolation::encode(const ClusterId& cluster, Epoch since) {
  ByteVector file(kBytes);
  ContainerWriter out(file, kIsolationMagic);
  out.raw(cluster);
  out.u64(since.value);
  out.close(kIsolationDomain);
  return file;
}

std::optional<Epoch> Isolation::decode(const ClusterId& cluster, Bytes file) {
  ContainerReader in(file, kIsolationDomain);
  if (file.size() != kBytes || in.magic() != kIsolationMagic || in.array<32>() != cluster) return std::nullopt;
  const Epoch since{in.u64()};
  return in.failed() ? std::nullopt : std::optional(since);
}

Isolation::Isolation(const ServiceHost& host)
    : s_(host), slot_(host.own_slot), since_(decode(host.cluster, host.own_file).value_or(Epoch{})) {}

Epoch Isolation::begin_or_continue(Epoch shared) {
  if (since_ == Epoch{} || shared < since_) store(shared);
  return since_;
}

void Isolation::store(Epoch since) {
  if (since == since_) return;
  since_ = since;
  // Empty content removes the file.
  s_.out.push(Persist{slot_, /*before_sending=*/false, since_ == Epoch{} ? ByteVector{} : encode(s_.cluster, since_)});
}

}  // namespace quorumor
