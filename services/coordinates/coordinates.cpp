#include "services/coordinates/coordinates.h"
#include "services/coordinates/operations.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace quorumor {

namespace {

constexpr ServiceCounter kCoordinateCounters[] = {
    {"coordinates_refused", "Network coordinates that were ignored because they were out of bounds."}};

constexpr unsigned kUnsettled = PackedPosition::kGradeMax;
constexpr std::uint32_t kReportAgeMax = 1U << PackedPosition::kGradeMax;  // periods
constexpr std::size_t kFreshLeast = 16, kFreshMost = 256;                 // periods
constexpr unsigned kInquiryPings = 4;
constexpr std::size_t kScanned = 64;  // members for each ping

std::uint32_t wanted_of(const NodeId& id) noexcept { return static_cast<std::uint32_t>(id_prefix(id)); }
double stated_error(const PackedPosition& position) noexcept { return position.grade() / 10.0; }

}  // namespace

constexpr ServiceDeclaration Coordinates::kDeclaration{.name = "coordinates",
                                                       .make = make_service<Coordinates>,
                                                       .counters = kCoordinateCounters,
                                                       .settings = {&kEnabled, 1},
                                                       .interface = coordinates_interface};

Coordinates::Coordinates(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      is_enabled_(kEnabled.read(s_.config) != 0),
      began_(s_.now),
      vivaldi_(id_prefix(s_.id())) {}

std::optional<Position> Coordinates::position_of(const Member& member) const noexcept {
  if (&member == s_.self) return vivaldi_.is_settled() ? std::optional(vivaldi_.position()) : std::nullopt;
  const Held& held = held_[member];
  return held.stated != kNever ? std::optional(held.position.position()) : std::nullopt;
}

std::optional<Duration> Coordinates::estimate(const Member& a, const Member& b) const noexcept {
  const auto one = position_of(a), other = position_of(b);
  if (!one || !other) return std::nullopt;
  return std::chrono::microseconds{std::max(std::llround(predicted_round_trip(*one, *other)), 1LL)};
}

Coordinates::Period Coordinates::period() const noexcept {
  return static_cast<Period>(kUnconfirmed + kReportAgeMax + 1 + (s_.now - began_) / s_.config.probe_interval);
}

// --- this node's position, and what members say of their own ---

void Coordinates::fill_notes(const Member& to, MessageKind kind, Notes& notes) {
  if (!is_enabled_) return;
  const unsigned error = std::min(static_cast<unsigned>(std::lround(10 * vivaldi_.error())), kUnsettled - 1);
  CoordinateNote note{PackedPosition::pack(vivaldi_.position(), vivaldi_.is_settled() ? error : kUnsettled)};
  if (kind == MessageKind::ping) {
    note.wanted = inquire(to);
  } else if (const CoordinateNote* const ping = just_heard(to); ping != nullptr && ping->wanted) {
    note.report = report_on(*ping->wanted);
  }
  ByteArray<CoordinateNote::kBytesMax> buffer{};
  notes.add(NoteTag::coordinate, encode_coordinate_note(note, buffer));
}

void Coordinates::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  heard_.reset();
  if (!is_enabled_ || (message.kind != MessageKind::ping && message.kind != MessageKind::ack)) return;
  const auto note = decode_coordinate_note(message.notes.find(NoteTag::coordinate));
  if (!note || !believes(note->own)) return;
  heard_ = Heard{sender.id(), s_.now, *note};
  vivaldi_.update(id_prefix(sender.id()), note->own.position(), stated_error(note->own));
  if (note->own.grade() != kUnsettled) hold(sender, {note->own, period()});
  if (note->report && message.kind == MessageKind::ack) take_report(sender, *note->report);
}

void Coordinates::on_round_trip(const Member& member, Duration took) {
  const CoordinateNote* const ack = just_heard(member);
  if (ack == nullptr) return;
  const Vivaldi::Sample sample{.member = id_prefix(member.id()),
                               .is_near = member.credential->credential.zone == s_.self->credential->credential.zone,
                               .position = ack->own.position(),
                               .error = stated_error(ack->own),
                               .round_trip = std::chrono::duration<double, std::micro>(took).count()};
  if (s_.without.coordinate_bounds) return vivaldi_.observe_plainly(sample);
  vivaldi_.observe(sample);
}

// The new process is probably where the old one was, so the position serves until a newer one comes.
void Coordinates::on_restart(const Member& member) {
  vivaldi_.forget(id_prefix(member.id()));
  if (held_[member].stated != kNever) held_.own(member).stated = kUnconfirmed;
}

void Coordinates::on_erase(const Member& member) {
  vivaldi_.forget(id_prefix(member.id()));
  std::erase(by_prefix_, std::pair(wanted_of(member.id()), member.slot));
}

const CoordinateNote* Coordinates::just_heard(const Member& sender) const noexcept {
  return heard_ && heard_->sender == sender.id() && heard_->at == s_.now ? &heard_->note : nullptr;
}

bool Coordinates::believes(const PackedPosition& position) noexcept {
  if (s_.without.coordinate_bounds || position.position().is_in_bounds()) return true;
  ++counters_[0];
  return false;
}

void Coordinates::hold(const Member& member, const Held& held) {
  if (held_[member].stated == kNever) {
    const std::pair entry(wanted_of(member.id()), member.slot);
    by_prefix_.insert(std::ranges::lower_bound(by_prefix_, entry), entry);
  }
  held_.own(member) = held;
}

// --- reports about members that this node does not hear ---

// Where every member is probed in turn, a position is never older than one cycle, and nothing is asked.
bool Coordinates::is_stale(const Member& member) const noexcept {
  if (&member == s_.self || !member.is_live() || !member.body) return false;
  const std::size_t fresh = std::clamp<std::size_t>(s_.live, kFreshLeast, kFreshMost);
  return has_all(member.body->features, kProtocol2) && period() - held_[member].stated > fresh;
}

const Member* Coordinates::next_stale() noexcept {
  const auto& all = s_.table.all();
  for (std::size_t i = 0; i < std::min(kScanned, all.size()); ++i) {
    cursor_ = (cursor_ + 1) % all.size();
    if (is_stale(*all[cursor_])) return all[cursor_];
  }
  return nullptr;
}

std::optional<std::uint32_t> Coordinates::inquire(const Member& of) {
  const Member* subject = inquiry_ && inquiry_->pings < kInquiryPings ? s_.table.find(inquiry_->subject) : nullptr;
  if (subject == nullptr || !is_stale(*subject)) {
    inquiry_.reset();
    subject = next_stale();
    if (subject == nullptr) return std::nullopt;
    inquiry_ = Inquiry{subject->id()};
  }
  ++inquiry_->pings;
  inquiry_->asked = of.id();
  return wanted_of(subject->id());
}

std::optional<CoordinateNote::Report> Coordinates::report_on(std::uint32_t wanted) const noexcept {
  const auto found = std::ranges::lower_bound(by_prefix_, std::pair(wanted, Member::Slot{0}));
  if (found == by_prefix_.end() || found->first != wanted) return std::nullopt;
  const Held& held = held_[s_.table.at(found->second)];
  const Period age = period() - held.stated;
  if (age > kReportAgeMax) return std::nullopt;
  const auto grade = static_cast<unsigned>(std::countr_zero(std::bit_ceil(age)));
  return CoordinateNote::Report{PackedPosition::pack(held.position.position(), grade),
                                static_cast<std::uint16_t>(wanted)};
}

void Coordinates::take_report(const Member& sender, const CoordinateNote::Report& report) {
  if (!inquiry_ || inquiry_->asked != sender.id()) return;
  if (report.wanted != static_cast<std::uint16_t>(wanted_of(inquiry_->subject))) return;
  inquiry_->asked.reset();
  const Member* const subject = s_.table.find(inquiry_->subject);
  if (subject == nullptr || !is_stale(*subject) || !believes(report.position)) return;

  const Held held = held_[*subject], reported{report.position, period() - (1U << report.position.grade())};
  auto& first = inquiry_->first_report;
  if (s_.without.coordinate_bounds) {
    hold(*subject, reported);
  } else if (held.stated == kNever) {
    hold(*subject, {report.position, kUnconfirmed});
  } else if (!first || first->first == sender.id()) {
    first = {sender.id(), reported};
    return;
  } else if (const Period stated = std::min(first->second.stated, reported.stated); stated > held.stated) {
    const Position median =
        median_position(held.position.position(), first->second.position.position(), report.position.position());
    hold(*subject, {PackedPosition::pack(median, 0), stated});
  }
  inquiry_.reset();
}

}  // namespace quorumor
