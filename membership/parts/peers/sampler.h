// Draws the members that a node contacts. defense/sampling/member_sampler.h has the rules.
#pragma once

#include "base/function_ref.h"
#include "membership/table/member_table.h"

#include <boost/container/static_vector.hpp>

namespace quorumor {

class Sampler {
 public:
  using Members = std::vector<Member*>;
  using Drawn = boost::container::static_vector<Member*, 32>;
  using Fits = FunctionRef<bool(const Member&)>;

  // Called once in each probe period. With `contacts_all`, this node ignores its partial view for that period, and
  // probes and gossips to any member.
  virtual void on_period(bool contacts_all) = 0;
  // True if the member is part of this node's probe cycle.
  virtual bool probes(const Member& member) const noexcept = 0;
  // The list to draw gossip partners from: the partial view if `count` of its members fit, otherwise all members.
  virtual const Members& partners(std::size_t count, Fits fits) const = 0;
  // `count` distinct members of `from` that fit, or all that fit if there are fewer. Requires: count <= 32.
  virtual Drawn draw(const Members& from, std::size_t count, Fits fits) = 0;
  // The same, spread over groups that may fail together. Requires: count <= 16.
  virtual Drawn draw_spread(const Members& from, std::size_t count, Fits fits) = 0;
  // One member that is not in `than`, from another group if possible. This favours members of small groups, so a caller
  // must not depend on such draws alone.
  virtual Member* draw_elsewhere(const Members& from, std::span<const Member* const> than, Fits fits) = 0;
  // Returns nullptr if no member fits.
  Member* draw_one(const Members& from, Fits fits) {
    const Drawn one = draw(from, 1, fits);
    return one.empty() ? nullptr : one.front();
  }

 protected:
  ~Sampler() = default;
};

}  // namespace quorumor
