// A certificate: one file that lets a stranger check why a member counts as dead, left or evicted at one node. It holds
// the signed records themselves, what the node adds on its own word, and the node's signature over all of it, so that
// the word is accountable. check.h checks it; `quorumor audit --out` writes it, `quorumor verify` reads it. Not secret.
//
// File, little-endian (base/codec.h); a record is content || signature, as members exchange it:
//   "QCERT1" | cluster 32 | verdict u8 | time i64 ms | subject's credential bytes16 | its core bytes16 (may be empty)
//   | endorsement count u8 | {record bytes16} ... | evidence | maker's credential bytes16 | signature 64
// Evidence of a death:
//   announcement bytes16 | keymaster's credential bytes16 | members u32 (n) | suspected i64 ms | probed i64 ms
//   | ranked count u16 | {id 16 | out of reach u8} ...
//   | accuser count u16 | {credential bytes16 | core bytes16 | accusation bytes16} ...
// of any other verdict: record bytes16, of the revocation, proof or force-leave; empty for a leave, which the core says
// The signature is the maker's, over H("quorumor certificate", all before it).
//
// Bounds: kCertificateMax bytes; every record has a size that its kind may have; counts are checked against what is
// left of the file before anything is allocated.
#pragma once

#include "wire/records.h"

#include <optional>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kCertificateMax = 1024 * 1024;

struct Certificate {
  enum class Verdict : std::uint8_t { death = 1, revocation = 2, proof = 3, force_leave = 4, leave = 5 };  // in files

  struct Ranked {
    NodeId id{};
    bool out_of_reach = false;  // dead or unreachable at the maker: skipped, and the next has its place
  };
  struct Accuser {
    ByteVector credential, core, accusation;
  };
  struct Death {
    ByteVector announcement;  // of the epoch that the accusers were ranked under
    ByteVector keymaster;     // the credential of who signed the announcement
    std::uint32_t members = 0;
    WallTime suspected, probed;
    std::vector<Ranked> ranked;  // the observers, best first, down to the last that counts
    std::vector<Accuser> accusers;
  };

  ClusterId cluster{};
  Verdict verdict = Verdict::death;
  WallTime at;  // when the maker came to it; for an eviction or a leave, when the certificate was made
  ByteVector credential, core;
  std::vector<ByteVector> endorsements;
  std::optional<Death> death;  // if that is the verdict; else:
  ByteVector record;
  ByteVector maker;  // its credential
};

// The whole file, signed by the maker. Empty if it would exceed kCertificateMax. Requires: `identity` is the key that
// `maker` names; records of valid sizes.
ByteVector encode_certificate(const Certificate& certificate, const SigningKey& identity);

struct SignedCertificate {
  Certificate certificate;
  Digest digest{};  // what the maker signed
  Signature signature{};
};
// Checks the layout and nothing else; nullopt unless `file` is an exact encoding.
std::optional<SignedCertificate> decode_certificate(Bytes file);

// Of the record that is the evidence; core for a death and a leave, which have none.
RumorKind kind_of(Certificate::Verdict verdict) noexcept;
const char* to_string(Certificate::Verdict verdict) noexcept;  // "death", "revocation", ...

}  // namespace quorumor
