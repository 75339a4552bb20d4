#include "services/state/operations.h"

#include "services/operations/route_of.h"
#include "services/state/member_state.h"

#include <limits>

namespace quorumor {
namespace {

Fallible<StateChangeList> decode_changes(const ChangeStateKeys& given) {
  if (!given.set && !given.delete_) return misuse(std::string(ChangeStateKeys::kInfo.form));
  std::map<std::string, Payload> values;
  for (const std::string& key : given.delete_.value_or(api::Texts{})) values[key] = nullptr;
  for (const auto& [key, text] : given.set.value_or(api::TextMap{})) {
    BOOST_OUTCOME_TRY(const ByteVector value, decode_field("value", text, given.value_encoding));
    if (!values.emplace(key, make_payload(Bytes(value))).second) return misuse("a key is both set and deleted");
  }
  return api::list_of(values, [](const auto& entry) { return StateChange{entry.first, entry.second}; });
}

// Quotes a requested key for an error message. The key may be any bytes, and the error must be valid JSON.
std::string key_for_error(const std::string& key) {
  return std::string_view(payload_encoding(as_bytes(key))) == "text" ? "'" + key + "'" : "of these bytes";
}

void add_state_line(LineQueue& lines, const std::string& member, const NodeId& id, const StateChange& change) {
  api::StateLine out{.member = member, .id = to_hex(id), .key = change.key};
  if (!change.value) return lines.add(api::json_text(out));
  const char* const encoding = payload_encoding(bytes_of(change.value));
  out.value = "";
  out.value_encoding = encoding;
  // The queue puts the encoded value in the place of the empty text.
  lines.add(api::json_text(out), "value", change.value, encoding);
}

// Summarizes a change for the log. It omits the values, which are the application's data, and names only the first
// keys, because there may be thousands.
api::ChangedKeys changed_keys_of(const Report& event) {
  constexpr std::size_t kNamed = 8;
  const auto& changes = event.delivery().details<StateChangeList>();
  api::ChangedKeys out;
  for (const StateChange& change : changes) {
    if (out.set.size() + out.deleted.size() == kNamed) break;
    (change.value ? out.set : out.deleted).push_back(change.key);
  }
  out.more = changes.size() - out.set.size() - out.deleted.size();
  return out;
}

Fallible<void> check_key_prefix(std::string_view prefix) {
  if (is_state_key(prefix)) return success();
  return misuse("write the beginning of keys without spaces, such as \"state:service/\", or \"state\" for all keys");
}

NoticeType state_notice() {
  const auto sentence = [](const Report& event) {
    return member_text(event.delivery()) + " has changed its state: " + changed_keys_text(changed_keys_of(event));
  };
  const auto has_prefix = [](const Report& event, std::string_view prefix) {
    return event.topic().starts_with(prefix);
  };
  const auto split = [](const Report& event, FunctionRef<void(const Report&)> run) {
    for (const StateChange& change : event.delivery().details<StateChangeList>())
      run(state_key_event(event.delivery(), change));
  };
  const auto fill_input = [](const Report& event, const HandlerInput& out) {
    add_sender(event, out);  // sets QUORUMOR_FROM to the owner, and makes the value the standard input
    out.environment.push_back("QUORUMOR_STATE_KEY=" + event.topic());
    out.environment.emplace_back(event.large() ? "QUORUMOR_STATE_CHANGE=set" : "QUORUMOR_STATE_CHANGE=delete");
  };
  return {.kind = kStateNotice,
          .name = "state",
          .text = "Keys of a member's state changed.",
          .level = LogLevel::debug,
          .sentence = sentence,
          .json = [](const Report& event) { return api::to_json(changed_keys_of(event)); },
          // A handler selects these by `on = "state"` or `on = "state:PREFIX"`.
          .triggers = {{"state", has_prefix, "PREFIX", check_key_prefix}},
          .backlog = Backlog::newest_by_topic,  // a busy handler gets only the newest value of each member's key
          .split = split,                       // handlers run once for each key
          .fill_input = fill_input};
}

NoticeType checks_notice() {
  const auto results_json = [](const Report& event) {
    api::TextMap out;
    for (const auto& [name, is_passing] : event.delivery().details<CheckResults>())
      out.emplace(name, check_word(is_passing));
    return api::to_json(out);
  };
  return {.kind = kChecksNotice,
          .name = "checks",
          .text = "The results of a member's health checks changed.",
          .level = LogLevel::info,
          .sentence =
              [](const Report& event) {
                // `reason_of` lists the results, as in "db failing, web passing".
                return "health checks of " + member_text(event.delivery()) + ": " + reason_of(event);
              },
          .json = results_json,
          .backlog = Backlog::newest_by_topic,
          .fill_input = add_sender};
}

std::vector<Gauge> state_gauges(const Services& services) {
  return {{"state_keys", "Keys in the state of all members.", services.get<MemberStates>().keys()}};
}

}  // namespace

std::string changed_keys_text(const api::ChangedKeys& keys) {
  std::string out = keys.set.empty() ? "" : "set " + comma_list(keys.set);
  if (!keys.deleted.empty()) out += (out.empty() ? "deleted " : "; deleted ") + comma_list(keys.deleted);
  return keys.more == 0 ? out : out + "; " + std::to_string(keys.more) + " more";
}

Delivery state_key_event(const Delivery& notice, const StateChange& change) {
  Delivery out;
  out.kind = kStateNotice;
  out.id = notice.id;
  out.name = notice.name;
  out.senders = notice.senders;
  out.topic = change.key;
  out.large = change.value;
  return out;
}

Fallible<void> ChangeState::check(const Services& services) const {
  return services.get<MemberStates>().check(changes);
}

Fallible<void> ChangeState::begin(const Services& services, Ticket ticket) const {
  return services.get<MemberStates>().change(changes, ticket);
}

std::vector<StateView> ReadStates::read(const Services& services) const {
  return services.get<MemberStates>().views(member, prefix);
}

Fallible<NoResult> SetChecks::run(const Services& services) const {
  BOOST_OUTCOME_TRYV(services.get<MemberStates>().set_checks(results));
  return NoResult{};
}

CheckResults ReadChecks::read(const Services& services) const { return services.get<MemberStates>().checks(member); }

Fallible<void> SetStateKey::begin(const Services& services, Ticket ticket) const {
  return ChangeState{{{key, value}}}.begin(services, ticket);
}

Fallible<void> ChangeStateKeys::validate() const {
  BOOST_OUTCOME_TRYV(decode_changes(*this));
  return success();
}

Fallible<void> ChangeStateKeys::begin(const Services& services, Ticket ticket) const {
  BOOST_OUTCOME_TRY(StateChangeList changes, decode_changes(*this));
  return ChangeState{std::move(changes)}.begin(services, ticket);
}

Fallible<void> GetStateValue::validate() { return read_member_name("member", member); }

Fallible<RouteAnswer> GetStateValue::serve(const RouteContext& context) const {
  BOOST_OUTCOME_TRY(const RouteContext::Named owner, context.find_member(member));
  for (const StateView& state : ReadStates{to_hex(owner.id), key}.read(context.services())) {
    if (const auto found = state.values.find(key); found != state.values.end()) return answer_of(found->second);
  }
  return not_found(member + " has no key " + key_for_error(key) + "; `quorumor state list --member " + member +
                   "` lists its keys");
}

Fallible<void> ListState::validate() {
  if (!member) return success();
  if (member->empty()) return misuse("the query lacks member=...");
  return read_member_name("member", *member);
}

// A watcher may wait for a member that has not joined yet.
Fallible<RouteAnswer> ListState::serve(const RouteContext& context) const {
  const auto current = ReadStates{member.value_or(""), prefix.value_or("")}.read(context.services());
  if (current.empty() && member && !watch) {
    BOOST_OUTCOME_TRYV(context.find_member(*member));
  }
  const std::shared_ptr<LineQueue> lines = open(current);
  if (watch) {
    context.watch(lines, [selection = *this](const Report& event, const Services&, LineQueue& to) {
      selection.add_changes(event, to);
    });
  }
  return RouteAnswer{.lines = lines};
}

std::shared_ptr<LineQueue> ListState::open(const std::vector<StateView>& current) const {
  // The service limits the state that it holds, and the values are shared with it.
  auto lines = std::make_shared<LineQueue>(std::numeric_limits<std::size_t>::max());
  for (const StateView& state : current) {
    for (const auto& [key, value] : state.values) add_state_line(*lines, state.member, state.id, {key, value});
  }
  if (watch) {
    lines->add(api::json_text(api::StateCurrent{/*current=*/true}));
    lines->limit_growth(kBacklog);
  } else {
    lines->end();
  }
  return lines;
}

void ListState::add_changes(const Report& event, LineQueue& lines) const {
  if (event->kind != kStateNotice || (member && *member != event->name && *member != to_hex(event->id))) return;
  for (const StateChange& change : event.delivery().details<StateChangeList>()) {
    if (!prefix || change.key.starts_with(*prefix)) add_state_line(lines, event->name, event->id, change);
  }
}

const ServiceInterface& state_interface() {
  static const ServiceInterface offered{.routes = {route_of<ListState>(), route_of<GetStateValue>(),
                                                   route_of<SetStateKey>(), route_of<ChangeStateKeys>()},
                                        .notices = {state_notice(), checks_notice()},
                                        .gauges = state_gauges};
  return offered;
}

}  // namespace quorumor
