// Messages of a lying voter, and the notes on its pings, written as for `insider`. A datagram is a message of agreed
// views: it gets the listener's view number if it states none, and a valid signature. Every other way is a ping, and
// sets the notes of pings and acks. No input may end a process, or make honest members hold different views under one
// number.
#include "services/views/views.h"
#include "services/coordinates/coordinate_note.h"
#include "services/views/operations.h"
#include "sim/world/authority.h"

#include "insider.h"
#include "sim/memo/memo.h"
#include "sim/world/process.h"
#include "target.h"

using namespace quorumor;

namespace {

constexpr std::size_t kViewMessagesMax = 32;

ViewPtr view_held_by(const sim::World& world, sim::World::Index node) {
  return CoreAccess::impl(world.peek(node)).state.services.get<Views>().view();
}

void order_views(sim::World& world) {
  std::vector<ViewMember> members;
  members.reserve(world.size());
  for (sim::World::Index i = 0; i < world.size(); ++i)
    members.push_back(ViewMember::of(world.credential(i).credential));
  const ViewPtr first = first_view(kOrderedEraMin, 100'000, {}, members);
  const ByteVector order = encode_view_order(sign_view_order(world.authority(), world.cluster(), first));
  QUORUMOR_ASSERT(!sim::bring(world, fuzz::kListener, [&](NodeCore& core) {
    return core.call(world.now(), TakeViewOrder{make_payload(Bytes(order))});
  }));
  world.run_for(200ms);
}

void say_to_voter(sim::World& world, Bytes payload) {
  auto message = decode_view_message(payload);
  if (!message) return;
  QUORUMOR_ASSERT(equal(encode_view_message(*message), payload));
  const ViewPtr view = view_held_by(world, fuzz::kListener);
  if (message->held.era == 0) message->held = view->number;
  sim::with_core(world, fuzz::kInsider, [&](auto& core) {
    if (auto* const proposal = std::get_if<ViewMessage::Proposal>(&message->body)) {
      if (!proposal->change.empty()) proposal->value = change_value(*view, proposal->change);
      proposal->signature = statement_of(message->held, *proposal).sign(core.state.identity, world.cluster());
    } else if (auto* const vote = std::get_if<ViewMessage::Vote>(&message->body)) {
      vote->signature = statement_of(message->held, *vote).sign(core.state.identity, world.cluster());
    }
    core.state.services.template get<Views>().send(world.id(fuzz::kListener), *message);
  });
}

// Runs after the liar's honest services, and replaces their notes.
struct NoteForger final : Service {
  static constexpr ServiceDeclaration kDeclaration{.name = "note-forger"};
  void fill_notes(const Member& /*to*/, MessageKind /*kind*/, Notes& honest) override { honest = notes; }
  Notes notes;
};

void ping_with_notes(sim::World& world, Notes& notes, Bytes encoded) {
  if (!notes.assign(encoded)) return;
  if (const auto note = decode_coordinate_note(notes.find(NoteTag::coordinate))) {
    ByteArray<CoordinateNote::kBytesMax> buffer{};
    QUORUMOR_ASSERT(equal(encode_coordinate_note(*note, buffer), notes.find(NoteTag::coordinate)));
  }
  sim::with_core(world, fuzz::kInsider, [&](auto& core) {
    Message& ping = core.sender.blank(MessageKind::ping);
    core.sender.send(*core.state.table.find(world.id(fuzz::kListener)), ping, Sender::bare());
  });
}

}  // namespace

FUZZ_TARGET(views) {
  sim::set_fast_crypto(true);
  NoteForger forger;
  sim::World world(fuzz::kInsiderSeed, sim::kChainLinksShort);
  fuzz::form_insiders_cluster(world);
  order_views(world);
  CoreAccess::impl(world.core(fuzz::kInsider)).state.services.add(NoteForger::kDeclaration, forger);
  for (const fuzz::Said& said : fuzz::read_said(input, kViewMessagesMax)) {
    if (said.way == fuzz::Said::Way::datagram) {
      say_to_voter(world, said.plain);
    } else {
      ping_with_notes(world, forger.notes, said.plain);
    }
    world.run_for(20ms * (1 + said.again % 8));
  }
  world.run_for(1s);
  const ViewPtr one = view_held_by(world, fuzz::kListener), other = view_held_by(world, 2);
  QUORUMOR_ASSERT(one && other && (one->number != other->number || one->digest == other->digest));
  fuzz::note_outcome(world.trace_hash());
}
