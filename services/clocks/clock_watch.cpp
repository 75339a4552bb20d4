#include "services/clocks/clock_watch.h"

#include "base/codec.h"
#include "base/duration_text.h"
#include "services/clocks/own_clock.h"
#include "services/keys/epoch_rules.h"
#include "services/operations/interface.h"
#include "wire/records.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace quorumor {
namespace {

// Clamped, so that no difference of two times overflows.
WallTime read_stated_time(Reader& note) { return std::clamp(wall_from_millis(note.i64()), WallTime{}, kRecordTimeMax); }

boost::json::value member_clock_json(const Services& services) {
  const auto problem = services.get<ClockWatch>().problem_of_others();
  return problem ? boost::json::value(*problem) : boost::json::value();
}

std::string member_clock_line(const boost::json::value& section) {
  return section.is_string() ? std::string(section.get_string()) : std::string();
}

CheckResult member_clock_check(const boost::json::value& section) {
  return CheckResult::warning("clocks", member_clock_line(section));
}

const ServiceInterface& clock_watch_interface() {
  static const ServiceInterface offered{
      .status = {{"member_clock_warning", member_clock_json, "clocks", member_clock_line, member_clock_check}}};
  return offered;
}

}  // namespace

constexpr ServiceDeclaration ClockWatch::kDeclaration{.name = "clocks",
                                                      .make = make_service<ClockWatch>,
                                                      .interface = clock_watch_interface};

// Adds the answer to an ack, or a question to a ping if one is due. Both end with this node's time.
void ClockWatch::fill_notes(const Member& to, MessageKind kind, Notes& notes) {
  ByteArray<16> buffer{};
  Writer note(buffer);
  if (kind == MessageKind::ack) {
    if (!question_ || question_->asker != to.id()) return;
    note.i64(unix_millis(question_->stated));
  } else {
    std::erase_if(readings_, [this](const ClockReading& reading) { return !is_skewed(reading); });
    const bool is_starting = answers_ < kFirstAnswers;
    if (!is_starting && readings_.empty() && ask_back_ != to.id() && s_.now < next_question_at_) return;
    next_question_at_ = s_.now + kAskInterval;
  }
  note.i64(unix_millis(s_.wall_now()));
  notes.add(kClockNote, note.finish());
}

void ClockWatch::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  question_.reset();
  Reader note(message.notes.find(kClockNote));
  if (note.left() == 0) return;
  const WallTime asked_at = read_stated_time(note);
  if (message.kind == MessageKind::ack) {
    const WallTime stated = read_stated_time(note);
    if (note.finish()) on_answer(sender, asked_at, stated);
  } else if (message.kind == MessageKind::ping && note.finish()) {
    question_ = OpenQuestion{sender.id(), asked_at};
    if (std::chrono::abs(asked_at - s_.wall_now()) > kSkewMax) ask_back_ = sender.id();
  }
}

void ClockWatch::on_answer(const Member& sender, WallTime asked_at, WallTime stated) {
  const WallTime now = s_.wall_now();
  if (asked_at > now || now - asked_at > kRoundTripMax) return;  // late, or this node's clock was set meanwhile
  answers_ = std::min(answers_ + 1, kFirstAnswers);
  if (ask_back_ == sender.id()) ask_back_.reset();
  if (stated < asked_at - kSkewMax || stated > now + kSkewMax) return on_skewed(sender, stated);
  drop_reading(sender);
  add_vote(sender, /*agrees=*/true);
}

void ClockWatch::add_vote(const Member& member, bool agrees) {
  const auto is_by_member = [&member](const ClockVote& vote) { return vote.member == member.id(); };
  votes_.erase(std::remove_if(votes_.begin(), votes_.end(), is_by_member), votes_.end());
  if (votes_.size() == kVotesMax) votes_.erase(votes_.begin());
  votes_.push_back({member.id(), agrees});
}

// This node votes for its own clock, so it wins a tie among the others.
bool ClockWatch::is_with_majority() const {
  return std::ranges::count(votes_, true, &ClockVote::agrees) >= std::ranges::count(votes_, false, &ClockVote::agrees);
}

void ClockWatch::on_skewed(const Member& member, WallTime stated) {
  const bool is_news = std::ranges::count(readings_, member.id(), &ClockReading::member) == 0;
  drop_reading(member);
  add_vote(member, /*agrees=*/false);
  if (readings_.size() == kSkewedMax) readings_.erase(readings_.begin());
  readings_.push_back({member.id(), stated, s_.now});
  if (is_news && notice_limiter_.take(s_.now, kNoticeRate))
    s_.event(Event::Kind::clock_warning, member, describe(readings_.back()));
}

void ClockWatch::drop_reading(const Member& member) {
  std::erase_if(readings_, [&member](const ClockReading& reading) { return reading.member == member.id(); });
}

std::chrono::milliseconds ClockWatch::offset_of(const ClockReading& reading) const {
  return reading.stated + std::chrono::floor<std::chrono::milliseconds>(s_.now - reading.taken_at) - s_.wall_now();
}

bool ClockWatch::is_skewed(const ClockReading& reading) const {
  const Member* const member = s_.table.find(reading.member);
  return member != nullptr && member->is_live() && s_.now < reading.taken_at + kSkewLifetime &&
         std::chrono::abs(offset_of(reading)) > kSkewMax;
}

// Requires: the member is in the table.
std::string ClockWatch::describe(const ClockReading& reading) const {
  const auto offset = std::chrono::round<std::chrono::seconds>(offset_of(reading));
  return "the clock of " + std::string(s_.table.find(reading.member)->credential->credential.name) + " is " +
         to_text(Duration{std::chrono::abs(offset)}) + (offset > 0s ? " ahead of" : " behind") +
         " this machine's clock, which says " + to_text(s_.wall_now()) +
         ": set the clock that is wrong; until then events between the two can be dropped";
}

std::optional<std::string> ClockWatch::describe_skewed() const {
  const auto still_holds = [this](const ClockReading& reading) { return is_skewed(reading); };
  const auto first = std::ranges::find_if(readings_, still_holds);
  if (first == readings_.end()) return std::nullopt;
  const auto count = std::ranges::count_if(readings_, still_holds);
  return describe(*first) +
         (count > 1 ? " (at least " + std::to_string(count) + " members differ from this machine)" : "");
}

std::optional<std::string> ClockWatch::problem_of_others() const {
  return is_with_majority() ? describe_skewed() : std::nullopt;
}

// A member takes an event from kSkewMax before its time until kSkewMax after its TTL.
std::optional<std::string> ClockWatch::why_refused(std::chrono::milliseconds ttl) const {
  const auto refuses = [this, ttl](const ClockReading& reading) {
    return is_skewed(reading) && (offset_of(reading) < -kSkewMax || offset_of(reading) > ttl + kSkewMax);
  };
  const auto count = static_cast<std::size_t>(std::ranges::count_if(readings_, refuses));
  if (count == 0 || 2 * count <= std::min<std::size_t>(s_.live - 1, kSkewedMax) || is_with_majority())
    return std::nullopt;
  return describe(*std::ranges::find_if(readings_, refuses));
}

std::optional<std::string> ClockWatch::problem() const {
  if (auto doubt = doubt_of_own_clock(s_)) return doubt;
  if (auto skew = describe_skewed(); skew && !is_with_majority()) return skew;
  // An epoch that was signed in the future shows that this clock is behind, or that the keymaster's was ahead.
  // `ahead_of_clock` is zero within the tolerated difference between clocks.
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr || ahead_of_clock(s_, newest->announcement.announcement) == Duration::zero())
    return std::nullopt;
  return "the cluster's key is signed at " + to_text(newest->announcement.announcement.signed_at) +
         ", and this machine's clock says " + to_text(s_.wall_now()) +
         ": set this clock if it is wrong, otherwise rotate the key";
}

}  // namespace quorumor
