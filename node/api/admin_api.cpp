#include "node/api/admin_api.h"

#include "node/api/member_lookup.h"
#include "node/api/node_context.h"
#include "node/core/services.h"
#include "services/events/operations.h"
#include "services/lease/operations.h"

#include <algorithm>

namespace quorumor {
namespace {

std::span<const ServiceRoute> routes_at(Entrance entrance) {
  static const auto& probes = *new std::vector(probe_routes());  // never destroyed, as the tables of services
  return entrance == Entrance::admin_socket ? all_routes() : probes;
}

const ServiceRoute* find_route(std::string_view method, std::string_view target) {
  const auto routes = all_routes();
  const auto found = std::ranges::find_if(routes, [&](const ServiceRoute& route) {
    return route.info.method == method && route.info.path == target.substr(0, target.find('?'));
  });
  return found != routes.end() ? &*found : nullptr;
}

unsigned http_status_of(const Failure& failure, const OperationInfo& info) {
  if (failure.is_usage()) return 400;
  return failure.code == ErrorCode::not_found ? info.not_found_status : info.failure_status;
}

ErrorCode usual_code_of(unsigned status) {
  switch (status) {
    case 400:
    case 405:
    case 413:
    case 431: return ErrorCode::invalid;
    case 403: return ErrorCode::refused;
    case 404: return ErrorCode::not_found;
    case 503: return ErrorCode::busy;
    default: return ErrorCode::failed;
  }
}

AdminAnswer to_answer(const OperationInfo& info, const Fallible<RouteAnswer>& given) {
  if (!given) return admin_error(http_status_of(given.error(), info), given.error());
  const RouteAnswer& answer = given.value();
  if (answer.raw) return {.content_type = "application/octet-stream", .raw = answer.raw};
  if (answer.ring != nullptr) return {.follow = answer.follow, .lines = answer.ring};
  return {.status = info.status, .body = answer.json, .content_type = info.content_type, .queue = answer.lines};
}

// The answer is deferred, unless the operation ends within this call.
AdminAnswer serve_request(const OperationInfo& info, const ServiceRoute::Serve& serve, RuntimeAdmin& admin,
                          const std::function<void(const AdminAnswer&)>& later) {
  const auto returned = std::make_shared<std::optional<AdminAnswer>>();
  serve(NodeContext(admin), [&info, returned, later](const Fallible<RouteAnswer>& given) {
    if (!*returned) {
      *returned = to_answer(info, given);
    } else if (later) {
      later(to_answer(info, given));
    }
  });
  const AdminAnswer deferred{.is_deferred = true, .ends_by_itself = info.wait == OperationInfo::Wait::members};
  return std::exchange(*returned, deferred).value_or(deferred);
}

}  // namespace

Fallible<Explanation> NodeContext::explain(const std::string& member) const {
  BOOST_OUTCOME_TRYV(find_member_id(core, member));
  return *core.explain(runtime.now(), member);
}

Fallible<RouteContext::Named> NodeContext::find_member(const std::string& member) const {
  BOOST_OUTCOME_TRY(const Explanation found, explain(member.empty() ? to_hex(core.id()) : member));
  return Named{found.id, found.name};
}

Fallible<void> NodeContext::stream(AnyOperation operation, const std::shared_ptr<LineQueue>& lines,
                                   LineWriter write) const {
  return begin(std::move(operation),
               [&server = admin, &node = runtime, weak = std::weak_ptr(lines), write](const OperationNews& news) {
                 const auto open = weak.lock();
                 if (!open || node.is_closed()) return;  // the server may be gone when the node closes
                 write(news, *open);
                 server.on_lines();
               });
}

std::span<const ServiceRoute> all_routes() {
  static const auto& all = *new std::vector([] {
    std::vector<ServiceRoute> routes = reading_routes();
    const auto add = [&routes](const auto& more) { routes.insert(routes.end(), more.begin(), more.end()); };
    add(changing_routes());
    add(probe_routes());
    for (const ServiceInterface* offered : declared_interfaces()) add(offered->routes);
    return routes;
  }());
  return all;
}

AdminAnswer admin_error(unsigned status, std::string_view message) {
  return admin_error(status, fail(usual_code_of(status), std::string(message)));
}

AdminAnswer admin_error(unsigned status, const Failure& failure) {
  return {status, api::json_text(api::Error{failure.message, to_string(failure.code)})};
}

bool takes_raw_body(std::string_view method, std::string_view target) {
  const ServiceRoute* const route = find_route(method, target);
  return route != nullptr && route->takes_bytes;
}

HttpLane lane_of(std::string_view method, std::string_view target) {
  const ServiceRoute* const route = find_route(method, target);
  // A leader's job stops if its lease is not renewed, and that request ends within one probe period.
  if (route == nullptr || route->info.path == AskLease::kInfo.path) return HttpLane::brief;
  if (route->info.path == SendQuery::kInfo.path) return HttpLane::follower;
  if (route->info.wait == OperationInfo::Wait::members) return HttpLane::message;
  return route->info.wait == OperationInfo::Wait::disk ? HttpLane::disk : HttpLane::brief;
}

Result<AdminAction, AdminAnswer> parse_admin_request(const AdminRequest& request) {
  const std::size_t mark = request.target.find('?');
  const bool has_query = mark != std::string_view::npos;
  const auto routes = routes_at(request.entrance);
  for (const ServiceRoute& route : routes) {
    if (route.info.path != request.target.substr(0, mark)) continue;
    if (route.info.method != request.method) {
      AdminAnswer out = admin_error(405, "this path takes " + std::string(route.info.method) + " only");
      out.allow = route.info.method;
      return out;
    }
    if (has_query && !route.takes_query) return admin_error(400, "this path takes no query");
    const Payload raw = request.raw || !route.takes_bytes ? request.raw : make_payload(std::string(request.body));
    auto serve = route.parse({has_query ? request.target.substr(mark + 1) : "", request.body, raw});
    if (!serve) return admin_error(400, serve.error().message);
    return AdminAction([&route, parsed = std::move(serve).value(), later = request.later](RuntimeAdmin& admin) {
      return serve_request(route.info, parsed, admin, later);
    });
  }
  const auto paths =
      api::list_of(routes.first(routes.size() - 1), [](const auto& r) { return std::string(r.info.path); });
  return admin_error(404,
                     "no such path; there are " + comma_list(paths) + " and " + std::string(routes.back().info.path));
}

}  // namespace quorumor
