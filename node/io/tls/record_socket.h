// The TCP socket under Asio's TLS stream. That stream makes one system call and one turn of the loop for each record,
// which cost more than the cipher. So the *synchronous* reads and writes of this socket use only memory, and its owner
// moves many records at once. The asynchronous ones, which the handshake and the shutdown use, are TCP's own.
#pragma once

#include "base/bytes.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <utility>

namespace quorumor {

class RecordSocket : public boost::asio::ip::tcp::socket {
 public:
  explicit RecordSocket(boost::asio::ip::tcp::socket tcp) : boost::asio::ip::tcp::socket(std::move(tcp)) {}

  // Fails with would_block if `unread` is empty.
  std::size_t read_some(boost::asio::mutable_buffer to, boost::system::error_code& error) {
    error.clear();
    if (unread.size() == 0) error = boost::asio::error::would_block;
    const std::size_t size = boost::asio::buffer_copy(to, unread);
    unread += size;
    return size;
  }
  std::size_t write_some(boost::asio::const_buffer from, boost::system::error_code& error) {
    error.clear();
    const Bytes bytes(static_cast<const std::byte*>(from.data()), from.size());
    unsent.insert(unsent.end(), bytes.begin(), bytes.end());
    return bytes.size();
  }

  boost::asio::const_buffer unread;  // encrypted bytes that have come from TCP
  ByteVector unsent;                 // encrypted bytes for TCP
};

}  // namespace quorumor
