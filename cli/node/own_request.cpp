#include "cli/node/own_request.h"

namespace quorumor {
namespace {

constexpr std::size_t kFileMax = 1024;  // a token has 270 characters

std::optional<OwnRequest> parse(std::string token) {
  const auto request = parse_request_token(token);
  if (!request) return std::nullopt;
  return OwnRequest{std::move(token), request.value()};
}

std::optional<OwnRequest> kept(const StateDirectory& directory, const PublicKey& key) {
  const auto bytes = read_file(directory.path() / kRequestFile, kFileMax, Privacy::secret);
  if (!bytes || !bytes.value()) return std::nullopt;
  auto out = parse(std::string(as_text(*bytes.value())));
  return out && out->request.tip && out->request.key == key ? out : std::nullopt;
}

}  // namespace

std::string make_own_request(const std::string& dir, const SigningKey& identity) {
  std::string token = make_request_token(identity);
  static_cast<void>(write_file_atomically(std::filesystem::path(dir) / kRequestFile, as_bytes(token), Privacy::secret));
  return token;
}

Fallible<std::optional<OwnRequest>> own_request(const StateDirectory& directory, bool is_locked) {
  BOOST_OUTCOME_TRY(const auto key, directory.public_key());
  if (auto found = kept(directory, key); found || is_locked) return found;
  BOOST_OUTCOME_TRY(const auto identity, directory.identity());
  return parse(make_request_token(identity));
}

}  // namespace quorumor
