// `signers` lists the events that wait until enough members have sent them.
#include "base/text.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/table.h"
#include "services/events/operations.h"

namespace quorumor {
namespace {

struct SignersFlags {
  std::string dir, name;
  bool json = false;
};

// Text is quoted and escaped, because a blank or an invisible character makes it a different event.
std::string waiting_payload_text(const api::WaitingEvent& event) {
  if (event.root) return format_bytes(event.size) + " with the root " + *event.root;
  const std::string payload = event.payload.value_or("");
  if (event.payload_encoding == "base64") return "base64:" + payload;
  std::string out;
  for (const char c : api::json_text(payload)) {
    const std::string one(1, c);
    out += static_cast<unsigned char>(c) < 0x80 ? one : "\\x" + to_hex(as_bytes(one));
  }
  return out;
}

Row waiting_event_row(const api::WaitingEvent& event) {
  return {event.name,
          event.zone.empty() ? "-" : event.zone,
          text(event.signers.size()) + " of " + text(event.needed),
          comma_list(event.signers),
          event.expires,
          waiting_payload_text(event)};
}

Fallible<int> list_waiting_events(const SignersFlags& o) {
  ListWaitingEvents request;
  if (!o.name.empty()) request.name = o.name;
  BOOST_OUTCOME_TRY(const auto waiting, call_agent(o.dir, request));
  std::string said = waiting.events.empty()
                         ? "No event waits for signers at this node.\n"
                         : render_table({"EVENT", "ZONE", "SIGNERS", "SENT BY", "EXPIRES", "PAYLOAD"},
                                        api::list_of(waiting.events, waiting_event_row));
  if (waiting.omitted > 0) said += "Newer events that are not shown: " + text(waiting.omitted) + "\n";
  return print_answer(o.json, said, api::to_object(waiting));
}

}  // namespace

void add_signers_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<SignersFlags>(app, chosen, "signers", "List the events that wait for more signers",
                                            list_waiting_events);
  auto* c = app.get_subcommand("signers");
  c->add_option("NAME", o->name, "Only events of this name");
  c->footer(
      "An event waits if an [[allow]] rule of this node has `signers`. Events sent with --quorum are not listed.\n"
      "To sign an event, send the same name, zone and payload with `quorumor event NAME PAYLOAD`.");
}

}  // namespace quorumor
