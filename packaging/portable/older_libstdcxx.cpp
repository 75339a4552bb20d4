// Functions that an older shared libstdc++ lacks, and that the compiler's archive cannot supply (cmake/Portable.cmake).
#include <cxxabi.h>
#include <pthread.h>

#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <ios>
#include <mutex>

// These definitions are a part of the standard library, and have its names.
// NOLINTBEGIN(bugprone-reserved-identifier,bugprone-std-namespace-modification,readability-identifier-naming)
// NOLINTBEGIN(bugprone-throwing-static-initialization,readability-inconsistent-declaration-parameter-name)

// The linker would find this function and the next in Debian 12's libstdc++, but manylinux_2_34 has that of g++ 11.
void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
  ::pthread_cond_wait(native_handle(), lock.mutex()->native_handle());
}

namespace std {
void __glibcxx_assert_fail(const char* file, int line, const char* function, const char* condition) noexcept {
  if (file != nullptr) std::fprintf(stderr, "%s:%d: %s: Assertion '%s' failed.\n", file, line, function, condition);
  std::abort();
}

// <iostream> refers to this function, and expects the library to construct the standard streams. The archive's copy
// would bring a second std::cout. Before g++ 13, a program had to construct the streams itself.
void ios_base_library_init() {}
[[gnu::init_priority(101)]] static const ios_base::Init kStandardStreams;
}  // namespace std

// Called when an exception leaves a noexcept function. The archive's copy would ignore std::set_terminate.
extern "C" [[noreturn]] void __cxa_call_terminate(void* exception) noexcept {
  if (exception != nullptr) abi::__cxa_begin_catch(exception);
  std::terminate();
}
// NOLINTEND(bugprone-throwing-static-initialization,readability-inconsistent-declaration-parameter-name)
// NOLINTEND(bugprone-reserved-identifier,bugprone-std-namespace-modification,readability-identifier-naming)
