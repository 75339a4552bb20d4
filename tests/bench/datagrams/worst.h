// The node that is sent the worst, and what is worst.
#pragma once

#include "node/core/impl.h"
#include "support/labs/fixture.h"

#include <functional>
#include <string>
#include <vector>

namespace quorumor::bench {

// A joined node that holds everybody for Alive; its cluster is the benchmark's to play.
class Victim {
 public:
  Victim(std::size_t members, std::size_t epochs);

  NodeCore& node() { return fixture_.node(); }
  Fixture& fixture() { return fixture_; }
  Instant now() const { return fixture_.now(); }
  auto& impl() { return CoreAccess::impl(fixture_.node()); }
  std::size_t size() const { return members_; }
  const NodeId& id(std::size_t i) const { return fixture_.person(i).credential.credential.id; }
  // Time passes and what waits is done, so that one datagram's work is not another's.
  void rest();
  // As a member would: an id's newest coordinate.
  AccusedSubject subject(std::size_t i);
  ByteVector accusation(std::size_t accuser, std::vector<AccusedSubject> subjects, bool forged = false);
  // Of subjects from `from` on, the first `count` for which this holds.
  std::vector<AccusedSubject> pick(std::size_t accuser, std::size_t from, std::size_t count,
                                   const std::function<bool(std::size_t)>& wanted);

 private:
  static FixtureSetup setup(std::size_t members);
  std::size_t members_;
  Fixture fixture_;
};

struct Row {
  const char* sender;
  const char* what;
  Endpoint from;
  std::size_t count;
  std::function<ByteVector(std::size_t)> make;  // the i-th datagram
};
std::vector<Row> rows(Victim& victim);

}  // namespace quorumor::bench
