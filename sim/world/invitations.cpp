#include "sim/world/invitations.h"

#include "node/core/impl.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"

#include <algorithm>
#include <memory>

namespace quorumor::sim {
namespace {

Digest machine_seed(const std::string& machine) { return hash("quorumor simulated machine", {as_bytes(machine)}); }

}  // namespace

SigningKey machine_key(const std::string& machine) { return SigningKey::from_seed(machine_seed(machine)); }

InvitationToken invite(const World& world, const std::string& label, const std::vector<World::Index>& keymasters,
                       std::uint16_t share, const std::string& pattern, Duration valid) {
  const PublicKey& founder = world.authority_of(1).public_key();
  InvitationToken out{founder, "sim", world.chain(), machine_key("invitation " + label), {}, {}};
  Grant grant;
  grant.invitation = out.key.public_key();
  grant.expires = wall_from_seconds(unix_seconds(world.wall_of(keymasters.front())) + valid / 1s);
  grant.lifetime = 24h * 365;
  grant.pattern = pattern;
  for (const World::Index keymaster : keymasters) {
    grant.keymaster = world.credential(keymaster).credential.identity;
    grant.first = grant.end;
    grant.end = static_cast<std::uint16_t>(grant.first + share);
    out.grants.push_back(sign_grant(world.authority(), world.cluster(), grant));
  }
  out.introducers = sign_introducers(world.authority(), world.cluster(), invitation_id(grant.invitation), {{"seed:1"}});
  return out;
}

std::optional<VerdictError> close_invitation(World& world, World::Index by, const InvitationToken& token,
                                             const std::vector<InvitedNode>& kept) {
  Closure closure{token.key.public_key(), 0, kInvitationUsesMax, world.wall_of(by), {}};
  for (const InvitedNode& node : kept) {
    closure.kept.push_back(node.credential.credential.admitted.value_or(Admitted{}).digest);
  }
  std::sort(closure.kept.begin(), closure.kept.end());
  const ByteVector content = encode_closure(closure);
  const ByteVector record = join_record(content, world.authority().sign(SignDomain::closure, world.cluster(), content));
  std::optional<VerdictError> error;
  world.act(by, [&](NodeCore& core) {
    const auto outputs = core.call(world.now_of(by), PublishOrder{RumorKind::revocation, record});
    if (!outputs) error = outputs.error();
    return outputs ? outputs.value() : std::span<const Output>();
  });
  return error;
}

std::optional<Outcome> attempt(World& world, World::Index via, Applicant& applicant) {
  struct Stream {
    std::optional<ByteArray<32>> exporter;
    ByteVector said;
    bool is_closed = false;
  };
  const auto stream = std::make_shared<Stream>();
  const StreamId id = world.open_stream(via, Endpoint::v4(192, 0, 2, 1, 1000), [stream](const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) stream->exporter = event.exporter;
    if (event.kind == StreamEvent::Kind::closed) stream->is_closed = true;
    stream->said.insert(stream->said.end(), event.data.begin(), event.data.end());
  });
  if (!world.run_until([&] { return stream->exporter.has_value(); }, 1s)) return std::nullopt;
  world.feed_stream(id, applicant.on_connected(stream->exporter.value_or(ByteArray<32>{})));
  world.run_until([&] { return stream->is_closed; }, 6s);
  applicant.on_data(stream->said);
  return applicant.outcome();
}

std::optional<InvitedNode> enrol(World& world, World::Index via, const InvitationToken& token,
                                 const std::string& machine, const std::string& name, unsigned attempts) {
  Applicant applicant(token, machine_key(machine).public_key(), name);
  for (unsigned made = 0; made < attempts && !applicant.is_over(); ++made) attempt(world, via, applicant);
  const auto& bundle = applicant.bundle();
  if (!bundle) return std::nullopt;
  return InvitedNode{machine_seed(machine), bundle->credential};
}

InvitedNode forge_admission(World& world, World::Index keymaster, const InvitationToken& token,
                            const std::string& machine, const std::string& name, std::uint16_t number) {
  const SigningKey& key = CoreAccess::impl(world.core(keymaster)).state.identity;
  const auto own = std::find_if(token.grants.begin(), token.grants.end(), [&key](const ByteVector& grant) {
    return decode_grant(grant).value_or(Grant{}).keymaster == key.public_key();
  });
  const ByteVector& grant = own != token.grants.end() ? *own : token.grants.front();
  const ByteVector application =
      sign_application(token.key, world.cluster(), grant, machine_key(machine).public_key(), name);
  const WallTime backdated = std::min(world.wall_of(keymaster), decode_grant(grant).value_or(Grant{}).expires);
  const ByteVector record = sign_admission(key, world.cluster(), application, number, backdated);
  const auto decoded = decode_credential(content_of(record));
  return {machine_seed(machine),
          {to_vector(content_of(record)), signature_of(record), decoded ? decoded.value() : Credential{}}};
}

World::Index start_invited(World& world, const InvitedNode& node, World::Index seed) {
  NodeSpec spec;
  spec.name = node.credential.credential.name;
  spec.seeds = {seed};
  spec.invited = node;
  const World::Index index = world.add(spec);
  world.start(index);
  return index;
}

}  // namespace quorumor::sim
