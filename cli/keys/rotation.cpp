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
#include <utility>

namespace quorumor {
namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kPollFirst{10}, kPollMost{100};  // the pause doubles
constexpr std::chrono::milliseconds kClockStep{5};
constexpr std::chrono::milliseconds kIntervalPoll{250};
constexpr std::chrono::seconds kWaitSlack{1};  // the default timeout is just the default interval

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
  explicit Rotation(const RotationOrder& order) : o_(order), request_(order.request) {}

  Fallible<RotationResult> run() {
    BOOST_OUTCOME_TRYV(request_.validate());
    BOOST_OUTCOME_TRY(const auto before, ask_keys(o_.dir));
    for (const api::KeyEpoch& epoch : before.epochs) {
      if (epoch.state != "announced") old_keys_.push_back(epoch.commitment);
    }
    BOOST_OUTCOME_TRY(const auto status, ask_status(o_.dir));
    own_name_ = status.name;
    for (bool is_held = false; !is_held;) {
      BOOST_OUTCOME_TRYV(begin_or_follow());
      begun_ = Steady::now();
      BOOST_OUTCOME_TRY(is_held, wait_for_holders());
    }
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

  // The newest epoch, if it meets the request. An older one is never the result: it may have lost a fork.
  const api::KeyEpoch* find_result(const api::Keys& keys) const {
    const auto newest = std::ranges::find(keys.epochs, "newest", &api::KeyEpoch::state);
    if (newest == keys.epochs.end() || std::ranges::count(old_keys_, newest->commitment) > 0) return nullptr;
    const bool is_own = newest->epoch.value() == own_epoch_ && newest->signer == own_name_;
    return is_own || (keys.excludes_revoked && has_parameters(keys, request_.options)) ? &*newest : nullptr;
  }

  Fallible<api::Received<api::Keys>> look() {
    BOOST_OUTCOME_TRY(auto keys, ask_keys(o_.dir));
    const api::KeyEpoch* own = find_result(keys);
    if (own != nullptr && !o_.quiet) {
      live_.show(keys_text(keys), "epoch " + own->epoch + ": " + text(own->holders) + " of " + text(keys.alive) +
                                      " hold it, " + text(own->users) + " others use it" + waits_for(keys) + "\n");
    }
    return keys;
  }

  Fallible<void> begin_or_follow() {
    for (bool said = false;;) {
      BOOST_OUTCOME_TRY(const auto keys, ask_keys(o_.dir));
      if (keys.keymaster && find_result(keys) != nullptr) return success();
      const auto wait = std::chrono::milliseconds(keys.rotation_allowed_in_ms);
      if (wait.count() <= 0 || !keys.keymaster) {  // the agent says why it refuses
        const auto begun = call_agent(o_.dir, o_.request);
        if (begun) {
          own_epoch_ = begun.value().epoch.value();
          return success();
        }
        BOOST_OUTCOME_TRY(const auto then, ask_keys(o_.dir));
        if (then.chain == keys.chain) return begun.error();
        continue;  // another rotation was faster
      }
      const std::string in = format_age(wait.count() + 999);
      if (!o_.patient && waited_ + wait > o_.timeout + kWaitSlack) {
        return fail("the newest epoch is younger than the cluster's minimum interval; rotate in " + in +
                    ", or give a longer --timeout");
      }
      if (!std::exchange(said, true)) tell_of_interval(in);
      // A little longer: clocks are set back by a millisecond now and then.
      const auto pause = std::min<std::chrono::milliseconds>(wait + kClockStep, kIntervalPoll);
      std::this_thread::sleep_for(pause);
      waited_ += pause;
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

  // Returns false if an epoch that does not meet the request has displaced this rotation's.
  Fallible<bool> wait_for_holders() {
    const auto give_up = Steady::now() + o_.timeout;
    for (auto pause = kPollFirst;; pause = std::min(2 * pause, kPollMost)) {
      std::this_thread::sleep_for(pause);
      BOOST_OUTCOME_TRY(const auto keys, look());
      const api::KeyEpoch* const own = find_result(keys);
      if (own == nullptr) return false;
      out_.epoch = own->epoch;
      out_.holders = own->holders;
      out_.alive = keys.alive;
      if (own->holders >= keys.alive && keys.laggards.empty() && keys.unheard.empty()) return true;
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
  RotateKeys request_;  // with its options parsed
  std::string own_name_;
  api::Texts old_keys_;                     // commitments of the keys that the node held at the start
  std::optional<std::uint64_t> own_epoch_;  // the last one that this command has begun
  Duration waited_{};                       // for the minimum interval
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
