// The operations of the root and its orders.
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

namespace quorumor {
namespace api {

inline constexpr std::string_view kTermSection = "term";  // of the status

// `root` is the fingerprint of the root that this node obeys. The lists name members: those that have no root yet,
// those that obey another, and those that have not entered this term. Each has at most 100 names, and its count
// follows. `lacks_pinned_signature`: the root of the setting `root` has signed no order in this term's chain.
// `open_bans` has the ids of all members whose bans are not settled.
QUORUMOR_JSON_OBJECT(TermStatus, (Count, number), (Text, authority), (optional<Text>, root), (Count, root_threshold),
                     (Texts, root_keys), (Texts, lacking_root), (Count, lacking_root_count), (Texts, other_root),
                     (Count, other_root_count), (Texts, awaited), (Count, awaited_count), (optional<Text>, reason),
                     (bool, lacks_pinned_signature), (Texts, open_bans));

}  // namespace api

struct GetTerm {
  using Result = api::TermStatus;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/term",
      .text =
          "Returns this node's term, its authority and its root, and the members that lack the root, obey another, or "
          "have not entered the term."};

  Result read(const Services& services) const;
};

// `chain` has the authority's record that names the root, and its endorsements, each in hexadecimal.
struct NameRoot {
  QUORUMOR_FIELDS(NameRoot, (api::Texts, chain));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/term/root",
      .text =
          "Publishes the authority's order that names the root. `chain` has its records in hexadecimal. Answers 409 if "
          "the node has another root.",
      .status = 202,
      .wait = OperationInfo::Wait::disk};

  Fallible<void> validate() const;
  Fallible<Result> run(const Services& services) const;
};

// Ends when this node is in the order's term.
struct Succeed {
  QUORUMOR_FIELDS(Succeed, (Payload, order));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/term/order",
      .has_query = true,
      .text = "Begins a new term for the whole cluster. The body is the root's order in binary form.",
      .status = 202,
      .wait = OperationInfo::Wait::disk};

  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

const ServiceInterface& succession_interface();

}  // namespace quorumor
