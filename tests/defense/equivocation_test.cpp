// Which two signed contents contradict each other, and whom they convict.
#include "defense/proof/equivocation.h"

#include "crypto/identity/record.h"
#include "crypto/primitives/drbg.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

struct Signer {
  Drbg rng{ByteArray<32>{}, "equivocation"};
  SigningKey authority = SigningKey::generate(rng);
  SigningKey identity = SigningKey::generate(rng);
  ClusterId cluster = make_cluster_id(authority.public_key(), "prod");
  Credential credential;
  ByteVector credential_record;

  Signer() {
    credential.id[0] = std::byte{7};
    credential.identity = identity.public_key();
    credential.serial = Serial{3};
    credential.not_after = wall_from_seconds(1'000);
    credential.name = "web-1";
    const SignedCredential issued = issue_credential(authority, cluster, credential);
    credential_record = join_record(issued.content, issued.signature);
  }
  Core core() const {
    Core out;
    out.id = credential.id;
    out.at = {Serial{3}, Generation{5}, Incarnation{9}};
    out.next_event = Sequence{1};
    return out;
  }
  ByteVector sign(const Core& core) const {
    const auto content = encode_core(core);
    return join_record(content, identity.sign(SignDomain::core, cluster, content));
  }
  EventHeader event() const {
    EventHeader out;
    out.origin = credential.id;
    out.serial = Serial{3};
    out.generation = Generation{5};
    out.sequence = Sequence{9};
    out.ttl = std::chrono::seconds{1};
    out.name = "deploy";
    return out;
  }
  ByteVector sign(const EventHeader& event) const {
    const ByteVector content = encode_event(event);
    return join_record(content, identity.sign(SignDomain::event, cluster, content));
  }
};

}  // namespace

TEST_CASE("two claims at one coordinate convict the key that signed them, in either order") {
  const Signer s;
  Core other = s.core();
  other.next_event = Sequence{2};
  const ByteVector one = s.sign(s.core()), two = s.sign(other);
  const auto proof = prove(RumorKind::core, one, two, s.credential_record);
  REQUIRE(proof);
  CHECK(proof == prove(RumorKind::core, two, one, s.credential_record));
  CHECK(decode_proof(encode_proof(*proof)).value() == *proof);
  const auto conviction = conviction_of(*proof);
  REQUIRE(conviction);
  CHECK(conviction->id == s.credential.id);
  CHECK(conviction->key == s.identity.public_key());
  CHECK(conviction->serial == Serial{3});
}

TEST_CASE("claims that can both be true prove nothing") {
  const Signer s;
  const ByteVector one = s.sign(s.core());
  const std::function<void(Core&)> changes[] = {
      [](Core&) {},                                         // the same
      [](Core& c) { c.at.serial = Serial{4}; },             // a later credential
      [](Core& c) { c.at.generation = Generation{6}; },     // a later process
      [](Core& c) { c.at.incarnation = Incarnation{10}; },  // a later claim
      [](Core& c) { c.id[0] = std::byte{8}; },              // another member
  };
  for (const auto& change : changes) {
    Core other = s.core();
    other.next_event = Sequence{2};
    if (&change == &changes[0]) other = s.core();
    change(other);
    CHECK_FALSE(prove(RumorKind::core, one, s.sign(other), s.credential_record));
  }
}

TEST_CASE("two session keys in one generation are a copy, at whatever claim, and convict nobody") {
  const Signer s;
  for (const std::uint64_t incarnation : {9U, 12U}) {
    Core other = s.core();
    other.at.incarnation = Incarnation{incarnation};
    other.session_key[0] = std::byte{1};
    const auto proof = prove(RumorKind::core, s.sign(other), s.sign(s.core()), s.credential_record);
    REQUIRE(proof);
    CHECK_FALSE(conviction_of(*proof));
    const auto copied = copy_of(*proof);
    REQUIRE(copied);
    CHECK(copied->id == s.credential.id);
    CHECK(copied->generation == Generation{5});
    other.at.generation = Generation{6};  // a restart
    CHECK_FALSE(prove(RumorKind::core, s.sign(other), s.sign(s.core()), s.credential_record));
  }
}

TEST_CASE("another session key is a copy unless its number rises with the coordinate") {
  struct Case {
    std::uint64_t incarnation;
    KeyNumber number;
    bool is_copy;
  };
  const Signer s;
  Core one = s.core();
  one.at.incarnation = Incarnation{9};
  one.key_number = 2;
  for (const Case c : {Case{10, 3, false}, Case{20, 7, false}, Case{8, 1, false}, Case{8, 0, false}, Case{10, 2, true},
                       Case{9, 2, true}, Case{9, 3, true}, Case{10, 1, true}, Case{8, 3, true}}) {
    CAPTURE(c.incarnation);
    CAPTURE(c.number);
    Core other = one;
    other.at.incarnation = Incarnation{c.incarnation};
    other.key_number = c.number;
    other.session_key[0] ^= std::byte{1};
    const auto proof = prove(RumorKind::core, s.sign(one), s.sign(other), s.credential_record);
    REQUIRE(proof.has_value() == c.is_copy);
    if (!proof) continue;
    CHECK(copy_of(*proof));
    CHECK_FALSE(conviction_of(*proof));
  }
}

TEST_CASE("two events under one number convict; events under two, or of two processes, do not") {
  const Signer s;
  EventHeader other = s.event();
  other.name = "rollback";
  CHECK(prove(RumorKind::event, s.sign(s.event()), s.sign(other), s.credential_record));
  EventHeader next = other, restarted = other;
  next.sequence = Sequence{10};
  restarted.generation = Generation{6};
  CHECK_FALSE(prove(RumorKind::event, s.sign(s.event()), s.sign(next), s.credential_record));
  CHECK_FALSE(prove(RumorKind::event, s.sign(s.event()), s.sign(restarted), s.credential_record));
  CHECK_FALSE(prove(RumorKind::event, s.sign(s.event()), s.sign(s.event()), s.credential_record));
}

TEST_CASE("a proof names its credential's owner") {
  const Signer s;
  Credential of_other = s.credential;
  of_other.id[0] = std::byte{8};
  const SignedCredential issued = issue_credential(s.authority, s.cluster, of_other);
  Core other = s.core();
  other.next_event = Sequence{2};
  CHECK_FALSE(prove(RumorKind::core, s.sign(s.core()), s.sign(other), join_record(issued.content, issued.signature)));
}

TEST_CASE("an announcement convicts its signer unless it shows the link of its hour") {
  Signer s;
  const DrawChain chain(s.identity, 100);
  s.credential.roles = {std::string(kKeymasterRole)};
  s.credential.draws = DrawOrigin{DrawNumber{480'000}, chain.tip()};
  const SignedCredential issued = issue_credential(s.authority, s.cluster, s.credential);
  const ByteVector credential = join_record(issued.content, issued.signature);
  Announcement a;
  a.signer = s.credential.id;
  a.signer_serial = s.credential.serial;
  a.epoch = Epoch{2};
  a.signed_at = wall_from_seconds(3600 * 480'007);
  const auto proof_of = [&](const Announcement& announcement, const ByteVector& by) {
    const auto made = sign_announcement(s.identity, s.cluster, announcement);
    return prove(RumorKind::announcement, made.record(), {}, by);
  };
  a.link = *chain.link(s.credential.draws, a.signed_at);
  CHECK_FALSE(proof_of(a, credential));
  a.signed_at += std::chrono::hours{1};
  const auto proof = proof_of(a, credential);
  REQUIRE(proof);
  CHECK(decode_proof(encode_proof(*proof)).value() == *proof);
  CHECK(conviction_of(*proof)->id == s.credential.id);
  CHECK_FALSE(proof_of(a, s.credential_record));  // without draws, it says nothing of links
  Announcement other = a;
  other.signer_serial = Serial{4};  // whose credential may state another chain
  CHECK_FALSE(proof_of(other, credential));
  other = a;
  other.kind = AnnouncementKind::retire;
  CHECK_FALSE(proof_of(other, credential));
  other = a;
  other.revocations.resize(kAnnouncedRevocationsMax);
  CHECK(proof_of(other, credential));
}

TEST_CASE("two announcements under one number convict, however long they and the credential are") {
  Signer s;
  s.credential.zone = s.credential.name = std::string(kNameMax, 'a');
  s.credential.roles = {std::string(kKeymasterRole)};
  for (char c = 'a'; s.credential.roles.size() < kRolesMax; ++c) s.credential.roles.emplace_back(kNameMax, c);
  const SignedCredential issued = issue_credential(s.authority, s.cluster, s.credential);
  const ByteVector credential = join_record(issued.content, issued.signature);
  Announcement a;
  a.signer = s.credential.id;
  a.signer_serial = s.credential.serial;
  a.generation = Generation{5};
  a.epoch = Epoch{2};
  a.revocations.resize(kAnnouncedRevocationsMax);
  const auto proof_of = [&](const Announcement& other) {
    const auto one = sign_announcement(s.identity, s.cluster, a), two = sign_announcement(s.identity, s.cluster, other);
    return prove(RumorKind::announcement, one.record(), two.record(), credential);
  };
  CHECK_FALSE(proof_of(a));
  Announcement other = a;
  other.revocations.back()[0] = std::byte{1};  // the least difference
  const auto proof = proof_of(other);
  REQUIRE(proof);
  CHECK(encode_proof(*proof).size() <= 1'000);
  CHECK(decode_proof(encode_proof(*proof)).value() == *proof);
  CHECK(std::string(misdeed(*proof)) == "two announcements under one number");
  const auto conviction = verify_proof(Authorities(s.authority.public_key(), s.cluster), *proof);
  REQUIRE(conviction);
  CHECK(conviction->id == s.credential.id);
  Proof forged = *proof;
  forged.second.back() ^= std::byte{1};
  CHECK_FALSE(verify_proof(Authorities(s.authority.public_key(), s.cluster), forged));
  other.generation = Generation{6};  // another process
  CHECK_FALSE(proof_of(other));
}
