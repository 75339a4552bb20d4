#include "agent/handlers/member_roster.h"

#include "node/io/runtime/reached_endpoint.h"

#include <algorithm>

namespace quorumor {
namespace {

using EventKind = Event::Kind;

int order_of(EventKind kind) {
  constexpr EventKind kOrder[] = {EventKind::member_failed, EventKind::member_left, EventKind::member_forgotten,
                                  EventKind::member_alive, EventKind::member_updated};
  return static_cast<int>(std::find(std::begin(kOrder), std::end(kOrder), kind) - std::begin(kOrder));
}

bool has_address(const MemberView& member) { return member.endpoints != nullptr && !member.endpoints->empty(); }

}  // namespace

void MemberRoster::on_notice(const Event& notice) {
  if (notice.kind == EventKind::joined) own_status_ = Status::up;
  if (notice.kind == EventKind::left) own_status_ = Status::left;
  if (notice.kind != EventKind::member_left && notice.kind != EventKind::member_evicted) return;
  const auto told = told_.find(notice.name);
  if (told != told_.end() && told->second.id == notice.id) told->second.has_left = true;
}

MemberRoster::Status MemberRoster::status_of(const MemberView& member) const {
  if (member.superseded) {
    const auto told = told_.find(member.name);
    if (told == told_.end() || told->second.id != member.id) return Status::unconfirmed;
  }
  return presence_of(member, own_status_);
}

std::vector<MemberRoster::Change> MemberRoster::update(const Table& table) {
  expects_join_ = false;
  const PresentMembers names = present_members(table, [this](const MemberView& member) {
    const Status status = status_of(member);
    const bool is_candidate = status == Status::unconfirmed && member.state == MemberState::alive;
    const bool is_incomplete = status == Status::up && !has_address(member);
    if (!member.self && !member.lapsed && !member.superseded && (is_candidate || is_incomplete)) expects_join_ = true;
    return status;
  });
  if (own_status_ == Status::unconfirmed && is_any_up(names)) {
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
    if (told.is_up) out.push_back({has_left ? EventKind::member_left : EventKind::member_failed, told.member});
    out.push_back({EventKind::member_forgotten, std::move(told.member)});
    entry = told_.erase(entry);
  }
  std::stable_sort(out.begin(), out.end(),
                   [](const Change& a, const Change& b) { return order_of(a.kind) < order_of(b.kind); });
  return out;
}

std::vector<MemberRoster::Change> MemberRoster::joins() const {
  std::vector<Change> out;
  for (const auto& [name, told] : told_) {
    if (told.is_up) out.insert(told.is_self ? out.begin() : out.end(), {EventKind::member_alive, told.member});
  }
  return out;
}

void MemberRoster::compare(const Present& present, std::vector<Change>& out) {
  const MemberView& view = present.view;
  auto entry = told_.find(view.name);
  if (present.status != Status::up) {
    if (entry == told_.end() || !std::exchange(entry->second.is_up, false)) return;
    const bool has_left = present.status == Status::left || entry->second.has_left;
    out.push_back({has_left ? EventKind::member_left : EventKind::member_failed, entry->second.member});
    return;
  }
  if (!has_address(view)) return;  // address and tags arrive after the claim that announces them
  if (entry == told_.end()) entry = told_.emplace(view.name, Told{}).first;
  Told& told = entry->second;
  told.id = view.id;
  told.is_self = view.self;
  const bool is_proven = has_proven_claim(view);
  const bool keeps_address = told.is_up && !view.self && std::ranges::count(*view.endpoints, told.endpoint) > 0 &&
                             (told.is_proven || !is_proven);
  if (!keeps_address) {
    told.endpoint = reached_endpoint(view);
    told.is_proven = is_proven;
  }
  const bool has_moved = told.is_up && told.member.address != handler_address(told.endpoint);
  if (told.is_up && !has_moved && equal(told.metadata, view.metadata)) return;

  HandlerMember member{std::string(view.name), handler_address(told.endpoint), decode_tags(view.metadata)};
  if (has_moved) out.push_back({EventKind::member_left, told.member, "new address"});
  if (!told.is_up || has_moved) {
    out.push_back({EventKind::member_alive, member, has_moved ? "new address" : ""});
  } else if (member.tags != told.member.tags) {
    out.push_back({EventKind::member_updated, member});
  }
  told.is_up = true;
  told.member = std::move(member);
  told.metadata = to_vector(view.metadata);
}

}  // namespace quorumor
