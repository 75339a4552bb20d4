#include "node/embed/cancel_scope.h"

namespace quorumor {
namespace {

thread_local const CancelScope* scope_of_thread = nullptr;

}  // namespace

CancelScope::CancelScope() {
  if (scope_of_thread != nullptr) throw UsageError("this thread already has a scope; end that one first");
  scope_of_thread = this;
}

CancelScope::~CancelScope() { scope_of_thread = nullptr; }

std::stop_token CancelScope::token() noexcept {
  return scope_of_thread != nullptr ? scope_of_thread->source_.get_token() : std::stop_token{};
}

}  // namespace quorumor
