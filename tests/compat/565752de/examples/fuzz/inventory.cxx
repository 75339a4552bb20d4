// An application's events: each member tells which packages it has. This parser has a bug on purpose: it believes the
// lengths that the payload states. docs/development/fuzzing.md shows how a fuzzer finds it in a second.
#include "quorumor/fuzz.h"

#include <map>
#include <vector>

namespace {

using Inventory = std::map<std::string, std::vector<std::string>>;  // packages by member

// Payload: {length u8 | name} ...
std::vector<std::string> parse_packages(const std::string& payload) {
  std::vector<std::string> out;
  const char* at = payload.data();
  const char* const end = at + payload.size();
  while (at < end) {
    const auto length = static_cast<unsigned char>(*at++);
    out.emplace_back(at, length);  // the bug: `length` may reach past `end`
    at += length;
  }
  return out;
}

void on_event(const quorumor::UserEvent& event) {
  Inventory inventory;
  if (event.name == "inventory") inventory[event.member] = parse_packages(event.payload);
}

}  // namespace

QUORUMOR_FUZZ_EVENTS(on_event, "inventory", "deploy")
