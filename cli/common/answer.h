// A command's output: the answer on stdout (text for people, or one line of JSON), warnings on stderr.
#pragma once

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

// Prints either the text or the JSON. Returns the exit code: 1 if stdout did not accept all of it, so that a full disk
// behind a redirection does not look like success.
int print_answer(bool as_json, const std::string& text, const boost::json::object& json);
void warn(const std::string& message);
// From now on, a failed allocation ends the process with one line and exit code 1. An exception would abort it in a
// thread or in a function that must not throw.
void exit_when_out_of_memory() noexcept;

}  // namespace quorumor
