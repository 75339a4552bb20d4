// `debug bundle`: what an agent and its machine can tell, in a directory to send to strangers. The API has no keys.
// Payloads and the output of programs are taken out. So are the digests of payloads, which reveal a short one.
#include "cli/client/admin_client.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "node/api/readings.h"
#include "pki/files/file.h"
#include "quorumor/version.h"
#include "services/keys/keymaster/operations.h"

#include <boost/json/serialize.hpp>

#include <sys/resource.h>
#include <sys/utsname.h>

#include <regex>

namespace quorumor {
namespace {

constexpr std::size_t kExplained = 20;  // members that are not alive

struct BundleOptions {
  std::string dir, out;
  bool json = false;
};

std::string limit_text(int resource) {
  rlimit limit{};
  if (getrlimit(static_cast<__rlimit_resource>(resource), &limit) != 0) return "unknown";
  return limit.rlim_cur == RLIM_INFINITY ? "unlimited" : std::to_string(limit.rlim_cur);
}

std::string machine_text() {
  utsname name{};
  static_cast<void>(uname(&name));
  return "quorumor " + std::string(kVersionText) + "\n" + name.sysname + " " + name.release + " " + name.machine +
         "\nopen files " + limit_text(RLIMIT_NOFILE) + "\nlocked memory " + limit_text(RLIMIT_MEMLOCK) + "\n";
}

std::string events_without_payloads(const std::vector<boost::json::value>& events) {
  std::string out;
  for (boost::json::value event : events) {
    if (!event.is_object()) continue;
    for (auto& field : event.get_object()) {
      boost::json::object* const part = field.value().if_object();
      if (part == nullptr) continue;
      part->erase("payload");
      part->erase("root");  // a large payload's digest
    }
    out += boost::json::serialize(event) + "\n";
  }
  return out;
}

std::string log_without_output(const std::vector<boost::json::value>& log) {
  const std::regex digest("(; sha256|, root) [0-9a-f]{64}");
  std::string out;
  for (const boost::json::value& entry : log) {
    auto line = api::from_json<api::LogLine>(entry);
    line.message = std::regex_replace(line.summary.value_or(line.message), digest, "");
    line.summary.reset();
    out += api::json_text(line) + "\n";
  }
  return out;
}

std::string status_without_output(const api::Received<api::Status>& status) {
  boost::json::object out = status.source;
  if (auto checks = status.health_checks) {
    for (api::OwnCheck& check : *checks) check.reason = "omitted";
    out["health_checks"] = api::to_json(*checks);
  }
  return boost::json::serialize(out) + "\n";
}

class DebugBundle {
 public:
  DebugBundle(std::string dir, std::filesystem::path out) : dir_(std::move(dir)), out_(std::move(out)) {}

  Fallible<void> write(const std::string& name, const std::string& content) {
    ++files_;
    return write_file_atomically(out_ / name, as_bytes(content), Privacy::secret);
  }
  Fallible<std::string> save(const std::string& name, const HttpRequest& request) {
    BOOST_OUTCOME_TRY(auto body, send_to_agent(dir_, request));
    BOOST_OUTCOME_TRYV(write(name, body));
    return body;
  }
  std::size_t files() const noexcept { return files_; }

 private:
  std::string dir_;
  std::filesystem::path out_;
  std::size_t files_ = 0;
};

Fallible<void> explain_members(DebugBundle& bundle, const std::string& members) {
  BOOST_OUTCOME_TRY(const auto all, read_answer<api::Members>(members));
  std::size_t explained = 0;
  for (const api::Member& member : all) {
    if (member.state == "alive" || explained == kExplained) continue;
    ++explained;
    BOOST_OUTCOME_TRYV(bundle.save("why-" + member.name + ".json", request_of(api::GetWhy{member.id})));
  }
  return success();
}

Fallible<int> write_bundle(const BundleOptions& o) {
  BOOST_OUTCOME_TRYV(check_may_create(o.out));
  if (may_exist(o.out)) return fail(o.out + " exists already; name a directory that does not");
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));  // before anything is made
  BOOST_OUTCOME_TRYV(make_private_directory(o.out));
  DebugBundle bundle(o.dir, o.out);
  BOOST_OUTCOME_TRYV(bundle.write("status.json", status_without_output(status)));
  BOOST_OUTCOME_TRY(const std::string members, bundle.save("members.json", request_of(api::GetMembers{})));
  BOOST_OUTCOME_TRYV(bundle.save("peers.json", request_of(api::GetPeers{})));
  BOOST_OUTCOME_TRYV(bundle.save("keys.json", request_of(GetKeys{})));
  BOOST_OUTCOME_TRYV(bundle.save("metrics.txt", request_of(api::GetMetrics{})));
  BOOST_OUTCOME_TRYV(explain_members(bundle, members));
  BOOST_OUTCOME_TRY(const auto history, ask_for(o.dir, api::GetHistory{}));
  BOOST_OUTCOME_TRYV(bundle.write("events.ndjson", events_without_payloads(history.events)));
  BOOST_OUTCOME_TRYV(bundle.write("log.ndjson", log_without_output(history.log)));
  BOOST_OUTCOME_TRYV(bundle.write("machine.txt", machine_text()));
  boost::json::object out;
  out["directory"] = o.out;
  out["files"] = bundle.files();
  return print_answer(o.json,
                      "Wrote " + std::to_string(bundle.files()) + " files to " + o.out +
                          ": names, addresses, tags and the log, but no key, payload, answer or output of a program.\n",
                      out);
}

}  // namespace

void add_debug_command(CLI::App& app, Chosen& chosen) {
  auto* group = app.add_subcommand("debug", "Collect data for a bug report");
  group->require_subcommand(0, 1);
  const auto o =
      add_question<BundleOptions>(*group, chosen, "bundle",
                                  "Write the agent's state, events and log to a new directory, without secrets",
                                  write_bundle);
  add_path(group->get_subcommand("bundle"), "--out", o->out, "The directory to make")->required();
}

}  // namespace quorumor
