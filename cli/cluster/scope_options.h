// --role and --zone, which select among the members of the agreed view.
#pragma once

#include "base/names.h"
#include "cli/common/cli11.h"
#include "cli/common/value_options.h"

#include <string>

namespace quorumor {

inline void add_scope_options(CLI::App* command, std::string& role, std::string& zone) {
  const auto is_name = [](const std::string& given) {
    return is_valid_name(given) ? std::string() : "'" + given + "' is not the name of a role or a zone";
  };
  command->add_option("--role", role, "Only members with this role in their credential")
      ->transform(typed_member)
      ->check(is_name);
  command->add_option("--zone", zone, "Only members with this zone in their credential")
      ->transform(typed_member)
      ->check(is_name);
}

}  // namespace quorumor
