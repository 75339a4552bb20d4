// What the commands share that ask a running agent: --dir, --json, and how answers are printed.
#pragma once

#include "base/failure.h"
#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "services/operations/request_text.h"

#include <memory>
#include <string>

namespace quorumor {

// False: standard output takes no more. Flushed line by line, since the reader may be a pipe that waits for it.
bool print_now(const std::string& text);
Fallible<int> print_all(const std::string& text);

// Fails only if the answer is no JSON object, or no array where T is one.
template <class T>
Fallible<T> read_answer(std::string_view answer) {
  const boost::json::value value = parse_or_null(answer);
  if (api::IsObject<T> ? value.is_object() : value.is_array()) return api::from_json<T>(value);
  return fail("the agent's answer is not the expected JSON; use the same version of quorumor as the agent");
}

// Carries out an operation at the agent.
template <class Operation>
Fallible<typename Operation::Result> call_agent(const std::string& dir, const Operation& operation) {
  using Value = typename Operation::Result;
  BOOST_OUTCOME_TRY(std::string answer, send_to_agent(dir, request_of(operation)));
  if constexpr (std::same_as<Value, NoResult>) {
    return NoResult{};
  } else if constexpr (std::same_as<Value, Payload>) {
    return make_payload(std::move(answer));
  } else {
    return read_answer<Value>(answer);
  }
}

// The same, and keeps the agent's JSON for --json.
template <class Operation>
Fallible<api::Received<typename Operation::Result>> ask_for(const std::string& dir, const Operation& operation) {
  BOOST_OUTCOME_TRY(const std::string answer, send_to_agent(dir, request_of(operation)));
  return read_answer<api::Received<typename Operation::Result>>(answer);
}

// `match` selects members as in api::GetMembers. Empty: all.
Fallible<api::Members> ask_members(const std::string& dir, const std::string& match = {});
// The next line of a stream. Fails with `ended` at the end of the stream, or with the error that the line reports.
Fallible<boost::json::value> next_entry(AdminClient& client, const std::string& ended);
Fallible<void> check_member_name(const std::string& name);

// The agent's status. What a node answers before it has joined is printed all the same; the exit code is for those who
// wait for it. Fails while the agent waits for admission.
Fallible<api::Received<api::Status>> ask_status(const std::string& dir);
// The same, but also of an agent that waits for admission (waiting_agent.h).
Fallible<api::Received<api::Status>> ask_any_status(const std::string& dir);
Fallible<int> exit_if_joined(const std::string& dir, const api::Status& status);
// What the agent knows of the member with this name or id, its `id` among that. The agent chooses between members of
// one name, so that all commands mean the same member. A usage error if `member` is no valid name.
Fallible<api::Received<api::Why>> ask_why(const std::string& dir, const std::string& member);

// Adds a command whose options have a `dir` and a `json`; `run` gets them. Add more options by
// app.get_subcommand(name).
template <class Options, class Run>
std::shared_ptr<Options> add_question(CLI::App& app, Chosen& chosen, const char* name, const char* help, Run run) {
  auto* command = app.add_subcommand(name, help);
  auto o = std::make_shared<Options>();
  add_node_directory(command, o->dir, "The running node's directory")->required();
  run_with(command, o, chosen, run);
  return o;
}

}  // namespace quorumor
