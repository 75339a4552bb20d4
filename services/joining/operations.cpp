#include "services/joining/operations.h"

#include "membership/parts/names.h"
#include "services/joining/commands.h"
#include "services/joining/joiner.h"
#include "services/operations/route_of.h"
#include "wire/refusal_name.h"

namespace quorumor {
namespace {

const char* sync_result_word(const SyncReport& sync) noexcept {
  if (sync.succeeded) return "ok";
  if (sync.refusal) return sync.refused_here ? "refused_here" : "refused";
  return sync.peer == NodeId{} ? "no_answer" : "broken";
}

}  // namespace

Fallible<void> StartSync::validate() { return read_member_name("name", name); }

Fallible<void> StartSync::prepare(const RouteContext& context) const {
  BOOST_OUTCOME_TRYV(context.find_member(name));
  return success();
}

Fallible<api::SyncBegun> StartSync::run(const Services& services) const {
  const Member* const member = find_by_name_or_id(services.get<Joiner>().state(), name);
  if (member == nullptr) return to_failure(NoSync::unknown);
  StreamId stream = 0;
  BOOST_OUTCOME_TRYV(apply_command(BeginSync{member->id(), stream}, services));
  return api::SyncBegun{api::U64(stream)};
}

RouteAnswer GetSyncs::serve(const RouteContext& context) {
  return {syncs_json(ReadSyncs::read(context.services()), context.now())};
}

std::string syncs_json(const std::deque<SyncReport>& syncs, Instant now) {
  api::Syncs out;
  for (auto sync = syncs.rbegin(); sync != syncs.rend(); ++sync) {
    const bool is_authenticated = sync->peer != NodeId{};
    out.syncs.push_back({{.stream = api::U64(sync->stream),
                          .cause = to_string(sync->cause),
                          .member = api::only_if(is_authenticated, sync->name),
                          .id = api::only_if(is_authenticated, to_hex(sync->peer)),
                          .address = sync->endpoint.to_string(),
                          .ago_ms = api::to_ms(now - sync->ended),
                          .took_ms = api::to_ms(sync->ended - sync->began),
                          .bytes_in = sync->bytes_in,
                          .bytes_out = sync->bytes_out,
                          .told = sync->told,
                          .learned = sync->learned,
                          .rounds = sync->rounds,
                          .result = sync_result_word(*sync)}});
    if (sync->refusal) out.syncs.back().refusal = refusal_name(*sync->refusal);
  }
  return api::json_text(out);
}

const ServiceInterface& joining_interface() {
  static const ServiceInterface offered{.routes = {route_of<StartSync>(), route_of<GetSyncs>()}};
  return offered;
}

}  // namespace quorumor
