// The views that this node keeps: the current one, the latest steps that led to it, and the order that began its era.
// Members that are behind get their steps from here. Callers verify what they add.
//
// File `views`:  "QVLOG1" | order length u32 | order (view_order.h), or nothing | chain (view_chain.h) | checksum 32
// An orphaned log (fork_watch.h) has the magic "QVLOST" instead.
#pragma once

#include "services/views/chain/view_chain.h"

namespace quorumor {

class ViewLog {
 public:
  // The log keeps at least this many steps or bytes, and at most about twice as many.
  static constexpr std::size_t kStepsKept = 128;
  static constexpr std::size_t kBytesKept = std::size_t{256} << 10;

  explicit ViewLog(const ClusterId& cluster) { chain_.cluster = cluster; }
  // Empty if the file is damaged or of another cluster. Checks no signature.
  static std::optional<ViewLog> decode(const ClusterId& cluster, Bytes file);
  ByteVector encode() const;  // requires: view()

  const ViewPtr& view() const noexcept { return view_; }       // null: none
  const ViewPtr& before() const noexcept { return before_; }   // null unless a step has led to view()
  const ViewChain& chain() const noexcept { return chain_; }   // requires: view()
  const ByteVector& order() const noexcept { return order_; }  // encoded; empty if this node lacks it
  const ViewStep* step_to(const ViewNumber& number) const noexcept;
  const Digest* digest_of(const ViewNumber& number) const noexcept;  // nullptr if that view is not kept
  bool is_orphaned() const noexcept { return is_orphaned_; }

  // Starts again from this view, and forgets all steps.
  void begin(ViewPtr view);
  void begin(const ViewOrder& order);
  // Requires: the order began the era of view().
  void keep_order(const ViewOrder& order) { order_ = encode_view_order(order); }
  void orphan() noexcept { is_orphaned_ = true; }  // until the next `begin`
  // Requires: the step leads from view() to `next`.
  void append(ViewStep step, ViewPtr next);

 private:
  void cut_at_checkpoint();

  ViewChain chain_;
  ByteVector order_;
  ViewPtr view_, before_;
  // A chain needs its first view whole, so it can only be cut at a view that was kept for that. Once enough steps
  // follow this one, the chain is cut here, and the present view becomes the next checkpoint.
  ViewPtr checkpoint_;
  std::vector<Digest> digests_;             // of the chain's views
  std::size_t bytes_since_checkpoint_ = 0;  // the size of the steps after the checkpoint
  bool is_orphaned_ = false;
};

}  // namespace quorumor
