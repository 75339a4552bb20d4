#include "node/api/route.h"

namespace quorumor::route {

AdminAnswer accepted(unsigned status) { return {status, R"({"accepted":true})"}; }

Reply accept_if(const Fallible<void>& done, unsigned status) {
  if (!done) return done.error();
  return accepted(status);
}

AdminAnswer to_answer(Reply reply) {
  if (reply) return std::move(reply).value();
  return admin_error(reply.error().usage ? 400 : 409, reply.error().message);
}

AdminAnswer when_done(const Context& c, const std::function<void(Runtime::Completion)>& begin, unsigned status) {
  const auto returned = std::make_shared<std::optional<AdminAnswer>>();
  begin([returned, later = c.later, status](const Fallible<void>& result) {
    if (!*returned) {
      *returned = to_answer(accept_if(result, status));
    } else if (later) {
      later(to_answer(accept_if(result, status)));
    }
  });
  if (!*returned) *returned = AdminAnswer{.is_deferred = true};
  return **returned;
}

Fallible<Explanation> explain(const Context& c, const std::string& member) {
  std::vector<NodeId> namesakes;
  c.core.for_each_member([&](const MemberView& m) {
    const bool is_live = m.state == MemberState::alive || m.state == MemberState::suspect;
    if (is_live && m.name == member) namesakes.push_back(m.id);
  });
  if (namesakes.size() > 1) {
    return fail(std::to_string(namesakes.size()) + " live members are called " + member + "; give an id, such as " +
                to_hex(namesakes[0]) + " or " + to_hex(namesakes[1]));
  }
  if (auto e = c.core.explain(c.runtime.now(), member)) return std::move(*e);
  std::vector<std::string> names;
  c.core.for_each_member([&names](const MemberView& m) { names.emplace_back(m.name); });
  return fail(no_such_member(member, names));
}

}  // namespace quorumor::route
