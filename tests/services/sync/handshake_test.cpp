// Hellos and rings between two states, without streams: every way of not being who one says.
#include "membership/streams/handshake.h"
#include "node/core/parts.h"
#include "services/sync/ring_exchange.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

constexpr std::int64_t kNow = 1'700'000'000;
constexpr std::uint32_t kLinks = 1000;

struct Authority {
  Drbg rng{ByteArray<32>{}, "handshake test"};
  SigningKey key = SigningKey::generate(rng);
  ClusterId cluster = make_cluster_id(key.public_key(), "test");

  SignedCredential credential(const SigningKey& identity, std::vector<std::string> roles = {},
                              std::uint64_t serial = 1) {
    Credential c;
    rng.fill(c.id);
    c.identity = identity.public_key();
    c.serial = Serial{serial};
    c.not_before = wall_from_seconds(kNow - 100);
    c.not_after = wall_from_seconds(kNow + 100);
    c.name = "node";
    c.roles = std::move(roles);
    if (c.has_role(kKeymasterRole)) c.draws = draws_of(identity);
    return issue_credential(key, cluster, c);
  }
  static DrawOrigin draws_of(const SigningKey& identity) {
    return {DrawNumber{kNow / 3600 - 100}, DrawChain(identity, kLinks).tip()};
  }
  // With the link that is due.
  SignedAnnouncement sign(const SigningKey& by, Announcement a) const {
    a.link = *DrawChain(by, kLinks).link(draws_of(by), a.signed_at);
    return sign_announcement(by, cluster, std::move(a));
  }

  std::unique_ptr<NodeParts> state(const SigningKey& identity, const SignedCredential& credential) {
    CoreOptions options;
    options.cluster = cluster;
    options.authority = key.public_key();
    options.identity = SigningKey::from_seed(identity.seed().bytes());
    options.credential = credential;
    options.generation = Generation{1 << 16};
    options.advertise = {Endpoint::v4(10, 0, 0, 1, 7947)};
    return std::make_unique<NodeParts>(std::move(options), Config::lan(), Instant{1000s}, wall_from_seconds(kNow));
  }
};

struct Pair : Authority {
  SigningKey client_key = SigningKey::generate(rng), server_key = SigningKey::generate(rng);
  SignedCredential client_credential = credential(client_key),
                   server_credential = credential(server_key, {"keymaster"});
  std::unique_ptr<NodeParts> client = state(client_key, client_credential);
  std::unique_ptr<NodeParts> server = state(server_key, server_credential);
  ByteArray<32> exporter{std::byte{7}};

  Refusal refused(const Hello& hello) {
    const auto result = check_hello(*server, hello, false, exporter);
    REQUIRE_FALSE(result.has_value());
    return result.error();
  }
  SignedAnnouncement announce(const SigningKey& by, const NodeId& signer, std::uint64_t epoch,
                              const EpochKey& epoch_key, const Digest& predecessor = {}) {
    Announcement a;
    a.signer = signer;
    a.signer_serial = Serial{1};
    a.epoch = Epoch{epoch};
    a.predecessor = predecessor;
    a.commitment = epoch_key.commitment(cluster);
    a.signed_at = wall_from_seconds(kNow + static_cast<std::int64_t>(epoch) * 3600);
    return sign(by, a);
  }
};

struct RingEntry {
  ByteVector announcement, signer;
  EpochKey key;

  RingEntryView view(const ClusterId&) const {
    return {announcement, signer, key.key ? Bytes(key.key.bytes()) : Bytes{}};
  }
};

}  // namespace

TEST_CASE("an honest hello is accepted in either direction") {
  Pair p;
  const auto client = check_hello(*p.server, make_hello(*p.client, false, p.exporter).hello, false, p.exporter);
  REQUIRE(client.has_value());
  CHECK(client.value().credential == p.client_credential.credential);
  CHECK(check_hello(*p.client, make_hello(*p.server, true, p.exporter).hello, true, p.exporter).has_value());
}

TEST_CASE("a hello from another TLS session, which is what a machine in the middle has, proves nothing") {
  Pair p;
  ByteArray<32> other = p.exporter;
  other[31] ^= std::byte{1};
  CHECK(p.refused(make_hello(*p.client, false, other).hello) == Refusal::bad_proof);
}

TEST_CASE("a server's proof sent back to it as a client's is refused") {
  Pair p;
  CHECK(p.refused(make_hello(*p.client, true, p.exporter).hello) == Refusal::bad_proof);
}

TEST_CASE("somebody else's credential without its key is refused") {
  Pair p;
  const SigningKey thief = SigningKey::generate(p.rng);
  const auto impostor = p.state(thief, p.client_credential);
  CHECK(p.refused(make_hello(*impostor, false, p.exporter).hello) == Refusal::bad_proof);
}

TEST_CASE("a forged credential, no version in common") {
  Pair p;
  StreamMessage m = make_hello(*p.client, false, p.exporter);
  ByteVector forged = to_vector(m.hello.credential);
  forged[60] ^= std::byte{1};
  m.hello.credential = forged;
  CHECK((p.refused(m.hello) == Refusal::unknown_authority || p.refused(m.hello) == Refusal::malformed));
  m.hello.credential = Bytes(forged).first(64);
  CHECK(p.refused(m.hello) == Refusal::malformed);

  m = make_hello(*p.client, false, p.exporter);
  m.hello.version_min = limits::kVersion + 1;
  m.hello.version_max = limits::kVersion + 1;
  CHECK(p.refused(m.hello) == Refusal::unknown_version);
}

TEST_CASE("a credential that its owner has replaced is refused if the key is another, or the older serial revoked") {
  for (const bool other_key : {false, true}) {
    Pair p;
    Credential renewed = p.client_credential.credential;
    renewed.serial = Serial{2};
    if (other_key) renewed.identity = p.server_key.public_key();
    SignedCredential newer = issue_credential(p.key, p.cluster, renewed);
    const ByteVector held = join_record(newer.content, newer.signature);
    REQUIRE(p.server->table.insert(std::move(newer), held) != nullptr);
    const StreamMessage hello = make_hello(*p.client, false, p.exporter);
    if (other_key) {
      CHECK(p.refused(hello.hello) == Refusal::revoked);
      continue;
    }
    CHECK(check_hello(*p.server, hello.hello, false, p.exporter).has_value());  // it has the newer one from this stream
    const Revocation r{renewed.id, Serial{1}, wall_from_seconds(kNow), {}};
    const ByteVector content = encode_revocation(r);
    p.server->verdicts.add(r, revocation_digest(content),
                           join_record(content, p.key.sign(SignDomain::revocation, p.cluster, content)));
    CHECK(p.refused(hello.hello) == Refusal::revoked);
  }
}

TEST_CASE("a hello under a newer credential than the one that is held is taken") {
  Pair p;
  Credential renewed = p.client_credential.credential;
  renewed.serial = Serial{0};
  SignedCredential again = issue_credential(p.key, p.cluster, renewed);
  const ByteVector record = join_record(again.content, again.signature);
  REQUIRE(p.server->table.insert(std::move(again), record) != nullptr);
  CHECK(check_hello(*p.server, make_hello(*p.client, false, p.exporter).hello, false, p.exporter).has_value());
}

TEST_CASE("a ring is taken from whoever has it, if a keymaster signed it") {
  Pair p;
  RingEntry entry{{},
                  join_record(p.server_credential.content, p.server_credential.signature),
                  EpochKey::generate(p.rng)};
  const auto signed_by_keymaster = p.announce(p.server_key, p.server_credential.credential.id, 1, entry.key);
  entry.announcement = join_record(signed_by_keymaster.content, signed_by_keymaster.signature);
  RingView ring;
  ring.entries.push_back(entry.view(p.cluster));
  REQUIRE(accept_ring(*p.client, ring));
  REQUIRE(p.client->ring.newest_with_key() != nullptr);
  CHECK(p.client->ring.newest_with_key()->epoch() == Epoch{1});
  CHECK(accept_ring(*p.client, ring));  // again: nothing new, nothing wrong
}

TEST_CASE("a ring that no keymaster signed, or whose key does not match, is refused") {
  Pair p;
  RingEntry entry{{},
                  join_record(p.client_credential.content, p.client_credential.signature),
                  EpochKey::generate(p.rng)};
  auto announcement = p.announce(p.client_key, p.client_credential.credential.id, 1, entry.key);
  entry.announcement = join_record(announcement.content, announcement.signature);
  RingView ring;
  ring.entries.push_back(entry.view(p.cluster));
  CHECK_FALSE(accept_ring(*p.client, ring));  // a member without the role

  announcement = p.announce(p.server_key, p.client_credential.credential.id, 1, entry.key);
  entry.announcement = join_record(announcement.content, announcement.signature);
  entry.signer = join_record(p.server_credential.content, p.server_credential.signature);
  ring.entries.front() = entry.view(p.cluster);
  CHECK_FALSE(accept_ring(*p.client, ring));  // signed in somebody else's name

  announcement = p.announce(p.server_key, p.server_credential.credential.id, 1, EpochKey::generate(p.rng));
  entry.announcement = join_record(announcement.content, announcement.signature);
  ring.entries.front() = entry.view(p.cluster);
  CHECK_FALSE(accept_ring(*p.client, ring));  // another key than the announced one
  CHECK(p.client->ring.newest_with_key() == nullptr);
}

TEST_CASE("whoever serves a ring, a link of another hour is refused: nobody chooses observers for a joiner") {
  Pair p;
  RingEntry entry{{},
                  join_record(p.server_credential.content, p.server_credential.signature),
                  EpochKey::generate(p.rng)};
  const auto good = p.announce(p.server_key, p.server_credential.credential.id, 1, entry.key);
  Announcement a = good.announcement;
  a.link = p.sign(p.server_key,
                  [&] {
                    Announcement later = a;
                    later.signed_at += std::chrono::hours{1};
                    return later;
                  }())
               .announcement.link;
  REQUIRE(a.link != good.announcement.link);
  const auto bad = sign_announcement(p.server_key, p.cluster, a);
  RingView ring;
  entry.announcement = join_record(bad.content, bad.signature);
  ring.entries.push_back(entry.view(p.cluster));
  CHECK_FALSE(accept_ring(*p.client, ring));
  CHECK(p.client->ring.newest() == nullptr);
  entry.announcement = join_record(good.content, good.signature);
  ring.entries.front() = entry.view(p.cluster);
  CHECK(accept_ring(*p.client, ring));
  CHECK(p.client->ring.newest()->seed ==
        observer_seed(p.cluster, p.server_credential.credential.id, good.announcement.link));
}

TEST_CASE("a ring that was left behind beyond the window goes on with what three show; an older one changes nothing") {
  Pair p;
  const auto offer = [&](std::uint64_t epoch, std::uint8_t givers) {
    RingEntry entry{{},
                    join_record(p.server_credential.content, p.server_credential.signature),
                    EpochKey::generate(p.rng)};
    const auto a = p.announce(p.server_key, p.server_credential.credential.id, epoch, entry.key);
    entry.announcement = join_record(a.content, a.signature);
    RingView ring;
    ring.entries.push_back(entry.view(p.cluster));
    NodeId giver{};
    for (std::uint8_t i = 1; i <= givers; ++i) {
      giver.front() = std::byte{i};
      REQUIRE(accept_ring(*p.client, ring, giver));
    }
  };
  offer(1, 1);
  offer(9, 2);
  CHECK(p.client->ring.newest_with_key()->epoch() == Epoch{1});
  offer(9, 3);
  CHECK(p.client->ring.newest_with_key()->epoch() == Epoch{9});
  offer(3, 3);
  CHECK(p.client->ring.newest_with_key()->epoch() == Epoch{9});
}

TEST_CASE("the ring over TLS meets the pace of gossip: a chain that was signed at once moves a member by a burst") {
  Pair p;
  const auto make = [&](std::uint64_t epoch, const Digest& predecessor) {
    RingEntry entry{{},
                    join_record(p.server_credential.content, p.server_credential.signature),
                    EpochKey::generate(p.rng)};
    Announcement a =
        p.announce(p.server_key, p.server_credential.credential.id, epoch, entry.key, predecessor).announcement;
    a.signed_at = wall_from_seconds(kNow - 10'000 + static_cast<std::int64_t>(epoch) * 60);
    const auto made = p.sign(p.server_key, a);
    entry.announcement = join_record(made.content, made.signature);
    return std::pair(std::move(entry), made.digest());
  };
  std::vector<RingEntry> entries;
  Digest on{};
  RingView first, rest;
  for (std::uint64_t e = 1; e <= 6; ++e) {
    auto made = make(e, on);
    entries.push_back(std::move(made.first));
    on = made.second;
  }
  first.entries.push_back(entries[0].view(p.cluster));
  for (std::size_t i = 1; i < 5; ++i) rest.entries.push_back(entries[i].view(p.cluster));
  REQUIRE(accept_ring(*p.client, first));
  p.client->joined = true;
  for (int i = 0; i < 4; ++i) {  // so many others could be asked
    SignedCredential other = p.credential(SigningKey::generate(p.rng));
    const ByteVector record = join_record(other.content, other.signature);
    REQUIRE(p.client->table.insert(std::move(other), record) != nullptr);
  }
  using Numbers = std::vector<std::uint64_t>;
  const auto held_after = [&](const RingView& shown) {
    REQUIRE(accept_ring(*p.client, shown));
    Numbers out;
    for (const Keyring::Entry& entry : p.client->ring.entries()) out.push_back(entry.epoch().value);
    return out;
  };
  CHECK(held_after(rest) == Numbers{1, 2, 3, 5});  // the last of the burst is the newest
  rest.entries.erase(rest.entries.begin());
  rest.entries.push_back(entries[5].view(p.cluster));
  CHECK(held_after(rest) == Numbers{1, 2, 3, 5});
  p.client->now += 61s;
  CHECK(held_after(rest) == Numbers{2, 3, 5, 6});  // the skipped epoch delays no new one
  p.client->now += 121s;
  CHECK(held_after(rest) == Numbers{3, 4, 5, 6});
}

TEST_CASE("a ring's epoch that names a revocation which is not held is not taken, before joining or after") {
  for (const bool joined : {false, true}) {
    Pair p;
    p.client->joined = joined;
    RingEntry entry{{},
                    join_record(p.server_credential.content, p.server_credential.signature),
                    EpochKey::generate(p.rng)};
    Announcement a = p.announce(p.server_key, p.server_credential.credential.id, 1, entry.key).announcement;
    a.signed_at = wall_from_seconds(kNow - 100);
    a.revocations.push_back(hash("test", {as_bytes("no revocation")}));
    const auto made = p.sign(p.server_key, a);
    entry.announcement = join_record(made.content, made.signature);
    RingView ring;
    ring.entries.push_back(entry.view(p.cluster));
    REQUIRE(accept_ring(*p.client, ring));
    CHECK(p.client->ring.newest() == nullptr);
  }
}

TEST_CASE(
    "a ring's epoch of a revoked keymaster takes more than one member's word, whether its credential is held or not") {
  // Held; began after the revocation.
  for (const auto& [is_held, is_late] : {std::pair(false, false), std::pair(true, false), std::pair(true, true)}) {
    Pair p;
    const SigningKey thief = SigningKey::generate(p.rng);
    const SignedCredential stolen = p.credential(thief, {"keymaster"});
    const auto make = [&](const SigningKey& by, const SignedCredential& signer, std::uint64_t epoch, const Digest& on) {
      RingEntry entry{{}, join_record(signer.content, signer.signature), EpochKey::generate(p.rng)};
      Announcement a = p.announce(by, signer.credential.id, epoch, entry.key, on).announcement;
      a.signed_at = wall_from_seconds(kNow - 10'000 + static_cast<std::int64_t>(epoch) * 3600);
      const auto made = p.sign(by, a);
      entry.announcement = join_record(made.content, made.signature);
      return std::pair(std::move(entry), made.digest());
    };
    const auto first = make(p.server_key, p.server_credential, 1, {});
    const auto second = make(thief, stolen, 2, first.second);
    RingView ring;
    ring.entries.push_back(first.first.view(p.cluster));
    REQUIRE(accept_ring(*p.client, ring));
    p.client->joined = true;
    std::vector<NodeId> others;
    for (int i = 0; i < 4; ++i) {
      SignedCredential other = p.credential(SigningKey::generate(p.rng));
      others.push_back(other.credential.id);
      const ByteVector record = join_record(other.content, other.signature);
      REQUIRE(p.client->table.insert(std::move(other), record) != nullptr);
    }
    if (is_held) REQUIRE(p.client->table.insert(SignedCredential(stolen), second.first.signer) != nullptr);
    const Revocation r{stolen.credential.id, Serial{1}, wall_from_seconds(is_late ? kNow - 4000 : kNow), {}};
    const ByteVector content = encode_revocation(r);
    p.client->verdicts.add(r, revocation_digest(content),
                           join_record(content, p.key.sign(SignDomain::revocation, p.cluster, content)));
    ring.entries.push_back(second.first.view(p.cluster));
    for (int i = 0; i < 3; ++i) {
      CHECK(p.client->ring.newest_with_key()->epoch() == Epoch{1});
      REQUIRE(accept_ring(*p.client, ring, others[static_cast<std::size_t>(i)]));
    }
    // So it is the cluster's all the same; but not if it began when its signer was out.
    CHECK(p.client->ring.newest_with_key()->epoch() == (is_late ? Epoch{1} : Epoch{2}));
  }
}

TEST_CASE("only a genuine successor lets one member bring a revoked keymaster's epoch") {
  enum class Successor { genuine, forged, of_former_keymaster, with_invented_serial };
  for (const Successor kind :
       {Successor::genuine, Successor::forged, Successor::of_former_keymaster, Successor::with_invented_serial}) {
    CAPTURE(static_cast<int>(kind));
    Pair p;
    const SigningKey thief = SigningKey::generate(p.rng), other = SigningKey::generate(p.rng);
    const SignedCredential stolen = p.credential(thief, {"keymaster"}), standing = p.credential(other, {"keymaster"});
    const auto make = [&](const SigningKey& by, const SignedCredential& signer, std::uint64_t epoch, const Digest& on) {
      RingEntry entry{{}, join_record(signer.content, signer.signature), EpochKey::generate(p.rng)};
      Announcement a = p.announce(by, signer.credential.id, epoch, entry.key, on).announcement;
      a.signed_at = wall_from_seconds(kNow - 12'000 + static_cast<std::int64_t>(epoch) * 3600);
      if (kind == Successor::with_invented_serial && epoch == 3) a.signer_serial = Serial{99};
      const auto made = p.sign(by, a);
      entry.announcement = join_record(made.content, made.signature);
      return std::pair(std::move(entry), made.digest());
    };
    const auto insert = [&](SignedCredential member) {
      const ByteVector record = join_record(member.content, member.signature);
      REQUIRE(p.client->table.insert(std::move(member), record) != nullptr);
    };
    const auto first = make(p.server_key, p.server_credential, 1, {});
    const auto second = make(thief, stolen, 2, first.second);
    auto third = kind == Successor::with_invented_serial ? make(thief, stolen, 3, second.second)
                                                         : make(other, standing, 3, second.second);
    RingView ring;
    ring.entries.push_back(first.first.view(p.cluster));
    REQUIRE(accept_ring(*p.client, ring));
    p.client->joined = true;
    for (int i = 0; i < 4; ++i) insert(p.credential(SigningKey::generate(p.rng)));
    const Revocation r{stolen.credential.id, Serial{1}, wall_from_seconds(kNow - 11'000), {}};
    const ByteVector content = encode_revocation(r);
    p.client->verdicts.add(r, revocation_digest(content),
                           join_record(content, p.key.sign(SignDomain::revocation, p.cluster, content)));
    if (kind == Successor::forged) third.first.announcement.back() ^= std::byte{1};
    if (kind == Successor::of_former_keymaster) {
      Credential renewed = standing.credential;
      renewed.serial = Serial{2};
      renewed.roles.clear();
      renewed.draws.reset();
      insert(issue_credential(p.key, p.cluster, renewed));
    }

    ring.entries.push_back(second.first.view(p.cluster));
    ring.entries.push_back(third.first.view(p.cluster));
    CHECK(accept_ring(*p.client, ring) == (kind != Successor::forged));
    CHECK(p.client->ring.newest_with_key()->epoch() == (kind == Successor::genuine ? Epoch{3} : Epoch{1}));
  }
}

TEST_CASE("one member cannot bring an epoch that states a newer serial than its signer's credential has") {
  for (const std::uint64_t stated : {1U, 2U}) {
    CAPTURE(stated);
    Pair p;
    const SigningKey key = SigningKey::generate(p.rng);
    const SignedCredential signer = p.credential(key, {"keymaster"});
    RingView ring;
    std::array<RingEntry, 2> entries;
    Digest predecessor{};
    for (std::size_t i = 0; i < entries.size(); ++i) {
      entries[i] = {{}, join_record(signer.content, signer.signature), EpochKey::generate(p.rng)};
      Announcement a = p.announce(key, signer.credential.id, i + 1, entries[i].key, predecessor).announcement;
      a.signed_at = wall_from_seconds(kNow - 12'000 + static_cast<std::int64_t>(i) * 3600);
      if (i == 1) a.signer_serial = Serial{stated};
      const auto made = p.sign(key, a);
      entries[i].announcement = join_record(made.content, made.signature);
      predecessor = made.digest();
    }
    ring.entries.push_back(entries[0].view(p.cluster));
    REQUIRE(accept_ring(*p.client, ring));
    p.client->joined = true;
    for (int i = 0; i < 4; ++i) {
      SignedCredential member = p.credential(SigningKey::generate(p.rng));
      const ByteVector record = join_record(member.content, member.signature);
      REQUIRE(p.client->table.insert(std::move(member), record) != nullptr);
    }
    ring.entries.push_back(entries[1].view(p.cluster));
    CHECK(accept_ring(*p.client, ring));
    CHECK(p.client->ring.newest_with_key()->epoch() == (stated == 1 ? Epoch{2} : Epoch{1}));
  }
}
