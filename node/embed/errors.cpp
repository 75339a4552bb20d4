#include "node/embed/errors.h"

#include "base/wording.h"

namespace quorumor {

ErrorCode Error::code() const noexcept {
  return dynamic_cast<const UsageError*>(this) != nullptr ? ErrorCode::invalid : code_;
}

Error to_error(const Failure& failure) { return {failure.code, Wording(failure).in(FrontEnd::library)}; }

void throw_failure(const Failure& failure) {
  if (failure.is_usage()) throw UsageError(failure.code, Wording(failure).in(FrontEnd::library));
  throw to_error(failure);
}

void require(const Fallible<void>& result) {
  if (!result) throw_failure(result.error());
}

}  // namespace quorumor
