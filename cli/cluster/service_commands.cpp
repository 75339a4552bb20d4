// One subcommand for each operation that names one (OperationInfo::command). Its arguments are the request's fields.
#include "cli/client/asking.h"
#include "node/core/services.h"

#include <algorithm>
#include <cctype>
#include <list>

namespace quorumor {
namespace {

struct ServiceOptions {
  std::string dir;
  const ServiceRoute* route = nullptr;
  std::list<std::pair<std::string, std::optional<std::string>>> fields;  // the options point into it
  bool json = false;
};

// A result with one text is that text. Any other has a line for each field.
std::string result_text(const boost::json::object& result) {
  if (result.size() == 1 && result.begin()->value().is_string()) {
    return api::from_json<api::Text>(result.begin()->value()) + "\n";
  }
  std::string out;
  for (const auto& field : result) {
    const boost::json::value& value = field.value();
    const std::string shown = value.is_string() ? api::from_json<api::Text>(value) : boost::json::serialize(value);
    out += printable(std::string(field.key()) + ": " + shown) + "\n";
  }
  return out;
}

Fallible<int> call_service(const ServiceOptions& o) {
  UrlQuery given;
  for (const auto& [name, value] : o.fields) {
    if (value) given.emplace(name, *value);
  }
  BOOST_OUTCOME_TRY(const std::string answer, send_to_agent(o.dir, o.route->from_arguments(given)));
  const boost::json::value result = parse_or_null(answer);
  return print_all(o.json || !result.is_object() ? answer : result_text(result.get_object()));
}

void add_service_command(CLI::App& app, Chosen& chosen, const ServiceRoute& route) {
  const std::string name(route.info.command), help(route.info.help);
  const auto o = add_question<ServiceOptions>(app, chosen, name.c_str(), help.c_str(), call_service);
  o->route = &route;
  CLI::App* const command = app.get_subcommand(name)->group("Use services");
  for (const std::string& field : route.fields) {
    auto& value = o->fields.emplace_back(field, std::nullopt).second;
    std::string argument = field;
    std::ranges::transform(field, argument.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    command->add_option_function<std::string>(
        argument, [&value](const std::string& text) { value = text; }, "The request's field `" + field + "`");
  }
  if (!route.fields.empty() && !route.takes_query) {
    command->footer("Write numbers, booleans and lists as JSON, such as 3, true and '[\"a\", \"b\"]'.");
  }
}

}  // namespace

void add_service_commands(CLI::App& app, Chosen& chosen) {
  for (const ServiceInterface* offered : declared_interfaces()) {
    for (const ServiceRoute& route : offered->routes) {
      if (!route.info.command.empty()) add_service_command(app, chosen, route);
    }
  }
}

}  // namespace quorumor
