// What the kernel does not lock is counted, and said.
#include "crypto/primitives/secret_memory.h"
#include "crypto/primitives/secret.h"

#include <doctest/doctest.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <vector>

using namespace quorumor;

namespace {

// In a process of its own: rights and limits do not come back.
template <class Body>
int in_child(Body body) {
  const pid_t child = fork();
  if (child == 0) _exit(body());
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  return WEXITSTATUS(status);
}

// Who is root may lock what it likes.
bool may_lock_nothing() {
  if (geteuid() == 0 && (setgid(65534) != 0 || setuid(65534) != 0)) return false;
  const rlimit none{0, 0};
  return setrlimit(RLIMIT_MEMLOCK, &none) == 0;
}

std::vector<Secret<256>> more_than_a_slab() {
  std::vector<Secret<256>> out;
  for (int i = 0; i < 300; ++i) out.push_back(Secret<256>::zeroed());
  return out;
}

// A sanitizer's mlock does nothing and says that it has: there is no refusal to see.
constexpr bool is_sanitized() {
#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
  return true;
#endif
#endif
  return false;
}

}  // namespace

TEST_CASE("secret memory: a lock that the kernel refuses is counted, and the advice says what to do") {
  const int code = in_child([] {
    const auto before = secret_memory();
    if (!may_lock_nothing()) return 1;
    if (is_sanitized()) return 0;
    const auto held = more_than_a_slab();
    const auto after = secret_memory();
    if (after.bytes <= before.bytes) return 2;
    if (after.unlocked - before.unlocked != after.bytes - before.bytes) return 3;
    const std::string advice = secret_memory_advice();
    if (advice.find("LimitMEMLOCK") == std::string::npos || advice.find("ulimit -l") == std::string::npos) return 4;
    if (advice.find("limit of locked memory is 0 KB") == std::string::npos) return 5;
    return 0;
  });
  CHECK(code == 0);
}

TEST_CASE("secret memory: where locking works there is nothing to say") {
  const int code = in_child([] {
    rlimit limit{};
    getrlimit(RLIMIT_MEMLOCK, &limit);
    const auto before = secret_memory();
    const bool enough = geteuid() == 0 || limit.rlim_cur == RLIM_INFINITY || limit.rlim_cur > before.bytes + (1 << 20);
    if (!enough || before.unlocked > 0) return 0;  // this machine cannot show it
    const auto held = more_than_a_slab();
    return secret_memory().unlocked == 0 && secret_memory_advice().empty() ? 0 : 1;
  });
  CHECK(code == 0);
}
