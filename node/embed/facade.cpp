#include "node/embed/facade.h"

#include "node/embed/library_words.h"
#include "node/embed/told.h"
#include "node/io/runtime/boot.h"

#include <algorithm>

namespace quorumor {

void require(const Fallible<void>& result) {
  if (!result) throw Error(in_library_words(result.error().message));
}

void Host::notice(const Notice& notice) {
  if (callbacks_->on_notice) guard("on_notice", [&] { callbacks_->on_notice(notice); });
}

void Host::say(const char* kind, const std::string& line) {
  Notice out;
  out.at = std::chrono::system_clock::time_point{driver().wall_now().time_since_epoch()};
  out.kind = kind;
  out.reason = in_library_words(line);
  notice(out);
}

void Host::tell(const Event& event, WallTime at) {
  if (event.kind == Event::Kind::left) {
    leave_ = event.reason == "acknowledged" ? Leave::acknowledged : Leave::unacknowledged;
    wake();
  }
  if (event.kind == Event::Kind::user_event) {
    if (callbacks_->on_event) guard("on_event", [&] { callbacks_->on_event(to_user_event(event)); });
  } else if (event.kind == Event::Kind::query) {
    std::optional<std::string> said;
    const auto ask = [&] { said = callbacks_->on_query(to_user_event(event)); };
    if (callbacks_->on_query && !guard("on_query", ask)) return driver().answer(event, AnswerStatus::failed);
    driver().answer(event, said ? AnswerStatus::answered : AnswerStatus::received, as_bytes(said.value_or("")));
  } else {
    Notice out = to_notice(event, at);
    if (hyphenates_) std::replace(out.kind.begin(), out.kind.end(), '_', '-');
    if (hyphenates_ && !out.endpoint.empty()) out.reason += " (" + out.endpoint + ")";
    notice(out);
  }
}

class Facade final : public Node {
 public:
  explicit Facade(std::shared_ptr<Host> host) : host_(std::move(host)), driver_(host_->driver()) {}
  ~Facade() override { host_->close(); }

  void join(const std::vector<std::string>& endpoints) override {
    std::vector<Endpoint> numeric;
    std::vector<HostPort> named;
    if (const auto sorted = sort_seeds(endpoints, numeric, named); !sorted) {
      require(fail(sorted.error().message + "; nothing was joined"));
    }
    driver_.post([&driver = driver_, endpoints] { driver.join(endpoints); });
  }

  bool leave(std::chrono::milliseconds timeout) override {
    if (host_->is_in_callback()) return false;  // it would wait for itself
    driver_.post([&driver = driver_] { driver.leave(); });
    host_->wait(to_wait(timeout), [this] { return host_->has_left(); });
    return host_->leave_ == Host::Leave::acknowledged;
  }

  void broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override {
    send([&] { return driver_.broadcast(name, as_bytes(payload), ttl); });
  }

  void propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override {
    send([&] { return driver_.broadcast(name, as_bytes(payload), ttl, EventPolicy::corroborated); });
  }

  Answers query(const std::string& name, const std::string& payload, const QueryOptions& options) override {
    if (host_->is_in_callback()) {
      throw Error(std::string("a callback cannot wait for a query's answers; ask from ") + host_->outside_callbacks());
    }
    struct Collected {
      Answers answers;
      std::atomic<bool> is_over = false;
    };
    const auto collected = std::make_shared<Collected>();
    const auto collect = [&host = *host_, collected](const QueryNews& news) {
      add_news(news, collected->answers);
      collected->is_over = news.is_over;
      if (news.is_over) host.wake();
    };
    send([&] { return driver_.ask(to_question(name, payload, options), collect); });
    host_->wait(2 * kEventTtlMax, [&] { return collected->is_over.load(); });  // the core ends it at its timeout
    if (!collected->is_over) throw Error("this node was closed before the query had ended");
    return std::move(collected->answers);
  }

  void set_tags(const std::map<std::string, std::string>& tags) override {
    require(ask([&] { return driver_.configure_tags(tags); }));
  }

  void renew() override {
    if (!host_->is_in_callback()) return require(ask([this] { return driver_.renew(); }));
    driver_.post([&host = *host_] {
      if (host.driver().is_closed()) return;
      if (const auto renewed = host.driver().renew(); !renewed) host.say("error", renewed.error().message);
    });
  }

  void close() override { host_->close(); }

  std::vector<MemberInfo> members() const override {
    return ask([this] { return members_of(driver_.core()); });
  }

  std::map<std::string, std::uint64_t> stats() const override {
    return ask([this] {
      return to_map(driver_.core().stats(), driver_.counters(), driver_.open_streams(), host_->callback_failures_);
    });
  }

  std::vector<std::string> endpoints() const override {
    std::vector<std::string> out;
    for (const Endpoint& e : ask([this] { return driver_.listening(); })) out.push_back(e.to_string());
    return out;
  }

 private:
  template <class Get>
  std::invoke_result_t<Get> ask(const Get& get) const {
    std::optional<std::invoke_result_t<Get>> out;
    host_->run([&] { out.emplace(get()); });
    return std::move(*out);
  }

  // Without `require`: these messages quote the program's own names, and no flags.
  void send(const std::function<Fallible<void>()>& command) const {
    if (const auto sent = ask(command); !sent) throw Error(sent.error().message);
  }

  std::shared_ptr<Host> host_;
  Driver& driver_;
};

std::unique_ptr<Node> make_node(std::shared_ptr<Host> host) { return std::make_unique<Facade>(std::move(host)); }

}  // namespace quorumor
