#include "agent/serf/requests.h"

#include "base/names.h"
#include "base/typed_text.h"
#include "node/api/address.h"
#include "node/io/address_problem.h"
#include "services/operations/described.h"
#include "wire/event_names.h"

#include <algorithm>
#include <cmath>

namespace quorumor::serf {
namespace {

using Body = boost::json::object;
using Texts = std::vector<std::string>;
using TextMap = std::map<std::string, std::string>;
using Given = boost::json::value;

// Each read_given returns false if the value has another type. As in Go, nil is the zero value, at any depth.
template <class T>
bool read_given(const Given& from, T& out) {
  return from.is_null() || api::read_json(from, out);
}

bool read_given(const Given& from, bool& out) {
  std::uint8_t number = 0;
  if (from.is_bool()) return api::read_json(from, out);
  if (!read_given(from, number) || number > 1) return false;
  out = number == 1;
  return true;
}

bool read_given(const Given& from, TextMap& out) {
  if (!from.is_object()) return from.is_null();
  const auto read = [&out](const auto& entry) { return read_given(entry.value(), out[std::string(entry.key())]); };
  return std::all_of(from.get_object().begin(), from.get_object().end(), read);
}

// Some languages cannot tell an empty list from an empty map.
template <class T>
bool read_given(const Given& from, std::vector<T>& out) {
  if (!from.is_array()) return from.is_null() || (from.is_object() && from.get_object().empty());
  const auto read = [&out](const Given& item) { return read_given(item, out.emplace_back()); };
  return std::all_of(from.get_array().begin(), from.get_array().end(), read);
}

template <class T>
Fallible<T> field(const Body& body, const char* name) {
  T out{};
  const Given* const given = body.if_contains(name);
  if (given == nullptr || read_given(*given, out)) return out;
  return misuse(std::string("the field ") + name + " has the wrong type");
}

// A string, or a list of byte values.
Fallible<std::string> payload_in(const Body& body) {
  if (auto text = field<std::string>(body, "Payload")) return text;
  BOOST_OUTCOME_TRY(const auto bytes, field<std::vector<std::uint8_t>>(body, "Payload"));
  return std::string(bytes.begin(), bytes.end());
}

// A header or body is a map, nil, or an array of its fields. `names` has their order, with a space after each but the
// last.
std::optional<Body> fields_of(Given given, std::string_view names) {
  if (given.is_object()) return std::move(given.get_object());
  if (given.is_null()) return Body();
  if (!given.is_array()) return std::nullopt;
  Body out;
  for (Given& item : given.get_array()) {
    if (names.empty()) break;
    const std::string_view name = names.substr(0, names.find(' '));
    out[name] = std::move(item);
    names.remove_prefix(std::min(name.size() + 1, names.size()));
  }
  return out;
}

Fallible<std::string> event_name_in(const Body& body) {
  BOOST_OUTCOME_TRY(std::string name, field<std::string>(body, "Name"));
  if (!is_event_name(name)) return misuse(std::string("a name must have ") + kEventNameRule);
  return name;
}

Fallible<TagPatterns> tag_patterns_in(const Body& body, const char* name, bool is_anchored) {
  BOOST_OUTCOME_TRY(const TextMap given, field<TextMap>(body, name));
  if (given.size() > kFiltersMax) return misuse("too many tag filters; give at most " + std::to_string(kFiltersMax));
  TagPatterns out;
  for (const auto& [key, expression] : given) {
    BOOST_OUTCOME_TRY(out[key], Pattern::compile(is_anchored ? "^" + expression + "$" : expression));
  }
  return out;
}

Fallible<std::optional<Pattern>> whole_pattern_in(const Body& body, const char* name) {
  BOOST_OUTCOME_TRY(const std::string expression, field<std::string>(body, name));
  std::optional<Pattern> out;
  if (!expression.empty()) {
    BOOST_OUTCOME_TRY(out, Pattern::compile("^" + expression + "$"));
  }
  return out;
}

Fallible<Action> read_event(const Body& body) {
  SendEvent out;
  BOOST_OUTCOME_TRY(out.name, event_name_in(body));
  BOOST_OUTCOME_TRY(out.payload, payload_in(body));
  return Action(std::move(out));
}

// As in Serf, a wrong address is an error only if there is no other.
Fallible<Action> read_join(const Body& body) {
  BOOST_OUTCOME_TRY(const Texts given, field<Texts>(body, "Existing"));
  Join out;
  std::optional<Failure> failure;
  for (const std::string& text : given) {
    // Serf also takes NAME/HOST:PORT.
    const auto address = complete_address(text.substr(text.find('/') + 1), "address");
    if (address) {
      out.addresses.push_back(address.value());
    } else {
      failure = address.error();
    }
    if (out.addresses.size() == kSeedsMax) break;
  }
  if (failure && out.addresses.empty()) return *failure;
  return Action(std::move(out));
}

Fallible<Action> read_members(const Body& body) {
  ListMembers out;
  BOOST_OUTCOME_TRY(out.patterns.name, whole_pattern_in(body, "Name"));
  BOOST_OUTCOME_TRY(out.patterns.status, whole_pattern_in(body, "Status"));
  BOOST_OUTCOME_TRY(out.patterns.tags, tag_patterns_in(body, "Tags", true));
  return Action(std::move(out));
}

Fallible<Action> read_tags(const Body& body) {
  BOOST_OUTCOME_TRY(const Texts deleted, field<Texts>(body, "DeleteTags"));
  BOOST_OUTCOME_TRY(const TextMap set, field<TextMap>(body, "Tags"));
  ChangeTags out;
  for (const std::string& key : deleted) {
    if (is_tag_key(key)) out.changes[key] = std::nullopt;  // no other key can be set
  }
  for (const auto& [key, value] : set) {
    BOOST_OUTCOME_TRYV(check_tag(key, value));
    out.changes[key] = value;
  }
  return Action(std::move(out));
}

// Serf takes any text as a name, and an empty one matches all names.
Fallible<Trigger> parse_stream_filter(std::string_view text) {
  const std::size_t colon = text.find(':');
  const std::string word = word_from(text.substr(0, colon));
  if (colon == std::string_view::npos || (word != "user" && word != "query")) return parse_trigger(text);
  constexpr std::size_t kKeptMax = 256;  // longer than any event's name
  return Trigger{word, std::string(trim(text.substr(colon + 1)).substr(0, kKeptMax))};
}

Fallible<Action> read_stream(const Body& body) {
  constexpr std::string_view kWords[] = {"*",           "member-join", "member-leave", "member-failed", "member-update",
                                         "member-reap", "user",        "query"};
  BOOST_OUTCOME_TRY(std::string list, field<std::string>(body, "Type"));
  if (list.empty()) list = "*";
  Subscribe out;
  for (std::size_t from = 0, end = 0; from <= list.size(); from = end + 1) {
    end = std::min(list.find(',', from), list.size());
    const auto trigger = parse_stream_filter(std::string_view(list).substr(from, end - from));
    const bool is_valid = trigger && std::count(std::begin(kWords), std::end(kWords), trigger.value().word) > 0;
    if (!is_valid || out.triggers.size() == kFiltersMax) return misuse("Invalid event filter");
    out.triggers.push_back(trigger.value());
  }
  return Action(std::move(out));
}

Fallible<Action> read_monitor(const Body& body) {
  BOOST_OUTCOME_TRY(const std::string given, field<std::string>(body, "LogLevel"));
  const std::string level = word_from(given);
  if (level == "trace" || level == "debug") return Action(Monitor{LogLevel::debug});
  if (level == "info") return Action(Monitor{LogLevel::info});
  if (level == "warn") return Action(Monitor{LogLevel::warning});
  if (level == "err") return Action(Monitor{LogLevel::error});
  return misuse("Unknown log level: use TRACE, DEBUG, INFO, WARN or ERR");
}

Fallible<Action> read_stop(const Body& body) {
  BOOST_OUTCOME_TRY(const std::uint64_t stream, field<std::uint64_t>(body, "Stop"));
  return Action(Stop{stream});
}

Fallible<Action> read_query(const Body& body) {
  Ask out;
  BOOST_OUTCOME_TRY(out.name, event_name_in(body));
  BOOST_OUTCOME_TRY(out.payload, payload_in(body));
  BOOST_OUTCOME_TRY(out.names, field<Texts>(body, "FilterNodes"));
  for (std::string& name : out.names) name = member_name_from(name);
  BOOST_OUTCOME_TRY(out.tags, tag_patterns_in(body, "FilterTags", false));
  BOOST_OUTCOME_TRY(out.wants_acks, field<bool>(body, "RequestAck"));
  // JavaScript clients send large numbers as floats.
  BOOST_OUTCOME_TRY(const double nanoseconds, field<double>(body, "Timeout"));
  const double milliseconds = std::ceil(nanoseconds / 1e6);
  if (std::isnan(milliseconds) || milliseconds < 0 || milliseconds > 3'600'000) {
    return misuse("the timeout must be from 1ms to 1h, or 0 for the default");
  }
  out.timeout = std::chrono::milliseconds(static_cast<std::int64_t>(milliseconds));
  return Action(std::move(out));
}

Fallible<Action> read_respond(const Body& body) {
  Respond out;
  BOOST_OUTCOME_TRY(out.id, field<std::uint64_t>(body, "ID"));
  BOOST_OUTCOME_TRY(out.payload, payload_in(body));
  return Action(std::move(out));
}

Fallible<Action> read_coordinate(const Body& body) {
  BOOST_OUTCOME_TRY(const std::string name, field<std::string>(body, "Node"));
  return Action(GetCoordinate{member_name_from(name)});
}

template <class Plain>
Fallible<Action> read_nothing(const Body& /*body*/) {
  return Action(Plain{});
}

Fallible<Action> forbid_force_leave(const Body& /*body*/) {
  return fail(
      "only the authority can force a member to leave; run `quorumor authority force-leave NODE --generation N "
      "--authority DIR --out FILE`, then publish the "
      "order with `quorumor apply FILE --dir NODEDIR`");
}

Fallible<Action> forbid_key_change(const Body& /*body*/) {
  return fail("keymasters generate and retire the keys; run `quorumor keys rotate --dir KEYMASTERDIR` on a keymaster");
}

Fallible<Action> forbid_key_list(const Body& /*body*/) {
  return fail("the agent never reveals a key; `quorumor keys list --dir NODEDIR` shows the epochs and who holds them");
}

struct Command {
  std::string_view name;
  std::string_view fields;  // of the body, in Serf's order; empty: there is no body
  bool has_reply_body;
  Fallible<Action> (*read)(const Body& body);
};
constexpr Command kCommands[] = {
    {"handshake", "Version", false, read_nothing<Decided>},  // RequestReader checks these two
    {"auth", "AuthKey", false, read_nothing<Decided>},
    {"event", "Name Payload", false, read_event},
    {"join", "Existing", true, read_join},
    {"members", "", true, read_members},
    {"members-filtered", "Tags Status Name", true, read_members},
    {"tags", "Tags DeleteTags", false, read_tags},
    {"stream", "Type", false, read_stream},
    {"monitor", "LogLevel", false, read_monitor},
    {"stop", "Stop", false, read_stop},
    {"leave", "", false, read_nothing<Leave>},
    {"query", "FilterNodes FilterTags RequestAck RelayFactor Timeout Name Payload", false, read_query},
    {"respond", "ID Payload", false, read_respond},
    {"stats", "", true, read_nothing<GetStats>},
    {"get-coordinate", "Node", true, read_coordinate},
    {"force-leave", "Node", false, forbid_force_leave},
    {"install-key", "Key", true, forbid_key_change},
    {"use-key", "Key", true, forbid_key_change},
    {"remove-key", "Key", true, forbid_key_change},
    {"list-keys", "", true, forbid_key_list},
    {"get-primary-key", "", true, forbid_key_list},
};

const Command* find_command(std::string_view name) {
  const auto is_named = [name](const Command& command) { return command.name == name; };
  const Command* const found = std::find_if(std::begin(kCommands), std::end(kCommands), is_named);
  return found == std::end(kCommands) ? nullptr : found;
}

std::string unpack_problem(UnpackError error, const UnpackLimits& limits) {
  switch (error) {
    case UnpackError::too_long: return "the request has more than " + std::to_string(limits.bytes) + " bytes";
    case UnpackError::too_many_items: return "the request has more than " + std::to_string(limits.items) + " items";
    case UnpackError::too_deep: return "the request is nested too deeply";
    case UnpackError::malformed: break;
  }
  return "the request is not a MessagePack map; this port serves Serf's RPC";
}

}  // namespace

std::optional<Request> RequestReader::next(std::string_view& input) {
  while (!input.empty() && !has_failed()) {
    const UnpackLimits& limits = is_admitted() ? kRequestLimits : kGreetingLimits;
    auto value = unpacker_.next(input, limits);
    if (!value) return refuse(unpack_problem(value.error(), limits));
    if (!value.value()) break;
    const Command* const command = find_command(command_);
    const auto map = fields_of(std::move(*value.value()), command != nullptr ? command->fields : "Command Seq");
    if (!map) return refuse(unpack_problem(UnpackError::malformed, limits));
    if (command != nullptr) return on_body(*map);
    if (auto request = on_header(*map)) return request;
  }
  input = {};
  return std::nullopt;
}

std::optional<Request> RequestReader::on_header(const Body& header) {
  const auto seq = field<std::uint64_t>(header, "Seq");
  const auto name = field<std::string>(header, "Command");
  if (!seq) return refuse(seq.error().message);
  seq_ = seq.value();
  if (!denial_.empty()) return refuse(denial_);
  if (!name) return refuse(name.error().message);
  if (name.value() != "handshake") {
    if (stage_ == Stage::handshake) return refuse("Handshake required");
    if (stage_ == Stage::auth && name.value() != "auth") return refuse("Authentication required");
  }
  const Command* const command = find_command(name.value());
  if (command == nullptr) return refuse("Unsupported command");
  command_ = command->name;
  if (!command->fields.empty()) return std::nullopt;
  return on_body({});
}

Request RequestReader::on_body(const Body& body) {
  const Command& command = *find_command(command_);
  Fallible<Action> action = command.read(body);
  if (command.name == "handshake") {
    const auto version = field<std::uint64_t>(body, "Version");
    if (!version || version.value() != 1) {
      action = fail("Unsupported IPC version");
    } else if (stage_ != Stage::handshake) {
      action = fail("Handshake already performed");
    } else {
      stage_ = key_.is_required() ? Stage::auth : Stage::admitted;
    }
  } else if (command.name == "auth") {
    const auto given = field<std::string>(body, "AuthKey");
    if (!given || !key_.matches(given.value())) return refuse("Invalid authentication token");
    stage_ = Stage::admitted;
  }
  command_.clear();
  return {std::exchange(seq_, 0), action ? std::move(action).value() : Action(Decided{action.error().message}),
          command.has_reply_body};
}

Request RequestReader::refuse(std::string error) {
  stage_ = Stage::failed;
  const Command* const command = find_command(command_);
  return {seq_, Decided{std::move(error)}, command != nullptr && command->has_reply_body};
}

}  // namespace quorumor::serf
