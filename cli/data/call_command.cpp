// `call`: asks one member, and prints its answer.
#include "cli/client/asking.h"
#include "cli/common/number_option.h"
#include "cli/common/value_options.h"
#include "cli/data/payload_io.h"
#include "services/calls/operations.h"
#include "services/operations/payload_text.h"
#include "wire/event_names.h"

namespace quorumor {
namespace {

struct CallFlags {
  std::string dir, member, name, timeout = "10s";
  PayloadSource payload;
  bool json = false;
};

Fallible<int> print_call_answer(const boost::json::value& line, bool as_json) {
  const auto answer = api::from_json<api::CallAnswer>(line);
  const bool is_answered = answer.outcome == to_string(CallEnding::answered);
  if (as_json) {
    BOOST_OUTCOME_TRYV(print_all(api::json_text(line) + "\n"));
    return is_answered ? 0 : 1;
  }
  BOOST_OUTCOME_TRY(const ByteVector bytes, decode_field("payload", answer.payload, answer.payload_encoding));
  if (!bytes.empty()) {
    BOOST_OUTCOME_TRYV(print_payload(std::string(as_text(bytes))));
  }
  if (is_answered) return 0;
  return fail(answer.reason.value_or(answer.outcome));
}

Fallible<int> call_one_member(const CallFlags& o) {
  BOOST_OUTCOME_TRYV(check_member_name(o.member));
  BOOST_OUTCOME_TRYV(check_sendable_name(o.name));
  BOOST_OUTCOME_TRY(std::string payload, read_payload(o.payload));
  const std::chrono::milliseconds timeout{api::to_ms(parse_duration(o.timeout).value_or(Duration{}))};
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  BOOST_OUTCOME_TRYV(
      client.follow(request_of(CallMember{o.member, o.name, make_payload(std::move(payload)), timeout})));
  BOOST_OUTCOME_TRY(const auto line, next_entry(client, "the agent of " + o.dir + " has ended; the call may have run"));
  return print_call_answer(line, o.json);
}

}  // namespace

void add_call_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<CallFlags>(app, chosen, "call", "Ask one member and print its answer", call_one_member);
  auto* c = app.get_subcommand("call");
  c->add_option("MEMBER", o->member, "A member's name, or its id")->transform(typed_member)->required();
  c->add_option("NAME", o->name, kEventNameRule)->required();
  add_payload_source(c, o->payload, "PAYLOAD", "At most 16 MiB; optional");
  c->add_option("--timeout", o->timeout, "How long to wait for the answer")
      ->capture_default_str()
      ->check(duration_between(1ms, 1h));
  c->footer(
      "A handler for `call:NAME` answers there. One for `query:NAME` does too, if the payload has at most 512 bytes.\n"
      "Exits 1 unless the call is answered. With --json, `outcome` says whether the call may have run.");
}

}  // namespace quorumor
