// Who may use Serf's RPC port. A client controls the node. So without a key the port is on loopback, and serves only
// the agent's user and root, as the admin socket does. The key comes from a file, because arguments are visible in
// every process list.
#pragma once

#include "base/failure.h"
#include "crypto/primitives/hash.h"

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>

namespace quorumor::serf {

inline constexpr std::uint16_t kRpcPortDefault = 7373;

// Accepts HOST[:PORT], and :PORT for all IPv4 addresses. Ensures: HOST:PORT. `what` names the option in an error.
Fallible<std::string> complete_rpc_address(const std::string& text, const std::string& what);
// True for a numeric address outside loopback. A name is checked once it is resolved.
bool is_known_to_need_key(const std::string& address);
std::string missing_key_problem(const std::string& address);
// Why a client without a key is refused; empty if it is served. `user`: empty if unknown.
std::string user_problem(std::optional<uid_t> user);

// Holds only a hash of the key.
class AuthKey {
 public:
  static constexpr std::size_t kLongest = 1024;

  explicit AuthKey(std::string_view key = {});  // empty: none
  // The file has one line, and only its owner and group may read it.
  static Fallible<AuthKey> read(const std::string& path);

  bool is_required() const noexcept { return is_required_; }
  // The time taken depends only on the length of `given`.
  bool matches(std::string_view given) const noexcept;

 private:
  Digest digest_;
  bool is_required_;
};

}  // namespace quorumor::serf
