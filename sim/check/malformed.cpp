// What an honest member sends, an honest member can read: no short frame that an honest member sealed is dropped as
// malformed by an honest one. (Whoever sealed it is named by the frame itself: its sender's key opens it, whatever
// address it came from.) Excused: frames that begin with an introduction, which anybody with an epoch's key can make.
// Nor does an honest member make a message that it cannot send, because every receiver would drop it: a question that
// is never asked is lost as well, and in silence. Services count a payload that they cannot read as
// unexpected: that is a violation for the messages of application data.
#include "services/broadcast/broadcast.h"
#include "services/messages/messages.h"
#include "services/state/state_wire.h"
#include "sim/cast/own_frames.h"
#include "sim/check/parts.h"

namespace quorumor::sim {
namespace {

class Malformed final : public Checker {
 public:
  explicit Malformed(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "honest-readable"; }

  void on_delivery(const Stage& stage, World::Index, World::Index to, Bytes datagram) override {
    const NodeParts& state = look_into(stage.world, to);
    before_ = count(state);
    unexpected_before_ = count_unexpected(state);
    prefix_.reset();
    const auto head = parse_head(datagram);
    if (!stage.cast.is_honest(to) || !head || head.value().type != kShortType) return;
    const Keyring::Entry* under = state.ring.find_tag(head.value().tag);
    if (under == nullptr) return;
    prefix_ = unmask_short(datagram, state.id(), under->secrets).sender_prefix;
  }

  void on_delivered(const Stage& stage, World::Index, World::Index to, Bytes datagram) override {
    const NodeParts& state = look_into(stage.world, to);
    const bool is_malformed = count(state) != before_;
    if (!in_force(prefix_.has_value()) || (!is_malformed && count_unexpected(state) == unexpected_before_)) return;
    World::Index sealed_by = World::kNobody;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (id_prefix(stage.world.id(i)) == *prefix_) sealed_by = i;
    }
    if (sealed_by == World::kNobody || !stage.cast.is_honest(sealed_by)) return;
    if (!is_malformed && !is_application_data(stage.world, sealed_by, to, datagram)) return;
    violated(stage, name_of(stage, to) + " cannot read a message that " + name_of(stage, sealed_by) + " sealed",
             shared_->trace.window(stage, to, sealed_by));
  }

  void on_second(const Stage& stage) override {
    unsound_.resize(stage.cast.size());
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.world.is_running(i)) continue;
      const std::uint64_t made = look_into(stage.world, i).counters.messages_unsound;
      if (made > unsound_[i] && stage.cast.is_honest(i)) {
        violated(stage, name_of(stage, i) + " made a message that nobody could read",
                 shared_->trace.window(stage, i, i));
      }
      unsound_[i] = made;
    }
  }

 private:
  static std::uint64_t count(const NodeParts& state) {
    return state.counters.dropped[static_cast<std::size_t>(DropReason::malformed)];
  }

  static std::uint64_t count_unexpected(const NodeParts& state) {
    return state.counters.dropped[static_cast<std::size_t>(DropReason::unexpected)] - state.counters.frames_of_evicted;
  }

  static bool is_application_data(const World& world, World::Index from, World::Index to, Bytes datagram) {
    if (!world.is_running(from)) return false;
    OwnFrame frame;
    const Message* const message = frame.open_message(world, from, to, datagram);
    return message != nullptr &&
           (message->kind == kTreeMessage || message->kind == kLetterMessage || message->kind == kStateMessage);
  }

  SharedPtr shared_;
  std::uint64_t before_ = 0, unexpected_before_ = 0;
  std::vector<std::uint64_t> unsound_;   // by member: messages that its process could not send
  std::optional<std::uint64_t> prefix_;  // of the sender, as the frame says
};

}  // namespace

std::unique_ptr<Checker> malformed_checker(SharedPtr shared) { return std::make_unique<Malformed>(std::move(shared)); }

}  // namespace quorumor::sim
