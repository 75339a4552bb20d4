// The subcommands of `quorumor`. Each function adds its subcommands to the application, and sets `chosen` when the user
// selects one; main runs it and exits with its result: 0 success, 1 failure, 2 usage error.
// Errors go to stderr as one line, "quorumor: what is wrong; what to do".
#pragma once

#include "base/failure.h"

#include <functional>

namespace CLI {
class App;
}

namespace quorumor {

// Runs after the parser is destroyed: it must not hold a CLI::App or a CLI::Option.
using Chosen = std::function<int()>;

void add_authority_commands(CLI::App& app, Chosen& chosen);  // authority init | admit | show | list | revoke | ...
void add_node_commands(CLI::App& app, Chosen& chosen);       // node init | install | show | seal | unseal | public-key
void add_init_command(CLI::App& app, Chosen& chosen);        // init
void add_decode_command(CLI::App& app, Chosen& chosen);      // decode
void add_agent_command(CLI::App& app, Chosen& chosen, const std::string& release);  // agent
void add_config_command(CLI::App& app, Chosen& chosen);                             // config check | show | example
void add_member_commands(CLI::App& app, Chosen& chosen);                            // members | tags
void add_event_command(CLI::App& app, Chosen& chosen);                              // event
void add_signers_command(CLI::App& app, Chosen& chosen);                            // signers
void add_payloads_command(CLI::App& app, Chosen& chosen);                           // payloads
void add_call_command(CLI::App& app, Chosen& chosen);                               // call
void add_send_command(CLI::App& app, Chosen& chosen);                               // send
void add_state_commands(CLI::App& app, Chosen& chosen);                             // state set | get | delete | ...
void add_query_command(CLI::App& app, Chosen& chosen);                              // query
void add_sites_command(CLI::App& app, Chosen& chosen);                              // sites
void add_view_commands(CLI::App& app, Chosen& chosen);                              // view | leader | owners
void add_join_command(CLI::App& app, Chosen& chosen);                               // join
void add_sync_command(CLI::App& app, Chosen& chosen);                               // sync
void add_service_commands(CLI::App& app, Chosen& chosen);                           // those that services declare
void add_client_commands(CLI::App& app, Chosen& chosen);  // status | why | peers | metrics | events | leave
void add_access_command(CLI::App& app, Chosen& chosen);
void add_watch_commands(CLI::App& app, Chosen& chosen);  // wait | check | reachability | rtt | monitor
void add_debug_command(CLI::App& app, Chosen& chosen);   // debug bundle
void add_doctor_command(CLI::App& app, Chosen& chosen);  // doctor
void add_key_commands(CLI::App& app, Chosen& chosen);    // keys rotate | list | status | retire, and evict
void add_audit_command(CLI::App& app, Chosen& chosen);   // audit
void add_verify_command(CLI::App& app, Chosen& chosen);  // verify
void add_dev_command(CLI::App& app, Chosen& chosen);     // dev

// Prints the failure to stderr; returns its exit code.
int report(const Failure& failure);

}  // namespace quorumor
