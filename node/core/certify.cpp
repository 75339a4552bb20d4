#include "node/core/certify.h"

#include "crypto/identity/evidence_chain.h"

namespace quorumor {
namespace {

using Verdict = Certificate::Verdict;

ByteVector record_of(const Shared<HeldCore>& core) { return core ? to_vector(core->record) : ByteVector{}; }

WallTime wall_at(const Certified& own, Instant at) {
  return own.wall_now() - std::chrono::duration_cast<std::chrono::milliseconds>(own.now - at);
}

void add_death(const Certified& own, const Death& death, Certificate& out) {
  out.verdict = Verdict::death;
  out.at = wall_at(own, death.at);
  out.credential = death.credential->record;
  out.core = record_of(death.core);
  out.death = Certificate::Death{};
  Certificate::Death& d = *out.death;
  d.announcement = death.announcement;
  d.keymaster = death.keymaster;
  d.members = static_cast<std::uint32_t>(death.ballot.members);
  d.suspected = wall_at(own, death.doubt.since);
  d.probed = wall_at(own, death.doubt.probe_ended.value_or(death.at));
  for (const Ballot::Place& place : death.ballot.ranked) d.ranked.push_back({place.id, place.out_of_reach});
  for (const Death::Accuser& accuser : death.accusers) {
    d.accusers.push_back({accuser.credential->record, record_of(accuser.core), *accuser.accusation});
  }
}

}  // namespace

ByteVector certify(const Certified& own, const Transitions& transitions, const Member& subject) {
  Certificate out;
  out.cluster = own.cluster;
  out.at = own.wall_now();
  out.endorsements = evidence_chain(own.authorities);
  out.maker = own.self->credential->record;
  out.credential = subject.credential->record;
  out.core = record_of(subject.core);
  const auto take = [&](Verdict verdict, const Rumor& rumor) {
    out.verdict = verdict;
    out.record = to_vector(rumor.record);
  };
  if (subject.state == MemberState::evicted) {
    const Rumor by = own.verdicts.eviction_of(subject.id());
    if (by.record.empty()) return {};                                                // a ban
    if (by.kind != RumorKind::proof && by.kind != RumorKind::revocation) return {};  // no certificate can state it
    take(by.kind == RumorKind::proof ? Verdict::proof : Verdict::revocation, by);
  } else if (subject.state == MemberState::left) {
    out.verdict = Verdict::leave;
    if (!subject.core->core.leaving) take(Verdict::force_leave, own.verdicts.force_leave_of(subject.id()));
  } else if (const Death* const death = transitions.causes().death_of(subject.id())) {
    // A death of an earlier term rests on credentials that no longer count.
    const Bytes then = death->credential->record;
    const bool is_later_term = own.authorities.term().number > 1;
    if (is_later_term && !verify_credential(own.authorities, content_of(then), signature_of(then))) return {};
    add_death(own, *death, out);
  } else {
    return {};
  }
  return encode_certificate(out, own.identity);
}

}  // namespace quorumor
