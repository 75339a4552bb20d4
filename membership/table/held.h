// A member's signed records as the table keeps them: the bytes once, and beside them only the fields that are used
// often. A table of ten thousand members must take less than 1 KB for each (tests/membership/table_memory_test.cpp);
// fields that are seldom needed are decoded again.
#pragma once

#include "base/shared.h"
#include "crypto/identity/credential.h"
#include "wire/claims.h"

#include <string_view>
#include <vector>

namespace quorumor {

struct HeldCredential {
  // Requires: record is the content || signature of exactly this credential.
  HeldCredential(const Credential& parsed, ByteVector bytes);
  HeldCredential(HeldCredential&&) noexcept = default;  // views stay valid: a moved vector keeps its bytes
  HeldCredential& operator=(HeldCredential&&) noexcept = default;

  struct Parsed {
    NodeId id{};
    PublicKey identity{};
    Serial serial;
    WallTime not_after;
    std::string_view name, zone;   // into the record
    bool is_keymaster = false;     // it has that role
    bool admitted_itself = false;  // it has the role shared-secret: identities are free in its cluster
    bool is_invited = false;       // a keymaster has signed it
    bool has_role = false;         // any role
    std::uint32_t issued = 0;      // when it was signed, in seconds since 1970
    bool is_repeated = false;      // that keymaster has signed a second key for the id
  } credential;
  ByteVector record;

  Credential whole() const;  // validity, roles
};

struct HeldCore {
  // Requires: the content || signature of a core that decodes.
  explicit HeldCore(Bytes bytes);

  struct Parsed {
    Coordinate at;
    Sequence next_event;
    bool leaving = false;
  } core;
  ByteArray<limits::kCoreContent + limits::kSignature> record{};

  Bytes content() const noexcept { return Bytes(record).first(limits::kCoreContent); }
  const Digest& digest() const noexcept { return digest_; }
  const Digest& leaf() const noexcept { return leaf_; }  // what a member with this core adds to its table's sum
  Core whole() const;                                    // session key, digest of the body

 private:
  // Computed once: both are needed whenever cores are compared or replaced.
  Digest digest_;
  Digest leaf_;
};

struct HeldBody {
  HeldBody(ByteVector bytes, Body parsed);

  ByteVector record;
  std::vector<Endpoint> endpoints;
  Shared<Reach> reach;  // most members state none, and then it takes no memory
  std::uint16_t metadata_size = 0, fields_size = 0;
  Features features = 0;  // that the member supports

  // The layout ends with the metadata and the fields.
  Bytes metadata() const noexcept { return Bytes(record).last(metadata_size + fields_size).first(metadata_size); }
  BodyFields fields() const noexcept {
    return decode_body_fields(Bytes(record).last(fields_size)).value_or(BodyFields{});
  }
  // The lowest and the highest version that the member speaks. They follow the layout's version and the id.
  std::uint8_t protocol_min() const noexcept { return std::to_integer<std::uint8_t>(record[1 + sizeof(NodeId)]); }
  std::uint8_t protocol() const noexcept { return std::to_integer<std::uint8_t>(record[2 + sizeof(NodeId)]); }
};

}  // namespace quorumor
