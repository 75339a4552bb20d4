#include "agent/handlers/member_news.h"

namespace quorumor {

void MemberNews::add(Instant now, const Event& event) {
  waiting_.push_back({now, event});
  ++ids_[event.id];
}

bool MemberNews::is_about(const NodeId& id) const { return ids_.find(id) != ids_.end(); }

std::vector<Occasion> MemberNews::take(Instant now, const Known& known) {
  std::vector<Occasion> out;
  while (!waiting_.empty()) {
    const One& next = waiting_.front();
    const auto member = known.find(next.event.id);
    const bool is_late = now - next.at >= kPatience || waiting_.size() > kWaiting ||
                         next.event.kind == Event::Kind::member_forgotten;  // nothing more will be known of it
    if (member == known.end() && !is_late) break;
    HandlerMember about = member != known.end() ? member->second : HandlerMember{};
    about.name = next.event.name;  // the id, if the member was superseded
    out.push_back(occasion_of(next.event, about));
    const auto counted = ids_.find(next.event.id);
    if (--counted->second == 0) ids_.erase(counted);
    waiting_.pop_front();
  }
  return out;
}

std::vector<Occasion> merge_news(std::vector<Occasion> notices, const std::vector<MemberRoster::Change>& changes) {
  std::map<std::string, Occasion*> last;
  for (Occasion& notice : notices) {
    notice.vocabulary = Vocabulary::own;
    last[notice.event->name] = &notice;
  }
  std::vector<Occasion> changed;
  for (const MemberRoster::Change& change : changes) {
    Event event;
    event.kind = change.kind;
    event.name = change.member.name;
    event.reason = change.reason;
    const auto notice = last.find(event.name);
    const bool absorbs = notice != last.end() && serf_word(notice->second->event) == serf_word(event);
    changed.push_back(occasion_of(absorbs ? notice->second->event.notice() : event, change.member));
    changed.back().vocabulary = absorbs ? Vocabulary::both : Vocabulary::serf;
    if (absorbs) notice->second->vocabulary = Vocabulary::both;
  }
  std::erase_if(notices, [](const Occasion& notice) { return notice.vocabulary == Vocabulary::both; });
  notices.insert(notices.end(), std::make_move_iterator(changed.begin()), std::make_move_iterator(changed.end()));
  return notices;
}

}  // namespace quorumor
