// Resolves names by DNS and /etc/hosts on the loop's own thread, with c-ares driven by Asio. Why not getaddrinfo: it
// would block a thread for half a minute for each name whose server does not answer, and delay every other name.
//
// Each query has its own c-ares channel. So queries run in parallel, each with its own deadlines, and each reads
// resolv.conf again: a node often starts before its network does. A finished query holds no resources. A and AAAA are
// separate questions; one answer is enough.
#pragma once

#include "base/time.h"
#include "node/io/store/host_port.h"

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quorumor {

class NameLookup {
 public:
  using Answer = Fallible<std::vector<Endpoint>>;
  using Answered = std::function<void(const Answer& answer)>;
  struct Options {
    std::string servers;      // ADDRESS:PORT, comma-separated; empty: the system's servers
    Duration patience = 20s;  // after this time a query fails, even if requests are still pending
    Duration grace = 3s;      // for a service's other hosts, once a host has an address: one lost request is repeated
  };

  explicit NameLookup(boost::asio::io_context& loop) : NameLookup(loop, Options{}) {}
  NameLookup(boost::asio::io_context& loop, Options options);
  ~NameLookup();  // cancels pending queries
  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;

  // Calls `then` once, from the loop, never from within ask, and not at all after this object is destroyed. The answer
  // has at least one address and no duplicates; an error is one line with the name and the reason. The caller limits
  // the number of parallel queries.
  void ask(const HostPort& name, Answered then);

 private:
  struct Query;
  boost::asio::io_context& loop_;
  Options options_;
  std::vector<std::shared_ptr<Query>> queries_;  // pending
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace quorumor
