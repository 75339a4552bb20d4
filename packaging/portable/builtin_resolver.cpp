// Limits the static program's getaddrinfo to /etc/hosts and DNS, which are built into glibc. Otherwise it would load
// the modules that the host's nsswitch.conf names, and those work only with the host's own version of glibc.
#include <nss.h>

namespace {

[[gnu::constructor]] void use_builtin_resolver() { __nss_configure_lookup("hosts", "files dns"); }

}  // namespace
