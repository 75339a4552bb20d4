#include "agent/handlers/handlers.h"

#include "agent/handlers/lane.h"
#include "node/core/services.h"
#include "services/access/access.h"
#include "services/events/event_store.h"
#include "services/state/operations.h"
#include "services/state/state_change.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace quorumor {
namespace {

// Long enough for events that come together to become one run; nobody waits for a handler that is so much later.
constexpr Duration kGather = 100ms;
// Not every change of the table has a notice: a member is met, or an address arrives, without one. So the roster is
// also updated at this interval, and every kGather while it expects a join.
constexpr Duration kRosterInterval = 1s;
// Stored runs wait this long after the first sync. The renewals that remove roles follow that sync, and so does the
// sync with a second member, which matters if the first is the thief.
constexpr Duration kAfterFirstSync = 2s;
// The evidence that a restored key is deleted often has no notice: a head without keys changes nothing in the core.
constexpr Duration kRestoredInterval = 1s;
// The previous agent gives its handlers 5 s, and kills them 1 s later.
constexpr Duration kPreviousAgentPatience = 15s;

// Makes the core report that a key's owner may not run handlers, as it does when the key arrives.
struct ReportIfKeptFromHandlers {
  Delivery change;
  void apply(const Services& services) const { services.get<Access>().admits_to_handlers(AllowKind::state, change); }
};

bool may_still_run(const Access& access, Delivery& event) {
  return access.review(event) && access.may_run_handlers(allow_kind_of(event), event);
}

std::string absolute(const std::string& directory) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(directory, error);
  return error ? directory : path.string();
}

bool wants_roster(const Handler& handler) {
  using enum Event::Kind;
  Event event;
  for (const Event::Kind kind : {member_alive, member_updated, member_failed, member_left, member_forgotten}) {
    event.kind = kind;
    if (handler.wants(event, Vocabulary::serf)) return true;
  }
  return false;
}

}  // namespace

Handlers::Handlers(boost::asio::io_context& loop, Runtime& runtime, const std::string& directory,
                   std::vector<Handler> handlers, Tell tell, Answer answer, std::string pool)
    : loop_(loop),
      runtime_(runtime),
      directory_(absolute(directory)),
      pool_(std::move(pool)),
      tell_(std::move(tell)),
      answer_(std::move(answer)),
      timer_(loop),
      release_timer_(loop),
      restored_timer_(loop),
      runner_([this](HandlerReport report) {
        const std::lock_guard lock{mutex_};
        reports_.push_back(std::move(report));
        if (reports_.size() == 1) boost::asio::post(loop_, [this] { tell_reports(); });
      }) {
  set_handlers(std::move(handlers));
}

Fallible<void> Handlers::check_stored(const StateDirectory& directory) {
  BOOST_OUTCOME_TRYV(read_file(directory.path() / "pending", EventJournal::kFileBytesMax, Privacy::secret));
  return success();
}

Fallible<void> Handlers::resume(const EventRules& rules, std::function<void()> on_rights,
                                Access::HasHandler has_stream) {
  has_stream_ = std::move(has_stream);
  runtime_.call(DeclareHandlers{[this](const Delivery& data) { return is_taken(data); }});
  BOOST_OUTCOME_TRY(const SigningKey identity, runtime_.directory().identity());
  const auto confirm = [this](const std::vector<EventJournal::Confirmation>& items) {
    const std::lock_guard lock{mutex_};
    if (confirmed_.empty()) boost::asio::post(loop_, [this] { confirm_stored(); });
    confirmed_.insert(confirmed_.end(), items.begin(), items.end());
  };
  journal_ = std::make_shared<EventJournal>(runtime_.directory().path() / "pending", identity, confirm);
  BOOST_OUTCOME_TRYV(journal_->lock(kPreviousAgentPatience));
  std::string note;
  BOOST_OUTCOME_TRY(PendingFile stored, journal_->load(note));
  const auto tell = [this](HandlerReport::End end, const std::string& text) { tell_({end, "queue: " + text}); };
  if (!note.empty()) tell(HandlerReport::End::failed, note);
  const std::size_t refused = drop_refused_stored(stored, rules);
  std::size_t runs = 0;
  for (const auto& entry : stored.events) runs += open_runs(entry.second.runs);
  if (runs > 0) {
    tell(HandlerReport::End::done,
         std::to_string(runs) + " runs are left from before the restart; they start once this node has joined");
  }
  state_.restore(std::move(stored.keys));
  const bool has_dropped = runner_.resume(journal_, std::move(stored), environment());
  tell_reports();  // a run that is given up is in the log before the next crash
  review_restored_keys();
  runtime_.call(WatchRights{[this, on_rights = std::move(on_rights)] {
    if (on_rights) on_rights();
    if (!std::exchange(is_review_due_, true)) runtime_.post([this] { drop_refused(); });
  }});
  runtime_.call(WatchCalls{[this](WatchCalls::Change change) { runner_.on_calls_changed(change); }});
  BOOST_OUTCOME_TRY(const auto copy, journal_->end_load(refused > 0 || has_dropped));
  if (!copy.empty()) {
    tell(HandlerReport::End::failed, "the dropped runs are kept in " + copy.string() +
                                         "; to run them, stop the agent, correct its configuration, and rename that "
                                         "file to `pending`");
  }
  return success();
}

// Returns the number of dropped runs.
std::size_t Handlers::drop_refused_stored(PendingFile& stored, const EventRules& rules) {
  std::size_t refused = 0;
  RunCounts counts;
  for (auto at = stored.events.begin(); at != stored.events.end();) {
    const auto item = at++;
    if (!item->second.event.is_delivery()) continue;
    Delivery& event = item->second.event.delivery();
    access().rights.infer_signatures(event);
    if (rules.admits(event) && may_still_run(access(), event)) continue;
    refused += open_runs(item->second.runs);
    counts[occasion_of(event, std::nullopt).description()] += open_runs(item->second.runs);
    for (const auto& run : item->second.runs) journal_->mark(item->first, run.first, kRunDone);
    stored.events.erase(item);
  }
  if (refused == 0) return 0;
  tell_({HandlerReport::End::failed, "queue: " + std::to_string(refused) +
                                         " stored runs are dropped, because [events] or [[allow]] refuses them, or "
                                         "their sender is not trusted, or its credential has ended: " +
                                         counted_runs_text(counts)});
  return refused;
}

void Handlers::review_restored_keys() {
  if (!state_.has_restored()) return;
  restored_timer_.expires_after(kRestoredInterval);
  restored_timer_.async_wait([this](boost::system::error_code error) {
    if (error || has_ended_) return;
    for (const Delivery& change : state_.review_restored(runtime_.core().services())) offer_if_wanted(change);
    review_restored_keys();
  });
}

void Handlers::confirm_stored() {
  std::vector<EventJournal::Confirmation> items;
  {
    const std::lock_guard lock{mutex_};
    items.swap(confirmed_);
  }
  for (const auto& item : items)
    item.is_refused ? runtime_.refuse(item.inbox_number) : runtime_.take(item.inbox_number);
}

Fallible<std::size_t> Handlers::suspend() {
  Fallible<std::size_t> kept = runner_.suspend();
  confirm_stored();
  return kept;
}

void Handlers::drop_refused() {
  is_review_due_ = false;
  runner_.drop_refused([this](Delivery& event) { return may_still_run(access(), event); });
  for (const Delivery& change : state_.review(access(), StateFilter::Changed::rights)) offer_if_wanted(change);
}

void Handlers::release_stored_runs() {
  release_timer_.expires_after(kAfterFirstSync);
  release_timer_.async_wait([this](boost::system::error_code error) {
    if (error || has_ended_) return;
    drop_refused();
    runner_.release_stored();
  });
}

void Handlers::reload(std::vector<Handler> handlers) {
  drop_refused();
  look(!runner_.is_backed_up());  // earlier changes belong to the old handlers
  set_handlers(std::move(handlers));
  for (const Delivery& change : state_.review(access(), StateFilter::Changed::rules)) {
    offer_if_wanted(change, change.large ? Audience::other_handlers : Audience::all);
  }
  offer_the_present();
}

void Handlers::offer_the_present() {
  offer_members(merge_news({}, roster_.joins()), Audience::new_handlers);
  if (view_) offer_if_wanted(*view_, Audience::new_handlers);
  for (const auto& entry : checks_) offer_if_wanted(entry.second, Audience::new_handlers);
  for (const StateView& state : runtime_.core().read(ReadStates{})) {
    Delivery owner;
    owner.id = state.id;
    owner.name = state.member;
    owner.senders = {access().find_principal(state.id).value_or(Principal{})};
    for (const auto& [key, value] : state.values) {
      const Delivery change = state_key_event(owner, {key, value});
      if (!runner_.is_new(change)) continue;
      if (state_.pass(access(), change)) {
        offer_if_wanted(change, Audience::new_handlers);
      } else {
        runtime_.call(ReportIfKeptFromHandlers{change});
      }
    }
  }
}

void Handlers::keep_if_present(const Report& event) {
  if (event->kind == kChecksNotice) {
    checks_.erase(event->id);
    if (event.large()) checks_.emplace(event->id, event);
  } else if (!event.is_delivery() && std::holds_alternative<NewView>(event.notice().detail)) {
    view_ = event.notice();
    alternative<NewView>(view_->detail).before = nullptr;
  }
}

void Handlers::set_handlers(std::vector<Handler> handlers) {
  wants_roster_ = std::any_of(handlers.begin(), handlers.end(), wants_roster);
  runner_.replace(std::move(handlers));
  if (wants_roster_) look_within(kGather);
}

void Handlers::tell_reports() {
  std::vector<HandlerReport> reports;
  {
    const std::lock_guard lock{mutex_};
    reports.swap(reports_);
  }
  for (HandlerReport& report : reports) {
    tell_(report);
    if (!report.query) continue;
    if (report.query->kind == kCallNotice) {
      const CallEnding ending =
          report.answer.status == AnswerStatus::answered ? CallEnding::answered : CallEnding::failed;
      runtime_.begin_if_open(AnswerCall{report.query->sequence, report.not_run.value_or(ending),
                                        make_payload(std::move(report.answer.text)), report.keeps_slot});
    } else {
      answer_(*report.query, report.answer.status, as_bytes(report.answer.text));
    }
  }
}

void Handlers::on_call(const Report& call) {
  const bool is_wanted = runner_.is_wanted(call);
  const auto served = runtime_.core().read(ReadServedCall{call.delivery().sequence});
  if (is_wanted && may_run(call) && offer(occasion_of(call, std::nullopt), served)) return;
  runtime_.begin_if_open(
      AnswerCall{call.delivery().sequence, is_wanted ? CallEnding::not_sent : CallEnding::no_handler});
}

bool Handlers::may_run(const Report& event) const {
  if (!event.is_delivery() || signatures_of(event.delivery()) == nullptr) return true;
  return access().may_run_handlers(allow_kind_of(event.delivery()), event.delivery());
}

// The core has reported the refusal.
void Handlers::on_refused(const Delivery& data) {
  is_taken(data) ? runtime_.refuse(data.inbox_number) : runtime_.take(data.inbox_number);
  if (data.kind != Delivery::Kind::query) return;
  if (is_taken(data)) return answer_(data, AnswerStatus::failed, as_bytes(kRefusedAnswer));
  answer_(data, AnswerStatus::received, {});
}

void Handlers::on_state_key(const Delivery& change) {
  if (!runner_.is_wanted(change)) return state_.forget(change);
  if (const auto passed = state_.pass(access(), change)) offer_if_wanted(*passed);
}

// The journal confirms an item that a handler has got.
void Handlers::on_stored(const Report& item) {
  const bool is_repeat = item.is_delivery() && journal_->is_repeat(item.delivery());
  if (!is_repeat && runner_.is_wanted(item) && offer(occasion_of(item, std::nullopt))) return;
  if (item.is_delivery()) runtime_.take(item.delivery().inbox_number);
}

void Handlers::on_event(const Report& event) {
  if (event->kind == kCallNotice) return on_call(event);
  if (!may_run(event)) return on_refused(event.delivery());
  if (backlog_of(event->kind) == Backlog::stored) return on_stored(event);
  if (event->kind == Event::Kind::joined) release_stored_runs();
  if (event->kind == Event::Kind::member_forgotten) state_.on_forgotten(event->id);
  keep_if_present(event);
  if (event->kind == kStateNotice) {
    return declared_notice(kStateNotice)->split(event, [this](const Report& key) { on_state_key(key.delivery()); });
  }
  if (const NoticeType* const notice = declared_notice(event->kind);
      notice != nullptr && notice->backlog != Backlog::member) {
    if (notice->split == nullptr) return offer_if_wanted(event);
    return notice->split(event, [this](const Report& part) { offer_if_wanted(part); });
  }
  const bool is_wanted = runner_.is_wanted(event);
  if (event->kind == Delivery::Kind::query) {
    Occasion query = occasion_of(event, std::nullopt);
    // This clock may be ahead of the sender's, and that must not shorten the timeout.
    query.time_left = event.delivery().sent_at + event.delivery().ttl + EventStore::kSkew - runtime_.wall_now();
    const bool has_room = is_wanted && offer(std::move(query));
    const AnswerStatus begun = has_room ? AnswerStatus::working : AnswerStatus::failed;
    return answer_(event.delivery(), is_wanted ? begun : AnswerStatus::received, {});
  }
  roster_.on_notice(event.notice());
  if (event->id == NodeId{}) {
    if (is_wanted) offer(occasion_of(event, std::nullopt));
    return;
  }
  if (is_wanted) news_.add(runtime_.now(), event.notice());
  if (is_wanted || wants_roster_) look_within(kGather);
}

void Handlers::offer_if_wanted(const Report& event, Audience audience) {
  if (!runner_.is_wanted(event)) return;
  Occasion occasion = occasion_of(event, std::nullopt);
  occasion.audience = audience;
  if (event->kind == kStateNotice) occasion.mark = runtime_.core().read(ReadStateMark{event->id});
  offer(std::move(occasion));
}

const SharedEnvironment& Handlers::environment() {
  std::vector<std::string> own = own_environment(runtime_.credential().name, runtime_.tags());
  own.push_back("QUORUMOR_DIR=" + directory_);
  own.push_back("QUORUMOR_POOL=" + pool_);
  if (!own_environment_ || *own_environment_ != own) {
    own_environment_ = std::make_shared<const std::vector<std::string>>(std::move(own));
  }
  return own_environment_;
}

bool Handlers::offer(Occasion occasion, std::shared_ptr<ServedCall> served) {
  occasion.own_environment = environment();
  return runner_.offer(occasion, std::move(served));
}

void Handlers::offer_members(std::vector<Occasion> lines, Audience audience) {
  for (Occasion& line : lines) {
    line.audience = audience;
    line.own_environment = environment();
  }
  runner_.offer_together(lines);
}

void Handlers::look_within(Duration pause) {
  const auto at = boost::asio::steady_timer::clock_type::now() + pause;
  if (has_ended_ || (is_armed_ && timer_.expiry() <= at)) return;
  is_armed_ = true;
  timer_.expires_at(at);
  timer_.async_wait([this](boost::system::error_code error) {
    if (error || has_ended_) return;
    is_armed_ = false;
    look(wants_roster_ && !runner_.is_backed_up());
    if (!news_.empty()) look_within(kGather);
    if (wants_roster_) look_within(roster_.expects_join() ? kGather : kRosterInterval);
  });
}

void Handlers::look(bool updates_roster) {
  const auto table = [this](const MemberRoster::Visit& visit) { runtime_.core().for_each_member(visit); };
  MemberNews::Known known;
  if (!news_.empty()) {
    table([&](const MemberView& m) {
      if (m.endpoints != nullptr && !m.endpoints->empty() && news_.is_about(m.id)) known[m.id] = handler_member(m);
    });
  }
  const auto changes = updates_roster ? roster_.update(table) : std::vector<MemberRoster::Change>{};
  offer_members(merge_news(news_.take(runtime_.now(), known), changes), Audience::all);
}

void Handlers::flush() {
  has_ended_ = true;
  timer_.cancel();
  release_timer_.cancel();
  restored_timer_.cancel();
  look(wants_roster_);
}

void Handlers::finish() {
  runner_.finish(Duration{});
  tell_reports();
}

std::vector<HandlerTrigger> triggers_of(const std::vector<Handler>& handlers) {
  std::vector<HandlerTrigger> out;
  for (const Handler& handler : handlers) {
    for (const Trigger& trigger : handler.on) out.push_back({name_of(handler), trigger.word, trigger.topic});
  }
  return out;
}

}  // namespace quorumor
