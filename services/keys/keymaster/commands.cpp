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

Failure to_failure(KeysError error) {
  const std::string text = to_string(error);
  switch (error) {
    case KeysError::no_ring:
    case KeysError::not_joined: return fail(ErrorCode::not_joined, text);
    case KeysError::not_keymaster: return fail(ErrorCode::refused, text);
    case KeysError::ending: return fail(ErrorCode::closed, text);
    case KeysError::too_soon:
    case KeysError::being_written: return fail(ErrorCode::busy, text);
    case KeysError::unknown_epoch:
    case KeysError::unknown_chain: return fail(ErrorCode::not_found, text);
    case KeysError::no_link:
    case KeysError::bad_parameters:
    case KeysError::below_minimum:
    case KeysError::last_epoch:
    case KeysError::newest_epoch:
    case KeysError::is_retired:
    case KeysError::refused:
    case KeysError::own_chain: break;
  }
  return fail(text);
}

}  // namespace quorumor
