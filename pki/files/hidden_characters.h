// Editors add bytes that their users do not see. In a secret they count, because earlier releases derived keys from
// them, so commands name them instead of dropping them.
#pragma once

#include "base/bytes.h"
#include "base/typed_text.h"

namespace quorumor {

// The cause, to follow the secret's name in a message; nullptr if there is none.
inline const char* hidden_characters(Bytes line) noexcept {
  const std::string_view text = as_text(line);
  if (is_utf16(text)) return "is saved as UTF-16";
  if (text.find('\0') != std::string_view::npos) return "has zero bytes, as UTF-16 does";
  if (text.starts_with(kByteOrderMark)) return "begins with a byte order mark (BOM)";
  if (trim_front(text).size() != text.size()) return "begins with white space";
  return trim(text).size() != text.size() ? "ends with white space" : nullptr;
}

// The advice after a passphrase that did not open a file. `hidden` is its result of hidden_characters.
inline std::string passphrase_advice(const char* hidden, const std::string& otherwise) {
  return hidden == nullptr ? otherwise : std::string("it ") + hidden + ", so save it as plain UTF-8 without that";
}

}  // namespace quorumor
