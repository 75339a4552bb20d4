// The [[allow]] rules of a node: which members may make it act (docs/guide/access.md). Pure, and cheap to copy.
//
// The first rule whose `on` matches decides. What no rule matches is accepted, but runs handlers only if its sender is
// trusted (access.h). Terms test a Principal, which has only what an authority has signed.
#pragma once

#include "base/failure.h"
#include "membership/parts/results/output.h"

#include <bitset>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::string_view kOpsRole = "ops";

enum class AllowKind : std::uint8_t { user, query, message, state, check };
std::optional<AllowKind> parse_allow_kind(std::string_view word) noexcept;

// The payload of the failed answer to a query that a rule refuses. Askers recognize a refusal by this text, so it must
// not change.
inline constexpr std::string_view kRefusedAnswer = "refused by an [[allow]] rule";

// A rule as users write it.
struct AllowText {
  std::vector<std::string> on{}, from{};
  std::size_t signers = 1;
  std::string origin{};  // such as "agent.toml:3", for messages; may be empty
  friend bool operator==(const AllowText&, const AllowText&) = default;
};

// One name of a kind, or all that begin with it. Case counts only in the keys of state: otherwise a member could send
// `Deploy` past a rule for `deploy`.
struct AllowTarget {
  AllowKind kind = AllowKind::user;
  std::string name{};
  bool is_prefix = true;

  bool matches(AllowKind of, std::string_view given) const noexcept;
  // True if this target matches every name that `other` matches.
  bool covers(const AllowTarget& other) const noexcept;
  std::string text() const;
};
// "*" gives one target of each kind.
Fallible<std::vector<AllowTarget>> parse_allow_targets(std::string_view text);

// One entry of a rule's `from`, such as `role:ops` or `dc1/zone:east`.
struct AllowTerm {
  enum class Field : std::uint8_t { role, zone, name };
  Field field = Field::role;
  std::string pool{};   // empty: the node's own
  std::string value{};  // for a name, a pattern in which `*` stands for any characters

  bool matches(const Principal& member) const noexcept;
};
Fallible<AllowTerm> parse_allow_term(std::string_view text);

struct AllowRule {
  static constexpr std::size_t kListMax = 64;  // of `on`, and of `from`
  static constexpr std::size_t kSignersMax = 16;

  AllowText text{};
  std::vector<AllowTarget> on{};
  std::vector<AllowTerm> from{};

  static Fallible<AllowRule> parse(AllowText text);
  bool admits(const Principal& member) const noexcept;
};

class AllowRules {
 public:
  static constexpr std::size_t kRulesMax = 64;

  // A failure names the rule by its number, from 1.
  static Fallible<AllowRules> parse(std::span<const AllowText> texts);

  std::span<const AllowRule> all() const noexcept;
  bool empty() const noexcept { return !rules_; }
  bool has_signers() const noexcept { return has_signers_; }  // a rule needs more than one
  // The index of the rule that decides.
  std::optional<std::size_t> find(AllowKind kind, std::string_view name) const noexcept;
  // The index of the rule that refuses what these members have sent together. Requires: they are distinct.
  std::optional<std::size_t> refusing(AllowKind kind, std::string_view name,
                                      std::span<const Principal> senders) const noexcept;
  // Requires: an application's event, query or message.
  std::optional<std::size_t> refusing(const Delivery& event) const noexcept;

  // The easiest way for a member to get some name of `wanted` accepted.
  struct Reach {
    std::size_t signers = 0;            // 0: there is none
    std::optional<std::size_t> rule{};  // empty: no rule matches that name
  };
  // What happens to the member's data if no rule matches its name.
  enum class Uncovered : std::uint8_t { accepted, refused };
  Reach reach(const AllowTarget& wanted, const Principal& member, Uncovered uncovered = Uncovered::accepted) const;
  // One line for each entry of an `on` that an earlier rule hides.
  std::vector<std::string> hidden() const;
  // The same, but only of the rules whose entries are all hidden. Such a rule is an error in a configuration.
  std::vector<std::string> never_applying() const;
  // One line for each pattern that looks like a regular expression. A pattern that matches a name in `members` is taken
  // as intended.
  std::vector<std::string> mistaken_patterns(std::span<const std::string> members = {}) const;

  friend bool operator==(const AllowRules& a, const AllowRules& b) noexcept;

 private:
  std::vector<std::string> hidden_entries(std::size_t index) const;

  std::shared_ptr<const std::vector<AllowRule>> rules_;  // null if there is none
  bool has_signers_ = false;
};

AllowKind allow_kind_of(const Delivery& event) noexcept;  // requires: an application's event, query or message
std::string allow_rule_name(std::size_t index);           // "[[allow]] rule 1"

// What the rules accept of one member's state and checks.
class Clearance {
 public:
  Clearance() = default;  // everything
  Clearance(AllowRules rules, const Principal& member);

  std::optional<std::size_t> refusing(AllowKind kind, std::string_view name) const noexcept;
  friend bool operator==(const Clearance&, const Clearance&) = default;

 private:
  AllowRules rules_;
  std::bitset<AllowRules::kRulesMax> admitting_;
};

}  // namespace quorumor
