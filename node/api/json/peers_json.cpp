#include "node/api/json/answers.h"

#include "node/api/json/json_values.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>

namespace quorumor {

namespace json = boost::json;

void PeersJson::add(const PeerView& peer) {
  json::object channels;
  Row row;
  for (std::size_t i = 0; i < kChannels; ++i) {
    const ChannelUse& use = peer.channels[i];
    if (use.used == 0 && use.refused == 0) continue;
    json::object one;
    one["used"] = use.used;
    one["refused"] = use.refused;
    one["share"] = json_hundredths(use.share);
    channels[to_string(static_cast<Channel>(i))] = std::move(one);
    row.refused += use.refused;
    row.share = std::max(row.share, use.share);
  }
  json::object out;
  out["name"] = json_text(peer.name);
  out["id"] = json_text(to_hex(peer.id));
  out["used"] = peer.channels[static_cast<std::size_t>(Channel::frames)].used;
  out["refused"] = row.refused;
  out["share"] = json_hundredths(row.share);
  out["channels"] = std::move(channels);
  row.json = std::move(out);
  rows_.push_back(std::move(row));
}

std::string PeersJson::finish() && {
  std::stable_sort(rows_.begin(), rows_.end(), [](const Row& a, const Row& b) {
    return a.refused != b.refused ? a.refused > b.refused : a.share > b.share;
  });
  json::array peers;
  for (Row& row : rows_) peers.push_back(std::move(row.json));
  json::object out;
  out["peers"] = std::move(peers);
  return json::serialize(out);
}

}  // namespace quorumor
