// One connection to the admin socket or to the port of --http. A header of its own, so that few sources compile Beast.
#pragma once

#include "node/api/admin_server.h"

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace quorumor {

class AdminSession;

// State that sessions share with their server. It outlives both, whichever is destroyed first.
struct AdminShared {
  AdminHandler handler;
  AdminLimits limits;
  std::set<std::shared_ptr<AdminSession>> sessions;  // at most connections + refused
  std::size_t refused = 0;
  std::function<void()> on_closed;  // called after a session has ended
};

class AdminSession : public std::enable_shared_from_this<AdminSession> {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;

  AdminSession(Socket socket, std::shared_ptr<AdminShared> shared, bool refused);
  void begin();
  void on_ring_grown();  // sends a follower the new events
  void finish();         // closes after the answer in progress
  void close();          // closes now
  bool is_closed() const noexcept { return closed_; }

 private:
  using Request = boost::beast::http::request_parser<boost::beast::http::string_body>;
  using Error = boost::beast::error_code;

  void arm(std::chrono::milliseconds time);
  void read_request();
  void on_header(Error error);
  bool has_room_for_message() const;
  void read_body();
  void on_request(Error error);
  void defer(bool ends_by_itself);
  void watch_for_hang_up();
  void respond_deferred(const AdminAnswer& answer);
  void refuse(Error error);
  void respond(const AdminAnswer& answer, bool keep_alive);
  void on_responded(bool keep_alive);
  void drain();

  void follow(const AdminAnswer& answer);
  void watch();
  void pump();
  void pump_ring();
  void pump_queue();
  void write_out();
  void on_written(Error error);
  void append_chunk(std::string_view text, std::string_view end = "\n");

  Socket socket_;
  std::shared_ptr<AdminShared> shared_;
  boost::asio::steady_timer deadline_;
  bool refused_;
  bool closed_ = false;
  bool finishing_ = false;
  bool deferred_ = false;    // the request waits for its answer
  bool is_message_ = false;  // the request counts toward AdminLimits::messages
  bool watches_for_hang_up_ = false;

  boost::beast::flat_buffer buffer_;  // bounded by the header limit, or by the size of one read of a raw body
  std::optional<Request> parser_;
  bool is_raw_ = false;  // the request's body is a payload
  std::string out_;      // the bytes being written
  Payload raw_out_;      // written after out_
  std::size_t drained_ = 0;

  bool following_ = false;
  bool writing_ = false;
  bool last_ = false;                 // the final chunk is in out_
  bool overtaken_ = false;            // the follower lost lines while a write was blocked
  const LineRing* lines_ = nullptr;   // what a follower reads
  std::uint64_t next_ = 0;            // its next line
  std::shared_ptr<LineQueue> queue_;  // instead of lines_
  std::array<char, 512> scratch_{};
};

}  // namespace quorumor
