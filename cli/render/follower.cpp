#include "cli/render/follower.h"

#include "agent/process/process_tree.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/common/answer.h"

#include <sys/signalfd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <thread>
#include <utility>

namespace quorumor::render {
namespace {

constexpr Duration kLookPause = 250ms;
constexpr int kPauseFactor = 10;  // times the length of a look, so that a long member list does not occupy the agent
constexpr Duration kLookPauseMax = 5s;
// While nothing changes, the follower compares the agent's digest and the file at this interval.
constexpr Duration kCheckInterval = 4s;
// It also looks again after so many times the length of a look, because new access rules hide state without a notice.
constexpr int kRestFactor = 5000;
constexpr Duration kRestMax = 2min;
constexpr Backoff::Range kRetryPauses{1s, 30s};
constexpr std::size_t kWarningsMax = 65'536;

void tell(const std::string& line) { std::fprintf(stderr, "quorumor: %s\n", valid_utf8(one_line(line)).c_str()); }

sigset_t only_hangup() {
  sigset_t out;
  sigemptyset(&out);
  sigaddset(&out, SIGHUP);
  return out;
}

bool has_hangup_within(Duration pause) {
  const sigset_t hangup = only_hangup();
  const timespec time{static_cast<time_t>(pause / 1s), static_cast<long>(std::chrono::nanoseconds(pause % 1s).count())};
  return ::sigtimedwait(&hangup, nullptr, &time) == SIGHUP;
}

}  // namespace

Fallible<Listing> list_once(AgentReader& reader, const Lister& lister) {
  for (;;) {
    BOOST_OUTCOME_TRY(const std::optional<Snapshot> snapshot, reader.look());
    if (snapshot) {
      Listing out = lister.list(*snapshot);
      for (const std::string& problem : out.problems) warn(problem);
      if (out.entries.empty()) warn(out.why_empty);
      return out;
    }
    std::this_thread::sleep_for(kLookPause);
  }
}

Entries entries_of(const Listing& listing) {
  Entries out;
  out.reserve(listing.entries.size());
  for (const Entry& entry : listing.entries) out.push_back(&entry);
  return out;
}

void Follower::Retry::on_failure() { at_ = Steady::now() + backoff_.next(kRetryPauses); }

Fallible<void> Follower::run_once() {
  BOOST_OUTCOME_TRY(const Listing listing, list_once(reader_, lister_));
  BOOST_OUTCOME_TRY(const Published published, publisher_.publish(entries_of(listing)));
  announce(published);
  return publisher_.finish();
}

void Follower::hold_hangups() {
  const sigset_t hangup = only_hangup();
  ::sigprocmask(SIG_BLOCK, &hangup, nullptr);
}

void Follower::run(const std::function<Fallible<void>()>& reread) {
  const sigset_t hangup = only_hangup();
  const Descriptor hangups(::signalfd(-1, &hangup, SFD_CLOEXEC));  // only polled
  for (;;) {
    ChangeWatch changes = reader_.watch();
    const Steady::time_point begun = Steady::now();
    const Fallible<std::optional<Snapshot>> seen = reader_.look();
    const Duration took = Steady::now() - begun;
    if (!seen) {
      if (!std::exchange(is_agent_away_, true)) warn("the file stays as it is: " + seen.error().message);
    } else if (const std::optional<Snapshot>& snapshot = seen.value()) {
      if (std::exchange(is_agent_away_, false)) tell("the agent is ready, and the file follows it");
      on_listing(lister_.list(*snapshot));
    }
    run_command();
    reap_children();
    const bool may_rest = seen && seen.value() && !seen.value()->is_asking && !waiting_since_;
    if (has_hangup_within(std::clamp(kPauseFactor * took, kLookPause, kLookPauseMax)) ||
        (may_rest && rest(changes, std::min(kRestFactor * took, kRestMax), hangups.get()))) {
      on_reread(reread());
    }
  }
}

// Returns when another look is needed, and after `time` at the latest. True after a SIGHUP.
bool Follower::rest(ChangeWatch& changes, Duration time, int hangups) {
  Steady::time_point until = Steady::now() + time;
  if (is_file_behind_) until = std::min(until, write_retry_.due_at());
  if (is_command_failing_) until = std::min(until, command_retry_.due_at());
  for (;;) {
    const Duration left = until - Steady::now();
    if (left <= 0s || !changes.stays_unchanged(std::min(left, kCheckInterval), hangups)) return false;
    if (has_hangup_within({})) return true;
    if (!is_file_behind_ && !publisher_.file().holds(content_.value_or(""))) return false;
    reap_children();
  }
}

void Follower::on_reread(const Fallible<void>& done) {
  if (!done) return warn("the template stays as it was: " + done.error().message);
  tell("read the template again");
  write_retry_ = command_retry_ = {};
  is_write_failing_ = false;
}

void Follower::on_listing(const Listing& listing) {
  for (const std::string& problem : listing.problems) warn_once(problem);
  const Entries members = entries_of(listing);
  if (!std::exchange(is_empty_, members.empty()) && is_empty_) warn(listing.why_empty);
  const Steady::time_point now = Steady::now();
  if (std::string content = publisher_.content(members); content != content_) {
    content_ = std::move(content);
    changed_at_ = now;
    waiting_since_ = waiting_since_.value_or(now);
    write_retry_ = {};
    is_write_failing_ = false;  // the new content may fail for another reason
  }
  if (waiting_since_ && now - changed_at_ < pacing_.quiet && now - *waiting_since_ < pacing_.delay_max) return;
  waiting_since_.reset();
  if (!write_retry_.is_due()) return;
  const Fallible<Published> published = publisher_.publish(members);
  is_file_behind_ = !published || !published.value().rejected.empty();
  if (is_file_behind_) write_retry_.on_failure();
  if (published) announce(published.value());
  if (!published && !is_write_failing_) warn("the file stays as it is: " + published.error().message);
  is_write_failing_ = !published;
}

void Follower::announce(const Published& published) {
  for (const auto& [member, reason] : published.rejected) warn_once("member " + member + " is left out: ", reason);
  if (!published.has_changed) return;
  tell("wrote " + publisher_.file().path().string() + " with " + std::to_string(published.members) +
       (published.members == 1 ? " member" : " members"));
  command_retry_ = {};
}

void Follower::run_command() {
  if (!command_retry_.is_due()) return;
  const Fallible<void> done = publisher_.finish();
  if (!done) command_retry_.on_failure();
  if (!done && !is_command_failing_) warn(done.error().message + "; it is tried again until it succeeds");
  if (done && is_command_failing_) tell("--exec has succeeded");
  is_command_failing_ = !done;
}

void Follower::warn_once(const std::string& key, const std::string& detail) {
  if (warned_.size() == kWarningsMax) warned_.clear();
  if (warned_.insert(key).second) warn(key + detail);
}

}  // namespace quorumor::render
