#include "agent/serf_config.h"

#include "agent/config_file.h"
#include "agent/handlers/handlers.h"
#include "base/names.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "base/utf8.h"
#include "node/api/address.h"
#include "node/io/store/host_port.h"
#include "pki/files/file.h"
#include "services/operations/described.h"

#include <boost/json/parser.hpp>

#include <algorithm>
#include <set>

namespace quorumor {
namespace {

constexpr std::size_t kSerfFilesMax = 256;
constexpr std::size_t kSerfValuesMax = 512;  // keys, addresses, tags and handlers of all files
constexpr std::size_t kSerfNameShown = 100;
constexpr std::uint16_t kSerfPort = 7946;
constexpr const char* kSerfKeyFile = "/etc/quorumor/serf-rpc.key";

constexpr std::string_view kSerfTexts[] = {"node_name",        "role",     "bind",     "interface", "advertise",
                                           "log_level",        "rpc_addr", "rpc_auth", "profile",   "reconnect_timeout",
                                           "tombstone_timeout"};

// Serf's other keys, and what takes their place.
constexpr std::pair<std::string_view, const char*> kSerfLeftOut[] = {
    {"encrypt_key keyring_file", "encryption is always on, and `quorumor authority admit` admits each node"},
    {"tags_file", "the node's directory keeps changed tags; copy this file's tags into [tags]"},
    {"snapshot_path rejoin_after_leave", "a restarted node always rejoins"},
    {"retry_max_attempts retry_interval", "joins are retried indefinitely"},
    {"reconnect_interval", "dead members are probed periodically"},
    {"replay_on_join", "a new node gets all events whose TTL has not expired"},
    {"leave_on_terminate skip_leave_on_interrupt", "both SIGTERM and SIGINT cause a leave"},
    {"discover mdns", "there is no mDNS; name a member in join"},
    {"enable_syslog syslog_facility", "the log is on stderr; under systemd, set log = \"journal\""},
    {"statsite_addr statsd_addr", "set http to serve metrics to Prometheus"},
    {"query_response_size_limit user_event_size_limit", "the limit is 16 MiB"},
    {"query_size_limit", "a query has at most 512 bytes, including its filters"},
    {"broadcast_timeout", "each event has its own TTL"},
    {"disable_name_resolution validate_node_names", "the authority assigns the names"},
    {"protocol enable_compression msgpack_use_new_time_format", "it applies only to Serf's own protocol"},
};

using SerfTexts = std::map<std::string, std::string>;

// All files, merged.
struct SerfValues {
  SerfTexts texts{}, tags{};
  std::vector<std::pair<std::string, std::string>> seeds{};  // Serf's key, and an address
  std::vector<std::string> handlers{};
  std::map<std::string, std::string> left_out{};  // by key, the reason
  bool disables_coordinates = false;

  std::size_t size() const { return texts.size() + tags.size() + seeds.size() + handlers.size() + left_out.size(); }
};

std::string shown_name(const std::string& text) {
  const auto is_odd = [](char c) { return c < ' ' || c > '~'; };
  std::string out = text.substr(0, kSerfNameShown);
  std::replace_if(out.begin(), out.end(), is_odd, '?');
  return out;
}

std::string reason_to_leave_out(const std::string& key) {
  for (const auto& [keys, reason] : kSerfLeftOut) {
    if ((" " + std::string(keys) + " ").find(" " + key + " ") != std::string::npos) return reason;
  }
  return "Serf has no such key";
}

// Returns the type that the value should have, or nullptr.
const char* merge_serf_value(SerfValues& out, const std::string& key, const boost::json::value& value) {
  if (value.is_null()) return nullptr;
  if (std::count(std::begin(kSerfTexts), std::end(kSerfTexts), key) > 0) {
    std::string text;
    if (!api::read_json(value, text)) return "a string";
    if (!trim(text).empty()) out.texts[key] = key == "role" ? text : trim(text);
  } else if (key == "start_join" || key == "retry_join" || key == "event_handlers") {
    std::vector<std::string> list;
    if (!api::read_json(value, list)) return "an array of strings";
    for (const std::string& item : list) {
      if (key == "event_handlers") out.handlers.push_back(item);
      if (key != "event_handlers") out.seeds.emplace_back(key, trim(item));
    }
  } else if (key == "tags") {
    SerfTexts tags;
    if (!api::read_json(value, tags)) return "an object of strings";
    for (const auto& [name, text] : tags) out.tags[name] = text;
  } else if (key == "disable_coordinates") {
    if (!value.is_bool()) return "true or false";
    out.disables_coordinates = out.disables_coordinates || value.get_bool();
  } else {
    out.left_out[shown_name(key)] = reason_to_leave_out(key);
  }
  return nullptr;
}

Fallible<void> merge_serf_file(SerfValues& out, const SerfFile& file) {
  const std::optional<std::string> text = saved_text(file.text);
  if (!text || valid_utf8(*text) != *text) return misuse(file.name + " has an unknown encoding; save it as UTF-8");
  boost::json::parse_options options;
  options.allow_trailing_commas = true;  // not allow_comments: Boost 1.81 loses its place after a stray slash
  boost::json::parser parser({}, options);
  boost::system::error_code error;
  const std::size_t read = parser.write(*text, error);
  if (error) {
    const auto line = 1 + std::count(text->begin(), text->begin() + static_cast<std::ptrdiff_t>(read), '\n');
    return misuse(file.name + ":" + std::to_string(line) + ": not JSON (" + error.message() +
                  "); give a file that `serf agent -config-file` reads");
  }
  const boost::json::value root = parser.release();
  if (!root.is_object()) return misuse(file.name + " is not a JSON object; give one of Serf's configuration files");
  for (const auto& entry : root.get_object()) {
    const std::string key = word_from(std::string(entry.key()));  // Serf ignores the case of keys
    const char* const type = merge_serf_value(out, key, entry.value());
    if (type != nullptr) return misuse(file.name + ": " + key + " must be " + type);
    if (out.size() > kSerfValuesMax) {
      return misuse(file.name + ": there are more than " + std::to_string(kSerfValuesMax) + " values; remove some");
    }
  }
  return success();
}

// Builds the new file one value at a time. The agent's own parser decides whether each value stays.
class SerfConversion {
 public:
  explicit SerfConversion(SerfValues values) : given_(std::move(values)) {}

  ConvertedConfig run() && {
    add_settings();
    add_addresses();
    add_rpc();
    if (!text("role").empty()) given_.tags["role"] = text("role");
    for (const auto& [key, value] : given_.tags) {
      add("tags." + shown_name(key), &Draft::tags, toml_quote(key) + " = " + toml_quote(value) + "\n");
    }
    add_handlers();
    add_rule();
    for (const auto& [key, reason] : given_.left_out) leave_out(key, reason);
    std::string out = "# Converted from Serf's configuration. Set dir here, or start the agent with --dir.\n";
    for (const std::string& note : notes_) out += "# " + note + "\n";
    return {out + "\n" + draft_.text(), std::move(notes_)};
  }

 private:
  struct Draft {
    std::string settings{}, seeds{}, tags{}, handlers{};

    std::string text() const {
      return settings + (seeds.empty() ? "" : "join = [\n" + seeds + "]\n") + (tags.empty() ? "" : "\n[tags]\n") +
             tags + handlers;
    }
  };

  std::string text(const std::string& key) const { return given_.texts.contains(key) ? given_.texts.at(key) : ""; }

  void note(const std::string& key, const std::string& what) {
    const std::string line = one_line(key + ": " + what);
    if (std::find(notes_.begin(), notes_.end(), line) == notes_.end()) notes_.push_back(line);
  }
  void leave_out(const std::string& key, const std::string& reason) { note(key, "not carried over: " + reason); }

  bool add(const std::string& key, std::string Draft::*part, const std::string& lines) {
    Draft next = draft_;
    next.*part += lines;
    const auto given = parse_config(next.text(), "new");
    const auto resolved = given ? resolve_settings(given.value(), {}) : given.error();
    if (resolved) draft_ = std::move(next);
    if (!resolved) leave_out(key, without_place(resolved.error().front()));
    return resolved.has_value();
  }

  // The agent's problems begin with a place in a file that the user has not seen.
  static std::string without_place(const std::string& problem) {
    constexpr std::size_t kLongest = 300;
    std::string out = problem.substr(std::min(problem.find(": "), problem.size() - 2) + 2, kLongest);
    std::replace_if(
        out.begin(), out.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
    return out;
  }

  bool set(const std::string& key, const std::string& setting, const std::string& value) {
    return !value.empty() && add(key, &Draft::settings, setting + " = " + toml_quote(value) + "\n");
  }

  void add_settings() {
    const std::string name = member_name_from(text("node_name"));
    if (!name.empty() && !is_valid_member_name(name)) {
      leave_out("node_name", "a name has only a-z, 0-9, '.', '_' and '-'");
    } else if (set("node_name", "name", name)) {
      note("node_name", "only an invitation uses name; otherwise, it is the --name of `quorumor authority admit`");
    }
    set("profile", "preset", word_from(text("profile")));
    const std::string level = word_from(text("log_level"));
    set("log_level", "log_level", level == "trace" ? "debug" : level);
    set("reconnect_timeout", "reap_after", text("reconnect_timeout"));
    set("tombstone_timeout", "reap_left_after", text("tombstone_timeout"));
    if (given_.disables_coordinates) add("disable_coordinates", &Draft::settings, "coordinates = false\n");
  }

  // Both programs can run side by side only on different ports.
  std::string moved(const std::string& key, std::string address) {
    if (address.ends_with(":7946")) {
      note(key, "Serf's port 7946 became 7947");
      address.back() = '7';
    } else if (const auto full = complete_address(address, key); full && !full.value().ends_with(":7947")) {
      note(key, "the port is unchanged; choose another while Serf still runs");
    }
    return address;
  }

  // In Serf, a seed without a port has the port of `bind`.
  std::string with_port_of_bind(const std::string& seed) const {
    const std::string bind = text("bind");
    const auto own = parse_host_port(bind.starts_with(':') ? "0.0.0.0" + bind : bind, "bind", kSerfPort);
    if (!own || own.value().port == kSerfPort) return seed;
    const auto full = complete_address(seed, "seed", PortZero::refused, own.value().port);
    return full ? full.value() : seed;
  }

  void add_addresses() {
    std::string bind = text("bind");
    const bool is_dual_stack = bind.starts_with("[::]");  // Go also accepts IPv4 there
    if (is_dual_stack) bind.erase(0, 4);
    if (is_dual_stack || bind.starts_with(':')) bind.insert(0, "0.0.0.0");
    const std::string interface = text("interface");
    const bool is_any = bind.empty() || bind.starts_with("0.0.0.0");
    const std::string port = bind.substr(std::min(bind.find(':'), bind.size()));
    if (!interface.empty() && !is_any) leave_out("interface", "bind names an address");
    if (!interface.empty() && is_any) {
      set("interface", "bind", moved("bind", interface + port));
    } else if (is_dual_stack) {
      add("bind", &Draft::settings, "bind = " + toml_array({moved("bind", bind), moved("bind", "[::]" + port)}) + "\n");
    } else {
      set("bind", "bind", moved("bind", bind));
    }
    set("advertise", "advertise", moved("advertise", text("advertise")));
    for (const auto& [key, seed] : given_.seeds) {
      const std::string address = with_port_of_bind(seed.substr(seed.find('/') + 1));
      const std::string line = "  " + toml_quote(moved(key, address)) + ",\n";
      if (draft_.seeds.find(line) == std::string::npos) add(key + " '" + shown_name(seed) + "'", &Draft::seeds, line);
    }
  }

  // The agent does not start without the key file, so a port that had a key never opens without one.
  void add_rpc() {
    const bool has_key = !text("rpc_auth").empty();
    if (has_key && set("rpc_auth", "serf_rpc_auth_file", kSerfKeyFile)) {
      leave_out("rpc_auth", "write the key into " + std::string(kSerfKeyFile) + ", with mode 0600");
    }
    if (text("rpc_addr").empty() && !has_key) {
      return note("rpc_addr", "Serf's RPC is off; to keep it, set serf_rpc = \"127.0.0.1:7373\"");
    }
    if (set("rpc_addr", "serf_rpc", text("rpc_addr").empty() ? "127.0.0.1:7373" : text("rpc_addr"))) {
      note("rpc_addr", "the port is unchanged; choose another while Serf still runs");
    }
  }

  // "FILTER=SCRIPT", or only the script for all events.
  void add_handlers() {
    for (const std::string& handler : given_.handlers) {
      const std::string key = "event_handlers '" + shown_name(handler) + "'";
      const std::size_t equals = handler.find('=');
      const std::string filter = equals == std::string::npos || equals == 0 ? "*" : handler.substr(0, equals);
      const std::string script = handler.substr(equals + 1);
      if (trim(script).empty()) {
        leave_out(key, "it has no script");
      } else if (add(key, &Draft::handlers,
                     "\n[[handler]]\non = " + toml_quote(filter) + "\nshell = " + toml_quote(script) + "\n")) {
        note("event_handlers", "a handler is killed after 30s, unless you set its timeout");
      }
    }
  }

  // In Serf, any member can trigger a handler, and reach a client's stream.
  void add_rule() {
    const AgentSettings settings = resolve_settings(parse_config(draft_.text(), "new").value(), {}).value().settings;
    std::set<std::string> on;
    if (!settings.serf_rpc.empty()) on = {"user", "query"};
    for (const HandlerTrigger& trigger : triggers_of(settings.handlers)) {
      for (const AllowTarget& target : targets_of(trigger)) on.insert(target.text());
    }
    if (on.empty()) return;
    const std::string rule = "\n[[allow]]\non = " + toml_array({on.begin(), on.end()}) + "\nfrom = [\"name:*\"]\n";
    if (add("[[allow]]", &Draft::handlers, rule)) {
      note("[[allow]]",
           "as in Serf, any member can run handlers; remove the rule to trust only the roles ops and keymaster");
    }
  }

  SerfValues given_;
  Draft draft_;
  std::vector<std::string> notes_;
};

}  // namespace

Fallible<std::vector<SerfFile>> read_serf_files(const std::vector<std::string>& paths) {
  namespace fs = std::filesystem;
  std::vector<std::string> names;
  for (const std::string& path : paths) {
    std::error_code error, ignored;
    if (!fs::is_directory(path, ignored)) {
      names.push_back(path);
      continue;
    }
    const auto before = static_cast<std::ptrdiff_t>(names.size());
    for (fs::directory_iterator at(path, error), end; at != end && names.size() <= kSerfFilesMax; at.increment(error)) {
      if (at->path().extension() == ".json" && !at->is_directory(ignored)) names.push_back(at->path().string());
    }
    if (error) return fail("cannot read " + path + ": " + error.message());
    if (std::ssize(names) == before) return fail(path + " has no *.json file; name Serf's configuration files");
    std::sort(names.begin() + before, names.end());
  }
  if (names.size() > kSerfFilesMax) return fail("too many files; give at most " + std::to_string(kSerfFilesMax));
  std::vector<SerfFile> out;
  for (const std::string& name : names) {
    BOOST_OUTCOME_TRY(const WipedBytes bytes, read_existing_file(name, kConfigFileMax, Privacy::open));
    out.push_back({name, std::string(as_text(bytes.view()))});
  }
  return out;
}

Fallible<ConvertedConfig> convert_serf_config(const std::vector<SerfFile>& files) {
  SerfValues values;
  for (const SerfFile& file : files) {
    BOOST_OUTCOME_TRYV(merge_serf_file(values, file));
  }
  ConvertedConfig out = SerfConversion(std::move(values)).run();
  if (out.toml.size() > kConfigFileMax)
    return misuse("the result would exceed 64 KiB; move long handlers into scripts");
  return out;
}

}  // namespace quorumor
