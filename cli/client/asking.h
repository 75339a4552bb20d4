// What the commands share that ask a running agent: --dir, --json, and how answers are printed.
#pragma once

#include "base/failure.h"
#include "cli/common/path_option.h"
#include "cli/common/run_with.h"

#include <boost/json/object.hpp>

#include <memory>
#include <string>

namespace quorumor {

// False: standard output takes no more. Flushed line by line, since the reader may be a pipe that waits for it.
bool print_now(const std::string& text);
Fallible<int> print_all(const std::string& text);

// The agent's status. What a node answers before it has joined is printed all the same; the exit code is for those who
// wait for it.
Fallible<boost::json::object> ask_status(const std::string& dir);
Fallible<int> exit_if_joined(const std::string& dir, const boost::json::object& status);
// What the agent knows of the member with this name or id, its `id` among that. The agent chooses between members of
// one name, so that all commands mean the same member. A usage error if `member` is no valid name.
Fallible<boost::json::object> ask_why(const std::string& dir, const std::string& member);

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
