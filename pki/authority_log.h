// What an authority has done: whom it admitted, renewed, revoked and pardoned, and when. For people; nothing is decided
// by this log. The ledger has only the newest credential and the newest revocation of each node, so a file beside it,
// `log`, keeps the older ones too: JSON lines, oldest first, at most kAuthorityLogMax bytes; the oldest lines make
// room.
//   {"at":time,"did":word,"name":..,"id":hex,"serial":"u64","until":time or "","reason":..}
// What the file does not have is taken from the ledger: after a restore, in a standby, or if the disk was full. Then
// the word for a credential is "issued", because the ledger does not say whether it was the first.
#pragma once

#include "pki/ledger.h"

#include <boost/json/object.hpp>

#include <filesystem>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kAuthorityLogMax = 4 * 1024 * 1024;

// Adds what differs between two ledgers. Requires: `after` is `before` with entries put or forgotten, and the caller
// holds the authority's lock. A failure is ignored: the ledger, which is on disk already, has the newest of each node.
void add_to_authority_log(const std::filesystem::path& folder, const Ledger& before, const Ledger& after, WallTime now);

// Oldest first.
Fallible<std::vector<boost::json::object>> read_authority_log(const std::filesystem::path& folder,
                                                              const Ledger& ledger);
// The same from the file's content; `file` is for messages.
Fallible<std::vector<boost::json::object>> parse_authority_log(std::string_view text, const Ledger& ledger,
                                                               const std::string& file);

}  // namespace quorumor
