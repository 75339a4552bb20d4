#include "pki/pasted_request.h"

#include "base/typed_text.h"
#include "pki/files/carried.h"

#include <optional>
#include <utility>

namespace quorumor {

Result<Request, RequestError> find_request_token(Bytes pasted) {
  constexpr std::pair<std::string_view, std::size_t> kForms[] = {{"qreq2-", 270}, {"qreq1-", 206}};  // with lengths
  const std::string text = lower_case(as_text(pasted_characters(pasted).view()));
  std::optional<Request> found;
  RequestError error = RequestError::not_a_token;
  for (const auto& [prefix, length] : kForms) {
    for (std::size_t at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at + 1)) {
      const auto request = parse_request_token(std::string_view(text).substr(at, length));
      if (!request) {
        error = request.error();
      } else if (found && *found != request.value()) {
        return RequestError::damaged;
      } else {
        found = request.value();
      }
    }
  }
  if (found) return *found;
  return error;
}

}  // namespace quorumor
