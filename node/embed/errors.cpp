#include "node/embed/errors.h"

#include "base/wording.h"

namespace quorumor {

ErrorCode Error::code() const noexcept {
  if (const auto* const specific = dynamic_cast<const ErrorWithCode*>(this)) return specific->code_;
  return dynamic_cast<const UsageError*>(this) != nullptr ? ErrorCode::invalid : ErrorCode::failed;
}

void throw_failure(const Failure& failure) {
  const std::string message = Wording(failure).in(FrontEnd::library);
  if (failure.is_usage()) throw UsageError(message);
  if (failure.code == ErrorCode::failed) throw Error(message);
  throw ErrorWithCode(failure.code, message);
}

void require(const Fallible<void>& result) {
  if (!result) throw_failure(result.error());
}

}  // namespace quorumor
