#include "cli/client/closures.h"

#include "base/typed_text.h"
#include "cli/client/asking.h"
#include "node/api/admin_api.h"
#include "node/api/json/requests.h"

#include <algorithm>

namespace quorumor {

std::optional<std::vector<ByteVector>> parse_admissions(std::string_view text) {
  const auto next_line = [&text] {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    return trim(line);
  };
  if (!next_line().ends_with("quorumor-admissions-1")) return std::nullopt;
  std::vector<ByteVector> out;
  while (!text.empty()) {
    const std::string_view line = next_line();
    if (line.empty()) continue;
    auto record = from_hex(line.substr(line.rfind(' ') + 1));
    if (!record || !is_signed_record(*record)) return std::nullopt;
    out.push_back(std::move(*record));
  }
  return out;
}

Fallible<std::vector<ByteVector>> ask_admissions(const std::string& dir) {
  BOOST_OUTCOME_TRY(const std::string answer, ask_agent(dir, "POST", service_path("admission", "admissions"), {}));
  BOOST_OUTCOME_TRY(const auto read, read_answer<api::ServiceAnswer>(answer));
  auto records = parse_admissions(read.answer);
  if (!records) return fail("the agent's list of admissions is not readable; use the same version of quorumor");
  return std::move(*records);
}

Fallible<std::vector<std::string>> voided_members(const std::string& dir, const AuthorityRecord& order) {
  std::vector<Closure> closures;
  if (const auto* first = std::get_if<Closure>(&order.what)) closures.push_back(*first);
  for (const ByteVector& record : order.closures) closures.push_back(decode_closure(content_of(record)).value());
  std::vector<std::string> out;
  if (closures.empty()) return out;
  BOOST_OUTCOME_TRY(const auto records, ask_admissions(dir));
  for (const ByteVector& record : records) {
    const auto credential = decode_credential(content_of(record));
    if (!credential) continue;
    const Admitted admitted = credential.value().admitted.value_or(Admitted{});
    const auto voids = [&admitted](const Closure& closure) { return closure.voids(admitted); };
    if (std::any_of(closures.begin(), closures.end(), voids)) out.push_back(credential.value().name);
  }
  return out;
}

Fallible<void> publish_closures(const std::string& dir, const AuthorityRecord& order) {
  for (const ByteVector& record : order.closures) {
    BOOST_OUTCOME_TRYV(ask_agent(dir, "POST", "/v1/revoke", order_json({record, order.endorsements})));
  }
  return success();
}

}  // namespace quorumor
