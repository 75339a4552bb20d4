#include "services/access/operations.h"

#include "services/access/access.h"

namespace quorumor {

Fallible<void> GetOwnAccess::validate() const {
  if (!parse_allow_kind(kind)) return misuse("kind must be user, query, message, state or check");
  if (name.empty()) return misuse("name is missing; give the name or the key that this node sends");
  return success();
}

Fallible<GetOwnAccess::Result> GetOwnAccess::read(const Services& services) const {
  BOOST_OUTCOME_TRYV(validate());
  const auto rule = services.get<Access>().refusing_own(parse_allow_kind(kind).value(), name);
  return rule ? Result{allow_rule_name(*rule)} : Result{};
}

}  // namespace quorumor
