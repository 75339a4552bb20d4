#include "node/api/event_log.h"

#include "base/duration_text.h"
#include "base/utf8.h"
#include "node/api/json/line_writer.h"
#include "node/api/json/objects.h"
#include "node/core/services.h"
#include "node/io/runtime/boot.h"
#include "node/io/tls/hybrid.h"
#include "pki/files/file.h"
#include "services/revocation/eviction.h"

namespace quorumor {
namespace {

const char* join_advice(const std::string& reason) {
  if (reason.find(kHybridGroup) != std::string::npos) return "";  // the reason has the remedy
  if (reason.starts_with(kTlsFailure)) {
    return ". Check whether another program or a TLS proxy has that port, and whether the agent there is overloaded";
  }
  return ". Check the address, whether an agent runs there, and whether its port is open for TCP and UDP";
}

}  // namespace

std::string event_json(std::uint64_t sequence, WallTime at, const Report& event) {
  using api::only_if;
  const bool has_id = event->id != NodeId{};  // of a refused node, only the name in its credential is known
  const std::string reason = event_reason(event);
  api::EventLine out{.seq = api::U64(sequence),
                     .time = to_text_ms(at),
                     .event = event_name(event->kind),
                     .member = only_if(has_id || !event->name.empty(), event->name),
                     .id = only_if(has_id, to_hex(event->id)),
                     .generation = only_if(has_id, api::U64(event->generation.value)),
                     .incarnation = only_if(has_id, api::U64(event->incarnation.value)),
                     .reason = only_if(!reason.empty(), reason)};
  if (!event.is_delivery()) {
    const Endpoint& endpoint = event.notice().endpoint;
    const Cause& cause = event.notice().cause;
    if (endpoint.family != Endpoint::Family::none) out.endpoint = endpoint.to_string();
    if (cause.kind != Cause::Kind::none) out.cause = api::Cause{to_string(cause.kind), cause.accusers, cause.needed};
  }
  if (event->kind == Delivery::Kind::query) out.user_event = user_event_of(event.delivery(), "query");
  if (event->kind == Delivery::Kind::user_event)
    out.user_event = user_event_of(event.delivery(), event.delivery().needs_quorum ? "quorum" : "signed");
  std::string line;
  api::open_object(line, out);
  for (const NoticeType& notice : declared_notices()) {
    if (notice.json == nullptr) continue;
    api::append_field(line, notice.name, notice.kind == event->kind ? std::optional(notice.json(event)) : std::nullopt);
  }
  return valid_utf8(line + '}');
}

std::string route_text(const std::string& origin_pool, const std::string& gateway, const std::string& zone) {
  return (origin_pool.empty() ? "" : " in pool " + origin_pool) + (gateway.empty() ? "" : " via " + gateway) +
         (zone.empty() ? "" : " for zone " + zone);
}

// The authority may not know an invited member, so it first learns from an export.
std::string renewal_advice(const Subject& self) {
  return "quorumor authority renew " + (self.name.empty() ? "NAME" : self.name) +
         " --authority DIR --from EXPORT --out FILE";
}

std::string describe(Refusal refusal, const Subject& self) {
  const std::string admit = "quorumor authority admit --authority DIR --name " +
                            (self.name.empty() ? "NAME" : self.name) + " --dir " + shell_word(self.directory);
  switch (refusal) {
    case Refusal::could_not_open:
      if (self.has_shared_secret) {
        return "it could not open our hello: it has another passphrase or label, or is not a quorumor node; check the "
               "address, and compare the secret file and --label of both";
      }
      return "it could not open our hello: it is in another cluster, or not a quorumor node; check the address. A node "
             "of that cluster needs a directory of its own (`quorumor node init --dir NEWDIR`) and a credential from "
             "its authority";
    case Refusal::expired:
      return "it says that this node's credential expired; if the clocks are right, ask your authority to renew it: " +
             renewal_advice(self);
    case Refusal::revoked:
      return "it says that this node's credential is revoked or replaced; " +
             way_back_of_revoked(self.name, self.id, "");
    case Refusal::unknown_authority:
      return "it knows no authority that signed this node's credential; ask your authority for one that it knows: " +
             admit;
    case Refusal::unknown_version:
      return "no protocol version in common: its cluster may need a feature that this release lacks; upgrade the older "
             "of the two nodes";
    case Refusal::busy: return "it is busy; trying again";
    case Refusal::bad_proof:
      return "it does not accept our proof of identity; the credential in " + self.directory +
             " may be another node's; ask your authority for a new one: " + admit;
    case Refusal::not_yet_valid: return "credential not valid yet; check the clocks of both machines; trying again";
    case Refusal::no_ring: return "it has not joined a cluster itself; trying again";
    case Refusal::malformed: return "it did not understand us; check that the address is a quorumor agent's";
  }
  return "for an unknown reason; trying again";
}

std::string fault_of_seed(Refusal refusal, const std::string& clocks) {
  switch (refusal) {
    case Refusal::could_not_open:
      return "its hello does not open: it is in another cluster, or not a quorumor node; check the address";
    case Refusal::expired:
      return "its credential has expired by this machine's clock" + clocks +
             "; if the clock is wrong, set it; else renew that member's credential";
    case Refusal::not_yet_valid:
      return "its credential is not valid yet by this machine's clock" + clocks + "; check the clocks of both machines";
    case Refusal::revoked:
      return "its credential is revoked or replaced; take it off the list of seeds, or give it a new credential";
    case Refusal::unknown_version:
      return "no protocol version in common: it may lack a feature that this cluster has switched on (see `quorumor "
             "status --dir NODEDIR`); upgrade the older of the two nodes";
    case Refusal::bad_proof:
      return "it does not hold the key of the credential that it shows; somebody may have copied it; check the address";
    case Refusal::unknown_authority:
      return "no authority that this node knows signed its credential; check the address";
    case Refusal::busy:
      return "it shows this node's own identity; take this node's address off its list of seeds, or find the copy";
    case Refusal::no_ring:
    case Refusal::malformed: break;
  }
  return "it did not speak the protocol; check that the address is a quorumor agent's";
}

namespace {

Sentence sentence_of_user_event(const Delivery& event) {
  std::string by = member_text(event);
  if (event.needs_quorum || !event.signers.empty()) {
    by = std::to_string(event.signers.size()) + " members";
    for (std::size_t i = 0; i < event.signers.size(); ++i) by += (i == 0 ? ": " : ", ") + event.signers[i];
  }
  by += route_text(event.origin_pool, event.gateway, event.zone);
  return {LogLevel::info, "event " + event.topic + " of " + by + payload_summary(event)};
}

Sentence sentence_of_query(const Delivery& event) {
  return {LogLevel::info, "query " + event.topic + " of " + member_text(event) +
                              route_text(event.origin_pool, event.gateway, event.zone)};
}

std::string fault_of_peer(Refusal refusal) {
  switch (refusal) {
    case Refusal::could_not_open: return "its hello does not open: it is in another cluster, or not a quorumor node";
    case Refusal::revoked:
      return "its credential is revoked or replaced; if it belongs here, your authority can issue a new one";
    case Refusal::unknown_authority:
      return "no authority that this node knows signed its credential; if it belongs here, have yours admit it";
    case Refusal::busy:
      return "this node is at its limit of streams, or the member has synced too often, or it has this identity; it "
             "tries again";
    case Refusal::malformed: return "it did not speak the protocol";
    default: return fault_of_seed(refusal, {});
  }
}

std::string because(const std::string& reason) { return reason.empty() ? "" : " (" + reason + ")"; }

// "; n1, n2 accuse it, 2 needed". The names of the best ranks are enough for a line of the log.
std::string accusers_of(const Cause& cause) {
  constexpr std::size_t kNamed = 8;
  if (cause.kind != Cause::Kind::accusations) return {};
  std::string out;
  for (std::size_t i = 0; i < std::min(kNamed, cause.accusers.size()); ++i) {
    out += (i == 0 ? "; " : ", ") + cause.accusers[i];
  }
  if (out.empty()) return out;
  if (cause.accusers.size() > kNamed) out += " and " + std::to_string(cause.accusers.size() - kNamed) + " more";
  return out + (cause.accusers.size() == 1 ? " accuses it, " : " accuse it, ") + std::to_string(cause.needed) +
         " needed";
}

Sentence describe_update(const Event& event, const std::string& member) {
  const bool is_placed = event.endpoint.family != Endpoint::Family::none;
  const std::string where = is_placed ? "; it is at " + event.endpoint.to_string() : "";
  if (event.reason == kRestarted) return {LogLevel::info, member + " has restarted" + where};
  return {LogLevel::debug, member + " changed its details" + because(event.reason) + where};
}

Sentence describe_seed(const Event& event) {
  const std::string who = (event.name.empty() ? "" : "member " + event.name + " at ") + event.endpoint.to_string();
  return {LogLevel::warning,
          "this node refused " + who + ": " + fault_of_seed(event.refusal, because(event.reason)) + "; trying others"};
}

constexpr const char* kCloned =
    " was run by two processes; the newer one continues, and the older one stops; find the copy of its directory";

Sentence describe_eclipse(const Event& event, const Subject& self) {
  return {LogLevel::warning, "possibly eclipsed: this node " + event.reason +
                                 "; join by more members (`quorumor join HOST:PORT --dir " +
                                 shell_word(self.directory) +
                                 "`), or run `quorumor keys rotate --dir KEYMASTERDIR` if the "
                                 "cluster shrank more than an hour ago"};
}

Sentence describe_clone_alarm(const Event& event, const Subject& self) {
  return {LogLevel::error, "another process runs with this node's identity" + because(event.reason) +
                               ", so this process stops; find the copy of " + self.directory +
                               ", or give this machine an identity of its own: quorumor node init --dir NEWDIR"};
}

// A member that is refused is a mistake of somebody's; a stranger on the network is not.
Sentence describe_refused(const Event& event) {
  const bool is_member = !event.name.empty();
  const std::string who = is_member ? "member " + event.name + " at " : "";
  return {is_member ? LogLevel::warning : LogLevel::info,
          "refused " + who + event.endpoint.to_string() + ": " + fault_of_peer(event.refusal) + because(event.reason)};
}

Sentence describe_own_kind(const Event& event, const Subject& self) {
  const std::string member = member_text(event);
  const std::string why = because(event.reason);
  const std::string at = event.endpoint.to_string();
  switch (event.kind) {
    case Event::Kind::member_alive:
      if (event.reason == kKnownClaim) return {LogLevel::info, member + " is known from before, not heard yet"};
      return {LogLevel::info, member + " is alive" + why};
    case Event::Kind::member_suspect: return {LogLevel::info, member + " is suspected" + why};
    case Event::Kind::member_unreachable:
      return {LogLevel::warning, member + " is unreachable" + why + accusers_of(event.cause)};
    case Event::Kind::member_dead: return {LogLevel::warning, member + " is dead" + why + accusers_of(event.cause)};
    case Event::Kind::member_left: return {LogLevel::info, member + " has left" + (event.reason == "left" ? "" : why)};
    case Event::Kind::member_updated: return describe_update(event, member);
    case Event::Kind::member_evicted: return {LogLevel::warning, member + " is evicted" + why};
    case Event::Kind::joined: return {LogLevel::info, "joined the cluster" + why};
    case Event::Kind::join_refused:
      return {LogLevel::warning, "refused by " + at + ": " + describe(event.refusal, self)};
    case Event::Kind::seed_refused: return describe_seed(event);
    case Event::Kind::peer_refused: return describe_refused(event);
    case Event::Kind::join_failed:
      return {LogLevel::warning, "cannot reach " + at + why + "; trying again" + join_advice(event.reason)};
    case Event::Kind::refuted:
      return {LogLevel::warning,
              "this node was suspected and answered with incarnation " + std::to_string(event.incarnation.value) + why};
    case Event::Kind::clone_alarm: return describe_clone_alarm(event, self);
    case Event::Kind::revoked:
      return {LogLevel::error, "this node's credential is revoked" + why + ", so the node stops; " +
                                   way_back_of_revoked(self.name, self.id, event.reason)};
    case Event::Kind::left:
      if (event.reason == kLeftWithoutJoining) return {LogLevel::info, "ends; it had not joined a cluster"};
      return {LogLevel::info, "left the cluster" + why};
    case Delivery::Kind::user_event:
    case Delivery::Kind::query: break;  // these are deliveries
    case Event::Kind::undeliverable: return {LogLevel::warning, "not delivered: " + event.reason};
    case Event::Kind::epoch_began: return {LogLevel::info, "a new cluster key is in use" + why};
    case Event::Kind::epoch_retired: return {LogLevel::info, "an old cluster key is retired" + why};
    case Event::Kind::clock_warning: return {LogLevel::warning, event.reason};
    case Event::Kind::authority_endorsed:
      return {LogLevel::warning, "a standby authority may admit and revoke from now on" + why +
                                     "; if you did not create it, the authority's key has leaked"};
    case Event::Kind::renewed:
      return {LogLevel::info, "another member passed on a newer credential of this node, which is in force now" + why};
    case Event::Kind::address_conflict:
      return {LogLevel::warning, member + " does not answer at the address that it claims" + why + "; correct " +
                                     node_option("advertise").in(self.front_end) + " of one of the two"};
    case Event::Kind::foreign_chain:
      return {LogLevel::warning, "keys of this cluster that do not meet this node's own" + why + ", at " + member +
                                     "; `quorumor keys list --dir " + shell_word(self.directory) +
                                     "` names the chains, and `quorumor keys adopt CHAIN --dir NODEDIR` at each member "
                                     "of one half merges them"};
    case Event::Kind::chain_adopted:
      return {LogLevel::warning, "this node's own keys are dropped for those of " + member + why};
    case Event::Kind::eclipsed: return describe_eclipse(event, self);
    case Event::Kind::member_forgotten: return {LogLevel::info, member + " is no longer listed" + why};
    case Event::Kind::member_failed: return {LogLevel::warning, member + " has failed" + why};
    case Event::Kind::member_recovered: return {LogLevel::info, member + " has recovered" + why};
    case Event::Kind::member_cloned: return {LogLevel::warning, member + kCloned};
  }
  return {LogLevel::warning, "unknown event" + why};
}

}  // namespace

Sentence describe(const Report& event, const Subject& self) {
  if (const NoticeType* const notice = declared_notice(event->kind)) {
    if (notice->sentence != nullptr) return {notice->level, notice->sentence(event)};
    const std::string reason = reason_of(event);
    return {notice->level, reason.empty() ? std::string(notice->text) : reason};
  }
  if (!event.is_delivery()) return describe_own_kind(event.notice(), self);
  return event->kind == Delivery::Kind::query ? sentence_of_query(event.delivery())
                                              : sentence_of_user_event(event.delivery());
}

}  // namespace quorumor
