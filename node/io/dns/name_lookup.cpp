#include "node/io/dns/name_lookup.h"

#include "node/io/dns/srv_reply.h"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <ares.h>
#include <arpa/nameser.h>
#include <netinet/in.h>
#include <resolv.h>
#include <sys/time.h>

#include <algorithm>
#include <map>
#include <optional>

namespace quorumor {

namespace asio = boost::asio;

namespace {

constexpr int kTimeoutMs = 2000;  // of the first try of a server; c-ares doubles it each round
constexpr int kTries = 3;
constexpr Duration kTickMost = 1s;
constexpr Duration kOtherVersionWait = 200ms;  // for A once AAAA is answered, and the reverse (RFC 8305, section 3)

// The absolute names that the search list makes of `name`, the first to try at the back. The list comes from the C
// library, which gives its first six domains: from 1.22 on, c-ares does not reveal it.
std::vector<std::string> searched_names(const std::string& name) {
  struct __res_state resolver {};
  if (name.ends_with('.') || res_ninit(&resolver) != 0) return {};
  std::vector<std::string> out;
  for (const char* const domain : resolver.dnsrch) {
    if (domain == nullptr) break;
    std::string full = (name + ".").append(domain);
    if (!full.ends_with('.')) full += '.';
    if (!full.ends_with("..")) out.insert(out.begin(), std::move(full));  // the domain "." adds no name
  }
  const auto dots = static_cast<unsigned>(std::ranges::count(name, '.'));
  out.insert(dots >= resolver.ndots ? out.end() : out.begin(), name + ".");
  res_nclose(&resolver);
  return out.size() > 1 ? out : std::vector<std::string>{};
}

Fallible<void> start_library() {
  static const int status = ares_library_init(ARES_LIB_INIT_ALL);
  if (status != ARES_SUCCESS) return fail(std::string("cannot set up c-ares: ") + ares_strerror(status));
  return success();
}

}  // namespace

struct NameLookup::Query : std::enable_shared_from_this<NameLookup::Query> {
  // c-ares owns the socket; Asio waits for it.
  struct Socket {
    explicit Socket(asio::io_context& loop) : descriptor(loop) {}
    asio::posix::stream_descriptor descriptor;
    bool wants[2] = {false, false};  // to read, to write
    bool waiting[2] = {false, false};
  };

  Query(asio::io_context& loop, HostPort asked, Answered then)
      : loop_(loop), timer_(loop), name(std::move(asked)), answered(std::move(then)) {}
  ~Query() { end(); }

  void begin(const Options& options);
  void end();

  static void on_socket(void* self, ares_socket_t fd, int readable, int writable);
  static void on_services(void* target, int status, int timeouts, unsigned char* reply, int size);
  static void on_answer(void* target, int status, int timeouts, ares_addrinfo* list);
  // One question for SRV, A or AAAA records.
  struct Target {
    Query* query;
    HostPort host;
    int family;                     // AF_UNSPEC: SRV
    std::vector<std::string> left;  // see `asks_again`
    bool is_searching = false, is_over = false, has_address = false;
  };
  void ask(Target& target, const std::string& text);
  bool asks_again(Target& target, int status);
  void resolve(const std::vector<HostPort>& hosts);
  void fail_with(const char* why) { conclude(fail("cannot resolve '" + name.host + "': " + why)); }
  void wait(ares_socket_t fd, const std::shared_ptr<Socket>& socket, bool to_write);
  void process(ares_socket_t readable, ares_socket_t writable);
  void arm();
  void conclude(Answer result);

  asio::io_context& loop_;
  asio::steady_timer timer_;
  HostPort name;
  Answered answered;
  Target service_{};
  std::vector<Target> targets_;  // A and AAAA of each host, side by side
  std::vector<Endpoint> found_;
  ares_channel channel_ = nullptr;
  std::map<ares_socket_t, std::shared_ptr<Socket>> sockets_;  // a few: one a server, or a TCP connection
  asio::steady_timer::time_point deadline_;
  Duration grace_{};
  std::optional<Answer> answer;
  std::function<void()> done;  // there is an answer
};

void NameLookup::Query::begin(const Options& options) {
  deadline_ = asio::steady_timer::clock_type::now() + options.patience;
  grace_ = options.grace;
  if (const auto started = start_library(); !started) return conclude(started.error());
  ares_options with{};
  with.timeout = kTimeoutMs;
  with.tries = kTries;
  with.sock_state_cb = &Query::on_socket;
  with.sock_state_cb_data = this;
  int status = ares_init_options(&channel_, &with, ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB);
  if (status != ARES_SUCCESS) channel_ = nullptr;
  if (status == ARES_SUCCESS && !options.servers.empty()) {
    status = ares_set_servers_ports_csv(channel_, options.servers.c_str());
  }
  if (status != ARES_SUCCESS) return conclude(fail(std::string("cannot set up c-ares: ") + ares_strerror(status)));
  if (name.is_service()) {
    service_ = {this, name, AF_UNSPEC, {}};
    ask(service_, name.host);
  } else {
    resolve({name});
  }
  arm();
}

void NameLookup::Query::ask(Target& target, const std::string& text) {
  if (target.family == AF_UNSPEC) {
    return ares_search(channel_, text.c_str(), ns_c_in, ns_t_srv, &Query::on_services, &target);
  }
  ares_addrinfo_hints hints{};
  // c-ares 1.18 leaks memory when it is asked only for the IPv6 address of localhost. No server is asked for that name.
  hints.ai_family = text == "localhost" ? AF_UNSPEC : target.family;
  hints.ai_flags = ARES_AI_NOSORT;
  ares_getaddrinfo(channel_, text.c_str(), nullptr, &hints, &Query::on_answer, &target);
}

// c-ares gives up its search list at the first domain whose servers fail. Then each name is asked for by itself.
bool NameLookup::Query::asks_again(Target& target, int status) {
  if (status == ARES_SUCCESS) return false;
  const bool has_server_failed = status != ARES_ENOTFOUND && status != ARES_ENODATA;
  if (has_server_failed && !std::exchange(target.is_searching, true)) {
    target.left = searched_names(target.host.host);
  }
  if (target.left.empty()) return false;
  const std::string next = std::move(target.left.back());
  target.left.pop_back();
  ask(target, next);
  return true;
}

void NameLookup::Query::on_services(void* target, int status, int, unsigned char* reply, int size) {
  Query& query = *static_cast<Target*>(target)->query;
  if (status == ARES_EDESTRUCTION || query.asks_again(query.service_, status)) return;
  if (status != ARES_SUCCESS) return query.fail_with(ares_strerror(status));
  std::vector<HostPort> hosts = hosts_in_srv_reply(std::as_bytes(std::span(reply, static_cast<std::size_t>(size))));
  if (hosts.empty()) return query.fail_with("its records name no host");
  for (HostPort& host : hosts) host.host += '.';  // a target is an absolute name (RFC 2782)
  query.resolve(hosts);
}

void NameLookup::Query::resolve(const std::vector<HostPort>& hosts) {
  for (const HostPort& host : hosts) {  // before c-ares holds pointers to them
    for (const int family : {AF_INET, AF_INET6}) targets_.push_back({this, host, family, {}});
  }
  for (Target& target : targets_) ask(target, target.host.host);
}

void NameLookup::Query::on_answer(void* asked, int status, int, ares_addrinfo* list) {
  Target& target = *static_cast<Target*>(asked);
  Query& query = *target.query;
  for (const auto* at = list != nullptr ? list->nodes : nullptr; at != nullptr; at = at->ai_next) {
    const auto one = resolved_endpoint(at->ai_family, at->ai_addr, target.host.port);
    target.has_address = target.has_address || one;
    if (one && std::find(query.found_.begin(), query.found_.end(), *one) == query.found_.end()) {
      query.found_.push_back(*one);
    }
  }
  if (list != nullptr) ares_freeaddrinfo(list);
  if (status == ARES_EDESTRUCTION || query.asks_again(target, status)) return;
  target.is_over = true;
  if (std::ranges::all_of(query.targets_, &Target::is_over)) {
    if (!query.found_.empty()) return query.conclude(std::move(query.found_));
    return query.fail_with(status == ARES_SUCCESS ? "it has no address" : ares_strerror(status));
  }
  if (query.found_.empty()) return;
  bool is_host_open = false;
  for (std::size_t i = 0; i < query.targets_.size(); i += 2) {
    const Target &a = query.targets_[i], &aaaa = query.targets_[i + 1];
    is_host_open = is_host_open || (!a.has_address && !aaaa.has_address && !(a.is_over && aaaa.is_over));
  }
  const Duration wait = is_host_open ? query.grace_ : kOtherVersionWait;
  query.deadline_ = std::min(query.deadline_, asio::steady_timer::clock_type::now() + wait);
}

void NameLookup::Query::conclude(Answer result) {
  if (answer) return;
  answer = std::move(result);
  timer_.cancel();
  if (done) done();
}

void NameLookup::Query::on_socket(void* self, ares_socket_t fd, int readable, int writable) {
  Query& query = *static_cast<Query*>(self);
  auto found = query.sockets_.find(fd);
  if (readable == 0 && writable == 0) {
    if (found == query.sockets_.end()) return;
    found->second->descriptor.release();  // not closed here: it is c-ares's
    query.sockets_.erase(found);
    return;
  }
  if (found == query.sockets_.end()) {
    auto socket = std::make_shared<Socket>(query.loop_);
    boost::system::error_code error;
    socket->descriptor.assign(fd, error);
    if (error) return;  // the timer goes on without it
    found = query.sockets_.emplace(fd, std::move(socket)).first;
  }
  Socket& socket = *found->second;
  socket.wants[0] = readable != 0;
  socket.wants[1] = writable != 0;
  query.wait(fd, found->second, false);
  query.wait(fd, found->second, true);
}

void NameLookup::Query::wait(ares_socket_t fd, const std::shared_ptr<Socket>& socket, bool to_write) {
  if (!socket->wants[to_write] || socket->waiting[to_write]) return;
  socket->waiting[to_write] = true;
  using Wait = asio::posix::stream_descriptor;
  socket->descriptor.async_wait(to_write ? Wait::wait_write : Wait::wait_read,
                                [weak = weak_from_this(), socket, fd,
                                 to_write](const boost::system::error_code& error) {
                                  socket->waiting[to_write] = false;
                                  const auto self = weak.lock();
                                  if (!self || error) return;
                                  self->process(to_write ? ARES_SOCKET_BAD : fd, to_write ? fd : ARES_SOCKET_BAD);
                                  const auto found = self->sockets_.find(fd);
                                  if (found != self->sockets_.end() && found->second == socket)
                                    self->wait(fd, socket, to_write);
                                });
}

void NameLookup::Query::process(ares_socket_t readable, ares_socket_t writable) {
  if (answer || channel_ == nullptr) return;
  ares_process_fd(channel_, readable, writable);
  arm();
}

void NameLookup::Query::arm() {
  if (answer) return;
  timeval most{};
  most.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(kTickMost).count();
  timeval next{};
  const timeval* wait = ares_timeout(channel_, &most, &next);
  const auto after = std::chrono::seconds{wait->tv_sec} + std::chrono::microseconds{wait->tv_usec};
  timer_.expires_at(std::min(asio::steady_timer::clock_type::now() + after, deadline_));
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (!self || error) return;
    if (asio::steady_timer::clock_type::now() >= self->deadline_) {
      if (!self->found_.empty()) return self->conclude(std::move(self->found_));
      return self->conclude(fail("cannot resolve '" + self->name.host + "': no answer in time"));
    }
    self->process(ARES_SOCKET_BAD, ARES_SOCKET_BAD);
  });
}

void NameLookup::Query::end() {
  if (channel_ == nullptr) return;
  ares_destroy(std::exchange(channel_, nullptr));  // and with it its sockets
  sockets_.clear();
}

NameLookup::NameLookup(asio::io_context& loop, Options options) : loop_(loop), options_(std::move(options)) {}
NameLookup::~NameLookup() = default;

void NameLookup::ask(const HostPort& name, Answered then) {
  const auto query = std::make_shared<Query>(loop_, name, std::move(then));
  queries_.push_back(query);
  // c-ares must not be taken down from within its own callback, nor the caller be called from within `ask`.
  query->done = [this, alive = std::weak_ptr<char>(alive_), raw = query.get()] {
    asio::post(loop_, [this, alive, raw] {
      if (alive.expired()) return;
      const auto found = std::find_if(queries_.begin(), queries_.end(), [raw](auto& q) { return q.get() == raw; });
      const std::shared_ptr<Query> over = *found;
      queries_.erase(found);
      over->end();
      over->answered(*over->answer);
    });
  };
  query->begin(options_);
}

}  // namespace quorumor
