#include "cli/keys/rotation.h"

#include "cli/client/asking.h"
#include "cli/common/suggestions.h"
#include "cli/common/table.h"
#include "cli/keys/protection_view.h"
#include "pki/files/file.h"
#include "services/keys/keymaster/operations.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <thread>

namespace quorumor {
namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kPollFirst{10}, kPollMost{100};  // the pause doubles
constexpr std::chrono::milliseconds kClockStep{5};

const api::KeyEpoch* find_epoch(const api::Keys& keys, const std::string& epoch) {
  for (const api::KeyEpoch& e : keys.epochs) {
    if (e.epoch == epoch) return &e;
  }
  return nullptr;
}

// The names between two texts; nothing if there are no names.
std::string naming(const char* before, const api::Texts& names, const char* after = "") {
  return names.empty() ? "" : before + printable(text(names)) + after;
}

// Those that are given no key, and what to do about it; nothing if there are none.
std::string expired_text(const api::Keys& keys) {
  return naming(
      "expired credential, so no key is given to: ", keys.expired,
      " (`quorumor authority admit --renew NAME --out FILE`, then `quorumor apply FILE --dir NODEDIR` there)");
}

std::string waits_for(const api::Keys& keys) {
  return naming("; waits for ", keys.laggards) + naming("; not heard yet: ", keys.unheard) +
         (keys.expired.empty() ? "" : "; ") + expired_text(keys);
}

class Rotation {
 public:
  explicit Rotation(const RotationOrder& order) : o_(order) {}

  Fallible<RotationResult> run() {
    BOOST_OUTCOME_TRYV(wait_for_interval());
    BOOST_OUTCOME_TRY(const auto before, ask_keys(o_.dir));
    begun_ = Steady::now();
    BOOST_OUTCOME_TRY(const auto begun, call_agent(o_.dir, o_.request));
    out_.epoch = begun.epoch;
    BOOST_OUTCOME_TRYV(wait_for_holders());
    out_.seconds = std::chrono::duration<double>(Steady::now() - begun_).count();
    if (!o_.keep) {
      BOOST_OUTCOME_TRYV(retire());
    }
    BOOST_OUTCOME_TRY(const auto after, ask_keys(o_.dir));
    if (api::Texts notes = rotation_notes(before, after); !notes.empty()) out_.notes = std::move(notes);
    return std::move(out_);
  }

 private:
  std::string hint() const { return "; see `quorumor keys status --dir " + shell_word(o_.dir) + "`"; }

  Fallible<api::Received<api::Keys>> look() {
    BOOST_OUTCOME_TRY(auto keys, ask_keys(o_.dir));
    const api::KeyEpoch* own = find_epoch(keys, out_.epoch);
    if (own != nullptr && !o_.quiet) {
      live_.show(keys_text(keys), "epoch " + out_.epoch + ": " + text(own->holders) + " of " + text(keys.alive) +
                                      " hold it, " + text(own->users) + " others use it" + waits_for(keys) + "\n");
    }
    return keys;
  }

  Fallible<void> wait_for_interval() {
    for (bool said = false;; said = true) {
      BOOST_OUTCOME_TRY(const auto keys, ask_keys(o_.dir));
      const auto wait = std::chrono::milliseconds(keys.rotation_allowed_in_ms);
      if (wait.count() <= 0 || !keys.keymaster) return success();  // the agent says why it refuses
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
      const api::KeyEpoch* own = find_epoch(keys, out_.epoch);
      if (own == nullptr) return fail("epoch " + out_.epoch + " was replaced by another rotation's epoch" + hint());
      out_.holders = own->holders;
      out_.alive = keys.alive;
      if (own->holders >= keys.alive) return success();
      if (Steady::now() < give_up) continue;
      return fail("not every alive member holds epoch " + out_.epoch + " in time: " + text(own->holders) + " of " +
                  text(keys.alive) + waits_for(keys) +
                  ". Members that hold it use it, and no older epoch is retired, so nothing is lost; continue with "
                  "`quorumor keys retire " +
                  text(out_.epoch.value() - 1) + "`" + hint());
    }
  }

  // Whatever is older than this rotation's epoch and not yet retired. Each member retires it by itself, once enough
  // others have answered under the new key. The command does not wait for that.
  Fallible<void> retire() {
    const std::uint64_t through = out_.epoch.value() - 1;
    out_.retired_through = api::U64(through);
    BOOST_OUTCOME_TRY(const auto keys, look());
    if (keys.retired_floor.value() >= through) return success();
    return retire_through(o_.dir, through);
  }

  const RotationOrder& o_;
  LiveText live_;
  Steady::time_point begun_;
  RotationResult out_;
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

Fallible<api::Received<api::Keys>> ask_keys(const std::string& dir) { return ask_for(dir, GetKeys{}); }

Fallible<void> retire_through(const std::string& dir, std::uint64_t epoch) {
  BOOST_OUTCOME_TRYV(call_agent(dir, RetireKeys::of(Epoch{epoch})));
  return success();
}

Fallible<std::optional<api::Member>> find_member_of(const std::string& dir, const NodeId& id) {
  BOOST_OUTCOME_TRY(const auto members, ask_members(dir, to_hex(id)));
  for (const api::Member& member : members) {
    if (member.id == to_hex(id)) return std::optional(member);
  }
  return std::optional<api::Member>();
}

std::string keys_text(const api::Keys& keys) {
  std::vector<Row> rows;
  const std::string alive = text(keys.alive);
  for (const api::KeyEpoch& e : keys.epochs) {
    rows.push_back({text(e.epoch), text(e.state), format_age(e.age_ms), text(e.holders) + " of " + alive, text(e.users),
                    text(e.suite), text(e.signer)});
  }
  std::string out = rows.empty()
                        ? "This node holds no epoch yet.\n"
                        : render_table({"EPOCH", "STATE", "AGE", "HELD BY", "USED BY", "SUITE", "SIGNED BY"}, rows);
  if (!rows.empty()) out += "chain: " + printable(text(keys.chain)) + "\n";
  if (keys.protection) out += "protection: " + printable(protection_summary(*keys.protection)) + "\n";
  for (const std::string& line : protection_notes(keys, /*lists_all=*/true)) out += line + "\n";
  for (const api::ForeignChain& c : keys.foreign_chains) {
    out += "another chain, which does not meet this one: " + printable(text(c.chain)) + ", epoch " + text(c.epoch) +
           ", shown by " + printable(text(c.shown_by)) +
           "\n  to merge the halves, run `quorumor keys adopt CHAIN --dir NODEDIR` at each member of one, with the "
           "chain of the other; if this node was only offline, follow `quorumor check --dir NODEDIR` instead\n";
  }
  out += naming("lacks the newest: ", keys.laggards, "\n");
  out += naming("has not told this node yet what it holds: ", keys.unheard, "\n");
  if (!keys.expired.empty()) out += complete_suggestions(expired_text(keys)) + "\n";
  if (const auto& r = keys.retirement) {
    out += "retirement through " + text(r->through) + " is announced; here it waits for " +
           (r->newer_key ? "answers under a newer key: " + text(r->acked) + " of " + text(r->needed) : "a newer key") +
           "\n";
  }
  if (keys.rotates_in_ms) out += "this node rotates by itself in " + format_age(*keys.rotates_in_ms) + "\n";
  return out;
}

Fallible<RotationResult> run_rotation(const RotationOrder& order) { return Rotation(order).run(); }

}  // namespace quorumor
