// Seeds of the target `views`.
#include "insider.h"
#include "seeds.h"
#include "services/coordinates/coordinate_note.h"
#include "services/views/view_message.h"

namespace quorumor::fuzz {

void make_view_seeds() {
  const auto save_messages = [](const std::string& name, const std::vector<ViewMessage::Body>& bodies) {
    ByteVector out;
    for (const auto& body : bodies) append_said(out, {Said::Way::datagram, 2, encode_view_message({{}, body})});
    save("views/" + name, out);
  };
  const ByteVector change = encode_view_change({.seed = {std::byte{1}}});
  const Digest value{std::byte{7}};
  std::vector<ViewMessage::Body> ballots;
  for (std::uint32_t round = 0; round < 3; ++round) {
    ballots.emplace_back(ViewMessage::Proposal{.round = round, .change = change});
    ballots.emplace_back(ViewMessage::Vote{ViewStatement::Kind::prevote, round, value});
    ballots.emplace_back(ViewMessage::Vote{ViewStatement::Kind::prevote, round, {}});
    ballots.emplace_back(ViewMessage::Vote{ViewStatement::Kind::precommit, round, {}});
  }
  save_messages("ballots", ballots);
  save_messages("checks", {ViewMessage::Notice{}, ViewMessage::Check{1}, ViewMessage::Reply{1, value, true}});
  save_messages("parcels", {ViewMessage::Request{1, 0, {Parcel::Kind::order, {2, 1}}},
                            ViewMessage::Request{2, 0, {Parcel::Kind::step, {2, 2}}}, ViewMessage::Backed{1, value},
                            ViewMessage::Part{1, 0, static_cast<std::uint32_t>(change.size()), change}});

  Notes notes;
  ByteArray<CoordinateNote::kBytesMax> buffer{};
  notes.add(NoteTag::coordinate, encode_coordinate_note({PackedPosition::pack({{900, -40}, 70}, 2), 5}, buffer));
  notes.add(NoteTag::view, encode_view_note({2, 9}));
  notes.add(NoteTag::tree_ids, as_bytes("12345678"));
  ByteVector ping;
  append_said(ping, {Said::Way::relayed, 0, notes.bytes()});
  save("views/notes", ping);
}

}  // namespace quorumor::fuzz
