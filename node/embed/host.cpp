// Passes the core's events to the program's callbacks, and the program's answers back (facade.h).
#include "node/embed/facade.h"
#include "node/embed/told.h"
#include "node/embed/told_views.h"
#include "node/io/runtime/event_name.h"
#include "services/events/operations.h"
#include "services/messages/operations.h"
#include "services/state/state_change.h"
#include "services/views/view_notices.h"

#include <algorithm>

namespace quorumor {

// A query that waits for its Reply. Any thread may use it, and it may outlive the host.
class Host::OpenQuery {
 public:
  OpenQuery(std::weak_ptr<Host> host, Delivery query) : host_(std::move(host)), query_(std::move(query)) {}
  OpenQuery(const OpenQuery&) = delete;
  OpenQuery& operator=(const OpenQuery&) = delete;
  ~OpenQuery() {
    try {
      end(AnswerStatus::failed, {});
    } catch (const std::exception&) {
      // Out of memory: the asker's timeout ends the query.
    }
  }

  void end(AnswerStatus status, std::string payload) {
    const std::shared_ptr<Host> host = host_.lock();
    if (has_ended_.exchange(true) || !host) return;
    Driver& driver = host->driver();
    driver.post([&driver, query = query_, status, bytes = make_payload(std::move(payload))] {
      driver.begin_if_open(SendAnswer{query, status, bytes});
    });
  }
  // Requires: called where the core runs, outside any sink. So it precedes a later answer, and never follows one.
  void tell_working(Driver& driver) const {
    if (!has_ended_) driver.begin_if_open(SendAnswer{query_, AnswerStatus::working});
  }

 private:
  std::weak_ptr<Host> host_;
  Delivery query_;
  std::atomic<bool> has_ended_ = false;
};

void Host::notice(const Notice& notice) {
  if (callbacks_->on_notice) guard("on_notice", [&] { callbacks_->on_notice(notice); });
}

void Host::say(const char* kind, const std::string& line) {
  Notice out;
  out.at = std::chrono::system_clock::time_point{driver().wall_now().time_since_epoch()};
  out.kind = kind;
  out.reason = line;
  log(out);
  notice(out);
}

void Host::note_seldom(const std::string& topic, const std::string& line) {
  if (notes_.admit(topic, Instant{driver().wall_now().time_since_epoch()})) say("note", line);
}

void Host::tell(const Report& report, WallTime at) {
  if (!report.is_delivery()) return tell_notice(report.notice(), at);
  const Delivery& event = report.delivery();
  if (event.kind == Delivery::Kind::user_event) return tell_event(event);
  if (event.kind == Delivery::Kind::query) return callbacks_->on_question ? tell_question(event) : tell_query(event);
  if (event.kind == kMessageNotice) {
    if (callbacks_->on_message)
      guard("on_message", [&] { callbacks_->on_message(to_header(event), to_payload(event)); });
    return;
  }
  if (event.kind == kStateNotice) {
    if (callbacks_->on_state) guard("on_state", [&] { callbacks_->on_state(to_state_update(event)); });
    return;
  }
  // Other deliveries, such as the results of health checks, have no callback of their own.
  tell_notice(Event{event, event_reason(report)}, at);
}

void Host::tell_notice(const Event& event, WallTime at) {
  if (const NewView* const news = new_view_in(event)) {
    if (callbacks_->on_view) guard("on_view", [&] { callbacks_->on_view(to_view(*news->view, driver().core().id())); });
    return;
  }
  if (event.kind == Event::Kind::left) {
    leave_ = event.reason == "acknowledged" ? Leave::acknowledged : Leave::unacknowledged;
    wake();
  }
  Notice out = to_notice(event, at);
  using Kind = Event::Kind;
  if (event.kind == Kind::join_failed || event.kind == Kind::join_refused || event.kind == Kind::seed_refused) {
    join_problem_ = out.kind + " at " + out.endpoint + ": " + out.reason;
  }
  if (hyphenates_) std::replace(out.kind.begin(), out.kind.end(), '_', '-');
  if (hyphenates_ && !out.endpoint.empty()) out.reason += " (" + out.endpoint + ")";
  notice(out);
}

// Released programs rely on the limit of on_event, so a large event must never reach it.
void Host::tell_event(const Delivery& event) {
  if (callbacks_->on_payload) {
    guard("on_payload", [&] { callbacks_->on_payload(to_header(event), to_payload(event)); });
  } else if (callbacks_->on_event && !event.large) {
    guard("on_event", [&] { callbacks_->on_event(to_user_event(event)); });
  } else if (callbacks_->on_event) {
    note_seldom("withheld", "event " + event.topic + " of " + event.name + " has " +
                                std::to_string(event.large->size()) +
                                " bytes and is withheld from on_event; set Callbacks::on_payload to get large events");
  }
}

void Host::tell_query(const Delivery& query) {
  std::optional<std::string> said;
  const auto ask = [&] { said = callbacks_->on_query(to_user_event(query)); };
  if (callbacks_->on_query && !guard("on_query", ask))
    return driver().begin_if_open(SendAnswer{query, AnswerStatus::failed});
  if (!said) return driver().begin_if_open(SendAnswer{query, AnswerStatus::received});
  driver().begin_if_open(SendAnswer{query, AnswerStatus::answered, make_payload(std::move(*said))});
}

void Host::tell_question(const Delivery& query) {
  const auto open = std::make_shared<OpenQuery>(weak_from_this(), query);
  const Reply reply([open](Answer answer) {
    const AnswerStatus status = answer.failed ? AnswerStatus::failed : AnswerStatus::answered;
    open->end(answer.payload ? status : AnswerStatus::received, std::move(answer.payload).value_or(""));
  });
  guard("on_question", [&] { callbacks_->on_question(to_user_event(query), reply); });
  driver().post([this, weak = std::weak_ptr(open)] {
    if (const auto still_open = weak.lock()) still_open->tell_working(driver());
  });
}

void Host::tell_sent(const SendDone& done, const std::string& name, const Fallible<void>& result) {
  if (driver().is_closed()) return;
  const auto failure = result ? std::nullopt : std::optional(result.error().message);
  if (done) {
    guard("the SendDone", [&] { done(failure); });
  } else if (failure) {
    const std::string line = "message " + name + " has failed: " + *failure;
    note_seldom(line, line);
  }
}

}  // namespace quorumor
