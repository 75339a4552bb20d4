// Reports offenders (offenders.h) in the status, as a warning of `quorumor check`, and as a gauge. The texts state what
// this node has seen. They call nobody a liar, because wrong settings have the same effect.
#pragma once

namespace quorumor {

struct ServiceInterface;

const ServiceInterface& offenders_interface();

}  // namespace quorumor
