// Finds a node's request (crypto/identity/request.h) in pasted text, which may be wrapped, quoted or indented.
#pragma once

#include "crypto/identity/request.h"

namespace quorumor {

// Text around the token is ignored. Two different requests are `damaged`: admitting the wrong one would go unnoticed.
Result<Request, RequestError> find_request_token(Bytes pasted);

}  // namespace quorumor
