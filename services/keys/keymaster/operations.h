// The operations on the cluster's keys.
//
// Some requests declare further data members after QUORUMOR_FIELDS. These hold the parsed fields. `validate` fills them
// in from the text, and `of` builds a whole request from them.
#pragma once

#include "crypto/identity/credential.h"
#include "services/keys/keymaster/keys_json.h"

namespace quorumor {

struct GetKeys {
  using Result = api::Keys;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/keys",
      .text = "Returns the epochs, how many members hold each key, and the members that lag. Never returns a key."};

  static RouteAnswer serve(const RouteContext& context);
};

// The values are written as in a configuration file. An empty body changes no parameter.
struct RotateKeys {
  QUORUMOR_FIELDS(RotateKeys, (api::Omittable<api::Text>, suite), (api::Omittable<api::Text>, beta),
                  (api::Omittable<api::Text>, epsilon), (api::Omittable<api::Text>, epoch_interval_min),
                  (api::Omittable<bool>, defense), (api::Omittable<bool>, path_attacker));
  RotateOptions options{};
  using Result = api::Rotated;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/keys/rotate",
      .text = R"(Starts a rotation on a keymaster and returns the new `epoch`. Optional body, with any of these keys: )"
              R"(`{"suite": "aes-256-gcm", "beta": "0.1", "epsilon": "1e-4", "defense": true, "path_attacker": false, )"
              R"("epoch_interval_min": "5m"}`.)",
      .status = 202,
      .without_disk = "no epoch has begun"};

  Fallible<void> validate();
  static Fallible<void> set_up(const Services& services);
  Fallible<Result> run(const Services& services) const;
};

struct RetireKeys {
  QUORUMOR_FIELDS(RetireKeys, (api::Omittable<api::Text>, through));
  Epoch epoch{};
  using Result = NoResult;
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/keys/retire",
                                       .text = R"(Retires all epochs up to a number. Body: `{"through": "6"}`.)",
                                       .status = 202,
                                       .not_found_status = 409,
                                       .form = R"(the body must be {"through": "N"}, N the greatest epoch to retire)",
                                       .without_disk = "no epoch retires"};

  static RetireKeys of(Epoch last) { return {std::to_string(last.value), last}; }
  Fallible<void> validate();
  static Fallible<void> set_up(const Services& services);
  Fallible<Result> run(const Services& services) const;
};

struct AdoptKeys {
  QUORUMOR_FIELDS(AdoptKeys, (api::Omittable<api::Text>, chain));
  std::uint64_t name = 0;
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/keys/adopt",
      .text = R"(Replaces this node's keys with another chain. Body: `{"chain": "3fa9c04d2e11b7a8"}`.)",
      .status = 202,
      .not_found_status = 409,
      .form = R"(the body must be {"chain": "NAME"}, 16 hexadecimal digits as `quorumor keys list` shows them)",
      .without_disk = "this node keeps its chain"};

  Fallible<void> validate();
  Fallible<Result> run(const Services& services) const;
};

// Each new epoch reveals a draw link, and a keymaster's credential commits to these links in its field `draws`.
// Credentials of release 0.1 lack that field, so they cannot begin epochs. This message names the command that issues
// one that can.
std::string keymaster_without_draws(const std::string& name);
// That message, if the credential is such a keymaster's.
std::optional<std::string> rotation_problem(const Credential& credential);

const ServiceInterface& keys_interface();

}  // namespace quorumor
