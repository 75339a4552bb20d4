// TCP and HTTP checks. An answer is read to its end, up to a limit, so that the server logs no reset connection.
#include "agent/health/check_run.h"
#include "node/io/asio_endpoint.h"
#include "node/io/dns/name_lookup.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <memory>
#include <optional>
#include <utility>

namespace quorumor {
namespace {

class ConnectionRun final : public CheckRun, public std::enable_shared_from_this<ConnectionRun> {
 public:
  ConnectionRun(boost::asio::io_context& loop, CheckAddress address, Done done)
      : loop_(loop), address_(std::move(address)), done_(std::move(done)), socket_(loop) {
    expect_answer();
  }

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
  using Parser = boost::beast::http::response_parser<boost::beast::http::string_body>;

  using Error = boost::system::error_code;
  static constexpr std::uint32_t kAnswerPartMax = 64 * 1024;  // bytes of the header, and of the body
  static constexpr std::size_t kReadSize = 4096, kBodyShown = 200;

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

  void expect_answer() {
    answer_ = std::make_unique<Parser>();
    answer_->header_limit(kAnswerPartMax);
    answer_->body_limit(kAnswerPartMax);
    answer_->eager(true);
  }

  void read() {
    socket_.async_read_some(buffer_.prepare(kReadSize), [self = shared_from_this()](Error error, std::size_t size) {
      self->buffer_.commit(size);
      self->on_read(error);
    });
  }

  void on_read(Error error) {
    namespace http = boost::beast::http;
    if (error == boost::asio::error::eof && answer_->got_some()) {
      error = {};
      answer_->put_eof(error);
    }
    while (!error && !answer_->is_done() && buffer_.size() > 0) {
      buffer_.consume(answer_->put(buffer_.data(), error));
      // The final answer follows a 1xx answer. The check's timeout limits their number.
      if (answer_->is_done() && answer_->get().result_int() / 100 == 1) expect_answer();
    }
    const bool needs_more = error == http::error::need_more || (!error && !answer_->is_done());
    if (needs_more && buffer_.size() <= kAnswerPartMax) return read();
    if (error && error != http::error::body_limit) return finish({false, "no valid HTTP answer: " + error.message()});
    const unsigned status = answer_->get().result_int();
    const bool has_passed = status / 100 == 2;
    std::string body = has_passed ? "" : answer_->get().body().substr(0, kBodyShown);
    body.erase(body.find_last_not_of(" \r\n") + 1);
    finish({has_passed, "HTTP status " + std::to_string(status) + (body.empty() ? "" : ": " + body)});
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
  std::string request_;
  boost::beast::flat_buffer buffer_;
  std::unique_ptr<Parser> answer_;  // a parser reads only one answer
};

}  // namespace

std::shared_ptr<CheckRun> run_check_connection(boost::asio::io_context& loop, CheckAddress address,
                                               CheckRun::Done done) {
  auto run = std::make_shared<ConnectionRun>(loop, std::move(address), std::move(done));
  run->start();
  return run;
}

}  // namespace quorumor
