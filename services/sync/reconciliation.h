// Finds the members that one of two sides knows and the other does not, or knows otherwise. Both sides hold a tree
// under the same key (digest_tree.h) and describe branches of it in turns. Each answers only for the branches that
// differ, so the cost follows the differences, not the members.
//
// * A branch with at most kListed members is described by these, any other by the digests of its 16 branches, or of 256
//   two digits below if it has many. So two tables of 1,000 members need one description of the root and one answer,
//   and 10,000 members one more.
// * What only one side holds is told unasked; what both hold otherwise is told and asked for. The records decide which
//   is newer, not these digests.
// * What one side omits (it holds the member for gone) and the other shows is told by the former, and named as omitted.
//   If the former has described the branch, the other side asks for the member, whose last claim may be a leave. The
//   other side then agrees, or objects by telling the member (sessions.h).
//
// What a lying peer can cause: kDescribedMost descriptions; each member told once; it learns digests of what it may ask
// for anyway. Whoever calls bounds what the peer says, and how often (sessions.h). Not thread-safe.
#pragma once

#include "services/sync/digest_tree.h"
#include "wire/stream.h"

namespace quorumor {

class Reconciliation {
 public:
  static constexpr std::size_t kListed = 16;
  static constexpr std::size_t kMany = 256;
  // Two tables of kLinksMax members that share none need about half of this.
  static constexpr std::size_t kDescribedMost = kLinksMax / 2;

  explicit Reconciliation(DigestTree tree) : tree_(std::move(tree)), known_(tree_.size(), Known::alike) {}

  void begin() { asked_.push_back({}); }  // describes the root, unasked
  // Takes the peer's description. False if no honest peer says this, or if its budget is spent.
  bool take(const TreeView& theirs);

  // Adds the next descriptions and questions to `out`, about as many as fit in `room` bytes.
  void describe(TreeView& out, std::size_t room);
  bool is_told() const noexcept {
    return asked_.empty() && wanted_.empty() && denying_.empty();
  }  // nothing is left to describe

  // The members to tell that were found since the last call, by the prefix of their ids: each once in a session.
  std::vector<std::uint64_t> found() { return std::exchange(found_, {}); }
  // Tells this member, unless it was told: the peer has named an older claim, or omits a member that is there.
  void tell(std::uint64_t id) { find(tree_.under(id, DigestTree::kDigits), true); }
  // Tells the peer that this side holds the member for gone. Requires: the peer has named it.
  void deny(std::uint64_t id) { denying_.push_back(id); }
  bool has_denials() const noexcept { return !denying_.empty(); }  // that are still to be described
  // The members that this side shows and the peer omits, found since the last call.
  std::vector<std::uint64_t> denied() { return std::exchange(denied_, {}); }
  // The members that both sides show alike, once neither has anything left to say.
  std::vector<std::uint64_t> alike() const;
  // True if the member was compared and has changed since.
  bool has_changed(const DigestTree::Leaf& now) const noexcept;
  bool was_told(const Member& member) const noexcept;
  // True if the peer omits the member, and this side has not objected.
  bool is_denied(std::uint64_t id) const noexcept;
  // True if this side omitted the member when it compared.
  bool omits(std::uint64_t id) const noexcept {
    return tree_.digest(tree_.under(id, DigestTree::kDigits)) == DigestTree::kOmitted;
  }

 private:
  // What is known of a member so far: both sides show it alike, the peer omits it, or it was told.
  enum class Known : std::uint8_t { alike, denied, told };
  struct Place {
    std::uint64_t prefix = 0;
    std::uint8_t digits = 0;
  };
  void compare_branches(const TreeView::Branch& branch, std::span<const std::uint64_t> digests);
  bool compare_members(const TreeView::Branch& branch, std::span<const std::uint64_t> ids,
                       std::span<const std::uint64_t> digests);
  void find(DigestTree::Range range, bool omitted_too = false);

  DigestTree tree_;
  std::vector<Known> known_;   // by position in the tree
  std::vector<Place> asked_;   // branches to describe
  std::size_t described_ = 0;  // in all, including those
  std::vector<std::uint64_t> wanted_;
  std::vector<std::uint64_t> found_;
  std::vector<std::uint64_t> denying_, denied_;
};

}  // namespace quorumor
