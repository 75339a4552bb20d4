// Fills NodeOptions from names and texts, so that a new option needs no new symbol.
#include "base/duration_text.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "bindings/c/arguments.h"
#include "bindings/c/handles.h"

#include <algorithm>

namespace quorumor::c {
namespace {

[[noreturn]] void refuse_value(const std::string& name, const std::string& value, const std::string& allowed) {
  throw UsageError("option " + name + " cannot be '" + one_line(value.substr(0, 64)) + "'; allowed: " + allowed);
}

// The position of `value` among `words`.
int choice_from(const std::string& name, const std::string& value, const std::vector<std::string>& words) {
  const auto found = std::find(words.begin(), words.end(), word_from(value));
  if (found == words.end()) refuse_value(name, value, comma_list(words));
  return static_cast<int>(found - words.begin());
}

void set_option(NodeOptions& options, const std::string& name, const std::string& value) {
  const std::map<std::string_view, std::string*> texts{{"directory", &options.directory},
                                                       {"passphrase_file", &options.passphrase_file},
                                                       {"invitation", &options.invitation},
                                                       {"name", &options.name},
                                                       {"test_cluster", &options.test_cluster},
                                                       {"root", &options.root}};
  const std::map<std::string_view, std::vector<std::string>*> lists{{"bind", &options.bind},
                                                                    {"join", &options.join},
                                                                    {"quorum_events", &options.quorum_events},
                                                                    {"refused_events", &options.refused_events}};
  const std::map<std::string_view, bool*> flags{{"bootstrap", &options.bootstrap},
                                                {"views", &options.views},
                                                {"voters", &options.voters},
                                                {"admin_socket", &options.admin_socket},
                                                {"coordinates", &options.coordinates}};
  if (texts.contains(name)) {
    *texts.at(name) = value;
  } else if (lists.contains(name)) {
    lists.at(name)->push_back(value);
  } else if (flags.contains(name)) {
    const auto flag = parse_switch(value);
    if (!flag) refuse_value(name, value, "true, false");
    *flags.at(name) = *flag;
  } else if (name == "advertise") {
    options.advertise = value;
  } else if (name == "invitation_timeout") {
    const auto timeout = parse_duration(value);
    if (!timeout) refuse_value(name, value, "1ms to 1h");
    options.invitation_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(*timeout);
  } else if (name == "preset") {
    options.preset = static_cast<NodeOptions::Preset>(choice_from(name, value, {"lan", "wan", "local"}));
  } else if (name == "log_level") {
    options.log_level = static_cast<LogEntry::Level>(choice_from(name, value, {"debug", "info", "warning", "error"}));
  } else {
    options.settings[name] = value;
  }
}

}  // namespace
}  // namespace quorumor::c

using namespace quorumor::c;

quorumor_status quorumor_options_create(quorumor_options** options) {
  return guarded([&] {
    required(options, "options") = nullptr;
    *options = new quorumor_options;
  });
}

void quorumor_options_destroy(quorumor_options* options) { delete options; }

quorumor_status quorumor_options_set(quorumor_options* options, const char* name, const char* value) {
  return guarded(
      [&] { set_option(required(options, "options").node, text_from(name, "name"), text_from(value, "value")); });
}

quorumor_status quorumor_options_set_tag(quorumor_options* options, const char* key, const char* value) {
  return guarded([&] { required(options, "options").node.tags[text_from(key, "key")] = text_from(value, "value"); });
}

quorumor_status quorumor_options_accept_pool(quorumor_options* options, const char* name, const char* authority,
                                             const char* label, size_t liars) {
  return guarded([&] {
    auto& pools = required(options, "options").node.accepted_pools;
    pools.push_back({text_from(name, "name"), text_from(authority, "authority"), text_from(label, "label"), liars});
  });
}

quorumor_status quorumor_options_set_pool_root(quorumor_options* options, const char* name, const char* root) {
  return guarded([&] {
    auto& pools = required(options, "options").node.accepted_pools;
    const auto pool = std::ranges::find(pools, text_from(name, "name"), &quorumor::AcceptedPool::name);
    if (pool == pools.end()) {
      throw quorumor::UsageError("no accepted pool has this name; call quorumor_options_accept_pool first");
    }
    pool->root = text_from(root, "root");
  });
}

quorumor_status quorumor_options_allow(quorumor_options* options, const char* on, const char* from, size_t signers) {
  return guarded([&] {
    auto& rules = required(options, "options").node.allow;
    rules.push_back(rule_from({on, from, signers}));
  });
}

quorumor_status quorumor_options_expire_calls(quorumor_options* options) {
  return guarded([&] { required(options, "options").receiver.expires_calls = true; });
}

quorumor_status quorumor_options_receive(quorumor_options* options, uint32_t kinds) {
  return guarded([&] {
    if (kinds >= 2 * std::uint32_t{QUORUMOR_CALL}) {
      throw quorumor::UsageError("the argument 'kinds' has a bit that this release does not know");
    }
    required(options, "options").receiver.kinds = kinds;
  });
}

quorumor_status quorumor_options_set_handler(quorumor_options* options, quorumor_handler handler, void* context) {
  return guarded([&] {
    Receiver& receiver = required(options, "options").receiver;
    receiver.handler = &required(handler, "handler");
    receiver.handler_context = context;
  });
}

quorumor_status quorumor_options_set_logger(quorumor_options* options, quorumor_logger logger, void* context) {
  return guarded([&] {
    Receiver& receiver = required(options, "options").receiver;
    receiver.logger = &required(logger, "logger");
    receiver.logger_context = context;
  });
}
