// A service registry with load figures. Each member publishes its services and its load in its state. A job goes as a
// message to the least loaded instance of a service, and the result comes back as another message.
//
//   registry NODEDIR HOST:PORT --bootstrap --serve 'count=wc -w'
//   registry NODEDIR HOST:PORT --join HOST:PORT
//
// `--serve NAME=COMMAND` offers a shell command, which gets each job on standard input. Any member can send it jobs.
// NODEDIR comes from `quorumor node init` and `quorumor node install` (docs/guide/members.md). Type these commands:
//
//   list SERVICE        prints the instances, least loaded first
//   run SERVICE FILE    sends the file as a job; the result is written to FILE.out
//
// State:    service/NAME is present for each service; load is the number of unfinished jobs.
// Messages: job.NAME.NUMBER carries the input; result.NUMBER or error.NUMBER carries the output.
#include <quorumor/node.h>

#include <algorithm>
#include <charconv>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <fstream>
#include <future>
#include <iostream>
#include <mutex>
#include <set>
#include <sstream>
#include <thread>

namespace {

using Services = std::map<std::string, std::string>;  // shell commands by name

constexpr std::size_t kJobsMost = 16;  // jobs that wait here; each may have 16 MiB
constexpr std::size_t kOutputMost = std::size_t{16} << 20;

void print(const std::string& line) {
  static std::mutex mutex;
  const std::lock_guard lock{mutex};
  std::cout << line << std::endl;
}

// Appends the command's output to `output`, and returns true if the command succeeded.
bool run_command(const std::string& command, const std::string& input, std::string& output) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::tmpfile(), std::fclose);
  if (!file || std::fwrite(input.data(), 1, input.size(), file.get()) != input.size()) return false;
  if (std::fflush(file.get()) != 0) return false;
  FILE* const pipe = ::popen(("exec </dev/fd/" + std::to_string(::fileno(file.get())) + "; " + command).c_str(), "r");
  if (pipe == nullptr) return false;
  char buffer[4096];
  while (const std::size_t got = std::fread(buffer, 1, std::min(sizeof buffer, kOutputMost - output.size()), pipe)) {
    output.append(buffer, got);
  }
  const bool is_whole = std::fgetc(pipe) == EOF;
  return ::pclose(pipe) == 0 && is_whole;
}

// Runs other members' jobs one at a time, and publishes this member's services and load.
class Server {
 public:
  explicit Server(Services services) : services_(std::move(services)) {}

  // Called by the node, so it only queues the job. A refused job gets an error.
  void on_job(quorumor::Node& node, const quorumor::UserEvent& message, const quorumor::Payload& input) {
    const std::string rest = message.name.substr(std::string("job.").size());
    const std::size_t dot = rest.rfind('.');
    if (dot == std::string::npos) return;
    const std::string number = rest.substr(dot + 1);
    const auto service = services_.find(rest.substr(0, dot));
    const std::lock_guard lock{mutex_};
    if (service == services_.end() || jobs_.size() == kJobsMost) {
      return node.send_async(message.id, "error." + number, std::make_shared<const std::string>("refused\n"));
    }
    jobs_.push_back({message.id, number, service->second, input});
    changed_.notify_all();
  }

  void on_joined() {
    const std::lock_guard lock{mutex_};
    has_joined_ = true;
    changed_.notify_all();
  }

  void run_jobs(quorumor::Node& node) {
    std::unique_lock lock{mutex_};
    while (true) {
      changed_.wait(lock, [this] { return is_stopping_ || !jobs_.empty(); });
      if (is_stopping_) return;
      const Job job = jobs_.front();
      lock.unlock();  // never call the node with a lock that a callback takes
      const auto output = std::make_shared<std::string>();
      const bool is_well = run_command(job.command, *job.input, *output);
      node.send_async(job.client, (is_well ? "result." : "error.") + job.number, output);
      lock.lock();
      jobs_.pop_front();
      changed_.notify_all();
    }
  }

  // One thread writes the state, so an older load never replaces a newer one.
  void publish(quorumor::Node& node) {
    for (std::optional<std::size_t> load;;) {
      std::unique_lock lock{mutex_};
      changed_.wait(lock, [&] { return is_stopping_ || (has_joined_ && jobs_.size() != load); });
      if (is_stopping_) return;
      const bool is_first = !load;
      load = jobs_.size();
      lock.unlock();
      quorumor::StateChanges changes = is_first ? service_changes(node) : quorumor::StateChanges{};
      changes["load"] = std::to_string(*load);
      node.change_state(changes);
    }
  }

  void stop() {
    const std::lock_guard lock{mutex_};
    is_stopping_ = true;
    changed_.notify_all();
  }

 private:
  struct Job {
    std::string client, number, command;
    quorumor::Payload input;
  };

  // The state of the previous process survives, and may list other services.
  quorumor::StateChanges service_changes(const quorumor::Node& node) const {
    quorumor::StateChanges changes;
    const std::string self = node.members().front().id;
    for (const quorumor::PublishedState& state : node.states("service/")) {
      if (state.id != self) continue;
      for (const auto& value : state.values) changes[value.first] = std::nullopt;
    }
    for (const auto& service : services_) changes["service/" + service.first] = "";
    return changes;
  }

  const Services services_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Job> jobs_;  // the first one is running
  bool has_joined_ = false;
  bool is_stopping_ = false;
};

struct Instance {
  std::size_t load = 0;
  std::string member, id;
  auto operator<=>(const Instance&) const = default;
};

// The usable members that offer the service, least loaded first. A member can publish anything, so its load is checked.
std::vector<Instance> instances_of(const quorumor::Node& node, const std::string& service) {
  std::set<std::string> usable;
  for (const quorumor::MemberInfo& member : node.members()) {
    if (member.state == quorumor::State::alive && !member.failed) usable.insert(member.id);
  }
  std::vector<Instance> out;
  for (const quorumor::PublishedState& state : node.states("service/" + service)) {
    if (!usable.contains(state.id) || !state.values.contains("service/" + service)) continue;
    const std::string load = node.state(state.id, "load").value_or("");
    Instance instance{0, state.member, state.id};
    if (std::from_chars(load.data(), load.data() + load.size(), instance.load).ec == std::errc{})
      out.push_back(instance);
  }
  std::sort(out.begin(), out.end());
  return out;
}

// Sends jobs, and stores their results.
class Client {
 public:
  void run(quorumor::Node& node, const std::string& service, const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    if (!file) return print("failed cannot read " + path);
    std::ostringstream input;
    input << file.rdbuf();
    const std::vector<Instance> instances = instances_of(node, service);
    if (instances.empty()) return print("failed no member offers " + service);
    const std::string number = std::to_string(++last_number_);
    const std::pair key(instances.front().id, number);
    {
      const std::lock_guard lock{mutex_};
      paths_[key] = path + ".out";
    }
    print("sending " + path + " to " + instances.front().member);
    try {
      node.send(key.first, "job." + service + "." + number, input.str());
    } catch (const quorumor::Error& error) {
      print(std::string("failed ") + error.what());
      const std::lock_guard lock{mutex_};
      paths_.erase(key);
    }
  }

  // Only the member that has got a job can deliver its result.
  void on_result(const quorumor::UserEvent& message, const quorumor::Payload& output) {
    const std::lock_guard lock{mutex_};
    const auto job = paths_.extract({message.id, message.name.substr(message.name.find('.') + 1)});
    if (job.empty()) return;
    std::ofstream file(job.mapped(), std::ios::binary);
    file << *output << std::flush;
    const bool is_well = file && message.name.starts_with("result.");
    print((is_well ? "done " : "failed ") + job.mapped() + " from " + message.member);
  }

 private:
  // Starts at the clock, so that a late result for an earlier process matches no job.
  std::int64_t last_number_ = std::chrono::system_clock::now().time_since_epoch().count();
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, std::string> paths_;  // of results, by member id and job number
};

bool parse(const std::vector<std::string>& words, quorumor::NodeOptions& options, Services& services) {
  if (words.size() < 2) return false;
  options.directory = words[0];
  options.bind = {words[1]};
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::string next = i + 1 < words.size() ? words[i + 1] : "";
    if (words[i] == "--bootstrap") {
      options.bootstrap = true;
    } else if (words[i] == "--join" && !next.empty()) {
      options.join.push_back(words[++i]);
    } else if (const std::size_t equals = next.find('='); words[i] == "--serve" && equals != std::string::npos) {
      services[next.substr(0, equals)] = words[++i].substr(equals + 1);
    } else {
      return false;
    }
  }
  return true;
}

void read_commands(quorumor::Node& node, Client& client) {
  for (std::string line; std::getline(std::cin, line);) {
    std::string verb, service, path;
    std::istringstream(line) >> verb >> service >> path;
    if (verb == "run" && !path.empty()) {
      client.run(node, service, path);
    } else if (verb == "list" && !service.empty()) {
      std::string text = "instances";
      for (const Instance& one : instances_of(node, service)) text += " " + one.member + "=" + std::to_string(one.load);
      print(text);
    } else {
      print("failed type `list SERVICE` or `run SERVICE FILE`");
    }
  }
}

template <class Work>
std::jthread in_background(Work work) {
  return std::jthread([work] {
    try {
      work();
    } catch (const quorumor::Error& error) {
      print(std::string("failed ") + error.what());
    }
  });
}

void serve(const quorumor::NodeOptions& options, Services services) {
  Server server(std::move(services));
  Client client;
  std::promise<quorumor::Node*> started;
  const std::shared_future<quorumor::Node*> self = started.get_future();  // a callback may run before `start` returns

  quorumor::Callbacks callbacks;
  callbacks.on_notice = [&](const quorumor::Notice& notice) {
    if (notice.kind == "joined") server.on_joined();
    if (notice.kind == "note" || notice.kind == "error") print(notice.kind + " " + notice.reason);
  };
  callbacks.on_state = [](const quorumor::StateUpdate& update) {
    for (const auto& [key, value] : update.changes) {
      if (key.starts_with("service/")) print((value ? "offered " : "withdrawn ") + key + " by " + update.member);
    }
  };
  callbacks.on_message = [&](const quorumor::UserEvent& message, const quorumor::Payload& payload) {
    if (message.name.starts_with("job.")) return server.on_job(*self.get(), message, payload);
    client.on_result(message, payload);
  };
  const auto node = quorumor::Node::start(options, callbacks);
  started.set_value(node.get());
  print("listening " + node->endpoints().front());
  {
    const std::jthread worker = in_background([&] { server.run_jobs(*node); });
    const std::jthread publisher = in_background([&] { server.publish(*node); });
    read_commands(*node, client);
    server.stop();
  }
  node->leave();
}

}  // namespace

int main(int argc, char** argv) {
  try {
    quorumor::NodeOptions options;
    Services services;
    if (!parse({argv + 1, argv + argc}, options, services)) {
      std::cerr << "usage: registry NODEDIR HOST:PORT [--bootstrap] [--join HOST:PORT]... [--serve NAME=COMMAND]...\n";
      return 2;
    }
    options.admin_socket = true;  // `quorumor state list --dir NODEDIR` shows the registry
    serve(options, std::move(services));
  } catch (const std::exception& error) {
    std::cerr << "registry: " << error.what() << '\n';
    return 1;
  }
  return 0;
}
