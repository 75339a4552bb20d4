// The stored files that are logs. A driver appends a change to such a file, and replaces the file by any other content.
#pragma once

#include "membership/table/member_log.h"
#include "node/core/services.h"
#include "services/events/outbox_file.h"

namespace quorumor {

inline bool is_appended(Persist::What slot, Bytes bytes) noexcept {
  if (slot == Persist::What::members) return is_member_change(bytes);
  const StoredFile* const file = declared_file(slot);
  return file != nullptr && file->name == kOutboxFileName && is_outbox_change(bytes);
}

}  // namespace quorumor
