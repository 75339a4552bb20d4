// The base of behaviours whose cores act honestly, and whose outputs are then changed or dropped one by one.
#pragma once

#include "sim/adversary/scheme.h"

#include <deque>
#include <vector>

namespace quorumor::sim {

class OutputEditor : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  // Owns the bytes that edited outputs view, until the liar's next call.
  using Buffers = std::deque<ByteVector>;
  // Returns false to drop the output.
  virtual bool edit_output(Index liar, const NodeCore& core, Output& output, Buffers& buffers) = 0;

 private:
  void begin() final {
    for (const Index liar : liars()) {
      meddle(liar, [this, liar, kept = std::vector<Output>(),
                    buffers = Buffers()](NodeCore& core, std::span<const Output> outputs) mutable {
        kept.clear();
        buffers.clear();
        for (Output output : outputs) {
          if (edit_output(liar, core, output, buffers)) kept.push_back(std::move(output));
        }
        return std::span<const Output>(kept);
      });
    }
  }
};

}  // namespace quorumor::sim
