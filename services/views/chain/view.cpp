#include "services/views/chain/view.h"

#include "base/assert.h"
#include "crypto/keys/announcement.h"
#include "defense/quorum/committee.h"
#include "services/views/chain/voter_draw.h"

#include <algorithm>

namespace quorumor {
namespace {

// The fixed fields of the layout in view.h, including the two counts.
constexpr std::size_t kViewFixedBytes = 1 + 4 + 4 + 32 + 32 + 4 + 2 + 8 + 2 + 2;
constexpr std::size_t kRetainedBytes = 16 + 32;  // id, identity

std::string read_text(Reader& in) {
  const Bytes bytes = in.bytes8();
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

// True if the members ascend by id, and no id occurs twice among members and retained voters.
bool has_distinct_ids(const AgreedView& view) {
  const auto is_unordered = [](const ViewMember& a, const ViewMember& b) { return a.id >= b.id; };
  if (std::ranges::adjacent_find(view.members, is_unordered) != view.members.end()) return false;
  std::vector<NodeId> retained;
  retained.reserve(view.retained.size());
  for (const ViewVoter& voter : view.retained) {
    if (view.find(voter.id) != nullptr) return false;
    retained.push_back(voter.id);
  }
  std::ranges::sort(retained);
  return std::ranges::adjacent_find(retained) == retained.end();
}

// Besides the ranges, Byzantine agreement needs more than three candidates for each liar.
bool is_well_formed_view(const AgreedView& view) {
  return view.number.era >= 1 && view.number.era <= kEraMax && view.number.count >= 1 && view.beta_ppm <= kBetaMax &&
         !view.members.empty() && view.members.size() + view.retained.size() <= kViewMembersMax &&
         view.lease >= kLeaseMin && view.lease <= kLeaseMax && 3 * view.liars < view.candidates() &&
         has_distinct_ids(view);
}

}  // namespace

std::string to_string(const ViewNumber& number) {
  return std::to_string(number.era) + "." + std::to_string(number.count);
}

ViewMember ViewMember::of(const Credential& credential) {
  return {credential.id, credential.identity, credential.name, credential.zone, credential.roles};
}

bool ViewMember::is_same(const ViewMember& other) const noexcept {
  return id == other.id && identity == other.identity && name == other.name && zone == other.zone &&
         roles == other.roles;
}

bool ViewMember::may_vote(Voting voting) const noexcept {
  return voting == Voting::everybody || std::ranges::find(roles, kVoterRole) != roles.end();
}

std::size_t AgreedView::candidates() const noexcept {
  const auto may_vote = [this](const ViewMember& member) { return member.may_vote(voting); };
  return static_cast<std::size_t>(std::ranges::count_if(members, may_vote)) + retained.size();
}

const ViewVoter* AgreedView::find_retained(const NodeId& id) const noexcept {
  const auto found = std::ranges::find(retained, id, &ViewVoter::id);
  return found != retained.end() ? &*found : nullptr;
}

const ViewMember* AgreedView::find(const NodeId& id) const noexcept {
  const auto found = std::ranges::lower_bound(members, id, {}, &ViewMember::id);
  return found != members.end() && found->id == id ? &*found : nullptr;
}

std::optional<std::size_t> AgreedView::voter_index(const NodeId& id) const noexcept {
  const auto found = std::ranges::lower_bound(voters, id, {}, &ViewVoter::id);
  if (found == voters.end() || found->id != id) return std::nullopt;
  return static_cast<std::size_t>(found - voters.begin());
}

std::size_t named_quorum(std::size_t voters, std::uint32_t beta_ppm) noexcept {
  return (voters + tolerated_liars(voters, beta_ppm)) / 2 + 1;
}

ViewPtr seal_view(AgreedView view) {
  view.digest = view_digest(encode_view(view));
  draw_voters(view);
  return std::make_shared<const AgreedView>(std::move(view));
}

ViewPtr first_view(std::uint32_t era, std::uint32_t beta_ppm, const Digest& seed, std::vector<ViewMember> members,
                   Voting voting, std::chrono::milliseconds lease) {
  if (members.empty()) return nullptr;
  AgreedView view{.number = {era, /*count=*/1},
                  .seed = seed,
                  .beta_ppm = beta_ppm,
                  .members = std::move(members),
                  .voting = voting,
                  .lease = lease};
  for (ViewMember& member : view.members) member.rank = view.next_rank++;
  std::ranges::sort(view.members, {}, &ViewMember::id);
  view.liars = tolerated_liars(view.candidates(), beta_ppm);
  return is_well_formed_view(view) ? seal_view(std::move(view)) : nullptr;
}

std::size_t view_member_size(const ViewMember& member) noexcept {
  std::size_t size = 16 + 32 + 1 + member.name.size() + 1 + member.zone.size() + 1;
  for (const std::string& role : member.roles) size += 1 + role.size();
  return size;
}

void write_view_member(Writer& out, const ViewMember& member) noexcept {
  out.raw(member.id);
  out.raw(member.identity);
  out.bytes8(as_bytes(member.name));
  out.bytes8(as_bytes(member.zone));
  out.u8(static_cast<std::uint8_t>(member.roles.size()));
  for (const std::string& role : member.roles) out.bytes8(as_bytes(role));
}

std::optional<ViewMember> read_view_member(Reader& in) {
  ViewMember member;
  member.id = in.array<16>();
  member.identity = in.array<32>();
  member.name = read_text(in);
  member.zone = read_text(in);
  const std::size_t roles = in.u8();
  if (roles > kRolesMax || !is_valid_member_name(member.name)) return std::nullopt;
  if (!member.zone.empty() && !is_valid_name(member.zone)) return std::nullopt;
  for (std::size_t i = 0; i < roles; ++i) {
    if (!is_valid_name(member.roles.emplace_back(read_text(in)))) return std::nullopt;
  }
  if (in.failed()) return std::nullopt;
  return member;
}

ByteVector encode_view(const AgreedView& view) {
  std::size_t size = kViewFixedBytes + view.retained.size() * kRetainedBytes + (view.lease != kLeaseDefault ? 4 : 0);
  for (const ViewMember& member : view.members) size += view_member_size(member) + 8;
  ByteVector encoded(size);
  Writer out(encoded);
  out.u8(static_cast<std::uint8_t>(view.voting));
  out.u32(view.number.era);
  out.u32(view.number.count);
  out.raw(view.previous);
  out.raw(view.seed);
  out.u32(view.beta_ppm);
  out.u16(static_cast<std::uint16_t>(view.liars));
  out.u64(view.next_rank);
  out.u16(static_cast<std::uint16_t>(view.members.size()));
  for (const ViewMember& member : view.members) {
    write_view_member(out, member);
    out.u64(member.rank);
  }
  out.u16(static_cast<std::uint16_t>(view.retained.size()));
  for (const ViewVoter& voter : view.retained) {
    out.raw(voter.id);
    out.raw(voter.identity);
  }
  if (view.lease != kLeaseDefault) out.u32(static_cast<std::uint32_t>(view.lease.count()));
  QUORUMOR_ASSERT(out.finish().size() == size);
  return encoded;
}

Digest view_digest(Bytes encoded) noexcept { return hash("quorumor view", {encoded}); }

ViewPtr decode_view(Bytes encoded) {
  Reader in(encoded);
  AgreedView view{.voting = Voting{in.u8()}};
  if (view.voting != Voting::everybody && view.voting != Voting::named) return nullptr;
  view.number.era = in.u32();
  view.number.count = in.u32();
  view.previous = in.array<32>();
  view.seed = in.array<32>();
  view.beta_ppm = in.u32();
  view.liars = in.u16();
  view.next_rank = in.u64();
  const std::size_t members = in.u16();
  if (members > in.left() / kViewMemberBytesMin) return nullptr;
  view.members.reserve(members);
  for (std::size_t i = 0; i < members; ++i) {
    auto member = read_view_member(in);
    if (!member) return nullptr;
    member->rank = in.u64();
    view.members.push_back(std::move(*member));
  }
  const std::size_t retained = in.u16();
  if (retained > in.left() / kRetainedBytes) return nullptr;
  view.retained.resize(retained);
  for (ViewVoter& voter : view.retained) voter = {in.array<16>(), in.array<32>()};
  if (in.left() != 0) {
    view.lease = std::chrono::milliseconds{in.u32()};
    // The default is never written. A view has only one encoding, and therefore only one digest.
    if (view.lease == kLeaseDefault) return nullptr;
  }
  return in.finish() && is_well_formed_view(view) ? seal_view(std::move(view)) : nullptr;
}

}  // namespace quorumor
