// Keeps exceptions from crossing the C interface, and checks the pointers that C passes.
#pragma once

#include "quorumor/node.h"
#include "quorumor/quorumor.h"

#include <cxxabi.h>

#include <new>
#include <string_view>

namespace quorumor::c {

// Stores the text for quorumor_last_error, and returns `status`. It does not allocate.
quorumor_status report(quorumor_status status, std::string_view text) noexcept;
// The same with the error's own code, which otherwise follows from the status.
quorumor_status report(quorumor_status status, const Error& error) noexcept;
// Changes the status and the code of the last failure, and keeps its text.
quorumor_status restate(quorumor_status status) noexcept;
// The status for the result of Node::leave.
quorumor_status report_leave(bool is_acknowledged) noexcept;

// Runs `work`, which returns nothing or a status, and turns its exception into a status.
template <class Work>
quorumor_status guarded(const Work& work) {
  try {
    if constexpr (std::is_void_v<decltype(work())>) {
      work();
      return QUORUMOR_OK;
    } else {
      return work();
    }
  } catch (const UsageError& error) {
    return report(QUORUMOR_INVALID, error.what());
  } catch (const Error& error) {
    return report(error.code() == ErrorCode::cancelled ? QUORUMOR_CANCELLED : QUORUMOR_FAILED, error);
  } catch (const std::bad_alloc&) {
    return report(QUORUMOR_NO_MEMORY, "out of memory");
  } catch (const std::exception& error) {
    return report(QUORUMOR_FAILED, error.what());
  } catch (const abi::__forced_unwind&) {
    throw;  // pthread_exit, which glibc does not allow to be stopped
  } catch (...) {
    return report(QUORUMOR_FAILED, "a callback has thrown an exception");
  }
}

// These throw UsageError for a NULL that is not allowed. `name` is the parameter's name.
template <class T>
T& required(T* pointer, const char* name) {
  if (pointer == nullptr) throw UsageError(std::string("the argument '") + name + "' is NULL");
  return *pointer;
}
inline std::string text_from(const char* text, const char* name) { return &required(text, name); }
inline std::string optional_text(const char* text) { return text != nullptr ? text : ""; }
// Also refuses more than 16 MiB, before it copies.
std::string bytes_from(const void* bytes, std::size_t size, const char* name);

}  // namespace quorumor::c
