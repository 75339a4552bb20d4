#include "services/events/cosigned_events.h"

#include <algorithm>
#include <utility>

namespace quorumor {

bool CosignedEvents::needs_others(const Delivery& event) const noexcept {
  const AllowRules& rules = gate_.access.rules();
  if (!rules.has_signers() || event.kind != Delivery::Kind::user_event || is_own_name(event.topic)) return false;
  const auto rule = rules.find(AllowKind::user, event.topic);
  return rule && rules.all()[*rule].text.signers > 1 && gate_.access.counts(event.senders.front(), event.topic);
}

bool CosignedEvents::find_statements(const NodeId& origin, const EventHeader& like, const Digest& content,
                                     std::string_view topic, std::vector<EventKey>& out) const {
  const std::size_t before = out.size();
  for (const auto& [at, held] : store_.origin(origin)->events) {
    if (held.policy != like.policy || held.until - EventStore::kSkew <= s_.now || deliveries_.has(origin, at)) continue;
    if (at.generation <= s_.verdicts.copied_through(origin)) continue;
    const EventHeader event = decode_event(held.rumor().content()).value();
    const bool is_equal =
        event.payload_digest == like.payload_digest && event.name == like.name && event.is_large == like.is_large;
    if (!is_equal || quorum_.is_absorbed(content, held.at)) continue;
    const auto signer = store_.signatory_of({origin, at});
    if (signer && gate_.access.counts(signer->rights, topic)) out.push_back({origin, at});
  }
  return out.size() > before;
}

void CosignedEvents::take(Delivery event) {
  const EventKey key{event.id, {event.generation, event.sequence}};
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr) return;
  const EventHeader like = decode_event(held->rumor().content()).value();
  const Digest content = hash(like.is_large ? "quorumor cosigned manifest" : "quorumor cosigned content",
                              {like.payload_digest, as_bytes(like.name)});
  std::vector<EventKey> statements;
  if (!find_statements(event.id, like, content, event.topic, statements)) return deliveries_.add(key.origin, key.at);

  const Access& access = gate_.access;
  std::vector<Signatory> others;
  for (const auto& [id, origin] : store_.all()) {
    const Member* const member = s_.table.find(id);
    if (id == event.id || !(member != nullptr ? member->credential : origin.credential)->credential.has_role) continue;
    if (!find_statements(id, like, content, event.topic, statements)) continue;
    others.push_back(store_.signatory_of(statements.back()).value());
  }
  const std::size_t found = 1 + others.size();
  access.add_signers(event, std::move(others));
  if (const auto rule = access.rules().refusing(event)) return report_wait(event, found, *rule);

  for (const Principal& signer : event.senders) event.signers.push_back(signer.name);
  std::ranges::sort(event.signers);
  WallTime ends;
  for (const EventKey& statement : statements) {
    ends = std::max(ends, store_.find(statement)->ends);
    deliveries_.add(statement.origin, statement.at);
  }
  quorum_.note_delivered(content, ends);
  gate_.deliver(std::move(event));
}

void CosignedEvents::report_wait(const Delivery& event, std::size_t found, std::size_t rule) const {
  Event notice;
  notice.kind = kSignersNotice;
  notice.id = event.id;
  notice.name = event.name;
  notice.reason = "event " + event.topic + " of " + event.name + " has " + std::to_string(found) + " of the " +
                  std::to_string(gate_.access.rules().all()[rule].text.signers) + " signers that " +
                  allow_rule_name(rule) + " needs";
  s_.out.push(std::move(notice));
}

}  // namespace quorumor
