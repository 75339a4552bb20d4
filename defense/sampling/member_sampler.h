// Draws the members that a node contacts: partners of gossip, questions, relays and syncs. Whom a node probes follows
// another rule: every member once a round (membership/state/probe_schedule.h).
//
//  * Where an authority admits members, each has the same probability (defense/sampling/draw.h): the liars' share of
//    what a node hears is their share of the members.
//  * Where nodes admit themselves by a passphrase, identities are free, and each network has the same probability
//    instead (defense/sampling/draw_by_network.h). An address that a member claims and has not proven costs nothing, so
//    all such members together count as one network of the widest kind.
//  * A member that has passed on a forged record lately is drawn only if nobody else fits: until its whole budget for
//    forgeries is back, after 10 to 50 s (Channel::forgeries). Honest members pass on only what they have verified.
//    This is all the reputation that a member has: it is this node's own, it ends by itself, and it changes no state.
//
// `partners` says from which list regular traffic is drawn: all members, or this node's view of them (partial_view.h).
// Relays, syncs and second looks are drawn from all members, because judgements rest on them.
//
// Without the defense, only the first rule applies. Machines do not know which rules do. Not thread-safe.
#pragma once

#include "defense/sampling/draw.h"
#include "defense/sampling/draw_by_network.h"
#include "defense/sampling/groups.h"
#include "defense/sampling/partial_view.h"
#include "membership/parts/limits/budgets.h"
#include "membership/parts/needs.h"
#include "membership/parts/peers/sampler.h"

namespace quorumor {

class MemberSampler final : public Sampler {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, UsesSecretRng, ReadsSelf, ReadsAddresses, ReadsTable,
                                ReadsContacts, ReadsQuotas, UsesPolicy>;

  explicit MemberSampler(const Needs& needs) : s_(needs), partial_(s_.table, s_.config.view_max) {}

  void set_groups(Groups groups) { groups_ = std::move(groups); }

  void on_period(bool contacts_all) override {
    contacts_all_ = contacts_all;
    partial_.on_period(s_.secret_rng, *s_.self);
  }
  const PartialView& view() const noexcept { return partial_; }
  bool probes(const Member& member) const noexcept override {
    return contacts_all_ || partial_.members().empty() || !member.met || partial_.has(member);
  }
  const Members& partners(std::size_t count, Fits fits) const override {
    const Members& view = partial_.members();
    const auto fitting = std::count_if(view.begin(), view.end(), [&](const Member* m) { return fits(*m); });
    return !contacts_all_ && !view.empty() && static_cast<std::size_t>(fitting) >= count ? view : s_.table.all();
  }

  Drawn draw(const Members& from, std::size_t count, Fits fits) override {
    return draw_trusted(fits, [&](const auto& fitting) {
      if (are_identities_free()) return by_network(from, count, fitting);
      return quorumor::draw<Drawn::static_capacity>(s_.secret_rng, from, count, fitting);
    });
  }
  Drawn draw_spread(const Members& from, std::size_t count, Fits fits) override {
    return draw_trusted(fits, [&](const auto& fitting) {
      if (are_identities_free()) return by_network(from, count, fitting);
      const auto drawn = quorumor::draw_spread<kSpreadPool>(s_.secret_rng, from, count, fitting,
                                                            [this](const Member& m) { return place_of(m); });
      return Drawn(drawn.begin(), drawn.end());
    });
  }
  Member* draw_elsewhere(const Members& from, std::span<const Member* const> than, Fits fits) override {
    const auto is_elsewhere = [&](const Member& m) {
      const Groups::Place here = place_of(m);
      return std::none_of(than.begin(), than.end(),
                          [&](const Member* t) { return Groups::are_together(here, place_of(*t)); });
    };
    const auto is_other = [&](const Member& m) { return std::find(than.begin(), than.end(), &m) == than.end(); };
    Member* const elsewhere = draw_one(from, [&](const Member& m) { return fits(m) && is_elsewhere(m); });
    return elsewhere != nullptr ? elsewhere : draw_one(from, [&](const Member& m) { return fits(m) && is_other(m); });
  }

 private:
  bool are_identities_free() const noexcept {
    return s_.policy->probes_itself() && s_.self->credential->credential.admitted_itself;
  }
  bool has_forged_lately(const Member& member) const {
    return !s_.quotas.allows(s_.now, member, Channel::forgeries, budgets::kForgeries.burst());
  }
  // Among those that have not forged lately; if that leaves nobody, among all.
  template <class Draw>
  Drawn draw_trusted(Fits fits, const Draw& draw) {
    bool left_out = false;
    auto drawn = draw([&](const Member& m) {
      if (!fits(m)) return false;
      const bool forged = has_forged_lately(m);
      left_out = left_out || forged;
      return !forged;
    });
    return drawn.empty() && left_out ? draw(fits) : drawn;
  }
  Drawn by_network(const Members& from, std::size_t count, Fits fits) {
    return draw_by_network<Drawn::static_capacity>(s_.secret_rng, view_, from, count, fits,
                                                   [this](const ByteArray<16>& secret, const Member& m) {
                                                     return hashes_of(secret, m);
                                                   });
  }
  NetworkHashes hashes_of(const ByteArray<16>& secret, const Member& member) const noexcept {
    NetworkHashes out = groups_.hash(secret, endpoint_of(s_, member).value_or(Endpoint{}), member.id());
    if (const auto& proven = s_.contacts[member].proven; !proven || !claims(member, *proven)) out[0] = 0;
    return out;
  }

  Groups::Place place_of(const Member& member) const noexcept {
    const auto& credential = member.credential->credential;
    return groups_.place(credential.admitted_itself ? std::string_view{} : credential.zone,
                         endpoint_of(s_, member).value_or(Endpoint{}));
  }

  Needs s_;
  Groups groups_;
  Basalt<Member*> view_;  // of the draw under way
  PartialView partial_;
  bool contacts_all_ = false;
};

}  // namespace quorumor
