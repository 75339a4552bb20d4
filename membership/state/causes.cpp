#include "membership/state/causes.h"

#include "crypto/identity/record.h"

#include <algorithm>

namespace quorumor {
namespace {

const Witness* witness_by(const Member& subject, const NodeId& accuser) noexcept {
  const auto& all = subject.evidence().witnesses();
  const auto found = std::find_if(all.begin(), all.end(), [&](const Witness& w) { return w.accuser == accuser; });
  return found != all.end() ? &*found : nullptr;
}

// The accuser's credential that its accusation was checked under.
Shared<HeldCredential> credential_for(const Member& accuser, const ByteVector& accusation) {
  const auto decoded = decode_accusation(content_of(accusation));
  const HeldCredential* const renewal = accuser.renewal();
  if (!decoded || renewal == nullptr || renewal->credential.serial != decoded.value().serial) return accuser.credential;
  return HeldCredential(renewal->whole(), renewal->record);
}

}  // namespace

Cause Causes::note(const Member& member, MemberState state, const Doubt* doubt) {
  Cause out;
  switch (state) {
    case MemberState::unknown:
    case MemberState::alive:
    case MemberState::suspect: return out;
    case MemberState::left:
      out.kind = member.core && member.core->core.leaving ? Cause::Kind::own_word : Cause::Kind::force_leave;
      return out;
    case MemberState::evicted:
      out.kind =
          s_.verdicts.eviction_of(member.id()).kind == RumorKind::proof ? Cause::Kind::proof : Cause::Kind::revocation;
      return out;
    case MemberState::unreachable:
    case MemberState::dead: break;
  }
  out.kind = doubt != nullptr && doubt->unheard ? Cause::Kind::silence : Cause::Kind::accusations;
  const auto name_accuser = [&](const NodeId& id) {
    const Member* const accuser = s_.table.find(id);
    out.accusers.push_back(accuser != nullptr ? std::string(accuser->credential->credential.name) : to_hex(id));
  };
  auto ballot = s_.policy->ballot(member.id(), member.evidence().witnesses());
  if (!ballot) {  // the defense is off: any one is enough
    for (const Witness& w : member.evidence().witnesses()) name_accuser(w.accuser);
    out.needed = 1;
    return out;
  }
  out.needed = ballot->needed;
  for (const Ballot::Place& place : ballot->ranked) {
    if (place.accuses && !place.out_of_reach) name_accuser(place.id);
  }
  if (state == MemberState::dead && doubt != nullptr) keep(member, *doubt, std::move(*ballot));
  return out;
}

void Causes::keep(const Member& member, const Doubt& doubt, Ballot ballot) {
  Death death{s_.now, doubt, member.credential, member.core, std::move(ballot), {}, {}, {}};
  for (const Ballot::Place& place : death.ballot.ranked) {
    const Member* const accuser = s_.table.find(place.id);
    const Witness* const witness = witness_by(member, place.id);
    if (!place.accuses || place.out_of_reach || accuser == nullptr || witness == nullptr) continue;
    death.accusers.push_back({credential_for(*accuser, *witness->record), accuser->core, witness->record});
  }
  const auto drawing = s_.ring.drawing();
  const auto entry = std::find_if(drawing.begin(), drawing.end(), [&](const Keyring::Entry& e) {
    return e.epoch() == death.ballot.epoch && e.seed == death.ballot.seed;
  });
  if (entry != drawing.end()) {
    death.announcement = join_record(entry->announcement.content, entry->announcement.signature);
    const Member* const keymaster = s_.table.find(entry->announcement.announcement.signer);
    death.keymaster = !entry->signer.empty() ? entry->signer
                      : keymaster != nullptr ? keymaster->credential->record
                                             : ByteVector{};
  }
  std::erase_if(deaths_, [&](const Death& d) { return d.id() == member.id(); });
  if (deaths_.size() == kDeathsMost) deaths_.pop_front();
  deaths_.push_back(std::move(death));
}

const Death* Causes::death_of(const NodeId& id) const noexcept {
  const auto found = std::find_if(deaths_.begin(), deaths_.end(), [&](const Death& d) { return d.id() == id; });
  return found != deaths_.end() ? &*found : nullptr;
}

}  // namespace quorumor
