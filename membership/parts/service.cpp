#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {

void Services::add(const ServiceDeclaration& declaration, Service& service) {
  for (const RumorKind kind : declaration.rumors) QUORUMOR_ASSERT(is_valid(kind) && owner_of(kind) == nullptr);
  for (const MessageRule& rule : declaration.messages) QUORUMOR_ASSERT(rule_of(rule.kind).first == nullptr);
  for (const Entry& entry : entries_) {
    QUORUMOR_ASSERT(!declaration.stream_channel || declaration.stream_channel != entry.declaration->stream_channel);
  }
  entries_.push_back({&declaration, &service});
}

Service& Services::find(const ServiceDeclaration& declaration) const noexcept {
  const auto found = std::ranges::find(entries_, &declaration, &Entry::declaration);
  QUORUMOR_ASSERT(found != entries_.end());
  return *found->service;
}

Service* Services::owner_of(RumorKind kind) const noexcept {
  for (const auto& [declaration, service] : entries_) {
    if (std::ranges::count(declaration->rumors, kind) != 0) return service;
  }
  return nullptr;
}

std::pair<Service*, const MessageRule*> Services::rule_of(MessageKind kind) const noexcept {
  for (const auto& [declaration, service] : entries_) {
    for (const MessageRule& rule : declaration->messages) {
      if (rule.kind == kind) return {service, &rule};
    }
  }
  return {};
}

std::optional<MessageResult> Services::receive(const Needs<ReadsClock, UsesQuotas>& node, Member& sender,
                                               const Endpoint& from, const Message& message) const {
  const auto [service, rule] = rule_of(message.kind);
  if (service == nullptr) return std::nullopt;
  if (rule->budget && !node.quotas.take(node.now, sender, *rule->budget)) return MessageResult::over_limit;
  return service->on_message(sender, from, message);
}

}  // namespace quorumor
