#include "node/api/route.h"

#include "node/api/member_lookup.h"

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
  BOOST_OUTCOME_TRYV(find_member_id(c.core, member));
  return *c.core.explain(c.runtime.now(), member);
}

}  // namespace quorumor::route
