#include "membership/table/member_table.h"

#include "base/assert.h"
#include "membership/table/precedence.h"

#include <algorithm>

namespace quorumor {
namespace {

std::string_view name_in_force(const Member& member) noexcept { return member.credential->credential.name; }

// Never 0. A collision costs one comparison of names.
std::uint16_t name_tag(std::string_view name) noexcept {
  return static_cast<std::uint16_t>(std::hash<std::string_view>{}(name) % UINT16_MAX + 1);
}

// Makes room for one more. Doubling alone would leave up to half of a full table's list unused.
template <class T>
void make_room(std::vector<T>& list, std::size_t most) {
  if (list.size() == list.capacity()) list.reserve(std::min(2 * list.size(), most));
}

}  // namespace

static_assert(sizeof(Member) <= 56, "a simulated cluster has n * n of them");

// --- a member ------------------------------------------------------------------------------------------------------

EventsTaken& Member::own_events() {
  Lazy<EventsTaken>& events = dossier.own().events;
  if (!events) events.own().begin(core->core.next_event);
  return events.own();
}

// --- what stands beside a table ------------------------------------------------------------------------------------

BesideTable::BesideTable(const MemberTable& table) : table_(table) { table_.beside_.push_back(this); }
BesideTable::~BesideTable() { std::erase(table_.beside_, this); }

// --- the set of members --------------------------------------------------------------------------------------------

std::size_t MemberTable::PrefixHash::operator()(Prefix prefix) const noexcept {
  return boost::hash<std::uint64_t>{}(prefix.value);
}

std::size_t MemberTable::PrefixHash::operator()(Slot slot) const noexcept {
  return (*this)(Prefix{id_prefix(table->at(slot).id())});
}

bool MemberTable::PrefixEqual::operator()(Prefix a, Slot b) const noexcept {
  return a.value == id_prefix(table->at(b).id());
}

MemberTable::~MemberTable() {
  for (Member* const member : members_) std::destroy_at(member);
}

MemberTable::Slot MemberTable::new_slot() {
  if (!free_.empty()) {
    const Slot slot = free_.back();
    free_.pop_back();
    return slot;
  }
  if (slots_ % kChunk == 0) chunks_.emplace_back(std::allocator<Member>().allocate(kChunk));
  make_room(name_tags_, capacity_);
  name_tags_.push_back(0);
  return slots_++;
}

Member* MemberTable::place(Shared<HeldCredential> credential) {
  const NodeId& id = credential->credential.id;
  if (full()) return nullptr;
  // Frames name their sender by prefix: two members of one prefix could not be told apart.
  if (const Member* const holder = find_prefix(id_prefix(id)); holder != nullptr) {
    QUORUMOR_ASSERT(holder->id() != id);
    return nullptr;
  }
  const Slot slot = new_slot();
  Member* const member = std::construct_at(&at(slot), std::move(credential));
  member->slot = slot;
  member->number = next_number_++;
  make_room(members_, capacity_);
  members_.push_back(member);
  by_prefix_.insert(slot);
  return member;
}

Member* MemberTable::insert(SignedCredential credential, ByteVector record) {
  Member* const member = place(HeldCredential(credential.credential, std::move(record)));
  if (member != nullptr) list_name(*member);
  return member;
}

Member* MemberTable::adopt(const Member& original) {
  Member* const member = place(original.credential);
  if (member == nullptr) return nullptr;
  member->core = original.core;
  member->body = original.body;
  member->state = original.state;
  member->state_since = original.state_since;
  member->omitted = original.omitted;
  member->met = original.met;
  member->heard = original.heard;
  if (original.has_namesake) list_name(*member);  // a search for each member would make the copy quadratic
  name_tags_[member->slot] = name_tag(name_in_force(*member));
  add_leaf(*member);
  note(*member);
  return member;
}

void MemberTable::reserve(std::size_t members) {
  members_.reserve(members);
  name_tags_.reserve(members);
  by_prefix_.reserve(members);
}

void MemberTable::erase(const NodeId& id) {
  Member* const member = find(id);
  if (member == nullptr) return;
  remove_leaf(*member);
  unlist_name(*member);
  by_prefix_.erase(member->slot);
  std::erase(unsettled_, member);
  members_.erase(std::find(members_.begin(), members_.end(), member));
  for (BesideTable* const array : beside_) array->erase(member->slot);
  free_.push_back(member->slot);
  lacks_members_ = false;
  std::destroy_at(member);  // `id` may be the member's own, and is not read after this
}

Member* MemberTable::find_prefix(std::uint64_t prefix) noexcept {
  const auto found = by_prefix_.find(Prefix{prefix});
  return found != by_prefix_.end() ? &at(*found) : nullptr;
}

Member* MemberTable::find(const NodeId& id) noexcept {
  Member* const member = find_prefix(id_prefix(id));
  return member != nullptr && member->id() == id ? member : nullptr;
}

const Member* MemberTable::find(const NodeId& id) const noexcept { return const_cast<MemberTable*>(this)->find(id); }

// --- names ---------------------------------------------------------------------------------------------------------

const Member* MemberTable::find_name(std::string_view name) const noexcept {
  const std::uint16_t tag = name_tag(name);
  for (Slot slot = 0; slot < slots_; ++slot) {
    if (name_tags_[slot] == tag && name_in_force(at(slot)) == name) return &at(slot);
  }
  return nullptr;
}

std::span<Member* const> MemberTable::namesakes(const Member& member) const noexcept {
  if (!member.has_namesake) return {};
  const auto group = shared_names_.find(name_in_force(member));
  if (group == shared_names_.end()) return {};
  return group->second;
}

void MemberTable::list_name(Member& member) {
  const std::string_view name = name_in_force(member);
  if (const Member* const other = find_name(name)) {
    std::vector<Member*>& group = shared_names_[std::string(name)];
    if (group.empty()) group.push_back(&at(other->slot));
    group.push_back(&member);
    group.front()->has_namesake = member.has_namesake = true;
  }
  name_tags_[member.slot] = name_tag(name);
}

Member* MemberTable::unlist_name(Member& member) {
  name_tags_[member.slot] = 0;
  if (!member.has_namesake) return nullptr;
  member.has_namesake = false;
  const auto has_member = [&member](const SharedNames::value_type& entry) {
    return std::find(entry.second.begin(), entry.second.end(), &member) != entry.second.end();
  };
  auto group = shared_names_.find(name_in_force(member));
  if (group == shared_names_.end() || !has_member(*group)) {  // it is listed under an earlier name
    group = std::find_if(shared_names_.begin(), shared_names_.end(), has_member);
  }
  std::erase(group->second, &member);
  Member* const other = group->second.front();
  if (group->second.size() == 1) {
    other->has_namesake = false;
    shared_names_.erase(group);
  }
  return other;
}

// --- what changes ----------------------------------------------------------------------------------------------------

bool MemberTable::learn_witness(Member& member, const Witness& witness) {
  QUORUMOR_ASSERT(member.core.has_value());
  // There may be a verdict about it already, and no more.
  if (!member.evidence().core()) {
    member.own_evidence().learn_core({member.core->core.at, member.core->digest(), member.core->core.leaving});
  }
  const bool news = member.own_evidence().learn_witness(member.core->core.at, witness);
  note(member);
  return news;
}

bool MemberTable::set_core(Member& member, HeldCore core) {
  const Core whole = core.whole();
  QUORUMOR_ASSERT(whole.id == member.id());
  const CoreFact fact{whole.at, core.digest(), whole.leaving};
  if (member.core) {
    const Coordinate& held = member.core->core.at;
    if (fact.at < held) return false;
    if (fact.at == held && !conflict_prefers_offered(member.core->digest(), fact.digest)) return false;
  }
  if (member.dossier->evidence) member.own_evidence().learn_core(fact);
  remove_leaf(member);
  if (member.body && body_digest(member.body->record) != whole.body_digest) member.body.reset();
  const bool is_new_process = !member.core || member.core->core.at.generation != whole.at.generation;
  if (is_new_process) {
    if (member.dossier->events) member.own_events().begin(whole.next_event);
  } else if (member.core->core.next_event != whole.next_event) {
    // Later cores of the same process name later sequences: those before were events for us as well.
    member.own_events();
  }
  member.core = std::move(core);
  add_leaf(member);
  note(member);
  return true;
}

void MemberTable::drop_core(Member& member) {
  remove_leaf(member);
  member.core.reset();
  if (member.dossier->evidence) member.own_evidence() = {};
}

void MemberTable::set_state(Member& member, MemberState state, Instant since) {
  member.state = state;
  member.state_since = since;
  if (state == MemberState::left || state == MemberState::evicted) set_omitted(member, true);
  if (state == MemberState::alive) set_omitted(member, false);
  note(member);
}

void MemberTable::set_omitted(Member& member, bool omitted) {
  if (member.omitted == omitted) return;
  remove_leaf(member);
  member.omitted = omitted;
  add_leaf(member);
}

// --- what is not settled -------------------------------------------------------------------------------------------

bool MemberTable::is_unsettled(const Member& member) noexcept {
  const bool out_of_reach = member.state == MemberState::suspect || member.state == MemberState::unreachable ||
                            member.state == MemberState::dead;
  return out_of_reach || !member.evidence().witnesses().empty() || (member.core && !member.body);
}

void MemberTable::note(Member& member) {
  if (!is_unsettled(member)) return;
  const auto place = std::lower_bound(unsettled_.begin(), unsettled_.end(), member.number,
                                      [](const Member* m, std::uint64_t number) { return m->number < number; });
  if (place != unsettled_.end() && *place == &member) return;
  const auto index = place - unsettled_.begin();
  make_room(unsettled_, capacity_);
  unsettled_.insert(unsettled_.begin() + index, &member);
}

void MemberTable::settle() {
  std::erase_if(unsettled_, [](const Member* member) { return !is_unsettled(*member); });
}

// --- the digest ----------------------------------------------------------------------------------------------------

// A member whose core is not held adds nothing: what is known of it is its credential, and revocations are compared by
// themselves.
void MemberTable::add_leaf(const Member& member) noexcept {
  if (member.core && !member.omitted) sum_.add(member.core->leaf());
}

void MemberTable::remove_leaf(const Member& member) noexcept {
  if (member.core && !member.omitted) sum_.remove(member.core->leaf());
}

std::uint64_t MemberTable::pair_digest(const NodeId& a, const NodeId& b, const Sum& beside) const noexcept {
  ByteArray<32> sum;
  for (std::size_t i = 0; i < sum_.lanes.size(); ++i) store_le(sum.data() + 8 * i, sum_.lanes[i] + beside.lanes[i]);
  return hash_u64("quorumor pair digest", {std::min(a, b), std::max(a, b), sum});
}

}  // namespace quorumor
