// A command's output: the answer on stdout (text for people, or one line of JSON), warnings on stderr.
#pragma once

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

// Prints either the text or the JSON. Returns the exit code: 1 if stdout did not accept all of it, so that a full disk
// behind a redirection does not look like success.
int print_answer(bool as_json, const std::string& text, const boost::json::object& json);
void warn(const std::string& message);

}  // namespace quorumor
