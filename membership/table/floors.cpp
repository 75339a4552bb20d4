#include "membership/table/floors.h"

#include "crypto/identity/credential.h"
#include "crypto/identity/record.h"

#include <algorithm>

namespace quorumor {

const Floor* Floors::find(const NodeId& id) const noexcept {
  const auto found = by_prefix_.find(id_prefix(id));
  if (found == by_prefix_.end() || floors_[found->second].id != id) return nullptr;
  return &floors_[found->second];
}

void Floors::add(const Floor& floor) {
  if (const auto held = by_prefix_.find(id_prefix(floor.id)); held != by_prefix_.end()) {
    Floor& kept = floors_[held->second];
    if (kept.id != floor.id || kept.at.serial < floor.at.serial) records_[held->second].credential.clear();
    if (kept.id != floor.id || kept.at < floor.at) {
      kept = floor;
      records_[held->second].core.clear();
    }
    return;
  }
  if (floors_.size() == kMost) {
    const auto first = std::min_element(floors_.begin(), floors_.end(), [](const Floor& a, const Floor& b) {
      return a.until != b.until ? a.until < b.until : a.id < b.id;
    });
    erase_at(static_cast<std::size_t>(first - floors_.begin()));
  }
  by_prefix_.emplace(id_prefix(floor.id), static_cast<std::uint32_t>(floors_.size()));
  floors_.push_back(floor);
  records_.emplace_back();
}

void Floors::keep_credential(Bytes record) {
  if (!is_signed_record(record) || record.size() > kCredentialContentMax + sizeof(Signature)) return;
  const auto decoded = decode_credential(content_of(record));
  const Floor* const floor = decoded ? find(decoded.value().id) : nullptr;
  if (floor == nullptr || decoded.value().serial < floor->at.serial) return;
  records_[static_cast<std::size_t>(floor - floors_.data())].credential = to_vector(record);
}

Bytes Floors::credential_of(const NodeId& id) const noexcept {
  const Floor* const floor = find(id);
  return floor != nullptr ? Bytes(records_[static_cast<std::size_t>(floor - floors_.data())].credential) : Bytes{};
}

void Floors::keep_core(Bytes record) {
  if (!is_signed_record(record)) return;
  const auto decoded = decode_core(content_of(record));
  const Floor* const floor = decoded ? find(decoded.value().id) : nullptr;
  if (floor == nullptr || decoded.value().at != floor->at) return;
  records_[static_cast<std::size_t>(floor - floors_.data())].core = to_vector(record);
}

Bytes Floors::core_of(const NodeId& id) const noexcept {
  const Floor* const floor = find(id);
  return floor != nullptr ? Bytes(records_[static_cast<std::size_t>(floor - floors_.data())].core) : Bytes{};
}

void Floors::erase_at(std::size_t place) {
  by_prefix_.erase(id_prefix(floors_[place].id));
  if (place + 1 != floors_.size()) {
    floors_[place] = floors_.back();
    records_[place] = std::move(records_.back());
    by_prefix_.find(id_prefix(floors_[place].id))->second = static_cast<std::uint32_t>(place);
  }
  floors_.pop_back();
  records_.pop_back();
}

void Floors::erase(const NodeId& id) {
  std::erase(readmitted_, id);
  if (const Floor* const held = find(id)) erase_at(static_cast<std::size_t>(held - floors_.data()));
}

void Floors::expire(WallTime now) {
  for (std::size_t i = floors_.size(); i-- > 0;) {
    if (floors_[i].until < now) erase_at(i);
  }
}

void Floors::readmit(const NodeId& id) {
  if (find(id) == nullptr || is_readmitted(id)) return;
  if (readmitted_.size() == kReadmittedMost) readmitted_.erase(readmitted_.begin());
  readmitted_.push_back(id);
}

bool Floors::is_readmitted(const NodeId& id) const noexcept {
  return std::find(readmitted_.begin(), readmitted_.end(), id) != readmitted_.end();
}

}  // namespace quorumor
