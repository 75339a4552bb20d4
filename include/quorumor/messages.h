// The data that programs exchange: events, queries, messages and calls.
#pragma once

#include "quorumor/error_code.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

// Up to 16 MiB, shared with the node without a copy. Keep it as long as you like, and read it on any thread. Never
// change a string that you have passed to the node in this form.
using Payload = std::shared_ptr<const std::string>;

// An event from a member's application (this node's own included): signed by that member, delivered once.
struct UserEvent {
  std::chrono::system_clock::time_point sent;  // by the sender's clock
  std::string name;
  std::string payload;           // bytes; always empty in callbacks that also get a Payload
  std::string member;            // the sender's name
  std::string id;                // the sender's id
  std::uint64_t generation = 0;  // the sender's generation
  std::uint64_t sequence = 0;    // the event's number within that generation
  // For an event that needed several signers: the names of the members that have signed it; `member` is one of them.
  std::vector<std::string> signers;
  std::string zone{};  // the only zone that gets it; empty: all
  // If it comes from another cluster: that cluster's AcceptedPool::name, and the name of the member that forwarded it.
  // `member`, `id` and `signers` then belong to that cluster, so a member of this one may have the same name.
  std::string origin_pool{}, gateway{};
  std::vector<std::string> member_roles{};  // from the sender's credential
  std::string member_zone{};                // likewise
  bool is_call = false;                     // the member has asked only this node, with Node::call
  // Only for a call: when its caller stops waiting, by this machine's clock. Time in transit is not subtracted.
  std::chrono::system_clock::time_point deadline{};
};

// Whom a query asks: every live member, this node included, unless something is listed.
struct QueryOptions {
  std::chrono::milliseconds timeout = std::chrono::seconds{10};  // 1 ms to 1 h
  std::vector<std::string> names{};                              // only these members
  // Only members that have, for each key, a tag with one of these values.
  std::map<std::string, std::vector<std::string>> tags{};
  bool large_answers = false;  // accept answers of up to 16 MiB instead of 900 bytes
  std::string zone{};          // only members with this zone in their credential
};

struct Answer {
  std::string member;                    // its name
  std::optional<std::string> payload{};  // see QueryOptions for its limit; empty: nothing there answers this query
  bool failed = false;                   // what should answer has failed; `payload` is what it said
  bool truncated = false;                // `payload` is only the beginning of the answer
  std::string pool{};                    // the member's cluster, if a gateway has forwarded the answer
};

struct Answers {
  std::vector<Answer> answers;       // in the order in which they came
  std::vector<std::string> missing;  // the names of those that were asked and have not answered in time
};

// Answers one query or call (Callbacks::on_question). Copy it, keep it, and use it on any thread, also after the node
// has been closed or destroyed. It never waits. Only the first call on any copy counts. If the last copy is destroyed
// without a call, the answer is a failure.
class Reply {
 public:
  // To test your callback, pass a function that records the answer. Its `member` is empty.
  explicit Reply(std::function<void(Answer)> send) : send_(std::move(send)) {}
  Reply(std::function<void(Answer)> send, std::function<bool()> skip)
      : send_(std::move(send)), skip_(std::move(skip)) {}

  // A payload over the asker's limit (QueryOptions::large_answers) is cut to 900 bytes. The answer to a call may have
  // 16 MiB, and a larger one fails the call.
  void answer(std::string payload) const { send_({.member = {}, .payload = std::move(payload)}); }
  void fail(std::string payload = {}) const { send_({.member = {}, .payload = std::move(payload), .failed = true}); }
  void decline() const { send_({}); }  // this node does not answer queries of this name
  // For a program that queues calls itself. If the caller no longer waits, or this node leaves, it ends the call as
  // `not_sent` and returns true. Use it only before you begin the work. For a query, it returns false.
  bool skip_if_withdrawn() const { return skip_ && skip_(); }

 private:
  std::function<void(Answer)> send_;
  std::function<bool()> skip_;
};

// The result of Node::send_async: empty if the member has acknowledged the message, otherwise one line that says why
// not.
using SendDone = std::function<void(const std::optional<std::string>& failure)>;

// The result of Node::call. A call runs at most once. After `refused` and `not_sent`, it has certainly not run.
struct CallInfo {
  enum class Status {
    answered,
    failed,        // the member's callback or handler has failed
    refused,       // an allow rule of the member forbids the call
    no_handler,    // nothing at the member takes a call of this name and size
    not_sent,      // the member has not got the call
    may_have_run,  // a timeout, a cancellation or a closed connection came after the call was sent
  };
  Status status = Status::not_sent;
  Payload payload{};  // the answer, or what a failed callback said; never null in a result of the library
  // These two say why the call was not answered.
  ErrorCode code = ErrorCode::failed;
  std::string reason{};

  bool answered() const noexcept { return status == Status::answered; }
  const char* status_name() const noexcept {
    constexpr const char* kNames[] = {"answered", "failed", "refused", "no_handler", "not_sent", "may_have_run"};
    return kNames[static_cast<int>(status)];
  }
};

}  // namespace quorumor
