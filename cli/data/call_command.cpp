// `call`: asks one member, and prints its answer.
#include "cli/client/asking.h"
#include "cli/common/number_option.h"
#include "cli/common/value_options.h"
#include "cli/data/payload_io.h"
#include "services/calls/operations.h"
#include "wire/event_names.h"

namespace quorumor {
namespace {

struct CallFlags {
  std::string dir, member, name, timeout = "10s";
  PayloadSource payload;
  bool json = false;
};

Fallible<int> print_json_answer(AdminClient& client, const CallMember& call, const std::string& ended) {
  BOOST_OUTCOME_TRYV(client.follow(request_of(call)));
  BOOST_OUTCOME_TRY(const auto line, next_entry(client, ended));
  BOOST_OUTCOME_TRYV(print_all(api::json_text(line) + "\n"));
  return api::from_json<api::CallAnswer>(line).outcome == to_string(CallEnding::answered) ? 0 : 1;
}

Fallible<int> print_raw_answer(AdminClient& client, const CallMember& call, const std::string& ended) {
  BOOST_OUTCOME_TRYV(client.follow(request_of(CallMemberRaw{call})));
  BOOST_OUTCOME_TRY(const auto line, next_entry(client, ended));
  const auto answer = api::from_json<api::RawCallAnswer>(line);
  const auto size = static_cast<std::size_t>(answer.size);
  BOOST_OUTCOME_TRY(const std::string bytes, client.rest(std::min(size, limits::kLargePayload)));
  if (bytes.size() != size) return fail(ended);
  if (!bytes.empty()) {
    BOOST_OUTCOME_TRYV(print_payload(bytes));
  }
  if (answer.outcome == to_string(CallEnding::answered)) return 0;
  return fail(answer.reason.value_or(answer.outcome));
}

Fallible<int> call_one_member(const CallFlags& o) {
  BOOST_OUTCOME_TRYV(check_member_name(o.member));
  BOOST_OUTCOME_TRYV(check_sendable_name(o.name));
  BOOST_OUTCOME_TRY(std::string payload, read_payload(o.payload));
  const std::chrono::milliseconds timeout{api::to_ms(parse_duration(o.timeout).value_or(Duration{}))};
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  const CallMember call{o.member, o.name, make_payload(std::move(payload)), timeout};
  const std::string ended = "the agent of " + o.dir + " has ended; the call may have run";
  return o.json ? print_json_answer(client, call, ended) : print_raw_answer(client, call, ended);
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
