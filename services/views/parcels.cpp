#include "services/views/parcels.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr unsigned kPenaltyDoublingsMax = 6;

// 8 MiB for parcels that list all members, and 2 MiB for those that hold one change.
constexpr std::size_t parcel_bytes_max(Parcel::Kind kind) noexcept {
  return std::size_t{kind == Parcel::Kind::view || kind == Parcel::Kind::order ? 8U : 2U} << 20;
}

}  // namespace

void ParcelFetcher::offer(const NodeId& from, const Parcel& parcel) {
  const auto is_same = [&](const Fetch& fetch) { return fetch.from == from && fetch.parcel == parcel; };
  if (std::ranges::none_of(fetches_, is_same)) offers_[parcel.kind][from] = parcel;
}

void ParcelFetcher::drop_if(FunctionRef<bool(const Parcel&)> is_unneeded) {
  std::erase_if(fetches_, [&](const Fetch& fetch) { return is_unneeded(fetch.parcel); });
  for (auto& entry : offers_) std::erase_if(entry.second, [&](const auto& offer) { return is_unneeded(offer.second); });
}

void ParcelFetcher::on_erase(const NodeId& member) {
  std::erase_if(fetches_, [&](const Fetch& fetch) { return fetch.from == member; });
  for (auto& entry : offers_) entry.second.erase(member);
  penalties_.erase(member);
}

void ParcelFetcher::report(const NodeId& from, bool is_useful) {
  if (is_useful) return void(penalties_.erase(from));
  Penalty& penalty = penalties_[from];
  penalty.until = s_.now + penalty.backoff.next(Backoff::doubling(view_timeout(s_.config), kPenaltyDoublingsMax));
}

std::optional<ParcelFetcher::Fetched> ParcelFetcher::on_part(const NodeId& from, const ViewMessage::Part& part) {
  const auto fetch =
      std::ranges::find_if(fetches_, [&](const Fetch& f) { return f.from == from && f.ticket == part.ticket; });
  if (fetch == fetches_.end()) return std::nullopt;
  if (fetch->total == 0) fetch->total = part.total;
  // A member that changes the size or exceeds the limit is treated like one that lacks the parcel.
  const bool is_lacking =
      part.total == 0 || part.total != fetch->total || part.total > parcel_bytes_max(fetch->parcel.kind);
  if (!is_lacking) {
    if (part.offset < fetch->bytes.size() || part.offset >= fetch->window_end) return std::nullopt;
    fetch->early_parts.try_emplace(part.offset, to_vector(part.bytes));
    while (auto next = fetch->early_parts.extract(fetch->bytes.size())) {
      fetch->bytes.insert(fetch->bytes.end(), next.mapped().begin(), next.mapped().end());
      fetch->tries = 0;
    }
    if (fetch->bytes.size() < fetch->total) {
      if (fetch->bytes.size() == fetch->window_end) ask(*fetch);
      return std::nullopt;
    }
  }
  Fetched fetched{fetch->parcel, is_lacking ? ByteVector{} : std::move(fetch->bytes)};
  fetches_.erase(fetch);
  return fetched;
}

void ParcelFetcher::ask(Fetch& fetch) {
  ++fetch.tries;
  fetch.ask_at = s_.now + view_timeout(s_.config);
  fetch.window_end = fetch.bytes.size() + kParcelWindow * kViewPartBytes;
  outbox_.send(fetch.from,
               ViewMessage::Request{fetch.ticket, static_cast<std::uint32_t>(fetch.bytes.size()), fetch.parcel});
}

// Requires: a fetch of this kind runs.
void ParcelFetcher::drop_slowest(Parcel::Kind kind) {
  // Fetches of this kind sort first, and among them the one with the fewest bytes a second.
  const auto slowest = std::ranges::min_element(fetches_, {}, [&](const Fetch& fetch) {
    const auto milliseconds = static_cast<std::size_t>((s_.now - fetch.began_at) / 1ms) + 1;
    return std::pair(fetch.parcel.kind != kind, std::uint64_t{fetch.bytes.size()} * 1000 / milliseconds);
  });
  report(slowest->from, /*is_useful=*/false);
  fetches_.erase(slowest);
}

// Starts a fetch of this kind, unless one began within the last timeout. Returns when to try again.
std::optional<Instant> ParcelFetcher::start_next(Parcel::Kind kind) {
  std::map<NodeId, Parcel>& offers = offers_[kind];
  std::vector<NodeId> busy_sources;
  Instant free_at = s_.now;
  for (const Fetch& fetch : fetches_) {
    if (fetch.parcel.kind != kind) continue;
    busy_sources.push_back(fetch.from);
    free_at = std::max(free_at, fetch.began_at + view_timeout(s_.config));
  }
  if (offers.empty()) return std::nullopt;
  if (free_at > s_.now) return free_at;
  // Among the members without a running fetch, take one without a penalty, or else the one whose penalty ends first.
  auto best = offers.end();
  Instant best_at;
  for (auto offer = offers.begin(); offer != offers.end(); ++offer) {
    const auto penalty = penalties_.find(offer->first);
    const Instant at = penalty != penalties_.end() ? penalty->second.until : Instant::min();
    if (std::ranges::count(busy_sources, offer->first) != 0 || (best != offers.end() && at >= best_at)) continue;
    best = offer;
    best_at = at;
  }
  if (best == offers.end()) return std::nullopt;
  if (best_at > s_.now) return best_at;
  if (busy_sources.size() >= kRunningMax) drop_slowest(kind);
  ask(fetches_.emplace_back(Fetch{best->first, best->second, ++last_ticket_, s_.now}));
  offers.erase(best);
  return s_.now + view_timeout(s_.config);
}

std::optional<Instant> ParcelFetcher::advance() {
  for (auto fetch = fetches_.begin(); fetch != fetches_.end();) {
    if (s_.now >= fetch->ask_at && fetch->tries >= kTriesMax) {
      report(fetch->from, /*is_useful=*/false);
      fetch = fetches_.erase(fetch);
      continue;
    }
    if (s_.now >= fetch->ask_at) ask(*fetch);
    ++fetch;
  }
  std::optional<Instant> next;
  for (const auto& entry : offers_) keep_earlier(next, start_next(entry.first));
  for (const Fetch& fetch : fetches_) keep_earlier(next, fetch.ask_at);
  return next;
}

void ParcelServer::serve(const Member& member, const ViewMessage::Request& request, Bytes parcel) {
  if (request.offset >= parcel.size()) return outbox_.send(member.id(), ViewMessage::Part{request.ticket});
  const std::size_t end = std::min(parcel.size(), request.offset + kParcelWindow * kViewPartBytes);
  for (std::size_t at = request.offset; at < end && served_.own(member).take(s_.now, kPartRate); at += kViewPartBytes) {
    outbox_.send(member.id(), ViewMessage::Part{request.ticket, static_cast<std::uint32_t>(at),
                                                static_cast<std::uint32_t>(parcel.size()),
                                                parcel.subspan(at, std::min(kViewPartBytes, end - at))});
  }
}

}  // namespace quorumor
