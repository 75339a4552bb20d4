#include "services/events/cosigned_events.h"

#include "services/events/zoned_event.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor {
namespace {

Digest cosigned_content(const EventHeader& event) {
  return hash(event.is_large ? "quorumor cosigned manifest" : "quorumor cosigned content",
              {event.payload_digest, as_bytes(event.name)});
}

// The record that an event of a pack would have had alone, as far as cosigned_content reads it.
EventHeader header_alone(const Delivery& event) {
  EventHeader out;
  out.name = event.zone.empty() ? std::string_view(event.topic) : kZonedName;
  out.payload_digest = event_payload_digest(
      event.zone.empty() ? event.payload : encode_zoned_event({event.zone, event.topic, event.payload}));
  return out;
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
  for (auto at = packed_.lower_bound({origin, {}}); at != packed_.end() && at->first.origin == origin; ++at) {
    const EventStore::Held* const pack = at->second.content == content ? store_.find(at->second.pack) : nullptr;
    if (pack == nullptr || !is_unused(at->first, *pack) || quorum_.is_absorbed(content, pack->at)) continue;
    const auto signer = store_.signatory_of(at->second.pack);
    if (signer && gate_.access.counts(signer->rights, topic)) out.push_back(at->first);
  }
  return out.size() > before;
}

// A liar can sign a single event at a position inside its pack, and that event may outlive the pack.
EventKey CosignedEvents::record_of(const EventKey& statement) const {
  const auto found = packed_.find(statement);
  return found != packed_.end() && store_.signatory_of(found->second.pack) ? found->second.pack : statement;
}

void CosignedEvents::take_packed(const EventKey& pack, Delivery event) {
  const EventKey key{event.id, {event.generation, event.sequence}};
  std::size_t of_origin = 0;
  for (auto at = packed_.lower_bound({key.origin, {}}); at != packed_.end() && at->first.origin == key.origin;) {
    const bool is_used = deliveries_.has(key.origin, at->first.at);
    of_origin += is_used ? 0 : 1;
    at = is_used ? packed_.erase(at) : std::next(at);
  }
  if (of_origin >= kPackedMax || store_.find(pack) == nullptr) return deliveries_.add(key.origin, key.at);
  const EventHeader like = header_alone(event);
  packed_.insert_or_assign(key, Packed{pack, cosigned_content(like), event});
  count(std::move(event), like);
}

void CosignedEvents::on_drop(const EventKey& key) {
  const EventKey last{key.origin, store_.range_of(key).last};
  packed_.erase(packed_.lower_bound(key), packed_.upper_bound(last));
}

void CosignedEvents::take(Delivery event) {
  const EventKey key{event.id, {event.generation, event.sequence}};
  const EventStore::Held* const held = store_.find(key);
  if (held != nullptr) count(std::move(event), decode_event(held->rumor().content()).value());
}

void CosignedEvents::count(Delivery event, const EventHeader& like) {
  const EventKey key{event.id, {event.generation, event.sequence}};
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
    others.push_back(store_.signatory_of(record_of(statements.back())).value());
  }
  const std::size_t found = 1 + others.size();
  access.add_signers(event, std::move(others));
  if (const auto rule = access.rules().refusing(event)) return report_wait(event, found, *rule);

  for (const Principal& signer : event.senders) event.signers.push_back(signer.name);
  std::ranges::sort(event.signers);
  WallTime ends;
  for (const EventKey& statement : statements) {
    ends = std::max(ends, store_.find(record_of(statement))->ends);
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
  const auto add = [&](const EventKey& record, Delivery event, const Digest& content) {
    const EventStore::Held& held = *store_.find(record);
    const std::size_t needed = signers_needed(event.topic);
    const auto signer = store_.signatory_of(record);
    if (needed == 1 || !signer || !gate_.access.counts(signer->rights, event.topic)) return;
    if (quorum_.is_absorbed(content, held.at)) return;
    Waiting& equal = by_content.try_emplace(content, Waiting{std::move(event), {}, needed}).first->second;
    equal.signers.insert(signer->rights.name);
    equal.ends = std::max(equal.ends, held.ends);
  };
  for (const auto& [id, origin] : store_.all()) {
    for (const auto& [at, held] : origin.events) {
      if (held.policy != EventPolicy::origin_signed || !is_unused({id, at}, held)) continue;
      add({id, at}, store_.delivery_of({id, at}), cosigned_content(decode_event(held.rumor().content()).value()));
    }
  }
  for (const auto& [key, one] : packed_) {
    const EventStore::Held* const pack = store_.find(one.pack);
    if (pack != nullptr && is_unused(key, *pack)) add(one.pack, one.event, one.content);
  }
  std::vector<Waiting> out;
  out.reserve(by_content.size());
  for (auto& entry : by_content) out.push_back(std::move(entry.second));
  std::ranges::stable_sort(out, {}, [](const Waiting& one) { return one.event.sent_at; });
  return out;
}

}  // namespace quorumor
