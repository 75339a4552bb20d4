// A template of `quorumor render`, a NUL, and a member's text. Whatever the two hold, the text adds no blank, quote,
// bracket, separator or line to the output.
#include "cli/render/template.h"
#include "target.h"

#include <algorithm>
#include <string>
#include <string_view>

using namespace quorumor;

namespace {

std::string structure_with(const render::Template& form, const std::string& value) {
  render::Entry entry;
  for (const std::string& name : form.names()) {
    if (name.starts_with("tags.") || name.starts_with("state.") || name == "name") entry.values[name] = value;
  }
  static_cast<void>(form.missing_in(entry.values));
  std::string out = form.expand({}, {&entry});
  const auto is_text = [](char c) {
    return std::string_view(" \t\r\n\"'`{}[]()<>;,:#$=&|/").find(c) == std::string_view::npos;
  };
  std::erase_if(out, is_text);
  return out;
}

}  // namespace

FUZZ_TARGET(render) {
  const std::string_view all = as_text(input);
  const std::size_t end = std::min(all.find('\0'), all.size());
  const auto parsed = render::Template::parse(all.substr(0, end), "template");
  if (!parsed) return;
  const render::Template& form = parsed.value();
  const auto escaped = render::escape(form.format(), all.substr(std::min(end + 1, all.size())));
  if (escaped && !escaped->empty()) QUORUMOR_ASSERT(structure_with(form, *escaped) == structure_with(form, "x"));
}
