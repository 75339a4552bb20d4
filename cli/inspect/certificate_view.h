// What a certificate's check found (defense/certificate/check.h), for people and as JSON: `quorumor verify` and
// `quorumor audit` show the same.
#pragma once

#include "defense/certificate/check.h"

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

// One line for each finding, then the result.
std::string certificate_text(const CertificateReport& report);
boost::json::object certificate_json(const CertificateReport& report);

}  // namespace quorumor
