#include "membership/paths/exposure.h"

#include "membership/load/waits.h"
#include "membership/parts/routing/detour.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

template <class List, class Predicate>
std::size_t count_where(const List& list, const Predicate& predicate) {
  return static_cast<std::size_t>(std::count_if(list.begin(), list.end(), predicate));
}

template <class List>
auto* entry_with(List& list, const NodeId& id) {
  const auto found = std::find_if(list.begin(), list.end(), [&](const auto& entry) { return entry.id == id; });
  return found != list.end() ? &*found : nullptr;
}

}  // namespace

void Exposure::on_moved() {
  was_dialled_ = false;
  reached_by_.clear();
  holds_count_at_ = s_.now + kFormerAddressLifetime;
  found_.observed.reset();
  end_check();
}

void Exposure::end_check() {
  witnesses_.clear();
  filter_tests_.clear();
  round_ = 0;
  due_ = s_.now;
}

// If this node has no UDP, members dial it before they probe it indirectly or accuse it. If no such dial has arrived, a
// filter blocks incoming TCP.
void Exposure::on_accused() {
  if (found_.lacks_udp && !was_dialled_) found_.is_filtered = true;
  on_doubt();
}

void Exposure::on_probed_indirectly() {
  if (s_.now < indirect_at_ && !found_.lacks_udp) return;
  indirect_at_ = s_.now + indirect_backoff_.next({kDoubtInterval, 2 * kRecheckInterval});
  on_accused();
}

// A liar can reach a hidden node through a mapping that the node has opened towards it. So a hold from a member that
// this node has recently sent to does not disprove a translation.
void Exposure::on_asked_to_relay(const Member& member, const Endpoint& from) {
  if (s_.now < holds_count_at_) return;
  const bool may_use_mapping = found_.is_translated && s_.now < s_.contacts[member].sent_at + kMappingLifetime;
  if (is_proven_reachable() || !from.is_ip() || is_neighbor(s_, from) || may_use_mapping) return;
  if (std::count(reached_by_.begin(), reached_by_.end(), member.id()) == 0) reached_by_.push_back(member.id());
  if (!is_proven_reachable()) return;
  found_.is_translated = false;
  found_.observed.reset();
  for (Witness& witness : witnesses_) witness.sees_unclaimed.reset();
}

void Exposure::on_dialled() noexcept {
  was_dialled_ = true;
  if (found_.lacks_udp) found_.is_filtered = false;
}

void Exposure::on_doubt() {
  if (s_.without.witnesses) return;
  wants_filter_tests_ = true;
  const Instant at = std::max(s_.now, doubt_at_);
  if (round_ == 0 && (!due_ || at < *due_)) due_ = at;
}

// Prefers members in other networks, then any member with UDP. Members without UDP are asked only if there are no
// others, or if this node lacks UDP too. They may have regained it.
void Exposure::draw_witnesses() {
  const std::size_t wanted = s_.without.witnesses ? 1 : kWitnessesMax;
  enum class Choice : std::uint8_t { elsewhere, with_udp, any };
  for (const Choice choice : {Choice::elsewhere, Choice::with_udp, Choice::any}) {
    const auto fits = [&](const Member& m) {
      const Reach& reach = reach_of(m);
      const auto address = endpoint_of(s_, m);
      if (&m == s_.self || m.state != MemberState::alive || reach.is_hidden || !address) return false;
      if (entry_with(witnesses_, m.id()) != nullptr) return false;
      if (reach.lacks_udp || found_.lacks_udp) return choice == (reach.lacks_udp ? Choice::any : Choice::with_udp);
      // An address that only this node dials may be in a network that the others cannot reach.
      if (choice != Choice::any && !claims(m, *address)) return false;
      return s_.contacts[m].proven == address && (choice != Choice::elsewhere || !is_neighbor(s_, *address));
    };
    if (witnesses_.size() == wanted || (choice == Choice::any && !witnesses_.empty() && !found_.lacks_udp)) return;
    for (const Member* const m : s_.sampler.draw_spread(s_.table.all(), wanted - witnesses_.size(), fits)) {
      witnesses_.push_back({m->id(), *endpoint_of(s_, *m), reach_of(*m).is_narrow});
      witnesses_.back().is_neighbor = is_neighbor(s_, witnesses_.back().address);
    }
  }
}

// Chooses the members that this node has not sent to for the longest time, because a filter forgets them first. Members
// behind a detour are skipped: their silence would show only that the pair has no direct path.
void Exposure::choose_filter_tests() {
  while (filter_tests_.size() < filter_tests_.capacity()) {
    const Member* stalest = nullptr;
    Instant oldest = s_.now;
    for (const Member* const m : s_.table.all()) {
      const bool fits = m != s_.self && m->state == MemberState::alive && m->met && !reach_of(*m).lacks_udp &&
                        entry_with(witnesses_, m->id()) == nullptr && entry_with(filter_tests_, m->id()) == nullptr &&
                        shares_ip_version(s_.advertise, *m) && !has_detour(s_, *m);
      if (!fits || s_.contacts[*m].sent_at >= oldest || is_neighbor(s_, endpoint_of(s_, *m).value_or(Endpoint{})))
        continue;
      stalest = m;
      oldest = s_.contacts[*m].sent_at;
    }
    if (stalest == nullptr) return;
    filter_tests_.push_back({stalest->id(), oldest + kMappingLifetime < s_.now});
  }
}

// The challenge is padded to `size` bytes. That many may go to the path even if it is not validated.
void Exposure::challenge(const Member& member, const Endpoint& path, std::size_t size) {
  path::Challenge message{tokens_.next(member.id(), path)};
  message.size = size;
  sender_.send(member, message, path, size + limits::kShortOverhead);
}

// Sends one round's challenges. A full-size challenge goes only to an address that has responded in this check. After
// kUdpOnlyRounds without any response by UDP, a stream is tried too.
void Exposure::challenge_witness(const Witness& witness) {
  const Member* const member = s_.table.find(witness.id);
  if (member == nullptr) return;
  test_neighbor(*member, witness);
  if (witness.has_passed_full_size) return;
  challenge(*member, witness.address, /*size=*/0);
  if (witness.by_udp > 0) challenge(*member, witness.address, limits::kPlain);
  const bool has_udp = count_where(witnesses_, [](const Witness& w) { return w.by_udp > 0; }) > 0;
  if (!has_udp && round_ > kUdpOnlyRounds) challenge(*member, by_stream(witness.id), /*size=*/0);
}

// The challenge is relayed by a witness, so that it opens no mapping towards the member.
void Exposure::send_filter_test(const FilterTest& test) {
  const Member* const member = s_.table.find(test.id);
  if (member == nullptr || test.has_arrived_directly || test.responses >= kConclusiveResponses) return;
  const path::Challenge message{tokens_.next(test.id, std::nullopt), path::Challenge::Route::claimed};
  sender_.send(*member, message, by_relay(witnesses_[round_ % witnesses_.size()].id));
}

void Exposure::on_response(const Member& member, const Endpoint& from, const path::Response& response) {
  if (FilterTest* const test = entry_with(filter_tests_, member.id())) {
    if (!tokens_.proves(member.id(), std::nullopt, response.token)) return;
    ++test->responses;
    test->has_arrived_directly = test->has_arrived_directly || from.is_ip();
    return;
  }
  Witness* const witness = entry_with(witnesses_, member.id());
  if (witness == nullptr || is_relayed(from)) return;
  if (round_ == 0) {  // the check has ended without a result
    if (!tokens_.proves(member.id(), from, response.token)) return;
    if (!is_stream(from)) return witnesses_.clear();  // UDP works, however late
    round_ = 1;
    due_ = s_.now;
  }
  if (witness->is_tested && tokens_.proves(member.id(), std::nullopt, response.token))
    return on_neighbor_test_response(member, *witness, response);
  if (!tokens_.proves(member.id(), from, response.token)) return;
  const bool was_tested = witness->is_tested;
  note_observed(*witness, from, response);
  if (!was_tested) test_neighbor(member, *witness);
  judge_translation_early();
  if (is_stream(from)) return static_cast<void>(++witness->by_stream);
  routes_.on_proven(member, from);
  if (response.size == limits::kPlain) {
    witness->has_passed_full_size = true;
  } else if (witness->by_udp++ == 0) {
    challenge(member, from, limits::kPlain);
  }
}

// Records the address that the witness saw. In a stream only the IP address is compared, because a TCP connection has
// its own source port. A response has no address if the witness has dialled this node, which shows that a claimed
// address works.
void Exposure::note_observed(Witness& witness, const Endpoint& from, const path::Response& response) {
  if (is_proven_reachable()) return;
  const auto is_observed = [&](const Endpoint& own) {
    return own == *response.observed || (is_stream(from) && own.address == response.observed->address);
  };
  const bool sees_unclaimed = response.observed && std::ranges::none_of(s_.advertise, is_observed);
  witness.observed = response.observed.value_or(Endpoint{});
  if (!witness.is_neighbor) witness.sees_unclaimed = sees_unclaimed;
  if (witness.is_neighbor && sees_unclaimed && from.is_ip()) witness.is_tested = true;
}

void Exposure::test_neighbor(const Member& member, const Witness& witness) {
  if (!witness.is_tested || witness.has_reached_claimed || witness.test_responses >= kConclusiveResponses) return;
  const path::Challenge message{tokens_.next(member.id(), std::nullopt), path::Challenge::Route::claimed,
                                /*relay=*/{}, kNeighborTestSize};
  sender_.send(member, message, witness.address);
}

void Exposure::on_neighbor_test_response(const Member& member, Witness& witness, const path::Response& response) {
  if (response.size != kNeighborTestSize) {
    witness.has_reached_claimed = true;
  } else {
    ++witness.test_responses;
    test_neighbor(member, witness);
  }
}

// Sets the neighbors' votes. One neighbor may lie, so they vote for a translation only if most of them cannot reach the
// claimed address. They vote against a translation only if no other witness has seen it.
void Exposure::judge_neighbors() {
  const auto misses = [](const Witness& w) {
    return w.test_responses >= kConclusiveResponses && !w.has_reached_claimed;
  };
  const auto reaches = [](const Witness& w) {
    return w.is_neighbor && w.by_udp > 0 && (!w.is_tested || w.has_reached_claimed);
  };
  const bool is_missed = !is_proven_reachable() && count_where(witnesses_, misses) > count_where(witnesses_, reaches);
  if (!found_.is_translated) is_hidden_by_neighbors_ = is_missed;
  if (count_where(witnesses_, [](const Witness& w) { return !w.is_neighbor && w.sees_unclaimed == true; }) > 0)
    is_hidden_by_neighbors_ = false;
  for (Witness& witness : witnesses_) {
    if (!witness.is_neighbor) continue;
    witness.sees_unclaimed.reset();
    if (is_missed && misses(witness)) witness.sees_unclaimed = true;
    if (!is_missed && is_hidden_by_neighbors_ && reaches(witness)) witness.sees_unclaimed = false;
  }
}

// Runs after each response. Two votes, or that of the only witness, establish a translation without waiting for the
// round's end.
void Exposure::judge_translation_early() {
  const std::size_t other = count_where(witnesses_, [](const Witness& w) { return w.sees_unclaimed == true; });
  if (other < std::min<std::size_t>(2, witnesses_.size())) return;
  found_.is_translated = true;
  const auto says_so = [](const Witness& w) { return w.sees_unclaimed == true; };
  found_.observed = std::find_if(witnesses_.begin(), witnesses_.end(), says_so)->observed;
}

void Exposure::judge_transport(bool is_final) {
  const auto any = [this](const auto& predicate) { return count_where(witnesses_, predicate) > 0; };
  // A resumed check can get all its responses in a stream at once.
  const bool has_tried_udp = round_ > kUdpOnlyRounds + kConclusiveResponses;
  // A witness that lacks UDP shows nothing while members in other networks answer this node by UDP.
  const auto answers_by_udp = [this](const Member* m) {
    const Contact& contact = s_.contacts[*m];
    return contact.answers == AnswerPath::direct && contact.proven && !is_neighbor(s_, *contact.proven) &&
           s_.now < contact.last_heard_directly + kDoubtInterval;
  };
  const auto shows_block = [&](const Witness& w) {
    const Member* const member = s_.table.find(w.id);
    return w.by_stream >= kConclusiveResponses &&
           (member == nullptr || !reach_of(*member).lacks_udp || std::ranges::none_of(s_.table.all(), answers_by_udp));
  };
  if (any([](const Witness& w) { return w.by_udp > 0; })) {
    if (std::exchange(found_.lacks_udp, false)) found_.is_filtered = false;  // that finding was about incoming TCP
  } else if (has_tried_udp && any(shows_block)) {
    found_.lacks_udp = true;
  }
  if (any([](const Witness& w) {
        return !w.is_narrow && w.by_udp >= kConclusiveResponses && !w.has_passed_full_size;
      })) {
    found_.is_narrow = true;
  } else if (is_final && any([](const Witness& w) { return w.has_passed_full_size; })) {
    found_.is_narrow = false;
  }
}

// A majority establishes a translation in any round. Only the last round can end one, because until then a response
// that confirms it may still be on its way.
void Exposure::judge_translation(bool is_final) {
  // `votes(true)` counts the witnesses that see an unclaimed address, and `votes(false)` those that see a claimed one.
  const auto votes = [this](bool other) {
    return count_where(witnesses_, [other](const Witness& w) { return w.sees_unclaimed == other; });
  };
  const auto says_other = [](const Witness& w) { return w.sees_unclaimed == true; };
  const std::ptrdiff_t enough = is_hidden_by_neighbors_ ? 1 : 2;  // witnesses that end a translation
  const bool is_open = found_.observed ? votes(true) == 0 && std::cmp_greater_equal(votes(false), enough)
                                       : votes(true) < 2 && votes(false) > 0;
  if (round_ > 1 && votes(true) > votes(false)) {
    found_.is_translated = true;
    found_.observed = std::find_if(witnesses_.begin(), witnesses_.end(), says_other)->observed;
  } else if (is_final && is_open) {
    found_.is_translated = false;
    found_.observed.reset();
  }
}

// Two members must agree, because one may lie. An arrival from a member that was sent to lately proves nothing.
void Exposure::judge_filter() {
  if (count_where(filter_tests_, [](const FilterTest& test) { return test.has_arrived_directly && test.is_stale; }) > 0)
    found_.is_filtered = false;
  const auto was_filtered = [](const FilterTest& test) {
    return !test.has_arrived_directly && test.responses >= kConclusiveResponses;
  };
  if (count_where(filter_tests_, was_filtered) >= 2) found_.is_filtered = true;
}

// All other members are hidden, gone or silent, so no relay could help. This node may be the only possible relay, so it
// stops hiding unless a witness has seen a translated address.
void Exposure::judge_alone() {
  found_.is_filtered = false;
  found_.is_translated = found_.observed.has_value();
}

bool Exposure::is_complete() const noexcept {
  const auto is_pending = [](const Witness& w) {
    return !w.has_passed_full_size ||
           (w.is_tested && !w.has_reached_claimed && w.test_responses < kConclusiveResponses);
  };
  return count_where(filter_tests_, [](const FilterTest& test) { return !test.has_arrived_directly; }) < 2 &&
         count_where(witnesses_, is_pending) == 0;
}

void Exposure::on_timer() {
  if (!due_ || s_.now < *due_) return;
  if (round_ == 0) witnesses_.clear();  // those of a check without a result
  draw_witnesses();
  if (witnesses_.empty()) {
    judge_alone();
    due_ = s_.now + s_.config.probe_interval;
    return;
  }
  if (round_ == 0) {
    doubt_at_ = s_.now + kDoubtInterval;
    const bool may_be_filtered = std::exchange(wants_filter_tests_, false) || found_.is_filtered;
    if (may_be_filtered && !found_.is_translated && !found_.lacks_udp) choose_filter_tests();
  }
  const bool is_final = ++round_ > kRoundsMax || is_complete();
  judge_neighbors();
  judge_transport(is_final);
  judge_translation(is_final);
  judge_filter();
  due_ = s_.now + s_.services.get<Waits>().for_peer(s_.config.probe_timeout);
  if (is_final) return conclude_check();
  for (const Witness& witness : witnesses_) challenge_witness(witness);
  for (const FilterTest& each : filter_tests_) send_filter_test(each);
}

void Exposure::conclude_check() {
  const bool was_answered = count_where(witnesses_, [](const Witness& w) { return w.by_udp > 0; }) > 0;
  // Silent witnesses mean that this node is alone only under two conditions. It has been dialled, so its own network
  // works. And the set of witnesses is not full, so no candidate was left untried.
  const bool is_silent =
      !was_answered && count_where(witnesses_, [](const Witness& w) { return w.by_stream > 0; }) == 0;
  if (is_silent && was_dialled_ && witnesses_.size() < kWitnessesMax) {
    wants_filter_tests_ = wants_filter_tests_ || found_.is_filtered;  // the next check looks for the filter again
    judge_alone();
  }
  const auto asked = witnesses_;
  end_check();
  const bool is_open = std::ranges::all_of(asked, [](const Witness& w) { return w.by_stream < kConclusiveResponses; });
  if (!was_answered && !found_.lacks_udp && is_open) witnesses_ = asked;  // their responses may be waiting in a queue
  due_.reset();
  if (found_.is_hidden() || found_.is_narrow) due_ = s_.now + kRecheckInterval;
  if (!was_answered || wants_filter_tests_) due_ = s_.now + kDoubtInterval;
}

}  // namespace quorumor
