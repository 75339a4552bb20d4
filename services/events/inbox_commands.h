// How an application confirms the events and messages that the core offers it. inbox.h has the rules.
#pragma once

#include "membership/parts/results/report.h"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace quorumor {

class Services;

// A service option (CoreOptions::service_options).
struct InboxOptions {
  bool awaits_take = false;  // otherwise each item counts as taken when it is offered
  // The size of each sender's window. An event in the window no longer expires, but costs memory. At least 1.
  std::size_t items_of_sender_max = 1024;
};

// Names offered items by Delivery::inbox_number. Unknown numbers are ignored.
struct TakeDeliveries {
  std::vector<std::uint64_t> taken{};    // the program has them, or they are on disk for their handlers
  std::vector<std::uint64_t> refused{};  // their senders have lost the right since the offer
  bool is_last = false;                  // the node is about to end, so nothing more is offered

  bool empty() const noexcept { return taken.empty() && refused.empty(); }
  void apply(const Services& services) const;
  // Confirms only the events, for the last snapshot. It causes no output, so a driver may use it while it carries out
  // the outputs of another call.
  void record_events(const Services& services) const;
};

// Access::review for a program's queue, which also holds an untaken quorum event to the present k. It changes only
// `item`, which may gain late signers.
enum class Review : std::uint8_t { stands, lost_right, too_few_signers };
Review review_for_program(const Services& services, Delivery& item);

// Refuses an offered event after Review::too_few_signers, and reports it as missed.
struct RefuseBelowQuorum {
  Delivery event{};
  void apply(const Services& services) const;
};

// The events and messages that are offered, or wait for room.
struct CountUntaken {
  std::size_t read(const Services& services) const;
};

}  // namespace quorumor
