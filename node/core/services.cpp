#include "node/core/services.h"

#include "node/core/parts.h"

namespace quorumor {
namespace {

template <class Entry>
std::vector<Entry> with_declared(std::span<const Entry> own, std::span<const Entry> ServiceDeclaration::*of_service) {
  std::vector<Entry> all(own.begin(), own.end());
  for (const ServiceDeclaration* service : declared_services()) {
    for (const Entry& entry : service->*of_service) {
      for (const Entry& earlier : all) QUORUMOR_ASSERT(earlier.name != entry.name);
      all.push_back(entry);
    }
  }
  return all;
}

}  // namespace

std::span<const ConfigKey> declared_settings() {
  static const auto settings = with_declared<ConfigKey>(kConfigKeys, &ServiceDeclaration::settings);
  return settings;
}

std::span<const Budget> declared_budgets() {
  static const auto all = with_declared<Budget>(budgets::kOfMembership, &ServiceDeclaration::budgets);
  return all;
}

const StoredFile* declared_file(Persist::What slot) noexcept {
  for (const ServiceDeclaration* service : declared_services()) {
    if (service->file && service->file->slot == slot) return &*service->file;
  }
  return nullptr;
}

DeclaredServices::DeclaredServices(NodeParts& parts, SelfClaim& self, Transitions& transitions, Sender& sender)
    : services_(parts.services) {
  std::span<std::uint64_t> counters = parts.counters.of_services;
  for (const ServiceDeclaration* declaration : declared_services()) {
    const std::size_t count = declaration->counters.size();
    QUORUMOR_ASSERT(count <= counters.size());
    ByteVector file;
    if (const auto& stored = declaration->file) {
      QUORUMOR_ASSERT(static_cast<std::size_t>(stored->slot) < kPersistKinds &&
                      declared_file(stored->slot) == &*stored);
      file = std::move(parts.files[stored->slot]);
    }
    owned_.push_back(declaration->make({{parts}, self, transitions, sender, counters.first(count), file}));
    services_.add(*declaration, *owned_.back());
    counters = counters.subspan(count);
  }
}

std::optional<Instant> DeclaredServices::next_deadline() const {
  std::optional<Instant> earliest;
  for (const Services::Entry& entry : services_.all()) keep_earlier(earliest, entry.service->next_deadline());
  return earliest;
}

}  // namespace quorumor
