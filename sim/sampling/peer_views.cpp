#include "sim/sampling/peer_views.h"

#include "crypto/primitives/drbg.h"
#include "defense/sampling/basalt.h"

#include <algorithm>
#include <ctime>
#include <memory>
#include <span>

namespace quorumor::sim {
namespace {

using Peer = std::uint32_t;  // the attackers come first

struct Share {
  std::uint64_t all = 0, lying = 0;
  void add(bool lies) noexcept {
    ++all;
    lying += lies ? 1 : 0;
  }
  double value() const noexcept { return all == 0 ? 0 : static_cast<double>(lying) / static_cast<double>(all); }
};

// What both samplers share: who attacks, what attackers say, and what is counted.
class AllViews {
 public:
  AllViews(const ViewsSetting& setting, Drbg rng)
      : setting_(setting), rng_(std::move(rng)), liars_(setting.nodes * setting.liars_ppm / 1'000'000) {
    for (int twice = 0; twice < 2; ++twice) {
      for (Peer liar = 0; liar < liars_; ++liar) lies_.push_back(liar);
    }
  }
  virtual ~AllViews() = default;
  AllViews(const AllViews&) = delete;
  AllViews& operator=(const AllViews&) = delete;

  virtual void take_step(bool measured) = 0;
  virtual void copy_view(std::size_t honest, std::vector<Peer>& out) const = 0;

  std::size_t honest() const noexcept { return setting_.nodes - liars_; }
  bool is_liar(Peer peer) const noexcept { return peer < liars_; }
  const Share& samples() const noexcept { return samples_; }
  std::uint64_t names_sent() const noexcept { return names_sent_; }

 protected:
  std::size_t below(std::size_t n) { return static_cast<std::size_t>(rng_.below(n)); }
  Peer name_of(std::size_t honest) const noexcept { return static_cast<Peer>(liars_ + honest); }
  std::size_t index_of(Peer honest) const noexcept { return honest - liars_; }
  // As many attackers as a view holds, or all.
  std::span<const Peer> lies() { return std::span(lies_).subspan(below(liars_), std::min(liars_, setting_.view)); }
  std::vector<Peer> first_view(std::size_t honest) {
    std::vector<Peer> out;
    while (out.size() < setting_.view) {
      const auto peer = static_cast<Peer>(below(setting_.nodes));
      if (peer != name_of(honest)) out.push_back(peer);
    }
    return out;
  }

  ViewsSetting setting_;
  Drbg rng_;
  std::size_t liars_;
  Share samples_;
  std::uint64_t names_sent_ = 0;

 private:
  std::vector<Peer> lies_;  // each twice
};

class BasaltViews final : public AllViews {
 public:
  BasaltViews(const ViewsSetting& setting, Drbg rng)
      : AllViews(setting, std::move(rng)),
        members_(honest()),
        trusted_(setting.nodes * setting.trusted_ppm / 1'000'000),
        told_(trusted_ > 0 ? setting.nodes : 0) {
    if (setting.by_network) place();
    for (std::size_t i = 0; i < members_.size(); ++i) {
      rng_.fill(members_[i].secret);
      members_[i].view.restart(rng_, setting.view);
      offer(i, first_view(i));
    }
  }

  void take_step(bool measured) override {
    note_typical();
    for (std::size_t push = 0; push < liars_ * setting_.force; ++push) offer(below(members_.size()), lies());
    for (std::size_t i = 0; i < members_.size(); ++i) {
      Basalt<Peer>& view = members_[i].view;
      ask(i, *view.choose());
      const Peer told = *view.choose();
      copy_view(i, names_);
      names_.push_back(name_of(i));
      names_sent_ += names_.size();
      if (!is_liar(told)) offer(index_of(told), names_);
      const Peer left = view.rotate(rng_);
      if (measured) samples_.add(is_liar(left));
    }
  }

  void copy_view(std::size_t honest, std::vector<Peer>& out) const override {
    const Basalt<Peer>& view = members_[honest].view;
    out.clear();
    for (std::size_t slot = 0; slot < view.slots(); ++slot) out.push_back(*view[slot]);
  }

 private:
  struct Member {
    ByteArray<16> secret{};
    Basalt<Peer> view;
  };

  void ask(std::size_t asker, Peer whom) {
    if (is_liar(whom)) return offer(asker, lies());
    copy_view(index_of(whom), names_);
    names_.push_back(whom);
    names_sent_ += names_.size();
    offer(asker, names_);
  }

  void offer(std::size_t honest, std::span<const Peer> peers) {
    Member& member = members_[honest];
    const bool is_trusted = honest < trusted_;
    for (const Peer peer : peers) {
      if (is_trusted) ++told_[peer];
      if (peer != name_of(honest) && !is_excess(peer)) member.view.offer(peer, hashes_of(member.secret, peer));
    }
  }

  // Of a member that is named twice as often as most, every second name is too much.
  bool is_excess(Peer peer) { return trusted_ > 0 && told_[peer] > typical_ && below(told_[peer]) >= typical_; }
  void note_typical() {
    if (trusted_ == 0) return;
    std::vector<std::uint32_t> sorted = told_;
    const auto middle = sorted.begin() + static_cast<std::ptrdiff_t>(sorted.size() / 2);
    std::nth_element(sorted.begin(), middle, sorted.end());
    typical_ = std::max(*middle, 1U);
  }

  NetworkHashes hashes_of(const ByteArray<16>& secret, Peer peer) const noexcept {
    ByteArray<4> id;
    store_le<std::uint32_t>(id.data(), peer);
    if (setting_.by_network) return Groups{}.hash(secret, addresses_[peer], id);
    return {siphash(secret, id)};
  }

  void place() {
    for (Peer peer = 0; peer < setting_.nodes; ++peer) {
      const auto any = [&] { return static_cast<std::uint8_t>(below(256)); };
      const auto net = static_cast<std::uint8_t>(101 + below(100));
      addresses_.push_back(is_liar(peer) ? Endpoint::v4(100, 1, 1, any(), 1)
                                         : Endpoint::v4(net, any(), any(), any(), 1));
    }
  }

  std::vector<Member> members_;
  std::size_t trusted_;              // the first of them
  std::vector<std::uint32_t> told_;  // by peer: how often trusted members were told of it
  std::uint32_t typical_ = ~0U;      // the median, as of the last step
  std::vector<Endpoint> addresses_;  // only by network
  std::vector<Peer> names_;          // scratch
};

class BrahmsViews final : public AllViews {
 public:
  BrahmsViews(const ViewsSetting& setting, Drbg rng) : AllViews(setting, std::move(rng)), members_(honest()) {
    for (std::size_t i = 0; i < members_.size(); ++i) {
      Member& member = members_[i];
      rng_.fill(member.secret);
      member.samples.restart(rng_, setting.view);
      member.seen.resize(setting.nodes);
      member.view = first_view(i);
      note(member, member.view);
    }
  }

  void take_step(bool /*measured*/) override {
    const std::size_t part = (45 * setting_.view + 99) / 100;
    before_.clear();
    for (const Member& member : members_) before_.push_back(member.view);
    pushed_.assign(members_.size(), {});
    for (std::size_t i = 0; i < members_.size(); ++i) {
      for (std::size_t push = 0; push < part; ++push) {
        const Peer to = any_of(before_[i]);
        if (!is_liar(to)) pushed_[index_of(to)].push_back(name_of(i));
      }
      names_sent_ += part;
    }
    for (std::size_t push = 0; push < liars_ * setting_.force * part; ++push) {
      pushed_[below(members_.size())].push_back(static_cast<Peer>(below(liars_)));
    }
    for (std::size_t i = 0; i < members_.size(); ++i) renew(i, part);
  }

  void copy_view(std::size_t honest, std::vector<Peer>& out) const override { out = members_[honest].view; }

 private:
  struct Member {
    ByteArray<16> secret{};
    std::vector<Peer> view;
    Basalt<Peer> samples;    // slots that keep their seeds are min-wise samples
    std::vector<bool> seen;  // offered to them before
  };

  Peer any_of(std::span<const Peer> of) { return of[below(of.size())]; }

  void renew(std::size_t i, std::size_t part) {
    pulled_.clear();
    for (std::size_t pull = 0; pull < part; ++pull) {
      const Peer from = any_of(before_[i]);
      const std::span<const Peer> answer = is_liar(from) ? lies() : std::span<const Peer>(before_[index_of(from)]);
      names_sent_ += is_liar(from) ? 0 : answer.size();
      pulled_.insert(pulled_.end(), answer.begin(), answer.end());
    }
    Member& member = members_[i];
    if (!pushed_[i].empty()) {
      for (std::size_t slot = 0; slot < setting_.view; ++slot) {
        member.view[slot] = slot < part       ? any_of(pushed_[i])
                            : slot < 2 * part ? any_of(pulled_)
                                              : *member.samples[below(setting_.view)];
      }
    }
    note(member, pushed_[i]);
    note(member, pulled_);
  }

  void note(Member& member, std::span<const Peer> peers) {
    for (const Peer peer : peers) {
      if (member.seen[peer]) continue;
      member.seen[peer] = true;
      ByteArray<4> id;
      store_le<std::uint32_t>(id.data(), peer);
      member.samples.offer(peer, {siphash(member.secret, id)});
    }
  }

  std::vector<Member> members_;
  std::vector<std::vector<Peer>> before_, pushed_;  // of a step: the views at its beginning; by receiver
  std::vector<Peer> pulled_;
};

}  // namespace

std::string_view to_string(SamplerKind kind) noexcept { return kind == SamplerKind::basalt ? "basalt" : "brahms"; }

namespace {

ViewGossip gossip_of(const AllViews& views, const ViewsSetting& setting, Rng& rng) {
  std::vector<std::vector<Peer>> all(setting.nodes);
  for (std::size_t i = 0; i < views.honest(); ++i) views.copy_view(i, all[setting.nodes - views.honest() + i]);
  return gossip_over(all, setting.fanout, setting.transmissions, rng);
}

}  // namespace

ViewsResult run_views(const ViewsSetting& setting, std::uint64_t seed) {
  ByteArray<32> bytes{};
  store_le<std::uint64_t>(bytes.data(), seed);
  Drbg rng(bytes, "views");
  std::unique_ptr<AllViews> views;
  if (setting.sampler == SamplerKind::basalt) {
    views = std::make_unique<BasaltViews>(setting, std::move(rng));
  } else {
    views = std::make_unique<BrahmsViews>(setting, std::move(rng));
  }

  ViewsResult out;
  Share liars;
  std::vector<Peer> view;
  std::clock_t spent = 0;
  for (std::size_t step = 1; step <= setting.steps; ++step) {
    const bool is_measured = 2 * step > setting.steps, is_last = step == setting.steps;
    const std::clock_t began = std::clock();
    views->take_step(is_measured);
    spent += std::clock() - began;
    for (std::size_t i = 0; is_measured && i < views->honest(); ++i) {
      views->copy_view(i, view);
      const auto lying = std::count_if(view.begin(), view.end(), [&](Peer peer) { return views->is_liar(peer); });
      liars.all += view.size();
      liars.lying += static_cast<std::uint64_t>(lying);
      out.isolated += is_last && static_cast<std::size_t>(lying) == view.size() ? 1 : 0;
    }
  }
  Drbg chance(bytes, "view gossip");
  out.gossip = gossip_of(*views, setting, chance);
  const auto member_steps = static_cast<double>(views->honest() * setting.steps);
  out.liars = liars.value();
  out.samples = views->samples().value();
  out.names_sent = static_cast<double>(views->names_sent()) / member_steps;
  out.cpu_us = 1e6 * static_cast<double>(spent) / CLOCKS_PER_SEC / member_steps;
  return out;
}

}  // namespace quorumor::sim
