// A stranger who knows the authority's key alone must be convinced by a genuine certificate, and by no other.
#include "certificate_lab.h"
#include "defense/proof/equivocation.h"

#include <doctest/doctest.h>

#include <chrono>

using namespace quorumor;
using namespace quorumor::test;

namespace {

using Verdict = Certificate::Verdict;
using Lab = CertificateLab;

bool rests(const CertificateReport& report, Finding::Rests on, std::string_view text) {
  return std::any_of(report.findings.begin(), report.findings.end(),
                     [&](const Finding& f) { return f.rests == on && f.text.find(text) != std::string::npos; });
}

void flip(ByteVector& record) { record[record.size() / 2] ^= std::byte{1}; }

// What a lying maker may do to a file before it signs: none of it may convince.
struct Lie {
  const char* what;
  void (*tell)(Lab& lab, Certificate& c);
};
constexpr Lie kLies[] = {
    {"another cluster", [](Lab&, Certificate& c) { c.cluster[0] ^= std::byte{1}; }},
    {"another verdict", [](Lab&, Certificate& c) { c.verdict = Verdict::leave, c.death.reset(); }},
    {"dead before it was probed", [](Lab&, Certificate& c) { c.at = wall_from_seconds(498); }},
    {"a subject that nobody admitted", [](Lab&, Certificate& c) { flip(c.credential); }},
    {"a subject of another authority",
     [](Lab& l, Certificate& c) { c.credential = l.admit(l.person(l.subject).credential, "stranger"); }},
    {"another subject", [](Lab& l, Certificate& c) { c.credential = l.person(l.maker).record; }},
    {"a claim that nobody signed", [](Lab&, Certificate& c) { flip(c.core); }},
    {"no claim", [](Lab&, Certificate& c) { c.core.clear(); }},
    {"a newer claim: a refutation", [](Lab& l, Certificate& c) { c.core = l.claim(l.subject, 2); }},
    {"a key that is not endorsed",
     [](Lab& l, Certificate& c) {
       const Endorsement e{test_key("standby").public_key(), wall_from_seconds(1)};
       c.endorsements.push_back(sign_endorsement(test_key("stranger"), l.cluster, e));
     }},
    {"a maker that nobody admitted", [](Lab&, Certificate& c) { flip(c.maker); }},
    {"another maker", [](Lab& l, Certificate& c) { c.maker = l.person(l.keymaster).record; }},
    {"an epoch that nobody announced", [](Lab&, Certificate& c) { flip(c.death->announcement); }},
    {"an epoch announced by a plain member",
     [](Lab& l, Certificate& c) {
       c.death->announcement = l.announce(l.maker), c.death->keymaster = l.person(l.maker).record;
     }},
    {"a retirement for an epoch",
     [](Lab& l, Certificate& c) { c.death->announcement = l.announce(l.keymaster, {}, AnnouncementKind::retire); }},
    {"an epoch without a defense",
     [](Lab& l, Certificate& c) {
       ClusterParameters off;
       off.defense = false;
       c.death->announcement = l.announce(l.keymaster, off);
     }},
    {"observers that the keymaster has chosen",
     [](Lab& l, Certificate& c) {
       const WallTime later = Lab::kAnnounced + std::chrono::hours{1};
       c.death->announcement = l.announce(l.keymaster, {}, AnnouncementKind::begin, later);
     }},
    {"another keymaster", [](Lab& l, Certificate& c) { c.death->keymaster = l.person(l.maker).record; }},
    {"fewer members than rank", [](Lab&, Certificate& c) { c.death->members = 5; }},
    {"more members, who need more accusers", [](Lab&, Certificate& c) { c.death->members = 2'000; }},
    {"no members", [](Lab&, Certificate& c) { c.death->members = 0; }},
    {"probed before it was suspected", [](Lab&, Certificate& c) { c.death->probed = wall_from_seconds(489); }},
    {"suspected after it was probed", [](Lab&, Certificate& c) { c.death->suspected = wall_from_seconds(499 + 1); }},
    {"other ranks", [](Lab&, Certificate& c) { std::swap(c.death->ranked[0], c.death->ranked[1]); }},
    {"an observer twice", [](Lab&, Certificate& c) { c.death->ranked[1] = c.death->ranked[0]; }},
    {"the subject as its own observer", [](Lab& l, Certificate& c) { c.death->ranked[0].id = l.subject; }},
    {"an accuser that ranks nowhere", [](Lab&, Certificate& c) { c.death->ranked.erase(c.death->ranked.begin()); }},
    {"an accuser out of reach", [](Lab&, Certificate& c) { c.death->ranked[0].out_of_reach = true; }},
    {"one accuser too few", [](Lab&, Certificate& c) { c.death->accusers.pop_back(); }},
    {"an accuser twice", [](Lab&, Certificate& c) { c.death->accusers[1] = c.death->accusers[0]; }},
    {"an accuser that nobody admitted", [](Lab&, Certificate& c) { flip(c.death->accusers[0].credential); }},
    {"an accuser that never ran", [](Lab&, Certificate& c) { flip(c.death->accusers[0].core); }},
    {"another accuser's claim", [](Lab&, Certificate& c) { c.death->accusers[0].core = c.death->accusers[1].core; }},
    {"an accusation that nobody signed", [](Lab&, Certificate& c) { flip(c.death->accusers[0].accusation); }},
    {"an accusation of somebody else",
     [](Lab& l, Certificate& c) { c.death->accusers[0].accusation = l.accuse(c.death->ranked[0].id, l.maker); }},
    {"an accusation of an older claim",
     [](Lab& l, Certificate& c) { c.death->accusers[0].accusation = l.accuse(c.death->ranked[0].id, l.subject, 7); }},
    {"an accusation under another epoch",
     [](Lab& l, Certificate& c) {
       c.death->accusers[0].accusation = l.accuse(c.death->ranked[0].id, l.subject, 1, 2);
     }},
};
static_assert(std::size(kLies) >= 30);

}  // namespace

TEST_CASE("certificate: a death among 1,000 members convinces, in less than a second") {
  Lab lab(1'000);
  const ByteVector file = lab.file(lab.death());
  const auto began = std::chrono::steady_clock::now();
  const CertificateReport report = lab.check(file);
  const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
  MESSAGE(file.size() << " bytes, checked in " << took.count() << " ms");
  CHECK(took.count() < 1'000);
  CHECK(report.follows);
  CHECK(report.subject == "n0");
  CHECK(report.maker == "n1");
  CHECK(report.verdict == Verdict::death);
  CHECK(rests(report, Finding::Rests::on_word, "observers must accuse"));
  CHECK(rests(report, Finding::Rests::on_word, "roster unproven"));
  CHECK(rests(report, Finding::Rests::on_word, "last probe"));
}

TEST_CASE("certificate: a maker that lies in one field convinces nobody") {
  Lab lab(1'000);
  const Certificate genuine = lab.death();
  REQUIRE(lab.check(lab.file(genuine)).follows);
  for (const Lie& lie : kLies) {
    CAPTURE(lie.what);
    Certificate c = genuine;
    lie.tell(lab, c);
    const CertificateReport report = lab.check(lab.file(c));
    CHECK(!report.follows);
    REQUIRE(!report.findings.empty());
    CHECK(report.findings.back().rests == Finding::Rests::nowhere);
    CHECK(report.findings.back().text != "this is no certificate, or it was damaged");
  }
}

TEST_CASE("certificate: the size that a file claims is checked against the signed census") {
  struct Row {
    std::uint32_t census, members;
    bool is_later;  // the death is dated long enough after the announcement for a shrink
    bool follows;
  };
  constexpr Row kRows[] = {
      {5, 5, false, true},     {5, 3, false, false},    {5, 3, true, false},      {4, 2, true, false},
      {3, 2, false, true},     {5, 4, false, true},     {1, 3, false, true},      {0, 40, false, true},
      {100, 30, false, false}, {100, 30, true, true},   {100, 8, true, false},    {17, 16, true, true},
      {20, 4, true, true},     {1'000, 4, true, false}, {~0U, 100, false, false},
  };
  for (const Row& row : kRows) {
    CAPTURE(row.census);
    CAPTURE(row.members);
    CAPTURE(row.is_later);
    Lab lab(row.members);
    lab.census = row.census;
    Certificate c = lab.death();
    c.at = c.death->probed = c.death->suspected = Lab::kAnnounced + kShrinkLeast - (row.is_later ? 0s : 1s);
    const ByteVector file = lab.file(c);
    const CertificateReport report = lab.check(file);
    CHECK(report.follows == row.follows);
    CHECK(rests(report, Finding::Rests::nowhere, "against a census") == !row.follows);
    CHECK(rests(report, Finding::Rests::on_word, "had shrunk") == (row.follows && row.members < row.census));
    // The verifier's own knowledge replaces the census, in both directions.
    CHECK(check_certificate(lab.authority.public_key(), file, row.members).follows);
    CHECK(!check_certificate(lab.authority.public_key(), file, 2'000).follows);
  }
}

TEST_CASE("certificate: no line that depends on the maker's roster, size or clock is labelled proven") {
  Lab lab(8);
  const CertificateReport report = lab.check(lab.file(lab.death()));
  REQUIRE(report.follows);
  for (const char* claim : {"rank", "must accuse", "in force", "refuted", "probe"}) {
    CAPTURE(claim);
    CHECK(rests(report, Finding::Rests::on_word, claim));
    CHECK(!rests(report, Finding::Rests::on_proof, claim));
  }
  CHECK(rests(report, Finding::Rests::on_proof, "a census of 8 members"));
  CHECK(rests(report, Finding::Rests::on_proof, "accused n0 at that claim"));
}

TEST_CASE("certificate: whoever has not signed the file cannot alter a bit of it, nor cut it or add to it") {
  Lab lab(8);
  const ByteVector file = lab.file(lab.death());
  REQUIRE(lab.check(file).follows);
  for (std::size_t i = 0; i < file.size(); i += 7) {
    CAPTURE(i);
    CHECK(!lab.check(with_bit_flipped(file, 8 * i + i % 8)).follows);
  }
  for (std::size_t size = 0; size < file.size(); size += 41) CHECK(!decode_certificate(Bytes(file).first(size)));
  ByteVector longer = file;
  longer.push_back(std::byte{0});
  CHECK(!decode_certificate(longer));
  CHECK(!check_certificate(test_key("stranger").public_key(), file).follows);
}

TEST_CASE("certificate: counts that the file cannot hold allocate nothing") {
  Lab lab(8);
  const ByteVector file = lab.file(lab.death());
  auto rng = test_rng("certificates");
  for (int i = 0; i < 3'000; ++i) decode_certificate(mutated(file, rng));
  CHECK(!decode_certificate(ByteVector(kCertificateMax + 1)));
}

TEST_CASE("certificate: what the authority or the member itself has signed is enough alone") {
  Lab lab(8);
  Certificate revoked = lab.blank(Verdict::revocation);
  const auto revoke = [&](std::uint64_t serial) {
    const Revocation r{lab.subject, Serial{serial}, wall_from_seconds(400), "stolen"};
    return lab.sign(SignDomain::revocation, encode_revocation(r));
  };
  revoked.record = revoke(2);
  CHECK(lab.check(lab.file(revoked)).follows);
  revoked.record = revoke(1);  // an earlier credential's
  CHECK(!lab.check(lab.file(revoked)).follows);

  Certificate gone = lab.blank(Verdict::force_leave);
  const auto declare = [&](std::uint64_t generation) {
    const ForceLeave f{lab.subject, Generation{generation}, wall_from_seconds(400)};
    return lab.sign(SignDomain::force_leave, encode_force_leave(f));
  };
  gone.record = declare(5);
  CHECK(lab.check(lab.file(gone)).follows);
  gone.record = declare(4);  // an earlier process
  CHECK(!lab.check(lab.file(gone)).follows);

  Certificate left = lab.blank(Verdict::leave);
  CHECK(!lab.check(lab.file(left)).follows);
  left.core = lab.claim(lab.subject, 2, true);
  CHECK(lab.check(lab.file(left)).follows);

  Certificate proven = lab.blank(Verdict::proof);
  const auto proof = prove(RumorKind::core, lab.claim(lab.subject, 3), lab.claim(lab.subject, 3, true),
                           lab.person(lab.subject).record);
  REQUIRE(proof);
  proven.record = encode_proof(*proof);
  CHECK(lab.check(lab.file(proven)).follows);
  proven.credential = lab.person(lab.maker).record;
  proven.core.clear();
  CHECK(!lab.check(lab.file(proven)).follows);

  const ByteVector late =
      lab.announce(lab.keymaster, {}, AnnouncementKind::begin, Lab::kAnnounced + std::chrono::hours{1});
  const auto chosen = prove(RumorKind::announcement, late, {}, lab.person(lab.keymaster).record);
  REQUIRE(chosen);
  proven.credential = lab.person(lab.keymaster).record;
  proven.record = encode_proof(*chosen);
  const CertificateReport report = lab.check(lab.file(proven));
  CHECK(report.follows);
  CHECK(rests(report, Finding::Rests::on_proof, "an epoch whose observers it has chosen"));
}

TEST_CASE("certificate: in a later term, only that term's authority convinces") {
  Lab lab(20), former(20), thief(20);
  lab.enter_second_term("heir");
  const ByteVector genuine = lab.file(lab.death());
  CHECK(lab.check(genuine).follows);
  CHECK(rests(former.check(genuine), Finding::Rests::nowhere, "of term 2"));

  // A thief of the former key convinces only a reader that still trusts that key.
  Certificate stolen = former.death();
  CHECK(former.check(former.file(stolen)).follows);
  CHECK(rests(lab.check(former.file(stolen)), Finding::Rests::nowhere, "is this its public key?"));
  stolen.endorsements = lab.chain;
  CHECK_FALSE(lab.check(former.file(stolen)).follows);

  // The file is consistent with its own term record, which proves nothing.
  thief.enter_second_term("thief");
  const ByteVector invented = thief.file(thief.death());
  CHECK(thief.check(invented).follows);
  CHECK_FALSE(lab.check(invented).follows);
  CHECK_FALSE(former.check(invented).follows);

  // The keymaster stays, but its epochs of term 1 do not.
  lab.term_id = lab.cluster;
  CHECK(rests(lab.check(lab.file(lab.death())), Finding::Rests::nowhere, "no keymaster announced"));
}
