// What the parser and the handler of a route get and return. The table of routes is in admin_api.cpp.
#pragma once

#include "node/api/runtime_admin.h"

namespace quorumor::route {

// A parser that takes only the body rejects every query. A parser of `Input` takes the query as well.
struct Input {
  std::string_view query;
  std::string_view body;
};
// A parser of `RawInput` makes the route's body a payload, of up to HttpLimits::raw_body bytes.
struct RawInput {
  std::string_view query;
  Payload body;  // never null
};

using Later = std::function<void(const AdminAnswer&)>;
// A failure becomes the status 400 with `usage`, 404 with `is_not_found`, and otherwise 409.
using Reply = Fallible<AdminAnswer>;

struct Context {
  RuntimeAdmin& admin;
  Runtime& runtime;
  const NodeCore& core;
  const Later& later;
};

AdminAnswer accepted(unsigned status = 202);
Reply accept_if(const Fallible<void>& done, unsigned status = 202);
AdminAnswer raw_answer(Payload payload);
AdminAnswer to_answer(Reply reply);
// For an operation that ends later. Its answer is deferred, unless it ends before `begin` returns.
AdminAnswer when_answered(const Context& c, FunctionRef<void(const Later&)> begin);
AdminAnswer when_done(const Context& c, const std::function<void(Runtime::Completion)>& begin, unsigned status = 202);
// The member with this name or id. Fails if there is none, or several live ones.
Fallible<Explanation> explain(const Context& c, const std::string& member);

}  // namespace quorumor::route
