#include "services/keys/foreign_chains.h"

#include "services/keys/keys.h"

#include <algorithm>

namespace quorumor {
namespace {

void add_once(boost::container::static_vector<NodeId, ForeignChains::kShownMax>& ids, const NodeId& id) {
  if (std::find(ids.begin(), ids.end(), id) != ids.end()) return;
  if (ids.size() == ids.capacity()) ids.erase(ids.begin());
  ids.push_back(id);
}

}  // namespace

std::uint64_t ForeignChains::load_be(const Digest& digest) noexcept {
  std::uint64_t out = 0;
  for (std::size_t i = 0; i < 8; ++i) out = out << 8 | std::to_integer<std::uint64_t>(digest[i]);
  return out;
}

bool ForeignChains::Chain::has(std::uint64_t name) const noexcept {
  return std::any_of(links.begin(), links.end(), [&](const Digest& link) { return name_of(link) == name; });
}

void ForeignChains::note(const Links& links, Epoch epoch, Bytes newest, const NodeId& giver, Instant now) {
  const auto meets = [&](const Chain& c) {
    return std::any_of(links.begin(), links.end(), [&](const Digest& link) {
      return std::find(c.links.begin(), c.links.end(), link) != c.links.end();
    });
  };
  auto at = std::find_if(all_.begin(), all_.end(), meets);
  if (at == all_.end()) {
    if (all_.size() == all_.capacity()) {
      all_.erase(
          std::min_element(all_.begin(), all_.end(), [](const Chain& a, const Chain& b) { return a.last < b.last; }));
    }
    at = all_.insert(all_.end(), Chain{links, epoch, {}, {}, {}, now, now, false});
  }
  if (at->epoch <= epoch) {
    at->links = links;
    at->epoch = epoch;
    at->newest = to_vector(newest);
  }
  at->last = now;
  add_once(at->shown_by, giver);
  auto& testified = at->testified_by;
  testified.erase(std::remove(testified.begin(), testified.end(), giver), testified.end());
}

void ForeignChains::note_holder(const Digest& link, const NodeId& witness) {
  for (Chain& c : all_) {
    // More would only displace members that this node can dial.
    if (c.shown_by.size() >= kEnough) continue;
    if (std::ranges::count(c.links, link) == 0 || std::ranges::count(c.shown_by, witness) != 0) continue;
    if (c.testified_by.size() == c.testified_by.capacity()) continue;
    add_once(c.shown_by, witness);
    add_once(c.testified_by, witness);
  }
}

void ForeignChains::note_seen(const Digest& link, const NodeId& peer) {
  for (Chain& c : all_) {
    if (std::find(c.links.begin(), c.links.end(), link) != c.links.end()) add_once(c.seen_by, peer);
  }
}

void ForeignChains::settle(const Keyring& own, Instant now) {
  const auto is_none = [&](const Chain& c) {
    return now - c.last >= kPatience ||
           std::any_of(c.links.begin(), c.links.end(), [&](const Digest& link) { return own.knows(link); });
  };
  all_.erase(std::remove_if(all_.begin(), all_.end(), is_none), all_.end());
}

const ForeignChains::Chain* ForeignChains::next_untold(Instant now) {
  for (Chain& c : all_) {
    if (c.told || now - c.since < kGrace) continue;
    c.told = true;
    return &c;
  }
  return nullptr;
}

const ForeignChains::Chain* ForeignChains::adopt(std::uint64_t name, Instant now) {
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const Chain& c) { return c.has(name); });
  if (at == all_.end()) return nullptr;
  wish_ = name;
  wish_until_ = now + kWishPatience;
  return &*at;
}

bool ForeignChains::wants(const Links& links, Instant now) const noexcept {
  return is_wishing(now) &&
         std::any_of(links.begin(), links.end(), [&](const Digest& link) { return name_of(link) == *wish_; });
}

bool ForeignChains::is_shown_by(const NodeId& id, bool wanted, Instant now) const noexcept {
  return std::any_of(all_.begin(), all_.end(), [&](const Chain& c) {
    return std::find(c.shown_by.begin(), c.shown_by.end(), id) != c.shown_by.end() && (!wanted || wants(c.links, now));
  });
}

void ForeignChains::unshow(const NodeId& giver) {
  for (Chain& c : all_) {
    c.shown_by.erase(std::remove(c.shown_by.begin(), c.shown_by.end(), giver), c.shown_by.end());
  }
  all_.erase(std::remove_if(all_.begin(), all_.end(), [](const Chain& c) { return c.shown_by.empty(); }), all_.end());
}

std::string chain_text(std::uint64_t name) {
  ByteArray<8> bytes;
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<std::byte>(name >> (56 - 8 * i) & 0xff);
  return to_hex(bytes);
}

}  // namespace quorumor
