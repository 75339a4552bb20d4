// Checks a program's NodeOptions, and converts them into the options of a Runtime.
#pragma once

#include "node/io/runtime/runtime.h"
#include "quorumor/options.h"

namespace quorumor {

RuntimeOptions to_runtime_options(const NodeOptions& options);  // throws Error

}  // namespace quorumor
