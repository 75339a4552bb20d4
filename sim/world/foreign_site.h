// Another pool that exists only as keys and credentials. It signs what a gateway would find there.
#pragma once

#include "crypto/primitives/drbg.h"
#include "services/federation/envelope.h"
#include "services/federation/foreign_pool.h"

namespace quorumor::sim {

class ForeignSite {
 public:
  struct Person {
    SigningKey key;
    SignedCredential credential;
  };

  // Its members are f0, f1 and so on. Their credentials are valid for a day around `now`.
  ForeignSite(Rng& rng, std::size_t size, WallTime now)
      : authority(SigningKey::generate(rng)), cluster(make_cluster_id(authority.public_key(), "far")) {
    for (std::size_t i = 0; i < size; ++i) {
      SigningKey key = SigningKey::generate(rng);
      Credential credential{};
      credential.id[0] = static_cast<std::byte>(i + 1);
      credential.identity = key.public_key();
      credential.serial = Serial{1};
      credential.not_before = wall_from_seconds(unix_seconds(now) - 86'400);
      credential.not_after = wall_from_seconds(unix_seconds(now) + 86'400);
      credential.name = "f" + std::to_string(i);
      members.push_back({std::move(key), issue_credential(authority, cluster, credential)});
    }
  }

  ForeignPool pool(std::size_t liars = 1) const { return {"far", authority.public_key(), cluster, liars}; }

  EventHeader header(std::size_t member, std::uint64_t sequence, std::string_view payload, WallTime at,
                     EventPolicy policy = EventPolicy::origin_signed) const {
    return {members[member].credential.credential.id,
            Serial{1},
            Generation{1},
            Sequence{sequence},
            at,
            std::chrono::seconds{60},
            policy,
            "deploy",
            static_cast<std::uint16_t>(payload.size()),
            event_payload_digest(as_bytes(payload))};
  }
  // The content with the member's credential, signed by `forger` if there is one.
  Envelope::Signed sign(std::size_t member, Bytes content, const SigningKey* forger = nullptr) const {
    const Person& person = members[member];
    const SigningKey& key = forger != nullptr ? *forger : person.key;
    return {join_record(person.credential.content, person.credential.signature),
            join_record(content, key.sign(SignDomain::event, cluster, content))};
  }
  Envelope envelope(std::vector<Envelope::Signed> records, std::string_view payload = {}) const {
    return {pool_tag(cluster), pool_tag(cluster), {}, std::move(records), to_vector(as_bytes(payload))};
  }
  Envelope event(std::size_t member, std::uint64_t sequence, std::string_view payload, WallTime at) const {
    return envelope({sign(member, encode_event(header(member, sequence, payload, at)))}, payload);
  }
  Envelope::Signed statement(std::size_t member, std::uint64_t sequence, std::string_view payload, WallTime at,
                             const SigningKey* forger = nullptr) const {
    return sign(member, encode_event(header(member, sequence, payload, at, EventPolicy::corroborated)), forger);
  }
  Envelope revocation(std::size_t member, WallTime at, const SigningKey* forger = nullptr) const {
    const ByteVector content = encode_revocation({members[member].credential.credential.id, Serial{1}, at, "stolen"});
    const SigningKey& key = forger != nullptr ? *forger : authority;
    return envelope({{{}, join_record(content, key.sign(SignDomain::revocation, cluster, content))}});
  }

  SigningKey authority;
  ClusterId cluster;
  std::vector<Person> members;
};

}  // namespace quorumor::sim
