// Checks a node's addresses as far as possible without a resolver or the kernel. An agent's start and the configuration
// check both use this function, so they accept the same addresses.
#pragma once

#include "base/endpoint.h"
#include "base/failure.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kBindingsMax = 4;  // as many as a body can advertise (limits::kEndpoints)
inline constexpr std::size_t kSeedsMax = 64;

struct AddressProblem {
  const char* option;   // "bind", "advertise" or "join"
  std::string text;     // the address; empty: all of them
  std::string message;  // what is wrong, and what to do

  Failure to_failure() const;  // "--bind '...': ..."
};

// Each address is HOST:PORT. An empty `bind` means not set yet, and is no problem. Names are assumed to be valid.
std::optional<AddressProblem> find_address_problem(const std::vector<std::string>& bind,
                                                   const std::optional<std::string>& advertise,
                                                   const std::vector<std::string>& join);

}  // namespace quorumor
