#include "sim/cast/application.h"

#include "services/state/operations.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"

#include <charconv>

namespace quorumor::sim {
namespace {

constexpr std::string_view kDataPrefix = "data-";
constexpr std::string_view kQueryPrefix = "query-";

}  // namespace

std::optional<TestData> TestData::parse(std::string_view name) {
  if (!name.starts_with(kDataPrefix)) return std::nullopt;
  TestData out;
  const char* const end = name.data() + name.size();
  const char* const dash = std::from_chars(name.data() + kDataPrefix.size(), end, out.serial).ptr;
  if (dash != end) std::from_chars(dash + 1, end, out.size);
  if (out.size > limits::kLargePayload || out.name() != name) return std::nullopt;
  return out;
}

std::string TestData::name() const {
  return std::string(kDataPrefix) + std::to_string(serial) + "-" + std::to_string(size);
}

std::string TestData::bytes() const {
  ByteArray<32> seed{};
  store_le(seed.data(), serial);
  std::string out(size, '\0');
  Drbg(seed, "test data").fill(std::as_writable_bytes(std::span(out)));
  return out;
}

std::optional<TestQuery> TestQuery::parse(std::string_view name) {
  const auto data = name.starts_with(kQueryPrefix) ? TestData::parse(name.substr(kQueryPrefix.size())) : std::nullopt;
  return data ? std::optional(TestQuery{data->serial, data->size}) : std::nullopt;
}

std::string TestQuery::name() const { return std::string(kQueryPrefix) + TestData{serial, answer_size}.name(); }

std::string TestQuery::answer_of(World::Index member) const {
  return TestData{serial % 2 == 1 ? serial : serial + (std::uint64_t{member} << 32), answer_size}.bytes();
}

bool is_in_zone(const World& world, World::Index member, std::string_view zone) {
  return zone.empty() || world.credential(member).credential.zone == zone;
}

bool is_corrupt(const Delivery& event) {
  const auto data = TestData::parse(event.topic);
  return data && as_text(event.data()) != data->bytes();
}

HeldState held_state(const World& world, World::Index reader, World::Index owner) {
  const std::vector<StateView> views = world.peek(reader).read(ReadStates{to_hex(world.id(owner)), ""});
  return views.empty() ? HeldState{} : held_state(views.front());
}

HeldState held_state(const StateView& view) {
  std::string all;
  for (const auto& [key, value] : view.values) {
    if (guard_of(key) != Guard::none) continue;
    all += std::to_string(key.size()) + ":" + key + std::to_string(value->size()) + ":" + *value;
  }
  if (all.empty()) return {};
  return {view.generation, view.version, event_payload_digest(as_bytes(all))};
}

bool shows_state_of(const World& world, World::Index reader, World::Index owner) {
  const Member* const member = held_by(world, reader, world.id(owner));
  return member != nullptr && member->state != MemberState::evicted && !member->superseded;
}

std::optional<std::pair<World::Index, World::Index>> find_split_state(const Stage& stage, World::Index owner) {
  const World& world = stage.world;
  const auto is_joined = [&](World::Index i) { return world.is_running(i) && look_into(world, i).joined; };
  const bool is_gone = !is_joined(owner) || stage.cast[owner].revoked;
  std::optional<std::pair<World::Index, Digest>> first;
  for (World::Index step = 0; step < stage.cast.size(); ++step) {
    const World::Index reader = (owner + step) % stage.cast.size();
    if (!stage.cast.is_reader(reader) || !is_joined(reader) || (is_gone && reader == owner)) continue;
    if (!shows_state_of(world, reader, owner)) continue;
    const HeldState held = held_state(world, reader, owner);
    if (!first) first = {reader, held.content};
    if (held.content != first->second) return std::pair{first->first, reader};
  }
  return std::nullopt;
}

}  // namespace quorumor::sim
