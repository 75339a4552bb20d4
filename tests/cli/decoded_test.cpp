// What `quorumor decode` shows, and what it never shows.
#include "cli/inspect/decoded.h"

#include "../../fuzz/support/envelope_keys.h"
#include "crypto/identity/request.h"
#include "crypto/primitives/container.h"
#include "defense/certificate/certificate.h"
#include "membership/table/snapshot.h"
#include "node/io/store/helpers.h"
#include "pki/authority_record.h"
#include "pki/node_export.h"
#include "services/addresses/addresses.h"
#include "services/admission/admission_book.h"
#include "services/admission/issued.h"
#include "services/federation/trusted_pools.h"
#include "services/keys/keymaster/isolation.h"
#include "services/keys/protection/history_file.h"
#include "services/revocation/verdict_file.h"
#include "services/state/state_wire.h"
#include "services/succession/bans.h"
#include "support/term_cast.h"
#include "wire/messages/message_samples.h"

#include <boost/json/serialize.hpp>

#include <fstream>
#include <set>

using namespace quorumor;

namespace {

std::string format_of(Bytes bytes) {
  const auto decoded = decoded_bytes(bytes, nullptr);
  return decoded ? std::string(decoded->at("format").as_string()) : "nothing";
}

}  // namespace

TEST_CASE("decode: every kind of rumor is recognized, with its signature and without") {
  auto rng = test::test_rng("decoded rumors");
  for (unsigned k = 1; k <= kRumorKinds; ++k) {
    const auto kind = static_cast<RumorKind>(k);
    CAPTURE(k);
    const ByteVector content = test::random_content(kind, rng);
    CHECK(format_of(content) == rumor_name(kind));
    CHECK(decoded_rumor(content)->at("signature").as_string() == "none");
    if (!is_signed(kind)) continue;
    const auto whole = decoded_rumor(test::with_signature(content, rng));
    REQUIRE(whole.has_value());
    CHECK(whole->at("format").as_string() == rumor_name(kind));
    CHECK(whole->at("signature").as_string() == "present, not verified");
  }
}

TEST_CASE("decode: an order shows the root that has signed it, and a bundle shows its term") {
  const test::RootKeys keys("root"), next("next");
  const SuccessionHead first = test::first_term(test::named_key("founder"), "prod", keys.root);
  const SuccessionPtr order = test::order_of(keys, first, {.root = next.root});
  const boost::json::object shown = decoded_bytes(order->file(), nullptr).value();
  CHECK(std::string(shown.at("signed_by").as_string()) == to_hex(keys.root.fingerprint()));
  CHECK(decoded_text(shown).find("keymaster") != std::string::npos);
  CHECK(format_of(order->head().term_record()) == "term");

  const Bundle bundle{.authority = first.first.authority,
                      .label = first.label,
                      .credential = issue_credential(test::named_key("heir"), first.cluster(), test::lone_keymaster()),
                      .endorsements = order->head().authorities().chain()};
  const boost::json::object fields = decoded_bytes(encode_bundle(bundle), nullptr).value();
  CHECK(boost::json::serialize(fields.at("endorsements")) == "0");
  CHECK(std::string(fields.at("term").at("root").as_string()) == to_hex(next.root.fingerprint()));
}

TEST_CASE("decode: bytes that fit two kinds of rumor are shown as both") {
  const Revocation revocation{NodeId{}, Serial{3}, wall_from_seconds(1'700'000'000), std::string(63, 'x')};
  const auto decoded = decoded_rumor(encode_revocation(revocation));
  REQUIRE(decoded.has_value());
  const auto& readings = decoded->at("readings").as_array();
  REQUIRE(readings.size() == 2);
  CHECK(readings[0].at("format").as_string() == "force-leave");
  CHECK(readings[1].at("format").as_string() == "revocation");
}

TEST_CASE("decode: every kind of message, and a stream, with the rumors in them") {
  auto rng = test::test_rng("decoded messages");
  test::Storage storage;
  for (std::size_t kind = 0; kind < kMessageKinds; ++kind) {
    CAPTURE(kind);
    Message m = test::random_message(static_cast<MessageKind>(kind), rng, storage);
    m.rumors.push_back(test::random_rumor(RumorKind::core, rng, storage));
    test::DatagramBuffer space;
    const auto decoded = decoded_bytes(encode_message(m, space.bytes()), nullptr);
    REQUIRE(decoded.has_value());
    CHECK(decoded->at("format").as_string() == "message");
    CHECK(decoded->at("rumors").as_array().at(0).as_object().at("rumor").as_string() == "core");
    if (!m.epoch_key.empty()) CHECK(boost::json::serialize(*decoded).find(to_hex(m.epoch_key)) == std::string::npos);
  }
  ByteVector stream;
  append_stream_message(test::random_stream_message(StreamKind::hello, rng, storage), stream);
  append_stream_message(test::random_stream_message(StreamKind::rumors, rng, storage), stream);
  const auto decoded = decoded_bytes(stream, nullptr);
  REQUIRE(decoded.has_value());
  CHECK(decoded->at("messages").as_array().size() == 2);
  append_refusal(Refusal::busy, stream);
  const auto refused = decoded_bytes(stream, nullptr);
  REQUIRE(refused.has_value());
  CHECK(refused->at("messages").at(2).at("reason").as_string() == "busy");
}

TEST_CASE("decode: a ring is shown without its keys") {
  const Keyring ring = fuzz::make_ring(fuzz::fixed("cluster"));
  const auto decoded = decoded_bytes(ring.serialize(), nullptr);
  REQUIRE(decoded.has_value());
  CHECK(decoded->at("format").as_string() == "ring");
  CHECK(decoded->at("epochs").as_array().size() == 2);
  const std::string text = decoded_text(*decoded);
  for (const Keyring::Entry& entry : ring.entries()) {
    CHECK(text.find(to_hex(entry.secrets.tag)) != std::string::npos);
    CHECK(text.find(to_hex(entry.key.key.bytes())) == std::string::npos);
  }
}

TEST_CASE("decode: the keys of a ring show who sent a frame, and open an introduction") {
  const Keyring ring = fuzz::make_ring(fuzz::fixed("cluster"));
  const DatagramKeys keys{ring, fuzz::id_of("receiver")};
  auto rng = test::test_rng("decoded datagram");
  test::Storage storage;
  const Introduction introduction{false, test::random_rumor(RumorKind::credential, rng, storage).record,
                                  test::random_rumor(RumorKind::core, rng, storage).record};
  test::DatagramBuffer plain;
  CHECK(format_of(encode_introduction(introduction, plain.bytes())) == "introduction");
  const auto& epoch = *ring.newest_with_key();
  ByteVector datagram(limits::kDatagram);
  const std::size_t first =
      seal_long(datagram, encode_introduction(introduction, plain.bytes()), Nonce192{}, keys.receiver, epoch.secrets)
          .size();
  Links sender(ring.cluster(), fuzz::id_of("sender 0"), SessionKey::from_bytes(fuzz::fixed("sender 0")));
  const auto to = sender.put(keys.receiver, SessionKey::from_bytes(fuzz::fixed("receiver")).public_key());
  const std::size_t second = sender.seal(to, epoch, ByteVector(20), MutableBytes(datagram).subspan(first)).size();
  datagram.resize(first + second);

  const auto sealed = decoded_datagram(datagram, nullptr);
  REQUIRE(sealed.has_value());
  CHECK(sealed->at("frames").as_array().size() == 1);  // where the second begins is sealed too
  const auto opened = decoded_datagram(datagram, &keys);
  REQUIRE(opened.has_value());
  const auto& frames = opened->at("frames").as_array();
  REQUIRE(frames.size() == 2);
  CHECK(frames[0].as_object().at("credential").as_object().at("rumor").as_string() == "credential");
  const auto sender_id = to_hex(Bytes(fuzz::id_of("sender 0")).first(8));
  CHECK(frames[1].as_object().at("sender").as_string() == sender_id + "...");
  CHECK(frames[1].as_object().at("epoch").as_string() == "2");
}

TEST_CASE("decode: a certificate is shown with the records in it") {
  auto rng = test::test_rng("decoded certificates");
  const auto record = [&rng](RumorKind kind) { return test::with_signature(test::random_content(kind, rng), rng); };
  Certificate c;
  c.credential = record(RumorKind::credential);
  c.maker = record(RumorKind::credential);
  c.death = Certificate::Death{};
  c.death->announcement = record(RumorKind::announcement);
  c.death->keymaster = record(RumorKind::credential);
  c.death->ranked = {{NodeId{}, true}};
  c.death->accusers = {{record(RumorKind::credential), record(RumorKind::core), record(RumorKind::accusation)}};
  const SigningKey key = SigningKey::generate(rng);
  const auto death = decoded_bytes(encode_certificate(c, key), nullptr);
  REQUIRE(death.has_value());
  CHECK(death->at("format").as_string() == "certificate");
  CHECK(death->at("verdict").as_string() == "death");
  CHECK(death->at("credential").as_object().contains("name"));
  CHECK(death->at("core").is_null());
  const auto& evidence = death->at("death").as_object();
  CHECK(evidence.at("observers").as_array().at(0).as_string().ends_with(", out of reach"));
  CHECK(evidence.at("accusers").as_array().at(0).as_object().at("accusation").as_object().contains("subjects"));

  c.death.reset();
  c.verdict = Certificate::Verdict::revocation;
  c.record = record(RumorKind::revocation);
  const auto eviction = decoded_bytes(encode_certificate(c, key), nullptr);
  REQUIRE(eviction.has_value());
  CHECK(eviction->at("record").as_object().contains("reason"));
}

TEST_CASE("decode: other bytes are nothing, and files with secrets are named as such") {
  CHECK(format_of({}) == "nothing");
  CHECK(format_of(as_bytes("hello, world")) == "nothing");
  CHECK(format_of(as_bytes("QBNDL1 and no more")) == "nothing");
  CHECK(format_of(as_bytes("Qui s\u00e8me le vent r\u00e9colte la temp\u00eate, dit le proverbe.\r\n")) == "nothing");
  CHECK(format_of(encode_snapshot(ClusterId{}, Snapshot{})) == "snapshot");
  CHECK(is_secret_file(as_bytes("QSEAL1...")));
  CHECK(is_secret_file(as_bytes("QIDEN1...")));
  CHECK(is_secret_file(as_bytes("QAUTH1...")));
  CHECK_FALSE(is_secret_file(as_bytes("QBNDL1...")));
}

TEST_CASE("decode: each magic of the table is distinct, and is known as a format or as a secret") {
  std::ifstream table(QUORUMOR_SOURCE_DIR "/base/magics.h");
  std::set<std::string> seen;
  for (std::string before, magic; std::getline(table, before, '"') && std::getline(table, magic, '"');) {
    CAPTURE(magic);
    CHECK(magic.size() == kMagicBytes);
    CHECK(seen.insert(magic).second);
    CHECK(is_secret_file(as_bytes(magic)) == file_format_name(as_bytes(magic)).empty());
  }
  CHECK(seen.size() > 35);
}

TEST_CASE("decode: the files of the services are shown, unless they are damaged") {
  const ClusterId cluster{std::byte{7}};
  const auto check_shows = [](ByteVector file, const std::string& expected) {
    CAPTURE(expected);
    CHECK(boost::json::serialize(decoded_file(file).value()).find(expected) != std::string::npos);
    file.pop_back();
    CHECK_FALSE(decoded_file(file));
  };
  check_shows(Addresses::encode(cluster, {{NodeId{}, Endpoint::parse("192.0.2.1:7946").value()}}), "192.0.2.1:7946");
  check_shows(AdmissionBook().encode(cluster), R"("invitations":[])");
  check_shows(Issued::encode(cluster, {}), R"("credentials":[])");
  check_shows(encode_history(cluster, {.changes = {{Parameter::defense, 1, 0}}}), R"("before":"on","after":"off")");
  check_shows(Isolation::encode(cluster, Epoch{12}), R"("last_shared_epoch":"12")");
  check_shows(Bans::encode(cluster, std::array{Ban{.name = "web-1"}}), R"("name":"web-1")");
  check_shows(TrustedPools(Authorities({}, {}), {}).file(), R"("pools":[])");
  check_shows(encode_export({WallTime{}, {{"bans", ByteVector(3)}}}), R"({"name":"bans","bytes":3})");
  CHECK(decoded_file(as_bytes("QPEND1...")).value().at("content") == "encrypted, not shown");
}

TEST_CASE("decode: text for people is aligned, indented, and harmless to a terminal") {
  boost::json::object deep;
  deep["n"] = 1;
  boost::json::object out;
  out["format"] = "x\x1b[2J";
  out["list"] = boost::json::array{"a", "b"};
  out["none"] = boost::json::array{};
  out["deep"] = boost::json::array{deep, deep};
  CHECK(decoded_text(out) == "format  x?[2J\nlist    a, b\nnone    none\ndeep\n  n  1\ndeep\n  n  1\n");
}

TEST_CASE("decode: the messages and rumors of services are named") {
  const ByteVector head = join_record(encode_state_head({.serial = Serial{1}, .version = 7}), Signature{});
  auto rng = test::test_rng("decoded services");
  test::Storage storage;
  Message m = test::random_message(kStateMessage, rng, storage);
  m.rumors.push_back({kStateRumor, head, {}});
  test::DatagramBuffer space;
  const auto decoded = decoded_message(encode_message(m, space.bytes()));
  REQUIRE(decoded.has_value());
  CHECK(decoded->at("service") == "state");
  CHECK(decoded->at("rumors").at(0).at("rumor") == "state");
  CHECK(decoded->at("rumors").at(0).at("version") == "7");
}

TEST_CASE("decode: closures, repeats and latest admissions are named, with their fields") {
  const SigningKey authority = test::named_key("authority"), invitation = test::named_key("invitation");
  const SigningKey keymaster = test::named_key("keymaster");
  const WallTime at = wall_from_seconds(1'700'000'000);
  const AuthorityRecord order =
      sign_record(authority, "prod", Closure{invitation.public_key(), 0, 9, at, {AdmissionDigest{}}});
  const boost::json::object shown = decoded_file(encode_record(order)).value();
  CHECK(boost::json::serialize(shown.at("closure").at("end")) == "9");
  CHECK(shown.at("closure").at("kept").as_array().size() == 1);

  const ClusterId cluster = order.cluster();
  const ByteVector grant =
      sign_grant(authority, cluster, {invitation.public_key(), keymaster.public_key(), at, 1h, 0, 9, "*", ""});
  const auto admit = [&](const std::string& name) {
    const ByteVector application =
        sign_application(invitation, cluster, grant, test::named_key(name).public_key(), name);
    return decode_admission_record(sign_admission(keymaster, cluster, application, 3, at)).value();
  };
  const std::vector<VerdictRecord> verdicts{{kClosureRumor, order.rumor()},
                                            {kRepeatRumor, encode_repeat(admit("a"), admit("b")).value()},
                                            {kLatestAdmissionRumor, admit("a").record}};
  ByteVector file(4096);
  ContainerWriter w(file, "QVERD1");
  w.raw(cluster);
  w.u32(3);
  for (const VerdictRecord& verdict : verdicts) {
    w.u8(static_cast<std::uint8_t>(verdict.kind));
    w.bytes16(verdict.record);
  }
  file.resize(w.close("quorumor verdicts"));
  const boost::json::array records = decoded_file(file).value().at("records").as_array();
  CHECK(records.at(0).at("closure") == shown.at("closure"));
  CHECK(boost::json::serialize(records.at(1).at("repeat").at("other").at("number")) == "3");
  CHECK(records.at(2).at("latest-admission").at("credential").at("name") == "a");
}
