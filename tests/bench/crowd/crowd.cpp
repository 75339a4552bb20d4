#include "bench/crowd/crowd.h"

#include "membership/parts/settings/config.h"
#include "membership/table/suspicion.h"

#include <algorithm>
#include <string>
#include <utility>

namespace quorumor::crowd {
namespace {

constexpr std::size_t kHosts = 250;  // players in one /24 of 127.1.0.0/16
constexpr std::uint32_t kChainLinks = 48;

}  // namespace

Crowd::Crowd(SigningKey authority, const ClusterId& cluster_id, std::uint16_t port, std::size_t size, WallTime now)
    : cluster(cluster_id), authority_(std::move(authority)), port_(port) {
  for (std::size_t i = 0; i < size; ++i) add(now - 1h, i == 0);
  const Player& keymaster = players.front();
  EpochKey key = EpochKey::generate(rng);
  Announcement first;
  first.signer = keymaster.member->id();
  first.signer_serial = keymaster.member->core->core.at.serial;
  first.generation = keymaster.member->core->core.at.generation;
  first.epoch = Epoch{1};
  first.signed_at = now - 1h;
  const DrawChain chain(keymaster.identity, kChainLinks);
  first.link = chain.link(keymaster.member->credential->whole().draws, first.signed_at).value_or(Digest{});
  first.commitment = key.commitment(cluster);
  first.parameters.features = kBaseFeatures;
  first.census = static_cast<std::uint32_t>(size);
  ring.bootstrap(sign_announcement(keymaster.identity, cluster, std::move(first)), std::move(key),
                 keymaster.member->credential->record);
}

Player& Crowd::add(WallTime began, bool is_keymaster) {
  const std::size_t index = players.size();
  const auto network = static_cast<std::uint8_t>(index / kHosts), host = static_cast<std::uint8_t>(1 + index % kHosts);
  players.push_back(
      {SigningKey::generate(rng), SessionKey::generate(rng), nullptr, Endpoint::v4(127, 1, network, host, port_)});
  Player& player = players.back();

  Credential credential;
  rng.fill(credential.id);
  credential.identity = player.identity.public_key();
  credential.serial = Serial{1};
  credential.not_before = wall_from_seconds(unix_seconds(began));
  credential.not_after = credential.not_before + 365 * 24h;
  credential.name = "played-" + std::to_string(index);
  if (is_keymaster) {
    credential.roles.emplace_back(kKeymasterRole);
    credential.draws = DrawOrigin{draw_number(began), DrawChain(player.identity, kChainLinks).tip()};
  }
  SignedCredential issued = issue_credential(authority_, cluster, credential);
  ByteVector record = join_record(issued.content, issued.signature);
  player.member = table.insert(std::move(issued), std::move(record));
  QUORUMOR_ASSERT(player.member != nullptr);
  by_id_.emplace(credential.id, &player);

  Body body;
  body.id = credential.id;
  body.endpoints = {player.address};
  body.fields = encode_body_fields(kSupportedFeatures, "crowd");
  ByteVector content = encode_body(body);
  Core core;
  core.id = credential.id;
  core.at.serial = credential.serial;
  core.at.generation = Generation{static_cast<std::uint64_t>(unix_millis(began)) << kGenerationRandomBits};
  core.session_key = player.session.public_key();
  core.body_digest = body_digest(content);
  sign_core(player, core);
  player.member->body = HeldBody(std::move(content), std::move(body));
  table.set_state(*player.member, MemberState::alive, {});
  return player;
}

void Crowd::sign_core(Player& player, const Core& core) {
  const auto content = encode_core(core);
  const Signature signature = player.identity.sign(SignDomain::core, cluster, content);
  table.set_core(*player.member, HeldCore(join_record(content, signature)));
}

// Each member sends a rumor this often, so each member also receives it this often.
void Crowd::spread(std::vector<Rumor> rumors) {
  news.push_back({std::move(rumors), retransmit_limit(Config::lan().retransmit_mult, table.size())});
}

void Crowd::add_claim(const Member& member, std::vector<Rumor>& out) {
  out.push_back({RumorKind::credential, member.credential->record, {}});
  out.push_back({RumorKind::core, member.core->record, {}});
  out.push_back({RumorKind::body, member.body->record, {}});
}

Player* Crowd::join(WallTime now) {
  if (table.full()) return nullptr;
  Player& player = add(now, false);
  std::vector<Rumor> claim;
  add_claim(*player.member, claim);
  spread(std::move(claim));
  return &player;
}

void Crowd::leave() {
  Player& player = draw_mortal();
  const std::byte* const replaced = player.member->core->record.data();
  std::erase_if(news, [replaced](const News& one) {
    return std::ranges::any_of(one.rumors, [replaced](const Rumor& rumor) { return rumor.record.data() == replaced; });
  });
  Core core = player.member->core->whole();
  ++core.at.incarnation.value;
  core.leaving = true;
  sign_core(player, core);
  table.set_state(*player.member, MemberState::left, {});
  player.is_silent = true;
  spread({{RumorKind::core, player.member->core->record, {}}});
}

void Crowd::vanish(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    vanished.push_back(&draw_mortal());
    vanished.back()->is_silent = true;
  }
  policy_.emplace(agent->id());
  policy_->on_state(agent->id(), MemberState::alive);
  for (const Player& player : players) policy_->on_state(player.member->id(), player.member->state);
  policy_->on_ring(ring);
  policy_->on_live(policy_->quorum().basis, {});
  for (const Player* const player : vanished) policy_->on_state(player->member->id(), MemberState::dead);
}

// Members pass on a quorum's accusations, and kObserverSlack more.
bool Crowd::accuse() {
  if (accused_ == vanished.size()) return false;
  Player& subject = *vanished[accused_++];
  const Coordinate& at = subject.member->core->core.at;
  std::vector<NodeId> observers;
  policy_->observers_of(subject.member->id(), observers);
  observers.resize(std::min(observers.size(), policy_->quorum().threshold + kObserverSlack));
  for (const NodeId& id : observers) {
    const Player& accuser = *find(id);
    const Coordinate& own = accuser.member->core->core.at;
    const ByteVector content = encode_accusation({id,
                                                  own.serial,
                                                  own.generation,
                                                  {ring.newest_with_key()->epoch()},
                                                  {{subject.member->id(), at.generation, at.incarnation}}});
    const Signature signature = accuser.identity.sign(SignDomain::accusation, cluster, content);
    subject.accusations.push_back(join_record(content, signature));
    spread({{RumorKind::accusation, subject.accusations.back(), {}}});
  }
  return true;
}

void Crowd::declare_deaths() {
  failed = 0;
  for (const Player* const player : std::span(vanished).first(accused_)) failed += id_prefix(player->member->id());
}

void Crowd::take(const Rumor& rumor) {
  if (rumor.kind == RumorKind::credential && agent == nullptr) {
    const auto credential = decode_credential(rumor.content());
    if (!credential || table.find(credential.value().id) != nullptr) return;
    agent = table.insert({to_vector(rumor.content()), rumor.signature(), credential.value()}, to_vector(rumor.record));
  } else if (rumor.kind == RumorKind::core && agent != nullptr) {
    const auto core = decode_core(rumor.content());
    if (core && core.value().id == agent->id()) table.set_core(*agent, HeldCore(rumor.record));
  } else if (rumor.kind == RumorKind::announcement && agent != nullptr) {
    const auto decoded = decode_announcement(rumor.content());
    if (!decoded || decoded.value().kind != AnnouncementKind::begin) return;
    // An error means that the ring holds this epoch already.
    static_cast<void>(
        ring.offer({to_vector(rumor.content()), rumor.signature(), decoded.value()}, agent->credential->record));
  }
}

bool Crowd::verify_all() const {
  const auto holds = [this](const PublicKey& key, SignDomain domain, Bytes record) {
    return verify(key, domain, cluster, content_of(record), signature_of(record));
  };
  return std::ranges::all_of(players, [&](const Player& player) {
    return holds(authority_.public_key(), SignDomain::credential, player.member->credential->record) &&
           holds(player.identity.public_key(), SignDomain::core, player.member->core->record);
  });
}

Player* Crowd::at(const Endpoint& address) noexcept {
  const auto index =
      std::to_integer<std::size_t>(address.address[2]) * kHosts + std::to_integer<std::size_t>(address.address[3]) - 1;
  return index < players.size() && players[index].address == address ? &players[index] : nullptr;
}

Player* Crowd::find(const NodeId& id) noexcept {
  const auto found = by_id_.find(id);
  return found != by_id_.end() ? found->second : nullptr;
}

Player& Crowd::draw() {
  for (;;) {
    Player& player = players[rng.below(players.size())];
    if (!player.is_silent) return player;
  }
}

Player& Crowd::draw_mortal() {
  for (;;) {
    Player& player = draw();
    if (&player != &players.front()) return player;
  }
}

}  // namespace quorumor::crowd
