#include "node/embed/node_addresses.h"

#include "base/typed_text.h"
#include "node/api/address.h"

#include <utility>

namespace quorumor {
namespace {

// Checks an address, and adds the default port if it has none. `what` names the option in an error.
Fallible<std::string> complete_option(const std::string& text, const char* what, PortZero zero) {
  return complete_address(std::string(trim(text)), what, zero);
}

}  // namespace

Fallible<void> apply_addresses(const NodeOptions& options, RuntimeOptions& out) {
  out.bind = options.bind;
  if (out.bind.empty()) out.bind = {"0.0.0.0", "[::]"};
  for (std::string& text : out.bind) {
    BOOST_OUTCOME_TRY(text, complete_option(text, "NodeOptions::bind", PortZero::allowed));
  }
  if (options.advertise) {
    BOOST_OUTCOME_TRY(out.advertise, complete_option(*options.advertise, "NodeOptions::advertise", PortZero::allowed));
  }
  BOOST_OUTCOME_TRY(out.join, complete_seeds(options.join));
  return success();
}

Fallible<std::vector<std::string>> complete_seeds(std::vector<std::string> seeds) {
  for (std::string& text : seeds) {
    BOOST_OUTCOME_TRY(text, complete_option(text, "NodeOptions::join", PortZero::refused));
  }
  return seeds;
}

}  // namespace quorumor
