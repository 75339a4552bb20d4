#include "node/api/member_lookup.h"

#include "node/api/json/answers.h"
#include "node/core/explanation.h"

namespace quorumor {

Fallible<NodeId> find_member_id(const NodeCore& core, const std::string& member) {
  std::vector<NodeId> namesakes;
  core.for_each_member([&](const MemberView& m) {
    if (!m.superseded && m.name == member) namesakes.push_back(m.id);
  });
  if (namesakes.size() > 1) {
    return not_found(std::to_string(namesakes.size()) + " live members are called " + member +
                     "; give an id, such as " + to_hex(namesakes[0]) + " or " + to_hex(namesakes[1]));
  }
  // `explain` takes a name or an id. Only the id of its result is used, so the time does not matter.
  if (const auto explanation = core.explain({}, member)) return explanation->id;
  std::vector<std::string> names;
  core.for_each_member([&names](const MemberView& m) { names.emplace_back(m.name); });
  return not_found(no_such_member(member, names));
}

}  // namespace quorumor
