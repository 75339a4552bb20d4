#include "pki/files/passphrase_source.h"

#include "base/typed_text.h"
#include "pki/files/carried.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

namespace quorumor {
namespace {

constexpr std::size_t kPassphraseMax = 1024;

constexpr std::size_t kBlankLinesMax = 1024;  // bytes after the passphrase

Bytes without_line_break(Bytes text) noexcept {
  if (!text.empty() && text.back() == std::byte{'\r'}) text = text.first(text.size() - 1);
  return text;
}

Fallible<WipedBytes> read_from_file(const std::string& path, Privacy privacy) {
  if (is_stream_place(path)) return read_input(path, kPassphraseMax + kBlankLinesMax, privacy);
  BOOST_OUTCOME_TRY(auto bytes, read_file(path, kPassphraseMax + kBlankLinesMax, privacy));
  if (!bytes) return fail("the passphrase file " + path + " does not exist");
  return WipedBytes(std::move(*bytes));
}

// systemd keeps the directory from everybody but the service (by an ACL, so that the files' modes and owner say
// little); a name with a slash would lead out of it.
Fallible<std::string> credential_path(const std::string& name) {
  if (name.find('/') != std::string::npos || name == "." || name == "..") {
    return misuse("the passphrase credential '" + name +
                  "' is not a valid name; give the name that LoadCredential= sets");
  }
  const char* directory = std::getenv("CREDENTIALS_DIRECTORY");
  if (directory == nullptr || *directory == '\0') {
    return fail(
        "there are no systemd credentials here ($CREDENTIALS_DIRECTORY is not set); start the agent as a systemd unit "
        "with LoadCredential=" +
        name + ":PATH, or give --passphrase-file FILE");
  }
  return std::string(directory) + "/" + name;
}

}  // namespace

Fallible<Passphrase> read_passphrase(const PassphraseSource& source) {
  if (!source.is_given()) return Passphrase{};
  if (!source.file.empty() && !source.credential.empty()) {
    return misuse("a passphrase file and a systemd credential are both given; give only one of them");
  }
  std::string where = input_name(source.file);
  WipedBytes content{ByteVector()};
  if (!source.file.empty()) {
    BOOST_OUTCOME_TRY(content, read_from_file(source.file, Privacy::provided));
  } else {
    BOOST_OUTCOME_TRY(where, credential_path(source.credential));
    BOOST_OUTCOME_TRY(content, read_from_file(where, Privacy::open));
  }
  const std::string_view text = as_text(content.view());
  const std::size_t end = std::min(text.find('\n'), text.size());
  if (!trim(text.substr(end)).empty()) {
    return fail("the passphrase in " + where +
                (text.find('\0') != std::string_view::npos ? " is saved as UTF-16; save it as UTF-8"
                                                           : " must be a single line, the first"));
  }
  const Bytes line = without_line_break(as_bytes(text.substr(0, end)));
  if (line.empty()) return fail("the passphrase in " + where + " is empty");
  if (line.size() > kPassphraseMax) return fail("the passphrase in " + where + " is longer than 1024 bytes");
  return Passphrase(WipedBytes(to_vector(line)));
}

}  // namespace quorumor
