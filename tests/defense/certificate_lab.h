// A cluster of n members, of which one has died, and the certificate that an honest member makes of that. Keys are made
// for those alone whose signatures the file needs.
#pragma once

#include "crypto/identity/record.h"
#include "defense/certificate/check.h"
#include "defense/quorum/committee.h"
#include "defense/quorum/observers.h"

#include <map>

#include "view.h"

namespace quorumor::test {

struct CertificateLab {
  struct Person {
    SigningKey identity;
    Credential credential;
    ByteVector record, core;
  };

  static constexpr WallTime kAnnounced = wall_from_seconds(100);
  static constexpr std::uint32_t kLinks = 10;

  SigningKey authority = test_key("authority");
  ClusterId cluster = make_cluster_id(authority.public_key(), "prod");
  std::string admitter = "authority";  // names the authority's key
  ClusterId term_id = cluster;
  std::vector<ByteVector> chain{};
  std::uint32_t members;
  std::uint32_t census = members;
  std::map<NodeId, Person> people;
  NodeId subject = member(0), maker = member(1), keymaster = member(2);

  explicit CertificateLab(std::uint32_t n) : members(n) {}

  // Call it first.
  void enter_second_term(const std::string& heir) {
    admitter = heir;
    authority = test_key(heir);
    const Term term{.number = 2, .authority = authority.public_key(), .root = {1, {test_key("root").public_key()}}};
    term_id = term.id(cluster);
    chain = {sign_term(authority, cluster, term)};
  }

  Person& person(const NodeId& id) {
    auto& p = people[id];
    if (!p.record.empty()) return p;
    const std::string name = "n" + std::to_string(load_le<std::uint32_t>(id.data() + 12));
    p.identity = test_key(name);
    p.credential = {id, p.identity.public_key(), Serial{2}, {}, wall_from_seconds(1'000'000), name, "", {}, {}};
    if (id == keymaster) {
      p.credential.roles = {std::string(kKeymasterRole)};
      p.credential.draws = DrawOrigin{draw_number(kAnnounced), DrawChain(p.identity, kLinks).tip()};
    }
    p.record = admit(p.credential, admitter);
    p.core = claim(id);
    return p;
  }
  ByteVector admit(const Credential& credential, std::string_view by = "authority") const {
    const auto issued = issue_credential(test_key(by), cluster, credential);
    return join_record(issued.content, issued.signature);
  }
  ByteVector sign(const NodeId& by, SignDomain domain, Bytes content) {
    return join_record(content, person(by).identity.sign(domain, cluster, content));
  }
  ByteVector sign(SignDomain domain, Bytes content) const {
    return join_record(content, authority.sign(domain, cluster, content));
  }
  ByteVector claim(const NodeId& of, std::uint64_t incarnation = 1, bool leaving = false) {
    Core core;
    core.id = of;
    core.at = {Serial{2}, Generation{5}, Incarnation{incarnation}};
    core.leaving = leaving;
    core.next_event = Sequence{1};
    return sign(of, SignDomain::core, encode_core(core));
  }
  ByteVector accuse(const NodeId& by, const NodeId& whom, std::uint64_t incarnation = 1, std::uint64_t epoch = 3) {
    return sign(by, SignDomain::accusation,
                encode_accusation(
                    {by, Serial{2}, Generation{5}, {Epoch{epoch}}, {{whom, Generation{5}, Incarnation{incarnation}}}}));
  }
  // The link is that of kAnnounced, whatever time the announcement names.
  Digest link() {
    return *DrawChain(person(keymaster).identity, kLinks).link(person(keymaster).credential.draws, kAnnounced);
  }
  ByteVector announce(const NodeId& by, const ClusterParameters& parameters = {},
                      AnnouncementKind kind = AnnouncementKind::begin, WallTime at = kAnnounced) {
    Announcement a;
    a.kind = kind;
    a.signer = by;
    a.signer_serial = Serial{2};
    a.epoch = Epoch{3};
    a.parameters = parameters;
    a.census = census;
    a.signed_at = at;
    a.link = link();
    const auto made = sign_announcement(person(by).identity, term_id, a);
    return made.record();
  }

  // About the subject, without a verdict.
  Certificate blank(Certificate::Verdict verdict) {
    Certificate out;
    out.cluster = cluster;
    out.endorsements = chain;
    out.verdict = verdict;
    out.at = wall_from_seconds(500);
    out.credential = person(subject).record;
    out.core = person(subject).core;
    out.maker = person(maker).record;
    return out;
  }
  Certificate death() {
    Certificate out = blank(Certificate::Verdict::death);
    out.death = Certificate::Death{};
    Certificate::Death& d = *out.death;
    d.announcement = announce(keymaster);
    d.keymaster = person(keymaster).record;
    d.members = members;
    d.suspected = wall_from_seconds(490);
    d.probed = wall_from_seconds(499);
    Population population;
    for (std::uint32_t i = 0; i < members; ++i) population.set_state(member(i), MemberState::alive);
    Observers observers(population, observer_seed(term_id, keymaster, link()));
    const Committee committee = committee_for(members, 100'000, 4);
    for (const auto& ranked : observers.best(subject, committee.observers + kObserverSlack)) {
      const NodeId& id = population.id(ranked.slot);
      d.ranked.push_back({id, false});
      if (d.accusers.size() < committee.threshold) {
        d.accusers.push_back({person(id).record, person(id).core, accuse(id, subject)});
      }
    }
    return out;
  }
  // As the maker signs it, honest or not.
  ByteVector file(const Certificate& certificate) { return encode_certificate(certificate, person(maker).identity); }
  CertificateReport check(Bytes certificate) const { return check_certificate(authority.public_key(), certificate); }
};

}  // namespace quorumor::test
