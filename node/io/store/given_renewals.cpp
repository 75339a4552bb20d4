#include "node/io/store/given_renewals.h"

#include "crypto/identity/record.h"
#include "pki/files/file.h"
#include "pki/files/turn.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor {

Fallible<ByteVector> read_given_renewals(const std::filesystem::path& directory) {
  BOOST_OUTCOME_TRY(auto bytes, read_file(directory / kGivenRenewalsFile, kRenewalsBytesMax, Privacy::secret));
  return std::move(bytes).value_or(ByteVector{});
}

Fallible<void> add_given_renewals(const std::filesystem::path& directory, const RenewalList& list, WallTime now) {
  BOOST_OUTCOME_TRY(const auto guard, wait_for_lock(directory / "renewals.lock", still_in_use(directory)));
  BOOST_OUTCOME_TRY(const ByteVector file, read_given_renewals(directory));
  RenewalList stored = decode_renewals(file).value_or(RenewalList{});
  // `cluster` holds the term id, so this also drops the renewals of a former term.
  if (stored.cluster != list.cluster) stored = {};
  RenewalList merged{list.cluster};
  std::map<NodeId, std::pair<Serial, Bytes>> newest;
  // The new list comes first, so its records have priority when a limit is reached.
  for (const RenewalList* const from : {&list, &std::as_const(stored)}) {
    for (const Bytes record : from->endorsements) {
      const bool is_held = std::ranges::any_of(merged.endorsements, [&](Bytes held) { return equal(held, record); });
      if (!is_held && merged.endorsements.size() < kEndorsedMax) merged.endorsements.push_back(record);
    }
    for (const Bytes record : from->credentials) {
      const auto decoded = decode_credential(content_of(record));
      if (!decoded || check_validity(decoded.value(), now) == Validity::expired) continue;
      const Credential& credential = decoded.value();
      const auto held = newest.find(credential.id);
      if (held != newest.end() ? held->second.first < credential.serial : newest.size() < kRenewalsMax) {
        newest[credential.id] = {credential.serial, record};
      }
    }
  }
  for (const auto& [id, held] : newest) merged.credentials.push_back(held.second);
  return write_file_atomically(directory / kGivenRenewalsFile, encode_renewals(merged), Privacy::secret);
}

}  // namespace quorumor
