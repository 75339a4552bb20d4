// A machine's disk as the daemon uses it (pki/files/file.h): one file per kind, each replaced as a whole: a temporary
// file, fsync, rename, fsync of the folder. Whenever a process ends, a restart finds the old file or the new one, and
// perhaps a torn temporary file, which it removes. Only changes of the member list are appended to the file
// (membership/table/member_log.h): one of them can be torn at the file's end.
//
// The node waits for writes that must be on disk before it sends anything about them; those are durable once written.
// The rest is written in the background: under the fault `lose` it is not durable, and the next crash undoes it. (A
// disk that lies about fsync is not modelled: no order of writes helps against it.)
#pragma once

#include "membership/parts/results/output.h"

#include <optional>
#include <utility>
#include <vector>

namespace quorumor::sim {

class Disk {
 public:
  using What = Persist::What;
  enum class Fault : std::uint8_t {
    none,
    fail,  // every write returns an error and changes nothing, as on a full disk
    lose   // the next crash loses the writes that the node does not wait for
  };

  Disk();

  void set_fault(Fault fault);
  Fault fault() const noexcept { return fault_; }
  // False if the write failed; then nothing has changed.
  bool write(What what, Bytes bytes, bool waited_for);
  // The process ends in the middle of this write: the old file and a torn temporary file remain, or the old file with a
  // part of what was to be appended.
  void tear(What what, Bytes bytes);
  // The machine's process has ended: writes that were not durable are lost.
  void crash();
  // Removes torn temporary files, as a starting process does. Returns how many there were.
  std::size_t remove_leftovers() { return std::exchange(torn_, 0); }
  // Removes everything but identity and credential.
  void wipe();
  // Replaces the files by those of a backup, except `kept`. It counts as a wipe.
  void restore(const Disk& backup, std::optional<What> kept);
  // Puts a durable file there, as if it had been written before.
  void put(What what, Bytes bytes);

  const ByteVector& file(What what) const { return files_[static_cast<std::size_t>(what)].now; }
  // What a crash would leave of the file.
  const ByteVector& durable_file(What what) const { return files_[static_cast<std::size_t>(what)].durable; }
  std::uint64_t generation() const;  // 0: none
  // `version` changes with every file; `wipes` counts calls of wipe() and restore().
  std::uint64_t version() const noexcept { return version_; }
  unsigned wipes() const noexcept { return wipes_; }
  // True once a wipe or a backup has replaced this file.
  bool was_set_back(What what) const { return files_[static_cast<std::size_t>(what)].was_set_back; }
  // True if a backup has replaced this file since its last write, which the daemon notices of `votes`. A wipe leaves
  // nothing to notice.
  bool is_copy(What what) const { return files_[static_cast<std::size_t>(what)].is_copy; }
  bool was_ever_wiped() const noexcept { return was_ever_wiped_; }

 private:
  struct File {
    ByteVector now;
    ByteVector durable;  // differs only under `lose`
    bool was_set_back = false, is_copy = false;
  };
  std::vector<File> files_;  // by slot
  Fault fault_ = Fault::none;
  std::size_t torn_ = 0;
  std::uint64_t version_ = 0;
  unsigned wipes_ = 0;
  bool was_ever_wiped_ = false;
};

// A process crashes during its next call of that kind; the remaining outputs of the call do not happen.
struct Fall {
  enum class During : std::uint8_t { call, write, urgent_write, vote };  // urgent: before sending; vote: for a view
  enum class Where : std::uint8_t { before, torn, after };               // of that write
  During during = During::call;
  Where where = Where::before;
  std::size_t outputs = 0;  // with `call`: how many outputs happen, modulo their number plus one
  friend bool operator==(const Fall&, const Fall&) = default;
};

}  // namespace quorumor::sim
