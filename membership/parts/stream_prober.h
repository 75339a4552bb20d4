// Probes a member over TCP, for networks that block UDP. The result arrives as the effect StreamEnded.
#pragma once

#include "base/endpoint.h"
#include "base/time.h"

namespace quorumor {

class StreamProber {
 public:
  // False if no connection is free. The last probe before a death may use connections that others must leave free.
  virtual bool dial_probe(const Endpoint& to, Duration deadline, bool is_last) = 0;

 protected:
  ~StreamProber() = default;
};

}  // namespace quorumor
