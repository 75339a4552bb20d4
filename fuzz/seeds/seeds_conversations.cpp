// Records each scene of the target `liar` without lies, and reduces the recordings to seeds for `liar` and `stored`.
#include "fuzz/conversation/conversation.h"
#include "seeds.h"
#include "services/addresses/addresses.h"
#include "services/events/outbox_file.h"
#include "services/failures/failure_digest.h"
#include "services/federation/trusted_pools.h"
#include "services/keys/keymaster/isolation.h"
#include "services/keys/protection/history_file.h"
#include "services/succession/bans.h"
#include "sim/world/authority.h"
#include "standby_root.h"

namespace quorumor::fuzz {
namespace {

using FilesByName = std::map<std::string, ByteVector>;

// Keeps the largest version of each file of the liar's peer.
void collect_files(const sim::World& world, FilesByName& files) {
  for (const ServiceDeclaration* const service : declared_services()) {
    if (!service->file) continue;
    const ByteVector& content = world.disk(kLiarsPeer).file(slot_of(*service->file));
    ByteVector& kept = files[std::string(service->file->name)];
    if (content.size() > kept.size()) kept = content;
  }
}

// No scene is long enough for these.
FilesByName rare_files() {
  Conversation conversation(scenes().front());
  const sim::World& world = conversation.world();
  const ClusterId& cluster = world.cluster();
  const Credential& liar = world.credential(kLiar).credential;
  const Ban ban{world.authority().public_key(), liar.id, liar.identity, liar.serial, false, liar.name};

  sim::World far(~kConversationSeed);
  sim::NodeSpec stolen;
  stolen.name = "stolen";
  const ByteVector revocation = sim::sign_revocation(far, far.add(stolen));
  TrustedPools pools(Authorities(world.authority().public_key(), cluster), {});
  pools.accept({&far_pool_of_scenes(), 1});
  QUORUMOR_ASSERT(pools.take_revocations({.pool = pool_tag(far.cluster()), .records = {{{}, revocation}}}));
  const ParameterChange lowered{Parameter::beta, kBetaMax, 0, Epoch{1}, liar.id, liar.serial, liar.name};
  OutboxPiece outbox;
  outbox.add_unsent({"deploy", "", make_payload(std::string("v2")), 60s, EventPolicy::origin_signed, kThen, 2});
  outbox.add_departure(1);
  return {{"addresses", Addresses::encode(cluster, {{liar.id, world.endpoint(kLiar)}})},
          {"bans", Bans::encode(cluster, {&ban, 1})},
          {"foreign-revocations", pools.file()},
          {"isolation", Isolation::encode(cluster, Epoch{1})},
          {"outbox", outbox.encode(cluster, /*is_whole=*/true)},
          {"parameters", encode_history(cluster, {.term = cluster, .epoch = Epoch{1}, .changes = {lowered}})},
          {"root-endorsements", sign_endorsement(world.authority(), cluster, {standby_key().public_key(), kThen})}};
}

// Every ack states failures that no other member knows. Only a long series has an effect, which mutations rarely make.
void save_false_failures() {
  const auto scene = std::ranges::find(scenes(), "stale_position", &Scene::name) - scenes().begin();
  Notes notes;
  notes.add(kFailuresNote, ByteArray<4>{std::byte{1}});
  const Lie lie{.topic = Topic::of(Layer::notes, MessageKind::ack), .further = 255, .bytes = to_vector(notes.bytes())};
  save("liar/false_failures", LiarInput{static_cast<std::uint8_t>(scene), {lie}}.encode());
}

}  // namespace

// A scene gives one seed without lies, and one with the first message of each type that no earlier seed has.
void make_conversation_seeds() {
  std::set<LieType> seen;
  FilesByName files = rare_files();
  for (std::size_t i = 0; i < scenes().size(); ++i) {
    Transcript transcript;
    Conversation conversation(scenes()[i], {}, &transcript);
    conversation.play();
    collect_files(conversation.world(), files);
    const std::string name = "liar/" + std::string(scenes()[i].name);
    LiarInput input{static_cast<std::uint8_t>(i)};
    save(name, input.encode());
    for (const Lie& said : transcript) {
      if (input.lies.size() < LiarInput::kLiesMax && seen.insert(type_of(said)).second) input.lies.push_back(said);
    }
    if (!input.lies.empty()) save(name + "_recorded", input.encode());
  }
  save_false_failures();
  for (const auto& [name, content] : files) {
    if (!content.empty()) save("stored/" + name, name + '\n' + std::string(as_text(content)));
  }
}

}  // namespace quorumor::fuzz
