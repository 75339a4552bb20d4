#include "sim/disk/disk.h"

#include "node/core/appended_files.h"

namespace quorumor::sim {

Disk::Disk() : files_(file_slots()) {}

void Disk::set_fault(Fault fault) {
  fault_ = fault;
  if (fault == Fault::lose) return;
  for (File& file : files_) file.durable = file.now;
}

bool Disk::write(What what, Bytes bytes, bool waited_for) {
  if (fault_ == Fault::fail) return false;
  File& file = files_[static_cast<std::size_t>(what)];
  if (!is_appended(what, bytes)) file.now.clear();
  file.now.insert(file.now.end(), bytes.begin(), bytes.end());
  if (waited_for || fault_ != Fault::lose) file.durable = file.now;
  file.is_copy = false;
  ++version_;
  return true;
}

void Disk::tear(What what, Bytes bytes) {
  if (!is_appended(what, bytes)) {
    ++torn_;
    return;
  }
  ByteVector& file = files_[static_cast<std::size_t>(what)].now;
  file.insert(file.end(), bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(bytes.size() / 2));
}

void Disk::crash() {
  if (fault_ != Fault::lose) return;
  for (File& file : files_) file.now = file.durable;
  ++version_;
}

void Disk::wipe() {
  restore(Disk(), std::nullopt);
  for (File& file : files_) file.is_copy = false;
  was_ever_wiped_ = true;
}

void Disk::restore(const Disk& backup, std::optional<What> kept) {
  for (std::size_t kind = 0; kind < files_.size(); ++kind) {
    const ByteVector& content = backup.files_[kind].now;
    if (kept != static_cast<What>(kind)) files_[kind] = {content, content, /*was_set_back=*/true, /*is_copy=*/true};
  }
  ++version_;
  ++wipes_;
}

void Disk::put(What what, Bytes bytes) {
  File& file = files_[static_cast<std::size_t>(what)];
  file.now.assign(bytes.begin(), bytes.end());
  file.durable = file.now;
  ++version_;
}

std::uint64_t Disk::generation() const {
  const ByteVector& bytes = file(What::generation);
  return bytes.empty() ? 0 : load_le<std::uint64_t>(bytes.data());
}

}  // namespace quorumor::sim
