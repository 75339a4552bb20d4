// Seeds of the target `state`.
#include "seeds.h"
#include "services/state/state_change.h"
#include "services/state/state_wire.h"

namespace quorumor::fuzz {

void make_state_seeds() {
  const StateChange first[] = {{"a", make_payload(std::string("1"))}, {"b", make_payload(std::string())}};
  const StateChange second[] = {{"a"}, {"svc/web:80", make_payload(std::string("up"))}};
  const StateImage image = StateImage{}.changed(first, 0).changed(second, 2);
  const auto size = static_cast<std::uint32_t>(image.size());
  const StateHead head{NodeId{std::byte{1}}, Serial{1}, Generation{2}, 4, wall_from_seconds(1), size, image.root()};
  ByteVector record = encode_state_head(head);
  save_chosen("state/head", 0, record);
  record.resize(StateHead::kRecordSize);

  StateSummary summary{7};
  summary.add(head.owner, rank_of(head));
  save_chosen("state/summary", 1, encode_state_summary(summary).bytes());

  using Type = StateMessage::Type;
  const ByteVector delta = image.delta(2);
  const StateRequest request{5, 65'536, {{head.owner, rank_of(head), 2}, {NodeId{std::byte{2}}}}};
  save_chosen("state/request", 2, encode_state_message({Type::request, request}));
  save_chosen("state/begin", 2, encode_state_message({Type::begin, {}, record, 1000, delta}));
  save_chosen("state/more", 2, encode_state_message({Type::more, {}, {}, 0, delta}));
  save_chosen("state/done", 2, encode_state_message({Type::done}));

  save_chosen("state/delta", 3, delta);
  save_chosen("state/delta_whole", 3, image.delta(0));
  save_chosen("state/delta_after_gap", 3, image.delta(4));

  const Payload results = encode_check_results({{"db", false}, {"web", true}});
  save_chosen("state/results", 6, bytes_of(results));
  save_chosen("state/delta_with_results", 3, StateImage{}.with_checks(results).delta(0));

  const ByteVector file = encode_state_file({}, image);
  save_chosen("state/file", 4, file);
  save_chosen("state/file_without_checksum", 4, Bytes(file).first(file.size() - sizeof(Digest)));

  // The copy misses more deletions than there are tombstones.
  ByteVector changes;
  for (const unsigned what : {0x01U, 0x84U}) {
    changes.insert(changes.end(), {std::byte{0}, std::byte{kStateTombstonesMax + 1}, static_cast<std::byte>(what)});
  }
  changes.insert(changes.end(), {std::byte{0}, std::byte{0}, std::byte{2}});
  save_chosen("state/changes", 5, changes);
}

}  // namespace quorumor::fuzz
