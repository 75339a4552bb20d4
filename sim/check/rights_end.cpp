// Once a node has an order, nothing that the order takes away reaches its application. This holds with and without
// [[allow]] rules. The checker reads the signed records that the node holds, and never asks services/access.
#include "services/messages/operations.h"
#include "services/renewal/renewals.h"
#include "services/state/operations.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>

namespace quorumor::sim {
namespace {

class RightsEnd final : public Checker {
 public:
  std::string_view promise() const noexcept override { return "rights-end"; }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    if (event.from == kFarPool || !stage.cast.is_honest(event.from) || signed_under_.size() == kEventsMax) return;
    signed_under_[{event.from, event.generation, event.sequence}] = stage.world.peek(event.from).credential();
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    const Delivery& event = r.delivery;
    const bool is_data = event.kind == Event::Kind::user_event || event.kind == Event::Kind::query ||
                         event.kind == kMessageNotice || event.kind == kCallNotice;
    if (!is_data || event.senders.empty() || !event.origin_pool.empty() || !stage.cast.is_honest(r.node)) return;
    const auto sender = stage.world.find(event.id);
    if (!sender) return;
    in_force();
    std::vector<Credential> needed = credentials_at(stage, r.node, event.id);
    Serial serial = needed.empty() ? stage.world.credential(*sender).credential.serial : needed.front().serial;
    const auto sent = signed_under_.find({*sender, event.generation, event.sequence});
    if (event.kind == Event::Kind::user_event && sent != signed_under_.end()) {
      serial = sent->second.serial;
      needed.push_back(sent->second);
    } else if (const auto* const held = CoreAccess::impl(stage.world.peek(r.node))
                                            .events.store.find({event.id, {event.generation, event.sequence}});
               held != nullptr && event.kind != kMessageNotice && event.kind != kCallNotice) {
      serial = held->serial;
    }
    check_signer(stage, r, 0, *sender, serial, needed);
    // Only the product knows which statements of the other signers it has counted.
    const Signatures* const signatures = signatures_of(event);
    for (std::size_t i = 1; signatures != nullptr && i < event.senders.size(); ++i) {
      const SignedUnder& under = signatures->of_senders[i];
      const auto other = stage.world.find(under.id);
      if (other) check_signer(stage, r, i, *other, under.serial, credentials_at(stage, r.node, under.id));
    }
  }

  void on_second(const Stage& stage) override {
    for (World::Index owner = 0; owner < stage.cast.size(); ++owner) {
      if (!stage.cast[owner].revoked && !stage.world.is_left_out(owner)) continue;
      for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
        if (reader != owner && stage.cast.is_reader(reader) && stage.world.is_running(reader))
          check_state(stage, reader, owner);
      }
    }
  }

 private:
  static constexpr std::size_t kEventsMax = 4096;

  void check_signer(const Stage& stage, const Recorded& r, std::size_t index, World::Index signer, Serial serial,
                    const std::vector<Credential>& needed) {
    const auto report = [&](const std::string& why) {
      violated(stage, name_of(stage, r.node) + " delivers " + r.delivery.topic + " of " + name_of(stage, signer) + why,
               {});
    };
    if (const char* const order = order_against(stage, r.node, signer, serial))
      report(std::string(" despite ") + order);
    for (const Credential& credential : needed) {
      for (const std::string& role : r.delivery.senders[index].roles) {
        if (credential.serial < serial || credential.has_role(role)) continue;
        report(" with the role " + role + ", which serial " + std::to_string(credential.serial.value) + " lacks");
      }
    }
  }

  void check_state(const Stage& stage, World::Index reader, World::Index owner) {
    const Member* const member = held_by(stage.world, reader, stage.world.id(owner));
    const char* const order =
        member != nullptr ? order_against(stage, reader, owner, member->newest_serial()) : nullptr;
    if (order == nullptr || stage.world.peek(reader).read(ReadStates{to_hex(member->id()), ""}).empty()) return;
    violated(stage, name_of(stage, reader) + " shows the state of " + name_of(stage, owner) + " despite " + order, {});
  }

  // The one in force comes first, if the reader lists the member.
  static std::vector<Credential> credentials_at(const Stage& stage, World::Index reader, const NodeId& id) {
    std::vector<Credential> out;
    if (const Member* const member = held_by(stage.world, reader, id)) {
      out.push_back(member->credential->whole());
      if (member->renewal() != nullptr) out.push_back(member->renewal()->whole());
    }
    if (const auto* const stored = look_into(stage.world, reader).services.get<Renewals>().store().find(id)) {
      out.push_back(decode_credential(content_of(stored->record)).value());
    }
    return out;
  }

  // The reader's order that ends all that the sender has signed under this serial; nullptr if it has none.
  static const char* order_against(const Stage& stage, World::Index reader, World::Index sender, Serial serial) {
    const World& world = stage.world;
    const NodeParts& state = look_into(world, reader);
    const Credential& own = world.credential(sender).credential;
    const Rumor revocation = state.verdicts.revocation_of(own.id);
    if (!revocation.record.empty() && decode_revocation(revocation.content()).value().serial >= serial)
      return "its revocation";
    const Serial highest{std::numeric_limits<std::uint64_t>::max()};
    if (state.verdicts.is_evicted(own.id, own.identity, highest) && state.verdicts.proof_of(own.id).record.empty())
      return "its ban";
    const std::uint32_t term = state.authorities.term().number;
    return world.term_of(sender) < term && !world.is_listed(sender, term) ? "a succession that omits it" : nullptr;
  }

  std::map<std::tuple<World::Index, Generation, Sequence>, Credential> signed_under_;
};

}  // namespace

std::unique_ptr<Checker> rights_end_checker() { return std::make_unique<RightsEnd>(); }

}  // namespace quorumor::sim
