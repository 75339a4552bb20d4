#include "services/events/missed_events.h"

#include "membership/parts/names.h"
#include "services/operations/notice.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

std::string loss_text(Loss loss, const std::string& name) {
  const std::string missed = "missed events of " + name;
  switch (loss) {
    case Loss::unknown: break;
    case Loss::not_received: return missed + ": no member that this node reaches has them any more";
    case Loss::no_payload: return missed + ": a payload did not arrive in time";
    case Loss::no_room: return missed + ": their TTL ended before the application had room for them";
    case Loss::overtaken: return missed + ": they arrived after a later event had been delivered";
    case Loss::below_quorum: return missed + ": a quorum event had too few signers after the quorum rose";
  }
  return "perhaps " + missed + ": this node cannot tell what that member has sent while they were out of touch";
}

// A gateway's own events carry those of other pools.
bool is_admitted_gateway(const Principal& sender, const AllowRules& rules) {
  const auto names_pool = [](const AllowRule& rule) {
    return std::ranges::any_of(rule.from, [](const AllowTerm& term) { return !term.pool.empty(); });
  };
  return std::ranges::count(sender.roles, "gateway") > 0 && std::ranges::any_of(rules.all(), names_pool);
}

}  // namespace

NoticeType missed_notice_type() {
  const auto fill_input = [](const Report& notice, const HandlerInput& out) {
    out.environment.push_back("QUORUMOR_FROM=" + notice->name);
    out.environment.push_back("QUORUMOR_FROM_ID=" + to_hex(notice->id));
  };
  return {.kind = kMissedNotice,
          .name = "missed",
          .text =
              "Events of this member can no longer be delivered here. The reason starts with `perhaps` if the node "
              "cannot know. Only for senders that the rules admit, and at most once for each member in 10 s.",
          .backlog = Backlog::stored,
          .fill_input = fill_input};
}

MissedEvents::MissedEvents(const Needs& needs, EventCounters counters, const EventStore& store, const EventGate& gate)
    : s_(needs), counters_(counters), store_(store), gate_(gate) {
  gate.inbox.on_below_quorum = [this](const Delivery& event) { report(event.id, event.name, Loss::below_quorum); };
}

std::optional<Signatory> MissedEvents::find_signatory(const NodeId& sender) const {
  const EventStore::Origin* const origin = store_.origin(sender);
  std::optional<Signatory> out = gate_.access.find_signatory(sender);
  if (!out && origin != nullptr) {
    out = gate_.access.rights.signatory_of(*origin->credential, origin->credential->credential.serial);
  }
  return out && gate_.access.rights.judge(out->under, out->rights) ? out : std::nullopt;
}

bool MissedEvents::concerns(const NodeId& sender) const {
  const std::optional<Signatory> signatory = find_signatory(sender);
  if (!signatory) return false;
  const Access& access = gate_.access;
  const bool needs_rule = access.has_handlers() && !access.is_trusted(signatory->rights) && sender != s_.id();
  const auto uncovered = needs_rule ? AllowRules::Uncovered::refused : AllowRules::Uncovered::accepted;
  return access.rules().reach({AllowKind::user}, signatory->rights, uncovered).signers > 0 ||
         is_admitted_gateway(signatory->rights, access.rules());
}

bool MissedEvents::concerns(const Delivery& event) const {
  if (event.kind != Delivery::Kind::user_event || !concerns(event.id)) return false;
  if (!event.zone.empty() && event.zone != s_.self->credential->credential.zone) return false;
  if (is_own_name(event.topic)) return true;  // it may contain applications' events
  return gate_.rules.admits(event) && gate_.access.counts(event.senders.front(), event.topic);
}

void MissedEvents::report(const NodeId& sender, Loss loss) {
  if (!concerns(sender)) return;
  const Member* const member = s_.table.find(sender);
  report(sender, member != nullptr ? reported_name(*member) : store_.origin_name(sender), loss);
}

void MissedEvents::report(const NodeId& sender, std::string name, Loss loss) {
  if (senders_.size() == kSendersMax && !senders_.contains(sender)) return;
  const auto [entry, is_new] = senders_.try_emplace(sender);
  entry->second.name = std::move(name);
  entry->second.delayed = std::max(entry->second.delayed.value_or(loss), loss);
  if (is_new) ready_.push_back(sender);
  on_timer();
}

bool MissedEvents::is_delayed(const NodeId& sender) const {
  const auto found = senders_.find(sender);
  return found != senders_.end() && found->second.delayed.has_value();
}

void MissedEvents::on_timer() {
  for (; !paused_.empty() && senders_.at(paused_.front()).paused_until <= s_.now; paused_.pop_front()) {
    if (is_delayed(paused_.front())) {
      ready_.push_back(paused_.front());
    } else {
      senders_.erase(paused_.front());
    }
  }
  for (; !ready_.empty() && notices_.take(s_.now, kNotices); ready_.pop_front()) {
    send(ready_.front(), senders_.at(ready_.front()));
  }
}

void MissedEvents::send(const NodeId& id, Sender& sender) {
  Event notice;
  notice.kind = kMissedNotice;
  notice.id = id;
  notice.name = sender.name;
  notice.reason = loss_text(sender.delayed.value_or(Loss::unknown), sender.name);
  sender.delayed.reset();
  sender.paused_until = s_.now + kPause;
  paused_.push_back(id);
  const Member* const member = s_.table.find(id);
  if (member != nullptr && member->state == MemberState::evicted) return;
  ++counters_["events_missed"];
  s_.out.push(std::move(notice));
}

std::optional<Instant> MissedEvents::next_deadline() const {
  std::optional<Instant> earliest;
  if (!paused_.empty()) earliest = senders_.at(paused_.front()).paused_until;
  if (!ready_.empty()) keep_earlier(earliest, notices_.ready_at(kNotices));
  return earliest;
}

}  // namespace quorumor
