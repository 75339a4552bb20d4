// Resolves the names of seeds to endpoints for as long as this node runs. All names are resolved in parallel, so that a
// name whose server does not answer delays no other. A name that does not resolve is noted, with the reason, and tried
// again every 5 s: a node often starts before its network does. A name that resolves is looked up again every 30 s,
// even after this node has joined: an isolated part of a cluster finds the others by the name's new address. However
// many addresses one name has, every other name keeps at least one.
#pragma once

#include "base/time.h"
#include "node/io/store/host_port.h"

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <vector>

namespace quorumor {

class SeedResolver : public std::enable_shared_from_this<SeedResolver> {
 public:
  static constexpr std::size_t kNamesMax = 64;
  static constexpr std::size_t kEndpointsMax = 64;  // per answer; the rest is ignored
  struct Times {
    Duration retry = 5s;
    Duration again = 30s;
  };
  using Answer = Fallible<std::vector<Endpoint>>;
  // Calls back once, asynchronously, or not at all after its owner is destroyed (NameLookup::ask).
  using Ask = std::function<void(const HostPort&, std::function<void(const Answer&)>)>;
  // `all`: a fair share of each name's endpoints, kEndpointsMax in total.
  using Found = std::function<void(const std::vector<Endpoint>& news, const std::vector<Endpoint>& all)>;
  using Note = std::function<void(const std::string& line)>;

  SeedResolver(boost::asio::io_context& loop, Found found, Note note, Ask ask, const Times& times);
  ~SeedResolver();

  // A name that is already known is looked up again at once, and all its endpoints count as new.
  void add(const HostPort& name);
  // The status of each name, in the order in which the names were added.
  struct View {
    std::string name;  // HOST:PORT
    std::vector<Endpoint> endpoints;
    std::string failure;  // why the last lookup failed; empty: it succeeded, or has no answer yet
    WallTime failed_at;
  };
  std::vector<View> views() const;
  void close();

 private:
  struct Name;
  void ask(std::size_t index);
  void on_answer(std::size_t index, const Answer& answer);
  std::vector<Endpoint> shares() const;
  void again_after(std::size_t index, Duration delay);

  boost::asio::io_context& loop_;
  Found found_;
  Note note_;
  Ask ask_;
  Times times_;
  std::vector<std::unique_ptr<Name>> names_;
  bool closed_ = false;
};

}  // namespace quorumor
