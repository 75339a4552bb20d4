// The services that every node runs (service_list.cpp), and the tables that follow from their declarations.
#pragma once

#include "membership/parts/service.h"
#include "services/operations/interface.h"

namespace quorumor {

struct NodeParts;

std::span<const ServiceDeclaration* const> declared_services() noexcept;
// The first number or name that two services share, or a service and the core, as one line that names both. Empty if
// there is none. A program with such a list ends with this line when it first uses settings, budgets or a core.
std::string find_clash(std::span<const ServiceDeclaration* const> services);
// The membership protocol's entries come first, then those of each service.
std::span<const ConfigKey> declared_settings();
std::span<const Budget> declared_budgets();  // indexed by Channel
// The number of file slots: those that Persist::What names, then one for each other file in the order of the services.
std::size_t file_slots() noexcept;
// Searches by name. Requires: a service declares the file.
Persist::What slot_of(const StoredFile& file) noexcept;
// nullptr if no service stores a file in this slot.
const StoredFile* declared_file(Persist::What slot) noexcept;

// What each service offers to applications: its HTTP routes, notices, gauges and sections of the status.
std::span<const ServiceInterface* const> declared_interfaces();
struct DeclaredNotice : NoticeType {
  std::string word, in_traces;  // the name, and the same with hyphens
};
std::span<const DeclaredNotice> declared_notices();
// nullptr for the core's own kinds.
const DeclaredNotice* declared_notice(Event::Kind kind);

// Constructs and owns the declared services. To the core it is one machine (impl.h).
class DeclaredServices {
 public:
  DeclaredServices(NodeParts& parts, SelfClaim& self, Transitions& transitions, Sender& sender);

  void on_timer() { services_.tell(&Service::on_timer); }
  void on_gap() { services_.tell(&Service::on_gap); }
  void on_ring() { services_.tell(&Service::on_ring); }
  void on_erase(const Member& member) { services_.tell(&Service::on_erase, member); }
  std::optional<Instant> next_deadline() const;

 private:
  Services& services_;
  std::vector<std::unique_ptr<Service>> owned_;
};

}  // namespace quorumor
