#include "services/sync/reconciliation.h"

#include <algorithm>

namespace quorumor {
namespace {

// The first id of the `index`-th branch that lies `below` digits below this one.
std::uint64_t prefix_of(const TreeView::Branch& branch, std::size_t index) noexcept {
  const unsigned digits = branch.digits + unsigned{branch.below};
  return branch.prefix | std::uint64_t{index} << (4 * (DigestTree::kDigits - digits));
}

}  // namespace

void Reconciliation::find(DigestTree::Range range, bool omitted_too) {
  for (std::size_t i = range.begin; i < range.end; ++i) {
    if (known_[i] == Known::told || (!omitted_too && tree_.digest(i) == DigestTree::kOmitted)) continue;
    known_[i] = Known::told;
    found_.push_back(tree_.id(i));
  }
}

bool Reconciliation::take(const TreeView& theirs) {
  std::span<const std::uint64_t> digests(theirs.digests), ids(theirs.ids);
  for (const TreeView::Branch& branch : theirs.branches) {
    const auto own = digests.first(branch.digests());
    digests = digests.subspan(own.size());
    if (branch.below > 0) {
      compare_branches(branch, own);
    } else {
      if (!compare_members(branch, ids.first(own.size()), own)) return false;
      ids = ids.subspan(own.size());
    }
    if (described_ > kDescribedMost) return false;
  }
  for (const std::uint64_t id : theirs.wants) tell(id);
  return true;
}

void Reconciliation::compare_branches(const TreeView::Branch& branch, std::span<const std::uint64_t> digests) {
  const auto digits = static_cast<std::uint8_t>(branch.digits + branch.below);
  for (std::size_t i = 0; i < digests.size(); ++i) {
    const std::uint64_t prefix = prefix_of(branch, i);
    const DigestTree::Range own = tree_.under(prefix, digits);
    // Neither shows anybody there: to whoever has not heard of the gone they are nothing new.
    if (digests[i] == tree_.digest(own) || std::max(digests[i], tree_.digest(own)) == DigestTree::kOmitted) continue;
    if (digests[i] == 0) {  // the peer has none
      find(own);
    } else {
      asked_.push_back({prefix, digits});
      ++described_;
    }
  }
}

// Both lists ascend. Requires: as many digests as ids.
bool Reconciliation::compare_members(const TreeView::Branch& branch, std::span<const std::uint64_t> ids,
                                     std::span<const std::uint64_t> digests) {
  const DigestTree::Range own = tree_.under(branch.prefix, branch.digits);
  std::size_t mine = own.begin;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const bool is_inside =
        branch.digits == 0 || (ids[i] ^ branch.prefix) >> (4 * (DigestTree::kDigits - branch.digits)) == 0;
    if (!is_inside || (i > 0 && ids[i] <= ids[i - 1])) return false;
    const std::size_t before = mine;
    while (mine < own.end && tree_.id(mine) < ids[i]) ++mine;
    find({before, mine});
    const bool is_held = mine < own.end && tree_.id(mine) == ids[i];
    const std::uint64_t held = is_held ? tree_.digest(mine) : 0;
    if (digests[i] == DigestTree::kOmitted) {
      if (held > DigestTree::kOmitted) {
        const bool is_denial = branch.digits == DigestTree::kDigits;  // the peer sends what it has unasked
        if (known_[mine] == Known::alike && !is_denial) wanted_.push_back(ids[i]);
        if (known_[mine] == Known::alike) known_[mine] = Known::denied;
        denied_.push_back(ids[i]);
      }
    } else if (held == DigestTree::kOmitted) {
      if (known_[mine] != Known::told) deny(ids[i]);
      tell(ids[i]);
    } else if (held != digests[i]) {
      wanted_.push_back(ids[i]);
      if (is_held) tell(ids[i]);
    }
    mine += is_held ? 1 : 0;
  }
  find({mine, own.end});
  return true;
}

void Reconciliation::describe(TreeView& out, std::size_t room) {
  constexpr std::size_t kWord = sizeof(std::uint64_t);
  std::size_t size = 0;
  while (!asked_.empty() && size < room && out.branches.size() < limits::kStreamBranches) {
    const Place place = asked_.back();
    asked_.pop_back();
    const DigestTree::Range range = tree_.under(place.prefix, place.digits);
    TreeView::Branch branch{place.prefix, place.digits, 0, 0};
    if (range.size() <= kListed) {
      branch.members = static_cast<std::uint16_t>(range.size());
      for (std::size_t i = range.begin; i < range.end; ++i) {
        out.ids.push_back(tree_.id(i));
        out.digests.push_back(tree_.digest(i));
      }
    } else {
      branch.below = range.size() > kMany ? 2 : 1;
      const unsigned digits = branch.digits + unsigned{branch.below};
      for (std::size_t i = 0; i < branch.digests(); ++i) {
        out.digests.push_back(tree_.digest(tree_.under(prefix_of(branch, i), digits)));
      }
    }
    out.branches.push_back(branch);
    size += kWord * (2 + branch.digests() + branch.members);
  }
  while (asked_.empty() && !denying_.empty() && size < room && out.branches.size() < limits::kStreamBranches) {
    out.branches.push_back({denying_.back(), DigestTree::kDigits, 0, 1});
    out.ids.push_back(denying_.back());
    out.digests.push_back(DigestTree::kOmitted);
    denying_.pop_back();
    size += kWord * 4;
  }
  while (asked_.empty() && !wanted_.empty() && size < room) {
    out.wants.push_back(wanted_.back());
    wanted_.pop_back();
    size += kWord;
  }
}

std::vector<std::uint64_t> Reconciliation::alike() const {
  std::vector<std::uint64_t> out;
  for (std::size_t i = 0; i < tree_.size(); ++i) {
    if (known_[i] == Known::alike && tree_.digest(i) != DigestTree::kOmitted) out.push_back(tree_.id(i));
  }
  return out;
}

bool Reconciliation::was_told(const Member& member) const noexcept {
  const DigestTree::Range held = tree_.under(id_prefix(member.id()), DigestTree::kDigits);
  return held.size() > 0 && known_[held.begin] == Known::told;
}

bool Reconciliation::is_denied(std::uint64_t id) const noexcept {
  const DigestTree::Range held = tree_.under(id, DigestTree::kDigits);
  return held.size() > 0 && known_[held.begin] == Known::denied;
}

bool Reconciliation::has_changed(const DigestTree::Leaf& now) const noexcept {
  const DigestTree::Range held = tree_.under(now.id, DigestTree::kDigits);
  return held.size() > 0 && tree_.digest(held) != std::max(now.digest, DigestTree::kOmitted);
}

}  // namespace quorumor
