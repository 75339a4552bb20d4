// The templates that `quorumor render` knows by name.
#pragma once

#include <string_view>

namespace quorumor::render {

struct BuiltIn {
  std::string_view name, source;
};

inline constexpr BuiltIn kBuiltIn[] = {
    // nginx refuses an upstream without a server.
    {"nginx", R"(# Written by quorumor render.
upstream {{service}} {
{{#members}}    server {{target}};
{{/members}}{{^members}}    server 127.0.0.1:1 down;
{{/members}}}
)"},
    {"haproxy", R"(# Written by quorumor render.
backend {{service}}
    balance roundrobin
{{#members}}    server {{name}} {{target}}
{{/members}})"},
    {"hosts", R"(# Written by quorumor render.
{{#members}}{{address}} {{host}}
{{/members}})"},
    {"prometheus", R"({{! format: json }}[
{{#members}}  {"targets": ["{{target}}"],
   "labels": { {{#zone}}"zone": "{{zone}}", {{/zone}}"member": "{{name}}" }}{{^last}},{{/last}}
{{/members}}]
)"},
};

}  // namespace quorumor::render
