#include "cli/cluster/peers_view.h"

#include "cli/client/admin_views.h"
#include "cli/common/table.h"

#include <cmath>
#include <cstdint>
#include <vector>

namespace quorumor {
namespace {

// The same member in an earlier answer; `peer` itself if it is new.
const api::Peer& former_of(const api::Peer& peer, const api::Peers& before) {
  for (const api::Peer& former : before.peers) {
    if (former.id == peer.id) return former;
  }
  return peer;
}

// Counters of the agent wrap at 2^32.
std::string per_second(std::uint64_t before, std::uint64_t now, double seconds) {
  return std::to_string(std::llround(static_cast<std::uint32_t>(now - before) / seconds));
}

std::string budget(api::Hundredths share) { return std::to_string(std::llround(share.value * 100)) + "%"; }

std::string refused_channels(const api::Peer& peer) {
  api::Texts out;
  for (const auto& [channel, use] : peer.channels) {
    if (use.refused > 0) out.push_back(channel + " " + text(use.refused));
  }
  return text(out);
}

// All that a member's reputation is (defense/sampling/member_sampler.h). Empty if it is good.
std::string reputation_line(const api::Peer& peer) {
  if (budget(api::value_at(peer.channels, "forgeries").share) == "0%") return {};
  return printable(text(peer.name)) +
         " has passed on forged records: for up to 50 s this node chooses it for gossip, relays and syncs only if no "
         "other member fits.\n";
}

}  // namespace

bool keep_peer(api::Received<api::Peers>& answer, const std::string& id) {
  std::erase_if(answer.peers, [&id](const api::Peer& peer) { return peer.id != id; });
  answer.source = api::to_object(answer, answer.source);
  return !answer.peers.empty();
}

std::string peers_text(const api::Peers& before, const api::Peers& now, double seconds) {
  std::vector<Row> rows;
  std::string reputations;
  for (const api::Peer& peer : now.peers) {
    const api::Peer& former = former_of(peer, before);
    rows.push_back({text(peer.name), per_second(former.used, peer.used, seconds), budget(peer.share),
                    per_second(former.refused, peer.refused, seconds), text(peer.refused), refused_channels(peer)});
    reputations += reputation_line(peer);
  }
  return render_table({"NAME", "FRAMES/S", "BUDGET", "REFUSED/S", "REFUSED", "BY CHANNEL"}, rows) + reputations;
}

std::string peer_text(const api::Peers& before, const api::Peers& now, double seconds) {
  if (now.peers.empty()) return {};
  const api::Peer& peer = now.peers.front();
  std::vector<Row> rows;
  for (const auto& [channel, use] : peer.channels) {
    const api::Use former = api::value_at(former_of(peer, before).channels, channel);
    rows.push_back({channel, per_second(former.used, use.used, seconds), budget(use.share),
                    per_second(former.refused, use.refused, seconds), text(use.refused)});
  }
  return render_table({"CHANNEL", "PER SECOND", "BUDGET", "REFUSED/S", "REFUSED"}, rows) + reputation_line(peer);
}

}  // namespace quorumor
