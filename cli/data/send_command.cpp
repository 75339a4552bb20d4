// `send`: sends a message to one member, and waits for the acknowledgement.
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/value_options.h"
#include "cli/data/payload_io.h"
#include "services/messages/operations.h"
#include "wire/event_names.h"

namespace quorumor {
namespace {

struct SendFlags {
  std::string dir, member, name, timeout = "10s";
  PayloadSource payload;
  bool json = false;
};

Fallible<int> send_to_member(const SendFlags& o) {
  BOOST_OUTCOME_TRYV(check_member_name(o.member));
  BOOST_OUTCOME_TRYV(check_sendable_name(o.name));
  BOOST_OUTCOME_TRY(std::string payload, read_payload(o.payload));
  const std::chrono::milliseconds timeout{api::to_ms(parse_duration(o.timeout).value_or(Duration{}))};
  BOOST_OUTCOME_TRYV(call_agent(o.dir, DirectMessage{o.member, o.name, make_payload(std::move(payload)), timeout}));
  return print_answer(o.json, "Delivered to " + o.member + ".\n", {{"delivered", true}, {"member", o.member}});
}

}  // namespace

void add_send_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<SendFlags>(app, chosen, "send", "Send a message to one member", send_to_member);
  auto* c = app.get_subcommand("send");
  c->add_option("MEMBER", o->member, "A member's name, or its id")->transform(typed_member)->required();
  c->add_option("NAME", o->name, kEventNameRule)->required();
  add_payload_source(c, o->payload, "PAYLOAD", "At most 16 MiB; optional");
  c->add_option("--timeout", o->timeout, "Exit 1 after this time without an acknowledgement or progress")
      ->capture_default_str()
      ->check(duration_between(1ms, 1h));
  c->footer(
      "The command ends when the member has acknowledged the message. A handler for `message:NAME` gets it there.\n"
      "An agent takes 12 of these commands at once.");
}

}  // namespace quorumor
