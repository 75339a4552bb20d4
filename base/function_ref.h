// A reference to a callable, for parameters of virtual functions. Unlike std::function it never allocates. It must not
// outlive the callable.
#pragma once

#include <concepts>
#include <utility>

namespace quorumor {

template <class Signature>
class FunctionRef;

template <class Return, class... Arguments>
class FunctionRef<Return(Arguments...)> {
 public:
  template <std::invocable<Arguments...> Callable>
  explicit(false) FunctionRef(const Callable& callable) noexcept
      : callable_(&callable), call_([](const void* object, Arguments... arguments) -> Return {
          return (*static_cast<const Callable*>(object))(std::forward<Arguments>(arguments)...);
        }) {}

  Return operator()(Arguments... arguments) const { return call_(callable_, std::forward<Arguments>(arguments)...); }

 private:
  const void* callable_;
  Return (*call_)(const void*, Arguments...);
};

}  // namespace quorumor
