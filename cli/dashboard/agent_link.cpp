#include "cli/dashboard/agent_link.h"

#include "base/utf8.h"
#include "cli/agent/check_view.h"
#include "cli/client/asking.h"
#include "cli/client/http_response.h"
#include "node/api/readings.h"
#include "services/keys/keymaster/operations.h"

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

namespace quorumor::dashboard {
namespace {

constexpr std::size_t kWaitingMax = 64;
constexpr std::size_t kKeptMax = 16;
constexpr std::size_t kEventsOfKindMax = 100, kRoutineEventsOfKindMax = 20;
constexpr std::array<std::string_view, 5> kRoutineEvents{"state", "updated", "user_event", "query", "message"};
constexpr std::size_t kShownValueMax = 256;           // bytes
constexpr std::size_t kAnswerMax = 32 * 1024 * 1024;  // bytes; 16,384 members take 8 MB without tags
constexpr std::chrono::seconds kAgentTimeout{3};
constexpr std::chrono::milliseconds kReuseTime{250};

// Empty if the field is missing or is not a string.
std::string_view string_field(const boost::json::value& line, const char* name) {
  const boost::json::value* const field = line.is_object() ? line.get_object().if_contains(name) : nullptr;
  if (field == nullptr || !field->is_string()) return {};
  return {field->get_string().data(), field->get_string().size()};
}

boost::json::object summarize_key(const boost::json::value& line) {
  const std::string_view value = string_field(line, "value");
  const bool is_text = string_field(line, "value_encoding") == "text";  // otherwise base64
  boost::json::object out;
  out["key"] = string_field(line, "key");
  out["size"] = is_text ? value.size() : value.substr(0, value.find('=')).size() * 3 / 4;
  if (is_text && value.size() <= kShownValueMax) out["value"] = value;
  return out;
}

// `answers`: those of GetStatus, GetKeys, GetMembers and GetAccess. The last one may be an error.
JsonAnswer judge_answers(const std::vector<JsonAnswer>& answers, const std::filesystem::path& directory) {
  for (std::size_t i = 0; i + 1 < answers.size(); ++i) {
    if (answers[i].status != 200) return answers[i];
  }
  const auto status = read_answer<api::Received<api::Status>>(*answers[0].body);
  const auto keys = read_answer<api::Keys>(*answers[1].body);
  auto members = read_answer<api::Members>(*answers[2].body);
  const auto access = read_answer<api::GetAccess::Result>(*answers[3].body);
  if (!status || !keys || !members) return error_answer(500, "the agent's answer has an unknown format");
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory, error);
  const auto findings =
      find_all_faults(status.value(), keys.value(), std::move(members).value(),
                      access && answers[3].status == 200 ? std::optional(access.value()) : std::nullopt,
                      error ? std::nullopt : std::optional<std::uint64_t>(space.available), CheckLimits{});
  return {200, std::make_shared<const std::string>(valid_utf8(boost::json::serialize(findings_json(findings))) + "\n")};
}

}  // namespace

JsonAnswer summarize_state(const JsonAnswer& lines) {
  if (lines.status != 200) return lines;
  boost::json::array keys;
  std::string_view rest = *lines.body;
  for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    boost::system::error_code ignored;
    const boost::json::value line = boost::json::parse(rest.substr(0, end), ignored);
    if (!string_field(line, "key").empty()) keys.emplace_back(summarize_key(line));
    rest.remove_prefix(end + 1);
  }
  boost::json::object body;
  body["keys"] = std::move(keys);
  return {200, std::make_shared<const std::string>(boost::json::serialize(body) + "\n")};
}

JsonAnswer error_answer(unsigned status, std::string_view message) {
  boost::json::object body;
  body["error"] = message;
  return {status, std::make_shared<const std::string>(valid_utf8(boost::json::serialize(body)) + "\n")};
}

// One GET on a connection of its own.
class AgentLink::Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  using Status = HttpResponseReader::Status;
  // Called after each read, and for the last time when status() is `done` or `bad`.
  using Progress = std::function<void(Exchange&)>;

  Exchange(boost::asio::io_context& loop, const std::string& target, Progress progress)
      : socket_(loop),
        deadline_(loop),
        request_("GET " + target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"),
        progress_(std::move(progress)) {}

  void begin(const std::string& path) {
    socket_.async_connect(Local::endpoint(path), [self = shared_from_this()](Error error) {
      if (error) return self->advance(Status::bad);
      boost::asio::async_write(self->socket_, boost::asio::buffer(self->request_), [self](Error failed, std::size_t) {
        failed ? self->advance(Status::bad) : self->read();
      });
    });
  }
  void fail_after(std::chrono::seconds time) {
    deadline_.expires_after(time);
    deadline_.async_wait([self = shared_from_this()](Error error) {
      if (!error) self->advance(Status::bad);
    });
  }
  // Ends it without a further call of `progress`.
  void cancel() {
    if (status_ == Status::need_more) status_ = Status::bad;
    Error ignored;
    socket_.close(ignored);
    deadline_.cancel();
  }

  Status status() const noexcept { return status_; }
  HttpResponseReader& response() noexcept { return response_; }

 private:
  using Local = boost::asio::local::stream_protocol;
  using Error = boost::system::error_code;

  void read() {
    socket_.async_read_some(boost::asio::buffer(piece_), [self = shared_from_this()](Error error, std::size_t size) {
      const bool is_bad = error || self->response_.body().size() > kAnswerMax;
      self->advance(is_bad ? Status::bad : self->response_.feed({self->piece_.data(), size}));
    });
  }
  void advance(Status next) {
    if (status_ != Status::need_more) return;
    status_ = next;
    next == Status::need_more ? read() : cancel();
    progress_(*this);
  }

  Local::socket socket_;
  boost::asio::steady_timer deadline_;
  std::string request_;
  Progress progress_;
  HttpResponseReader response_;
  Status status_ = Status::need_more;
  std::array<char, 16 * 1024> piece_{};
};

void AgentLink::use_socket(const std::string& path) {
  if (std::exchange(socket_, path) == path) return;
  kept_.clear();
  events_.clear();
  follow_events();
}

void AgentLink::get(std::string target, Done done) {
  if (waiting_.size() >= kWaitingMax) return done(error_answer(503, "the dashboard is busy; try again"));
  waiting_.push_back({std::move(target), std::move(done)});
  if (waiting_.size() == 1) ask_next();
}

void AgentLink::check(const Done& done) {
  const std::array targets{request_of(api::GetStatus{}).target, request_of(GetKeys{}).target,
                           request_of(api::GetMembers{}).target, request_of(api::GetAccess{}).target};
  const auto answers = std::make_shared<std::vector<JsonAnswer>>(targets.size());
  for (std::size_t i = 0; i < targets.size(); ++i) {
    get(targets[i], [answers, i, done, socket = std::filesystem::path(socket_)](const JsonAnswer& answer) {
      (*answers)[i] = answer;
      if (std::ranges::count(*answers, 0U, &JsonAnswer::status) == 0)
        done(judge_answers(*answers, socket.parent_path()));
    });
  }
}

void AgentLink::ask_next() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const auto kept = kept_.find(waiting_.front().target);
    if (kept == kept_.end() || kept->second.until <= std::chrono::steady_clock::now()) break;
    waiting_.front().done(kept->second.answer);
  }
  if (waiting_.empty()) return;
  const auto exchange = std::make_shared<Exchange>(loop_, waiting_.front().target, [this](auto& e) { on_answer(e); });
  exchange->begin(socket_);
  exchange->fail_after(kAgentTimeout);
}

void AgentLink::on_answer(Exchange& exchange) {
  if (exchange.status() == Exchange::Status::need_more) return;
  if (exchange.status() == Exchange::Status::bad) {  // all fail together, or each would wait for its own timeout
    const JsonAnswer failure = error_answer(502, "the agent does not answer; check whether it runs");
    for (const Waiting& request : std::exchange(waiting_, {})) request.done(failure);
    return;
  }
  const JsonAnswer answer{static_cast<unsigned>(exchange.response().status()),
                          std::make_shared<const std::string>(std::move(exchange.response().body()))};
  if (kept_.size() >= kKeptMax) kept_.clear();
  kept_[waiting_.front().target] = {std::chrono::steady_clock::now() + kReuseTime, answer};
  waiting_.front().done(answer);
  waiting_.pop_front();
  ask_next();
}

JsonAnswer AgentLink::events() {
  std::string list;
  for (const KeptEvent& event : events_) list.append(list.empty() ? "" : ",").append(event.json);
  if (!follower_ || follower_->status() != Exchange::Status::need_more) follow_events();
  return {200, std::make_shared<const std::string>("[" + list + "]\n")};
}

// The stream begins with the oldest event that the agent holds.
void AgentLink::follow_events() {
  if (follower_) follower_->cancel();
  is_first_event_ = true;
  api::FollowEvents all;
  all.since = "0";
  follower_ = std::make_shared<Exchange>(loop_, request_of(all).target, [this](auto& e) { on_events(e); });
  follower_->begin(socket_);
}

void AgentLink::on_events(Exchange& exchange) {
  std::string& lines = exchange.response().body();
  std::size_t begin = 0;
  for (std::size_t end = lines.find('\n'); end != std::string::npos; end = lines.find('\n', begin)) {
    keep_event(std::string_view(lines).substr(begin, end - begin));
    begin = end + 1;
  }
  lines.erase(0, begin);
}

void AgentLink::keep_event(std::string_view line) {
  boost::system::error_code ignored;
  boost::json::value value = boost::json::parse(line, ignored);
  boost::json::object* const fields = value.if_object();
  if (fields == nullptr || !fields->contains("seq")) return;  // such as the error that ends a stream
  for (auto& field : *fields) {
    if (boost::json::object* const part = field.value().if_object()) part->erase("payload");
  }
  KeptEvent event{std::string(string_field(value, "event")), std::string(string_field(value, "time")),
                  boost::json::serialize(value)};
  // A new stream repeats the events that the agent still holds. Older ones exist only here.
  if (std::exchange(is_first_event_, false))
    std::erase_if(events_, [&event](const KeptEvent& kept) { return kept.time >= event.time; });
  const std::size_t most =
      std::ranges::count(kRoutineEvents, event.kind) > 0 ? kRoutineEventsOfKindMax : kEventsOfKindMax;
  if (std::cmp_greater_equal(std::ranges::count(events_, event.kind, &KeptEvent::kind), most))
    events_.erase(std::ranges::find(events_, event.kind, &KeptEvent::kind));
  events_.push_back(std::move(event));
}

}  // namespace quorumor::dashboard
