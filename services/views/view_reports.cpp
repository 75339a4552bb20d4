#include "services/views/view_reports.h"

#include "base/text.h"
#include "services/operations/described.h"
#include "services/views/chain/ownership.h"
#include "services/views/operations.h"

#include <algorithm>

namespace quorumor {
namespace {

// --- the status and the gauges ---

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

boost::json::value views_section(const Services& services) {
  const ViewStatus status = ReadViewStatus{}.read(services);
  return status.is_on ? api::to_json(agreed_views_of(status)) : nullptr;
}

std::string agreed_views_line(const boost::json::value& section) {
  const auto views = api::from_json<api::AgreedViews>(section);
  const std::string reason = views.reason.value_or("-");
  if (!views.view) return "none yet: " + reason;
  const std::string out = *views.view + ", " + std::to_string(views.size) + (views.size == 1 ? " member" : " members") +
                          ", leader " + views.leader.value_or("-") + (views.member ? "" : "; this node is not in it");
  if (!views.in_touch) return out + "; NO QUORUM: " + reason;
  return out + "; in touch with a quorum (" + std::to_string(views.voters_reachable) + " of " +
         std::to_string(views.voters) + " voters, " + std::to_string(views.quorum) + " needed)" +
         (views.reason ? "; " + reason : "");
}

CheckResult check_views(const boost::json::value& section) {
  const auto views = api::from_json<api::AgreedViews>(section);
  if (!views.view || !views.in_touch || views.reason)
    return {"views", /*is_well=*/false, views.reason.value_or("this node has no view")};
  const std::string summary = "view " + *views.view + ", led by " + views.leader.value_or("?") + "; " +
                              std::to_string(views.voters_reachable) + " of " + std::to_string(views.voters) +
                              (views.voters == 1 ? " voter" : " voters") + " reachable, " +
                              std::to_string(views.quorum) + " needed";
  // A member that joins or returns waits for its view for a while, which is no fault.
  if (!views.member) {
    return CheckResult::warning(
        "views", summary + "; this node is not in it yet: a member that returns first waits for view_quarantine");
  }
  if (views.voters_reachable == views.quorum && views.voters > 1) {
    return CheckResult::warning("views", summary + "; one more failure stops them");
  }
  return {"views", /*is_well=*/true, summary};
}

Fallible<void> check_in_view(const Services& services) {
  if (!ReadViewStatus{}.read(services).is_ready)
    return fail(ErrorCode::unavailable, "this node is not in the agreed view yet");
  return success();
}

std::vector<Gauge> view_gauges(const Services& services) {
  const ViewStatus status = ReadViewStatus{}.read(services);
  const api::AgreedViews views = agreed_views_of(status);
  const ViewNumber number = status.view ? status.view->number : ViewNumber{/*era=*/0, /*count=*/0};
  const bool is_leader = status.is_confirmed && leader_of(*status.told)->id == status.self;
  return {{"agreed_views", "1 if the cluster agrees on views.", status.is_on ? 1U : 0U},
          {"agreed_view_era", "The era of this node's view; 0: it has none.", number.era},
          {"agreed_view_number", "The number of this node's view within its era.", number.count},
          {"agreed_view_members", "Members of this node's view.", views.size},
          {"agreed_view_voters", "Voters that decide the next view.", views.voters},
          {"agreed_view_voters_needed", "Voters that must agree on the next view.", views.quorum},
          {"agreed_view_voters_reachable", "Voters that this node can reach, itself included.", views.voters_reachable},
          {"agreed_view_in_touch", "1 if this node is in touch with a quorum of the voters.", views.in_touch ? 1U : 0U},
          {"agreed_view_stalled", "1 if views cannot advance at this node, or it has none; quorumor check says why.",
           status.is_on && views.reason ? 1U : 0U},
          {"agreed_view_is_member", "1 if this node is in its view.", views.member ? 1U : 0U},
          {"agreed_view_is_leader", "1 if this node leads its view.", is_leader ? 1U : 0U}};
}

// --- notices ---

// Summarizes a kViewNotice. If it names no view before, no member counts as added.
api::ViewNews view_news_of(const Report& event) {
  constexpr std::size_t kNamesMax = 16;  // in each list, because the event log keeps thousands of notices
  const AgreedView& view = *event.notice().details<NewView>().view;
  const AgreedView* const before = event.notice().details<NewView>().before.get();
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
    const std::size_t named = std::min(names.size(), std::size_t{kNamesMax});
    out.more += names.size() - named;
    names.resize(named);
    return names;
  };
  out.added = only_in(view, *before);
  out.removed = only_in(*before, view);
  return out;
}

// "3 members, leader n2; added n4; removed n1"
std::string view_news_text(const api::ViewNews& news) {
  std::string out = std::to_string(news.size) + (news.size == 1 ? " member" : " members") + ", leader " + news.leader;
  if (!news.added.empty()) out += "; added " + comma_list(news.added);
  if (!news.removed.empty()) out += "; removed " + comma_list(news.removed);
  return news.more == 0 ? out : out + "; " + std::to_string(news.more) + " more";
}

// Decides whether the `leader` handlers run. A leader that was removed and has returned has a new rank, and counts as
// new.
bool has_new_leader(const Report& event, std::string_view /*topic*/) {
  const auto& news = event.notice().details<NewView>();
  if (!news.before || news.before->number.era != news.view->number.era) return true;
  const ViewMember *now = leader_of(*news.view), *before = leader_of(*news.before);
  return now->id != before->id || now->rank != before->rank;
}

// A handler's standard input has a line for each member, oldest first, with name, id, zone and roles ("a,b").
void fill_view_handler_input(const Report& event, const HandlerInput& out) {
  const auto& news = event.notice().details<NewView>();
  const AgreedView& view = *news.view;
  const ViewMember& leader = *leader_of(view);
  out.environment.push_back("QUORUMOR_VIEW=" + to_string(view.number));
  out.environment.push_back("QUORUMOR_VIEW_TOKEN=" + std::to_string(view.number.token()));
  out.environment.push_back("QUORUMOR_LEADER=" + leader.name);
  out.environment.push_back("QUORUMOR_LEADER_ID=" + to_hex(leader.id));
  out.environment.push_back("QUORUMOR_PREVIOUS_LEADER=" + (news.before ? leader_of(*news.before)->name : ""));
  out.environment.emplace_back(news.is_leader ? "QUORUMOR_IS_LEADER=true" : "QUORUMOR_IS_LEADER=false");
  std::vector<const ViewMember*> members;
  members.reserve(view.members.size());
  for (const ViewMember& member : view.members) members.push_back(&member);
  std::sort(members.begin(), members.end(), [](const ViewMember* a, const ViewMember* b) { return a->rank < b->rank; });
  for (const ViewMember* member : members) {
    std::string roles;
    for (const std::string& role : member->roles) roles += (roles.empty() ? "" : ",") + role;
    out.input += member->name + "\t" + to_hex(member->id) + "\t" + member->zone + "\t" + roles + "\n";
  }
}

NoticeType view_notice() {
  const auto sentence = [](const Report& event) {
    const api::ViewNews news = view_news_of(event);
    return "view " + news.view + ": " + view_news_text(news);
  };
  const auto line = [](const boost::json::value& field) {
    const auto news = api::from_json<api::ViewNews>(field);
    return news.view + "  " + view_news_text(news);
  };
  return {.kind = kViewNotice,
          .name = "view",
          .text = "This node holds a new agreed view. `member` is its leader.",
          .level = LogLevel::info,
          .sentence = sentence,
          .json = [](const Report& event) { return api::to_json(view_news_of(event)); },
          .line = line,
          .triggers = {{"leader", has_new_leader}, {"view"}},
          .backlog = Backlog::newest_few,  // a view may take megabytes, and only the newest is in force
          .fill_input = fill_view_handler_input};
}

}  // namespace

ServiceInterface view_reports() {
  const NoticeType alarm{.kind = kViewAlarm,
                         .name = "view_alarm",
                         .text = "Agreed views have stopped at this node, or a voter has contradicted itself."};
  return {.notices = {view_notice(), alarm},
          .gauges = view_gauges,
          .status = {{api::kViewsSection, views_section, "agreed view", agreed_views_line, check_views}},
          .check_ready = check_in_view};
}

}  // namespace quorumor
