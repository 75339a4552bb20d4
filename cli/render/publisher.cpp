#include "cli/render/publisher.h"

#include "cli/client/admin_views.h"
#include "cli/render/shell_command.h"

#include <algorithm>

namespace quorumor::render {

struct Publisher::Search {
  const Entries& all;
  std::size_t rejected_max = 0;
  Entries accepted{};
  Published result{};
  std::string first_reason{};

  bool has_failed() const noexcept { return result.rejected.size() > rejected_max; }
  // The accepted entries and `more`, in the order of the file.
  Entries with(std::span<const Entry* const> more) const {
    std::set<const Entry*> chosen(accepted.begin(), accepted.end());
    chosen.insert(more.begin(), more.end());
    Entries out = all;
    std::erase_if(out, [&chosen](const Entry* entry) { return !chosen.contains(entry); });
    return out;
  }
};

Fallible<void> check_minimum(std::size_t members, std::size_t min) {
  if (members >= min) return success();
  return fail("--min is " + std::to_string(min) + ", but the result would list " + std::to_string(members) +
              (members == 1 ? " member" : " members"));
}

Fallible<std::string> Publisher::test(const Entries& members) const {
  const std::string candidate = content(members);
  if (form_.format() == Format::json && parse_or_null(candidate).is_null()) {
    return std::string("the result is not JSON; check the template's quotes and commas");
  }
  if (commands_.test.empty()) return std::string();
  BOOST_OUTCOME_TRYV(file_.stage(candidate));
  const Fallible<void> passed = run_shell(commands_.test, file_.staged_path());
  return passed ? std::string() : "--test failed with " + passed.error().message;
}

// Adds those of `members` that pass the test together with the accepted ones. Requires: at least one member.
Fallible<void> Publisher::admit(std::span<const Entry* const> members, Search& search) const {
  if (search.has_failed()) return success();
  Entries tried = search.with(members);
  BOOST_OUTCOME_TRY(const std::string reason, test(tried));
  if (reason.empty()) {
    search.accepted = std::move(tried);
    return success();
  }
  if (search.first_reason.empty()) search.first_reason = reason;
  if (members.size() <= 1) {
    search.result.rejected.emplace_back(members.front()->member, reason);
    return success();
  }
  BOOST_OUTCOME_TRYV(admit(members.first(members.size() / 2), search));
  return admit(members.subspan(members.size() / 2), search);
}

Fallible<Published> Publisher::replace(const Entries& members) {
  Search search{.all = members, .rejected_max = std::min(kRejectedMax, members.size() / 2)};
  Entries changed;
  for (const Entry* const entry : members) {
    (good_.contains({entry->member, entry->values}) ? search.accepted : changed).push_back(entry);
  }
  BOOST_OUTCOME_TRY(const std::string reason, test(members));
  if (reason.empty()) {
    search.accepted = members;
  } else {
    if (changed.empty()) return fail(reason);
    if (!search.accepted.empty()) {
      BOOST_OUTCOME_TRY(const std::string alone, test(search.accepted));
      if (!alone.empty()) return fail(alone);
    }
    // Of two members with one unique value, the one that is already in the file stays.
    std::stable_partition(changed.begin(), changed.end(), [this](const Entry* entry) {
      return std::ranges::any_of(good_, [entry](const auto& good) { return good.first == entry->member; });
    });
    BOOST_OUTCOME_TRYV(admit(changed, search));
  }
  if (search.has_failed()) return fail(search.first_reason);
  if (const auto enough = check_minimum(search.accepted.size(), members_min_); !enough) {
    return fail(enough.error().message + ", because " + search.first_reason);
  }
  const std::string tested = content(search.accepted);
  search.result.members = search.accepted.size();
  search.result.has_changed = !file_.holds(tested);
  if (search.result.has_changed) {
    BOOST_OUTCOME_TRYV(file_.stage(tested));
    if (!commands_.exec.empty()) {
      BOOST_OUTCOME_TRYV(file_.set_pending());
    }
    BOOST_OUTCOME_TRYV(file_.commit());
  }
  remember(search.accepted);
  return std::move(search.result);
}

void Publisher::remember(const Entries& members) {
  good_.clear();
  for (const Entry* const entry : members) good_.emplace(entry->member, entry->values);
}

Fallible<Published> Publisher::publish(const Entries& members) {
  BOOST_OUTCOME_TRYV(check_minimum(members.size(), members_min_));
  if (file_.holds(content(members))) {
    remember(members);
    return Published{false, members.size(), {}};
  }
  Fallible<Published> out = replace(members);
  file_.discard();
  return out;
}

Fallible<void> Publisher::finish() const {
  if (commands_.exec.empty() || !file_.is_pending()) return success();
  const Descriptor turn = file_.await_turn();
  const Fallible<void> done = run_shell(commands_.exec, file_.path());
  if (!done) return fail("--exec failed with " + done.error().message);
  return file_.clear_pending();
}

}  // namespace quorumor::render
