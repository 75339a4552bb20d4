#include "node/api/route.h"

#include "node/api/member_lookup.h"

namespace quorumor::route {

AdminAnswer accepted(unsigned status) { return {status, R"({"accepted":true})"}; }

Reply accept_if(const Fallible<void>& done, unsigned status) {
  if (!done) return done.error();
  return accepted(status);
}

AdminAnswer raw_answer(Payload payload) {
  return {.content_type = "application/octet-stream", .raw = std::move(payload)};
}

AdminAnswer to_answer(Reply reply) {
  if (reply) return std::move(reply).value();
  const Failure& failure = reply.error();
  return admin_error(failure.usage ? 400 : failure.is_not_found ? 404 : 409, failure.message);
}

AdminAnswer when_answered(const Context& c, FunctionRef<void(const Later&)> begin) {
  const auto returned = std::make_shared<std::optional<AdminAnswer>>();
  begin([returned, later = c.later](const AdminAnswer& answer) {
    if (!*returned) {
      *returned = answer;
    } else if (later) {
      later(answer);
    }
  });
  if (!*returned) *returned = AdminAnswer{.is_deferred = true};
  return **returned;
}

AdminAnswer when_done(const Context& c, const std::function<void(Runtime::Completion)>& begin, unsigned status) {
  return when_answered(c, [&](const Later& answer) {
    begin([answer, status](const Fallible<void>& result) { answer(to_answer(accept_if(result, status))); });
  });
}

Fallible<Explanation> explain(const Context& c, const std::string& member) {
  BOOST_OUTCOME_TRYV(find_member_id(c.core, member));
  return *c.core.explain(c.runtime.now(), member);
}

}  // namespace quorumor::route
