// Certificates as members make them, wrong in one value, and such as a lying maker signs.
#include "authority.h"
#include "certificate.h"
#include "defense/certificate/check.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "wire/links.h"
#include "wrong.h"

namespace quorumor::fuzz {
namespace {

using Verdict = Certificate::Verdict;

constexpr std::size_t kReader = 11;  // of the target `files`

Certificate certificate_in(Bytes file) { return decode_certificate(file)->certificate; }

// What the target makes of it.
bool convinces(const Certificate& c) {
  const ByteVector file = encode_certificate(OneSigner(authority(), c.cluster).sign(c), authority());
  return check_certificate(authority().public_key(), file).follows;
}

void save_certificate(const std::string& name, const Certificate& c) {
  save_chosen("files/certificate_" + name, kReader, encode_certificate(c, authority()));
}

void make_damaged(const Certificate& death) {
  const ByteVector file = encode_certificate(death, authority());
  const Wrong wrong("files/certificate_death", kReader, file,
                    [](Bytes bytes) { return decode_certificate(bytes).has_value(); });
  constexpr std::size_t kVerdict = 6 + 32, kAt = kVerdict + 1, kCredential = kAt + 8;
  const std::size_t endorsements = kCredential + 2 + death.credential.size() + 2 + death.core.size();
  const Certificate::Death& d = *death.death;
  const std::size_t times = endorsements + 1 + 2 + d.announcement.size() + 2 + d.keymaster.size() + 4;
  const std::size_t ranked = times + 2 * 8;
  const std::size_t accusers = ranked + 2 + d.ranked.size() * (sizeof(NodeId) + 1);
  const auto late = little_endian(unix_millis(kRecordTimeMax) + 1);
  wrong.at(0, "magic", byte('X'));
  wrong.at(kVerdict, "verdict_low", byte(0));
  wrong.at(kVerdict, "verdict_high", byte(6));
  wrong.at(kAt, "late", late);
  wrong.instead(kCredential, 2 + death.credential.size(), "no_credential", ByteVector(2));
  wrong.at(endorsements, "endorsements", byte(kChainRecordsMax + 1));
  wrong.at(times, "suspected_late", late);
  wrong.at(times + 8, "probed_early", little_endian<std::int64_t>(-1));
  wrong.at(ranked, "ranked", little_endian<std::uint16_t>(0xffff));
  wrong.at(ranked + 2 + sizeof(NodeId), "out_of_reach", byte(2));
  wrong.at(accusers, "accusers", little_endian<std::uint16_t>(0xffff));
}

// Each lies in what a maker can write, or in whose records it takes.
void make_lies(const Certificate& death) {
  const auto save_lie = [&](const std::string& name, auto tell) {
    Certificate c = death;
    tell(c, *c.death);
    QUORUMOR_ASSERT(!convinces(c));
    save_certificate("lie_" + name, c);
  };
  using Death = Certificate::Death;
  save_lie("times", [](Certificate&, Death& d) { std::swap(d.suspected, d.probed); });
  save_lie("ranks", [](Certificate&, Death& d) { std::swap(d.ranked[0], d.ranked[1]); });
  save_lie("members", [](Certificate&, Death& d) { d.members = kLinksMax; });
  save_lie("one_accuser", [](Certificate&, Death& d) { d.accusers.resize(1); });
  save_lie("accuser_twice", [](Certificate&, Death& d) { d.accusers[1] = d.accusers[0]; });
  save_lie("out_of_reach", [](Certificate&, Death& d) { d.ranked[0].out_of_reach = true; });
  save_lie("no_claim", [](Certificate& c, Death&) { c.core.clear(); });
  save_lie("another_subject", [](Certificate& c, Death&) { std::swap(c.credential, c.maker); });
}

// Two events under one number convict the member; the target signs them.
Certificate convicted(Certificate c) {
  const Credential subject = decode_credential(content_of(c.credential)).value();
  EventHeader event;
  event.origin = subject.id;
  event.serial = subject.serial;
  event.ttl = std::chrono::seconds{1};
  event.name = "a";
  Proof proof{RumorKind::event, join_record(encode_event(event), {}), {}, c.credential};
  event.name = "b";
  proof.second = join_record(encode_event(event), {});
  c.verdict = Verdict::proof;
  c.record = encode_proof(proof);
  return c;
}

}  // namespace

void make_certificate_seeds() {
  sim::World world(9);
  sim::start_formed(world, 6, Config::local());
  const auto certify = [&](sim::World::Index subject) {
    world.run_for(std::chrono::seconds{5});
    const Certificate out = certificate_in(world.peek(0).certify(world.id(subject)));
    QUORUMOR_ASSERT(convinces(out));
    return out;
  };
  world.crash(5);
  const Certificate death = certify(5);
  save("decode/certificate", encode_certificate(death, authority()));
  make_damaged(death);
  make_lies(death);
  QUORUMOR_ASSERT(!sim::force_leave(world, 5, 0));
  save_certificate("force_leave", certify(5));
  world.leave(4);
  save_certificate("leave", certify(4));
  QUORUMOR_ASSERT(!sim::revoke(world, 3, 0, "stolen"));
  const Certificate revoked = certify(3);
  save_certificate("revocation", revoked);
  const Certificate proven = convicted(revoked);
  QUORUMOR_ASSERT(convinces(proven));
  save_certificate("proof", proven);
  Certificate endorsed = revoked;  // by a standby authority's key
  endorsed.endorsements = {join_record(encode_endorsement({world.authority().public_key(), revoked.at}), {})};
  QUORUMOR_ASSERT(convinces(endorsed));
  save_certificate("endorsed", endorsed);
  Certificate later = revoked;
  const Term term{.number = 2, .authority = authority().public_key(), .root = {1, {world.authority().public_key()}}};
  later.endorsements = {sign_term(authority(), later.cluster, term)};
  QUORUMOR_ASSERT(convinces(later));
  save_certificate("later_term", later);
}

}  // namespace quorumor::fuzz
