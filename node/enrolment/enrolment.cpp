#include "node/enrolment/enrolment.h"

#include "base/duration_text.h"
#include "base/wording.h"
#include "node/enrolment/application_stream.h"
#include "node/io/clock.h"
#include "node/io/store/state_directory.h"
#include "pki/files/carried.h"
#include "pki/files/file_kind.h"
#include "pki/files/system_rng.h"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

namespace quorumor {
namespace {

// The pause starts at 100 ms, and grows by 50 % up to 3 s.
constexpr Backoff::Range kAttemptPauses{100ms, 3s, Backoff::Growth::by_half};
constexpr std::size_t kInvitationIdDigitsShown = 12;  // as in the authority's list
constexpr const char* kNewInvitationAdvice =
    "; write a new one with `quorumor authority invite --authority DIR --introduce HOST:PORT --out FILE`";

// A *place* is a file's path, or an open stream such as "-". A stream can be read only once.
Fallible<InvitationToken> read_invitation(const std::string& place) {
  // Catches the invitation itself in place of a path. An error about that path would put the secret into the log.
  constexpr std::size_t kLikelyPathSizeMax = 200;
  if (place.size() > kLikelyPathSizeMax && place.find(std::string(kInvitationPrefix) + "-") != std::string::npos) {
    return misuse(node_option("invitation") +
                  " takes a file, not the invitation's line; write the line to a file, or give '-' and pipe it");
  }
  // The operator may have given another of quorumor's files, such as a bundle.
  if (const auto mistake = wrong_kind_at(place, FileKind::invitation)) return *mistake;
  BOOST_OUTCOME_TRY(const auto bytes,
                    read_token_line(kInvitationPrefix, place, kInvitationTokenMax, Privacy::provided));
  auto token = decode_invitation(bytes.view());
  if (!token)
    return fail(input_name(place) + " is not an invitation that its authority has signed" + kNewInvitationAdvice);
  return std::move(*token);
}

Fallible<void> check_invited_name(const Grant& grant, const std::string& name, bool is_given) {
  const std::string whose = (is_given ? "the name '" : "the host name '") + name + "'";
  if (!is_valid_member_name(name) || name.size() > longest_name(grant)) {
    return misuse("name not allowed: " + whose + " is not 1 to " + std::to_string(longest_name(grant)) +
                  " characters of a-z, 0-9, '.', '_' and '-'; give another with " + node_option("name"));
  }
  if (matches_pattern(grant.pattern, name)) return success();
  return misuse("name not allowed: the invitation admits '" + grant.pattern + "', and " + whose +
                " does not match; give another with " + node_option("name"));
}

// The node cannot verify the member's term, so it keeps waiting, and takes a new invitation from its file.
std::string signature_refusal_reason(std::uint32_t own_term, std::uint32_t members_term) {
  if (members_term <= own_term) return "it does not accept the invitation's signatures";
  return "the invitation belongs to the former term " + std::to_string(own_term) + ", and the authority of term " +
         std::to_string(members_term) + " has taken over" + kNewInvitationAdvice;
}

// Says why the last attempt brought no credential. In these texts, "it" is the member that was asked.
std::string waiting_reason(const Applicant& applicant, const InvitationToken& token, const std::string& name) {
  if (const auto refusal = applicant.refusal()) {
    // The first frame is sealed with the cluster's id, so another cluster cannot open it.
    if (*refusal == Refusal::could_not_open) return "it belongs to another cluster than the invitation";
    if (*refusal == Refusal::malformed)
      return "it did not understand the application; check that the address is a quorumor agent's";
    return "it is busy";
  }
  switch (applicant.outcome().value_or(Outcome::admitted)) {
    case Outcome::admitted: break;  // no outcome, or an admission without a valid bundle
    case Outcome::used_up: return "one keymaster's share of the invitation is used up";
    case Outcome::closed: return "one keymaster's share of the invitation is closed";
    case Outcome::expired: return "the invitation has expired by its clock; check the clocks";
    case Outcome::name_not_allowed:  // this node has checked the pattern itself
      return "this node's key belongs to a member of another name; if its directory was copied, stop the node, delete "
             "the directory and start again";
    case Outcome::name_taken:
      return "the name '" + name + "' is in use; it is free once that member has failed or left, unless it has a role";
    case Outcome::no_keymaster: return "no keymaster alive that has uses of this invitation left; start one";
    case Outcome::no_answer: return "the keymaster did not answer";
    case Outcome::not_signed:
      return signature_refusal_reason(token.authorities().term().number, applicant.members_term());
    case Outcome::busy: return "it is busy, or has not joined yet";
  }
  return "it gave no valid answer";
}

Fallible<InvitationToken> read_invitation_for(const EnrolmentOptions& options, const std::string& name) {
  BOOST_OUTCOME_TRY(InvitationToken token, read_invitation(options.invitation));
  for (const ByteVector& grant : token.grants) {
    BOOST_OUTCOME_TRYV(check_invited_name(decode_grant(grant).value_or(Grant{}), name, !options.name.empty()));
  }
  return token;
}

WallTime expiry_of(const InvitationToken& token) {
  return decode_grant(token.grants.front()).value_or(Grant{}).expires;
}

std::optional<Failure> failure_if_expired(const InvitationToken& token) {
  if (Clock::wall_now() <= expiry_of(token)) return std::nullopt;
  return fail(kInvitationExpired + to_text(expiry_of(token)) + ", by this machine's clock" + kNewInvitationAdvice);
}

std::string shown_id(const InvitationToken& token) {
  return to_hex(invitation_id(token.key.public_key())).substr(0, kInvitationIdDigitsShown);
}

}  // namespace

std::string own_host_name() {
  std::array<char, 256> buffer{};
  ::gethostname(buffer.data(), buffer.size() - 1);
  return member_name_from(buffer.data());
}

std::vector<std::string> seeds_from_invitation(const EnrolmentOptions& options) {
  if (options.invitation.empty() || is_stream_place(options.invitation)) return {};
  const auto directory = StateDirectory::open(options.directory);
  if (!directory) return {};
  const auto bundle = directory.value().bundle();
  if (!bundle || !bundle.value() || !bundle.value()->introducers.empty()) return {};
  const auto token = read_invitation(options.invitation);
  if (!token || token.value().cluster() != bundle.value()->cluster()) return {};
  return token.value().told().addresses;
}

bool needs_admission(const EnrolmentOptions& options) {
  return !options.invitation.empty() && !may_exist(std::filesystem::path(options.directory) / "credential");
}

Enrolment::Enrolment(boost::asio::io_context& loop, EnrolmentOptions options, const std::vector<std::string>& join,
                     Hooks hooks, InvitationToken token, std::string name)
    : loop_(loop),
      options_(std::move(options)),
      join_(join),
      hooks_(std::move(hooks)),
      token_(std::move(token)),
      name_(std::move(name)),
      timer_(loop) {}

Enrolment::~Enrolment() = default;

Fallible<std::unique_ptr<Enrolment>> Enrolment::make(boost::asio::io_context& loop, EnrolmentOptions options,
                                                     const std::vector<std::string>& join, Hooks hooks) {
  if (options.bootstrap) {
    return misuse(node_option("invitation") + " joins a running cluster, and " + node_option("bootstrap") +
                  " starts a new one; leave one out");
  }
  std::string name = options.name.empty() ? own_host_name() : member_name_from(options.name);
  BOOST_OUTCOME_TRY(InvitationToken token, read_invitation_for(options, name));
  if (const auto expired = failure_if_expired(token)) return *expired;
  return std::unique_ptr<Enrolment>(
      new Enrolment(loop, std::move(options), join, std::move(hooks), std::move(token), std::move(name)));
}

void Enrolment::begin(const PublicKey& identity, std::function<std::vector<Endpoint>()> bound) {
  bound_ = std::move(bound);
  identity_ = identity;
  applicant_.emplace(token_, identity_, name_);
  add_new_addresses();
  SystemRng rng;
  next_address_ = static_cast<std::size_t>(rng.below(addresses_.size()));
  attempt_after(Duration{});
}

// A file that cannot be used changes nothing: it may be half written, or be removed because it is a secret.
void Enrolment::reread_invitation() {
  if (is_stream_place(options_.invitation)) return;
  auto read = read_invitation_for(options_, name_);
  const bool is_new = read && read.value().key.public_key() != token_.key.public_key();
  std::string problem = read ? "" : read.error().message;
  if (const auto expired = is_new ? failure_if_expired(read.value()) : std::nullopt) problem = expired->message;
  if (is_new && hooks_.is_other_pool(read.value().cluster())) problem = "it is for the cluster of another pool";
  if (std::exchange(file_problem_, problem) != problem && !problem.empty()) {
    hooks_.note(LogLevel::warning, "keeps the invitation " + shown_id(token_) + ", because " + options_.invitation +
                                       " cannot be used: " + problem);
  }
  if (!is_new || !problem.empty()) return;
  token_ = std::move(read).value();
  applicant_.emplace(token_, identity_, name_);
  addresses_.clear();
  refusal_.clear();
  backoff_.reset();
  add_new_addresses();
  hooks_.note(LogLevel::info, "applies with the new invitation " + shown_id(token_) + " from " + options_.invitation);
}

void Enrolment::add_new_addresses() {
  for (const std::vector<std::string>& list : {token_.told().addresses, join_}) {
    for (const std::string& address : list) {
      if (std::ranges::find(addresses_, address, &api::Seed::address) != addresses_.end()) continue;
      addresses_.emplace_back().address = address;
    }
  }
}

// Empty while a further attempt with this invitation can succeed.
std::optional<Failure> Enrolment::final_refusal() const {
  if (!applicant_->is_over()) return failure_if_expired(token_);
  return fail(std::string("the invitation is ") + (applicant_->has_met_closure() ? "closed" : "used up") +
              kNewInvitationAdvice);
}

void Enrolment::attempt_after(Duration pause) {
  timer_.expires_after(pause);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) attempt();
  });
}

void Enrolment::attempt() {
  if (!needs_admission(options_)) return finish(std::optional<Bundle>());  // an operator gave a credential
  reread_invitation();
  if (const auto refusal = final_refusal()) return finish(*refusal);
  add_new_addresses();
  const std::string address = addresses_[next_address_++ % addresses_.size()].address;
  stream_ =
      std::make_unique<ApplicationStream>(loop_, *applicant_, address, bound_(),
                                          [this, address](const Fallible<void>& sent) { on_attempted(address, sent); });
}

void Enrolment::on_attempted(const std::string& address, const Fallible<void>& sent) {
  stream_.reset();
  if (applicant_->bundle()) return finish(applicant_->bundle());
  const std::optional<Outcome> outcome = sent ? applicant_->outcome() : std::nullopt;
  if (outcome == Outcome::used_up || outcome == Outcome::closed) return attempt_after(Duration{});  // the next grant
  const std::string why = sent ? waiting_reason(*applicant_, token_, name_) : sent.error().message;
  // Keeps the newest refusal for `reason`, and drops it once its member stops answering.
  if (outcome || address == refused_by_) {
    refusal_ = outcome ? why : "";
    refused_by_ = address;
  }
  api::Seed& seed = *std::ranges::find(addresses_, address, &api::Seed::address);
  const bool is_news = std::exchange(seed.failure, why) != why;
  seed.failed_at = to_text_ms(Clock::wall_now());
  hooks_.note(is_news ? LogLevel::warning : LogLevel::debug, "not admitted yet by " + address + ": " + why);
  retry_after_backoff(outcome.has_value());
}

// Waits for a random 50 to 100 % of the backoff's pause. The pause grows after each answer, and after each pass over
// all addresses.
void Enrolment::retry_after_backoff(bool was_answered) {
  SystemRng rng;
  const Duration pause = backoff_.pause(kAttemptPauses);
  const auto jitter = static_cast<Duration::rep>(rng.below(static_cast<std::uint64_t>(pause.count())));
  // Addresses without an answer share one pause, so that they do not delay a live one for long.
  const auto shares = static_cast<Duration::rep>(was_answered ? 1 : addresses_.size());
  attempt_after((pause + Duration{jitter}) / 2 / shares);
  if (was_answered || next_address_ % addresses_.size() == 0) backoff_.grow(kAttemptPauses);
}

void Enrolment::finish(const Fallible<std::optional<Bundle>>& result) {
  std::exchange(hooks_.on_over, nullptr)(result);
}

// A member's answer says more than another address's silence.
std::string Enrolment::reason() const {
  if (!refusal_.empty()) return refused_by_ + ": " + refusal_;
  const auto failed = std::ranges::max_element(addresses_, {}, &api::Seed::failed_at);
  if (failed->failure) return failed->address + ": " + *failed->failure;
  return failed->address + ": no answer yet";
}

std::string Enrolment::invitation() const { return shown_id(token_); }

WallTime Enrolment::expires() const { return expiry_of(token_); }

}  // namespace quorumor
