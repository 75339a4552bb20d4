#include "bindings/c/errors.h"

#include "base/utf8.h"
#include "quorumor/version.h"
#include "wire/limits.h"

namespace quorumor::c {
namespace {

thread_local char last_error[2048];  // without a destructor, so it also works while a thread exits
thread_local quorumor_error_code last_error_code = QUORUMOR_ERROR_NONE;

quorumor_error_code usual_code_of(quorumor_status status) noexcept {
  switch (status) {
    case QUORUMOR_INVALID: return QUORUMOR_ERROR_INVALID;
    case QUORUMOR_TIMEOUT: return QUORUMOR_ERROR_TIMED_OUT;
    case QUORUMOR_CLOSED: return QUORUMOR_ERROR_CLOSED;
    case QUORUMOR_CANCELLED: return QUORUMOR_ERROR_CANCELLED;
    default: return QUORUMOR_ERROR_FAILED;
  }
}

}  // namespace

quorumor_status report(quorumor_status status, std::string_view text) noexcept {
  // Messages of the C++ interface name an option as a field.
  constexpr std::string_view kField = "NodeOptions::", kOption = "the option ";
  std::size_t size = 0;
  const auto append = [&size](std::string_view part) {
    size += part.copy(last_error + size, sizeof last_error - 1 - size);
  };
  for (std::size_t at = text.find(kField); at != std::string_view::npos; at = text.find(kField)) {
    append(text.substr(0, at));
    append(kOption);
    text.remove_prefix(at + kField.size());
  }
  append(text);
  repair_utf8({last_error, size});
  last_error[size] = '\0';
  return restate(status);
}

quorumor_status report(quorumor_status status, const Error& error) noexcept {
  report(status, error.what());
  last_error_code = static_cast<quorumor_error_code>(error.code());
  return status;
}

quorumor_status restate(quorumor_status status) noexcept {
  last_error_code = usual_code_of(status);
  return status;
}

quorumor_status report_leave(bool is_acknowledged) noexcept {
  if (is_acknowledged) return QUORUMOR_OK;
  return report(QUORUMOR_TIMEOUT, "too few members have acknowledged the leave, so some may report a failure");
}

std::string bytes_from(const void* bytes, std::size_t size, const char* name) {
  if (size == 0) return {};
  if (size > limits::kLargePayload) {
    throw UsageError(std::string("the argument '") + name + "' has " + std::to_string(size) + " bytes; the limit is " +
                     std::to_string(limits::kLargePayload >> 20) + " MiB");
  }
  return {&required(static_cast<const char*>(bytes), name), size};
}

}  // namespace quorumor::c

const char* quorumor_version() { return quorumor::kVersionText; }

const char* quorumor_last_error() { return quorumor::c::last_error; }

quorumor_error_code quorumor_last_error_code() { return quorumor::c::last_error_code; }

const char* quorumor_error_code_name(quorumor_error_code code) {
  return code == QUORUMOR_ERROR_NONE ? "none" : quorumor::to_string(static_cast<quorumor::ErrorCode>(code));
}

const char* quorumor_status_text(quorumor_status status) {
  switch (status) {
    case QUORUMOR_OK: return "ok";
    case QUORUMOR_INVALID: return "invalid argument";
    case QUORUMOR_FAILED: return "operation failed";
    case QUORUMOR_TIMEOUT: return "timed out";
    case QUORUMOR_CLOSED: return "node is closed";
    case QUORUMOR_FORKED: return "node belongs to the parent process";
    case QUORUMOR_NO_MEMORY: return "out of memory";
    case QUORUMOR_CANCELLED: return "cancelled";
  }
  return "unknown status";
}
