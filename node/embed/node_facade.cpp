// quorumor::Node over a Runtime: one thread that runs the loop, and a way to ask it something from any other.
//
// What the thread needs is shared with it (Body), so that a Node may be destroyed from its own callback: the thread
// then ends by itself.
#include "base/rate_limiter.h"
#include "node/api/admin_socket.h"
#include "node/api/runtime_admin.h"
#include "node/embed/library_words.h"
#include "node/embed/told.h"
#include "node/io/blocked_signals.h"
#include "node/io/clock.h"
#include "node/io/runtime/boot.h"
#include "node/io/runtime/runtime.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <condition_variable>
#include <future>
#include <mutex>
#include <thread>

namespace quorumor {

namespace asio = boost::asio;

namespace {

Notice make_note(const char* kind, const std::string& line) {
  Notice out;
  out.at = std::chrono::system_clock::now();
  out.kind = kind;
  out.reason = in_library_words(line);
  return out;
}

Notice hyphenated(Notice notice) {
  std::replace(notice.kind.begin(), notice.kind.end(), '_', '-');
  if (!notice.endpoint.empty()) notice.reason += " (" + notice.endpoint + ")";
  return notice;
}

struct Body {
  asio::io_context loop{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{loop.get_executor()};
  Callbacks callbacks;
  std::unique_ptr<Runtime> runtime;
  std::unique_ptr<RuntimeAdmin> admin;  // none unless the program has asked for one
  bool hyphenates = false;              // NodeOptions::hyphenated_notices
  bool asked_to_leave = false;          // by a command

  std::mutex mutex;
  std::condition_variable changed;
  bool ended = false;        // the thread touches nothing any more
  std::optional<bool> left;  // the leave is done; true: acknowledged
  std::thread::id thread;    // set before the loop runs

  Clock clock;
  RateLimiter thrown{RateLimiter::kNotes};  // what of callback_failures was told
  std::uint64_t callback_failures = 0;

  void notice(const Notice& notice) {
    const auto error = call(callbacks.on_notice, notice);
    if (error) tell_thrown("on_notice", *error);
  }
  template <class What>
  std::optional<std::string> call(const std::function<void(const What&)>& callback, const What& what);
  void tell_thrown(const char* callback, const std::string& error);
  void say(const char* kind, const std::string& line) { notice(make_note(kind, line)); }
  void on_event(const Event& event, WallTime at);
  void answer(const Event& query);
  void leave_by_command();
  void stop_after_leave();
  void renew_later();
  void run();
  void end();
};

// An application's mistake must not silence a member, which would look like its death. What it threw, if it did.
template <class What>
std::optional<std::string> Body::call(const std::function<void(const What&)>& callback, const What& what) {
  if (!callback) return std::nullopt;
  try {
    callback(what);
    return std::nullopt;
  } catch (const std::exception& e) {
    ++callback_failures;
    return e.what();
  } catch (...) {
    ++callback_failures;
    return "what is no std::exception";
  }
}

// The application hears of it by the way that is left, each mistake once in five minutes. If that throws as well, only
// the count says so.
void Body::tell_thrown(const char* callback, const std::string& error) {
  const std::string line = std::string{callback} + " of this program has thrown: " + error;
  if (thrown.admit(line, clock.now())) static_cast<void>(call(callbacks.on_notice, make_note("error", line)));
}

void Body::on_event(const Event& event, WallTime at) {
  if (admin) static_cast<void>(admin->on_event(event, at));
  if (event.kind == Event::Kind::left) {
    const std::lock_guard lock{mutex};
    left = event.reason == "acknowledged";
    changed.notify_all();
  }
  if (event.kind == Event::Kind::user_event) {
    const auto error = call(callbacks.on_event, to_user_event(event));
    if (error) tell_thrown("on_event", *error);
    return;
  }
  if (event.kind == Event::Kind::query) return answer(event);
  notice(hyphenates ? hyphenated(to_notice(event, at)) : to_notice(event, at));
  if (event.kind == Event::Kind::left && asked_to_leave) stop_after_leave();
}

void Body::answer(const Event& query) {
  std::optional<std::string> said;
  const std::function<void(const UserEvent&)> ask = [&](const UserEvent& question) {
    if (callbacks.on_query) said = callbacks.on_query(question);
  };
  if (const auto error = call(ask, to_user_event(query))) {
    tell_thrown("on_query", *error);
    return runtime->answer(query, AnswerStatus::failed);
  }
  runtime->answer(query, said ? AnswerStatus::answered : AnswerStatus::received, as_bytes(said.value_or("")));
}

// As an agent does: once it has left it ends, so that whoever has asked may start another in its directory.
void Body::leave_by_command() {
  asked_to_leave = true;
  if (!left) return runtime->leave();
  stop_after_leave();  // the program has left before, and kept the node
}

void Body::stop_after_leave() {
  say("stopped", "a command has asked this node to leave");
  asio::post(loop, [this] { end(); });
}

// The callback that asks for it runs while the core is at work.
void Body::renew_later() {
  asio::post(loop, [this] {
    if (ended) return;
    const auto renewed = runtime->renew();
    if (!renewed) say("error", renewed.error().message);
  });
}

void Body::end() {
  if (admin) admin->stop_accepting();
  runtime->close();
  if (!admin) return loop.stop();
  admin->finish([this] { loop.stop(); });
}

void Body::run() {
  try {
    loop.run();
  } catch (const std::exception& e) {  // out of memory; handlers throw nothing else
    say("stopped", e.what());
  }
  const std::lock_guard lock{mutex};
  admin.reset();
  runtime->close();
  ended = true;
  // Questions that were posted before `ended` was set still wait for their answers.
  // (One of them may be a second close, which stops the loop again.)
  do {
    loop.restart();
  } while (loop.poll() > 0);
  changed.notify_all();
}

class EmbeddedNode final : public Node {
 public:
  EmbeddedNode(const NodeOptions& options, Callbacks callbacks);
  ~EmbeddedNode() override;

  void join(const std::vector<std::string>& endpoints) override;
  bool leave(std::chrono::milliseconds timeout) override;
  void broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override;
  void propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override;
  Answers query(const std::string& name, const std::string& payload, const QueryOptions& options) override;
  void set_tags(const std::map<std::string, std::string>& tags) override;
  void renew() override;
  void close() override;
  std::vector<MemberInfo> members() const override;
  std::map<std::string, std::uint64_t> stats() const override;
  std::vector<std::string> endpoints() const override;

 private:
  bool on_own_thread() const noexcept { return std::this_thread::get_id() == body_->thread; }
  template <class Question>
  auto ask(Question question) const -> decltype(question());
  void open_admin(const NodeOptions& options);
  void start_thread();

  std::shared_ptr<Body> body_;
  std::mutex join_mutex_;
  std::thread thread_;
};

RuntimeOptions to_runtime_options(const NodeOptions& options) {
  RuntimeOptions out;
  out.directory = options.directory;
  out.passphrase.file = options.passphrase_file;
  out.events = {options.quorum_events, options.refused_events};
  out.bind = options.bind;
  out.advertise = options.advertise;
  out.join = options.join;
  out.bootstrap = options.bootstrap;
  if (options.protocol < limits::kVersionMin || options.protocol > limits::kVersion) {
    throw Error("NodeOptions::protocol is " + std::to_string(options.protocol) + "; set it to 1 or 2");
  }
  out.parameters.features = initial_features(options.protocol);
  out.tags = options.tags;
  switch (options.preset) {
    case NodeOptions::Preset::lan: out.config = Config::lan(); break;
    case NodeOptions::Preset::wan: out.config = Config::wan(); break;
    case NodeOptions::Preset::local: out.config = Config::local(); break;
  }
  return out;
}

EmbeddedNode::EmbeddedNode(const NodeOptions& options, Callbacks callbacks) : body_(std::make_shared<Body>()) {
  Body& body = *body_;
  body.callbacks = std::move(callbacks);
  body.hyphenates = options.hyphenated_notices;
  const auto tell = [&body](const char* kind) {
    return [&body, kind](const std::string& line) {
      if (body.thread != std::thread::id{}) return body.say(kind, line);
      asio::post(body.loop, [&body, kind, line] { body.say(kind, line); });  // callbacks run on one thread only
    };
  };
  if (const auto path = admin_socket_path(options.directory); options.admin_socket && !path) {
    throw Error(in_library_words(path.error().message));  // before a cluster is started
  }
  auto started = Runtime::start(
      body.loop, to_runtime_options(options), [&body](const Event& event, WallTime at) { body.on_event(event, at); },
      tell("note"), tell("error"));
  if (!started) throw Error(in_library_words(started.error().message));
  body.runtime = std::move(started).value();
  if (options.admin_socket) open_admin(options);
  start_thread();
}

void EmbeddedNode::open_admin(const NodeOptions& options) {
  Body& body = *body_;
  RuntimeAdmin::Program program{[&body] { body.leave_by_command(); }, [&body] { body.say("renewed", "by a command"); }};
  auto admin = RuntimeAdmin::start(body.loop, *body.runtime, options.directory, options.join, std::move(program));
  if (!admin) throw Error(in_library_words(admin.error().message));
  body.admin = std::move(admin).value();
}

void EmbeddedNode::start_thread() {
  const BlockedSignals blocked;
  std::promise<void> known;
  thread_ = std::thread{[body = body_, ready = known.get_future()]() mutable {
    ready.wait();
    body->run();
  }};
  body_->thread = thread_.get_id();
  known.set_value();
}

EmbeddedNode::~EmbeddedNode() {
  close();
  if (thread_.joinable()) thread_.detach();  // destroyed from its own callback
}

// Runs `question` where the loop runs; once that has ended, here.
template <class Question>
auto EmbeddedNode::ask(Question question) const -> decltype(question()) {
  if (on_own_thread()) return question();
  std::promise<decltype(question())> answer;
  auto waiting = answer.get_future();
  {
    const std::lock_guard lock{body_->mutex};
    if (body_->ended) return question();
    asio::post(body_->loop, [&] {
      try {
        answer.set_value(question());
      } catch (...) {
        answer.set_exception(std::current_exception());
      }
    });
  }
  return waiting.get();
}

void EmbeddedNode::join(const std::vector<std::string>& endpoints) {
  std::vector<Endpoint> numeric;
  std::vector<HostPort> named;
  if (const auto sorted = sort_seeds(endpoints, numeric, named); !sorted) {
    throw Error(in_library_words(sorted.error().message) + "; nothing was joined");
  }
  asio::post(body_->loop, [body = body_.get(), endpoints] { body->runtime->join(endpoints); });
}

bool EmbeddedNode::leave(std::chrono::milliseconds timeout) {
  if (on_own_thread()) return false;  // it would wait for itself
  asio::post(body_->loop, [body = body_.get()] { body->runtime->leave(); });
  std::unique_lock lock{body_->mutex};
  body_->changed.wait_for(lock, to_wait(timeout), [this] { return body_->left.has_value() || body_->ended; });
  return body_->left.value_or(false);
}

void EmbeddedNode::broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) {
  const auto sent = ask([&] { return body_->runtime->broadcast(name, as_bytes(payload), ttl); });
  if (!sent) throw Error(sent.error().message);
}

void EmbeddedNode::propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) {
  const auto sent =
      ask([&] { return body_->runtime->broadcast(name, as_bytes(payload), ttl, EventPolicy::corroborated); });
  if (!sent) throw Error(sent.error().message);
}

Answers EmbeddedNode::query(const std::string& name, const std::string& payload, const QueryOptions& options) {
  if (on_own_thread()) throw Error("a callback cannot wait for a query's answers; ask from another thread");
  struct Collected {
    Answers answers;
    std::promise<Answers> all;
  };
  auto collected = std::make_shared<Collected>();
  auto all = collected->all.get_future();
  const auto sent = ask([&] {
    return body_->runtime->ask(to_question(name, payload, options), [collected](const QueryNews& news) {
      add_news(news, collected->answers);
      if (news.is_over) collected->all.set_value(std::move(collected->answers));
    });
  });
  if (!sent) throw Error(sent.error().message);
  collected.reset();  // the runtime's is the last: if it ends before the query, the wait ends
  try {
    return all.get();
  } catch (const std::future_error&) {
    throw Error("this node was closed before the query had ended");
  }
}

void EmbeddedNode::set_tags(const std::map<std::string, std::string>& tags) {
  const auto changed = ask([&] { return body_->runtime->configure_tags(tags); });
  if (!changed) throw Error(in_library_words(changed.error().message));
}

void EmbeddedNode::renew() {
  if (on_own_thread()) return body_->renew_later();
  const auto renewed = ask([&] { return body_->runtime->renew(); });
  if (!renewed) throw Error(in_library_words(renewed.error().message));
}

void EmbeddedNode::close() {
  if (on_own_thread()) return body_->end();
  const std::lock_guard lock{join_mutex_};
  if (!thread_.joinable()) return;
  asio::post(body_->loop, [body = body_.get()] { body->end(); });
  thread_.join();
}

std::vector<MemberInfo> EmbeddedNode::members() const {
  return ask([this] { return members_of(body_->runtime->core()); });
}

std::map<std::string, std::uint64_t> EmbeddedNode::stats() const {
  return ask([this] {
    const Runtime& runtime = *body_->runtime;
    return to_map(runtime.core().stats(), runtime.counters(), runtime.open_streams(), body_->callback_failures);
  });
}

std::vector<std::string> EmbeddedNode::endpoints() const {
  return ask([this] {
    std::vector<std::string> out;
    for (const Endpoint& e : body_->runtime->listening()) out.push_back(e.to_string());
    return out;
  });
}

}  // namespace

std::unique_ptr<Node> Node::start(const NodeOptions& options, Callbacks callbacks) {
  try {
    return std::make_unique<EmbeddedNode>(options, std::move(callbacks));
  } catch (const Error&) {
    throw;
  } catch (const std::exception& e) {  // out of memory, threads, or file descriptors
    throw Error(std::string{"cannot start the node: "} + e.what());
  }
}

}  // namespace quorumor
