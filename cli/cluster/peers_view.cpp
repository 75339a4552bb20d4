#include "cli/cluster/peers_view.h"

#include "cli/client/json_fields.h"
#include "cli/common/table.h"

#include <boost/json/array.hpp>

#include <cmath>
#include <cstdint>
#include <vector>

namespace quorumor {
namespace {

namespace json = boost::json;

const json::object* find_peer(const json::object& answer, const std::string& id) {
  for (const json::value& value : inner_array(answer, "peers")) {
    if (value.is_object() && text(value.get_object(), "id") == id) return &value.get_object();
  }
  return nullptr;
}

// Counters of the agent wrap at 2^32.
std::uint32_t grown(const json::object& before, const json::object& now, const char* field) {
  return static_cast<std::uint32_t>(number<std::uint64_t>(now, field) - number<std::uint64_t>(before, field));
}

std::string per_second(std::uint32_t count, double seconds) {
  return std::to_string(std::llround(static_cast<double>(count) / seconds));
}

std::string budget(const json::object& of) {
  const json::value* share = of.if_contains("share");
  double part = 0;
  if (share != nullptr && share->is_number()) part = share->to_number<double>();
  return std::to_string(std::llround(part * 100)) + "%";
}

std::string refused_channels(const json::object& channels) {
  std::string out;
  for (const auto& entry : channels) {
    if (!entry.value().is_object()) continue;
    const auto refused = number<std::uint64_t>(entry.value().get_object(), "refused");
    if (refused == 0) continue;
    out += (out.empty() ? "" : ", ") + std::string(entry.key()) + " " + std::to_string(refused);
  }
  return out.empty() ? "-" : out;
}

// All that a member's reputation is (defense/sampling/member_sampler.h). Empty if it is good.
std::string reputation_line(const json::object& peer) {
  if (budget(inner(inner(peer, "channels"), "forgeries")) == "0%") return {};
  return printable(text(peer, "name")) +
         " has passed on forged records: for up to 50 s this node chooses it for gossip, relays and syncs only if no "
         "other member fits.\n";
}

}  // namespace

bool keep_peer(json::object& answer, const std::string& id) {
  const json::object* const peer = find_peer(answer, id);
  json::array kept;
  if (peer != nullptr) kept.push_back(*peer);
  answer["peers"] = kept;
  return !kept.empty();
}

std::string peers_text(const json::object& before, const json::object& now, double seconds) {
  std::vector<Row> rows;
  std::string reputations;
  for (const json::value& value : inner_array(now, "peers")) {
    if (!value.is_object()) continue;
    const json::object& peer = value.get_object();
    const json::object* const held = find_peer(before, text(peer, "id"));
    const json::object& former = held != nullptr ? *held : peer;
    rows.push_back({text(peer, "name"), per_second(grown(former, peer, "used"), seconds), budget(peer),
                    per_second(grown(former, peer, "refused"), seconds), text(peer, "refused"),
                    refused_channels(inner(peer, "channels"))});
    reputations += reputation_line(peer);
  }
  return render_table({"NAME", "FRAMES/S", "BUDGET", "REFUSED/S", "REFUSED", "BY CHANNEL"}, rows) + reputations;
}

std::string peer_text(const json::object& before, const json::object& now, double seconds) {
  const json::array& peers = inner_array(now, "peers");
  if (peers.empty() || !peers.front().is_object()) return {};
  const json::object& peer = peers.front().get_object();
  const json::object* const held = find_peer(before, text(peer, "id"));
  const json::object& former = inner(held != nullptr ? *held : peer, "channels");
  std::vector<Row> rows;
  for (const auto& entry : inner(peer, "channels")) {
    if (!entry.value().is_object()) continue;
    const json::object& channel = entry.value().get_object();
    const json::object& last = inner(former, std::string(entry.key()).c_str());
    rows.push_back({std::string(entry.key()), per_second(grown(last, channel, "used"), seconds), budget(channel),
                    per_second(grown(last, channel, "refused"), seconds), text(channel, "refused")});
  }
  return render_table({"CHANNEL", "PER SECOND", "BUDGET", "REFUSED/S", "REFUSED"}, rows) + reputation_line(peer);
}

}  // namespace quorumor
