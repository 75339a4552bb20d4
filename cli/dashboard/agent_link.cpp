#include "cli/dashboard/agent_link.h"

#include "base/utf8.h"
#include "cli/client/http_response.h"
#include "node/api/readings.h"

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <array>
#include <optional>
#include <utility>

namespace quorumor::dashboard {
namespace {

constexpr std::size_t kWaitingMax = 64;
constexpr std::size_t kKeptMax = 16;
constexpr std::size_t kEventsMax = 100;
constexpr std::size_t kShownValueMax = 256;           // bytes
constexpr std::size_t kAnswerMax = 32 * 1024 * 1024;  // bytes; 16,384 members take 8 MB without tags
constexpr std::chrono::seconds kAgentTimeout{3};
constexpr std::chrono::milliseconds kReuseTime{250};

// Empty if the line is not an event, such as the error that ends a stream.
std::optional<std::string> without_payload(std::string_view line) {
  boost::system::error_code ignored;
  boost::json::value value = boost::json::parse(line, ignored);
  boost::json::object* const event = value.if_object();
  if (event == nullptr || !event->contains("seq")) return std::nullopt;
  for (auto& field : *event) {
    if (boost::json::object* const part = field.value().if_object()) part->erase("payload");
  }
  return boost::json::serialize(value);
}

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
  follow_events();
}

void AgentLink::get(std::string target, Done done) {
  if (waiting_.size() >= kWaitingMax) return done(error_answer(503, "the dashboard is busy; try again"));
  waiting_.push_back({std::move(target), std::move(done)});
  if (waiting_.size() == 1) ask_next();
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
  for (const std::string& event : events_) list.append(list.empty() ? "" : ",").append(event);
  if (!follower_ || follower_->status() != Exchange::Status::need_more) follow_events();
  return {200, std::make_shared<const std::string>("[" + list + "]\n")};
}

// The stream begins with the oldest event that the agent holds.
void AgentLink::follow_events() {
  if (follower_) follower_->cancel();
  events_.clear();
  api::FollowEvents all;
  all.since = "0";
  follower_ = std::make_shared<Exchange>(loop_, request_of(all).target, [this](auto& e) { on_events(e); });
  follower_->begin(socket_);
}

void AgentLink::on_events(Exchange& exchange) {
  std::string& lines = exchange.response().body();
  std::size_t begin = 0;
  for (std::size_t end = lines.find('\n'); end != std::string::npos; end = lines.find('\n', begin)) {
    if (auto event = without_payload(std::string_view(lines).substr(begin, end - begin))) {
      events_.push_back(std::move(*event));
    }
    if (events_.size() > kEventsMax) events_.pop_front();
    begin = end + 1;
  }
  lines.erase(0, begin);
}

}  // namespace quorumor::dashboard
