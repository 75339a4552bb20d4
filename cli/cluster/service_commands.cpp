// One subcommand for each command that a service declares (membership/parts/service.h).
#include "cli/client/asking.h"
#include "node/api/admin_api.h"
#include "node/core/services.h"

namespace quorumor {
namespace {

struct ServiceOptions {
  std::string dir, path, argument;
  bool json = false;
};

Fallible<int> call_service(const ServiceOptions& o) {
  const std::string body = api::json_text(api::ServiceBody{o.argument});
  BOOST_OUTCOME_TRY(const std::string answer, ask_agent(o.dir, "POST", o.path, body));
  BOOST_OUTCOME_TRY(const auto read, read_answer<api::ServiceAnswer>(answer));
  return print_all(o.json ? answer : read.answer + "\n");
}

}  // namespace

void add_service_commands(CLI::App& app, Chosen& chosen) {
  for (const ServiceDeclaration* service : declared_services()) {
    for (const ServiceCommand& command : service->commands) {
      const std::string name(command.name), help(command.doc);
      const auto o = add_question<ServiceOptions>(app, chosen, name.c_str(), help.c_str(), call_service);
      o->path = service_path(service->name, name);
      app.get_subcommand(name)->group("Use services")->add_option("ARGUMENT", o->argument, "Text for the command");
    }
  }
}

}  // namespace quorumor
