// The credentials that a keymaster has signed, so that the authority can learn of a node that was admitted but has not
// joined. The member list keeps the credential of every node that has joined, so only the newest of those stay here.
// The file is written after the answer: if a crash loses an entry, the admission book still has its number.
//
// "QISSU1" | cluster id 32 | count u32 | credential record bytes16 ... | checksum
#pragma once

#include "crypto/primitives/container.h"
#include "membership/parts/service.h"
#include "membership/parts/services/durable_file.h"
#include "wire/admission_records.h"

#include <cstddef>
#include <optional>
#include <vector>

namespace quorumor {

class Issued final : public Service {
 public:
  static constexpr std::size_t kRecordsMax = 4096;  // beyond that the oldest is dropped
  static constexpr std::size_t kJoinedMax =
      256;  // a joined node's record stays only while it is among this many newest
  static constexpr std::size_t kBytesMax = kContainerOverhead + 32 + 4 + kRecordsMax * (2 + kAdmissionRecordMax);
  static const ServiceDeclaration kDeclaration;

  explicit Issued(const ServiceHost& host);

  void add(AdmissionRecord admission);
  const std::vector<AdmissionRecord>& all() const noexcept { return records_; }  // oldest first
  void on_term(const Succession& /*succession*/) override {
    if (!records_.empty()) file_.mark_changed();
    records_.clear();
  }
  void on_call_end() override;

  static ByteVector encode(const ClusterId& cluster, const std::vector<AdmissionRecord>& records);
  static std::optional<std::vector<AdmissionRecord>> decode(const ClusterId& cluster, Bytes bytes);

 private:
  Needs<ReadsClock, ReadsCluster, ReadsTable, ReadsFloors, UsesOutputs> s_;
  DurableFile file_;
  std::vector<AdmissionRecord> records_;
};

}  // namespace quorumor
