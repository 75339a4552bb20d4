// TCP and HTTP checks. An answer is read to its end, up to a limit, so that the server logs no reset connection.
#include "agent/health/check_run.h"
#include "agent/health/http_answer.h"
#include "node/io/asio_endpoint.h"
#include "node/io/dns/name_lookup.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

#include <array>
#include <memory>
#include <optional>
#include <utility>

namespace quorumor {
namespace {

class ConnectionRun final : public CheckRun, public std::enable_shared_from_this<ConnectionRun> {
 public:
  ConnectionRun(boost::asio::io_context& loop, CheckAddress address, Done done)
      : loop_(loop), address_(std::move(address)), done_(std::move(done)), socket_(loop) {}

  void start() {
    if (is_numeric(address_.server)) {
      boost::asio::post(loop_, [self = shared_from_this()] { self->on_addresses(resolve(self->address_.server)); });
      return;
    }
    lookup_.emplace(loop_).ask(address_.server, [weak = weak_from_this()](const NameLookup::Answer& found) {
      if (const auto self = weak.lock()) self->on_addresses(found);
    });
  }

  void stop() override {
    done_ = nullptr;
    Error ignored;
    socket_.close(ignored);
  }

 private:
  using Error = boost::system::error_code;

  void on_addresses(const NameLookup::Answer& found) {
    if (!found) return finish({false, found.error().message});
    endpoints_ = found.value();
    connect(0);
  }

  void connect(std::size_t index) {
    if (!done_) return;
    Error ignored;
    socket_.close(ignored);
    const auto to = to_asio<boost::asio::ip::tcp>(endpoints_[index]);
    socket_.async_connect(to, [self = shared_from_this(), index](Error error) { self->on_connect(index, error); });
  }

  void on_connect(std::size_t index, Error error) {
    if (error && index + 1 < endpoints_.size()) return connect(index + 1);
    if (error) return finish({false, "cannot connect to " + endpoints_[index].to_string() + ": " + error.message()});
    if (address_.path.empty()) return finish({true, "connected to " + endpoints_[index].to_string()});
    request_ = "GET " + address_.path + " HTTP/1.1\r\nHost: " + address_.host_header +
               "\r\nUser-Agent: quorumor\r\nAccept: */*\r\nConnection: close\r\n\r\n";
    // After a failed write, the read fails too.
    boost::asio::async_write(socket_, boost::asio::buffer(request_),
                             [self = shared_from_this()](Error, std::size_t) { self->read(); });
  }

  // A reset counts as the end too: a server that never reads the request causes one when it closes.
  void read() {
    socket_.async_read_some(boost::asio::buffer(buffer_), [self = shared_from_this()](Error error, std::size_t size) {
      self->received_.append(self->buffer_.data(), size);
      const auto outcome = judge_http_answer(self->received_, error.failed());
      outcome ? self->finish(*outcome) : self->read();
    });
  }

  void finish(const CheckOutcome& outcome) {
    const Done done = std::exchange(done_, nullptr);
    stop();
    if (done) done(outcome);
  }

  boost::asio::io_context& loop_;
  CheckAddress address_;
  Done done_;  // empty: over
  std::optional<NameLookup> lookup_;
  std::vector<Endpoint> endpoints_;
  boost::asio::ip::tcp::socket socket_;
  std::string request_, received_;
  std::array<char, 4096> buffer_{};
};

}  // namespace

std::shared_ptr<CheckRun> run_check_connection(boost::asio::io_context& loop, CheckAddress address,
                                               CheckRun::Done done) {
  auto run = std::make_shared<ConnectionRun>(loop, std::move(address), std::move(done));
  run->start();
  return run;
}

}  // namespace quorumor
