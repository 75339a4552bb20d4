#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {

void Services::add(const ServiceDeclaration& declaration, Service& service) {
  for (const RumorKind kind : declaration.rumors) QUORUMOR_ASSERT(is_valid(kind) && owner_of(kind) == nullptr);
  for (const MessageRule& rule : declaration.messages) {
    QUORUMOR_ASSERT(receiver_of(rule.kind) == nullptr);
    receivers_.push_back({rule.kind, Channel{}, rule.budget, &service});
    if (rule.budget != nullptr) receivers_.back().channel = quotas_->channel_of(*rule.budget);
  }
  for (const Entry& entry : entries_) {
    declaration.for_each_channel(
        [&](std::uint8_t channel) { QUORUMOR_ASSERT(!entry.declaration->has_channel(channel)); });
  }
  entries_.push_back({&declaration, &service});
  // These grow only at the start, and a simulation has thousands of nodes.
  entries_.shrink_to_fit();
  receivers_.shrink_to_fit();
  constexpr std::size_t kMachinesExpected = 36;
  machines_.reserve(kMachinesExpected);
}

Service& Services::find(const ServiceDeclaration& declaration) const noexcept {
  const auto found = std::ranges::find(entries_, &declaration, &Entry::declaration);
  QUORUMOR_ASSERT(found != entries_.end());
  return *found->service;
}

void* Services::find_machine(const char* tag) const noexcept {
  const auto found = std::ranges::find(machines_, tag, &std::pair<const char*, void*>::first);
  QUORUMOR_ASSERT(found != machines_.end());
  return found->second;
}

Service* Services::owner_of(RumorKind kind) const noexcept {
  for (const auto& [declaration, service] : entries_) {
    if (std::ranges::count(declaration->rumors, kind) != 0) return service;
  }
  return nullptr;
}

const Services::Receiver* Services::receiver_of(MessageKind kind) const noexcept {
  const auto found = std::ranges::find(receivers_, kind, &Receiver::kind);
  return found == receivers_.end() ? nullptr : &*found;
}

const Budget* Services::budget_of(MessageKind kind) const noexcept {
  const Receiver* const receiver = receiver_of(kind);
  return receiver != nullptr ? receiver->budget : nullptr;
}

std::optional<MessageResult> Services::receive(const Needs<ReadsClock, UsesQuotas>& node, Member& sender,
                                               const Endpoint& from, const Message& message) const {
  const Receiver* const receiver = receiver_of(message.kind);
  if (receiver == nullptr) return std::nullopt;
  if (receiver->budget != nullptr && !node.quotas.take(node.now, sender, receiver->channel))
    return MessageResult::over_limit;
  return receiver->service->on_message(sender, from, message);
}

}  // namespace quorumor
