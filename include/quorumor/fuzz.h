// Fuzzes what your program makes of other members. A member that was taken over can sign any payload, tag or answer,
// and can come and go at any moment. There are two harnesses: QUORUMOR_FUZZ_EVENTS for a parser of payloads, and
// QUORUMOR_FUZZ_CLUSTER (below) for a program with state. docs/development/fuzzing.md has an example of each. The
// first:
//
//   #include "quorumor/fuzz.h"
//   void on_event(const quorumor::UserEvent& event) { ... }         // yours, or a call of it
//   QUORUMOR_FUZZ_EVENTS(on_event, "deploy", "inventory")           // the names that it knows
//
//   clang++-22 -std=c++23 -g -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all my_*.cpp -o my_fuzz
//   mkdir -p grown && ./my_fuzz grown seeds                         // `seeds` has a few payloads, one a file
//
// It needs this header and <quorumor/node.h> alone: no library, no cluster, no socket.
//
// The handler gets what a node could give it, and nothing else: names that can be sent, payloads of at most 16 MiB,
// the events of each member in order, none twice. An input is one payload; kNextEvent begins another event, and the
// fuzzer joins inputs with it, so that state which builds up over several events is reached too. Each payload comes
// under every name. What the handler keeps between calls, it also keeps between inputs: to begin each input afresh,
// call `deliver` in an entry point of your own, with a handler that owns its state.
#pragma once

#include "quorumor/node.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <initializer_list>
#include <string_view>
#include <utility>

// AddressSanitizer's function; null in a program without that sanitizer.
extern "C" [[gnu::weak]] void __asan_poison_memory_region(void const volatile* address, std::size_t size);

namespace quorumor::fuzz {

inline constexpr std::string_view kNextEvent = "\n--next event--\n";
inline constexpr std::size_t kPayloadMax = 512;  // bytes; the default of Setup::payload_max
inline constexpr std::size_t kEventsMax = 64;    // of one input

// Makes AddressSanitizer report each read behind the text's closing NUL, which std::string allows its users to read. A
// short text would lie inside the string object, where the sanitizer sees nothing.
inline void guard_end(std::string& text) {
  text.reserve(sizeof text);
  if (__asan_poison_memory_region != nullptr) {
    __asan_poison_memory_region(text.data() + text.size() + 1, text.capacity() - text.size());
  }
}

// Calls `handle` with the events of one input.
template <class Handle>
void deliver(std::string_view input, std::initializer_list<const char*> names, Handle&& handle) {
  static constexpr const char* kMembers[] = {"n1", "n2", "n3"};
  for (std::size_t n = 0; n < kEventsMax; ++n) {
    const std::size_t end = std::min(input.find(kNextEvent), input.size());
    for (const char* name : names) {
      UserEvent event;
      event.sent = std::chrono::system_clock::time_point(std::chrono::seconds(1'700'000'000 + n));
      event.name = name;
      event.payload = std::string(input.substr(0, std::min<std::size_t>(end, 16 << 20)));
      guard_end(event.payload);
      event.member = kMembers[n % 3];
      event.id = std::string(31, '0') + kMembers[n % 3][1];
      event.generation = 1;
      event.sequence = n / 3 + 1;
      handle(std::as_const(event));
    }
    if (end == input.size()) return;
    input.remove_prefix(end + kNextEvent.size());
  }
}

// Joins two inputs to one with the events of both; returns its size, 0 if it does not fit.
inline std::size_t join(std::string_view one, std::string_view other, std::uint8_t* out, std::size_t most) {
  const std::size_t size = one.size() + kNextEvent.size() + other.size();
  if (size > most) return 0;
  for (const std::string_view part : {one, kNextEvent, other}) {
    if (!part.empty()) std::memcpy(out, part.data(), part.size());
    out += part.size();
  }
  return size;
}

inline std::string_view text_of(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

// --- A program in a cluster. Link the CMake target quorumor::fuzz. ---
//
//   quorumor::fuzz::Program start(quorumor::Node& node) { ... }     // makes your program's state, anew for each input
//   QUORUMOR_FUZZ_CLUSTER(start, .events = {"deploy"}, .queries = {"load"}, .tags = {"port"})
//
// Your program is the member `self`, and joins the members n0, n1 and n2; n3 is admitted and not started. All run the
// real protocol, in virtual time, without threads, sockets or files. An input is a script of at most 64 steps, one a
// line; `#` begins a line of comment. BYTES is the rest of the line, with \xHH for any byte.
//
//   n1 event NAME BYTES     sends an event                n1 crash
//   n1 agree NAME BYTES     all others propose an event   n1 start     or starts again
//   n1 query NAME BYTES     asks all members              n1 leave
//   n1 answer NAME BYTES    answers so from now on        n1 evict     the authority revokes n1
//   n1 fail NAME BYTES      the same, as a failure        n1 forget    an operator removes n1, if it is gone
//   n1 tag KEY BYTES                                      wait         5 s pass: enough for a quorum to declare a death
//   n1 untag KEY
//
// 120 ms pass after each other step. What no node would accept does nothing, such as a payload of 513 bytes;
// answers are cut to 900 bytes. After several changes of one member's tags, the next arrive late: add a `wait`.
//
// The mutator writes four more steps if the Setup has `messages`, `state_keys` or a larger `payload_max`:
//
//   n1 send NAME BYTES      a message to your program     n1 set KEY BYTES    changes the state of n1
//   n1 stretch SIZE         see below                     n1 unset KEY
//
// After `stretch`, n1 repeats the BYTES of its events, messages and answers until they have SIZE bytes, or
// `payload_max` if that is less. `n1 stretch 0` ends that. A large payload may need a `wait` to arrive.

struct Setup {
  std::vector<std::string> events{}, queries{}, tags{};        // the names and keys that the mutator uses
  std::vector<std::string> quorum_events{}, refused_events{};  // as in NodeOptions
  std::vector<std::string> messages{}, state_keys{};           // more names and keys for the mutator
  std::size_t payload_max = kPayloadMax;                       // bytes of an event or a message; at most 16 MiB
};

struct Program {
  Callbacks callbacks{};
  // Called after each step, in place of your program's own threads. Unlike callbacks, it may call `query` and `leave`.
  std::function<void()> work{};
};

// Runs one script in a new cluster; the same script always does the same. `start` gets the node before it has joined.
// Use the node on the calling thread only, and not after the Program is destroyed. Exceptions from your code pass
// through, also those from callbacks. Returns one line about the first line that is no step; empty if there is none.
std::string run_cluster(std::string_view script, const Setup& setup, const std::function<Program(Node&)>& start);

// Changes `size` bytes in place to at most `most`, and returns how many they are now: LLVMFuzzerMutate does.
using MutateBytes = std::size_t (*)(std::uint8_t* bytes, std::size_t size, std::size_t most);
// Adds, removes or changes one step, in place. Returns the new size, at most `most` bytes.
std::size_t mutate_script(std::uint8_t* script, std::size_t size, std::size_t most, unsigned seed, const Setup& setup,
                          MutateBytes mutate_bytes);
// Writes `one` with the steps of `other` at some place in it. Returns the size, at most `most` bytes.
std::size_t cross_scripts(std::string_view one, std::string_view other, std::uint8_t* out, std::size_t most,
                          unsigned seed);

}  // namespace quorumor::fuzz

// libFuzzer's entry points, for one handler and the names of events that it knows.
#define QUORUMOR_FUZZ_EVENTS(handler, ...)                                                             \
  extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {                  \
    ::quorumor::fuzz::deliver(::quorumor::fuzz::text_of(data, size), {__VA_ARGS__}, handler);          \
    return 0;                                                                                          \
  }                                                                                                    \
  extern "C" std::size_t LLVMFuzzerCustomCrossOver(const std::uint8_t* one, std::size_t one_size,      \
                                                   const std::uint8_t* other, std::size_t other_size,  \
                                                   std::uint8_t* out, std::size_t out_max, unsigned) { \
    return ::quorumor::fuzz::join(::quorumor::fuzz::text_of(one, one_size),                            \
                                  ::quorumor::fuzz::text_of(other, other_size), out, out_max);         \
  }

// libFuzzer's entry points, for a function that starts your program, and the fields of a Setup.
#define QUORUMOR_FUZZ_CLUSTER(start, ...)                                                                              \
  static const ::quorumor::fuzz::Setup quorumor_fuzz_setup{__VA_ARGS__};                                               \
  extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t*, std::size_t, std::size_t);                                    \
  extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {                                  \
    static bool has_warned = false;                                                                                    \
    const std::string problem =                                                                                        \
        ::quorumor::fuzz::run_cluster(::quorumor::fuzz::text_of(data, size), quorumor_fuzz_setup, start);              \
    if (!problem.empty() && !std::exchange(has_warned, true)) std::fprintf(stderr, "quorumor: %s\n", problem.c_str()); \
    return 0;                                                                                                          \
  }                                                                                                                    \
  extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t most,               \
                                                 unsigned seed) {                                                      \
    return ::quorumor::fuzz::mutate_script(data, size, most, seed, quorumor_fuzz_setup, LLVMFuzzerMutate);             \
  }                                                                                                                    \
  extern "C" std::size_t LLVMFuzzerCustomCrossOver(const std::uint8_t* one, std::size_t one_size,                      \
                                                   const std::uint8_t* other, std::size_t other_size,                  \
                                                   std::uint8_t* out, std::size_t most, unsigned seed) {               \
    return ::quorumor::fuzz::cross_scripts(::quorumor::fuzz::text_of(one, one_size),                                   \
                                           ::quorumor::fuzz::text_of(other, other_size), out, most, seed);             \
  }
