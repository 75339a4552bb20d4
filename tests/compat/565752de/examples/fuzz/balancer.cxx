// A load balancer that follows the cluster: members say in the tag `weight` how much work they take, and any member can
// ask where a request goes. It has a bug on purpose, which no single payload shows: when a member is gone, the sum of
// weights still includes that member. docs/development/fuzzing.md shows how a fuzzer finds it.
#include "quorumor/fuzz.h"

#include <cstdlib>

namespace {

class Balancer {
 public:
  explicit Balancer(quorumor::Node& node) : node_(node) {}

  void on_notice(const quorumor::Notice& notice) {
    if (notice.kind == "updated") return read_weights();
    if (notice.kind != "dead" && notice.kind != "left") return;
    std::erase_if(backends_, [&](const Backend& b) { return b.name == notice.member; });  // the bug: `total_` stays
  }

  std::optional<std::string> on_query(const quorumor::UserEvent& query) const {
    if (query.name != "route" || total_ == 0) return std::nullopt;
    std::size_t point = std::hash<std::string>{}(query.payload) % total_, i = 0;
    while (point >= backends_.at(i).weight) point -= backends_[i++].weight;
    return backends_[i].name;
  }

 private:
  struct Backend {
    std::string name;
    std::size_t weight;
  };

  void read_weights() {
    backends_.clear();
    total_ = 0;
    for (const quorumor::MemberInfo& member : node_.members()) {
      const auto tag = member.tags.find("weight");
      if (member.state != quorumor::State::alive || tag == member.tags.end()) continue;
      backends_.push_back({member.name, std::min(std::strtoul(tag->second.c_str(), nullptr, 10), 100UL)});
      total_ += backends_.back().weight;
    }
  }

  quorumor::Node& node_;
  std::vector<Backend> backends_;
  std::size_t total_ = 0;
};

quorumor::fuzz::Program start(quorumor::Node& node) {
  const auto balancer = std::make_shared<Balancer>(node);
  quorumor::fuzz::Program program;
  program.callbacks.on_notice = [balancer](const auto& notice) { balancer->on_notice(notice); };
  program.callbacks.on_query = [balancer](const auto& query) { return balancer->on_query(query); };
  return program;
}

}  // namespace

QUORUMOR_FUZZ_CLUSTER(start, .queries = {"route"}, .tags = {"weight"})
