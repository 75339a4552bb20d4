// What a member makes of the envelopes that a gateway brings.
#include "crypto/identity/invitation.h"
#include "services/events/commands.h"
#include "services/federation/pool_lab.h"
#include "sim/world/foreign_site.h"
#include "support/term_cast.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct ReceiverLab : LabPool {
  Drbg rng{ByteArray<32>{}, "foreign site"};
  sim::ForeignSite far{rng, 4, world.wall_of(0)};
  SigningKey forger = SigningKey::generate(rng);

  explicit ReceiverLab(std::optional<Digest> root = std::nullopt) : LabPool("here", 3, 7) {
    ForeignPool pool = far.pool();
    pool.root = root;
    accept({pool});
  }
  WallTime now() const { return world.wall_of(0); }
  void send(std::string_view carrier, Bytes payload) {
    sim::with_core(world, 0, [&](auto& core) { core.events.broadcast(carrier, payload, 60s); });
    world.run_for(1s);
  }
  // True if n2 delivers it.
  bool takes(const Envelope& envelope) {
    const std::size_t before = heard(2).size();
    send(kCarrierName, encode_envelope(envelope));
    return heard(2).size() > before;
  }
  Envelope signed_by(std::size_t member, const EventHeader& header, const SigningKey* key = nullptr) const {
    return far.envelope({far.sign(member, encode_event(header), key)}, "v");
  }
  Envelope report(std::size_t member, std::uint32_t live, const SigningKey* key = nullptr) const {
    return far.envelope({far.sign(member, encode_site_report({now(), live, 0}), key)});
  }
  SuccessionHead orders(const RootKeys& keys, const NextTerm& next = {}) const {
    return order_of(keys, first_term(far.authority, "far", keys.root), next)->head();
  }
  void show(const SuccessionHead& head) {
    Envelope envelope = far.envelope({});
    attach_orders(envelope, head);
    send(kRevokedName, encode_envelope(envelope));
  }
  // An event of f0, which `admitter` has admitted.
  Envelope admitted_by(const SigningKey& admitter) {
    Envelope event = far.event(0, ++sequence, "v", now());
    const SignedCredential issued = issue_credential(admitter, far.cluster, far.members[0].credential.credential);
    event.records[0].credential = join_record(issued.content, issued.signature);
    return event;
  }
  SiteView site(Index node = 2) const { return world.peek(node).services().get<Federation>().sites().at(1); }
  void restart_later(Index node) {
    world.run_for(2s);
    restart(node);
    world.run_for(3s);
  }

  std::uint64_t sequence = 0;
};

}  // namespace

TEST_CASE("a gateway cannot forge, alter or prolong an event") {
  ReceiverLab lab;
  const EventHeader header = lab.far.header(0, 1, "v", lab.now());
  CHECK_FALSE(lab.takes(lab.signed_by(0, header, &lab.forger)));
  CHECK_FALSE(lab.takes(lab.signed_by(1, header)));  // another member's name
  Envelope altered = lab.signed_by(0, header);
  altered.payload = to_vector(as_bytes("w"));
  CHECK_FALSE(lab.takes(altered));

  Credential own = lab.far.members[0].credential.credential;
  own.identity = lab.forger.public_key();
  const SignedCredential self_made = issue_credential(lab.forger, lab.far.cluster, own);
  Envelope unadmitted = lab.signed_by(0, header, &lab.forger);
  unadmitted.records[0].credential = join_record(self_made.content, self_made.signature);
  CHECK_FALSE(lab.takes(unadmitted));

  own.not_after = own.not_before + 1s;
  const SignedCredential expired = issue_credential(lab.far.authority, lab.far.cluster, own);
  unadmitted.records[0].credential = join_record(expired.content, expired.signature);
  CHECK_FALSE(lab.takes(unadmitted));

  EventHeader reserved = header;
  reserved.name = kClonedName;
  CHECK_FALSE(lab.takes(lab.signed_by(0, reserved)));
  CHECK(lab.count(2, "forwarded_refused") == 6);

  CHECK_FALSE(lab.takes(lab.far.event(0, 1, "v", lab.now() - 70s)));
  CHECK_FALSE(lab.takes(lab.far.event(0, 1, "v", lab.now() + 70s)));
  CHECK(lab.count(2, "forwarded_expired") == 2);
  CHECK_FALSE(lab.takes(sim::ForeignSite(lab.rng, 1, lab.now()).event(0, 1, "v", lab.now())));
  CHECK(lab.count(2, "forwarded_unaccepted") == 1);
  // None of these has used up the event's place.
  CHECK(lab.takes(lab.signed_by(0, header)));
}

TEST_CASE("a replay delivers nothing, also after a restart") {
  ReceiverLab lab;
  const Envelope event = lab.far.event(0, 5, "v", lab.now());
  CHECK(lab.takes(event));
  CHECK_FALSE(lab.takes(event));
  lab.world.run_for(2s);
  lab.restart(2);
  lab.world.run_for(3s);
  CHECK_FALSE(lab.takes(event));
  CHECK(lab.count(2, "forwarded_copies") == 1);
  CHECK(lab.takes(lab.far.event(0, 4, "v", lab.now())));
}

TEST_CASE("a forwarded quorum event needs more than B different signers, and is delivered once") {
  ReceiverLab lab;
  const WallTime at = lab.now();
  const auto by = [&](std::size_t member) { return lab.far.statement(member, 1, "v", at); };
  const auto takes = [&](std::vector<Envelope::Signed> all) {
    return lab.takes(lab.far.envelope(std::move(all), "v"));
  };
  CHECK_FALSE(takes({by(0)}));
  CHECK_FALSE(takes({by(0), by(0)}));
  CHECK_FALSE(takes({by(0), lab.far.statement(1, 1, "v", at, &lab.forger)}));
  CHECK_FALSE(takes({by(0), lab.far.statement(1, 1, "other", at)}));
  CHECK_FALSE(takes({by(0), lab.far.event(1, 1, "v", at).records[0]}));
  EventHeader renamed = lab.far.header(1, 1, "v", at, EventPolicy::corroborated);
  renamed.name = "other";
  CHECK_FALSE(takes({by(0), lab.far.sign(1, encode_event(renamed))}));
  const Envelope::Signed ended = lab.far.statement(2, 1, "v", at - 100s);
  CHECK_FALSE(takes({by(0), ended}));
  REQUIRE(takes({by(0), by(1), ended}));
  CHECK(lab.heard(2).back().signers == std::vector<std::string>{"f0", "f1"});
  CHECK_FALSE(takes({by(2), by(3)}));
  lab.world.run_for(2s);
  lab.restart(2);
  lab.world.run_for(3s);
  CHECK_FALSE(takes({by(2), by(3)}));
  lab.world.run_for(60s);
  CHECK(takes({lab.far.statement(0, 2, "v", lab.now()), lab.far.statement(1, 2, "v", lab.now())}));
}

TEST_CASE("one use of an invitation supplies one signer of a forwarded quorum event") {
  ReceiverLab lab;
  const SigningKey invitation = SigningKey::generate(lab.rng);
  const WallTime began = wall_from_seconds(unix_seconds(lab.now()) - 60);
  const Grant grant{invitation.public_key(), lab.forger.public_key(), began + 1h, 24h, 0, 2, "*", ""};
  const ByteVector granted = sign_grant(lab.far.authority, lab.far.cluster, grant);
  // The forger is the keymaster, and admits a new key each time.
  const auto invited = [&](std::uint16_t number) {
    const SigningKey key = SigningKey::generate(lab.rng);
    const ByteVector application = sign_application(invitation, lab.far.cluster, granted, key.public_key(), "web");
    EventHeader header = lab.far.header(0, 1, "v", lab.now(), EventPolicy::corroborated);
    header.origin = invited_id(grant.invitation, number);
    Envelope::Signed statement = lab.far.sign(0, encode_event(header), &key);
    statement.credential = sign_admission(lab.forger, lab.far.cluster, application, number, began);
    return statement;
  };
  CHECK_FALSE(lab.takes(lab.far.envelope({invited(0), invited(0)}, "v")));
  const std::uint16_t lower = invited_id(grant.invitation, 0) < invited_id(grant.invitation, 1) ? 0 : 1;
  CHECK(lab.takes(lab.far.envelope({invited(lower), invited(lower == 0 ? 1 : 0)}, "v")));
}

TEST_CASE("rights: a copy with a newer credential has no role, and does not hide the copy with the signing one") {
  ReceiverLab lab;
  const AllowRules rules = AllowRules::parse(std::vector<AllowText>{{{"user"}, {"far/role:ops"}}}).value();
  lab.world.act(2, [&](NodeCore& core) { return core.call(lab.world.now(), SetAllowRules{rules}); });
  Credential credential = lab.far.members[0].credential.credential;
  credential.roles = {"ops"};
  lab.far.members[0].credential = issue_credential(lab.far.authority, lab.far.cluster, credential);
  const Envelope genuine = lab.far.event(0, 1, "v", lab.now());
  ++credential.serial.value;
  const SignedCredential newer = issue_credential(lab.far.authority, lab.far.cluster, credential);
  Envelope copy = genuine;
  copy.records.front().credential = join_record(newer.content, newer.signature);
  CHECK_FALSE(lab.takes(copy));
  CHECK(lab.takes(genuine));
  CHECK_FALSE(lab.takes(copy));
  CHECK(lab.world.count(kRefusedNotice) == 1);  // a copy of a delivered event is no refusal
}

TEST_CASE("a revoked member of another pool stays refused after a restart") {
  ReceiverLab lab;
  lab.send(kRevokedName, encode_envelope(lab.far.revocation(0, lab.now(), &lab.forger)));
  CHECK(lab.takes(lab.far.event(0, 1, "v", lab.now())));
  lab.send(kRevokedName, encode_envelope(lab.far.revocation(0, lab.now())));
  CHECK_FALSE(lab.takes(lab.far.event(0, 2, "v", lab.now())));
  lab.world.run_for(2s);
  lab.restart(2);
  lab.world.run_for(3s);
  CHECK_FALSE(lab.takes(lab.far.event(0, 3, "v", lab.now())));
  CHECK(lab.takes(lab.far.event(1, 1, "v", lab.now())));
}

TEST_CASE("the events of a member that a standby authority has admitted are accepted with the endorsement") {
  ReceiverLab lab;
  const SigningKey standby = SigningKey::generate(lab.rng);
  lab.far.members[0].credential = issue_credential(standby, lab.far.cluster, lab.far.members[0].credential.credential);
  Envelope event = lab.far.event(0, 1, "v", lab.now());
  event.endorsements = {sign_endorsement(standby, lab.far.cluster, {standby.public_key(), lab.now()})};
  CHECK_FALSE(lab.takes(event));
  event.endorsements = {sign_endorsement(lab.far.authority, lab.far.cluster, {standby.public_key(), lab.now()})};
  CHECK(lab.takes(event));
}

TEST_CASE("a thief of another pool's authority key sends events until a pinned root replaces that authority") {
  const RootKeys keys("root");
  bool is_pinned = true;
  SUBCASE("with the root") {}
  SUBCASE("without it, the attack succeeds") { is_pinned = false; }
  ReceiverLab lab(is_pinned ? std::optional(keys.root.fingerprint()) : std::nullopt);
  const SigningKey heir = named_key("heir");
  const auto by_standby = [&] {
    Envelope event = lab.admitted_by(lab.forger);
    event.endorsements = {sign_endorsement(lab.far.authority, lab.far.cluster, {lab.forger.public_key(), lab.now()})};
    return event;
  };
  REQUIRE(lab.takes(by_standby()));
  lab.show(lab.orders(keys));
  CHECK(lab.takes(lab.admitted_by(lab.far.authority)) != is_pinned);
  CHECK(lab.takes(by_standby()) != is_pinned);
  CHECK(lab.takes(lab.admitted_by(heir)) == is_pinned);
  CHECK(lab.site().unfollowed_term.has_value() != is_pinned);
  CHECK(lab.heard(2, is_pinned ? kPoolTermNotice : kPoolAlarm).size() == 1);

  // A new setting takes effect with the orders that are still live, and the stored term outlasts its removal.
  lab.accepted[0].root = is_pinned ? std::nullopt : std::optional(keys.root.fingerprint());
  lab.restart_later(2);
  CHECK_FALSE(lab.takes(lab.admitted_by(lab.far.authority)));
  CHECK(lab.takes(lab.admitted_by(heir)));
}

TEST_CASE("a new term of another pool voids its former revocations, and reaches members that were away") {
  const RootKeys keys("root");
  ReceiverLab lab(keys.root.fingerprint());
  const SigningKey heir = named_key("heir");
  const ByteVector stolen = encode_envelope(lab.far.revocation(0, lab.now()));
  lab.send(kRevokedName, stolen);
  lab.world.crash(1);
  lab.show(lab.orders(keys));
  lab.send(kRevokedName, stolen);
  CHECK(lab.takes(lab.admitted_by(heir)));

  lab.world.set_edit_options([&](auto, CoreOptions& options) { options.service_options.emplace_back(lab.accepted); });
  lab.world.start(1);
  const auto newcomer = lab.add(std::nullopt);
  lab.world.run_for(5s);
  CHECK(lab.site(1).term == 2);
  CHECK(lab.site(newcomer).term == 2);

  lab.send(kRevokedName, encode_envelope(lab.far.revocation(0, lab.now(), &heir)));
  lab.world.run_for(70s);  // only the file is left
  lab.restart_later(2);
  CHECK(lab.site().term == 2);
  CHECK_FALSE(lab.takes(lab.admitted_by(heir)));
}

TEST_CASE("a member that was away applies another pool's orders before the events of the same sync") {
  const RootKeys keys("root");
  ReceiverLab lab(keys.root.fingerprint());
  lab.world.crash(1);
  REQUIRE(lab.takes(lab.admitted_by(lab.far.authority)));
  lab.show(lab.orders(keys));
  REQUIRE(lab.takes(lab.admitted_by(named_key("heir"))));
  lab.world.set_edit_options([&](auto, CoreOptions& options) { options.service_options.emplace_back(lab.accepted); });
  lab.world.start(1);
  lab.world.run_for(5s);
  CHECK(lab.site(1).term == 2);
  CHECK(lab.heard(1).size() == 1);
}

TEST_CASE("only the pinned root, and then its successor, replaces another pool's authority") {
  const RootKeys keys("root"), next("next"), thief("thief");
  ReceiverLab lab(keys.root.fingerprint());
  lab.show(lab.orders(thief, {.authority = "thief"}));
  lab.show(lab.orders(keys, {.authority = "thief", .signatures = 1}));
  CHECK(lab.site().term == 1);
  const SuccessionHead second = lab.orders(keys, {.root = next.root});
  lab.show(second);
  lab.restart_later(2);
  lab.show(order_of(keys, lab.orders(keys), {.authority = "thief"})->head());
  CHECK(lab.site().term == 2);
  lab.show(order_of(next, second, {.authority = "third"})->head());
  lab.show(second);
  CHECK(lab.site().term == 3);
  CHECK_FALSE(lab.takes(lab.admitted_by(named_key("heir"))));
  CHECK(lab.takes(lab.admitted_by(named_key("third"))));
}

TEST_CASE("after a thief's orders, only a node with the pinned root has the real ones to relay") {
  const RootKeys keys("root");
  bool is_pinned = true;
  SUBCASE("with the root") {}
  SUBCASE("without it, the attack succeeds") { is_pinned = false; }
  ReceiverLab lab(is_pinned ? std::optional(keys.root.fingerprint()) : std::nullopt);
  const SuccessionHead real = lab.orders(keys);
  lab.show(lab.orders(RootKeys("thief"), {.authority = "thief"}));
  lab.show(real);
  const Federation& gateway = lab.world.peek(2).services().get<Federation>();
  REQUIRE(gateway.revocation_versions().contains(pool_tag(lab.far.cluster)));
  CHECK(equal(gateway.revocations_of(pool_tag(lab.far.cluster)).payload, encode_succession_head(real)) == is_pinned);
}

TEST_CASE("a site's reports are signed by its members, and expire") {
  ReceiverLab lab;
  const auto reports = [&] { return lab.world.peek(2).services().get<Federation>().sites().at(1).reports; };
  lab.send(kBulletinName, encode_bulletin({{}, {lab.report(0, 5), lab.report(1, 2), lab.report(2, 9, &lab.forger)}}));
  REQUIRE(reports().size() == 2);
  CHECK(reports()[0].live == 5);
  CHECK(reports()[1].live == 2);
  lab.world.run_for(60s);
  CHECK(reports().empty());
}

TEST_CASE("a newcomer has a site's reports while older events still wait") {
  ReceiverLab lab;
  lab.send(kBulletinName, encode_bulletin({{}, {lab.report(0, 5), lab.report(2, 9, &lab.forger)}}));
  lab.world.set_edit_options([&](auto, CoreOptions& options) { options.service_options.emplace_back(lab.accepted); });
  const auto late = lab.world.add(spec("late", {2}));
  lab.world.start(late);
  lab.world.run_for(500ms);
  CHECK(lab.site(late).reports.size() == 1);
  lab.world.run_for(5s);
  CHECK(lab.count(late, "forwarded_refused") == 1);
}

TEST_CASE("a bulletin that overtakes its pool's orders is applied again after them") {
  const RootKeys keys("root");
  ReceiverLab lab(keys.root.fingerprint());
  Envelope report = lab.report(0, 5);
  report.records[0].credential = lab.admitted_by(named_key("heir")).records[0].credential;
  lab.send(kBulletinName, encode_bulletin({{}, {report}}));
  REQUIRE(lab.site().reports.empty());
  lab.show(lab.orders(keys));
  CHECK(lab.site().reports.size() == 1);
}

TEST_CASE("the report of a revoked gateway hides no later report") {
  ReceiverLab lab;
  lab.send(kRevokedName, encode_envelope(lab.far.revocation(0, lab.now())));
  lab.send(kBulletinName, encode_bulletin({{}, {lab.report(0, 5), lab.report(1, 2)}}));
  const auto reports = lab.world.peek(2).services().get<Federation>().sites().at(1).reports;
  REQUIRE(reports.size() == 1);
  CHECK(reports[0].live == 2);
}

TEST_CASE("a query names a pool whose gateways stay silent") {
  ReceiverLab lab;
  lab.send(kBulletinName, encode_bulletin({{"load"}, {lab.report(0, 4)}}));
  const auto missing = std::make_shared<std::vector<std::string>>();
  lab.world.add_meddler(2, [missing](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      const auto* const news = result_in<QueryNews>(output);
      if (news != nullptr && news->is_over) *missing = news->missing;
    }
    return outputs;
  });
  lab.world.act(2, [&](NodeCore& core) {
    return core.call(lab.world.now(), AskQuery{Question{1, "load", {}, 2s, {}}}).value();
  });
  lab.world.run_for(3s);
  CHECK(std::ranges::count(*missing, "far/*") == 1);
}

TEST_CASE("a gateway cannot forge or repeat an answer") {
  ReceiverLab lab;
  lab.send(kBulletinName, encode_bulletin({{"load"}, {lab.report(0, 4)}}));
  const EventKey key{lab.world.id(2), {lab.state(2).generation, lab.state(2).next_event}};
  lab.world.act(2, [&](NodeCore& core) {
    return core.call(lab.world.now(), AskQuery{Question{1, "load", {}, 30s, {}}}).value();
  });
  const QueryReply reply{query_digest(pool_tag(lab.world.cluster()), key), AnswerStatus::answered, false,
                         event_payload_digest(as_bytes("up"))};
  const auto answers_after = [&](std::string_view payload, const SigningKey* signer) {
    const ByteVector bytes =
        encode_envelope(lab.far.envelope({lab.far.sign(1, encode_query_reply(reply), signer)}, payload));
    sim::with_core(lab.world, 0, [&](auto& core) {
      core.state.services.template get<Messages>().send_forwarded_answer(key.origin, make_payload(Bytes(bytes)), 5s);
    });
    lab.world.run_for(1s);
    return lab.count(2, "answers_taken");
  };
  CHECK(answers_after("up", &lab.forger) == 0);
  CHECK(answers_after("down", nullptr) == 0);
  CHECK(answers_after("up", nullptr) == 1);
  CHECK(answers_after("up", nullptr) == 1);
}

TEST_CASE("a truncated or extended envelope does not decode") {
  Drbg rng{ByteArray<32>{}, "foreign site"};
  const WallTime now = wall_from_seconds(1'700'000'000);
  const Envelope envelope = sim::ForeignSite(rng, 1, now).event(0, 1, "v", now);
  ByteVector bytes = encode_envelope(envelope);
  CHECK(decode_envelope(bytes) == envelope);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_envelope(Bytes(bytes).first(size)));
  bytes.push_back({});
  CHECK_FALSE(decode_envelope(bytes));
}
