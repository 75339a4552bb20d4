#include "services/succession/order/root_text.h"

#include "base/typed_text.h"

#include <string>

namespace quorumor {

std::optional<Digest> parse_root_fingerprint(std::string_view text) {
  std::string digits;
  for (text = trim(text); !text.empty(); text = trim_front(text.substr(1))) {
    if (text.front() != ':' && text.front() != '-') digits += text.front();
  }
  if (digits.starts_with("0x") || digits.starts_with("0X")) digits.erase(0, 2);
  return array_from_hex<sizeof(Digest)>(digits);
}

}  // namespace quorumor
