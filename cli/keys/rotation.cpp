#include "cli/keys/rotation.h"

#include "cli/client/admin_client.h"
#include "cli/client/json_fields.h"
#include "cli/common/table.h"
#include "pki/files/file.h"

#include <boost/json/serialize.hpp>

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <thread>

namespace quorumor {
namespace {

namespace json = boost::json;
using Steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kPollFirst{10}, kPollMost{100};  // the pause doubles
constexpr std::chrono::milliseconds kClockStep{5};

const json::object* find_epoch(const json::object& keys, const std::string& epoch) {
  for (const json::value& e : inner_array(keys, "epochs")) {
    if (e.is_object() && text(e.get_object(), "epoch") == epoch) return &e.get_object();
  }
  return nullptr;
}

std::string names_at(const json::object& keys, const char* key) {
  const std::string names = list(keys, key);
  return names == "-" ? "" : printable(names);
}

// Those that are given no key, and what to do about it; nothing if there are none.
std::string expired_text(const json::object& keys) {
  const std::string names = names_at(keys, "expired");
  if (names.empty()) return "";
  return "expired credential, so no key is given to: " + names +
         " (`quorumor authority admit --renew NAME`, then `quorumor node renew` there)";
}

std::string waits_for(const json::object& keys) {
  const std::string lacking = names_at(keys, "laggards");
  const std::string unheard = names_at(keys, "unheard");
  const std::string expired = expired_text(keys);
  return (lacking.empty() ? "" : "; waits for " + lacking) + (unheard.empty() ? "" : "; not heard yet: " + unheard) +
         (expired.empty() ? "" : "; " + expired);
}

class Rotation {
 public:
  explicit Rotation(const RotationOrder& order) : o_(order) {}

  Fallible<json::object> run() {
    BOOST_OUTCOME_TRYV(wait_for_interval());
    begun_ = Steady::now();
    BOOST_OUTCOME_TRY(const auto body, ask_agent(o_.dir, "POST", "/v1/keys/rotate", o_.body));
    BOOST_OUTCOME_TRY(const auto answer, parse_json(body));
    if (!answer.is_object()) return fail("the agent's answer is not understood; `quorumor keys status` tells more");
    epoch_ = text(answer.get_object(), "epoch");
    BOOST_OUTCOME_TRYV(wait_for_holders());
    out_["seconds"] = std::chrono::duration<double>(Steady::now() - begun_).count();
    if (!o_.keep) {
      BOOST_OUTCOME_TRYV(retire());
    }
    return std::move(out_);
  }

 private:
  std::string hint() const { return "; see `quorumor keys status --dir " + shell_word(o_.dir) + "`"; }

  Fallible<json::object> look() {
    BOOST_OUTCOME_TRY(auto keys, ask_keys(o_.dir));
    const json::object* own = find_epoch(keys, epoch_);
    if (own != nullptr && !o_.quiet) {
      live_.show(keys_text(keys), "epoch " + epoch_ + ": " + text(*own, "holders") + " of " + text(keys, "alive") +
                                      " hold it, " + text(*own, "users") + " others use it" + waits_for(keys) + "\n");
    }
    return keys;
  }

  Fallible<void> wait_for_interval() {
    for (bool said = false;; said = true) {
      BOOST_OUTCOME_TRY(const auto keys, ask_keys(o_.dir));
      const auto wait = std::chrono::milliseconds(number(keys, "rotation_allowed_in_ms"));
      if (wait.count() <= 0 || !is_true(keys, "keymaster")) return success();  // the agent says why it refuses
      const std::string in = format_age(wait.count() + 999);
      if (!o_.patient) {
        return fail("the newest epoch is younger than the cluster's minimum interval; rotate in " + in);
      }
      if (!said) tell_of_interval(in);
      // A little longer: clocks are set back by a millisecond now and then.
      std::this_thread::sleep_for(std::min<std::chrono::milliseconds>(wait + kClockStep, std::chrono::seconds{1}));
    }
  }

  // On stderr where stdout is for JSON: whoever waits for minutes is told why.
  void tell_of_interval(const std::string& in) const {
    std::fprintf(o_.quiet ? stderr : stdout,
                 "The newest epoch is younger than the cluster's minimum interval: rotates by itself in %s. If this is "
                 "interrupted: quorumor keys rotate --dir %s\n",
                 in.c_str(), shell_word(o_.dir).c_str());
    static_cast<void>(std::fflush(stdout));
  }

  Fallible<void> wait_for_holders() {
    const auto give_up = Steady::now() + o_.timeout;
    for (auto pause = kPollFirst;; pause = std::min(2 * pause, kPollMost)) {
      std::this_thread::sleep_for(pause);
      BOOST_OUTCOME_TRY(const auto keys, look());
      const json::object* own = find_epoch(keys, epoch_);
      if (own == nullptr) return fail("epoch " + epoch_ + " was replaced by another rotation's epoch" + hint());
      const auto holders = number(*own, "holders");
      out_["epoch"] = epoch_;
      out_["holders"] = holders;
      out_["alive"] = number(keys, "alive");
      if (holders >= number(keys, "alive")) return success();
      if (Steady::now() < give_up) continue;
      return fail("not every alive member holds epoch " + epoch_ + " in time: " + text(*own, "holders") + " of " +
                  text(keys, "alive") + waits_for(keys) +
                  ". Members that hold it use it, and no older epoch is retired, so nothing is lost; continue with "
                  "`quorumor keys retire`" +
                  hint());
    }
  }

  // Whatever is older than this rotation's epoch and not yet retired. Each member retires it by itself, once enough
  // others have answered under the new key: in a large cluster that takes half a minute, and needs nobody who waits.
  Fallible<void> retire() {
    const std::uint64_t through = number<std::uint64_t>(out_, "epoch") - 1;
    out_["retired_through"] = std::to_string(through);
    BOOST_OUTCOME_TRY(const auto keys, look());
    if (number<std::uint64_t>(keys, "retired_floor") >= through) return success();
    BOOST_OUTCOME_TRYV(
        ask_agent(o_.dir, "POST", "/v1/keys/retire", "{\"through\":\"" + std::to_string(through) + "\"}"));
    return success();
  }

  const RotationOrder& o_;
  LiveText live_;
  std::string epoch_;
  Steady::time_point begun_;
  json::object out_;
};

}  // namespace

void LiveText::show(const std::string& block, const std::string& line) {
  const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  const std::string& text = is_terminal ? block : line;
  if (text == last_) return;
  last_ = text;
  if (is_terminal && lines_ > 0) std::printf("\x1b[%zuA\x1b[J", lines_);
  lines_ = static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
  static_cast<void>(std::fputs(text.c_str(), stdout));
  static_cast<void>(std::fflush(stdout));
}

Fallible<json::object> ask_keys(const std::string& dir) {
  BOOST_OUTCOME_TRY(const auto body, ask_agent(dir, "GET", "/v1/keys"));
  BOOST_OUTCOME_TRY(auto value, parse_json(body));
  if (!value.is_object())
    return fail("the agent of " + dir + " gave an unexpected answer; use the same version of quorumor as the agent");
  return std::move(value.get_object());
}

Fallible<json::array> ask_members(const std::string& dir) {
  BOOST_OUTCOME_TRY(const auto body, ask_agent(dir, "GET", "/v1/members"));
  BOOST_OUTCOME_TRY(const auto members, parse_json(body));
  if (members.is_array()) return members.get_array();
  return fail("the agent of " + dir + " gave an unexpected answer; use the same version of quorumor as the agent");
}

Fallible<std::optional<json::object>> find_member_of(const std::string& dir, const NodeId& id) {
  BOOST_OUTCOME_TRY(const auto members, ask_members(dir));
  for (const json::value& member : members) {
    if (member.is_object() && text(member.get_object(), "id") == to_hex(id)) return std::optional(member.get_object());
  }
  return std::optional<json::object>();
}

Fallible<std::string> find_namesake(const std::string& dir, const std::string& name, const NodeId& id) {
  BOOST_OUTCOME_TRY(const auto members, ask_members(dir));
  for (const json::value& member : members) {
    if (!member.is_object() || text(member.get_object(), "name") != name) continue;
    const std::string state = text(member.get_object(), "state"), other = text(member.get_object(), "id");
    if (other != to_hex(id) && state != "evicted" && state != "left") return other;
  }
  return std::string();
}

std::string keys_text(const json::object& keys) {
  std::vector<Row> rows;
  const std::string alive = text(keys, "alive");
  for (const json::value& value : inner_array(keys, "epochs")) {
    if (!value.is_object()) continue;
    const json::object& e = value.get_object();
    rows.push_back({text(e, "epoch"), text(e, "state"), format_age(number(e, "age_ms")),
                    text(e, "holders") + " of " + alive, text(e, "users"), text(e, "suite"), text(e, "signer")});
  }
  std::string out = rows.empty()
                        ? "This node holds no epoch yet.\n"
                        : render_table({"EPOCH", "STATE", "AGE", "HELD BY", "USED BY", "SUITE", "SIGNED BY"}, rows);
  if (!rows.empty()) out += "chain: " + printable(text(keys, "chain")) + "\n";
  for (const json::value& value : inner_array(keys, "foreign_chains")) {
    if (!value.is_object()) continue;
    const json::object& c = value.get_object();
    out += "another chain, which does not meet this one: " + printable(text(c, "chain")) + ", epoch " +
           text(c, "epoch") + ", shown by " + printable(list(c, "shown_by")) +
           "\n  `quorumor keys adopt NAME`, at each member of the half that gives way, makes one cluster of both\n";
  }
  if (const std::string names = names_at(keys, "laggards"); !names.empty()) out += "lacks the newest: " + names + "\n";
  if (const std::string names = names_at(keys, "unheard"); !names.empty()) {
    out += "has not told this node yet what it holds: " + names + "\n";
  }
  if (const std::string expired = expired_text(keys); !expired.empty()) out += expired + "\n";
  if (!is_null(keys, "retirement")) {
    const json::object& r = inner(keys, "retirement");
    out += "retirement through " + text(r, "through") + " is announced; here it waits for " +
           (is_true(r, "newer_key") ? "answers under a newer key: " + text(r, "acked") + " of " + text(r, "needed")
                                    : "a newer key") +
           "\n";
  }
  if (!is_null(keys, "rotates_in_ms")) {
    out += "this node rotates by itself in " + format_age(number(keys, "rotates_in_ms")) + "\n";
  }
  return out;
}

Fallible<json::object> run_rotation(const RotationOrder& order) { return Rotation(order).run(); }

}  // namespace quorumor
