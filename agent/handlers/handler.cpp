#include "agent/handlers/handler.h"

#include "base/suggest.h"
#include "base/typed_text.h"
#include "node/io/runtime/event_name.h"
#include "services/state/state_image.h"
#include "services/views/chain/ownership.h"
#include "wire/event_names.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kAll = "*";
constexpr std::string_view kUser = "user";
constexpr std::string_view kQuorum = "quorum";
constexpr std::string_view kQuery = "query";
constexpr std::string_view kMessage = "message";
constexpr std::string_view kState = "state";
constexpr std::string_view kLeader = "leader";
constexpr std::string_view kSerfWords[] = {"member-join", "member-leave", "member-failed", "member-update",
                                           "member-reap", kUser,          kQuery};

std::vector<std::string> all_words() {
  std::vector<std::string> out(std::begin(kSerfWords), std::end(kSerfWords));
  for (const std::string_view word : {kQuorum, kMessage, kState, kLeader}) out.emplace_back(word);
  for (const Event::Kind kind : {Event::Kind::view_changed, Event::Kind::view_alarm, Event::Kind::admission_alarm})
    out.emplace_back(event_name(kind));
  for (int kind = 0; kind <= static_cast<int>(Event::Kind::member_cloned); ++kind) {
    out.emplace_back(event_name(static_cast<Event::Kind>(kind)));
  }
  return out;
}

// A leader that was removed and has returned has a new rank, and begins a new term.
bool has_new_leader(const Event& event) {
  if (event.kind != Event::Kind::view_changed || !event.view) return false;
  if (!event.view_before || event.view_before->number.era != event.view->number.era) return true;
  const ViewMember *now = leader_of(*event.view), *before = leader_of(*event.view_before);
  return now->id != before->id || now->rank != before->rank;
}

Fallible<void> check_topic(const Trigger& trigger) {
  const std::string& word = trigger.word;
  if (word == kState) {
    if (is_state_key(trigger.topic)) return success();
    return misuse("write the beginning of keys without spaces, such as \"state:service/\", or \"state\" for all keys");
  }
  if (word != kUser && word != kQuorum && word != kQuery && word != kMessage) {
    return misuse("takes no name; these do: user:NAME, quorum:NAME, query:NAME, message:NAME and state:PREFIX");
  }
  if (!is_event_name(trigger.topic)) return misuse(std::string("a user event's name has ") + kEventNameRule);
  return success();
}

}  // namespace

std::string_view serf_word(const Event& event) noexcept {
  switch (event.kind) {
    case Event::Kind::joined:  // Serf tells a node's handlers of the node itself too
    case Event::Kind::member_recovered:
    case Event::Kind::member_alive: return kSerfWords[0];
    case Event::Kind::left:
    case Event::Kind::member_evicted:  // as a force-leave there: an operator's decision, no failure
    case Event::Kind::member_left: return kSerfWords[1];
    case Event::Kind::member_failed:
    case Event::Kind::member_dead: return kSerfWords[2];
    case Event::Kind::member_updated: return kSerfWords[3];
    case Event::Kind::member_forgotten: return kSerfWords[4];
    case Event::Kind::user_event: return kUser;
    case Event::Kind::query: return kQuery;
    default: return {};
  }
}

bool Trigger::matches(const Event& event, Vocabulary vocabulary) const {
  if (word == kState ? !event.topic.starts_with(topic) : !topic.empty() && topic != event.topic) return false;
  if (word == kQuorum) return event.kind == Event::Kind::user_event && event.needs_quorum;
  if (word == kLeader) return has_new_leader(event);
  if (vocabulary != Vocabulary::serf && word == event_name(event.kind)) return true;
  const std::string_view serf = serf_word(event);
  return vocabulary != Vocabulary::own && !serf.empty() && (word == kAll || word == serf);
}

Fallible<Trigger> parse_trigger(std::string_view text) {
  const std::size_t colon = text.find(':');
  Trigger out{word_from(text.substr(0, colon)), {}};
  if (colon != std::string_view::npos) {
    out.topic = trim(text.substr(colon + 1));
    BOOST_OUTCOME_TRYV(check_topic(out));
  }
  if (out.word == kAll) return out;
  const std::vector<std::string> words = all_words();
  if (std::find(words.begin(), words.end(), out.word) != words.end()) return out;
  const auto near = suggest(out.word, words);
  return misuse("is no event" + (near ? "; did you mean \"" + *near + "\"?"
                                      : std::string("; use \"*\", member-join, member-leave, member-failed, "
                                                    "member-update, member-reap, user:NAME, quorum:NAME, query:NAME, "
                                                    "message:NAME, state:PREFIX, or a word of `quorumor "
                                                    "events`")));
}

bool Handler::serves(std::string_view pool, bool is_first) const {
  if (pools.empty()) return is_first;
  return std::any_of(pools.begin(), pools.end(), [pool](const std::string& one) { return one == pool || one == kAll; });
}

bool Handler::wants(const Event& event, Vocabulary vocabulary) const {
  return std::any_of(on.begin(), on.end(), [&](const Trigger& trigger) { return trigger.matches(event, vocabulary); });
}

}  // namespace quorumor
