#include "defense/certificate/check.h"

#include "base/duration_text.h"
#include "crypto/identity/evidence_chain.h"
#include "defense/proof/equivocation.h"
#include "defense/quorum/committee.h"
#include "defense/quorum/observers.h"

#include <algorithm>

namespace quorumor {
namespace {

using Verdict = Certificate::Verdict;
using Rests = Finding::Rests;

// The only place that knows where the seed of an epoch's observers comes from.
Digest seed_of(const ClusterId& term, const Announcement& announcement) noexcept {
  return observer_seed(term, announcement.signer, announcement.link);
}

std::string count_text(std::size_t n, const std::string& one) {
  return std::to_string(n) + " " + one + (n == 1 ? "" : "s");
}

Committee committee_under(const Announcement& epoch, std::size_t members) {
  const ClusterParameters& p = epoch.parameters;
  return committee_for(members, p.beta_ppm, p.epsilon_exponent,
                       p.path_attacker ? DrawnBy::path_attacker : DrawnBy::chance);
}

// The smallest size that a file may claim for a death at this time (check.h).
std::size_t least_size(const Announcement& epoch, WallTime at) noexcept {
  constexpr std::size_t kShare = 4;  // below this share of the census, nodes report that they may be eclipsed
  const std::size_t census = std::clamp<std::size_t>(epoch.census, 1, kLinksMax);
  if (at < epoch.signed_at + kShrinkLeast) return census;
  return std::max((census + kShare - 1) / kShare, std::min(census, kQuorumMembersMin));
}

std::string threshold_text(std::size_t members, std::size_t threshold) {
  return "of " + count_text(members, "member") + ", " + count_text(threshold, "observer") + " must accuse";
}

class CertificateCheck {
 public:
  CertificateCheck(const PublicKey& authority, const SignedCertificate& given, std::optional<std::uint32_t> members)
      : c_(given.certificate), given_(given), known_size_(members), authorities_(authority, c_.cluster) {}

  CertificateReport run() {
    out_.follows = maker() && subject() && verdict();
    return std::move(out_);
  }

 private:
  bool prove(std::string text) { return note(Rests::on_proof, std::move(text)); }
  bool believe(std::string text) { return note(Rests::on_word, std::move(text)); }
  bool refuse(std::string text) { return note(Rests::nowhere, std::move(text)); }
  bool note(Rests rests, std::string text) {
    out_.findings.push_back({rests, std::move(text)});
    return rests != Rests::nowhere;
  }

  std::optional<Credential> credential(const ByteVector& record) const {
    auto checked = verify_credential(authorities_, content_of(record), signature_of(record));
    return checked ? std::optional(std::move(checked.value().credential)) : std::nullopt;
  }
  bool is_signed_by(const Credential& signer, Serial serial, SignDomain domain, const ByteVector& record) const {
    const ClusterId context = domain == SignDomain::announcement ? authorities_.term_id() : c_.cluster;
    return serial <= signer.serial &&
           verify(signer.identity, domain, context, content_of(record), signature_of(record));
  }
  std::optional<Core> core(const Credential& owner, const ByteVector& record) const {
    const auto decoded = decode_core(content_of(record));
    const bool holds = decoded && decoded.value().id == owner.id &&
                       is_signed_by(owner, decoded.value().at.serial, SignDomain::core, record);
    return holds ? std::optional(decoded.value()) : std::nullopt;
  }

  bool maker();
  bool subject();
  bool verdict();
  bool death(const Certificate::Death& death);
  std::optional<Announcement> epoch(const Certificate::Death& death);
  bool roster(const Certificate::Death& death, const Announcement& epoch, const Committee& committee);
  bool accusers(const Certificate::Death& death, const Announcement& epoch);
  bool quorum(const Certificate::Death& death, const Announcement& epoch, const Committee& committee);
  bool revocation();
  bool proof();
  bool force_leave();
  bool leave();

  const Certificate& c_;
  const SignedCertificate& given_;
  std::optional<std::uint32_t> known_size_;
  Authorities authorities_;
  Credential subject_;
  std::optional<Core> core_;
  CertificateReport out_;
};

bool CertificateCheck::maker() {
  auto trusted = trust_evidence_chain(authorities_.root(), c_.cluster, c_.endorsements);
  if (!trusted) return refuse(trusted.error().message);
  authorities_ = std::move(trusted).value();
  const std::uint32_t term = authorities_.term().number;
  const auto by = credential(c_.maker);
  if (!by) return refuse("the node that made the file has no credential of this authority: is this its public key?");
  if (!verify(by->identity, SignDomain::certificate, c_.cluster, given_.digest, given_.signature)) {
    return refuse("the file has been altered since " + by->name + " signed it");
  }
  out_.maker = by->name;
  out_.at = c_.at;
  return prove(by->name + ", a member of cluster " + to_hex(Bytes(c_.cluster).first(8)) +
               (term > 1 ? "... in term " + std::to_string(term) : "...") + ", made this file and signed all of it");
}

bool CertificateCheck::subject() {
  auto whole = credential(c_.credential);
  if (!whole) return refuse("the authority did not sign the credential of the member that the file is about");
  subject_ = std::move(*whole);
  out_.subject = subject_.name;
  out_.verdict = c_.verdict;
  prove("the authority admitted " + subject_.name + ", id " + to_hex(subject_.id) + ", with serial " +
        std::to_string(subject_.serial.value));
  if (c_.core.empty()) return true;
  core_ = core(subject_, c_.core);
  if (!core_) return refuse(subject_.name + " did not sign the claim that the file shows");
  return prove(subject_.name + " claimed to run, as generation " + std::to_string(core_->at.generation.value) +
               ", incarnation " + std::to_string(core_->at.incarnation.value));
}

bool CertificateCheck::verdict() {
  switch (c_.verdict) {
    case Verdict::death: return death(*c_.death);
    case Verdict::revocation: return revocation();
    case Verdict::proof: return proof();
    case Verdict::force_leave: return force_leave();
    case Verdict::leave: return leave();
  }
  return false;
}

// --- a death -------------------------------------------------------------------------------------------------------

bool CertificateCheck::death(const Certificate::Death& death) {
  if (!core_) return refuse("the file shows no claim of " + subject_.name + " that anybody could accuse");
  const auto announced = epoch(death);
  if (!announced) return false;
  if (death.members == 0 || death.members > kLinksMax) return refuse("no node holds so many members");
  const Committee committee = committee_under(*announced, death.members);
  if (!roster(death, *announced, committee) || !accusers(death, *announced)) return false;
  if (!quorum(death, *announced, committee)) return false;
  if (death.suspected > death.probed || death.probed > c_.at) {
    return refuse("its times contradict each other: suspected, probed, declared dead");
  }
  believe(subject_.name + " refuted none of that before " + to_text(c_.at) + "; " + out_.maker + " suspected it from " +
          to_text(death.suspected) + " on");
  return believe(subject_.name + " did not answer " + out_.maker + "'s own last probe, which ended at " +
                 to_text(death.probed));
}

std::optional<Announcement> CertificateCheck::epoch(const Certificate::Death& death) {
  const auto decoded = decode_announcement(content_of(death.announcement));
  const auto is_signed = [&](const Credential& by) {
    return is_signed_by(by, decoded.value().signer_serial, SignDomain::announcement,
                        signed_record_of(death.announcement));
  };
  const auto keymaster = credential(death.keymaster);
  const bool holds = decoded && keymaster && decoded.value().signer == keymaster->id &&
                     keymaster->has_role(kKeymasterRole) && decoded.value().kind == AnnouncementKind::begin &&
                     is_signed(*keymaster);
  if (!holds) return refuse("no keymaster announced the epoch that the accusers rank under"), std::nullopt;
  const Announcement& a = decoded.value();
  if (!shows_due_link(a, keymaster->draws)) {
    return refuse(keymaster->name + " chose the observers of that epoch itself"), std::nullopt;
  }
  if (!a.parameters.defense) return refuse("that epoch has the defense off: any one accuser was enough"), std::nullopt;
  prove(keymaster->name + ", a keymaster, announced epoch " + std::to_string(a.epoch.value) + " at " +
        to_text(a.signed_at) + ", for up to " + std::to_string(a.parameters.beta_ppm / 10'000) +
        " % liars, with a census of " + count_text(a.census, "member"));
  if (a.is_version_1) believe("nobody chose a victim by that epoch's observers, which were predictable (version 1)");
  believe("that epoch was in force when " + subject_.name + " was declared dead");
  return a;
}

// The order is by the seed's hash, then by id, as in defense/quorum/observers.h; so nobody is named twice.
bool CertificateCheck::roster(const Certificate::Death& death, const Announcement& epoch, const Committee& committee) {
  const ByteArray<16> key = Observers::key_of(seed_of(authorities_.term_id(), epoch), subject_.id);
  std::size_t counting = 0;
  std::optional<std::pair<std::uint64_t, NodeId>> last;
  for (const Certificate::Ranked& ranked : death.ranked) {
    const std::pair place{siphash(key, ranked.id), ranked.id};
    if (ranked.id == subject_.id || (last && place <= *last)) {
      return refuse("its observers do not rank in this order under that epoch's seed");
    }
    last = place;
    counting += ranked.out_of_reach ? 0 : 1;
  }
  const std::size_t skipped = death.ranked.size() - counting;
  if (counting > committee.observers + kObserverSlack || skipped > 2 * committee.observers ||
      counting > death.members) {
    return refuse("it ranks more observers than " + count_text(death.members, "member") + " have");
  }
  out_.ranked = death.ranked;
  return believe("among " + count_text(death.members, "member") + " these " + std::to_string(death.ranked.size()) +
                 " ranked first as observers of " + subject_.name + ", " + std::to_string(skipped) +
                 " of them out of reach: roster unproven");
}

bool CertificateCheck::accusers(const Certificate::Death& death, const Announcement& epoch) {
  std::vector<NodeId> counted;
  for (const Certificate::Accuser& accuser : death.accusers) {
    const auto by = credential(accuser.credential);
    const auto decoded = decode_accusation(content_of(accuser.accusation));
    const bool holds = by && core(*by, accuser.core) && decoded && decoded.value().accuser == by->id &&
                       is_signed_by(*by, decoded.value().serial, SignDomain::accusation, accuser.accusation);
    if (!holds) return refuse("an accusation was not signed by the member that it names");
    const Accusation& a = decoded.value();
    const AccusedSubject accused{subject_.id, core_->at.generation, core_->at.incarnation};
    if (std::find(a.subjects.begin(), a.subjects.end(), accused) == a.subjects.end() ||
        std::find(a.epochs.begin(), a.epochs.end(), epoch.epoch) == a.epochs.end()) {
      return refuse(by->name + " accused somebody else, an older claim, or under another epoch");
    }
    const auto place = std::find_if(death.ranked.begin(), death.ranked.end(),
                                    [&](const Certificate::Ranked& r) { return r.id == by->id; });
    if (place == death.ranked.end() || place->out_of_reach) return refuse(by->name + " does not rank as an observer");
    if (std::find(counted.begin(), counted.end(), by->id) != counted.end()) return refuse(by->name + " counts twice");
    counted.push_back(by->id);
    prove(by->name + " accused " + subject_.name + " at that claim");
  }
  return true;
}

// Requires: the accusers are verified and distinct.
bool CertificateCheck::quorum(const Certificate::Death& death, const Announcement& epoch, const Committee& committee) {
  const std::size_t accused = death.accusers.size();
  const std::string did = std::to_string(accused) + " did";
  const std::string enough = threshold_text(death.members, committee.threshold);
  if (accused < committee.threshold) return refuse(enough + "; only " + did);
  const std::size_t least = known_size_ ? *known_size_ : least_size(epoch, c_.at);
  if (const std::size_t needed = committee_under(epoch, least).threshold; accused < needed) {
    const std::string lacking = threshold_text(least, needed) + "; only " + did;
    if (known_size_) return refuse(lacking);
    return refuse("the file claims " + count_text(death.members, "member") + " against a census of " +
                  std::to_string(epoch.census) + ": " + lacking +
                  "; if you know that the cluster had shrunk, give its size to `quorumor verify --members`");
  }
  if (death.members < epoch.census) {
    believe("the cluster had shrunk from " + count_text(epoch.census, "member") + " to " +
            std::to_string(death.members));
  }
  return believe(enough + "; " + did);
}

// --- the other verdicts --------------------------------------------------------------------------------------------

bool CertificateCheck::revocation() {
  const auto decoded = decode_revocation(content_of(c_.record));
  if (!decoded || !authorities_.verify(SignDomain::revocation, content_of(c_.record), signature_of(c_.record))) {
    return refuse("the authority did not sign the revocation");
  }
  const Revocation& r = decoded.value();
  if (r.id != subject_.id || r.serial < subject_.serial) return refuse("the revocation is of another credential");
  prove("the authority revoked it at " + to_text(r.at) + (r.reason.empty() ? "" : ": " + r.reason));
  return believe("the authority has admitted it under no later serial since");
}

bool CertificateCheck::proof() {
  const auto decoded = decode_proof(c_.record);
  const auto conviction = decoded ? verify_proof(authorities_, decoded.value()) : std::nullopt;
  if (!conviction) return refuse("the proof contradicts nothing, or nobody signed it");
  if (conviction->id != subject_.id || conviction->key != subject_.identity) {
    return refuse("the proof convicts another key");
  }
  return prove("its key signed " + std::string(misdeed(decoded.value())) + ", which no honest process does");
}

bool CertificateCheck::force_leave() {
  const auto decoded = decode_force_leave(content_of(c_.record));
  if (!decoded || !authorities_.verify(SignDomain::force_leave, content_of(c_.record), signature_of(c_.record))) {
    return refuse("the authority did not sign the force-leave");
  }
  const ForceLeave& f = decoded.value();
  if (f.id != subject_.id || !core_ || f.generation < core_->at.generation) {
    return refuse("the force-leave is of another process");
  }
  prove("the authority declared that process gone at " + to_text(f.at));
  return believe("it has started no newer process since");
}

bool CertificateCheck::leave() {
  if (!core_ || !core_->leaving) return refuse("that claim does not say that it leaves");
  prove("that claim says that it leaves");
  return believe("it has made no newer claim since");
}

}  // namespace

CertificateReport check_certificate(const PublicKey& authority, Bytes file, std::optional<std::uint32_t> members) {
  const auto decoded = decode_certificate(file);
  if (!decoded) {
    CertificateReport out;
    out.findings.push_back({Rests::nowhere, "this is no certificate, or it was damaged"});
    return out;
  }
  return CertificateCheck(authority, *decoded, members).run();
}

const char* to_string(Rests rests) noexcept {
  switch (rests) {
    case Rests::on_proof: return "proven";
    case Rests::on_word: return "word";
    case Rests::nowhere: return "refused";
  }
  return "?";
}

}  // namespace quorumor
