// Members that keep application data from crossing zones (membership/spread/zones.h).
#include "services/broadcast/tree.h"
#include "sim/adversary/families.h"
#include "sim/adversary/output_editor.h"
#include "sim/adversary/rewriting.h"
#include "sim/cast/own_frames.h"

namespace quorumor::sim {
namespace {

// Answers pings and knocks, so that others keep choosing it as their link to its zone. It passes on no rumor, no id and
// no chunk, and takes part in no sync: it neither sends anything across nor spreads what has come across.
class ZoneBlocker final : public OutputEditor {
 public:
  using OutputEditor::OutputEditor;

 private:
  bool edit_output(Index liar, const NodeCore&, Output& output, Buffers& buffers) override {
    if (auto* const datagram = std::get_if<Transmit>(&output)) return censor(liar, *datagram, buffers);
    const auto* const request = std::get_if<StreamRequest>(&output);
    if (request == nullptr || request->action != StreamRequest::Action::send) return true;
    count();
    return false;
  }

  // Removes what the datagram tells of others. Returns false if it is not to be sent at all.
  bool censor(Index liar, Transmit& t, Buffers& bytes) {
    const Message* const message = frame_.open_message(world(), liar, world().destination(liar, t.to), t.datagram);
    if (message == nullptr) return true;
    if (message->kind == kTreeMessage) {
      const auto tree = decode_tree_message(message->payload);
      if (tree && (tree->kind == TreeMessage::Kind::push || tree->kind == TreeMessage::Kind::ids)) {
        count();
        return false;
      }
    }
    Message censored = *message;
    censored.rumors.clear();
    for (const Rumor& rumor : message->rumors) {
      if (owner_of(rumor) == world().id(liar)) censored.rumors.push_back(rumor);
    }
    if (!message->notes.find(NoteTag::tree_ids).empty()) {
      censored.notes = {};
    } else if (censored.rumors.size() == message->rumors.size()) {
      return true;
    }
    count();
    t.datagram = bytes.emplace_back(frame_.replace(censored));
    return true;
  }

  OwnFrame frame_;
};

}  // namespace

std::unique_ptr<Adversary> make_zone_blocker(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<ZoneBlocker>(part, std::move(context));
}

}  // namespace quorumor::sim
