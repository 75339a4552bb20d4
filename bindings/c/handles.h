// The opaque handles of quorumor/quorumor.h.
#pragma once

#include "bindings/c/errors.h"
#include "bindings/c/operations.h"
#include "node/embed/cancel_scope.h"

#include <unistd.h>

namespace quorumor::c {

// Where a program wants its items and its log.
struct Receiver {
  std::uint32_t kinds = QUORUMOR_NOTICE | QUORUMOR_EVENT | QUORUMOR_MESSAGE | QUORUMOR_STATE | QUORUMOR_VIEW;
  quorumor_handler handler = nullptr;
  void* handler_context = nullptr;
  quorumor_logger logger = nullptr;
  void* logger_context = nullptr;
  bool expires_calls = false;
};

struct Delivery;

}  // namespace quorumor::c

// NOLINTBEGIN(readability-identifier-naming)
struct quorumor_options {
  quorumor::NodeOptions node{};
  quorumor::c::Receiver receiver{};
};

struct quorumor_node {
  std::unique_ptr<quorumor::Node> node{};
  std::shared_ptr<quorumor::c::Delivery> delivery{};
  pid_t process = ::getpid();
  std::shared_ptr<quorumor::c::Operations> operations = std::make_shared<quorumor::c::Operations>();
};

struct quorumor_scope {
  quorumor::CancelScope scope{};
};
// NOLINTEND(readability-identifier-naming)

namespace quorumor::c {

// Runs `work` with the C++ node as `guarded` does, unless this is a child of fork().
template <class Work>
quorumor_status with_node(quorumor_node* handle, const Work& work) {
  return guarded([&] {
    if (required(handle, "node").process != ::getpid()) {
      return report(QUORUMOR_FORKED, "this node belongs to the parent process; start nodes after fork()");
    }
    return guarded([&] { return work(*handle->node); });
  });
}

// The same for work that needs a running node. A failure during quorumor_close also counts as QUORUMOR_CLOSED.
template <class Work>
quorumor_status with_open_node(quorumor_node* handle, const Work& work) {
  return with_node(handle, [&](Node& node) {
    if (handle->operations->is_closed()) return report(QUORUMOR_CLOSED, "this node is closed");
    const quorumor_status status = guarded([&] { return work(node); });
    return status == QUORUMOR_FAILED && handle->operations->is_closed() ? restate(QUORUMOR_CLOSED) : status;
  });
}

}  // namespace quorumor::c
