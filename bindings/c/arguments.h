// Converts the compound arguments of quorumor/quorumor.h. Each function throws UsageError for a NULL that is not
// allowed.
#pragma once

#include "bindings/c/errors.h"

#include <span>

namespace quorumor::c {

using Milliseconds = std::chrono::milliseconds;

template <class T>
std::span<const T> span_from(const T* items, std::size_t count, const char* name) {
  return count == 0 ? std::span<const T>() : std::span<const T>(&required(items, name), count);
}

std::string value_from(const quorumor_pair& pair);
Payload payload_from(const void* payload, std::size_t size);
QueryOptions query_options_from(std::uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers);
StateChanges changes_from(const quorumor_pair* changes, std::size_t count);
Allow rule_from(const quorumor_rule& rule);

}  // namespace quorumor::c
