// Counts what this program takes from operator new, for the promises about memory. A test that uses this belongs to
// the program `counting` of tests/CMakeLists.txt.
#pragma once

#include <cstddef>

namespace quorumor::test {

class Allocations {
 public:
  Allocations() noexcept;  // counting begins
  std::size_t count() const noexcept;
  std::size_t live() const noexcept;  // bytes that were allocated since and not given back, with the allocator's share
  std::size_t peak() const noexcept;  // the most that `live` was, since the latest object was made
  std::size_t largest() const noexcept;  // bytes that were asked for at once, since the latest object was made

 private:
  std::size_t count_, live_;
};

}  // namespace quorumor::test
