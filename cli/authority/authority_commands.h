// Shared by the files that implement `quorumor authority ...`: each adds its commands to the group, and all answer in
// the same way.
#pragma once

#include "cli/common/cli11.h"
#include "cli/common/commands.h"
#include "pki/authority_directory.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <memory>
#include <string>
#include <vector>

namespace quorumor {

void add_authority_admission(CLI::App* group, Chosen& chosen);  // admit
void add_authority_views(CLI::App* group, Chosen& chosen);      // show | list
void add_authority_orders(CLI::App* group, Chosen& chosen);     // revoke | force-leave | enable
void add_authority_standby(CLI::App* group, Chosen& chosen);    // endorse
void add_authority_learn(CLI::App* group, Chosen& chosen);      // learn

// Refuses to replace any file but an older order, so that a mistyped path destroys nothing.
Fallible<void> check_order_place(const std::string& path);
// Label, cluster id and public key.
void describe(boost::json::object& out, const AuthorityDirectory& authority);
inline boost::json::array to_array(const std::vector<std::string>& items) {
  return boost::json::array(items.begin(), items.end());
}

inline int finish(const Fallible<int>& done) { return done ? done.value() : report(done.error()); }

template <class Options, class Run>
void add_authority_common(CLI::App* command, const std::shared_ptr<Options>& o, Chosen& chosen, Run run) {
  command->add_flag("--json", o->json, "Print JSON");
  command->callback([o, &chosen, run] { chosen = [o, run] { return run(*o); }; });
}

}  // namespace quorumor
