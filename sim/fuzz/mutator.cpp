// Changes a script of quorumor/fuzz.h so that it stays a script. The engine changes the bytes of one step at a time:
// it knows which values the program has compared them with.
#include "crypto/primitives/drbg.h"
#include "quorumor/fuzz.h"
#include "sim/fuzz/steps.h"
#include "wire/limits.h"

#include <bit>

namespace quorumor::fuzz {
namespace {

class Mutation {
 public:
  Mutation(const Setup& setup, unsigned seed, MutateBytes mutate_bytes)
      : setup_(setup), rng_(ByteArray<32>{}, std::to_string(seed)), mutate_bytes_(mutate_bytes) {}

  void apply(std::vector<Step>& steps) {
    const std::size_t what = below(10), at = below(steps.size() + 1);
    const auto place = steps.begin() + static_cast<std::ptrdiff_t>(at);
    if (what < 2 || steps.empty()) {
      steps.insert(place, new_step());
      return;
    }
    Step& step = steps[below(steps.size())];
    if (what == 2) {
      steps.insert(place, Step(step));
    } else if (what == 3) {
      step.member = static_cast<unsigned>(below(Step::kMembers));
    } else if (what == 4 || !step.has_bytes()) {
      steps.erase(steps.begin() + (&step - steps.data()));
    } else {
      change_bytes(step);
    }
  }

 private:
  std::size_t below(std::size_t limit) { return static_cast<std::size_t>(rng_.below(limit)); }

  const std::vector<std::string>& names_for(Step::Verb verb) const {
    if (verb == Step::Verb::event || verb == Step::Verb::agree) return setup_.events;
    if (verb == Step::Verb::send) return setup_.messages;
    if (verb == Step::Verb::set || verb == Step::Verb::unset) return setup_.state_keys;
    return verb == Step::Verb::tag || verb == Step::Verb::untag ? setup_.tags : setup_.queries;
  }
  Step new_step() {
    const bool has_data = !setup_.messages.empty() || !setup_.state_keys.empty() || setup_.payload_max > kPayloadMax;
    const unsigned verbs = has_data ? Step::kVerbs : Step::kBasicVerbs;
    Step out{static_cast<unsigned>(below(Step::kMembers)), static_cast<Step::Verb>(below(verbs))};
    if (out.verb == Step::Verb::stretch) out.size = new_size();
    const auto& names = names_for(out.verb);
    if (out.has_name()) out.name = names.empty() || below(16) == 0 ? "unexpected" : names[below(names.size())];
    if (out.has_bytes() && below(4) != 0) change_bytes(out);
    return out;
  }
  // A power of two or its neighbor, where buffers end. Small sizes are as likely as large ones, which take long.
  std::uint32_t new_size() {
    const std::size_t most = std::min(setup_.payload_max, limits::kLargePayload);
    const std::size_t power = std::size_t{1} << below(static_cast<std::size_t>(std::bit_width(most)) + 1);
    return static_cast<std::uint32_t>(std::min(power + below(3) - 1, most));
  }
  void change_bytes(Step& step) {
    const bool is_answer = step.verb == Step::Verb::answer || step.verb == Step::Verb::fail;
    const std::size_t most = is_answer ? limits::kAnswer : limits::kEventPayload;
    const std::size_t size = std::min(step.bytes.size(), most);
    step.bytes.resize(most);
    step.bytes.resize(mutate_bytes_(reinterpret_cast<std::uint8_t*>(step.bytes.data()), size, most));
  }

  const Setup& setup_;
  Drbg rng_;
  MutateBytes mutate_bytes_;
};

// Steps that do not fit are left out, from the end.
std::size_t put(std::vector<Step> steps, std::uint8_t* out, std::size_t most) {
  if (steps.size() > Step::kMost) steps.resize(Step::kMost);
  std::string script = write_steps(steps);
  if (script.size() > most) script.resize(std::string_view(script).substr(0, most).rfind('\n') + 1);
  std::copy(script.begin(), script.end(), out);
  return script.size();
}

}  // namespace

std::size_t mutate_script(std::uint8_t* script, std::size_t size, std::size_t most, unsigned seed, const Setup& setup,
                          MutateBytes mutate_bytes) {
  std::vector<Step> steps = read_steps(text_of(script, size)).all;
  Mutation(setup, seed, mutate_bytes).apply(steps);
  return put(std::move(steps), script, most);
}

std::size_t cross_scripts(std::string_view one, std::string_view other, std::uint8_t* out, std::size_t most,
                          unsigned seed) {
  std::vector<Step> steps = read_steps(one).all;
  const std::vector<Step> others = read_steps(other).all;
  steps.insert(steps.begin() + static_cast<std::ptrdiff_t>(seed % (steps.size() + 1)), others.begin(), others.end());
  return put(std::move(steps), out, most);
}

}  // namespace quorumor::fuzz
