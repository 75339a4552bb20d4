#include "agent/serf/access.h"

#include "base/typed_text.h"
#include "base/utf8.h"
#include "node/api/address.h"
#include "node/io/store/host_port.h"
#include "pki/files/file.h"

#include <sodium/utils.h>
#include <unistd.h>

namespace quorumor::serf {
namespace {

Digest digest_of_key(std::string_view key) noexcept { return hash("quorumor serf rpc key", {as_bytes(key)}); }

}  // namespace

Fallible<std::string> complete_rpc_address(const std::string& text, const std::string& what) {
  const std::string given(trim(text));
  const bool is_any = given.starts_with(':') && parse_whole_number(given.substr(1)).has_value();
  return complete_address(is_any ? "0.0.0.0" + given : given, what, PortZero::allowed, kRpcPortDefault);
}

bool is_known_to_need_key(const std::string& address) {
  const auto numeric = Endpoint::parse(address);
  return numeric && !numeric->is_loopback();
}

std::string missing_key_problem(const std::string& address) {
  return "Serf's RPC at " + address +
         " would let other machines control this node; use 127.0.0.1, or name a key file with serf_rpc_auth_file";
}

std::string user_problem(std::optional<uid_t> user) {
  if (user == 0U || user == ::geteuid()) return {};
  return "without a key, this port serves only the agent's user and root, and the client's user is " +
         (user ? std::to_string(*user) : "unknown") + "; name a key file with serf_rpc_auth_file";
}

AuthKey::AuthKey(std::string_view key) : digest_(digest_of_key(key)), is_required_(!key.empty()) {}

Fallible<AuthKey> AuthKey::read(const std::string& path) {
  const auto file = read_existing_file(path, 4 * kLongest, Privacy::provided);
  if (!file) return misuse("serf_rpc_auth_file: " + file.error().message);
  std::string text = saved_text(as_text(file.value().view())).value_or("");
  const std::string_view key = trim(text);
  const bool is_line = is_printable_utf8(key) && key.find('\n') == std::string_view::npos;
  const AuthKey out(is_line && key.size() <= kLongest ? key : "");
  sodium_memzero(text.data(), text.size());
  if (out.is_required()) return out;
  return misuse("serf_rpc_auth_file: " + path + " must hold the key as one line of 1 to 1024 bytes, in UTF-8");
}

bool AuthKey::matches(std::string_view given) const noexcept {
  return sodium_memcmp(digest_of_key(given).data(), digest_.data(), digest_.size()) == 0;
}

}  // namespace quorumor::serf
