// A message in two versions. An operator sets the agent's flags, and a program that embeds a node sets the fields of
// NodeOptions, so advice must name the right one:
//
//   return misuse("no address to listen on; give " + address_option("bind"));
//
// Plain strings are the same in both versions, so a path or a suggested command that contains a flag stays intact.
#pragma once

#include "base/failure.h"

#include <cstdint>
#include <string>
#include <utility>

namespace quorumor {

enum class FrontEnd : std::uint8_t { agent, library };

class Wording {
 public:
  explicit Wording(std::string for_agent, std::string for_library)
      : for_agent_(std::move(for_agent)), for_library_(std::move(for_library)) {}
  explicit Wording(const Failure& failed)
      : Wording(failed.message, failed.library_message.empty() ? failed.message : failed.library_message) {}

  std::string in(FrontEnd used) const { return used == FrontEnd::agent ? for_agent_ : for_library_; }

  friend Wording operator+(const Wording& left, const Wording& right) {
    return Wording(left.for_agent_ + right.for_agent_, left.for_library_ + right.for_library_);
  }
  friend Wording operator+(const Wording& left, const std::string& right) { return left + Wording(right, right); }
  friend Wording operator+(const std::string& left, const Wording& right) { return Wording(left, left) + right; }

 private:
  std::string for_agent_, for_library_;
};

// "--join" or "NodeOptions::join".
inline Wording node_option(const std::string& name) { return Wording("--" + name, "NodeOptions::" + name); }
// The same, followed by the form of an address.
inline Wording address_option(const std::string& name) { return node_option(name) + Wording(" ", ", ") + "HOST:PORT"; }

inline Failure fail(ErrorCode code, const Wording& message) {
  return {message.in(FrontEnd::agent), code, message.in(FrontEnd::library)};
}
inline Failure fail(const Wording& message) { return fail(ErrorCode::failed, message); }
inline Failure misuse(const Wording& message) { return fail(ErrorCode::invalid, message); }

}  // namespace quorumor
