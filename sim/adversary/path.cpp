// Attackers on the path of the targets, or, where none was named, of everybody: what they see pass they drop, hold up,
// or pass on under another source address. They have no key and make no datagram of their own.
#include "sim/adversary/families.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

class OnPath : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  virtual PathEffect judge(Index to, Bytes datagram) = 0;

  void begin() override {
    const auto path = world().set_path([this](Index from, Index to, Bytes datagram) {
      if (!targets().empty() && !is_target(from) && !is_target(to)) return PathEffect{};
      return judge(to, datagram);
    });
    on_stop([&world = world(), path] { world.remove_path(path); });
  }

  bool is_target(Index node) const { return std::find(targets().begin(), targets().end(), node) != targets().end(); }
};

class PathDropper final : public OnPath {
 public:
  using OnPath::OnPath;

 private:
  PathEffect judge(Index, Bytes) override {
    if (rng().below(kAllPpm) >= part().share_ppm) return {};
    count();
    return {true, {}};
  }
};

class PathDelayer final : public OnPath {
 public:
  using OnPath::OnPath;

 private:
  PathEffect judge(Index, Bytes) override {
    count();
    return {false, part().delay};
  }
};

// Each datagram reaches its receiver for the first time, so it authenticates, and is answered: to the stranger, who has
// sent nothing. What answers come to is for the checker no-reflection.
class PathReflector final : public OnPath {
 public:
  using OnPath::OnPath;

 private:
  PathEffect judge(Index to, Bytes datagram) override {
    if (to == World::kNobody || !world().is_running(to)) return {};
    if (rng().below(kAllPpm) >= part().share_ppm) return {};
    const auto host = static_cast<std::uint8_t>(1 + rng().below(254));
    world().inject(to, Endpoint::v4(203, 0, 113, host, 5555), datagram);
    count();
    return {true, {}};
  }
};

// The copy arrives first and authenticates, so the receiver drops the original as a replay.
class PathRacer final : public OnPath {
 public:
  using OnPath::OnPath;

 private:
  PathEffect judge(Index to, Bytes datagram) override {
    if (to == World::kNobody || is_target(to) || rng().below(kAllPpm) >= part().share_ppm) return {};
    world().inject(to, Endpoint::v4(203, 0, 113, 254, 5555), datagram);
    count();
    return {};
  }
};

}  // namespace

std::unique_ptr<Adversary> make_path_racer(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<PathRacer>(part, std::move(context));
}
std::unique_ptr<Adversary> make_path_reflector(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<PathReflector>(part, std::move(context));
}
std::unique_ptr<Adversary> make_path_dropper(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<PathDropper>(part, std::move(context));
}
std::unique_ptr<Adversary> make_path_delayer(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<PathDelayer>(part, std::move(context));
}

}  // namespace quorumor::sim
