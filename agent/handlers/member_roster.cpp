#include "agent/handlers/member_roster.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

using Kind = Event::Kind;

int order_of(Kind kind) {
  constexpr Kind kOrder[] = {Kind::member_failed, Kind::member_left, Kind::member_forgotten, Kind::member_alive,
                             Kind::member_updated};
  return static_cast<int>(std::find(std::begin(kOrder), std::end(kOrder), kind) - std::begin(kOrder));
}

bool has_address(const MemberView& member) { return member.endpoints != nullptr && !member.endpoints->empty(); }

}  // namespace

void MemberRoster::on_notice(const Event& notice) {
  if (notice.kind == Kind::joined) own_status_ = Status::up;
  if (notice.kind == Kind::left) own_status_ = Status::left;
  if (notice.kind != Kind::member_left && notice.kind != Kind::member_evicted) return;
  const auto told = told_.find(notice.name);
  if (told != told_.end() && told->second.id == notice.id) told->second.has_left = true;
}

MemberRoster::Status MemberRoster::status_of(const MemberView& member) const {
  if (member.superseded) {
    const auto told = told_.find(member.name);
    if (told == told_.end() || told->second.id != member.id) return Status::unconfirmed;
  }
  if (member.state == MemberState::evicted) return Status::left;
  if (member.self) return own_status_;
  if (member.state == MemberState::left) return Status::left;
  if (member.failed) return Status::failed;
  return member.met && member.state != MemberState::unknown ? Status::up : Status::unconfirmed;
}

std::vector<MemberRoster::Change> MemberRoster::update(const Table& table) {
  const auto rank = [](const Present& p) {
    const bool must_yield = p.view.superseded && p.status == Status::up;
    return std::tuple(p.status != Status::unconfirmed, !must_yield, p.view.at.generation, p.view.id);
  };
  // An older process that is up may have crashed unnoticed, and been replaced by the newer one that is down now.
  const auto outlives = [](const Present& older, const Present& newer) {
    const bool is_heard_later =
        older.view.self || !newer.view.heard || older.view.heard.value_or(Duration::max()) < *newer.view.heard;
    return older.status == Status::up && !older.view.superseded && newer.status != Status::up && is_heard_later;
  };
  std::map<std::string_view, Present> names;
  std::vector<Present> older;  // than another id of the same name
  expects_join_ = false;
  table([&](const MemberView& member) {
    const Present present{status_of(member), member};
    const bool is_candidate = present.status == Status::unconfirmed && member.state == MemberState::alive;
    const bool is_incomplete = present.status == Status::up && !has_address(member);
    if (!member.self && !member.lapsed && !member.superseded && (is_candidate || is_incomplete)) expects_join_ = true;
    const auto [held, is_new] = names.try_emplace(member.name, present);
    if (is_new) return;
    older.push_back(rank(held->second) < rank(present) ? std::exchange(held->second, present) : present);
  });
  std::sort(older.begin(), older.end(), [&](const Present& a, const Present& b) { return rank(b) < rank(a); });
  for (const Present& other : older) {
    if (Present& held = names.at(other.view.name); outlives(other, held)) held = other;
  }

  // A restarted node can meet members before its first sync ends.
  const auto is_up = [](const auto& entry) { return entry.second.status == Status::up; };
  if (own_status_ == Status::unconfirmed && std::any_of(names.begin(), names.end(), is_up)) {
    own_status_ = Status::up;
    return update(table);
  }

  std::vector<Change> out;
  for (const bool is_own : {true, false}) {
    for (const auto& [name, present] : names) {
      if (present.view.self == is_own) compare(present, out);
    }
  }
  for (auto entry = told_.begin(); entry != told_.end();) {
    Told& told = entry->second;
    const bool has_left = std::exchange(told.has_left, false);
    if (names.contains(entry->first)) {
      ++entry;
      continue;
    }
    if (told.is_up) out.push_back({has_left ? Kind::member_left : Kind::member_failed, told.member});
    out.push_back({Kind::member_forgotten, std::move(told.member)});
    entry = told_.erase(entry);
  }
  std::stable_sort(out.begin(), out.end(),
                   [](const Change& a, const Change& b) { return order_of(a.kind) < order_of(b.kind); });
  return out;
}

void MemberRoster::compare(const Present& present, std::vector<Change>& out) {
  const MemberView& view = present.view;
  auto entry = told_.find(view.name);
  if (present.status != Status::up) {
    if (entry == told_.end() || !std::exchange(entry->second.is_up, false)) return;
    const bool has_left = present.status == Status::left || entry->second.has_left;
    out.push_back({has_left ? Kind::member_left : Kind::member_failed, entry->second.member});
    return;
  }
  if (!has_address(view)) return;  // address and tags arrive after the claim that announces them
  if (entry == told_.end()) entry = told_.emplace(view.name, Told{}).first;
  Told& told = entry->second;
  told.id = view.id;
  const bool has_moved = told.is_up && told.member.address != handler_address(view.endpoints->front());
  if (told.is_up && !has_moved && equal(told.metadata, view.metadata)) return;

  HandlerMember member = handler_member(view);
  if (has_moved) out.push_back({Kind::member_left, told.member, "new address"});
  if (!told.is_up || has_moved) {
    out.push_back({Kind::member_alive, member, has_moved ? "new address" : ""});
  } else if (member.tags != told.member.tags) {
    out.push_back({Kind::member_updated, member});
  }
  told.is_up = true;
  told.member = std::move(member);
  told.metadata = to_vector(view.metadata);
}

}  // namespace quorumor
