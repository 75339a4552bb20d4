// The operations that start a sync, and list the latest ones.
#pragma once

#include "services/operations/described.h"
#include "services/operations/interface.h"
#include "services/sync/session_log.h"

#include <deque>

namespace quorumor {
namespace api {

// `member` and `id` are null if the other end has not authenticated. `result` is "ok"; "refused" by the other end or
// "refused_here" by this node, with the reason in `refusal`; "no_answer" if the other end has not authenticated; or
// "broken" if the stream ended early or took too long.
// `told` counts the members that this node told the peer of, `learned` the claims that were new here, and `rounds` the
// times that it was the peer's turn to send in the comparison of the member lists.
QUORUMOR_JSON_OBJECT(Sync, (U64, stream), (Text, cause), (optional<Text>, member), (optional<Text>, id),
                     (Text, address), (Integer, ago_ms), (Integer, took_ms), (std::uint64_t, bytes_in),
                     (std::uint64_t, bytes_out), (Count, told), (Count, learned), (Count, rounds), (Text, result),
                     (optional<Text>, refusal));
QUORUMOR_JSON_OBJECT(SyncBegun, (U64, stream));
// `Received` keeps the JSON as it arrived, so that a client can print the fields of a newer agent.
QUORUMOR_JSON_OBJECT(Syncs, (vector<Received<Sync>>, syncs));

}  // namespace api

struct StartSync {
  QUORUMOR_FIELDS(StartSync, (api::Text, name));
  using Result = api::SyncBegun;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/sync",
      .has_query = true,
      .text =
          "Starts a sync with the member `?name=NAME`. No body. The answer has the `stream` number of its entry in "
          "`/v1/syncs`.",
      .status = 202,
      .not_found_status = 409,
      .without_disk = "no sync has begun"};

  Fallible<void> validate();
  Fallible<void> prepare(const RouteContext& context) const;
  Fallible<Result> run(const Services& services) const;
};

struct GetSyncs {
  using Result = api::Syncs;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/syncs",
      .text =
          "Returns `syncs`: the latest joins and syncs, newest first, each with its `member`, `cause`, `result` and "
          "cost."};

  static RouteAnswer serve(const RouteContext& context);
};

// The newest first.
std::string syncs_json(const std::deque<SyncReport>& syncs, Instant now);

const ServiceInterface& joining_interface();

}  // namespace quorumor
