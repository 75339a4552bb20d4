// The functions of quorumor/quorumor.h that cancel waiting calls.
#include "bindings/c/handles.h"

quorumor_status quorumor_scope_begin(quorumor_scope** scope) {
  return quorumor::c::guarded([&] {
    quorumor::c::required(scope, "scope") = nullptr;
    *scope = new quorumor_scope;
  });
}

void quorumor_scope_cancel(quorumor_scope* scope) {
  if (scope != nullptr) scope->scope.cancel();
}

void quorumor_scope_end(quorumor_scope* scope) { delete scope; }
