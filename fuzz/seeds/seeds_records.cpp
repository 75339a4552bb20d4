// Signed contents that are whole, and wrong in one value: the decoder must refuse each for its own reason. And proofs:
// pairs of contents that contradict each other, and pairs that nearly do.
#include "wire/messages/record_samples.h"

#include "authority.h"
#include "crypto/keys/draw_chain.h"
#include "record_choice.h"
#include "seeds.h"
#include "services/events/selection.h"
#include "signing.h"
#include "wire/fields.h"
#include "wrong.h"

#include <algorithm>

namespace quorumor::fuzz {
namespace {

void save_content(const std::string& name, RumorKind kind, Bytes content) {
  save_chosen("records/" + name, choice_of(kind), content);
}

// What the target makes of such a content.
Wrong wrong_content(RumorKind kind, const std::string& name, ByteVector valid) {
  const auto accepts = [kind](Bytes content) { return test::reencoded(kind, content).has_value(); };
  const Wrong out("records/" + name, choice_of(kind), std::move(valid), accepts);
  out.at(0, "version", byte(0x7f));
  return out;
}

NodeId node(unsigned n) {
  NodeId out{};
  out[0] = static_cast<std::byte>(n);
  return out;
}

// --- each kind; the places are those of its layout -------------------------------------------------------------

Credential make_credential(const SigningKey& identity) {
  const DrawOrigin draws{draw_number(kThen), DrawChain(identity).tip()};
  return {node(1), identity.public_key(), Serial{3}, kThen, kThen + 1000h, "n1", "z1", {"keymaster"}, draws};
}

void make_credentials(const SigningKey& identity) {
  Credential credential = make_credential(identity);
  const Wrong wrong = wrong_content(RumorKind::credential, "credential", encode_credential(credential));
  wrong.at(57, "before_1970", little_endian<std::int64_t>(-1));
  wrong.at(57, "never_valid", little_endian<std::int64_t>(unix_seconds(credential.not_after)));
  wrong.at(65, "valid_forever", little_endian<std::int64_t>(253'402'300'800));
  wrong.at(74, "name", byte(' '));
  wrong.at(77, "zone", byte(' '));
  wrong.at(79, "roles", byte(kRolesMax + 1));
  wrong.at(81, "draws_of_no_keymaster", byte('x'));
  credential.identity = {};  // only who has checked the signature looks at it
  save_content("credential_bad_key", RumorKind::credential, encode_credential(credential));
  credential.identity = identity.public_key();
  credential.draws.reset();
  credential.zone.clear();
  const Wrong plain = wrong_content(RumorKind::credential, "credential_plain", encode_credential(credential));
  plain.at(79, "role", byte(' '));
}

void make_claims() {
  const Core core{node(1), {Serial{3}, Generation{4}, Incarnation{5}}, {}, true, Sequence{6}, {}};
  const Wrong wrong_core = wrong_content(RumorKind::core, "core", to_vector(encode_core(core)));
  wrong_core.at(73, "flags", byte(2));
  Core renewed = core;
  renewed.key_number = 1;
  save_content("core_renewed", RumorKind::core, to_vector(encode_core(renewed)));

  const Body body{node(1), 1, 2, {Endpoint::v4(192, 0, 2, 1, 7947)}, ByteVector(5)};
  const Wrong wrong = wrong_content(RumorKind::body, "body", encode_body(body));
  wrong.at(17, "protocol_none", byte(0));
  wrong.at(17, "protocol_order", byte(3));
  wrong.at(19, "endpoints", byte(limits::kEndpoints + 1));
  wrong.at(19, "endpoints_cut", byte(limits::kEndpoints));
  wrong.at(20, "family", byte(5));
  wrong.at(25, "port", little_endian<std::uint16_t>(0));
  wrong.instead(19, 1 + 7, "no_endpoint", byte(0));
  wrong.instead(22, 12, "endpoint_cut", {});
  ByteVector mapped = byte(6);  // an IPv4 address that says to be of the other family
  const auto v4 = from_hex("00000000000000000000ffffc00002010b1f");
  mapped.insert(mapped.end(), v4->begin(), v4->end());
  wrong.instead(20, 7, "mapped", mapped);
  ByteVector metadata = little_endian<std::uint16_t>(limits::kMetadata + 1);
  metadata.resize(2 + limits::kMetadata + 1);
  wrong.instead(27, 2 + 5, "metadata", metadata);
}

// Their limits are the application's: the body is valid in any case.
void make_tags() {
  const auto save_tags = [](const std::string& name, std::string_view metadata) {
    const Body body{node(1), 1, 2, {Endpoint::v4(192, 0, 2, 1, 7947)}, to_vector(as_bytes(metadata))};
    save_content("tags" + name, RumorKind::body, encode_body(body));
  };
  using namespace std::literals;
  save_tags("", "\1\1A\1\0x\3_-.\0\0\1z\0\0"sv);
  save_tags("_twice", "\1\1a\0\0\1a\0\0"sv);
  save_tags("_key", "\1\1/\0\0"sv);
  save_tags("_no_key", "\1\0\0\0"sv);
  save_tags("_value", "\1\1a\1\0\t"sv);
  save_tags("_not_text", "\1\1a\1\0\xff"sv);
  save_tags("_cut", "\1\1a\1\0"sv);
  save_tags("_long", "\1\101" + std::string(65, 'a') + "\0\0"s);
}

void make_accusations() {
  const Accusation accusation{node(9),
                              Serial{3},
                              Generation{4},
                              {Epoch{5}, Epoch{6}},
                              {{node(1), Generation{7}, Incarnation{8}}, {node(2), Generation{7}, Incarnation{8}}}};
  const Wrong wrong = wrong_content(RumorKind::accusation, "accusation", encode_accusation(accusation));
  wrong.at(33, "epochs", byte(limits::kAccusationEpochs + 1));
  wrong.instead(33, 1 + 2 * 8, "no_epoch", byte(0));
  wrong.instead(34, 2 * 8 + 1 + 2 * 32, "epochs_cut", {});
  wrong.at(42, "epoch_twice", little_endian<std::uint64_t>(5));
  wrong.at(50, "subjects", byte(limits::kAccusedSubjects + 1));
  wrong.instead(50, 1 + 2 * 32, "no_subject", byte(0));
  wrong.at(83, "subject_twice", byte(1));
  wrong.at(83, "itself", byte(9));
}

void make_announcements(Rng& rng) {
  Announcement a = test::random_announcement(rng);
  a.parameters.suite = Suite::aes256_gcm;
  a.parameters.path_attacker = true;
  a.parameters.beta_ppm = kBetaMaxOnPath;
  const Wrong wrong = wrong_content(RumorKind::announcement, "announcement", encode_announcement(a));
  wrong.at(1, "kind", byte(9));
  wrong.at(34, "epoch", little_endian<std::uint64_t>(0));
  wrong.at(42, "before_1970", little_endian<std::int64_t>(-1));
  wrong.at(42, "after_all", little_endian<std::int64_t>(kSignedTimeMax + 1));
  wrong.at(146, "suite", byte(3));
  wrong.at(147, "defense", byte(3));
  wrong.at(148, "beta", little_endian(kBetaMax + 1));
  wrong.at(148, "beta_on_path", little_endian(kBetaMaxOnPath + 1));
  wrong.at(152, "epsilon_low", byte(kEpsilonExponentMin - 1));
  wrong.at(152, "epsilon_high", byte(kEpsilonExponentMax + 1));
  wrong.at(153, "interval", little_endian(kIntervalMost + 1));
  wrong.at(153, "interval_below_floor", little_endian<std::uint32_t>(0));
  wrong.at(157, "floor", little_endian<std::uint32_t>(0));
  wrong.at(165, "revocations", byte(kAnnouncedRevocationsMax + 1));
  Announcement founded = a;
  founded.parameters.features = Features{1};
  const ByteVector with_features = encode_announcement(founded);
  wrong_content(RumorKind::announcement, "announcement_features", with_features)
      .at(with_features.size() - 4, "none", byte(0));
  a.kind = AnnouncementKind::retire;
  save_content("announcement_retire", RumorKind::announcement, encode_announcement(a));
  const ClusterParameters usual;
  a.parameters.interval_floor_s = usual.interval_floor_s;
  a.parameters.min_interval_s = kIntervalMost;
  save_content("announcement_seldom", RumorKind::announcement, encode_announcement(a));
  a.parameters.min_interval_s = a.parameters.interval_floor_s = kIntervalFloorLeast;
  save_content("announcement_often", RumorKind::announcement, encode_announcement(a));
}

void make_orders() {
  const auto late = little_endian<std::int64_t>(unix_millis(kRecordTimeMax) + 1);
  const auto early = little_endian<std::int64_t>(-1);
  const Wrong revocation =
      wrong_content(RumorKind::revocation, "revocation", encode_revocation({node(1), Serial{3}, kThen, "stolen"}));
  revocation.at(25, "late", late);
  revocation.at(25, "early", early);
  revocation.at(34, "reason", byte('\n'));
  revocation.at(34, "reason_not_ascii", byte(0x80));
  revocation.at(34, "reason_invisible", byte(0x7f));
  ByteVector reason = byte(limits::kRevocationReason + 1);
  reason.resize(1 + limits::kRevocationReason + 1, std::byte{'a'});
  revocation.instead(33, 1 + 6, "reason_long", reason);
  const Wrong leave =
      wrong_content(RumorKind::force_leave, "force_leave", encode_force_leave({node(1), Generation{3}, kThen}));
  leave.at(25, "late", late);
  const Wrong endorsement =
      wrong_content(RumorKind::endorsement, "endorsement", encode_endorsement({PublicKey{}, kThen}));
  endorsement.at(33, "late", late);
  endorsement.at(33, "early", early);
}

void make_extended() {
  Body body{node(1), 1, 2, {Endpoint::v4(192, 0, 2, 1, 7947)}, {}, encode_body_fields(Features{1}, "1.0")};
  append_field(body.fields, 9, as_bytes("later"));
  const Wrong wrong = wrong_content(RumorKind::body, "body_fields", encode_body(body));
  wrong.at(18, "of_protocol_1", byte(1));
  wrong.at(30, "features_short", byte(3));
  wrong.at(39, "release", byte(' '));
  wrong.at(42, "order", byte(2));
  wrong.at(42, "critical", byte(kCriticalField));
  FeatureOrder order{Features{1}, kThen};
  append_field(order.fields, 1, as_bytes("later"));
  const Wrong wrong_order = wrong_content(RumorKind::features, "feature_order", encode_feature_order(order));
  wrong_order.at(1, "none", byte(0));
  wrong_order.at(5, "early", little_endian<std::int64_t>(-1));
  wrong_order.at(13, "critical", byte(kCriticalField));
}

EventHeader make_event(const std::string& name = "deploy") {
  return {node(1), Serial{3}, Generation{4}, Sequence{5}, kThen, 1s, EventPolicy::origin_signed, name, 7, {}};
}

void make_events() {
  const Wrong wrong = wrong_content(RumorKind::event, "event", encode_event(make_event()));
  wrong.at(41, "late", little_endian<std::int64_t>(unix_millis(kRecordTimeMax) + 1));
  wrong.at(49, "ttl_none", little_endian<std::uint32_t>(0));
  wrong.at(49, "ttl_long", little_endian<std::uint32_t>(3'600'001));
  wrong.at(53, "policy_low", byte(0));
  wrong.at(53, "policy_high", byte(4));
  wrong.at(55, "name", byte(' '));
  wrong.at(61, "payload", little_endian<std::uint16_t>(limits::kEventPayload + 1));
}

// What a query's payload says of whom it asks; behind the kinds of records.
void make_questions() {
  const Selection of{{"n1", "n2"}, {{"role", {"web", "db"}}, {"zone", {"a"}}}, true};
  const ByteVector question = encode_question(of, as_bytes("payload")).value();
  const Wrong wrong("records/question", kQuestionChoice, question, [](Bytes payload) {
    const auto read = decode_question(payload);
    return read && as_text(read->payload) == "payload";
  });
  wrong.at(0, "options", byte(2));
  wrong.at(1, "names", byte(0xff));
  save_chosen("records/question_to_all", kQuestionChoice, encode_question({}, {}).value());
}

// Lists that are as long as they may be, and longer by one element.
void make_full(Rng& rng) {
  Credential credential = make_credential(authority());
  credential.roles = {"keymaster", "a", "b", "c"};
  static_assert(kRolesMax == 4);
  const Wrong credential_full = wrong_content(RumorKind::credential, "credential_full", encode_credential(credential));
  credential_full.one_more(79, 80 + 10 + 2 + 2, 2, "and_a_role");

  Body body = test::random_body(rng);
  body.endpoints.assign(limits::kEndpoints, Endpoint::v4(192, 0, 2, 1, 7947));
  const Wrong body_full = wrong_content(RumorKind::body, "body_full", encode_body(body));
  body_full.one_more(19, 20 + 7 * (limits::kEndpoints - 1), 7, "and_an_endpoint");

  Accusation accusation{node(0), Serial{3}, Generation{4}, {}, {}};
  for (unsigned i = 1; i <= limits::kAccusationEpochs; ++i) accusation.epochs.push_back(Epoch{i});
  for (unsigned i = 1; i <= limits::kAccusedSubjects; ++i) accusation.subjects.push_back({node(i), {}, {}});
  const Wrong accusation_full = wrong_content(RumorKind::accusation, "accusation_full", encode_accusation(accusation));
  constexpr std::size_t kSubjects = 34 + 8 * limits::kAccusationEpochs;
  accusation_full.one_more(33, kSubjects - 8, 8, "and_an_epoch", 1);
  accusation_full.one_more(kSubjects, kSubjects + 1 + 32 * (limits::kAccusedSubjects - 1), 32, "and_a_subject", 1);

  Announcement announcement = test::random_announcement(rng);
  announcement.revocations.resize(kAnnouncedRevocationsMax);
  const Wrong announcement_full =
      wrong_content(RumorKind::announcement, "announcement_full", encode_announcement(announcement));
  announcement_full.one_more(165, 166 + 32 * (kAnnouncedRevocationsMax - 1), 32, "and_a_revocation");
}

// --- proofs ----------------------------------------------------------------------------------------------------

// A keymaster whose credential the target accepts, and who signs what it likes.
struct Liar {
  const SigningKey& key;
  ByteVector credential;

  ByteVector says(RumorKind kind, Bytes content) const { return sign_content(key, ClusterId{}, kind, content); }
  void save(const std::string& name, RumorKind kind, Bytes one, Bytes other) const {
    Proof proof{kind, says(kind, one), says(kind, other), credential};
    if (!is_valid(proof)) std::swap(proof.first, proof.second);
    save_content("proof_" + name, RumorKind::proof, encode_proof(proof));
  }
};

// Either of two statements may be one that does not decode; they stand in order.
void save_undecodable(const Liar& liar, const std::string& name, RumorKind kind, Bytes content) {
  for (const unsigned version : {0U, 0x7fU}) {
    ByteVector broken = to_vector(content);
    broken[0] = static_cast<std::byte>(version);
    liar.save(name + (version == 0 ? "_first_broken" : "_second_broken"), kind, content, broken);
  }
}

void make_proofs_of_claims(const Liar& liar) {
  const Core core{node(1), {Serial{3}, Generation{4}, Incarnation{5}}, {}, false, Sequence{6}, {}};
  const auto save_beside = [&](const std::string& name, auto change) {
    Core other = core;
    change(other);
    liar.save(name, RumorKind::core, encode_core(core), encode_core(other));
  };
  save_beside("cores", [](Core& c) { c.leaving = true; });
  save_beside("copied", [](Core& c) { c.session_key[0] = std::byte{1}; });
  save_beside("renewed", [](Core& c) {
    c.session_key[0] = std::byte{1};
    c.at.incarnation = Incarnation{6};
    c.key_number = 1;
  });
  save_beside("cores_later", [](Core& c) { c.at.incarnation = Incarnation{6}; });
  save_beside("cores_of_two", [](Core& c) { c.id = node(2); });
  save_undecodable(liar, "cores", RumorKind::core, encode_core(core));
  save_beside("copied_later", [](Core& c) {
    c.session_key[0] = std::byte{1};
    c.at.generation = Generation{9};
  });
}

void make_proofs_of_events(const Liar& liar) {
  const auto save_beside = [&](const std::string& name, auto change) {
    EventHeader other = make_event();
    change(other);
    liar.save(name, RumorKind::event, encode_event(make_event()), encode_event(other));
  };
  save_beside("events", [](EventHeader& e) { e.name = "deploz"; });
  save_beside("events_later", [](EventHeader& e) { e.sequence = Sequence{6}; });
  save_beside("events_restarted", [](EventHeader& e) { e.generation = Generation{5}; });
  save_beside("events_of_two", [](EventHeader& e) { e.origin = node(2); });
  save_undecodable(liar, "events", RumorKind::event, encode_event(make_event()));
}

void make_proofs_of_announcements(const Liar& liar) {
  Announcement a;  // shows no link, so it convicts alone too
  a.signer = node(1);
  a.signer_serial = Serial{3};
  a.epoch = Epoch{2};
  a.signed_at = kThen;
  const auto statement = [](const Announcement& of) { return to_vector(statement_of(encode_announcement(of))); };
  const auto save_beside = [&](const std::string& name, auto change) {
    Announcement other = a;
    change(other);
    liar.save(name, RumorKind::announcement, statement(a), statement(other));
  };
  save_beside("announcements", [](Announcement& o) { o.census = 9; });
  save_beside("announcements_later", [](Announcement& o) { o.epoch = Epoch{3}; });
  save_beside("announcements_restarted", [](Announcement& o) { o.generation = Generation{9}; });
  save_beside("announcement_and_end", [](Announcement& o) { o.kind = AnnouncementKind::retire; });
  save_beside("announcements_of_two", [](Announcement& o) { o.signer = node(2); });
  save_undecodable(liar, "announcements", RumorKind::announcement, statement(a));
  ByteVector of_no_epoch = statement(a);
  std::fill_n(of_no_epoch.begin() + 34, 8, std::byte{0});
  liar.save("announcement_of_no_epoch", RumorKind::announcement, statement(a), of_no_epoch);
  const Proof alone{RumorKind::announcement, liar.says(RumorKind::announcement, statement(a)), {}, liar.credential};
  const Wrong wrong = wrong_content(RumorKind::proof, "proof_draw", encode_proof(alone));
  const std::size_t second = 3 + alone.first.size();
  wrong.instead(second, 2, "second_short", ByteVector{std::byte{1}, {}, {}});
  wrong.instead(second + 2, 2 + liar.credential.size(), "no_credential", ByteVector(2));
  wrong.at(0, "of_core", byte(static_cast<unsigned>(RumorKind::core)));
  const auto save_alone = [&](const std::string& name, const Announcement& of) {
    const ByteVector story = liar.says(RumorKind::announcement, statement(of));
    save_content("proof_draw_" + name, RumorKind::proof,
                 encode_proof({RumorKind::announcement, story, {}, liar.credential}));
  };
  Announcement other = a;
  other.signer_serial = Serial{4};  // under another credential
  save_alone("of_another", other);
  other = a;
  other.link = DrawChain(liar.key).link(make_credential(liar.key).draws, kThen).value();
  save_alone("due", other);
  other = a;
  other.kind = AnnouncementKind::retire;  // that draws nobody
  save_alone("of_an_end", other);
}

void make_proofs() {
  const SigningKey& key = authority();
  const SignedCredential issued = issue_credential(key, ClusterId{}, make_credential(key));
  const Liar liar{key, join_record(issued.content, issued.signature)};
  make_proofs_of_claims(liar);
  const Liar unadmitted{key, join_record(issued.content, Signature{})};
  unadmitted.save("unadmitted", RumorKind::event, encode_event(make_event()), encode_event(make_event("deploz")));
  const SigningKey other = SigningKey::from_seed(ByteArray<32>{});
  const Liar slandered{other, liar.credential};
  slandered.save("slander", RumorKind::event, encode_event(make_event()), encode_event(make_event("deploz")));
  make_proofs_of_events(liar);
  make_proofs_of_announcements(liar);
}

}  // namespace

void make_record_seeds() {
  auto rng = test::test_rng("seeds of records");
  make_credentials(authority());
  make_claims();
  make_tags();
  make_accusations();
  make_announcements(rng);
  make_orders();
  make_extended();
  make_events();
  make_questions();
  make_full(rng);
  make_proofs();
}

}  // namespace quorumor::fuzz
