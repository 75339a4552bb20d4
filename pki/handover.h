// Hands over what an authority has issued: a bundle to a node, an order to a file or an agent. The ledger must record
// everything that has left this machine, and nothing that has not. So a handover has three steps:
//  1. do everything that can fail for ordinary reasons (a folder without write access, a full disk);
//  2. write the ledger;
//  3. finish with a rename, or a request to an agent. If this fails, the ledger is restored to its previous content.
// If killed between steps 2 and 3, the same command again completes the handover: a name is bound to its key, and an
// order is signed only once.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "pki/files/carried.h"

#include <filesystem>
#include <functional>

namespace quorumor {

using Finish = std::function<Fallible<void>()>;
template <class T>
using Handover = std::function<Fallible<Finish>(const T&)>;

// Fails if `place` is a directory, or is in a folder to which this user may not write.
Fallible<void> check_names_file(const std::filesystem::path& place);
// Writes the content to disk in a temporary file beside `place`; Finish renames it to `place`, replacing any old file.
// If Finish is dropped without being called, the temporary file is removed. A killed process leaves a hidden file,
// which the next call for the same place removes.
Fallible<Finish> stage_file(const std::filesystem::path& place, Bytes content, Privacy privacy = Privacy::open);
// The same for a record that people carry, in the form that `out` asks for. For "-", Finish writes to standard output.
Fallible<Finish> stage_carried(const CarriedOut& out, std::string_view kind, Bytes record,
                               Privacy privacy = Privacy::open);

}  // namespace quorumor
