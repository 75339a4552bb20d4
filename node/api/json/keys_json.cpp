#include "node/api/json/answers.h"
#include "node/api/json/requests.h"

#include "node/api/cluster_options.h"
#include "node/api/json/json_body.h"
#include "node/api/json/json_values.h"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <charconv>

namespace quorumor {

namespace json = boost::json;

namespace {

ByteArray<8> le_bytes(std::uint64_t value) {
  ByteArray<8> out;
  store_le<std::uint64_t>(out.data(), value);
  return out;
}

const char* state_of(const EpochView& e) {
  if (e.is_retired) return "retired";
  if (!e.has_key) return "announced";
  return e.is_newest ? "newest" : "live";
}

json::object epoch_json(const EpochView& e, const KeysReport& report) {
  json::object out;
  out["epoch"] = json_u64(e.epoch.value);
  out["commitment"] = json_text(to_hex(le_bytes(e.commitment)));
  out["state"] = state_of(e);
  out["signed_at"] = json_text(rfc3339(e.signed_at));
  out["age_ms"] = std::max<std::int64_t>(unix_millis(report.now) - unix_millis(e.signed_at), 0);
  out["signer"] = json_text(report.name_of(e.signer));
  out["suite"] = json_text(suite_text(e.parameters.suite));
  out["beta"] = json_text(beta_text(e.parameters.beta_ppm));
  out["epsilon"] = json_text("1e-" + std::to_string(e.parameters.epsilon_exponent));
  out["defense"] = e.parameters.defense;
  out["path_attacker"] = e.parameters.path_attacker;
  out["epoch_interval_min_ms"] = std::int64_t{e.parameters.min_interval_s} * 1000;
  out["holders"] = e.holders;
  out["users"] = e.users;
  return out;
}

json::array names_json(const std::vector<std::string>& names) {
  json::array out;
  for (const std::string& name : names) out.push_back(json_text(name));
  return out;
}

json::value retirement_json(const KeysReport& report) {
  const auto& retirement = report.view.retirement;
  if (!retirement) return nullptr;
  json::object out;
  out["through"] = json_u64(retirement->through.value);
  out["signer"] = json_text(report.name_of(retirement->signer));
  out["newer_key"] = retirement->newer_key;
  out["acked"] = retirement->acked;
  out["needed"] = retirement->needed;
  return out;
}

// Written as in a configuration file, for a person takes the same value to both.
Fallible<void> set_parameter(RotateOptions& into, const std::string& key, const json::value& value) {
  if (key == "defense" || key == "path_attacker") {
    if (!value.is_bool()) return misuse("\"" + key + "\" must be true or false");
    (key == "defense" ? into.defense : into.path_attacker) = value.get_bool();
    return success();
  }
  const bool is_known = key == "suite" || key == "beta" || key == "epsilon" || key == "epoch_interval_min";
  if (!is_known) {
    return misuse(
        "unknown key in the body; a rotation takes suite, beta, epsilon, defense, path_attacker and "
        "epoch_interval_min");
  }
  if (!value.is_string()) return misuse("\"" + key + "\" must be a string");
  const std::string text(value.get_string());
  if (key == "suite") {
    BOOST_OUTCOME_TRY(into.suite, parse_suite(text, key));
  } else if (key == "beta") {
    BOOST_OUTCOME_TRY(into.beta_ppm, parse_beta(text, key));
  } else if (key == "epsilon") {
    BOOST_OUTCOME_TRY(into.epsilon_exponent, parse_epsilon(text, key));
  } else {
    BOOST_OUTCOME_TRY(into.min_interval_s, parse_epoch_interval(text, key));
  }
  return success();
}

}  // namespace

KeysReport keys_report(const NodeCore& core, WallTime now) {
  KeysReport out;
  out.view = core.keys();
  for (const EpochView& e : out.view.epochs) {
    if (e.is_newest) out.laggards = core.laggards(e.epoch, kLaggardsTold);
  }
  out.name_of = [&core](const NodeId& id) {
    std::string name;
    core.for_each_member([&](const MemberView& m) {
      if (m.id == id) name = m.name;
    });
    return name;
  };
  out.now = now;
  const auto holds = [](const std::vector<std::string>& names, std::string_view name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  };
  core.for_each_member([&](const MemberView& m) {
    const bool lags = holds(out.laggards.lacking, m.name) || holds(out.laggards.unheard, m.name);
    if (lags && out.now > m.not_after + kClockTolerance) out.expired.emplace_back(m.name);
  });
  return out;
}

std::string keys_json(const KeysReport& report) {
  const KeysView& view = report.view;
  json::object out;
  json::array epochs;
  for (const EpochView& e : view.epochs) epochs.push_back(epoch_json(e, report));
  out["epochs"] = std::move(epochs);
  out["alive"] = view.alive;
  out["keymaster"] = view.keymaster;
  out["retired_floor"] = json_u64(view.retired_floor.value);
  out["retirement"] = retirement_json(report);
  out["chain"] = json_text(chain_text(view.chain));
  json::array foreign;
  for (const ForeignChainView& chain : view.foreign) {
    json::array shown_by;
    for (const NodeId& id : chain.shown_by) shown_by.push_back(json_text(report.name_of(id)));
    foreign.push_back({{"chain", json_text(chain_text(chain.name))},
                       {"epoch", json_u64(chain.epoch.value)},
                       {"shown_by", std::move(shown_by)}});
  }
  out["foreign_chains"] = std::move(foreign);
  out["rotates_in_ms"] = view.rotates_in ? json::value(to_ms(*view.rotates_in)) : json::value(nullptr);
  out["rotation_allowed_in_ms"] = to_ms(view.rotation_allowed_in);
  out["laggards"] = names_json(report.laggards.lacking);
  out["unheard"] = names_json(report.laggards.unheard);
  out["expired"] = names_json(report.expired);
  return json::serialize(out);
}

Fallible<RotateOptions> parse_rotate(std::string_view body) {
  RotateOptions out;
  if (body.empty()) return out;
  BOOST_OUTCOME_TRY(const json::object object, parse_object(body));
  for (const auto& entry : object) {
    BOOST_OUTCOME_TRYV(set_parameter(out, std::string(entry.key()), entry.value()));
  }
  return out;
}

std::string rotated_json(Epoch epoch) {
  json::object out;
  out["accepted"] = true;
  out["epoch"] = json_u64(epoch.value);
  return json::serialize(out);
}

Fallible<Epoch> parse_retire(std::string_view body) {
  BOOST_OUTCOME_TRY(const json::object object, parse_object(body));
  const json::value* through = object.if_contains("through");
  std::uint64_t epoch = 0;
  if (object.size() == 1 && through != nullptr && through->is_string()) {
    const json::string& digits = through->get_string();
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), epoch);
    if (error == std::errc{} && end == digits.data() + digits.size() && epoch > 0) return Epoch{epoch};
  }
  return misuse("the body must be {\"through\": \"N\"}, N the greatest epoch to retire");
}

Fallible<std::uint64_t> parse_adopt(std::string_view body) {
  BOOST_OUTCOME_TRY(const json::object object, parse_object(body));
  const json::value* chain = object.if_contains("chain");
  std::uint64_t name = 0;
  if (object.size() == 1 && chain != nullptr && chain->is_string() && chain->get_string().size() == 16) {
    const json::string& digits = chain->get_string();
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), name, 16);
    if (error == std::errc{} && end == digits.data() + digits.size()) return name;
  }
  return misuse("the body must be {\"chain\": \"NAME\"}, 16 hexadecimal digits as `quorumor keys list` shows them");
}

}  // namespace quorumor
