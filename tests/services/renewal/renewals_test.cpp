// One node is given the authority's renewals, and every member gets its own: now, or when it returns.
#include "crypto/primitives/container.h"
#include "membership/state/forget_member.h"
#include "services/renewal/commands.h"
#include "sim/world/authority.h"
#include "support/labs/support.h"
#include "wire/first_frame.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

using namespace quorumor;
using quorumor::sim::World;

namespace {

constexpr std::int64_t kStart = 1'700'000'000 + 1000;  // of a world's wall clock
constexpr Duration kLifetime = 60s;                    // of the first credentials
const WallTime kNextYear = wall_from_seconds(kStart + 86'400 * 365);

struct RenewalLab {
  World world;

  // The last `expiring` members expire after kLifetime.
  RenewalLab(std::size_t members, std::size_t expiring, std::uint64_t seed = 1) : world(seed) {
    for (std::size_t i = 0; i < members; ++i) {
      auto spec = test::spec("n" + std::to_string(i), std::vector<std::size_t>(i == 0 ? 0 : 1, 0));
      spec.not_after = wall_from_seconds(kStart + (i + expiring >= members ? 60 - 3600 : 86'400));
      world.add(spec);
      world.start(i, i == 0);
      world.run_for(100ms);
    }
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
    world.run_for(15s);
  }

  auto& impl(World::Index i) { return CoreAccess::impl(world.core(i)); }
  const RenewalStore& store(World::Index i) { return impl(i).state.services.get<Renewals>().store(); }
  Serial serial(World::Index i) { return world.peek(i).credential().serial; }
  ByteVector sign(const Credential& credential) {
    const SignedCredential issued = issue_credential(world.authority(), world.cluster(), credential);
    return join_record(issued.content, issued.signature);
  }
  ByteVector renewal(World::Index i, std::uint64_t number = 2, WallTime until = kNextYear) {
    Credential credential = world.credential(i).credential;
    credential.serial = Serial{number};
    credential.not_after = until;
    return sign(credential);
  }
  void give(World::Index to, const std::vector<ByteVector>& records) {
    const std::vector<Bytes> views(records.begin(), records.end());
    world.act(to, [&](NodeCore& core) { return core.call(world.now(), TakeRenewals{views}); });
  }
  void renew_all(World::Index by) {
    std::vector<ByteVector> records;
    records.reserve(world.size());
    for (World::Index i = 0; i < world.size(); ++i) records.push_back(renewal(i));
    give(by, records);
  }
  bool is_whole() {
    for (World::Index i = 0; i < world.size(); ++i) {
      if (world.is_running(i) && (serial(i) != Serial{2} || !impl(i).state.joined)) return false;
    }
    return world.all_alive();
  }
  void say(World::Index from, World::Index to, const std::vector<ByteVector>& records) {
    const RenewalMessage batch{RenewalMessage::Type::batch, {}, {records.begin(), records.end()}};
    world.act(from, [&](NodeCore& core) {
      auto& i = CoreAccess::impl(core);
      i.begin(world.now());
      const Member& peer = *i.state.table.find(world.id(to));
      CHECK(i.channels.send(peer, Renewals::kChannel, encode_renewal_message(batch)) == SendResult::queued);
      return i.end();
    });
    world.run_for(200ms);
  }
  // A summary that matches no store.
  void provoke(World::Index from, World::Index to) {
    world.act(from, [&](NodeCore& core) {
      auto& i = CoreAccess::impl(core);
      i.begin(world.now());
      Message& message = i.sender.blank(Renewals::kMessages[0].kind);
      message.payload = as_bytes("not your digest!");
      CHECK(i.sender.send(*i.state.table.find(world.id(to)), message, Sender::bare()));
      return i.end();
    });
    world.run_for(200ms);
  }
};

// All that a server answers to a hello with the credential of `as`, and a proof by the key of `signer`.
struct Greeted {
  std::vector<RumorKind> rumors;
  std::size_t frames = 0;
  std::optional<Refusal> refusal;
};
Greeted greet(RenewalLab& lab, World::Index server, World::Index as, World::Index signer) {
  World& world = lab.world;
  struct Stream {
    ByteArray<32> exporter{};
    ByteVector said;
  };
  const auto stream = std::make_shared<Stream>();
  const StreamId id = world.open_stream(server, Endpoint::v4(192, 0, 2, 1, 1000), [stream](const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) stream->exporter = event.exporter;
    stream->said.insert(stream->said.end(), event.data.begin(), event.data.end());
  });
  world.run_for(200ms);
  const ByteVector credential = join_record(world.credential(as).content, world.credential(as).signature);
  StreamMessage message;
  message.kind = StreamKind::hello;
  message.hello.features = kSupportedFeatures;
  message.hello.credential = credential;
  message.hello.proof = lab.impl(signer).state.identity.sign(SignDomain::session, world.cluster(),
                                                             session_proof_content(false, stream->exporter));
  ByteVector bytes;
  append_first_frame(message, world.cluster(), false, stream->exporter, bytes);
  world.feed_stream(id, bytes);
  world.run_for(200ms);

  Greeted out;
  StreamReader reader(limits::kStreamMessage);
  for (Bytes left = stream->said; !left.empty();) {
    const auto next = reader.next(left);
    if (next.status == StreamReader::Status::refusal) out.refusal = next.refusal;
    if (next.status != StreamReader::Status::frame || ++out.frames > 1) continue;
    std::vector<std::uint64_t> storage;
    const auto plain = open_first_frame(next.frame, world.cluster(), true, stream->exporter, storage);
    REQUIRE((plain && decode_stream_message(*plain, message)));
    for (const Rumor& rumor : message.rumors) out.rumors.push_back(rumor.kind);
  }
  return out;
}

}  // namespace

TEST_CASE("renewals: one node renews all members, and nobody is suspected") {
  RenewalLab lab(12, 0);
  CHECK(lab.world.peek(3).read(ReadEarliestExpiry{}).not_after == wall_from_seconds(kStart + 86'400));
  lab.renew_all(5);
  CHECK(lab.world.run_until([&] { return lab.is_whole(); }, 5s));
  lab.world.run_for(15s);
  for (World::Index i = 0; i < 12; ++i) {
    CHECK(lab.store(i).all().size() == 12);
    CHECK(lab.world.peek(i).read(ReadEarliestExpiry{}).not_after == kNextYear);
  }
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("renewals: twenty expired members are whole after ten seconds") {
  for (const Duration restarted_ago : {0s, 5s, 60s, 300s}) {
    CAPTURE(restarted_ago.count());
    RenewalLab lab(20, 20, static_cast<std::uint64_t>(restarted_ago.count()));
    lab.world.run_for(kLifetime);
    if (restarted_ago > 0s) {
      for (World::Index i = 0; i < 20; ++i) lab.world.crash(i);
      for (World::Index i = 0; i < 20; ++i) lab.world.start(i);
      lab.world.run_for(restarted_ago);
    }
    lab.renew_all(7);
    CHECK(lab.world.run_until([&] { return lab.is_whole(); }, 10s));
  }
}

TEST_CASE("renewals: an expired member returns after all have forgotten it and restarted") {
  RenewalLab lab(5, 1);
  World& world = lab.world;
  world.crash(4);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 4); }, 60s));
  CHECK(world.peek(0).read(ReadEarliestExpiry{}).name == "n4");
  lab.renew_all(3);
  world.run_for(kLifetime);
  CHECK(world.peek(0).read(ReadEarliestExpiry{}).not_after == kNextYear);
  world.crash(3);
  for (World::Index i = 0; i < 3; ++i) {
    REQUIRE_FALSE(sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{"n4"}); }));
  }
  world.run_for(15s);
  for (World::Index i = 0; i < 3; ++i) world.crash(i);
  for (World::Index i = 0; i < 3; ++i) world.start(i);
  world.run_for(5s);
  world.start(4);
  CHECK(world.run_until([&] { return lab.is_whole(); }, 5s));
}

TEST_CASE("renewals: an expired seed gets its credential from a client that has never met it") {
  RenewalLab lab(1, 1);
  const auto joiner = lab.world.add(test::spec("late", {0}));
  lab.world.run_for(kLifetime);
  lab.world.start(joiner);
  lab.give(joiner, {lab.renewal(0), lab.renewal(joiner)});
  CHECK(lab.world.run_until([&] { return lab.is_whole(); }, 5s));
}

TEST_CASE("renewals: an expired member gets its own credential and nothing else") {
  RenewalLab lab(4, 2);
  World& world = lab.world;
  world.crash(2);
  world.crash(3);
  world.run_for(kLifetime);
  lab.give(0, {lab.renewal(0), lab.renewal(1), lab.renewal(2)});

  SUBCASE("without a renewal it gets no key, list or record") {
    world.wipe_disk(3);
    world.start(3);
    world.run_for(60s);
    CHECK(world.peek(3).ring().newest() == nullptr);
    // A member that dials it states its own credential in the hello, and nothing more.
    CHECK(lab.impl(3).state.table.find(world.id(2)) == nullptr);
    for (const Member* const m : lab.impl(3).state.table.all()) CHECK((m->id() == world.id(3) || !m->core));
    CHECK(lab.store(3).all().empty());
    const Greeted answer = greet(lab, 0, 3, 3);
    CHECK(answer.frames == 0);
    CHECK(answer.refusal == Refusal::expired);
  }
  SUBCASE("with one, it must prove its key") {
    world.set_reachable([](std::size_t a, std::size_t b) { return a != 2 && b != 2; });
    world.start(2);
    const Greeted answer = greet(lab, 0, 2, 2);
    CHECK(answer.frames == 1);
    CHECK(answer.rumors == std::vector{RumorKind::credential});
    CHECK(answer.refusal == Refusal::expired);
    CHECK(greet(lab, 0, 2, 1).frames == 0);
  }
  SUBCASE("a revoked renewal is dropped, and never sent") {
    REQUIRE_FALSE(sim::revoke(world, 2, 0, "stolen", Serial{2}));
    world.start(2);
    world.run_for(40s);
    CHECK(lab.serial(2) == Serial{1});
    CHECK(lab.store(0).find(world.id(2)) == nullptr);
    CHECK(lab.store(1).find(world.id(2)) == nullptr);
  }
}

TEST_CASE("renewals: a liar's stale, forged and unasked credentials change nothing") {
  RenewalLab lab(4, 0);
  World& world = lab.world;
  lab.give(0, {lab.renewal(2, 5)});
  world.run_for(60s);
  const auto stored = [&] { return lab.store(1).find(world.id(2))->serial.value; };
  ByteVector forged = lab.renewal(2, 9);
  forged.back() ^= std::byte{1};
  const ByteVector genuine = lab.renewal(2, 6);

  lab.provoke(3, 1);
  lab.say(3, 1, {lab.renewal(2, 4), lab.renewal(2, 7, wall_from_seconds(kStart - 7200))});
  CHECK(stored() == 5);
  lab.say(3, 1, {forged, genuine});
  CHECK(stored() == 5);
  lab.say(3, 1, {genuine});  // the forgery has ended its answer
  CHECK(stored() == 5);
  CHECK(lab.serial(2) == Serial{5});

  world.run_for(60s);
  lab.provoke(3, 1);
  lab.say(3, 1, {genuine});
  CHECK(stored() == 6);
}

TEST_CASE("renewals: files merge, and ten thousand credentials reach every member") {
  RenewalLab lab(4, 0);
  std::vector<ByteVector> many;
  Credential other = lab.world.credential(1).credential;
  Drbg rng(ByteArray<32>{}, "ids");
  for (std::size_t i = 0; i < 10'000; ++i) {
    rng.fill(other.id);
    const ByteVector content = encode_credential(other);
    many.push_back(
        join_record(content, lab.world.authority().sign(SignDomain::credential, lab.world.cluster(), content)));
  }
  many.push_back(lab.renewal(3, 2));
  lab.give(0, many);
  lab.give(1, {lab.renewal(2, 3), lab.renewal(3, 3)});
  lab.world.run_for(10s);
  for (World::Index i = 0; i < 4; ++i) {
    CHECK(lab.store(i).all().size() == 10'002);
    CHECK(lab.store(i).find(lab.world.id(3))->serial == Serial{3});
  }
}

TEST_CASE("renewals: the file's decoder refuses damage, wrong counts and wrong sizes") {
  RenewalLab lab(1, 0);
  const ByteVector record = lab.renewal(0);
  const ByteVector file = encode_renewals({lab.world.cluster(), {}, {record}});
  REQUIRE(decode_renewals(file));
  CHECK(equal(decode_renewals(file)->credentials.at(0), record));
  CHECK_FALSE(decode_renewals(Bytes(file).first(file.size() - 1)));
  // The magic, the count of endorsements, the count of credentials, and a record's length.
  for (const std::size_t at : {0U, 38U, 39U, 42U, 43U}) {
    ByteVector changed = file;
    changed[at] ^= std::byte{1};
    const Digest sum = hash("quorumor renewals", {Bytes(changed).first(changed.size() - sizeof(Digest))});
    std::copy_backward(sum.begin(), sum.end(), changed.end());
    CHECK_FALSE(decode_renewals(changed));
  }
}
