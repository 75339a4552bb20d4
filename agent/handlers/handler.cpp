#include "agent/handlers/handler.h"

#include "base/suggest.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "node/core/services.h"
#include "node/io/runtime/event_name.h"
#include "wire/event_names.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kAll = "*";
constexpr std::string_view kUser = "user";
constexpr std::string_view kQuorum = "quorum";
constexpr std::string_view kQuery = "query";
constexpr std::string_view kSerfWords[] = {"member-join", "member-leave", "member-failed", "member-update",
                                           "member-reap", kUser,          kQuery};

struct DeclaredTrigger : NoticeTrigger {
  Event::Kind kind;
};

std::span<const DeclaredTrigger> declared_triggers() {
  static const auto all = [] {
    std::vector<DeclaredTrigger> triggers;
    for (const NoticeType& notice : declared_notices()) {
      if (notice.triggers.empty()) triggers.push_back({{notice.name}, notice.kind});
      for (const NoticeTrigger& trigger : notice.triggers) triggers.push_back({trigger, notice.kind});
    }
    return triggers;
  }();
  return all;
}

const DeclaredTrigger* declared_trigger(std::string_view word) {
  const auto all = declared_triggers();
  const auto found = std::ranges::find(all, word, &NoticeTrigger::word);
  return found != all.end() ? &*found : nullptr;
}

std::vector<std::string> forms_with_topic() {
  std::vector<std::string> out{"user:NAME", "quorum:NAME", "query:NAME"};
  for (const NoticeTrigger& trigger : declared_triggers()) {
    if (!trigger.topic_form.empty()) out.push_back(std::string(trigger.word) + ":" + std::string(trigger.topic_form));
  }
  return out;
}

std::vector<std::string> all_words() {
  std::vector<std::string> out(std::begin(kSerfWords), std::end(kSerfWords));
  out.emplace_back(kQuorum);
  for (const DeclaredTrigger& trigger : declared_triggers()) out.emplace_back(trigger.word);
  for (int kind = 0; kind <= static_cast<int>(Event::Kind::member_cloned); ++kind) {
    out.emplace_back(event_name(static_cast<Event::Kind>(kind)));
  }
  return out;
}

Fallible<void> check_topic(const Trigger& trigger) {
  const std::string& word = trigger.word;
  const NoticeTrigger* const declared = declared_trigger(word);
  if (declared != nullptr && !declared->topic_form.empty()) return declared->check_topic(trigger.topic);
  if (word != kUser && word != kQuorum && word != kQuery) {
    std::vector<std::string> forms = forms_with_topic();
    const std::string last = forms.back();
    forms.pop_back();
    return misuse("takes no name; these do: " + comma_list(forms) + " and " + last);
  }
  if (!is_event_name(trigger.topic)) return misuse(std::string("a user event's name has ") + kEventNameRule);
  return success();
}

}  // namespace

std::string_view serf_word(const Report& event) noexcept {
  if (event->kind == kCallNotice) return kQuery;
  switch (event->kind) {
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
    case Delivery::Kind::user_event: return kUser;
    case Delivery::Kind::query: return kQuery;
    default: return {};
  }
}

Backlog backlog_of(Event::Kind kind) {
  if (const NoticeType* const notice = declared_notice(kind)) return notice->backlog;
  return kind == Delivery::Kind::user_event ? Backlog::stored : Backlog::bounded;
}

bool Trigger::matches(const Report& event, Vocabulary vocabulary) const {
  if (const DeclaredTrigger* const declared = declared_trigger(word)) {
    if (vocabulary == Vocabulary::serf || event->kind != declared->kind) return false;
    return declared->matches == nullptr || declared->matches(event, topic);
  }
  if (event->kind == kCallNotice && event.large()) return false;  // handlers of queries rely on their size limit
  if (!topic.empty() && topic != event.topic()) return false;
  if (word == kQuorum) return event->kind == Delivery::Kind::user_event && event.delivery().needs_quorum;
  if (vocabulary != Vocabulary::serf && word == event_name(event->kind)) return true;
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
  if (near) return misuse("is no event; did you mean \"" + *near + "\"?");
  return misuse("is no event; use \"*\", member-join, member-leave, member-failed, member-update, member-reap, " +
                comma_list(forms_with_topic()) + ", or a word of `quorumor events`");
}

bool Handler::serves(std::string_view pool, bool is_first) const {
  if (pools.empty()) return is_first;
  return std::any_of(pools.begin(), pools.end(), [pool](const std::string& one) { return one == pool || one == kAll; });
}

int Handler::specificity(const Report& call) const {
  int out = 0;
  for (const Trigger& trigger : on) {
    if (!trigger.matches(call)) continue;
    const int of_word = trigger.word == kAll ? 1 : trigger.word == kQuery ? 2 : 3;
    out = std::max(out, of_word + (trigger.topic.empty() ? 0 : 2));
  }
  return out;
}

bool Handler::wants(const Report& event, Vocabulary vocabulary) const {
  return std::any_of(on.begin(), on.end(), [&](const Trigger& trigger) { return trigger.matches(event, vocabulary); });
}

}  // namespace quorumor
