#include "services/keys/keymaster/operations.h"

#include "base/typed_text.h"
#include "services/joining/commands.h"
#include "services/keys/cluster_options.h"
#include "services/keys/key_service.h"
#include "services/keys/keymaster/commands.h"
#include "services/operations/route_of.h"

#include <charconv>

namespace quorumor {
namespace {

Credential own_credential_in(const Services& services) {
  return services.get<KeyService>().state().self->credential->whole();
}

Fallible<void> check_keymaster_role(const Services& services) {
  if (ReadKeysError::read(services) != KeysError::not_keymaster) return success();
  const Credential own = own_credential_in(services);
  std::string kept;  // --role replaces all roles
  for (const std::string& role : own.roles) kept += " --role " + role;
  return fail(ErrorCode::refused,
              "this node's credential does not have the role keymaster; ask a node that has it, or renew this one with"
              " `quorumor authority admit --renew " +
                  own.name + " --role keymaster --authority DIR --out FILE" + kept + "`");
}

}  // namespace

RouteAnswer GetKeys::serve(const RouteContext& context) { return {keys_json(keys_report(context))}; }

Fallible<void> RotateKeys::validate() {
  if (suite) {
    BOOST_OUTCOME_TRY(options.suite, parse_suite(*suite, "suite"));
  }
  if (beta) {
    BOOST_OUTCOME_TRY(options.beta_ppm, parse_beta(*beta, "beta"));
  }
  if (epsilon) {
    BOOST_OUTCOME_TRY(options.epsilon_exponent, parse_epsilon(*epsilon, "epsilon"));
  }
  if (epoch_interval_min) {
    BOOST_OUTCOME_TRY(options.min_interval_s, parse_epoch_interval(*epoch_interval_min, "epoch_interval_min"));
  }
  if (defense) options.defense = *defense;
  if (path_attacker) options.path_attacker = *path_attacker;
  return success();
}

// Repeats a failed write that the announcement would wait for: the operator may just have freed the disk.
Fallible<void> RotateKeys::set_up(const Services& services) {
  BOOST_OUTCOME_TRYV(check_keymaster_role(services));
  if (const auto problem = rotation_problem(own_credential_in(services))) return fail(*problem);
  WriteAgain::apply(services);
  return success();
}

Fallible<api::Rotated> RotateKeys::run(const Services& services) const {
  const Keyring::Entry* const newest = services.get<KeyService>().state().ring.newest_with_key();
  const Epoch before = newest != nullptr ? newest->epoch() : Epoch{};
  BOOST_OUTCOME_TRYV(apply_command(Rotate{options}, services));
  return api::Rotated{/*accepted=*/true, api::U64(before.value + 1)};
}

Fallible<void> RetireKeys::validate() {
  epoch = Epoch{parse_whole_number(through.value_or("")).value_or(0)};
  if (epoch == Epoch{}) return misuse(std::string(kInfo.form));
  return success();
}

Fallible<void> RetireKeys::set_up(const Services& services) {
  BOOST_OUTCOME_TRYV(check_keymaster_role(services));
  WriteAgain::apply(services);
  return success();
}

Fallible<NoResult> RetireKeys::run(const Services& services) const {
  const auto error = Retire{epoch}.apply(services);
  if (error && error != KeysError::is_retired) return to_failure(*error);
  return NoResult{};
}

Fallible<void> AdoptKeys::validate() {
  const std::string digits = chain.value_or("");
  const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), name, 16).ptr;
  if (digits.size() != 16 || end != digits.data() + digits.size()) return misuse(std::string(kInfo.form));
  return success();
}

Fallible<NoResult> AdoptKeys::run(const Services& services) const { return apply_command(AdoptChain{name}, services); }

std::string keymaster_without_draws(const std::string& name) {
  return "keymaster '" + name +
         "' needs a new credential before it can begin an epoch: run `quorumor authority admit --authority DIR "
         "--name " +
         name +
         " --request TOKEN --out FILE` with the request that `quorumor node show --json --dir NODEDIR` prints on that "
         "node, then "
         "`quorumor apply FILE --dir NODEDIR` there";
}

std::optional<std::string> rotation_problem(const Credential& credential) {
  if (credential.draws || !credential.has_role(kKeymasterRole)) return std::nullopt;
  return keymaster_without_draws(credential.name);
}

const ServiceInterface& keys_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<GetKeys>(), route_of<RotateKeys>(), route_of<RetireKeys>(), route_of<AdoptKeys>()}};
  return offered;
}

}  // namespace quorumor
