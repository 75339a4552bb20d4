// The part of `Federation` that handles revocations and changes of term, of this pool and of accepted ones. A node
// *follows* another pool's orders if it believes the new authority that they name (trusted_pools.h).
#include "services/federation/federation.h"
#include "services/federation/operations.h"
#include "services/succession/terms.h"

namespace quorumor {
namespace {

constexpr Duration kPoolAlarmPause = 10min;

// The value of AuthorityVersion::authority.
PublicKey later_authority(const Authorities& held) noexcept {
  return held.term().number > 1 ? held.term().authority : PublicKey{};
}

// Each gateway's newest bulletin may have reports that only a new term makes valid.
void take_bulletins_again(Events& events, SiteTable& sites) {
  for (const auto& [id, origin] : events.store.all()) {
    for (auto at = origin.events.rbegin(); at != origin.events.rend(); ++at) {
      const EventHeader event = decode_event(at->second.rumor().content()).value();
      if (event.name != kBulletinName || event.policy != EventPolicy::origin_signed) continue;
      if (!events.deliveries.has(id, at->first) || !events.store.signatory_of({id, at->first})) continue;
      Delivery bulletin = events.store.delivery_of({id, at->first});
      if (events.large.complete(bulletin)) sites.take(bulletin);
      break;
    }
  }
}

}  // namespace

// --- accepted pools ---

// Tells the access rules a pool's authority, when its term was ordered, and up to which serial `id` is revoked there.
std::optional<ForeignOrders::About> Federation::orders_about(std::string_view pool, const NodeId& id) const {
  for (const auto& entry : pools_.all()) {
    const TrustedPools::Pool& one = entry.second;
    if (one.given.name != pool) continue;
    const auto revoked = one.revoked.find(id);
    return About{one.authorities.term().authority,
                 one.term() > 1 && one.orders ? one.orders->orders.back().at : WallTime{},
                 revoked != one.revoked.end() ? revoked->second.through : Serial{}};
  }
  return std::nullopt;
}

void Federation::on_revocations(const Delivery& event) {
  using Kind = TrustedPools::OrderNews::Kind;
  const auto envelope = decode_envelope(event.data());
  if (!envelope) return;
  const TrustedPools::OrderNews news = pools_.take_orders(*envelope);
  if (news.kind == Kind::refused) ++counters_["forwarded_refused"];
  if (news.kind == Kind::unfollowed) on_unfollowed(envelope->pool, news.term, event.name);
  if (news.kind == Kind::followed) {
    const TrustedPools::Pool& pool = *pools_.find(envelope->pool);
    unfollowed_.erase(envelope->pool);
    sites_.forget_reports(envelope->pool);
    s_.event(kPoolTermNotice, *s_.self,
             "the pool " + pool.given.name + " is in term " + std::to_string(news.term) + ", with the authority " +
                 to_hex(Bytes(pool.authorities.term().authority).first(8)) + "; its earlier ones no longer count");
  }
  if (pools_.take_revocations(*envelope) || news.kind == Kind::followed) {
    s_.out.push(Persist{file_slot_, /*before_sending=*/false, pools_.file()});
    // Senders of that pool may have lost rights, so their waiting deliveries must be judged again.
    events_.gate.access.note_change();
  }
  if (news.kind == Kind::followed) take_bulletins_again(events_, sites_);
}

// The alarm shows no fingerprint, because the operator might pin it, and a thief may have made the orders.
void Federation::on_unfollowed(PoolTag pool, std::uint32_t term, const std::string& gateway) {
  Unfollowed& stated = unfollowed_[pool];
  stated.term = term;
  stated.until = s_.now + kEventTtlMax;
  if (s_.now < stated.alarm_at) return;
  stated.alarm_at = s_.now + kPoolAlarmPause;
  s_.event(kPoolAlarm, *s_.self,
           gateway + " says that the pool " + pools_.find(pool)->given.name + " has a new authority (term " +
               std::to_string(term) + "), but this node still believes the former one; " + kPinRootAdvice);
}

std::vector<SiteView> Federation::sites() const {
  std::vector<SiteView> out = sites_.views();
  for (SiteView& view : out) {
    const auto stated = unfollowed_.find(pool_tag(view.cluster));
    if (stated != unfollowed_.end() && s_.now < stated->second.until) view.unfollowed_term = stated->second.term;
  }
  return out;
}

// --- this pool ---

// What this node knows of accepted pools stays, because this pool's authority has signed none of it.
void Federation::on_term(const Succession& /*succession*/) {
  pools_.on_own_term(s_.authorities);
  sites_.clear();
  quorum_exports_.clear();
  backlog_.clear();
  begin_catch_up();
}

// --- for a gateway ---

std::map<PoolTag, AuthorityVersion> Federation::revocation_versions() const {
  std::map<PoolTag, AuthorityVersion> out;
  // This is the latest order of this pool's root, or null if this node holds none.
  const SuccessionPtr& own = s_.services.get<Terms>().present();
  if (own || s_.verdicts.revocations() > 0) {
    out[tag()] = {s_.authorities.term().number, own ? own->term().number : 1U, s_.verdicts.revocations(),
                  later_authority(s_.authorities)};
  }
  for (const auto& [foreign, pool] : pools_.all()) {
    if (pool.version == 0) continue;
    out[foreign] = {pool.term(), pool.orders ? pool.orders->newest().number : 1U, pool.version,
                    later_authority(pool.authorities)};
  }
  return out;
}

Envelope Federation::revocations_of(PoolTag pool) const {
  if (pool != tag()) return TrustedPools::revocations_of(*pools_.find(pool));
  Envelope out{.pool = pool, .endorsements = s_.authorities.endorsements()};
  // The verdicts list their revocations first. They are taken from the last one backwards.
  for (std::size_t i = s_.verdicts.revocations(); i > 0 && out.records.size() < Envelope::kRecordsMax; --i) {
    out.records.push_back({/*credential=*/{}, to_vector(s_.verdicts.at(i - 1).record)});
  }
  if (const SuccessionPtr& own = s_.services.get<Terms>().present()) attach_orders(out, own->head());
  return out;
}

std::optional<BroadcastError> Federation::send_revocations(const Envelope& revocations) {
  const ByteVector bytes = encode_envelope(revocations);
  if (const auto error = check(bytes.size(), kEventTtlMax)) return error;
  events_.broadcast(kRevokedName, bytes, kEventTtlMax);
  return std::nullopt;
}

}  // namespace quorumor
