// Members that falsify every position that they send, their own and those that they report, and claim to have no error.
#include "services/coordinates/coordinate_note.h"
#include "sim/adversary/families.h"

namespace quorumor::sim {
namespace {

// Runs as one more service in each liar's process, after the honest ones, and rewrites their note.
class CoordinateForger : public Scheme, private Service {
 public:
  using Scheme::Scheme;

 protected:
  virtual void falsify(Position& position) = 0;
  double delay_us() const { return std::chrono::duration<double, std::micro>(part().delay).count(); }

 private:
  static constexpr ServiceDeclaration kForger{.name = "coordinate-forger"};

  void prepare(Index liar) override {
    Services& services = CoreAccess::impl(world().core(liar)).state.services;
    on_stop([&world = world(), liar, boot = world().boot(liar), honest = services] {
      if (world.boot(liar) == boot) CoreAccess::impl(world.core(liar)).state.services = honest;
    });
    services.add(kForger, *this);
  }

  void fill_notes(const Member& /*to*/, MessageKind /*kind*/, Notes& notes) override {
    auto note = decode_coordinate_note(notes.find(NoteTag::coordinate));
    if (!note) return;
    forge(note->own);
    if (note->report) forge(note->report->position);
    ByteArray<CoordinateNote::kBytesMax> buffer{};
    Notes forged;
    forged.add(NoteTag::coordinate, encode_coordinate_note(*note, buffer));
    for (const NoteTag tag : {NoteTag::view, NoteTag::tree_ids}) forged.add(tag, notes.find(tag));
    notes = forged;
    count();
  }

  void forge(PackedPosition& packed) {
    Position position = packed.position();
    falsify(position);
    packed = PackedPosition::pack(position, 0);
  }
};

class AbsurdCoordinates final : public CoordinateForger {
 public:
  using CoordinateForger::CoordinateForger;

 private:
  void falsify(Position& position) override {
    for (double& component : position.point)
      component = delay_us() * (static_cast<double>(draw_below(2001)) / 1000 - 1);
  }
};

// All liars drift the same way, so that they agree with one another.
class DriftingCoordinates final : public CoordinateForger {
 public:
  using CoordinateForger::CoordinateForger;

 private:
  void begin() override { since_ = world().now(); }
  void falsify(Position& position) override {
    position.point[0] += delay_us() * std::chrono::duration<double>(world().now() - since_).count() / 1000;
  }

  Instant since_;
};

}  // namespace

std::unique_ptr<Adversary> make_coordinate_liar(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<AbsurdCoordinates>(part, std::move(context));
}
std::unique_ptr<Adversary> make_coordinate_drifter(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<DriftingCoordinates>(part, std::move(context));
}

}  // namespace quorumor::sim
