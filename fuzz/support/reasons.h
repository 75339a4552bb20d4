// Which of a decoder's reasons to refuse have been seen. A target notes what its decoders return; `replay --reasons`
// says then which reasons no input has produced (replay_main.cpp): each of them is a check that no test would miss.
//
//   fuzz::Reasons messages = fuzz::Reasons::of<DecodeError>("decode_message");
//   ... if (!messages.note(decode_message(input, out))) return;
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumor::fuzz {

// "... kValue = quorumor::DecodeError::malformed]"; the end is "(quorumor::DecodeError)9]" if no enumerator has that
// value.
template <auto kValue>
const char* signature_with() {
  return __PRETTY_FUNCTION__;
}

class Reasons {
 public:
  // Reasons that no input of the target can produce, and why.
  template <class Error>
  struct Never {
    std::vector<Error> reasons;
    std::string_view why;
  };

  // All enumerators of Error, which are below kMost.
  template <class Error>
  static Reasons of(std::string_view decoder, std::initializer_list<Never<Error>> never = {}) {
    std::vector<Reason> reasons = enumerators<Error>(std::make_index_sequence<kMost>());
    for (const Never<Error>& exception : never) {
      for (const Error error : exception.reasons) reasons[static_cast<std::size_t>(error)].never = exception.why;
    }
    return Reasons(decoder, std::move(reasons));
  }
  Reasons(const Reasons&) = delete;
  Reasons& operator=(const Reasons&) = delete;

  template <class Result>
  Result note(Result result) {
    if (!result) see(result.error());
    return result;
  }
  template <class Error>
  void see(Error error) {
    reasons_[static_cast<std::size_t>(error)].seen = true;
  }

  // What is not as it should be, a line each, in the whole program.
  static std::vector<std::string> problems() {
    std::vector<std::string> out;
    for (const Reasons* each : all()) {
      for (const Reason& r : each->reasons_) {
        if (r.name.empty() || r.seen == r.never.empty()) continue;
        out.push_back(std::string(each->decoder_) + ": " + std::string(r.name) +
                      (r.seen ? " was seen, although " + std::string(r.never) : " was not seen with any input"));
      }
    }
    return out;
  }

 private:
  static constexpr std::size_t kMost = 16;
  struct Reason {
    std::string_view name;  // empty: there is no such enumerator
    std::string_view never{};
    bool seen = false;
  };

  Reasons(std::string_view decoder, std::vector<Reason> reasons) : decoder_(decoder), reasons_(std::move(reasons)) {
    all().push_back(this);
  }
  static std::vector<const Reasons*>& all() {
    static std::vector<const Reasons*> list;
    return list;
  }

  template <auto kValue>
  static Reason reason_of() {
    std::string_view name = signature_with<kValue>();
    name = name.substr(name.find_last_of(":)") + 1);
    name.remove_suffix(1);
    const bool is_number = name.front() >= '0' && name.front() <= '9';
    return {is_number ? std::string_view() : name};
  }
  template <class Error, std::size_t... kValues>
  static std::vector<Reason> enumerators(std::index_sequence<kValues...>) {
    return {reason_of<static_cast<Error>(kValues)>()...};
  }

  std::string_view decoder_;
  std::vector<Reason> reasons_;
};

// For a decoder without an enum of reasons, which returns an optional or a message: some input must be accepted, and
// some input must be refused.
class Outcomes {
 public:
  explicit Outcomes(std::string_view decoder) : seen_(Reasons::of<Outcome>(decoder)) {}

  template <class Result>
  Result note(Result result) {
    seen_.see(result ? Outcome::accepted : Outcome::refused);
    return result;
  }

 private:
  enum class Outcome { accepted, refused };
  Reasons seen_;
};

}  // namespace quorumor::fuzz
