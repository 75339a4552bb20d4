// A simulated cluster of two keymasters and two other members, and the holders of its invitations.
#pragma once

#include "sim/world/authority.h"
#include "sim/world/invitations.h"
#include "support/labs/support.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor::test::invited {

using sim::InvitedNode;
using sim::World;

inline constexpr World::Index kFirstKeymaster = 0, kSecondKeymaster = 1, kMember = 2, kOther = 3;

inline ByteVector record_of_node(const InvitedNode& node) {
  return join_record(node.credential.content, node.credential.signature);
}

struct InvitationLab {
  World world{1};

  InvitationLab() {
    for (std::size_t i = 0; i < 4; ++i) {
      auto spec = test::spec("n" + std::to_string(i), std::vector<std::size_t>(i == 0 ? 0 : 1, 0));
      if (i <= kSecondKeymaster) spec.roles = {std::string(kKeymasterRole)};
      world.start(world.add(spec), i == 0);
      world.run_for(100ms);
    }
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
    world.run_for(10s);
  }

  InvitationToken invite(std::uint16_t share, const std::string& label = "first", Duration valid = 1h) const {
    return sim::invite(world, label, {kFirstKeymaster, kSecondKeymaster}, share, "web-*", valid);
  }
  InvitedNode admit(const InvitationToken& token, const std::string& name) {
    const auto node = sim::enrol(world, kMember, token, name, name);
    REQUIRE(node.has_value());
    return node.value_or(InvitedNode{});
  }
  World::Index join(const InvitedNode& node) {
    const World::Index index = sim::start_invited(world, node, kMember);
    REQUIRE(world.run_until([&] { return world.all_see(MemberState::alive, index); }, 10s));
    return index;
  }
  std::optional<Outcome> ask(const InvitationToken& token, const std::string& machine, const std::string& name) {
    Applicant applicant(token, sim::machine_key(machine).public_key(), name);
    return sim::attempt(world, kMember, applicant);
  }
  // Gives a credential to a member, as a liar would.
  IntakeResult show(const InvitedNode& node, World::Index to = kOther) {
    return test::offer(world, to, RumorKind::credential, record_of_node(node));
  }
  bool lists(World::Index reader, const InvitedNode& node) {
    const Member* member = CoreAccess::impl(world.core(reader)).state.table.find(node.credential.credential.id);
    return member != nullptr && equal(member->credential->record, record_of_node(node));
  }
  World::Index keymaster_of(const InvitedNode& node) const {
    const PublicKey key = node.credential.credential.admitted.value_or(Admitted{}).keymaster;
    return key == world.credential(kFirstKeymaster).credential.identity ? kFirstKeymaster : kSecondKeymaster;
  }
};

inline std::uint16_t number_of(const InvitedNode& node) {
  return node.credential.credential.admitted.value_or(Admitted{}).number;
}

}  // namespace quorumor::test::invited
