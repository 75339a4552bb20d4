#include "node/api/json/answers.h"

#include "node/api/json/json_values.h"
#include "node/io/runtime/event_name.h"
#include "wire/refusal_name.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace quorumor {

namespace json = boost::json;

namespace {

const char* result_of(const SyncReport& sync) noexcept {
  if (sync.succeeded) return "ok";
  if (sync.refusal) return sync.refused_here ? "refused_here" : "refused";
  return sync.peer == NodeId{} ? "no_answer" : "broken";
}

}  // namespace

std::string syncs_json(const std::deque<SyncReport>& syncs, Instant now) {
  json::array out;
  for (auto sync = syncs.rbegin(); sync != syncs.rend(); ++sync) {
    const bool is_met = sync->peer != NodeId{};
    json::object one;
    one["stream"] = json_u64(sync->stream);
    one["cause"] = to_string(sync->cause);
    one["member"] = is_met ? json::value(json_text(sync->name)) : json::value(nullptr);
    one["id"] = is_met ? json::value(json_text(to_hex(sync->peer))) : json::value(nullptr);
    one["address"] = json_text(sync->endpoint.to_string());
    one["ago_ms"] = to_ms(now - sync->ended);
    one["took_ms"] = to_ms(sync->ended - sync->began);
    one["bytes_in"] = sync->bytes_in;
    one["bytes_out"] = sync->bytes_out;
    one["told"] = sync->told;
    one["learned"] = sync->learned;
    one["rounds"] = sync->rounds;
    one["result"] = result_of(*sync);
    one["refusal"] = sync->refusal ? json::value(refusal_name(*sync->refusal)) : json::value(nullptr);
    out.push_back(std::move(one));
  }
  return json::serialize(json::object{{"syncs", std::move(out)}});
}

}  // namespace quorumor
