#include "node/core/receiver.h"

#include "membership/load/overload.h"
#include "membership/parts/routing/detour.h"
#include "membership/parts/services/cluster_features.h"
#include "services/offenders/offenders.h"

#include <algorithm>

namespace quorumor {
namespace {

bool has_lost_relays(const Reach& reach, const MemberTable& table) {
  return (reach.is_hidden || !reach.relays.empty()) && std::ranges::none_of(reach.relays, [&table](const NodeId& id) {
           const Member* const relay = table.find(id);
           return relay != nullptr && relay->state == MemberState::alive && !relay->is_failed();
         });
}

}  // namespace

bool Receiver::on_datagram(const Endpoint& from, Bytes datagram) {
  ++s_.counters.datagrams_in;
  s_.counters.bytes_in += datagram.size();
  return receive(from, datagram, 0, nullptr);
}

// `depth`: the path messages around the datagram. `newest_of`: the member whose newest frame completed it, if split.
bool Receiver::receive(const Endpoint& from, Bytes datagram, unsigned depth, const Member* newest_of) {
  if (s_.silent) return false;
  auto head = parse_head(datagram);
  if (!head) return drop(head.error()), false;

  frames_.begin_datagram();
  Introduced introduced;
  if (head.value().type == kLongType) {
    introduced = accept_introduction(from, head.value().tag, datagram);
    if (introduced.member == nullptr) return introduced.changed;
    head = parse_head(datagram);  // of the short frame behind it
  }
  auto opened = frames_.open(head, datagram, plain_);
  if (!opened) {
    drop(opened.error());
    // Its owner has credentials and a key of ours, but sealed to a session that is gone: say who we are now.
    if (introduced.member != nullptr && !introduced.reply) {
      answer_introduction(*introduced.member, from, introduced.under);
    }
    return introduced.changed;
  }
  Member& member = *opened.value().sender;
  if (&member == newest_of) opened.value().is_newest = true;  // a split frame is sealed before its parts
  if (is_stream(from) && member_of(from) != member.id()) return drop(DropReason::unexpected), introduced.changed;
  if (path::is_message(opened.value().plain)) return on_path_frame(opened.value(), from, depth) || introduced.changed;
  const bool is_allowed = s_.quotas.take(s_.now, member, Channel::frames);
  const bool is_decoded = is_allowed && decode_message(opened.value().plain, message_);
  const bool is_counted = opened.value().is_newest && !is_relayed(from) && s_.quotas.floods(s_.now, member);
  if (is_counted) s_.services.get<Offenders>().on_flooder_frame(member, is_decoded ? &message_ : nullptr);
  if (!is_allowed) return drop(DropReason::over_limit), introduced.changed;
  if (!is_decoded) return drop(DropReason::malformed), true;
  if (member.state == MemberState::evicted) {
    on_evicted_frame(member, from);
    return introduced.changed;
  }
  const Sender::Answering answering(sender_, member, opened.value().under);
  apply(opened.value(), from, message_);
  return true;
}

// Not charged to Channel::frames: a relay must not pay for what others send through it. The datagram inside is charged
// to its own sender, and the other messages have their own limits.
bool Receiver::on_path_frame(const FrameIntake::Opened& frame, const Endpoint& from, unsigned depth) {
  const Member& member = *frame.sender;
  if (member.state == MemberState::evicted) return ++s_.counters.frames_of_evicted, drop(DropReason::unexpected), false;
  const auto message = path::decode(frame.plain);
  if (!message && message.error() == path::Error::unknown_kind) return ++s_.counters.unknown_messages, false;
  if (!message) return drop(DropReason::malformed), false;
  s_.contacts.on_frame(s_.now, member, frame.under, false);
  std::optional<Network::Inner> inner;
  {
    const Sender::Answering answering(sender_, member, frame.under);
    inner = network_.on_path_message(member, from, message.value());
  }
  if (!inner) return true;
  if (depth == kDepthMax) return drop(DropReason::unexpected), true;
  ByteArray<limits::kDatagram> copy;  // opening it overwrites plain_
  std::ranges::copy(inner->datagram, copy.begin());
  // A reassembled datagram earns its source no further bytes, because its other parts may have come from elsewhere.
  std::optional<Sender::Metering> metering;
  if (inner->from != from) metering.emplace(sender_, inner->from, inner->datagram.size());
  const bool is_newest_part = frame.is_newest && std::holds_alternative<path::Part>(message.value());
  receive(inner->from, Bytes(copy).first(inner->datagram.size()), depth + 1, is_newest_part ? &member : nullptr);
  return true;
}

// Takes the long frame off the front of `datagram`. Whoever has an epoch's key can offer one, and replay any: so what
// is refused costs no more than its refusal, and where a credential is refused or forged no core is looked at.
Receiver::Introduced Receiver::accept_introduction(const Endpoint& from, const EpochTag4& tag, Bytes& datagram) {
  Introduced out;
  const Keyring::Entry* entry = s_.ring.find_tag(tag);
  if (entry == nullptr) return drop(DropReason::unknown_epoch), out;
  const auto frame = split_long(datagram, entry->secrets);
  if (!frame) return drop(frame.error()), out;
  const MutableBytes plain = MutableBytes(plain_).first(frame.value().size() - limits::kLongOverhead);
  if (!open_long(plain, frame.value(), s_.id(), entry->secrets)) return drop(DropReason::forged), out;
  datagram = datagram.subspan(frame.value().size());
  out.under = entry->name();

  Introduction introduction;
  if (!decode_introduction(plain, introduction)) return drop(DropReason::malformed), out;
  ++s_.counters.introductions_in;
  out.reply = introduction.reply;
  const auto core = decode_core(Rumor{RumorKind::core, introduction.core, {}}.content());
  if (!core) return drop(DropReason::malformed), out;
  const NodeId& id = core.value().id;
  // A member that is too old must not refute its accusers by introductions. Once upgraded, it returns by a stream.
  const Member* const known = s_.table.find(id);
  if (known != nullptr && is_too_old(s_, *known)) return drop(DropReason::unexpected), out;
  const auto source = from.is_loopback() ? std::nullopt : std::optional(network_of(from));
  if (!holds(introduction, id) && !introductions_.allows(s_.now, source, kIntroductionMost))
    return drop(DropReason::over_limit), out;
  const std::uint64_t checks = s_.counters.signature_checks;
  take_introduction(introduction, id, out);
  const auto spent = static_cast<std::uint32_t>(s_.counters.signature_checks - checks);
  if (spent > 0) introductions_.charge(s_.now, source, spent);
  return out;
}

// Without signature checks, then.
bool Receiver::holds(const Introduction& introduction, const NodeId& of) const noexcept {
  const Member* const member = s_.table.find(of);
  return member != nullptr && member->core && std::ranges::equal(member->core->record, introduction.core) &&
         std::ranges::equal(member->credential->record, introduction.credential);
}

void Receiver::take_introduction(const Introduction& introduction, const NodeId& of, Introduced& out) {
  const IntakeResult credential = frames_.take_introduced({RumorKind::credential, introduction.credential, {}});
  if (credential == IntakeResult::refused) return drop(DropReason::unexpected);
  Member* member = s_.table.find(of);
  const MemberState before = member != nullptr ? member->state : MemberState::unknown;
  const IntakeResult taken = frames_.take_introduced({RumorKind::core, introduction.core, {}}, &of);
  if (member == nullptr) member = s_.table.find(of);  // it was forgotten, and is back with a newer claim
  // A core that is known may still be the first that is heard of a member of the snapshot.
  out.changed = credential == IntakeResult::accepted || taken == IntakeResult::accepted ||
                (member != nullptr && member->state != before);
  // Entitled: we hold a verified core of this id. The short frame behind it must still open.
  if (member == nullptr || !member->core || member == s_.self) return drop(DropReason::unexpected);
  out.member = member;
}

// Under the introduction's own epoch: nothing else is known of what the other holds, if this node has restarted. For
// this answer only, since whoever has an epoch's key can offer introductions.
void Receiver::answer_introduction(Member& member, const Endpoint& from, const EntryName& under) {
  if (member.state == MemberState::evicted) return;
  Told& last = told_.own(member);
  auto& answered_at = claims(member, from) ? last.introduction_at_claimed : last.introduction_elsewhere;
  if (answered_at && s_.now - *answered_at < 1s) return;
  answered_at = s_.now;
  Sender::Options options;
  options.to = from;
  options.introduce = true;
  options.reply = true;
  options.under = under;
  options.gossip = false;
  probes_.ping(member, options);
}

// Refused, whatever it says. If it may not know that it is revoked it is shown the record, once a second: less than it
// has sent, and nothing that it could not have from anybody.
void Receiver::on_evicted_frame(Member& member, const Endpoint& from) {
  drop(DropReason::unexpected);
  ++s_.counters.frames_of_evicted;
  const Rumor record = s_.verdicts.eviction_of(member.id());
  if (record.record.empty() || !is_revoked(member)) return;
  auto& shown = told_.own(member).revocation;
  if (shown && s_.now - *shown < 1s) return;
  shown = s_.now;
  Message& told = sender_.blank(MessageKind::want);
  told.rumors.push_back(record);
  Sender::Options options = Sender::bare(from);
  options.even_evicted = true;
  sender_.send(member, told, options);
}

// A flooder's pings are answered from the first part of its budget only, which is enough for two last probes. But hints
// of liars can make an honest observer ask without end, and without an answer it would accuse this node: so an observer
// gets some answers whatever it has used.
bool Receiver::may_ping(const Member& member) {
  const bool is_spare = s_.quotas.floods(s_.now, member) && s_.quotas.is_nearly_used(s_.now, member, Channel::pings);
  if (!is_spare && s_.quotas.allows(s_.now, member, Channel::pings)) {
    return s_.quotas.take(s_.now, member, Channel::pings);
  }
  auto& last = told_.own(member).ping_over_budget;
  if (s_.policy->probes_itself() && (!last || s_.now - *last >= s_.config.probe_interval)) {
    last = s_.now;
    s_.policy->observers_of(s_.id(), observers_);
    if (std::find(observers_.begin(), observers_.end(), member.id()) != observers_.end()) return true;
  }
  // Members repeat their pings while this node stalls, which must not make them flooders.
  return !is_spare && !s_.services.get<Overload>().is_on() && s_.quotas.take(s_.now, member, Channel::pings);
}

void Receiver::apply(const FrameIntake::Opened& frame, const Endpoint& from, const Message& message) {
  Member& member = *frame.sender;
  if (!message.is_unknown && !is_service_kind(message.kind))
    ++s_.counters.messages_in[static_cast<std::size_t>(message.kind)];
  const auto claim_with_body = [&] {
    return member.core && member.body ? std::optional(member.core->core.at) : std::nullopt;
  };
  const auto held = claim_with_body();
  // A node that has lost its relays gets few pings, and needs the body to draw the sender as its next relay. So this
  // question goes before those about rumors, which can use up the rate limit. Wants get none, or two nodes would loop.
  if (!held && message.kind != MessageKind::want && has_lost_relays(s_.reach, s_.table)) ask_for_body(member, from);
  const WayBack::Answer answer = frames_.take(frame, message, from);
  const bool is_ping = message.kind == MessageKind::ping;
  if (is_ping && !may_ping(member)) return drop(DropReason::over_limit);
  Sender::Options options;
  options.to = from;
  options.with_own_core = answer != WayBack::Answer::nothing;
  act(member, from, frame.under, message, options);
  // After what was asked for: where little may be sent, the answer goes first.
  if (answer == WayBack::Answer::ask) {
    probes_.ping(member, options);
  } else if (is_ping) {
    challenge(member, from);
  }
  if (claim_with_body() != held) ask_for_relay(member, from);  // its new relays may end the path in use
}

void Receiver::act(Member& member, const Endpoint& from, const EntryName& under, const Message& message,
                   const Sender::Options& options) {
  switch (message.kind) {
    case MessageKind::ping: {
      Message& ack = sender_.blank(MessageKind::ack, message.sequence);
      s_.services.tell(&Service::fill_ack, ack);
      sender_.send(member, ack, options);
      return ask_for_body(member, from);
    }
    case MessageKind::ack: return on_ack(member, from, under.epoch, message, options);
    case MessageKind::nack: return probes_.on_nack(member, message.sequence);
    case MessageKind::hint:
      if (!watch_.on_hint(member, from, message)) drop(DropReason::over_limit);
      return;
    case MessageKind::want:
      if (message.wants.empty()) return;
      if (!s_.quotas.take(s_.now, member, Channel::wants)) return drop(DropReason::over_limit);
      return on_want(member, from, message);
    case MessageKind::relay:
      if (!relayer_.forward(member, from, message)) drop(DropReason::over_limit);
      return;
    case MessageKind::relayed:
      if (!relayer_.accept(member, from, message)) drop(DropReason::unexpected);
      return;
    default: break;
  }
  const auto result = s_.services.receive(s_, member, from, message);
  if (!result) ++s_.counters.unknown_messages;
  if (result == MessageResult::prove_sender) challenge(member, from);
  if (result == MessageResult::over_limit) drop(DropReason::over_limit);
  if (result == MessageResult::unexpected) drop(DropReason::unexpected);
}

// That a frame came from an address which its owner claims shows little: a source is easily forged. What is sent there
// and answered shows it. A burst of frames can arrive before the first answer, so challenges have a rate limit.
void Receiver::challenge(Member& member, const Endpoint& from) {
  if (!is_plainly_reached(s_, member)) return;
  const auto& proven = s_.contacts[member].proven;
  const bool needs_proof = from.is_ip() ? proven != from && claims(member, from) : !proven;
  const Rate rate{1, s_.config.probe_interval, /*burst=*/8};
  if (!needs_proof || !told_[member].challenges.allows(s_.now, rate)) return;
  if (probes_.ping(member, from.is_ip() ? Sender::bare(from) : Sender::bare()))
    told_.own(member).challenges.take(s_.now, rate);
}

void Receiver::on_ack(Member& member, const Endpoint& from, Epoch epoch, const Message& message,
                      Sender::Options options) {
  // A relay that delays frames must not win its place back with the acks that it has delayed.
  const bool is_outrun = probes_.is_outrun(member, message.sequence);
  network_.routes.on_ack(member, from, [&](const Endpoint& path) {
    return !(is_outrun && is_relayed(path)) && probes_.proves(member, path, message.sequence);
  });
  const bool agrees = probes_.wants_digests() && message.digest == pair_digest(s_, member);
  if (probes_.on_ack(member, message.sequence, true, agrees)) {
    s_.services.tell(&Service::on_probe_acked, member, epoch);
    ask_for_relay(member, from);
  }
  if (!options.with_own_core) return leave_.on_ack(member);
  options.gossip = false;  // it believes something old of us
  sender_.send(member, sender_.blank(MessageKind::want), options);
}

// Without its body no address of it is known, so that nobody here can ask it, and those that can be asked
// (probe_cycle.cpp) may lack the same one. It has just spoken: it knows. One question a ping.
void Receiver::ask_for_body(Member& member, const Endpoint& from) {
  if (!member.is_live() || !member.core || member.body) return;
  Message& question = sender_.blank(MessageKind::want);
  question.wants.push_back({RumorKind::body, member.id(), 0});
  sender_.send(member, question, Sender::bare(from));
}

// A node without relays asks a member for one of that member's relays, if it lacks it. A sync would bring those records
// too, but the node may have moved behind NAT, and be unable to start one.
void Receiver::ask_for_relay(Member& member, const Endpoint& from) {
  const auto& relays = reach_of(member).relays;
  const auto unknown = std::ranges::find_if(relays, [this](const NodeId& id) {
    const Member* const relay = s_.table.find(id);
    return relay == nullptr || !relay->body;
  });
  if (!s_.reach.relays.empty() || unknown == relays.end()) return;
  Message& question = sender_.blank(MessageKind::want);
  for (const RumorKind kind : {RumorKind::credential, RumorKind::core, RumorKind::body})
    question.wants.push_back({kind, *unknown, 0});
  sender_.send(member, question, Sender::bare(from));
}

// A hidden member asks from an address that may get only short answers. The others go through its relay.
void Receiver::on_want(Member& member, const Endpoint& from, const Message& message) {
  if (answer_want(member, from, message) || is_validated(s_, member, from)) return;
  if (is_plainly_reached(s_, member) && !has_detour(s_, member)) return;
  if (const auto path = path_to(s_, member); path && is_validated(s_, member, *path))
    answer_want(member, *path, message);
}

// False if a record did not fit.
bool Receiver::answer_want(Member& member, const Endpoint& from, const Message& message) {
  Message& answer = sender_.blank(MessageKind::want);
  const std::size_t bare = limits::kShortOverhead + message_size(answer) + kRumorListOverhead;
  const auto room = [&] {
    const std::size_t most = sender_.most_to(member, from, false);
    return most > bare ? most - bare : 0;
  };
  std::size_t budget = room();
  const Sender::Options options = Sender::bare(from);
  unsigned sent = 0;
  bool is_whole = true;
  const auto add = [&](RumorKind kind, Bytes record, Bytes payload = {}) {
    const Rumor rumor{kind, record, payload};
    const std::size_t size = rumor_size(rumor);
    if (size > budget || answer.rumors.size() == answer.rumors.capacity()) {
      is_whole = false;
      // Events are asked for one by one, and of long ones a datagram holds one.
      if (kind != RumorKind::event || answer.rumors.empty() || sent + 1 == kAnswersMost) return;
      sender_.send(member, answer, options);
      ++sent;
      answer.rumors.clear();
      budget = room();
      if (size > budget) return;
    }
    budget -= size;
    answer.rumors.push_back(rumor);
  };
  for (const WantItem& item : message.wants) {
    if (Service* const owner = s_.services.owner_of(item.kind)) {
      owner->on_want(item, [&](const Rumor& rumor) {
        if (!rumor.record.empty()) add(rumor.kind, rumor.record, rumor.payload);
      });
      continue;
    }
    const Member* about = s_.table.find(item.id);
    if (about == nullptr) continue;
    if (item.kind == RumorKind::credential) {
      add(item.kind, about->credential->record);
      if (about->renewal() != nullptr) add(item.kind, about->renewal()->record);
    }
    if (item.kind == RumorKind::core && about->core) add(item.kind, about->core->record);
    if (item.kind == RumorKind::body && about->body) add(item.kind, about->body->record);
    if (item.kind == RumorKind::accusation) {
      // From a random one on: a datagram has room for four or so, and who asks again lacks another.
      const auto& witnesses = about->evidence().witnesses();
      const std::size_t first = witnesses.empty() ? 0 : static_cast<std::size_t>(s_.public_rng.below(witnesses.size()));
      for (std::size_t i = 0; i < witnesses.size(); ++i) {
        add(item.kind, *witnesses[(first + i) % witnesses.size()].record);
      }
    }
  }
  if (!answer.rumors.empty()) sender_.send(member, answer, options);
  return is_whole;
}

}  // namespace quorumor
