#include "services/keys/protection/history_file.h"

#include "base/magics.h"

namespace quorumor {
namespace {

constexpr std::string_view kHistoryDomain = "quorumor parameters";
constexpr unsigned kUnprovenFlag = 1, kSignerRevokedFlag = 2;

std::optional<ParameterChange> read_parameter_change(Reader& in) {
  const std::uint8_t number = in.u8();
  if (number >= kParameters.size()) return std::nullopt;
  ParameterChange change{.parameter = kParameters[number]};
  change.before = in.u32();
  change.after = in.u32();
  change.epoch = Epoch{in.u64()};
  change.signer = in.array<sizeof(NodeId)>();
  change.serial = Serial{in.u64()};
  change.name = as_text(in.bytes8());
  const unsigned flags = in.u8();
  change.is_unproven = (flags & kUnprovenFlag) != 0;
  change.is_revoked = (flags & kSignerRevokedFlag) != 0;
  const bool is_sound = is_in_range(change.parameter, change.before) && is_in_range(change.parameter, change.after) &&
                        (change.name.empty() || is_valid_member_name(change.name)) &&
                        flags <= (kUnprovenFlag | kSignerRevokedFlag);
  return is_sound ? std::optional(std::move(change)) : std::nullopt;
}

}  // namespace

ByteVector encode_history(const ClusterId& cluster, const ParameterHistory::Stored& history) {
  ByteVector file(kHistoryFileBytesMax);
  ContainerWriter out(file, kParametersMagic);
  out.raw(cluster);
  out.raw(history.term);
  out.u64(history.first.value);
  out.u64(history.epoch.value);
  out.raw(history.digest);
  for (const Parameter parameter : kParameters) out.u32(history.values[parameter]);
  out.u8(static_cast<std::uint8_t>(history.changes.size()));
  for (const ParameterChange& change : history.changes) {
    out.u8(static_cast<std::uint8_t>(change.parameter));
    out.u32(change.before);
    out.u32(change.after);
    out.u64(change.epoch.value);
    out.raw(change.signer);
    out.u64(change.serial.value);
    out.bytes8(as_bytes(change.name));
    out.u8(static_cast<std::uint8_t>((change.is_unproven ? kUnprovenFlag : 0) |
                                     (change.is_revoked ? kSignerRevokedFlag : 0)));
  }
  return to_vector(Bytes(file).first(out.close(kHistoryDomain)));
}

std::optional<ParameterHistory::Stored> decode_history(const ClusterId& cluster, Bytes file) {
  ContainerReader in(file, kHistoryDomain);
  if (in.magic() != kParametersMagic || in.array<sizeof(ClusterId)>() != cluster) return std::nullopt;
  ParameterHistory::Stored history;
  history.term = in.array<sizeof(ClusterId)>();
  history.first = Epoch{in.u64()};
  history.epoch = Epoch{in.u64()};
  history.digest = in.array<sizeof(Digest)>();
  for (const Parameter parameter : kParameters) {
    history.values[parameter] = in.u32();
    if (!is_in_range(parameter, history.values[parameter])) return std::nullopt;
  }
  const std::size_t count = in.u8();
  if (count > ParameterHistory::kChangesMax) return std::nullopt;
  while (history.changes.size() < count) {
    auto change = read_parameter_change(in);
    if (!change) return std::nullopt;
    history.changes.push_back(std::move(*change));
  }
  return in.finish() ? std::optional(std::move(history)) : std::nullopt;
}

}  // namespace quorumor
