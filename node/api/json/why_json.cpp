// The answers of GET /v1/why and GET /v1/audit.
#include "base/duration_text.h"
#include "base/suggest.h"
#include "membership/table/precedence.h"
#include "node/api/json/answers.h"

namespace quorumor {
namespace {

using api::only_if;
using api::to_ms;
using api::U64;

std::string time_before(WallTime at, Duration age) { return to_text_ms(at - std::chrono::milliseconds(to_ms(age))); }

std::optional<std::string> time_before(WallTime at, std::optional<Duration> age) {
  return age ? std::optional(time_before(at, *age)) : std::nullopt;
}

api::Accuser accuser_of(const Explanation::Accuser& a, WallTime at) {
  return {.id = to_hex(a.id),
          .name = a.name,
          .self = a.self,
          .generation = U64(a.generation.value),
          .ranks = api::list_of(a.ranks,
                                [](const Explanation::Rank& r) {
                                  return api::Rank{U64(r.epoch.value), r.rank};
                                }),
          .heard = time_before(at, a.heard),
          .heard_ms = to_ms(a.heard),
          .counts = a.weight == Weight::counts,
          .why_not = only_if(a.weight != Weight::counts, to_string(a.weight)),
          .muted = a.muted,
          .refuted = a.refuted};
}

api::Window window_of(const Explanation::Window& window, WallTime at) {
  return {.began = time_before(at, window.began),
          .began_ms = to_ms(window.began),
          .ends = time_before(at, -window.ends_in),
          .ends_ms = to_ms(-window.ends_in),
          .over = window.over,
          .deferrals = window.deferrals,
          .deferrals_most = Doubt::kDeferralsMost};
}

api::Why why_of(const Explanation& e, WallTime at) {
  const api::LastProbe probe{to_string(e.probe), time_before(at, e.probe_ended), to_ms(e.probe_ended)};
  api::Why out{.id = to_hex(e.id),
               .name = e.name,
               .self = e.self,
               .state = state_name(e.state, e.met),
               .failed = e.failed,
               .lapsed = e.lapsed,
               .since = time_before(at, e.since),
               .since_ms = to_ms(e.since),
               .serial = only_if(e.has_claim, U64(e.coordinate.serial.value)),
               .generation = only_if(e.has_claim, U64(e.coordinate.generation.value)),
               .incarnation = only_if(e.has_claim, U64(e.coordinate.incarnation.value)),
               .defense = e.defended,
               .tally = {e.tally.counting, e.tally.needed, e.tally.suspected, e.tally.condemned, e.tally.quorum},
               .last_probe = probe,
               .last_heard = time_before(at, e.last_heard),
               .last_heard_ms = to_ms(e.last_heard),
               .round_trip_us = api::to_us(e.round_trip),
               .phi = {e.phi},
               .may_declare = {e.may_declare, e.may_judge, e.synced_with, e.syncs_needed},
               .refutations = only_if(e.self, U64(e.refutations)),
               .missing = e.missing};
  for (const auto& p : e.history) {
    out.history.push_back({time_before(at, p.age), to_ms(p.age), to_string(p.state), p.reason});
  }
  for (const auto& a : e.accusers) out.accusers.push_back(accuser_of(a, at));
  for (const auto& o : e.silent) out.silent_observers.push_back({to_hex(o.id), o.name, to_string(o.state), o.self});
  for (const auto& m : e.muted) out.muted.push_back({to_hex(m.id), m.name, m.refuted});
  if (e.window) out.window = window_of(*e.window, at);
  for (const auto& s : e.shared_addresses) {
    out.shared_addresses.push_back({s.endpoint.to_string(), to_hex(s.id), s.name});
  }
  return out;
}

}  // namespace

std::string why_json(const Explanation& explanation, WallTime at) { return api::json_text(why_of(explanation, at)); }

std::string audit_json(const Explanation& explanation, WallTime at, const PublicKey& authority, Bytes certificate) {
  return api::json_text(
      api::Audit{to_hex(authority), only_if(!certificate.empty(), to_hex(certificate)), why_of(explanation, at)});
}

std::string no_such_member(std::string_view name, const std::vector<std::string>& names) {
  const auto near = suggest(name, names);
  return "this node knows no member '" + std::string(name) + "'" +
         (near ? "; did you mean '" + *near + "'?" : std::string("; `quorumor members` lists them"));
}

}  // namespace quorumor
