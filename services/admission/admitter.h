// A keymaster's decision on an application (admissions.h defines the terms).
//
// The number of an admission is on disk before the admission is sent. A second admission under one number would close
// this keymaster's share.
#pragma once

#include "membership/parts/needs.h"
#include "membership/parts/services/durable_file.h"
#include "services/admission/admission_book.h"
#include "services/admission/decision.h"
#include "services/admission/issued.h"

#include <optional>
#include <vector>

namespace quorumor {

class Admitter {
 public:
  // A node that was just admitted keeps its name for this long, although it has not joined yet.
  static constexpr Duration kNameReserved = 20s;
  // After a start, seeds and remembered members get this long to tell of closures and of admissions that a backup
  // lacks.
  static constexpr Duration kSyncGrace = 5s;

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsIdentity, ReadsRing, ReadsTable, ReadsFloors,
                                ReadsVerdicts, ReadsJoined, UsesOutputs>;

  // Requires: `file` is empty, or a book that decodes. `admitted` is the counter of new admissions.
  Admitter(const Needs& needs, Persist::What file_slot, Bytes file, const Issued& issued, std::uint64_t& admitted)
      : s_(needs),
        file_(needs, file_slot),
        book_(AdmissionBook::decode(s_.cluster, file).value_or(AdmissionBook())),
        issued_(issued),
        admitted_(admitted) {}

  void on_start() noexcept { admits_from_ = s_.now + kSyncGrace; }
  // The former term's invitations are void, and must not fill the book.
  void on_term() {
    if (!book_.next_numbers().empty()) file_.write(AdmissionBook().encode(s_.cluster));
    book_ = {};
    unwritten_.clear();
  }
  // The decision that any member can make without the keymaster; empty if the keymaster must decide.
  std::optional<Decision> early_decision(const Application& application, const Digest& digest) const;
  // Requires: `record` is verified, decodes to `application`, and its grant names this node. The caller sends the
  // decision within the same call into the core, so that a failed write stops it.
  Decision decide(const Application& application, Bytes record);
  // Returns the credentials whose numbers this write has put on disk.
  std::vector<ByteVector> on_written(bool on_disk);
  const AdmissionBook& book() const noexcept { return book_; }

 private:
  std::uint16_t free_number(const Grant& grant) const;
  bool is_name_taken(std::string_view name) const;
  bool is_key_taken(const Application& application) const;

  Needs s_;
  DurableFile file_;
  AdmissionBook book_;
  const Issued& issued_;
  std::uint64_t& admitted_;
  std::vector<ByteVector>
      unwritten_;  // credentials whose numbers are not on disk yet; at most AdmissionBook::kRecentMax
  Instant admits_from_ = Instant::max();
};

}  // namespace quorumor
