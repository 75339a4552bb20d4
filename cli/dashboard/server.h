// The dashboard's HTTP server, on a thread of its own. gate.h says what it serves. A connection carries one request,
// limited in size and time. If all places are taken, a new connection replaces the oldest one of the address that holds
// the most, so idle clients cannot lock out a viewer.
#pragma once

#include "base/failure.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace quorumor::dashboard {

inline constexpr std::uint16_t kPortDefault = 9948;

struct ServerSettings {
  std::string listen{};              // HOST[:PORT] or :PORT. Empty: loopback, at kPortDefault or else a free port.
  std::string token{};               // empty: a random one, which is part of the URL
  std::vector<std::string> hosts{};  // further names for the Host header
};

class Server {
 public:
  static Fallible<std::unique_ptr<Server>> start(const ServerSettings& settings,
                                                 const std::filesystem::path& node_directory);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  const std::string& url() const noexcept;
  // Shows the agent of this directory from now on.
  Fallible<void> show(const std::filesystem::path& node_directory);

 private:
  struct Impl;
  Server();
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorumor::dashboard
