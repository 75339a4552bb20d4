#include "services/revocation/revocations.h"

#include "defense/proof/equivocation.h"
#include "membership/spread/rumor_queue.h"
#include "membership/state/signed_by.h"
#include "membership/table/renewal.h"
#include "services/revocation/eviction.h"
#include "services/revocation/operations.h"
#include "wire/verdict_kinds.h"

namespace quorumor {

namespace {

constexpr RumorKind kVerdictRumors[] = {RumorKind::revocation, RumorKind::force_leave, RumorKind::proof,
                                        RumorKind::endorsement, RumorKind::features};

}  // namespace

// A start reads the file before it constructs the core, to refuse a node that is itself revoked.
constexpr ServiceDeclaration Revocations::kDeclaration{.name = "revocation",
                                                       .make = make_service<Revocations>,
                                                       .rumors = kVerdictRumors,
                                                       .counters = kCounters,
                                                       .file = StoredFile{"verdicts", kVerdictBytesMax, nullptr,
                                                                          Persist::What::verdicts},
                                                       .interface = revocation_interface};

void Revocations::persist(bool before_sending) {
  if (!file_.is_changed()) return;
  file_.write(encode_verdicts(s_.cluster, s_.verdicts, s_.authorities.chain()), before_sending);
}

void Revocations::on_call_end() {
  // A node that ends cannot wait for the pause between two writes.
  if (file_.is_due() || s_.silent || s_.leaving) persist(false);
}

// --- the boot ----------------------------------------------------------------------------------------------------

void Revocations::restore(const std::vector<VerdictRecord>& records) {
  QUORUMOR_ASSERT(further_ != nullptr);
  s_.verdicts.note_endorsed(s_.authorities);
  // The records that only the bundle has are news to the file, and perhaps to the members.
  const std::vector<ByteVector> stored = endorsements_of(records);
  for (const ByteVector& record : s_.authorities.chain()) {
    if (std::ranges::find(stored, record) != stored.end()) continue;
    file_.mark_changed();
    const auto decoded = decode_endorsement(content_of(record));
    if (decoded) tell_of(*decoded, {RumorKind::endorsement, record, {}});
  }
  is_restoring_ = true;
  for (const VerdictRecord& r : records) {
    if (r.kind == RumorKind::proof) {
      restore_proof(r.record);
    } else if (r.kind != RumorKind::endorsement && r.kind != kTermRumor) {
      take({r.kind, r.record, {}});
    }
  }
  is_restoring_ = false;
}

void Revocations::restore_proof(const ByteVector& record) {
  const auto proof = decode_proof(record);
  const auto credential = proof ? decode_credential(content_of(proof.value().credential)) : CredentialError::malformed;
  if (!credential || check(proof.value(), credential.value().identity) != IntakeResult::accepted) return;
  if (const auto conviction = conviction_of(proof.value())) {
    if (s_.verdicts.judge(*conviction) == Verdicts::Fit::news) s_.verdicts.add(*conviction, record);
  } else if (const auto copied = copy_of(proof.value())) {
    if (s_.verdicts.judge(*copied) == Verdicts::Fit::news) s_.verdicts.add(*copied, record);
  }
}

void Revocations::on_ring() {
  for (const Keyring::Entry& entry : s_.ring.entries()) {
    s_.verdicts.note_announced(entry.announcement.announcement.revocations);
  }
}

void Revocations::on_start() {
  on_ring();
  for (const auto& m : s_.table.all()) {
    bind(*m);
    apply(*m);
    if (m != s_.self) transitions_.judge_copies(*m);
  }
}

// --- rumors ------------------------------------------------------------------------------------------------------

IntakeResult Revocations::take(const Rumor& rumor) {
  full_ = false;
  switch (rumor.kind) {
    case RumorKind::revocation: return revocation(rumor);
    case RumorKind::force_leave: return force_leave(rumor);
    case RumorKind::endorsement: return endorsement(rumor);
    case RumorKind::features: return feature_order(rumor);
    case RumorKind::proof: return proof(rumor);
    default: return further_->take(rumor);
  }
}

IntakeResult Revocations::refuse_as_full() noexcept {
  full_ = true;
  ++counters_["verdicts_over_limit"];
  return IntakeResult::refused;
}

IntakeResult Revocations::check(const Rumor& order) {
  const SignDomain domain = *find_verdict(order.kind)->domain;
  return note_check(s_.counters, s_.authorities.verify(domain, order.content(), order.signature()));
}

IntakeResult Revocations::admit(Verdicts::Fit fit, FunctionRef<IntakeResult()> verify) {
  if (fit == Verdicts::Fit::known) return IntakeResult::known;
  return fit == Verdicts::Fit::full ? refuse_as_full() : verify();
}

IntakeResult Revocations::admit(Verdicts::Fit fit, const Rumor& rumor) {
  return admit(fit, [&] { return check(rumor); });
}

void Revocations::spread(const RumorKey& key, const Rumor& rumor) {
  file_.mark_changed();
  s_.queue.push(key, rumor);
}

void Revocations::apply_to(const NodeId& id) {
  Member* const member = s_.table.find(id);
  if (member == nullptr) return;
  bind(*member);
  apply(*member);
}

IntakeResult Revocations::revocation(const Rumor& rumor) {
  const auto decoded = decode_revocation(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const Digest digest = revocation_digest(rumor.content());
  const IntakeResult result = admit(s_.verdicts.judge(decoded.value(), digest), rumor);
  if (result != IntakeResult::accepted) return result;
  s_.verdicts.add(decoded.value(), digest, to_vector(rumor.record));
  if (is_restoring_) return result;
  s_.effects.post(RevocationHeld{});
  apply_to(decoded.value().id);
  spread(key_of(decoded.value(), digest), rumor);
  return result;
}

IntakeResult Revocations::force_leave(const Rumor& rumor) {
  const auto decoded = decode_force_leave(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const IntakeResult result = admit(s_.verdicts.judge(decoded.value()), rumor);
  if (result != IntakeResult::accepted) return result;
  s_.verdicts.add(decoded.value(), to_vector(rumor.record));
  if (is_restoring_) return result;
  spread({RumorKind::force_leave, decoded.value().id, {}}, rumor);
  apply_to(decoded.value().id);
  return result;
}

IntakeResult Revocations::feature_order(const Rumor& rumor) {
  const auto decoded = decode_feature_order(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const IntakeResult result = admit(s_.verdicts.judge(decoded.value()), rumor);
  if (result != IntakeResult::accepted) return result;
  s_.verdicts.add(decoded.value(), to_vector(rumor.record));
  // This process cannot take part in the cluster any more. The driver tells the operator.
  if (!has_all(s_.software.features(), decoded.value().features)) s_.silent = true;
  if (is_restoring_) return result;
  s_.counters.unknown_fields += skipped_fields(decoded.value()).value_or(0);
  spread(key_of(decoded.value()), rumor);
  s_.effects.post(FeatureOrdered{});
  return result;
}

// Cheapest first: contents that do not contradict each other cost no signature check. But an announcement's link is
// hashed last.
IntakeResult Revocations::proof(const Rumor& rumor) {
  const auto decoded = decode_proof(rumor.record);
  if (!decoded) return IntakeResult::refused;
  if (const auto early = further_->screen(decoded.value())) return *early;
  const bool is_hashed = is_of_draw(decoded.value());
  const auto conviction = is_hashed ? accused_by(decoded.value()) : conviction_of(decoded.value());
  if (!conviction) return copy(decoded.value(), rumor);
  const Verdicts::Fit fit = s_.verdicts.judge(*conviction);
  if (fit == Verdicts::Fit::known) return IntakeResult::known;
  if (fit == Verdicts::Fit::full) return refuse_as_full();
  if (const auto checked = check(decoded.value(), conviction->key); checked != IntakeResult::accepted) return checked;
  // To find that nothing is wrong costs more than a signature check: it counts as a forgery of whoever sends it.
  if (is_hashed && !conviction_of(decoded.value())) return IntakeResult::forged;

  s_.verdicts.add(*conviction, to_vector(rumor.record));
  apply_to(conviction->id);
  s_.effects.post(RevocationHeld{});  // once all credentials of that key are out
  spread({RumorKind::proof, conviction->id, {}}, rumor);
  return IntakeResult::accepted;
}

// The member itself takes a later generation, by which it ranks again. Only one of the two processes can go on then
// (self_claim.h).
IntakeResult Revocations::copy(const Proof& proof, const Rumor& rumor) {
  const auto copied = copy_of(proof);
  if (!copied) return IntakeResult::refused;
  const Verdicts::Fit fit = s_.verdicts.judge(*copied);
  if (fit == Verdicts::Fit::known) return IntakeResult::known;
  if (fit == Verdicts::Fit::full) return refuse_as_full();
  Member* const member = s_.table.find(copied->id);
  if (member == nullptr && copied->is_invited) return IntakeResult::known;  // the key may not be that member's
  Gcra& used = member != nullptr ? copies_.own(*member) : copies_of_unknown_;
  const Rate& rate = member != nullptr ? kCopies : kCopiesOfUnknown;
  if (!used.allows(s_.now, rate)) return IntakeResult::known;  // what is to be known of it is known
  const PublicKey key = decode_credential(content_of(proof.credential)).value().identity;
  if (const auto checked = check(proof, key); checked != IntakeResult::accepted) return checked;
  used.take(s_.now, rate);
  s_.verdicts.add(*copied, to_vector(rumor.record));
  spread({RumorKind::proof, copied->id, {}}, rumor);
  if (member == nullptr) return IntakeResult::accepted;
  const bool is_present = member->core && member->core->core.at.generation <= copied->generation;
  // A joiner is told of many that are long over.
  if (is_present || s_.joined) {
    s_.event(Event::Kind::member_cloned, *member, "two processes signed as one generation");
  }
  if (member != s_.self) {
    transitions_.judge_copies(*member);
  } else if (is_present && !s_.silent && !s_.leaving) {
    self_.outlive(copied->generation);
  }
  return IntakeResult::accepted;
}

IntakeResult Revocations::check(const Proof& proof, const PublicKey& key) {
  const SignDomain domain = domain_of(proof);
  const auto is_signed_by_key = [&](const ByteVector& record) {
    return verify(key, domain, context_of(proof, s_.authorities), content_of(record), signature_of(record));
  };
  const auto credential =
      verify_credential(s_.authorities, content_of(proof.credential), signature_of(proof.credential));
  if (const auto check = note_check(s_.counters, credential.has_value()); check != IntakeResult::accepted) return check;
  for (const ByteVector* const story : {&proof.first, &proof.second}) {
    if (story->empty()) continue;  // the first convicts by itself
    if (const auto check = note_check(s_.counters, is_signed_by_key(*story)); check != IntakeResult::accepted) {
      return check;
    }
  }
  return IntakeResult::accepted;
}

void Revocations::convict(const TwoStories& met) {
  const Member* const member = s_.table.find(met.of);
  if (member == nullptr || member->state == MemberState::evicted || s_.without.proofs) return;
  const auto proof = prove(met.kind, met.one, met.other, member->credential->record);
  if (!proof) return;
  const ByteVector record = encode_proof(*proof);
  take({RumorKind::proof, record, {}});
}

IntakeResult Revocations::endorsement(const Rumor& rumor) {
  const auto decoded = decode_endorsement(rumor.content());
  if (!decoded) return IntakeResult::refused;
  switch (s_.authorities.endorse(rumor.record)) {
    case Authorities::Fit::known: return IntakeResult::known;
    case Authorities::Fit::full: return refuse_as_full();
    case Authorities::Fit::refused: return note_check(s_.counters, false);
    case Authorities::Fit::news: note_check(s_.counters, true); break;
  }
  s_.verdicts.note_endorsed(s_.authorities);
  file_.mark_changed();
  tell_of(*decoded, rumor);
  return IntakeResult::accepted;
}

void Revocations::tell_of(const Endorsement& endorsement, const Rumor& rumor) {
  s_.queue.push(key_of(endorsement), rumor);
  s_.event(Event::Kind::authority_endorsed, *s_.self, "key " + to_hex(endorsement.key));
}

void Revocations::on_credential(Member& member, bool restoring) {
  bind(member);
  if (!restoring) apply(member);
}

void Revocations::on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) {
  if (item.kind == RumorKind::force_leave) add(s_.verdicts.force_leave_of(item.id));
  if (item.kind != RumorKind::revocation) return;
  const Rumor of_id = s_.verdicts.revocation_of(item.id);
  add(of_id.record.empty() ? s_.verdicts.revocation_by_digest(item.id) : of_id);
}

Result<RumorKey, VerdictError> Revocations::key_of_order(RumorKind kind, Bytes record) const {
  if (const auto key = kind == RumorKind::revocation ? further_->key_of_order(record) : std::nullopt) return *key;
  if (!is_record_size(kind, record.size())) return VerdictError::malformed;
  const Bytes content = content_of(record);
  if (kind == RumorKind::features) {
    const auto decoded = decode_feature_order(content);
    if (!decoded || !has_all(s_.software.features(), decoded.value().features)) return VerdictError::malformed;
    return key_of(decoded.value());
  }
  if (kind == RumorKind::revocation) {
    const auto decoded = decode_revocation(content);
    if (!decoded || decoded.value().serial == Serial{}) return VerdictError::malformed;
    if (decoded.value().id == s_.id()) return VerdictError::own;
    return key_of(decoded.value(), revocation_digest(content));
  }
  const auto decoded = decode_force_leave(content);
  if (!decoded || decoded.value().generation == Generation{}) return VerdictError::malformed;
  if (decoded.value().id == s_.id()) return VerdictError::own;
  return RumorKey{kind, decoded.value().id, {}};
}

std::optional<VerdictError> Revocations::command(RumorKind kind, Bytes record) {
  if (s_.silent) return VerdictError::ending;
  const auto key = key_of_order(kind, record);
  if (!key) return key.error();
  const Rumor rumor{key.value().kind, record, {}};
  switch (take(rumor)) {
    case IntakeResult::accepted: ++s_.counters.rumors_accepted; return std::nullopt;
    case IntakeResult::known:
      if (check(rumor) != IntakeResult::accepted) return VerdictError::wrong_signature;
      s_.queue.push(key.value(), rumor);
      return std::nullopt;
    case IntakeResult::forged:
    case IntakeResult::orphaned:
    case IntakeResult::refused: break;
  }
  return full_ ? VerdictError::full : VerdictError::wrong_signature;
}

std::optional<VerdictError> Revocations::endorse(std::span<const ByteVector> records) {
  if (records.empty()) return std::nullopt;
  if (s_.silent) return VerdictError::ending;
  std::vector<ByteVector> standbys;
  for (const ByteVector& record : records) {
    if (is_term_record(record)) continue;
    if (!is_record_size(RumorKind::endorsement, record.size())) return VerdictError::malformed;
    standbys.push_back(record);
  }
  Authorities then = s_.authorities;
  if (!then.endorse_all(standbys)) return then.full() ? VerdictError::full : VerdictError::wrong_signature;
  for (const ByteVector& record : then.endorsements()) take({RumorKind::endorsement, record, {}});
  // Under a shared secret every member can sign as the authority.
  const auto root = std::ranges::find_if(records, is_term_record);
  const bool takes_root = root != records.end() && !s_.self->credential->credential.admitted_itself;
  if (takes_root && s_.authorities.endorse(*root) == Authorities::Fit::news) file_.mark_changed();
  return std::nullopt;
}

// --- what follows ------------------------------------------------------------------------------------------------

void Revocations::bind(Member& member) {
  for (const HeldCredential* const held : {&*member.credential, member.renewal()}) {
    if (held == nullptr) continue;
    s_.verdicts.note_credential(member.id(), held->credential.identity, held->credential.serial);
  }
  further_->bind(member);
  const Serial through = s_.verdicts.evicted_through(member.id());
  const Generation left = s_.verdicts.force_left_through(member.id());
  if (through != Serial{}) member.own_evidence().learn_eviction(through);
  if (left != Generation{}) member.own_evidence().learn_force_leave(left);
  // What waits beside a revoked credential is its pardon; or revoked as well, and then worth no place.
  if (member.renewal() != nullptr && is_revoked(member)) settle_renewal(member, true, s_.wall_now());
}

void Revocations::apply(Member& member) {
  if (&member == s_.self) return apply_to_self();
  if (is_revoked(member) || speaks_revoked(member)) {
    if (member.state == MemberState::evicted) return;
    // Nothing of it is told any more, before what evicts it is.
    s_.queue.erase_about(member.id());
    transitions_.on_verdict(member, eviction_reason(s_.verdicts.eviction_of(member.id())));
    transitions_.on_accuser_gone(member.id(), "its accuser is evicted");
    s_.effects.post(MemberEvicted{member.id()});
    s_.snapshot_dirty = true;
  } else if (is_force_left(member)) {
    transitions_.on_verdict(member, "declared gone by the authority");
  }
}

void Revocations::apply_to_self() {
  if (s_.silent) return;
  if (is_revoked(*s_.self)) {
    s_.silent = true;
    s_.effects.post(MemberEvicted{s_.id()});
    s_.event(Event::Kind::revoked, *s_.self, eviction_reason(s_.verdicts.eviction_of(s_.id())));
  } else if (is_force_left(*s_.self) && !s_.leaving) {
    // A thief of the authority's key must not use up this node's generations, which outlast the term.
    const Generation through = s_.verdicts.force_left_through(s_.id());
    const WallTime latest = std::max(s_.wall_now(), began_at(s_.self->core->core.at.generation)) + 24h;
    if (began_at(through) <= std::min(latest, kRecordTimeMax)) self_.outlive(through);
  }
}

// --- words -------------------------------------------------------------------------------------------------------

const char* to_string(VerdictError error) noexcept {
  switch (error) {
    case VerdictError::malformed: return "not such a record of the authority";
    case VerdictError::wrong_signature: return "not signed by this cluster's authority";
    case VerdictError::own: return "it is about this very node; give it to another member's agent";
    case VerdictError::full:
      return "this node holds as many as it ever will; a new term (`quorumor root --help`) or cluster begins afresh";
    case VerdictError::ending: return "this node is silenced; give it to another member's agent";
  }
  return "?";
}

const char* to_string(RenewError error) noexcept {
  switch (error) {
    case RenewError::malformed: return "not a credential";
    case RenewError::wrong_signature: return "not signed by this cluster's authority";
    case RenewError::other_node: return "it is another node's";
    case RenewError::other_key: return "it is for another identity key; install it and restart the agent";
    case RenewError::not_newer: return "its serial is not above the present one; have the authority issue a new one";
    case RenewError::expired: return "it has expired; have the authority issue a new one, or check the clock";
    case RenewError::not_yet:
      return "it is not valid yet: this node's clock is behind the authority's, or the authority's was ahead; check "
             "both, then have the authority issue a new one";
    case RenewError::revoked: return "it is revoked; have the authority issue a new one";
    case RenewError::ending: return "this node is silenced; restart it";
  }
  return "?";
}

}  // namespace quorumor
