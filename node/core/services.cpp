#include "node/core/services.h"

#include "node/core/parts.h"
#include "services/joining/operations.h"
#include "services/keys/keymaster/operations.h"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <string>
#include <type_traits>

namespace quorumor {
namespace {

// The core constructs the services of keys and joining itself (impl.h), so declared_services does not list them.
constexpr std::array kBuiltInInterfaces{keys_interface, joining_interface};

// Records the service that declares each number and name.
class DeclaredBy {
 public:
  void begin(std::string owner) { owner_ = std::move(owner); }
  void name(std::string_view what, std::string_view text) { claim(std::string(what) + " `" + std::string(text) + "`"); }
  template <class Number>
  void number(std::string_view what, Number value) {
    claim(std::string(what) + " " + std::to_string(static_cast<unsigned>(value)));
  }
  void budgets(std::span<const Budget> all) {
    for (const Budget& budget : all) name("budget", budget.name);
  }
  void offers(const ServiceInterface& offered) {
    for (const ServiceRoute& route : offered.routes) {
      name("route", route.info.path);
      if (!route.info.command.empty()) name("command", route.info.command);
    }
    for (const NoticeType& notice : offered.notices) {
      number("notice kind", notice.kind);
      name("notice", notice.name);
    }
  }
  const std::string& clash() const noexcept { return clash_; }

 private:
  void claim(const std::string& what) {
    const auto [held, is_new] = owners_.emplace(what, owner_);
    if (!is_new && clash_.empty()) clash_ = held->second + " and " + owner_ + " both declare " + what + "; change one";
  }

  std::map<std::string, std::string> owners_;
  std::string owner_, clash_;
};

void declare_core(DeclaredBy& by) {
  by.begin("the core");
#define QUORUMOR_DECLARE_COUNTER(counter, ...) by.name("counter", #counter);
  QUORUMOR_COUNTERS(QUORUMOR_DECLARE_COUNTER, QUORUMOR_DECLARE_COUNTER)
#undef QUORUMOR_DECLARE_COUNTER
  for (const ConfigKey& key : kConfigKeys) by.name("setting", key.name);
  by.budgets(budgets::kOfMembership);
  for (const auto built_in : kBuiltInInterfaces) by.offers(built_in());
  // The kinds below kFirstNoticeKind belong to the core. Services number their notices from there on.
  for (std::uint8_t kind = 0; kind < kFirstNoticeKind; ++kind) {
    by.number("notice kind", kind);
    by.name("notice", event_name(Event::Kind{kind}));
  }
}

// The tables are never destroyed, because a program's global Node still uses them while the program ends.
template <class Table>
const Table* for_ever(Table table) {
  return new Table(std::move(table));
}

void require_no_clash() {
  static const std::string& clash = *for_ever(find_clash(declared_services()));
  if (!clash.empty()) assertion_failed(clash.c_str(), __FILE__, __LINE__);
}

template <class Entry>
std::vector<Entry> with_declared(std::span<const Entry> own, std::span<const Entry> ServiceDeclaration::*of_service) {
  require_no_clash();
  std::vector<Entry> all(own.begin(), own.end());
  for (const ServiceDeclaration* service : declared_services()) {
    for (const Entry& entry : service->*of_service) all.push_back(entry);
  }
  return all;
}

// Indexed by slot. The core's own files are nullptr.
const std::vector<const StoredFile*>& files_by_slot() {
  static const auto& all = *for_ever([] {
    require_no_clash();
    // A named slot is an enumerator of Persist::What, of which `credential` is the last. Other files get later slots.
    std::vector<const StoredFile*> files(static_cast<std::size_t>(Persist::What::credential) + 1);
    for (const ServiceDeclaration* service : declared_services()) {
      if (!service->file) continue;
      const StoredFile& file = *service->file;
      (file.named_slot ? files[static_cast<std::size_t>(*file.named_slot)] : files.emplace_back()) = &file;
    }
    QUORUMOR_ASSERT(files.size() <= std::numeric_limits<std::underlying_type_t<Persist::What>>::max());
    return files;
  }());
  return all;
}

}  // namespace

std::string find_clash(std::span<const ServiceDeclaration* const> services) {
  DeclaredBy by;
  declare_core(by);
  for (const ServiceDeclaration* service : services) {
    by.begin("service `" + std::string(service->name) + "`");
    by.name("the name", service->name);
    for (const RumorKind kind : service->rumors) by.number("rumor kind", kind);
    for (const MessageRule& rule : service->messages) by.number("message kind", rule.kind);
    service->for_each_channel([&by](std::uint8_t channel) { by.number("stream channel", channel); });
    by.budgets(service->budgets);
    for (const ServiceCounter& counter : service->counters) by.name("counter", counter.name);
    for (const ConfigKey& key : service->settings) by.name("setting", key.name);
    if (service->interface != nullptr) by.offers(service->interface());
    if (service->file) by.name("file", service->file->name);
  }
  return by.clash();
}

std::span<const ConfigKey> declared_settings() {
  static const auto& settings = *for_ever(with_declared<ConfigKey>(kConfigKeys, &ServiceDeclaration::settings));
  return settings;
}

std::span<const Budget> declared_budgets() {
  static const auto& all = *for_ever([] {
    auto declared = with_declared<Budget>(budgets::kOfMembership, &ServiceDeclaration::budgets);
    // Released outputs list these two before the budgets of all other services.
    std::stable_partition(declared.begin() + std::ssize(budgets::kOfMembership), declared.end(),
                          [](const Budget& budget) { return budget.name == "events" || budget.name == "answers"; });
    return declared;
  }());
  return all;
}

std::size_t file_slots() noexcept { return files_by_slot().size(); }

Persist::What slot_of(const StoredFile& file) noexcept {
  const auto& files = files_by_slot();
  const auto found =
      std::ranges::find_if(files, [&](const StoredFile* held) { return held != nullptr && held->name == file.name; });
  QUORUMOR_ASSERT(found != files.end());
  return static_cast<Persist::What>(found - files.begin());
}

const StoredFile* declared_file(Persist::What slot) noexcept {
  const auto index = static_cast<std::size_t>(slot);
  return index < file_slots() ? files_by_slot()[index] : nullptr;
}

std::span<const ServiceInterface* const> declared_interfaces() {
  static const auto& all = *for_ever([] {
    require_no_clash();
    std::vector<const ServiceInterface*> offered;
    offered.reserve(kBuiltInInterfaces.size() + declared_services().size());
    for (const auto built_in : kBuiltInInterfaces) offered.push_back(for_ever(built_in()));
    for (const ServiceDeclaration* service : declared_services()) {
      if (service->interface != nullptr) offered.push_back(for_ever(service->interface()));
    }
    return offered;
  }());
  return all;
}

std::span<const DeclaredNotice> declared_notices() {
  static const auto& all = *for_ever([] {
    std::vector<DeclaredNotice> notices;
    for (const ServiceInterface* offered : declared_interfaces()) {
      for (const NoticeType& type : offered->notices) {
        notices.push_back({type, std::string(type.name), std::string(type.name)});
        std::ranges::replace(notices.back().in_traces, '_', '-');
      }
    }
    std::ranges::sort(notices, {}, &NoticeType::kind);
    return notices;
  }());
  return all;
}

const DeclaredNotice* declared_notice(Event::Kind kind) {
  if (kind < Event::Kind{kFirstNoticeKind}) return nullptr;
  const auto all = declared_notices();
  const auto found = std::ranges::find(all, kind, &NoticeType::kind);
  return found != all.end() ? &*found : nullptr;
}

DeclaredServices::DeclaredServices(NodeParts& parts, SelfClaim& self, Transitions& transitions, Sender& sender)
    : services_(parts.services) {
  require_no_clash();
  std::span<std::uint64_t> counters = parts.counters.of_services;
  for (const ServiceDeclaration* declaration : declared_services()) {
    const std::size_t count = declaration->counters.size();
    QUORUMOR_ASSERT(count <= counters.size());
    ByteVector file;
    Persist::What slot{};
    if (declaration->file) {
      slot = slot_of(*declaration->file);
      file = std::move(parts.files[slot]);
    }
    // The argument is the ServiceHost. Each service gets the next `count` of the shared array of counters.
    owned_.push_back(declaration->make(
        {{parts}, self, transitions, sender, counters.first(count), file, slot, parts.service_options}));
    services_.add(*declaration, *owned_.back());
    counters = counters.subspan(count);
  }
  parts.service_options.clear();
}

std::optional<Instant> DeclaredServices::next_deadline() const {
  std::optional<Instant> earliest;
  for (const Services::Entry& entry : services_.all()) keep_earlier(earliest, entry.service->next_deadline());
  return earliest;
}

}  // namespace quorumor
