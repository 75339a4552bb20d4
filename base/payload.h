// An application's bytes, shared without a copy between the core, the driver and the application. A payload never
// changes, so any thread may read it.
#pragma once

#include "base/bytes.h"

#include <memory>
#include <string>

namespace quorumor {

using Payload = std::shared_ptr<const std::string>;

inline Payload make_payload(std::string bytes) { return std::make_shared<const std::string>(std::move(bytes)); }
inline Payload make_payload(Bytes bytes) { return make_payload(std::string(as_text(bytes))); }
inline Bytes bytes_of(const Payload& payload) noexcept { return payload ? as_bytes(*payload) : Bytes{}; }

}  // namespace quorumor
