// Shared by the files that implement `quorumor root ...` and `quorumor authority root`, and that apply their orders.
#pragma once

#include "cli/common/run_with.h"
#include "cli/keys/order_commands.h"
#include "services/succession/order/succession.h"

#include <string>
#include <vector>

namespace quorumor {

void add_root_commands(CLI::App& app, Chosen& chosen);     // root
void add_root_keys(CLI::App* group, Chosen& chosen);       // keygen | fingerprint
void add_root_propose(CLI::App* group, Chosen& chosen);    // propose
void add_authority_root(CLI::App* group, Chosen& chosen);  // authority root

inline constexpr std::string_view kSuccessionKind = "SUCCESSION";  // of its text block

// `word`: 64 hexadecimal digits, or a file with them.
Fallible<PublicKey> read_public_key(const std::string& word);
// `option` names the threshold in messages.
Fallible<Root> read_root(const std::vector<std::string>& words, std::size_t threshold, const std::string& option);
// Reads a file or "-", and checks it with open_succession. Several copies of one order are joined.
Fallible<SuccessionPtr> read_succession(const std::string& place);
// One order with the signatures of both. Fails unless they are copies of one order. `name` is for messages.
Fallible<SuccessionPtr> join_copies(const Succession& one, const Succession& other, const std::string& name);
// Refuses to replace any file but an order whose signatures `signed_order` has too, so that a mistyped path destroys
// nothing. `signed_order`: nullptr for a new proposal.
Fallible<void> check_succession_place(const std::string& place, const Succession* signed_order);

// `quorumor apply` for an order that names the root. Requires: the content decodes as one.
Fallible<int> apply_root_order(const OrderOptions& o);
// `quorumor apply` for a succession, with all its guards.
Fallible<int> carry_out_succession(const OrderOptions& o, const Succession& order);

}  // namespace quorumor
