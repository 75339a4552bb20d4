#include "node/core/counter_list.h"

#include "node/core/services.h"

namespace quorumor {
namespace {

const char* to_string(MessageKind kind) noexcept {
  constexpr std::array kNames{"ping",      "ack",   "nack", "relay", "relayed", "hint", "want", "epoch_key_request",
                              "epoch_key", "answer"};
  static_assert(kNames.size() == kMessageKinds);
  return kNames[static_cast<std::size_t>(kind)];
}

}  // namespace

// QUORUMOR_COUNTERS is the table of the core's counters. It applies its first macro to each single number, and its
// second to each array that has one number for each enumerator of `Enum`.
CounterList list_counters(const Counters& counters) {
  CounterList out;
#define QUORUMOR_LIST_ONE(name, help) out.push_back({#name, help, counters.name});
#define QUORUMOR_LIST_BY(name, Enum, size, label, help) \
  for (std::size_t i = 0; i < size; ++i)                \
    out.push_back({#name, help, counters.name[i], #label, to_string(static_cast<Enum>(i))});
  QUORUMOR_COUNTERS(QUORUMOR_LIST_ONE, QUORUMOR_LIST_BY)
  std::size_t next = 0;
  for (const ServiceDeclaration* service : declared_services()) {
    for (const ServiceCounter& c : service->counters) out.push_back({c.name, c.help, counters.of_services.at(next++)});
  }
  return out;
}

void add_counters(std::map<std::string, std::uint64_t>& sums, const CounterList& counters) {
  for (const CounterValue& c : counters) {
    sums[std::string(c.name).append(c.word.empty() ? "" : ".").append(c.word)] += c.value;
  }
}

}  // namespace quorumor
