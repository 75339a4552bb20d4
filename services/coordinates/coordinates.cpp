#include "services/coordinates/coordinates.h"
#include "services/coordinates/operations.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace quorumor {

namespace {

constexpr ServiceCounter kCoordinateCounters[] = {
    {"coordinates_refused", "Network coordinates that were ignored because they were out of bounds."}};

constexpr unsigned kUnsettled = PackedPosition::kGradeMax;  // the grade of a position that has not settled
constexpr std::uint32_t kReportAgeMax = 1U << PackedPosition::kGradeMax;  // probe periods; a grade can state no more
// A position is fresh for one probe cycle, which is one period for each live member, within these bounds.
constexpr std::size_t kFreshPeriodsMin = 16, kFreshPeriodsMax = 256;
constexpr unsigned kInquiryPingsMax = 4;  // after so many pings, the next stale member gets its turn
constexpr std::size_t kScannedMax = 64;   // members that one ping examines in search of a stale position

// The first four bytes of an id, by which a ping names the subject of an inquiry.
std::uint32_t short_id_of(const NodeId& id) noexcept { return static_cast<std::uint32_t>(id_prefix(id)); }
// The grade of a sender's own position is its relative error in tenths.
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
      started_at_(s_.now),
      vivaldi_(id_prefix(s_.id())) {}

std::optional<Position> Coordinates::position_of(const Member& member) const noexcept {
  if (&member == s_.self) return vivaldi_.is_settled() ? std::optional(vivaldi_.position()) : std::nullopt;
  const KnownPosition& known = positions_[member];
  return known.stated_in != kNever ? std::optional(known.position.position()) : std::nullopt;
}

std::optional<Duration> Coordinates::estimate(const Member& a, const Member& b) const noexcept {
  const auto one = position_of(a), other = position_of(b);
  if (!one || !other) return std::nullopt;
  return std::chrono::microseconds{std::max(std::llround(predicted_round_trip(*one, *other)), 1LL)};
}

// The count starts so high that kUnconfirmed is always too old to be reported, and subtracting an age cannot wrap.
Coordinates::Period Coordinates::current_period() const noexcept {
  return static_cast<Period>(kUnconfirmed + kReportAgeMax + 1 + (s_.now - started_at_) / s_.config.probe_interval);
}

// --- this node's position, and what members say of their own ---

void Coordinates::fill_notes(const Member& to, MessageKind kind, Notes& notes) {
  if (!is_enabled_) return;
  const unsigned error = std::min(static_cast<unsigned>(std::lround(10 * vivaldi_.error())), kUnsettled - 1);
  CoordinateNote note{PackedPosition::pack(vivaldi_.position(), vivaldi_.is_settled() ? error : kUnsettled)};
  if (kind == MessageKind::ping) {
    note.wanted = inquire(to);
  } else if (const CoordinateNote* const ping = current_note_from(to); ping != nullptr && ping->wanted) {
    note.report = report_on(*ping->wanted);
  }
  ByteArray<CoordinateNote::kBytesMax> buffer{};
  notes.add(NoteTag::coordinate, encode_coordinate_note(note, buffer));
}

void Coordinates::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  last_note_.reset();
  if (!is_enabled_ || (message.kind != MessageKind::ping && message.kind != MessageKind::ack)) return;
  const auto note = decode_coordinate_note(message.notes.find(NoteTag::coordinate));
  if (!note || !check_bounds(note->own)) return;
  last_note_ = ReceivedNote{sender.id(), s_.now, *note};
  vivaldi_.update(id_prefix(sender.id()), note->own.position(), stated_error(note->own));
  if (note->own.grade() != kUnsettled) remember(sender, {note->own, current_period()});
  if (note->report && message.kind == MessageKind::ack) on_report(sender, *note->report);
}

void Coordinates::on_round_trip(const Member& member, Duration took) {
  const CoordinateNote* const ack = current_note_from(member);
  if (ack == nullptr) return;
  const Vivaldi::Sample sample{.member = id_prefix(member.id()),
                               .is_near = member.credential->credential.zone == s_.self->credential->credential.zone,
                               .position = ack->own.position(),
                               .error = stated_error(ack->own),
                               .round_trip = std::chrono::duration<double, std::micro>(took).count()};
  // An experiment can switch off all defenses against false positions, which leaves the plain Vivaldi algorithm.
  if (s_.without.coordinate_bounds) return vivaldi_.observe_undefended(sample);
  vivaldi_.observe(sample);
}

// The new process is probably where the old one was, so the position serves until a newer one comes.
void Coordinates::on_restart(const Member& member) {
  vivaldi_.forget(id_prefix(member.id()));
  if (positions_[member].stated_in != kNever) positions_.own(member).stated_in = kUnconfirmed;
}

void Coordinates::on_erase(const Member& member) {
  vivaldi_.forget(id_prefix(member.id()));
  std::erase(by_short_id_, std::pair(short_id_of(member.id()), member.slot));
}

// The note of the frame that is being handled, if that frame is from `sender`. Otherwise null.
const CoordinateNote* Coordinates::current_note_from(const Member& sender) const noexcept {
  return last_note_ && last_note_->sender == sender.id() && last_note_->at == s_.now ? &last_note_->note : nullptr;
}

bool Coordinates::check_bounds(const PackedPosition& position) noexcept {
  if (s_.without.coordinate_bounds || position.position().is_in_bounds()) return true;
  ++counters_[0];  // coordinates_refused
  return false;
}

void Coordinates::remember(const Member& member, const KnownPosition& known) {
  if (positions_[member].stated_in == kNever) {
    const std::pair entry(short_id_of(member.id()), member.slot);
    by_short_id_.insert(std::ranges::lower_bound(by_short_id_, entry), entry);
  }
  positions_.own(member) = known;
}

// --- reports about members that this node does not hear ---

// True if this node should ask others for the member's position. In a cluster where every member is probed in turn, no
// position gets older than one probe cycle, so nothing is asked.
bool Coordinates::is_stale(const Member& member) const noexcept {
  if (&member == s_.self || !member.is_live() || !member.body) return false;
  const std::size_t fresh_periods = std::clamp<std::size_t>(s_.live, kFreshPeriodsMin, kFreshPeriodsMax);
  return current_period() - positions_[member].stated_in > fresh_periods;
}

const Member* Coordinates::next_stale() noexcept {
  const auto& all = s_.table.all();
  for (std::size_t i = 0; i < std::min(kScannedMax, all.size()); ++i) {
    cursor_ = (cursor_ + 1) % all.size();
    if (is_stale(*all[cursor_])) return all[cursor_];
  }
  return nullptr;
}

// Continues the inquiry or begins a new one. Returns the short id that a ping to `peer` should ask for, if any.
std::optional<std::uint32_t> Coordinates::inquire(const Member& peer) {
  const Member* subject = inquiry_ && inquiry_->pings < kInquiryPingsMax ? s_.table.find(inquiry_->subject) : nullptr;
  if (subject == nullptr || !is_stale(*subject)) {
    inquiry_.reset();
    subject = next_stale();
    if (subject == nullptr) return std::nullopt;
    inquiry_ = Inquiry{subject->id()};
  }
  ++inquiry_->pings;
  inquiry_->asked = peer.id();
  return short_id_of(subject->id());
}

std::optional<CoordinateNote::Report> Coordinates::report_on(std::uint32_t wanted) const noexcept {
  const auto found = std::ranges::lower_bound(by_short_id_, std::pair(wanted, Member::Slot{0}));
  if (found == by_short_id_.end() || found->first != wanted) return std::nullopt;
  const KnownPosition& known = positions_[s_.table.at(found->second)];
  const Period age = current_period() - known.stated_in;
  if (age > kReportAgeMax) return std::nullopt;
  // The age is rounded up to a power of two, so passing a position on never makes it look fresher.
  const auto grade = static_cast<unsigned>(std::countr_zero(std::bit_ceil(age)));
  return CoordinateNote::Report{PackedPosition::pack(known.position.position(), grade),
                                static_cast<std::uint16_t>(wanted)};
}

void Coordinates::on_report(const Member& sender, const CoordinateNote::Report& report) {
  if (!inquiry_ || inquiry_->asked != sender.id()) return;
  if (report.wanted != static_cast<std::uint16_t>(short_id_of(inquiry_->subject))) return;
  inquiry_->asked.reset();
  const Member* const subject = s_.table.find(inquiry_->subject);
  if (subject == nullptr || !is_stale(*subject) || !check_bounds(report.position)) return;

  const KnownPosition known = positions_[*subject],
                      reported{report.position, current_period() - (1U << report.position.grade())};
  auto& first = inquiry_->first_report;
  if (s_.without.coordinate_bounds) {
    remember(*subject, reported);
  } else if (known.stated_in == kNever) {
    // One report is better than no position, but it could be a lie, so it is not passed on.
    remember(*subject, {report.position, kUnconfirmed});
  } else if (!first || first->reporter == sender.id()) {
    first = ReceivedReport{sender.id(), reported};
    return;  // the inquiry stays open until another member reports
  } else if (const Period stated_in = std::min(first->content.stated_in, reported.stated_in);
             stated_in > known.stated_in) {
    // Both reports are newer than the held position. The median of the three outvotes one liar.
    const Position median =
        median_position(known.position.position(), first->content.position.position(), report.position.position());
    remember(*subject, {PackedPosition::pack(median, /*grade=*/0), stated_in});
  }
  inquiry_.reset();
}

}  // namespace quorumor
