// A lying member in a cluster with all services. The input changes what that member sends during a
// scripted run (conversation/lies.h). No lie may end a process or break an invariant of the simulator's checkers.
#include "fuzz/conversation/conversation.h"
#include "fuzz/conversation/lie_mutator.h"
#include "target.h"

using namespace quorumor;

FUZZ_TARGET(liar, fuzz::mutate_lies) {
  const auto decoded = fuzz::LiarInput::decode(input);
  fuzz::Conversation(fuzz::scenes()[decoded.scene % fuzz::scenes().size()], decoded.lies).play();
}
