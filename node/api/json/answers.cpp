// The answers that list members and peers.
#include "node/api/json/answers.h"

#include "base/duration_text.h"
#include "membership/table/precedence.h"
#include "node/core/services.h"

#include <algorithm>

namespace quorumor {
namespace {

using api::only_if;
using api::U64;

api::Omittable<api::Keyed<api::Text>> check_words(const CheckResults& checks) {
  if (checks.empty()) return std::nullopt;
  api::Keyed<api::Text> out;
  for (const auto& [name, is_passing] : checks) out.emplace_back(name, check_word(is_passing));
  return out;
}

}  // namespace

std::string error_json(std::string_view message) { return api::json_text(api::Error{std::string(message)}); }

void MembersJson::add(const MemberView& member, const api::Texts& roles, bool is_usable, const CheckResults& checks) {
  if (member.state == MemberState::unknown) return;
  const auto credential = decode_credential(member.credential);
  const Tags tags = decode_tags(member.metadata);
  api::Omittable<api::Text> not_after;
  if (credential) not_after = to_text_ms(credential.value().not_after);
  if (out_.size() > 1) out_ += ',';
  out_ += api::json_text(api::Member{.id = to_hex(member.id),
                                     .name = std::string(member.name),
                                     .state = state_name(member.state, member.met),
                                     .generation = U64(member.at.generation.value),
                                     .incarnation = U64(member.at.incarnation.value),
                                     .endpoints = member.endpoints == nullptr
                                                      ? api::Texts{}
                                                      : api::list_of(*member.endpoints, &Endpoint::to_string),
                                     .zone = std::string(member.zone),
                                     .roles = roles,
                                     .tags = {tags.begin(), tags.end()},
                                     .self = member.self,
                                     .lapsed = member.lapsed,
                                     .failed = member.failed,
                                     .since_ms = api::to_ms(now_ - member.since),
                                     .answers = only_if(!member.self, to_string(member.answers)),
                                     .heard_ms = api::to_ms(member.heard),
                                     .phi = {member.phi},
                                     .round_trip_us = api::to_us(member.round_trip),
                                     .protocol = only_if(member.protocol != 0, member.protocol),
                                     .release = std::string(member.release),
                                     .features = feature_names(member.features),
                                     .path = only_if(!member.self, to_string(member.path)),
                                     .relay = only_if(!member.relay.empty(), std::string(member.relay)),
                                     .hidden = member.is_hidden,
                                     .superseded = member.superseded,
                                     .usable = is_usable,
                                     .not_after = not_after,
                                     .checks = check_words(checks)});
}

std::string MembersJson::finish() && { return std::move(out_) + ']'; }

void PeersJson::add(const PeerView& peer) {
  api::Peer& out = all_.peers.emplace_back();
  out.name = peer.name;
  out.id = to_hex(peer.id);
  out.used = peer.channels[static_cast<std::size_t>(Channel::frames)].used;
  for (std::size_t i = 0; i < peer.channels.size(); ++i) {
    const ChannelUse& use = peer.channels[i];
    if (use.used == 0 && use.refused == 0) continue;
    out.channels.emplace_back(declared_budgets()[i].name, api::Use{use.used, use.refused, {use.share}});
    out.refused += use.refused;
    out.share.value = std::max(out.share.value, use.share);
  }
}

std::string PeersJson::finish() && {
  std::stable_sort(all_.peers.begin(), all_.peers.end(), [](const api::Peer& a, const api::Peer& b) {
    return a.refused != b.refused ? a.refused > b.refused : a.share.value > b.share.value;
  });
  return api::json_text(all_);
}

}  // namespace quorumor
