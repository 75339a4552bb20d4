// Opens the database that says which autonomous system announces an address (setting `asn_database`): a file in
// MaxMind's format, such as GeoLite2-ASN.mmdb, with the field `autonomous_system_number`. Members of one system form a
// group (defense/sampling/groups.h). The reader is libmaxminddb; a build without it refuses the setting.
#pragma once

#include "base/failure.h"
#include "defense/sampling/groups.h"

#include <string>

namespace quorumor {

// The function finds 0 for an address that the database does not have. The file stays mapped as long as a copy of the
// function exists: whoever replaces the file must rename the new one over it, not write into it. On error: a line that
// names the file.
Fallible<Groups::SystemOf> open_system_database(const std::string& path);

}  // namespace quorumor
