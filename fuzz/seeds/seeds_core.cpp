// Scripts for the target `core` (core_script.h): each step, setting and adversary once, and stories that need several
// steps in the right order.
#include "core_script.h"
#include "seeds.h"
#include "sim/adversary/adversary.h"

#include "wire/messages/message_samples.h"

namespace quorumor::fuzz {
namespace {

using enum CoreScript::Setting;
using Steps = std::vector<CoreScript::Step>;

constexpr std::uint8_t kOne = 57, kFive = 127, kTen = 179, kTwenty = 254;  // probe periods
constexpr std::uint8_t kWiped = 3;

void save_script(const std::string& name, std::uint8_t nodes, int settings, Steps steps, std::size_t adversary = 0) {
  const CoreScript script{nodes, static_cast<std::uint8_t>(adversary), static_cast<std::uint16_t>(settings),
                          std::move(steps)};
  save("core/" + name, script.write());
}

void save_stories() {
  const CoreScript::Step look{Do::inspect, 0, kFive}, look_later{Do::inspect, 0, kTwenty};
  save_script("death_and_return", 5, lan, {{Do::crash, 4, kOne, kTwenty}, look, look, look, look, look});
  save_script("return_without_disk", 4, 0, {{Do::crash, 3}, {Do::restart, 3, kTen, kWiped}, look});
  save_script("cut_off", 4, lan, {{Do::cut, 0x00, 0, kTwenty}, {Do::burst, 1, kOne, 20}, look_later, look});
  save_script("missed_events", 3, lan, {{Do::cut, 0x22, 0, kFive}, {Do::burst, 1, 10, 20}, look, look});
  save_script("eviction", 4, lan, {{Do::revoke, 3, kOne}, {Do::rotate, 0, kOne}, {Do::retire, 0, kFive}, look_later});
  save_script("forgotten", 4, wan | forgetful, {{Do::leave, 2}, {Do::crash, 3}, look_later, {Do::restart, 3, kTwenty}});
  save_script("forced_out", 3, lan,
              {{Do::crash, 2}, {Do::force_leave, 0x20, kOne}, look, {Do::forget, 0x20}, {Do::restart, 2}, look});
  save_script("forked", 4, lan | two_keymasters,
              {{Do::cut, 0x11, kOne, kFive}, {Do::rotate, 0, kOne}, {Do::rotate, 1}, look, {Do::rotate, 1, kFive}});
  save_script("clock_behind", 3, wan,
              {{Do::rotate, 0, kOne}, {Do::skew, 0xe0, kOne, kFive}, {Do::rotate, 0, kOne}, look_later});
  save_script("clock_ahead", 4, lan, {{Do::skew, 0xe0, kOne, kTwenty}, {Do::rotate, 0, kOne}, look});
  save_script("agreed", 5, lan, {{Do::propose, 0, kOne, 0b00001}, {Do::propose, 0, kOne, 0b11110}});
  save_script("full_disk", 3, lan, {{Do::disk, 0, kOne, 100}, {Do::rotate, 0, kOne}, {Do::retune, 0, kFive}});
  Steps behind{{Do::cut, 0x33, 0, kTen}};
  behind.insert(behind.end(), 20, {Do::rotate, 0, 36});
  behind.insert(behind.end(), {look, look, {Do::adopt, 3}});
  save_script("left_behind", 4, wan, behind);
}

}  // namespace

void make_core_seeds() {
  for (unsigned kind = 0; kind < kStepKinds; ++kind) {
    save_script("step_" + std::to_string(kind), 3, lan, {{static_cast<Do>(kind), 0x10, kOne, 40}});
  }
  for (unsigned bit = 0; bit < CoreScript::kSettings; ++bit) {
    save_script("setting_" + std::to_string(bit), 3, 1 << bit, {{Do::join}});
  }
  const auto behaviours = sim::behaviours();
  for (std::size_t i = 0; i < behaviours.size(); ++i) {
    save_script(std::string(behaviours[i].name), 4, lan | two_keymasters, {{Do::sync, 0x10, kOne}}, i + 1);
  }
  auto rng = test::test_rng("seeds of worlds");
  for (const std::size_t length : {20U, 200U}) {
    const ByteVector tape = test::random_bytes(rng, length);
    save("core/tape_" + std::to_string(length), CoreScript{7, 0, 0, {{Do::event, 0, kOne}}, tape}.write());
  }
  save_stories();
}

}  // namespace quorumor::fuzz
