#include "services/crashes/crashes.h"

#include "base/backoff.h"
#include "membership/detect/probes.h"
#include "membership/load/overload.h"
#include "membership/load/triage.h"
#include "membership/parts/peers/sampler.h"
#include "membership/spread/zones.h"
#include "membership/streams/channels.h"
#include "services/crashes/crash_hint.h"
#include "services/crashes/crash_hints.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace quorumor {
namespace {

// The hints that this node accepts from one member. It is above the rate at which an honest member sends them.
constexpr Rate kCrashHintsRate{1, 1s, 48};
// The crashes that this node tells others of. Each costs several datagrams, so a mass crash needs a limit.
constexpr Rate kOwnCrashHintsRate{1, 2s, 32};
constexpr Budget kCrashBudgets[] = {{"crash_hints", budgets::always<kCrashHintsRate>}};
constexpr MessageRule kCrashMessages[] = {{kCrashHintMessage, &kCrashBudgets[0]}};
// Anybody can forge an ICMP error, and finding its member costs a pass over the table.
constexpr Rate kLookupsRate{20, 1s, 64};
// On a node with a lag, further inquiries wait while this many inquiries and probes are under way.
constexpr std::size_t kLaggingProbesMax = 3;

// Liars must not make this node exceed a member's limits on pings or relays, or its probes would go unanswered.
Rate inquiry_rate(const Config& config) { return {1, 60 * config.probe_interval, 3}; }
// Limits the pings that establish a process's UDP address, because a liar can claim a restart several times a second.
Rate address_ping_rate(const Config& config) { return {1, 60 * config.probe_interval, 8}; }

}  // namespace

constexpr ServiceDeclaration Crashes::kDeclaration{.name = "crashes",
                                                   .make = make_service<Crashes>,
                                                   .counters = kCrashCounters,
                                                   .settings = kCrashSettings};
constexpr ServiceDeclaration CrashHints::kDeclaration{.name = "crash-hints",
                                                      .make = make_service<CrashHints>,
                                                      .messages = kCrashMessages,
                                                      .budgets = kCrashBudgets};

Crashes::Crashes(const ServiceHost& host)
    : s_(host),
      transitions_(host.transitions),
      sender_(host.sender),
      counters_(host.own_counters),
      is_enabled_(fails_early(host.config)) {}

bool Crashes::is_active() const noexcept { return is_enabled_ && s_.joined && !s_.leaving; }

// --- processes ---

const Crashes::Process& Crashes::process_of(const Member& member) const noexcept {
  static const Process kNone{};
  const Process& process = processes_[member];
  return member.core && process.generation == member.core->core.at.generation ? process : kNone;
}

Crashes::Process& Crashes::mutable_process(const Member& member) {
  Process& process = processes_.own(member);
  const Generation generation = member.core->core.at.generation;
  if (process.generation != generation) {
    process = {.generation = generation, .is_restarted = process.is_restarted, .address_pings = process.address_pings};
  }
  return process;
}

bool Crashes::is_refusing(const Member& member) const noexcept {
  const auto inquiry = std::ranges::find(inquiries_, member.id(), &Inquiry::member);
  return inquiry != inquiries_.end() && inquiry->refused_at;
}

bool Crashes::is_watching(const Member& member) const noexcept {
  const Process& process = process_of(member);
  return is_active() && idle_connections_.leads_to_process_of(member) &&
         (process.udp_address.is_ip() || process.tcp_address.is_ip());
}

void Crashes::on_start() { idle_connections_.start(s_.services.channels().connections()); }

// A node with relays dials no idle connection. Otherwise thousands of hidden members would dial the same few public
// ones.
void Crashes::on_call_end() { idle_connections_.set_dialling(is_active() && s_.reach.relays.empty()); }

void Crashes::on_member(const Member& member) {
  idle_connections_.on_member(member);
  if (!member.unanswering && has_crashed(member)) mutable_process(member).has_crashed = false;
}

void Crashes::on_restart(const Member& member) {
  idle_connections_.on_member(member);
  if (is_enabled_) processes_.own(member) = {.is_restarted = true, .address_pings = processes_[member].address_pings};
}

// Learns from acks at which UDP address a process answers. A restarted member pings all members, and this node pings
// back to get such an ack early. Otherwise it would have to wait for the member's turn in the probe cycle.
void Crashes::on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) {
  if (!is_enabled_) return;
  const bool is_direct = from && from->is_ip();
  if (message.kind == MessageKind::ping && is_direct && processes_[sender].is_restarted &&
      mutable_process(sender).address_pings.take(s_.now, address_ping_rate(s_.config))) {
    mutable_process(sender).is_restarted = false;
    if (s_.contacts[sender].proven == from) s_.services.probes().ping(sender, Sender::bare(from));
  }
  if (message.kind != MessageKind::ack) return;
  on_answer(sender);
  if (is_direct && process_of(sender).is_rejected) mutable_process(sender).is_rejected = false;
  if (!is_direct || process_of(sender).udp_address == *from) return;
  if (!s_.services.probes().proves(sender, *from, message.sequence)) return;
  Process& process = mutable_process(sender);
  process.udp_address = *from;
  process.is_restarted = false;
}

// A sync validates the peer's address without a ping, but refusals count only at an address that has answered a ping.
void Crashes::ping_after_sync(const StreamEnded& ended) {
  Member* const peer = is_enabled_ && ended.purpose != StreamPurpose::probe ? s_.table.find(ended.peer) : nullptr;
  const bool is_untried = peer != nullptr && is_peer(s_, *peer) && !process_of(*peer).udp_address.is_ip();
  if (is_untried && is_plainly_reached(s_, *peer) &&
      mutable_process(*peer).address_pings.take(s_.now, address_ping_rate(s_.config))) {
    s_.services.probes().ping(*peer, Sender::bare());
  }
}

void Crashes::on_effect(const Effect& effect) {
  if (const auto* const result = std::get_if<ProbeResult>(&effect)) return on_probed(*result);
  // When this node renews its session key, the idle connection gets new TLS keys too.
  if (std::holds_alternative<SessionKeySwitched>(effect)) return idle_connections_.reopen();
  if (const auto* const changed = std::get_if<BodyChanged>(&effect)) {
    if (const Member* const member = s_.table.find(changed->member)) idle_connections_.on_member(*member);
  } else if (const auto* const ended = std::get_if<StreamEnded>(&effect); ended != nullptr && ended->succeeded) {
    ping_after_sync(*ended);
  } else if (const auto* const answered = std::get_if<DialAnswered>(&effect); answered != nullptr && is_enabled_) {
    const Member* const member = s_.table.find(answered->member);
    if (member != nullptr && member->core) mutable_process(*member).tcp_address = answered->at;
  }
}

// --- what starts an inquiry ---

Crashes::Inquiry* Crashes::inquiry_about(const NodeId& member) noexcept {
  const auto found = std::ranges::find(inquiries_, member, &Inquiry::member);
  return found != inquiries_.end() ? &*found : nullptr;
}

// Returns nullptr if the inquiry is obsolete: the member has gone, failed, restarted or become hidden. A hidden
// member's router refuses traffic even while the member runs.
Member* Crashes::subject_of(const Inquiry& inquiry) const {
  Member* const member = s_.table.find(inquiry.member);
  const bool is_open = is_active() && member != nullptr && member->is_live() && !member->is_failed() &&
                       member->core->core.at.generation == inquiry.generation && is_plainly_reached(s_, *member);
  return is_open ? member : nullptr;
}

// After a mass crash, each inquiry asks crashed relays, whose refusals start more inquiries. On a node with a lag, that
// burst causes a stall, after which they all begin again. A few inquiries are no burst, so they never wait.
bool Crashes::must_inquiries_wait() const {
  if (inquiries_.size() < kLaggingProbesMax) return false;
  // A patience above the probe timeout means that this node has a lag.
  if (s_.services.get<Overload>().patience() <= s_.config.probe_timeout) return false;
  const auto begun = std::ranges::count_if(inquiries_, [](const Inquiry& inquiry) { return inquiry.pings > 0; });
  return s_.services.get<Triage>().is_on() ||
         static_cast<std::size_t>(begun) + s_.services.probes().running() >= kLaggingProbesMax;
}

bool Crashes::may_inquire(const Member& member) {
  const Process& process = process_of(member);
  return (process.udp_address.is_ip() || process.tcp_address.is_ip()) && !process.is_rejected &&
         inquiries_.size() < kInquiriesMax && inquiry_about(member.id()) == nullptr &&
         subject_of({member.id(), process.generation}) != nullptr;
}

void Crashes::inquire(const Member& member) {
  ++counters_["crash_inquiries"];
  inquiries_.push_back({member.id(), member.core->core.at.generation, s_.now});
}

void Crashes::inquire_on_hearsay(const Member& member) {
  if (may_inquire(member) && mutable_process(member).hearsay_inquiries.take(s_.now, inquiry_rate(s_.config)))
    inquire(member);
}

void Crashes::on_connection_lost(const NodeId& peer) {
  const Member* const member = s_.table.find(peer);
  if (member == nullptr || !may_inquire(*member)) return;
  if (mutable_process(*member).loss_inquiries.take(s_.now, inquiry_rate(s_.config))) inquire(*member);
}

MessageResult Crashes::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  const auto hint = decode_crash_hint(message.payload);
  if (!hint) return MessageResult::unexpected;
  Member* const subject = s_.table.find(hint->member);
  if (subject == nullptr || subject == s_.self || !subject->core) return MessageResult::taken;
  const auto& core = subject->core->core;
  if (core.at.generation > hint->generation || core.leaving) {  // the sender has missed a restart or a leave
    // A `want` that asks for nothing only carries the newer claim.
    Message& answer = sender_.blank(MessageKind::want);
    answer.rumors.push_back({RumorKind::core, subject->core->record, {}});
    sender_.send(sender, answer, Sender::bare());
  } else if (core.at.generation == hint->generation) {
    inquire_on_hearsay(*subject);
    Inquiry* const inquiry = inquiry_about(hint->member);
    if (inquiry != nullptr) inquiry->is_hinted = true;
    // Only in an experiment does a hint count as a refusal.
    if (inquiry != nullptr && s_.without.own_refusals) on_own_refusal(*inquiry, *subject, &Process::udp_address);
  }
  return MessageResult::taken;
}

void Crashes::on_refused(const Endpoint& to, Bytes quote) {
  if (!is_active()) return;
  const auto is_quoted = [&](const ByteArray<kQuoteBytes>& ping) {
    return s_.without.refusal_quotes ||
           (quote.size() >= ping.size() && std::ranges::equal(ping, quote.first(ping.size())));
  };
  for (Inquiry& inquiry : inquiries_) {
    Member* const member = subject_of(inquiry);
    if (member == nullptr || process_of(*member).udp_address != to) continue;
    if (std::ranges::any_of(inquiry.quotes, is_quoted)) on_own_refusal(inquiry, *member, &Process::udp_address);
    return;
  }
  if (!lookups_.take(s_.now, kLookupsRate)) return;
  for (const Member* const member : s_.table.all()) {
    const Process& process = processes_[*member];
    // Where a firewall rejects only datagrams, each probe would otherwise use up an inquiry.
    const AnswerPath answers = s_.contacts[*member].answers;
    const bool avoids_udp = answers == AnswerPath::relay || answers == AnswerPath::stream;
    if (process.udp_address == to || (process.tcp_address == to && !avoids_udp)) inquire_on_hearsay(*member);
  }
}

void Crashes::on_rejected(const Endpoint& to) {
  if (!is_active()) return;
  const auto reject = [&](const Member* member) {
    if (member == nullptr || (process_of(*member).udp_address != to && process_of(*member).tcp_address != to))
      return false;
    mutable_process(*member).is_rejected = true;
    return true;
  };
  std::erase_if(inquiries_, [&](const Inquiry& inquiry) { return reject(s_.table.find(inquiry.member)); });
  if (lookups_.take(s_.now, kLookupsRate)) std::ranges::for_each(s_.table.all(), reject);
}

Endpoint Crashes::dial_address(const Inquiry& inquiry, const Member& member) const {
  const Process& process = process_of(member);
  return !process.tcp_address.is_ip() && inquiry.is_hinted && !process.refuses_dials ? process.udp_address
                                                                                     : process.tcp_address;
}

// Refusals at this address no longer count, until the process answers there again.
void Crashes::distrust(const Member& member, AddressField address) {
  mutable_process(member).*address = {};
  if (address == &Process::tcp_address) mutable_process(member).refuses_dials = true;
}

// Outside an inquiry, nothing suggests a crash. So the refusal may be a new firewall's, and later ones must not count.
void Crashes::on_dial_refused(const NodeId& peer, const Endpoint& at) {
  Member* const member = s_.table.find(peer);
  if (member == nullptr || !member->core) return;
  Inquiry* const inquiry = inquiry_about(peer);
  if (inquiry == nullptr) return distrust(*member, &Process::tcp_address);
  if (!inquiry->has_dialled && (inquiry->is_delayed || must_inquiries_wait())) return;
  if (dial_address(*inquiry, *member) == at) on_own_refusal(*inquiry, *member, &Process::tcp_address);
}

void Crashes::on_test_connected(const NodeId& peer) {
  if (const Member* const member = s_.table.find(peer)) on_answer(*member);
}

// The member is running, so its inquiry ends. Any refusal in that inquiry came from a firewall.
void Crashes::on_answer(const Member& member) {
  const Inquiry* const inquiry = inquiry_about(member.id());
  if (inquiry == nullptr) return;
  if (inquiry->refusing != nullptr) distrust(member, inquiry->refusing);
  end_inquiry(member.id());
}

// --- an inquiry ---

// Sends the inquiry's next ping. One is not enough, because it may arrive before the kernel has closed the dying
// process's UDP socket. The pauses double, from an eighth of the probe timeout.
void Crashes::ping(Inquiry& inquiry, Member& member) {
  const Process process = process_of(member);
  const auto address = endpoint_of(s_, member);
  if (inquiry.pings > 0 && address == dial_address(inquiry, member) && !std::exchange(inquiry.has_dialled, true))
    idle_connections_.test_dial(member, *address);
  // `Zones` lengthens the probe timeout for a distant member.
  const auto timeouts = Backoff::doubling(s_.services.get<Zones>().probe_timeout(member), kPingsMax);
  inquiry.due = s_.now + Backoff::after(inquiry.pings).pause(timeouts) / 8;
  ++inquiry.pings;
  if (!address || !s_.services.probes().ping(member, Sender::bare(address)) || address != process.udp_address) return;
  // The last output is the sealed ping. Its start is kept, to recognize an ICMP error that quotes it.
  const auto* const sent = std::get_if<Transmit>(&s_.out.list().back());
  if (sent == nullptr || sent->to != process.udp_address || sent->datagram.size() < kQuoteBytes) return;
  std::ranges::copy(sent->datagram.first(kQuoteBytes), inquiry.quotes.emplace_back().begin());
}

void Crashes::on_gap() {
  for (Inquiry& inquiry : inquiries_) {
    inquiry = {.member = inquiry.member,
               .generation = inquiry.generation,
               .due = s_.now,
               .is_hinted = inquiry.is_hinted,
               .is_delayed = true};
  }
}

void Crashes::on_timer() {
  idle_connections_.on_timer();
  std::erase_if(inquiries_, [this](const Inquiry& inquiry) {
    return s_.now >= inquiry.due &&
           (inquiry.pings == kPingsMax || inquiry.refused_at || subject_of(inquiry) == nullptr);
  });
  for (Inquiry& inquiry : inquiries_) {
    if (s_.now < inquiry.due) continue;
    if (inquiry.pings == 0 && must_inquiries_wait()) {
      inquiry.due = s_.now + s_.config.probe_timeout;
      inquiry.is_delayed = true;
    } else {
      ping(inquiry, *subject_of(inquiry));
    }
  }
}

std::optional<Instant> Crashes::next_deadline() const {
  std::optional<Instant> next = idle_connections_.next_deadline();
  for (const Inquiry& inquiry : inquiries_) keep_earlier(next, inquiry.due);
  return next;
}

// A refusal that counts has reached this node. It starts the probe that decides the inquiry (on_probed).
void Crashes::on_own_refusal(Inquiry& inquiry, Member& member, AddressField refusing) {
  if (inquiry.refused_at || subject_of(inquiry) == nullptr) return;
  if (s_.without.crash_probes) return fail_early(member);
  if (!s_.services.probes().begin(member, ProbeKind::crash)) return;
  ++counters_["crash_refusals"];
  inquiry.refused_at = s_.now;
  inquiry.refusing = refusing;
  inquiry.due = s_.now + 4 * s_.services.get<Zones>().probe_timeout(member);  // the probe ends well before
  if (refusing == &Process::udp_address) idle_connections_.test_dial(member, process_of(member).udp_address);
  hint_others(member);
}

// Sends a hint to about log2(n) random members, and to the next member by id. Random choices alone would leave some
// member without a hint in about 3 % of the clusters.
void Crashes::hint_others(const Member& subject) {
  if (!own_hints_.take(s_.now, kOwnCrashHintsRate)) return;
  const auto fits = [&](const Member& m) { return &m != &subject && is_peer(s_, m) && !m.is_failed(); };
  Member* next = nullptr;
  for (Member* const m : s_.table.all()) {
    if (fits(*m) && (next == nullptr || idle_connections_.comes_before(m->id(), next->id()))) next = m;
  }
  if (next == nullptr) return;
  const auto count = static_cast<std::size_t>(std::bit_width(s_.live));
  Sampler::Drawn receivers =
      s_.sampler.draw(s_.table.all(), count, [&](const Member& m) { return &m != next && fits(m); });
  receivers.push_back(next);
  const auto bytes = encode_crash_hint({subject.id(), subject.core->core.at.generation});
  for (Member* const receiver : receivers) {
    Message& hint = sender_.blank(kCrashHintMessage);
    hint.payload = bytes;
    sender_.send(*receiver, hint, Sender::bare());
  }
}

void Crashes::on_probed(const ProbeResult& result) {
  const Inquiry* const inquiry = result.kind == ProbeKind::crash ? inquiry_about(result.target) : nullptr;
  if (inquiry == nullptr || !inquiry->refused_at) return;
  Member* const member = subject_of(*inquiry);
  // `over` is false if this node's own rate limits kept the probe from every relay. Its silence then proves nothing.
  if (member == nullptr || !result.over) return end_inquiry(result.target);
  const Duration heard_after = s_.contacts[*member].last_heard - *inquiry->refused_at;
  // A frame in the second half of the probe is too late to be a delayed one, so it counts as an answer.
  if (result.answered || heard_after > (s_.now - *inquiry->refused_at) / 2) return on_answer(*member);
  if (heard_after <= Duration::zero()) return fail_early(*member);
  // The refusal may have overtaken the last frames of a crashed process. A new inquiry decides.
  const bool is_hinted = inquiry->is_hinted;
  end_inquiry(result.target);
  on_connection_lost(result.target);
  if (Inquiry* const next = inquiry_about(result.target)) next->is_hinted = is_hinted;
}

// The refusing address is distrusted in advance: if this same process turns out to be alive, a firewall has refused.
void Crashes::fail_early(Member& member) {
  const Inquiry* const inquiry = inquiry_about(member.id());
  if (inquiry != nullptr && inquiry->refusing != nullptr) distrust(member, inquiry->refusing);
  end_inquiry(member.id());
  ++counters_["early_failures"];
  mutable_process(member).has_crashed = true;
  transitions_.on_failed(member, kReason);
}

void Crashes::end_inquiry(const NodeId& member) {
  std::erase_if(inquiries_, [&](const Inquiry& inquiry) { return inquiry.member == member; });
}

}  // namespace quorumor
