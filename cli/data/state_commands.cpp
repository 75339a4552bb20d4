// `state`: changes this node's keys, and reads those of all members.
#include "base/utf8.h"
#include "cli/client/asking.h"
#include "cli/cluster/access_command.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "cli/data/payload_io.h"
#include "services/state/operations.h"

namespace quorumor {
namespace {

struct StateFlags {
  std::string dir, key, prefix;
  std::optional<std::string> member;
  PayloadSource value;
  std::uint64_t count = 0;
  bool json = false;
};

// The agent checks the rest. These keys could not reach it.
Fallible<void> check_key_text(const std::string& key) {
  constexpr std::size_t kSentMost = 2048;  // escaped, it fits a request's header
  if (key.empty()) return misuse("the key is empty; if a script sets it from a variable, check that variable");
  if (key.size() > kSentMost) return misuse("the key is too long, with " + std::to_string(key.size()) + " bytes");
  if (!is_printable_utf8(key)) return misuse("the key has characters that are not printable");
  return success();
}

Fallible<int> set_state_key(const StateFlags& o) {
  BOOST_OUTCOME_TRYV(check_key_text(o.key));
  const auto is_pair = [](const std::string& word) { return word.find('=') != std::string::npos; };
  if (is_pair(o.key) && o.value.file.empty() && is_pair(o.value.argument.value_or("="))) {
    return misuse(
        "write `quorumor state set KEY VALUE`, one key at a time; for a key and a value with '=', use --file");
  }
  if (!o.value.is_given()) return misuse("give VALUE or --file; `quorumor state delete KEY` removes a key");
  BOOST_OUTCOME_TRY(std::string value, read_payload(o.value));
  BOOST_OUTCOME_TRYV(ask_status(o.dir));
  BOOST_OUTCOME_TRYV(call_agent(o.dir, SetStateKey{o.key, make_payload(std::move(value))}));
  warn_if_refused_here(o.dir, "state", o.key);
  return print_answer(o.json, "Set " + printable(o.key) + ".\n", {{"set", o.key}});
}

Fallible<int> delete_state_key(const StateFlags& o) {
  BOOST_OUTCOME_TRYV(check_key_text(o.key));
  BOOST_OUTCOME_TRYV(ask_status(o.dir));
  BOOST_OUTCOME_TRYV(call_agent(o.dir, ChangeStateKeys{.delete_ = api::Texts{o.key}}));
  warn_if_refused_here(o.dir, "state", o.key);
  return print_answer(o.json, "Deleted " + printable(o.key) + ".\n", {{"deleted", o.key}});
}

Fallible<int> get_state_key(const StateFlags& o) {
  const std::string member = o.member.value_or("");
  BOOST_OUTCOME_TRYV(check_member_name(member));
  BOOST_OUTCOME_TRYV(check_key_text(o.key));
  BOOST_OUTCOME_TRY(const Payload value, call_agent(o.dir, GetStateValue{member, o.key}));
  if (!o.json) return print_payload(*value);
  const auto encoded = encode_payload(bytes_of(value));
  return print_answer(
      true, {}, {{"member", member}, {"key", o.key}, {"value", encoded.first}, {"value_encoding", encoded.second}});
}

Fallible<AdminClient> open_state_stream(const StateFlags& o, bool is_watch) {
  if (o.member) {
    BOOST_OUTCOME_TRYV(check_member_name(*o.member));
  }
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  BOOST_OUTCOME_TRYV(client.follow(request_of(ListState{o.member.value_or(""), o.prefix, is_watch})));
  return client;
}

// For one line; `state get` prints all of a value.
std::string value_summary(const api::StateLine& line) {
  constexpr std::size_t kShown = 120;
  const std::string value = (line.value_encoding == "base64" ? "base64:" : "") + line.value.value_or("");
  return value.size() <= kShown ? value : std::string(utf8_start(value, kShown)) + "...";
}

Fallible<int> list_state(const StateFlags& o) {
  constexpr std::chrono::seconds kLinePatience{5};
  BOOST_OUTCOME_TRY(auto client, open_state_stream(o, false));
  std::vector<Row> rows;
  std::string array;
  for (;;) {
    BOOST_OUTCOME_TRY(const auto line, client.next_line(kLinePatience));
    if (!line) break;
    if (o.json) {
      array.append(array.empty() ? "" : ",").append(*line);
      continue;
    }
    BOOST_OUTCOME_TRY(const auto entry, read_answer<api::StateLine>(*line));
    rows.push_back({text(entry.member), text(entry.key), value_summary(entry)});
  }
  if (o.json) return print_all("[" + array + "]\n");
  return print_all(rows.empty() ? "No keys.\n" : render_table({"MEMBER", "KEY", "VALUE"}, rows));
}

Fallible<int> watch_state(const StateFlags& o) {
  BOOST_OUTCOME_TRY(auto client, open_state_stream(o, true));
  for (std::uint64_t seen = 0; o.count == 0 || seen < o.count;) {
    BOOST_OUTCOME_TRY(const auto line, next_entry(client, "the agent of " + o.dir + " has ended"));
    const auto entry = api::from_json<api::StateLine>(line);
    std::string shown = o.json ? api::json_text(line) + "\n" : "";
    if (!o.json && !entry.key.empty()) {
      shown =
          printable(entry.member + "  " + entry.key + (entry.value ? " = " + value_summary(entry) : " deleted")) + "\n";
    }
    if (!print_now(shown)) return 0;
    seen += entry.key.empty() ? 0 : 1;
  }
  return 0;
}

CLI::Option* add_state_member(CLI::App* command, const std::shared_ptr<StateFlags>& o, const std::string& name,
                              const std::string& help) {
  return command->add_option_function<std::string>(
      name, [o](const std::string& text) { o->member = typed_member(text); }, help);
}

void add_state_selection(CLI::App* command, const std::shared_ptr<StateFlags>& o) {
  command->add_option("PREFIX", o->prefix, "Only keys that begin with this");
  add_state_member(command, o, "--member", "Only the keys of this member; a name, or an id");
}

}  // namespace

void add_state_commands(CLI::App& app, Chosen& chosen) {
  auto* group = app.add_subcommand("state", "Set this node's keys, and read those of all members");
  group->require_subcommand(0, 1);

  auto o = add_question<StateFlags>(*group, chosen, "set", "Set a key of this node", set_state_key);
  auto* c = group->get_subcommand("set");
  c->add_option("KEY", o->key, "Such as service/web")->required();
  add_payload_source(c, o->value, "VALUE", "Any bytes");
  c->footer("The command ends when the change is on disk. Put -- before a value that begins with a dash.");

  o = add_question<StateFlags>(*group, chosen, "get", "Print a member's value; exit 1 if it has none", get_state_key);
  c = group->get_subcommand("get");
  add_state_member(c, o, "MEMBER", "A member's name, or its id")->required();
  c->add_option("KEY", o->key, "The key")->required();
  c->footer("A file or a pipe gets exactly the value's bytes, without a newline.");

  o = add_question<StateFlags>(*group, chosen, "delete", "Delete a key of this node", delete_state_key);
  group->get_subcommand("delete")->add_option("KEY", o->key, "The key; it need not exist")->required();

  o = add_question<StateFlags>(*group, chosen, "list", "List the keys and values of all members", list_state);
  add_state_selection(group->get_subcommand("list"), o);

  o = add_question<StateFlags>(*group, chosen, "watch", "Print the current keys, then each change until Ctrl-C",
                               watch_state);
  c = group->get_subcommand("watch");
  add_state_selection(c, o);
  c->add_option("--count", o->count, "Stop after this many keys and changes")->check(whole_number());

  group->footer(
      "Examples:\n"
      "  quorumor state set service/web 10.0.0.5:80 --dir n1\n"
      "  quorumor state list service/ --dir n2");
}

}  // namespace quorumor
