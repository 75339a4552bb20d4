// The operations of member state.
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"
#include "services/state/check_results.h"
#include "services/state/state_change.h"

namespace quorumor {

namespace api {
// `value` and its encoding are null if the key is deleted.
QUORUMOR_JSON_OBJECT(StateLine, (Text, member), (Text, id), (Text, key), (optional<Text>, value),
                     (optional<Text>, value_encoding));
// In a watch, the line between the current keys and their changes.
QUORUMOR_JSON_OBJECT(StateCurrent, (bool, current));
// The first keys of a change, and how many `more` it has.
QUORUMOR_JSON_OBJECT(ChangedKeys, (Texts, set), (Texts, deleted), (Count, more));
}  // namespace api

// "set a, b; deleted c; 3 more"
std::string changed_keys_text(const api::ChangedKeys& keys);

inline constexpr std::string_view kEndedDuringWrite =
    "this node has ended during the write, so the change may or may not be stored";

// Sets and deletes keys of this node's state, all or none. The change takes effect, and the operation ends, when it is
// on disk. It is a usage error if a key or the size is wrong.
struct ChangeState {
  StateChangeList changes{};
  using Result = NoResult;
  static constexpr OperationInfo kInfo{.if_ended = kEndedDuringWrite};

  Fallible<void> check(const Services& services) const;
  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

// The keys that begin with `prefix`, of each member that has one, sorted by name.
struct ReadStates {
  std::string member{};  // only the members of this name, or the member of this id; empty for all
  std::string prefix{};
  using Result = std::vector<StateView>;

  Result read(const Services& services) const;
};

// Replaces the results of this node's health checks. They are published as soon as the rate limit allows. It is a
// usage error if a name is wrong, or there are too many results.
struct SetChecks {
  CheckResults results{};
  using Result = NoResult;

  Fallible<Result> run(const Services& services) const;
};

// The results of a member's health checks, as member_checks.h defines them.
struct ReadChecks {
  NodeId member{};
  using Result = CheckResults;

  Result read(const Services& services) const;
};

struct SetStateKey {
  QUORUMOR_FIELDS(SetStateKey, (api::Text, key), (Payload, value));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/state/set",
      .has_query = true,
      .text = "Sets this node's key `?key=KEY` to the body. Answers when the change is on disk.",
      .wait = OperationInfo::Wait::disk,
      .if_ended = kEndedDuringWrite};

  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

struct ChangeStateKeys {
  QUORUMOR_FIELDS(ChangeStateKeys, (api::Omittable<api::TextMap>, set), (api::Omittable<api::Texts>, delete_),
                  (api::Omittable<api::Text>, value_encoding));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/state/change",
      .text = R"(Changes several keys of this node, all or none. Body: `{"set": {"load": "0.3"}, "delete": ["old"], )"
              R"("value_encoding": "text"}`. Answers when the change is on disk.)",
      .wait = OperationInfo::Wait::disk,
      .form = R"(the body must be {"set": {"KEY": "VALUE", ...}, "delete": ["KEY", ...]}, or one of the two, and )"
              R"(perhaps "value_encoding")",
      .if_ended = kEndedDuringWrite};

  Fallible<void> validate() const;
  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

struct GetStateValue {
  QUORUMOR_FIELDS(GetStateValue, (api::Text, member), (api::Text, key));
  using Result = Payload;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/state/get",
      .text = "Returns the bytes of the value `?member=NAME&key=KEY`. Answers 404 if there is none."};

  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

struct ListState {
  QUORUMOR_FIELDS(ListState, (api::Omittable<api::Text>, member), (api::Omittable<api::Text>, prefix), (bool, watch));
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/state",
      .text =
          "Streams one line per key of member state: `member`, `id`, `key`, `value`, `value_encoding`. Takes "
          R"(`member` and `prefix`. With `watch=true`, the line `{"current": true}` follows, and then a line for )"
          "each change. A deleted key has the `value` null."};
  static constexpr std::size_t kBacklog = std::size_t{16} << 20;  // bytes of changes that may wait for a watcher

  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
  // The two parts of `serve`: the lines of the current keys, and those of a later event.
  std::shared_ptr<LineQueue> open(const std::vector<StateView>& current) const;
  void add_changes(const Report& event, LineQueue& lines) const;
};

const ServiceInterface& state_interface();

}  // namespace quorumor
