#include "agent/enrolment.h"

#include "agent/log.h"
#include "base/duration_text.h"
#include "node/api/http_port.h"
#include "node/io/application_stream.h"
#include "node/io/clock.h"
#include "node/io/store/state_directory.h"
#include "pki/files/carried.h"
#include "pki/files/passphrase_source.h"
#include "pki/files/system_rng.h"

#include <boost/asio/io_context.hpp>

#include <unistd.h>
#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include <thread>

namespace quorumor {
namespace {

constexpr Duration kFirstPause = 100ms, kLongestPause = 3s;
constexpr const char* kAskAgain = "; ask for a new one (`quorumor authority invite`)";

// Serves the port of --http while the node waits, so that a liveness probe does not restart it.
class WaitingProbes {
 public:
  WaitingProbes() = default;
  WaitingProbes(const WaitingProbes&) = delete;
  WaitingProbes& operator=(const WaitingProbes&) = delete;
  ~WaitingProbes() {
    loop_.stop();
    if (thread_.joinable()) thread_.join();
  }

  Fallible<void> open(const std::string& address) {
    if (address.empty()) return success();
    const auto answer = [](const AdminRequest& request) {
      const bool is_liveness = request.target.substr(0, request.target.find('?')) == "/healthz";
      return AdminAnswer{is_liveness ? 200U : 503U, "waiting for admission\n", "text/plain"};
    };
    BOOST_OUTCOME_TRY(port_, HttpPort::open(loop_, address, answer));
    thread_ = std::thread([this] { loop_.run(); });
    return success();
  }

 private:
  boost::asio::io_context loop_;
  std::unique_ptr<HttpPort> port_;
  std::thread thread_;
};

Fallible<InvitationToken> read_invitation(const std::string& place) {
  // Messages about a file would put the secret into the log.
  if (place.size() > 200 && place.find(std::string(kInvitationPrefix) + "-") != std::string::npos) {
    return misuse(
        "--invitation takes a file, not the invitation's line; write the line to a file, or give '-' and pipe it");
  }
  BOOST_OUTCOME_TRY(const auto bytes,
                    read_token_line(kInvitationPrefix, place, kInvitationTokenMax, Privacy::provided));
  auto token = decode_invitation(bytes.view());
  if (!token) return fail(input_name(place) + " is not an invitation that its authority has signed" + kAskAgain);
  return std::move(*token);
}

Fallible<void> check_invited_name(const Grant& grant, const std::string& name, bool is_given) {
  const std::string whose = (is_given ? "the name '" : "the host name '") + name + "'";
  if (!is_valid_member_name(name) || name.size() > longest_name(grant)) {
    return misuse("name not allowed: " + whose + " is not 1 to " + std::to_string(longest_name(grant)) +
                  " characters of a-z, 0-9, '.', '_' and '-'; give another with --name");
  }
  if (matches_pattern(grant.pattern, name)) return success();
  return misuse("name not allowed: the invitation admits '" + grant.pattern + "', and " + whose +
                " does not match; give another with --name");
}

std::string waiting_reason(const Applicant& applicant, const std::string& name) {
  if (const auto refusal = applicant.refusal()) {
    if (*refusal == Refusal::could_not_open) return "it belongs to another cluster than the invitation";
    if (*refusal == Refusal::malformed) return "its release does not know invitations; upgrade it";
    return "it is busy";
  }
  switch (applicant.outcome().value_or(Outcome::admitted)) {
    case Outcome::admitted: break;
    case Outcome::used_up: return "one keymaster's share of the invitation is used up";
    case Outcome::closed: return "one keymaster's share of the invitation is closed";
    case Outcome::expired: return "the invitation has expired by its clock; check the clocks";
    case Outcome::name_not_allowed: return "it says that the name is not allowed";
    case Outcome::name_taken:
      return "the name '" + name + "' is in use; it is free once that member has failed or left, unless it has a role";
    case Outcome::no_keymaster: return "no keymaster alive that has uses of this invitation left; start one";
    case Outcome::no_answer: return "the keymaster did not answer";
    case Outcome::needs_protocol_2: return "invitations need the feature protocol-2 (`quorumor authority enable`)";
    case Outcome::not_signed: return "it does not accept the invitation's signatures";
    case Outcome::busy: return "it is busy, or has not joined yet";
  }
  return "it gave no valid answer";
}

Fallible<Bundle> apply_until_over(const InvitationToken& token, Applicant& applicant, const std::string& name,
                                  Log& log) {
  const Grant grant = decode_grant(token.grants.front()).value_or(Grant{});
  const std::vector<std::string> introducers = token.told().addresses;
  SystemRng rng;
  const Clock clock;
  Duration pause = kFirstPause;
  std::vector<std::string> said;
  for (std::size_t turn = rng.below(introducers.size()); !applicant.is_over(); ++turn) {
    if (Clock::wall_now() > grant.expires) {
      return fail("the invitation expired at " + to_text(grant.expires) + ", by this machine's clock" + kAskAgain);
    }
    const std::string& address = introducers[turn % introducers.size()];
    const auto sent = send_application(applicant, address, rng);
    const bool is_final = sent && (applicant.outcome() == Outcome::used_up || applicant.outcome() == Outcome::closed);
    if (applicant.is_over() || is_final) continue;
    const std::string line =
        "not admitted yet by " + address + ": " + (sent ? waiting_reason(applicant, name) : sent.error().message);
    if (pause == kLongestPause || std::find(said.begin(), said.end(), line) == said.end()) {
      log.write(clock.now(), LogLevel::warning, "invitation", line);
      if (pause < kLongestPause) said.push_back(line);
    }
    const auto jitter = static_cast<Duration::rep>(rng.below(static_cast<std::uint64_t>(pause.count())));
    std::this_thread::sleep_for((pause + Duration{jitter}) / 2);
    pause = std::min(pause * 3 / 2, kLongestPause);
  }
  if (const auto& bundle = applicant.bundle()) return *bundle;
  return fail(std::string("the invitation is ") + (applicant.has_met_closure() ? "closed" : "used up") + kAskAgain);
}

// The identity is on disk before it is sent, so that a restart repeats the application and spends no second use.
Fallible<StateDirectory> open_or_make_node(const AgentSettings& settings) {
  if (may_exist(std::filesystem::path(settings.dir) / "identity")) return StateDirectory::open(settings.dir);
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({settings.passphrase_file, settings.passphrase_credential}));
  SystemRng rng;
  return StateDirectory::create(settings.dir, SigningKey::generate(rng), passphrase, rng);
}

}  // namespace

std::string own_host_name() {
  std::array<char, 256> buffer{};
  ::gethostname(buffer.data(), buffer.size() - 1);
  return member_name_from(buffer.data());
}

std::vector<std::string> seeds_from_invitation(const AgentSettings& settings) {
  if (settings.invitation.empty() || is_stream_place(settings.invitation)) return {};
  const auto directory = StateDirectory::open(settings.dir);
  if (!directory) return {};
  const auto bundle = directory.value().bundle();
  if (!bundle || !bundle.value() || !bundle.value()->introducers.empty()) return {};
  const auto token = read_invitation(settings.invitation);
  if (!token || token.value().cluster() != bundle.value()->cluster()) return {};
  return token.value().told().addresses;
}

Fallible<void> enrol(const AgentSettings& settings, bool bootstrap) {
  if (settings.invitation.empty() || may_exist(std::filesystem::path(settings.dir) / "credential")) return success();
  if (bootstrap) return misuse("--invitation joins a running cluster; leave --bootstrap out, or use `quorumor init`");
  BOOST_OUTCOME_TRY(const InvitationToken token, read_invitation(settings.invitation));
  const std::string name = settings.name.empty() ? own_host_name() : member_name_from(settings.name);
  for (const ByteVector& grant : token.grants) {
    BOOST_OUTCOME_TRYV(check_invited_name(decode_grant(grant).value_or(Grant{}), name, !settings.name.empty()));
  }
  BOOST_OUTCOME_TRY(const auto directory, open_or_make_node(settings));
  BOOST_OUTCOME_TRY(const auto lock, directory.lock());
  BOOST_OUTCOME_TRY(const auto identity, directory.public_key());
  std::signal(SIGPIPE, SIG_IGN);
  Log log(stderr, parse_log_format(settings.log), parse_log_level(settings.log_level).value_or(LogLevel::info),
          settings.pool);
  WaitingProbes probes;
  BOOST_OUTCOME_TRYV(probes.open(settings.http));
  Applicant applicant(token, identity, name);
  BOOST_OUTCOME_TRY(const Bundle bundle, apply_until_over(token, applicant, name, log));
  BOOST_OUTCOME_TRYV(directory.install_bundle(bundle));
  log.write_last(LogLevel::info, "invitation",
                 "admitted to '" + bundle.label + "' as '" + name + "', until " +
                     to_text(bundle.credential.credential.not_after));
  return success();
}

}  // namespace quorumor
