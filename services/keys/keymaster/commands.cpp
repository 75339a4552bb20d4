#include "services/keys/keymaster/commands.h"

#include "services/keys/key_service.h"
#include "services/keys/keymaster/keys_view.h"

namespace quorumor {

std::optional<KeysError> Rotate::apply(const Services& services) const {
  return services.get<Keymaster>().rotate(options);
}

std::optional<KeysError> Retire::apply(const Services& services) const {
  return services.get<Keymaster>().retire(through);
}

void WriteAgain::apply(const Services& services) { services.get<SelfClaim>().write_again(); }

std::optional<KeysError> ReadKeysError::read(const Services& services) { return services.get<Keymaster>().check(); }

KeysView ReadKeys::read(const Services& services) {
  return view_keys(services.get<KeyService>().state(), services.get<Epochs>(), services.get<Keymaster>());
}

Laggards ReadLaggards::read(const Services& services) const {
  return laggards_of(services.get<KeyService>().state(), epoch, most);
}

}  // namespace quorumor
