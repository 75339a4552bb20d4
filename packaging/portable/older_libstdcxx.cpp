// The two functions that the wheel's library would need from g++ 12's libstdc++, while manylinux_2_34 has g++ 11's.
// Linking all of libstdc++ statically is no alternative: Cap'n Proto's shared library uses the system's copy, and its
// exceptions must be thrown and caught by the same runtime.
#include <pthread.h>

#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <mutex>

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): the declarations use reserved names
void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
  ::pthread_cond_wait(native_handle(), lock.mutex()->native_handle());
}

namespace std {
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): the name is libstdc++'s
void __glibcxx_assert_fail(const char* file, int line, const char* function, const char* condition) noexcept {
  if (file != nullptr) std::fprintf(stderr, "%s:%d: %s: Assertion '%s' failed.\n", file, line, function, condition);
  std::abort();
}
}  // namespace std
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
