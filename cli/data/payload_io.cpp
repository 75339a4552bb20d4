#include "cli/data/payload_io.h"

#include "cli/client/asking.h"
#include "cli/common/table.h"
#include "services/events/event_rules.h"
#include "wire/event_names.h"
#include "wire/limits.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace quorumor {
namespace {

constexpr std::string_view kStandardInput = "-";

Failure payload_too_large(const std::string& name, const std::string& size) {
  return misuse(name + " has " + size + " bytes; the limit is 16 MiB (" + std::to_string(limits::kLargePayload) +
                " bytes): split it, or send a reference to it");
}

Failure payload_unreadable(const std::string& name) {
  return fail("cannot read " + name + ": " + std::strerror(errno) + "; check the path and its permissions");
}

Fallible<std::string> read_to_end(int fd, const std::string& name) {
  struct stat info {};
  if (::fstat(fd, &info) != 0) return payload_unreadable(name);
  if (S_ISDIR(info.st_mode)) return fail(name + " is a directory; give a file, such as an archive made by tar");
  std::string out;
  if (S_ISREG(info.st_mode)) {
    const auto size = static_cast<std::uint64_t>(std::max<off_t>(info.st_size - ::lseek(fd, 0, SEEK_CUR), 0));
    if (size > limits::kLargePayload) return payload_too_large(name, std::to_string(size));
    out.reserve(static_cast<std::size_t>(size));
  }
  std::array<char, 64 * 1024> buffer{};
  for (;;) {
    const ssize_t n = ::read(fd, buffer.data(), buffer.size());
    if (n == 0) return out;
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return payload_unreadable(name);
    const std::size_t size = out.size() + static_cast<std::size_t>(n);
    if (size > limits::kLargePayload) return payload_too_large(name, "at least " + std::to_string(size));
    out.append(buffer.data(), static_cast<std::size_t>(n));
  }
}

}  // namespace

void add_payload_source(CLI::App* command, PayloadSource& into, const std::string& what, const std::string& help) {
  into.what = what;
  command->add_option_function<std::string>(
      what, [&into](const std::string& text) { into.argument = text; }, help + "; '-' reads standard input");
  add_path(command, "--file", into.file, "Read " + what + " from this file; '-' is standard input");
}

Fallible<std::string> read_payload(const PayloadSource& source) {
  if (source.argument && !source.file.empty()) return misuse("give either " + source.what + " or --file, not both");
  if (source.argument == kStandardInput || source.file == kStandardInput) {
    return read_to_end(STDIN_FILENO, "standard input");
  }
  if (source.file.empty()) return source.argument.value_or("");
  const Descriptor file(::open(source.file.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY));
  if (!file.is_open()) return payload_unreadable(source.file);
  return read_to_end(file.get(), source.file);
}

std::string printable_lines(const std::string& text, const std::string& newline) {
  std::string out;
  std::size_t from = 0;
  for (std::size_t end = 0; (end = text.find_first_of("\n\t", from)) != std::string::npos; from = end + 1) {
    out.append(printable(text.substr(from, end - from))).append(text[end] == '\t' ? "\t" : newline);
  }
  return out.append(printable(text.substr(from)));
}

Fallible<int> print_payload(const std::string& bytes) {
  if (::isatty(STDOUT_FILENO) == 0) return print_all(bytes);
  return print_all(printable_lines(bytes, "\n") + (bytes.ends_with('\n') ? "" : "\n"));
}

Fallible<void> check_sendable_name(const std::string& name) {
  if (!is_event_name(name)) return misuse("'" + name + "' is not an event name; use " + kEventNameRule);
  return check_application_name(name);
}

}  // namespace quorumor
