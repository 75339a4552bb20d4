// One row of the admin API's table: method, path, parser, handler and reference text. A routes file returns its rows
// from a function, and admin_api.cpp adds them to the table.
#pragma once

#include "node/api/route.h"

namespace quorumor::route {

// The parser of a route without parameters.
inline Fallible<void> ignore_body(std::string_view /*body*/) { return success(); }

// A probe gets the node as const, and no parameter (docs/adr/0124).
using Probe = AdminAnswer (*)(const RuntimeAdmin&);

struct AdminCommand {
  using Action = std::function<Reply(const Context&)>;
  using Parser = std::function<Fallible<Action>(const Input&, const Payload& raw)>;

  template <class Parse, class Handle>
  AdminCommand(std::string_view its_method, std::string its_path, Parse parser, Handle handler, std::string its_text)
      : method(its_method),
        path(std::move(its_path)),
        text(std::move(its_text)),
        is_raw(std::is_invocable_v<Parse, RawInput>),
        takes_query(is_raw || std::is_invocable_v<Parse, Input>),
        parse([parser, handler](const Input& in, [[maybe_unused]] const Payload& raw) {
          if constexpr (std::is_invocable_v<Parse, RawInput>) {
            return bind(parser(RawInput{in.query, raw ? raw : make_payload(std::string(in.body))}), handler);
          } else if constexpr (std::is_invocable_v<Parse, Input>) {
            return bind(parser(in), handler);
          } else {
            return bind(parser(in.body), handler);
          }
        }) {}

  AdminCommand(const ServiceRoute& route, Parser parser)
      : method(route.info.method),
        path(route.info.path),
        text(route.info.text),
        is_raw(route.takes_bytes),
        takes_query(route.takes_query),
        waits_for_members(route.info.wait == OperationInfo::Wait::members),
        parse(std::move(parser)) {}

  // The only way to put a route on the port of --http.
  AdminCommand(std::string its_path, Probe probe, const std::string& its_text)
      : AdminCommand(
            "GET", std::move(its_path), ignore_body, [probe](const Context& c) -> Reply { return probe(c.admin); },
            its_text + " Also served on the port of `--http`.") {
    is_probe = true;
  }

  template <class T, class Handle>
  static Fallible<Action> bind(Fallible<T> parsed, Handle handler) {
    if (!parsed) return parsed.error();
    if constexpr (std::is_void_v<T>) {
      return Action(handler);
    } else {
      return Action([handler, value = std::move(parsed).value()](const Context& c) { return handler(c, value); });
    }
  }

  std::string_view method;
  std::string path;
  std::string text;  // Markdown, for the reference
  bool is_raw;
  bool takes_query;
  bool is_probe = false;
  bool waits_for_members = false;
  Parser parse;
};

}  // namespace quorumor::route
