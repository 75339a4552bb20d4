#include "services/views/view_log.h"

#include "base/magics.h"
#include "crypto/primitives/container.h"

#include <utility>

namespace quorumor {
namespace {

constexpr std::string_view kViewLogDomain = "quorumor view log";

}  // namespace

ByteVector ViewLog::encode() const {
  const ByteVector chain = encode_view_chain(chain_);
  ByteVector file(kContainerOverhead + 4 + order_.size() + chain.size());
  ContainerWriter out(file, is_orphaned_ ? kOrphanedLogMagic : kViewLogMagic);
  out.u32(static_cast<std::uint32_t>(order_.size()));
  out.raw(order_);
  out.raw(chain);
  out.close(kViewLogDomain);
  return file;
}

std::optional<ViewLog> ViewLog::decode(const ClusterId& cluster, Bytes file) {
  ContainerReader in(file, kViewLogDomain);
  const Bytes order = in.raw(in.u32());
  if ((in.magic() != kViewLogMagic && in.magic() != kOrphanedLogMagic) || in.failed()) return std::nullopt;
  auto chain = decode_view_chain(in.raw(in.left()));
  if (!chain || chain->cluster != cluster) return std::nullopt;
  ViewLog log(cluster);
  log.begin(chain->first);
  log.chain_.order = chain->order;
  log.order_ = to_vector(order);
  log.is_orphaned_ = in.magic() == kOrphanedLogMagic;
  // The file has only the first view, so the steps are replayed. They were verified before they were stored.
  for (ViewStep& step : chain->steps) {
    const auto change = decode_view_change(step.change);
    ViewPtr next = change ? apply_change(*log.view_, *change) : nullptr;
    if (!next) return std::nullopt;
    log.append(std::move(step), std::move(next));
  }
  return log;
}

const ViewStep* ViewLog::step_to(const ViewNumber& number) const noexcept {
  if (!view_ || number <= chain_.first->number || number > view_->number) return nullptr;
  return &chain_.steps[number.count - chain_.first->number.count - 1];
}

const Digest* ViewLog::digest_of(const ViewNumber& number) const noexcept {
  if (!view_ || number < chain_.first->number || number > view_->number) return nullptr;
  return &digests_[number.count - chain_.first->number.count];
}

void ViewLog::begin(ViewPtr view) {
  if (view_ && view_->number.era != view->number.era) order_.clear();
  chain_ = {.cluster = chain_.cluster, .first = view};
  digests_ = {view->digest};
  is_orphaned_ = false;
  before_ = nullptr;
  checkpoint_ = view_ = std::move(view);
  bytes_since_checkpoint_ = 0;
}

void ViewLog::begin(const ViewOrder& order) {
  begin(order.view);
  chain_.order = order.signature;
  keep_order(order);
}

void ViewLog::append(ViewStep step, ViewPtr next) {
  bytes_since_checkpoint_ += view_step_size(step);
  chain_.steps.push_back(std::move(step));
  digests_.push_back(next->digest);
  before_ = std::exchange(view_, std::move(next));
  if (view_->number.count - checkpoint_->number.count >= kStepsKept || bytes_since_checkpoint_ >= kBytesKept) {
    cut_at_checkpoint();
  }
}

// Drops the steps that led to the checkpoint, which becomes the chain's first view.
void ViewLog::cut_at_checkpoint() {
  const auto dropped = static_cast<std::ptrdiff_t>(checkpoint_->number.count - chain_.first->number.count);
  chain_.steps.erase(chain_.steps.begin(), chain_.steps.begin() + dropped);
  digests_.erase(digests_.begin(), digests_.begin() + dropped);
  if (dropped > 0) chain_.order.reset();  // the authority's signature covers only the era's first view
  chain_.first = std::exchange(checkpoint_, view_);
  bytes_since_checkpoint_ = 0;
}

}  // namespace quorumor
