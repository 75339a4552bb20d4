#include "node/embed/test_cluster.h"

#include "base/names.h"
#include "node/embed/facade.h"
#include "node/io/address_problem.h"
#include "node/io/clock.h"
#include "node/io/store/state_directory.h"
#include "pki/files/system_rng.h"

#include <cerrno>
#include <cstdlib>
#include <mutex>
#include <set>

namespace quorumor {

struct TestMember {
  struct Cluster {
    std::string name;
    SigningKey authority;
    std::size_t last_number = 0;  // of the default names
  };

  TestMember() : directory((std::filesystem::temp_directory_path() / "quorumor-test-XXXXXX").string()) {
    if (::mkdtemp(directory.data()) != nullptr) return;
    const std::string reason = std::generic_category().message(errno);
    throw Error("cannot make " + directory + ": " + reason + "; set TMPDIR to a writable directory");
  }
  TestMember(const TestMember&) = delete;
  TestMember& operator=(const TestMember&) = delete;
  ~TestMember() {
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  }

  std::string directory, name, address;
  std::shared_ptr<Cluster> cluster;
};

namespace {

Fallible<void> admit_test_member(const TestMember& member, Rng& rng) {
  constexpr std::chrono::hours kValidity{24 * 365};
  const SigningKey identity = SigningKey::generate(rng);
  BOOST_OUTCOME_TRY(const auto directory,
                    StateDirectory::create(member.directory, identity, /*passphrase=*/std::nullopt, rng));
  Credential credential;
  rng.fill(credential.id);
  credential.identity = identity.public_key();
  credential.serial = Serial{1};
  credential.not_before = wall_from_seconds(unix_seconds(Clock::wall_now()));
  credential.not_after = credential.not_before + kValidity;
  credential.name = member.name;
  credential.roles = {std::string(kKeymasterRole), std::string(kVoterRole)};
  // A keymaster's credential commits to its hash chain of draw links: the first hour that it covers, and its tip.
  // The chain starts early by kClockTolerance, the accepted difference between clocks.
  credential.draws = DrawOrigin{draw_number(credential.not_before - kClockTolerance), DrawChain(identity).tip()};
  Bundle bundle;
  bundle.authority = member.cluster->authority.public_key();
  bundle.label = "test";
  bundle.credential = issue_credential(member.cluster->authority, bundle.cluster(), std::move(credential));
  return directory.install_bundle(bundle);
}

}  // namespace

void start_in_test_cluster(NodeOptions options, const StartTestMember& start) {
  if (!options.directory.empty() || !options.invitation.empty() || !options.join.empty() || options.bootstrap) {
    throw UsageError("NodeOptions::test_cluster replaces directory, invitation, join and bootstrap; leave them unset");
  }
  if (!options.name.empty() && !is_valid_name(options.name)) {
    throw UsageError("NodeOptions::name must be 1 to 64 of a-z, 0-9, '.', '_' and '-'");
  }
  static std::mutex mutex;
  static std::vector<std::weak_ptr<TestMember>> running;
  const std::lock_guard lock{mutex};
  std::erase_if(running, [](const auto& entry) { return entry.expired(); });

  const auto member = std::make_shared<TestMember>();
  std::set<std::string> names;
  for (const auto& entry : running) {
    const auto other = entry.lock();
    if (!other || other->cluster->name != options.test_cluster) continue;
    member->cluster = other->cluster;
    names.insert(other->name);
    if (options.join.size() < kSeedsMax) options.join.push_back(other->address);
  }
  if (names.contains(options.name)) {
    throw UsageError("this test cluster has a node named " + options.name + "; close it, or choose another name");
  }
  SystemRng rng;
  if (!member->cluster) {
    member->cluster =
        std::make_shared<TestMember::Cluster>(TestMember::Cluster{options.test_cluster, SigningKey::generate(rng)});
    options.bootstrap = true;
  }
  member->name = options.name;
  while (member->name.empty() || names.contains(member->name)) {
    member->name = "n" + std::to_string(++member->cluster->last_number);
  }
  require(admit_test_member(*member, rng));
  options.directory = member->directory;
  if (options.bind.empty()) options.bind = {"127.0.0.1:0"};
  member->address = start(options, member);
  running.push_back(member);
}

}  // namespace quorumor
