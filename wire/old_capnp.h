// Include this before Cap'n Proto's headers. Those of Debian 12 compare a C string with a kj::StringPtr, and count on
// a reversed operator that current compilers do not consider (P2468).
#pragma once

#include <capnp/common.h>
#include <kj/string.h>

#if CAPNP_VERSION < 1'000'000
namespace kj {
inline bool operator==(const char* a, const StringPtr& b) { return b == StringPtr(a); }
inline bool operator!=(const char* a, const StringPtr& b) { return b != StringPtr(a); }
}  // namespace kj
#endif
