#include "services/events/cosigned_events.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor {
namespace {

Digest cosigned_content(const EventHeader& event) {
  return hash(event.is_large ? "quorumor cosigned manifest" : "quorumor cosigned content",
              {event.payload_digest, as_bytes(event.name)});
}

}  // namespace

std::size_t CosignedEvents::signers_needed(std::string_view topic) const noexcept {
  const AllowRules& rules = gate_.access.rules();
  if (!rules.has_signers() || is_own_name(topic)) return 1;
  const auto rule = rules.find(AllowKind::user, topic);
  return rule ? rules.all()[*rule].text.signers : 1;
}

// A sender `counts` if the rule for the event's name permits it as a signer.
bool CosignedEvents::needs_others(const Delivery& event) const noexcept {
  return event.kind == Delivery::Kind::user_event && signers_needed(event.topic) > 1 &&
         gate_.access.counts(event.senders.front(), event.topic);
}

// `copied_through` is the highest generation in which the origin is proven to have had a clone, or 0.
bool CosignedEvents::is_unused(const EventKey& key, const EventStore::Held& held) const {
  return held.until - EventStore::kSkew > s_.now && !deliveries_.has(key.origin, key.at) &&
         key.at.generation > s_.verdicts.copied_through(key.origin);
}

bool CosignedEvents::find_statements(const NodeId& origin, const EventHeader& like, const Digest& content,
                                     std::string_view topic, std::vector<EventKey>& out) const {
  const std::size_t before = out.size();
  for (const auto& [at, held] : store_.origin(origin)->events) {
    if (held.policy != like.policy || !is_unused({origin, at}, held)) continue;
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
  const Digest content = cosigned_content(like);
  std::vector<EventKey> statements;
  // An event that can never count is recorded as delivered, so that it does not wait.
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
  gate_.deliver(std::move(event), {std::move(statements), EventSnapshot::Agreed{content, ends}});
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

std::vector<CosignedEvents::Waiting> CosignedEvents::waiting() const {
  std::map<Digest, Waiting> by_content;
  for (const auto& [id, origin] : store_.all()) {
    for (const auto& [at, held] : origin.events) {
      if (held.policy != EventPolicy::origin_signed || !is_unused({id, at}, held)) continue;
      Delivery event = store_.delivery_of({id, at});
      const std::size_t needed = signers_needed(event.topic);
      const auto signer = store_.signatory_of({id, at});
      if (needed == 1 || !signer || !gate_.access.counts(signer->rights, event.topic)) continue;
      const Digest content = cosigned_content(decode_event(held.rumor().content()).value());
      if (quorum_.is_absorbed(content, held.at)) continue;
      Waiting& equal = by_content.try_emplace(content, Waiting{std::move(event), {}, needed}).first->second;
      equal.signers.insert(signer->rights.name);
      equal.ends = std::max(equal.ends, held.ends);
    }
  }
  std::vector<Waiting> out;
  out.reserve(by_content.size());
  for (auto& entry : by_content) out.push_back(std::move(entry.second));
  std::ranges::stable_sort(out, {}, [](const Waiting& one) { return one.event.sent_at; });
  return out;
}

}  // namespace quorumor
