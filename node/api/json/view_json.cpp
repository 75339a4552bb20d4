#include "node/api/json/view_json.h"

#include "base/text.h"
#include "node/api/cluster_options.h"

#include <algorithm>

namespace quorumor {

api::AgreedViews agreed_views_of(const ViewStatus& status) {
  api::AgreedViews out{.member = status.is_member,
                       .voter = status.is_voter,
                       .in_touch = status.in_touch,
                       .voters_reachable = status.voters_reachable,
                       .reason = api::only_if(!status.reason.empty(), status.reason)};
  if (!status.view) return out;
  const AgreedView& view = *status.view;
  out.view = to_string(view.number);
  out.token = view.number.token();
  out.leader = leader_of(view)->name;
  out.size = view.members.size();
  out.voters = view.voters.size();
  out.quorum = view.quorum();
  return out;
}

api::ViewEntry view_entry_of(const AgreedView& view, const ViewMember& member, const NodeId& self) {
  return {.name = member.name,
          .id = to_hex(member.id),
          .zone = member.zone,
          .roles = member.roles,
          .rank = member.rank,
          .voter = view.voter_index(member.id).has_value(),
          .self = member.id == self};
}

api::WholeView whole_view_of(const ViewStatus& status, const Among& among, const NodeId& self) {
  const AgreedView& view = *status.view;
  api::WholeView out{.view = to_string(view.number),
                     .token = view.number.token(),
                     .era = view.number.era,
                     .count = view.number.count,
                     .digest = to_hex(view.digest),
                     .size = view.members.size(),
                     .voters = view.voters.size(),
                     .quorum = view.quorum(),
                     .tolerated = view.tolerated,
                     .liars = view.liars,
                     .beta = beta_text(view.beta_ppm),
                     .in_touch = status.in_touch,
                     .reason = api::only_if(!status.reason.empty(), status.reason)};
  out.voting = view.voting == Voting::named ? "named" : "everybody";
  if (const ViewMember* const leader = leader_of(view, among)) out.leader = leader->name;
  for (const ViewMember& member : view.members) {
    if (among.matches(member)) out.members.push_back(view_entry_of(view, member, self));
  }
  std::ranges::stable_sort(out.members, {}, &api::ViewEntry::rank);
  return out;
}

api::ViewNews view_news_of(const AgreedView& view, const AgreedView* before) {
  constexpr std::size_t kNamed = 16;  // of each list; the ring of events keeps thousands of lines
  const ViewMember& leader = *leader_of(view);
  api::ViewNews out{.view = to_string(view.number),
                    .token = view.number.token(),
                    .digest = to_hex(view.digest),
                    .size = view.members.size(),
                    .leader = leader.name,
                    .leader_changed = before == nullptr || leader_of(*before)->id != leader.id};
  if (before == nullptr) return out;
  const auto only_in = [&out](const AgreedView& one, const AgreedView& other) {
    api::Texts names;
    for (const ViewMember& member : one.members) {
      if (other.find(member.id) == nullptr) names.push_back(member.name);
    }
    std::ranges::sort(names);
    const std::size_t named = std::min(names.size(), std::size_t{kNamed});
    out.more += names.size() - named;
    names.resize(named);
    return names;
  };
  out.added = only_in(view, *before);
  out.removed = only_in(*before, view);
  return out;
}

std::string view_news_text(const api::ViewNews& news) {
  std::string out = std::to_string(news.size) + (news.size == 1 ? " member" : " members") + ", leader " + news.leader;
  if (!news.added.empty()) out += "; added " + comma_list(news.added);
  if (!news.removed.empty()) out += "; removed " + comma_list(news.removed);
  return news.more == 0 ? out : out + "; " + std::to_string(news.more) + " more";
}

}  // namespace quorumor
