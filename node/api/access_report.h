// Answers "what if this member is stolen?" for one node: what its [[allow]] rules leave to that member's credential.
// This is the answer to `quorumor access` (docs/guide/access.md).
//
// Terms (the types are in services/access/allow_rules.h):
//   target     an entry of a rule's `on`: a kind of data, with a name or a prefix
//   term       here, an entry of a rule's `from`, such as `role:ops`
//   principal  the name, roles, zone and pool of a member, which terms test
//   ability    one line of the report: whether the member can run a handler, or have its data accepted
#pragma once

#include "services/access/allow_rules.h"
#include "services/events/event_rules.h"
#include "services/operations/fields.h"
#include "services/operations/interface.h"
#include "services/operations/request_text.h"

namespace quorumor {

class NodeContext;

// One entry of a handler's `on`. In `user:deploy`, the word is `user` and the topic is `deploy`.
struct HandlerTrigger {
  std::string handler, word, topic;
};
// The data that runs the handler. Empty if only notices do.
std::vector<AllowTarget> targets_of(const HandlerTrigger& trigger);
// True if the [events] settings accept the target from a single member. False if they refuse it or require a quorum.
bool is_open_to_one(const EventRules& events, const AllowTarget& target);

namespace api {
// `handler` is null for state and checks. `signers` is how many members it takes, this one among them: 0 if it cannot
// contribute, and null for a quorum. `by_rule` is false if no rule can limit this.
QUORUMOR_JSON_OBJECT(Ability, (optional<Text>, handler), (Text, on), (optional<Count>, signers), (bool, by_rule),
                     (Text, reason));
// What the members of an accepted pool can do through a gateway. `from` is a term of a rule, such as `dc2/role:ops`, or
// `dc2/name:*` for all members of that pool.
QUORUMOR_JSON_OBJECT(ForwardedSender, (Text, pool), (Text, from), (vector<Ability>, abilities));
// An open invitation. `pattern` limits the names that it admits, and `evicted` counts its members that were evicted.
QUORUMOR_JSON_OBJECT(InvitationLine, (Text, id), (Text, pattern), (Text, expires), (Count, evicted));

struct GetAccess {
  QUORUMOR_FIELDS(GetAccess, (Omittable<Text>, name));
  QUORUMOR_JSON_OBJECT(Result, (optional<Text>, member), (Texts, roles), (Text, zone), (vector<Ability>, abilities),
                       (Texts, leads), (vector<InvitationLine>, invitations), (Texts, warnings),
                       (vector<ForwardedSender>, forwarded), (Texts, rule_warnings));
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/access",
      .text =
          "Lists what the member `?name=NAME` can make this node do, and its open invitation. Without a name: what "
          "any member can, what the members of accepted pools can, and all open invitations. "
          "`rule_warnings` names the entries of rules that never decide, patterns in the wrong syntax, and the "
          "untrusted senders that handlers have refused in the last hour."};

  Fallible<void> validate() { return name ? read_member_name("name", *name) : success(); }
  Fallible<Result> serve(const NodeContext& c) const;
};
}  // namespace api

}  // namespace quorumor
