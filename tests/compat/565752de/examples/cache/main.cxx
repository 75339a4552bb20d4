// Runs the cache on a real node. NODEDIR comes from `quorumor node init` and `quorumor node install`.
//
//   cache NODEDIR HOST:PORT --bootstrap            the first node of a new cluster
//   cache NODEDIR HOST:PORT --join HOST:PORT       any other
//
// Type `put KEY VALUE`, `get KEY`, or `keys` for the keys that this member holds. It ends with its standard input.
#include "cache.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include <iostream>
#include <thread>

namespace {

namespace asio = boost::asio;

asio::awaitable<std::string> run_command(cache::Cache& store, std::string line) {
  std::istringstream words(line);
  std::string command, key, value;
  std::getline(words >> command >> key >> std::ws, value);
  if (command == "put" && !value.empty()) {
    const bool is_stored = co_await store.put(key, value);
    co_return is_stored ? "stored" : "unavailable";
  }
  if (command == "get" && !key.empty()) {
    const std::optional<std::string> found = co_await store.get(key);
    if (!found) co_return "unavailable";
    co_return found->empty() ? "missing" : "value " + *found;
  }
  if (command != "keys") co_return "type `put KEY VALUE`, `get KEY` or `keys`";
  std::string held = "keys";
  for (const auto& entry : store.entries()) held += ' ' + entry.first;
  co_return held;
}

void run(const quorumor::NodeOptions& options) {
  asio::io_context loop;
  cache::Cache store(loop.get_executor(), options);
  std::cout << "listening " << store.node().endpoints().front() << std::endl;
  // Standard input may be a file, which Asio cannot wait for. So the cache gets a thread of its own.
  const std::jthread worker([&](const std::stop_token& stop) {
    const std::stop_callback on_stop(stop, [&] { loop.stop(); });
    const auto work = asio::make_work_guard(loop);
    loop.run();
  });
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << asio::co_spawn(loop, run_command(store, line), asio::use_future).get() << std::endl;
  }
  store.node().leave();
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  quorumor::NodeOptions options;
  options.bootstrap = words.size() == 4 && words[3] == "--bootstrap";
  if (words.size() == 5 && words[3] == "--join") options.join = {words[4]};
  if (!options.bootstrap && options.join.empty()) {
    std::cerr << "usage: cache NODEDIR HOST:PORT (--bootstrap | --join HOST:PORT)\n";
    return 2;
  }
  options.directory = words[1];
  options.bind = {words[2]};
  try {
    run(options);
  } catch (const std::exception& error) {
    std::cerr << "cache: " << error.what() << '\n';
    return 1;
  }
  return 0;
}
