// The decoders of member state, chosen by the first byte. Whatever one accepts must encode to the same bytes, or to the
// same image. One choice is a list of changes: a copy that follows by deltas must match a plain map.
#include "crypto/primitives/container.h"
#include "input.h"
#include "services/state/state_change.h"
#include "services/state/state_wire.h"
#include "target.h"

#include <map>

using namespace quorumor;

namespace {

void check_head(Bytes input) {
  if (const auto head = decode_state_head(input)) QUORUMOR_ASSERT(equal(encode_state_head(*head), input));
}

void check_summary(Bytes input) {
  const auto summary = decode_state_summary(input);
  if (!summary) return;
  const EncodedStateSummary encoded = encode_state_summary(*summary);
  QUORUMOR_ASSERT(encoded.size <= input.size() && equal(encoded.bytes(), input.first(encoded.size)));
}

void check_channel_message(Bytes input) {
  if (const auto message = decode_state_message(input)) QUORUMOR_ASSERT(equal(encode_state_message(*message), input));
}

void check_results(Bytes input) {
  const auto results = decode_check_results(input);
  if (!results) return;
  QUORUMOR_ASSERT(input.size() <= kCheckResultsSizeMax && equal(bytes_of(encode_check_results(*results)), input));
}

// An accepted image must be one that this node can pass on and store.
void check_image(const std::optional<StateImage>& image) {
  if (!image) return;
  QUORUMOR_ASSERT(image->delta_size(0) <= state_delta_max(image->size()));
  check_results(bytes_of(image->checks()));
  const auto again = decode_state_file({}, encode_state_file({}, *image));
  QUORUMOR_ASSERT(again && again->root() == image->root() && again->changes_to(*image).empty());
}

void check_delta(Bytes input) {
  const StateChange held[] = {{"a", make_payload(std::string("1"))}, {"b", make_payload(std::string())}};
  check_image(StateImage{}.changed(held, 0).patched(input));
}

// The input is tried as it is, and with a valid checksum.
void check_state_file(Bytes input) {
  check_image(decode_state_file({}, input));
  ByteVector file(input.size() + sizeof(Digest));
  ContainerWriter writer(file, as_text(input));
  writer.close("quorumor state file");
  check_image(decode_state_file({}, file));
}

// Three bytes a step: the first key, how many more, and what happens to them. Each step costs as much as the whole
// image, so there are few. The copy misses the steps with the top bit set.
void check_changes(Bytes input) {
  constexpr std::size_t kStepsMax = 10, kKeys = kStateTombstonesMax + 8;
  StateImage owner, copy;
  std::map<std::string, std::string> model;
  Reader reader(input.first(std::min(input.size(), 3 * kStepsMax)));
  while (reader.left() >= 3) {
    const unsigned first = reader.u8(), more = reader.u8() % kKeys, what = reader.u8();
    const Payload value = (what & 4) != 0 ? nullptr : make_payload(std::string(what % 4, 'v'));
    std::vector<StateChange> changes;
    for (unsigned i = first; i <= first + more; ++i) {
      const std::string key = std::to_string(i % kKeys);
      changes.push_back({key, value});
      value ? void(model[key] = *value) : void(model.erase(key));
    }
    owner = owner.changed(changes, owner.last());
    if ((what & 0x80) != 0) continue;
    const auto patched = copy.patched(owner.delta(copy.last()));
    QUORUMOR_ASSERT(patched && patched->root() == owner.root() && patched->keys() == model.size());
    copy = *patched;
  }
  for (const auto& [key, value] : model) QUORUMOR_ASSERT(owner.find(key) && *owner.find(key) == value);
}

}  // namespace

FUZZ_TARGET(state) {
  static constexpr void (*kChecks[])(Bytes) = {check_head,       check_summary, check_channel_message, check_delta,
                                               check_state_file, check_changes, check_results};
  const std::size_t chosen = fuzz::choose(input, std::size(kChecks));
  kChecks[chosen](input);
}
