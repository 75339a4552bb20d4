// The operations that need the authority: invitations, renewals and features; and backups, which depend on them.
#include "membership/parts/services/cluster_features.h"
#include "node/core/services.h"
#include "services/admission/operations.h"
#include "services/renewal/commands.h"
#include "services/views/operations.h"
#include "services/views/views.h"
#include "sim/cast/inspect.h"
#include "sim/run/operator.h"
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"

#include <algorithm>
#include <iterator>
#include <memory>

namespace quorumor::sim {
namespace {

// Fewer applicants than uses, because one whose answer was lost may be admitted by two keymasters.
constexpr std::uint16_t kUsesPerKeymaster = 48;
constexpr std::size_t kApplicantsMax = 32;  // of one invitation
constexpr Duration kAttemptMax = 6s;
constexpr Duration kEnrolmentMax = 60s;
constexpr int kAgreedWaitPeriods = 30;

}  // namespace

// A machine that waits for its admission, as an agent with `--invitation` does.
struct Operator::Enrolment {
  struct Attempt {
    StreamId stream = 0;
    std::optional<ByteArray<32>> exporter;
    ByteVector answer;
    bool has_applied = false, is_closed = false;
  };

  Enrolment(const InvitationToken& token, std::size_t number, const std::string& name)
      : key(machine_key("applicant " + std::to_string(number))),
        applicant(token, key.public_key(), name),
        address(Endpoint::v4(192, 0, 2, static_cast<std::uint8_t>(1 + number % 250), 1000)) {}

  SigningKey key;
  Applicant applicant;
  Endpoint address;
  std::shared_ptr<Attempt> attempt;
  Instant due;  // of the next attempt, or of this one's end
  bool has_started = false;
};

// --- invitations ---

// Null if no keymaster runs.
Operator::Invitation* Operator::open_invitation(std::size_t applicants) {
  Machines keymasters = members();
  std::erase_if(keymasters, [this](Index i) { return !has_role(i, kKeymasterRole); });
  if (keymasters.empty()) return nullptr;
  const auto serves = [&](const Invitation& held) {
    return !held.is_closed && held.applicants + applicants <= kApplicantsMax && held.keymasters == keymasters;
  };
  if (invitations_.empty() || !serves(invitations_.back())) {
    // The ids of invited machines follow from the label, so each term has its own.
    const std::string label = std::string(world_.term() - 1, '+') + std::to_string(invitations_.size());
    invitations_.push_back({invite(world_, label, keymasters, kUsesPerKeymaster), keymasters});
  }
  invitations_.back().applicants += applicants;
  return &invitations_.back();
}

void Operator::advance(Enrolment& enrolment, const Machines& introducers) {
  const auto attempt = enrolment.attempt;
  if (!attempt) {
    if (enrolment.applicant.is_over() || world_.now() < enrolment.due) return;
    const auto via = any_of(introducers);
    if (!via) return;
    const auto next = enrolment.attempt = std::make_shared<Enrolment::Attempt>();
    enrolment.due = world_.now() + kAttemptMax;
    next->stream = world_.open_stream(*via, enrolment.address, [next](const StreamEvent& event) {
      if (event.kind == StreamEvent::Kind::connected) next->exporter = event.exporter;
      if (event.kind == StreamEvent::Kind::closed) next->is_closed = true;
      next->answer.insert(next->answer.end(), event.data.begin(), event.data.end());
    });
  } else if (attempt->is_closed || world_.now() >= enrolment.due) {
    if (!attempt->is_closed) world_.close_stream(attempt->stream);
    if (attempt->has_applied) enrolment.applicant.on_data(attempt->answer);
    enrolment.attempt.reset();
    enrolment.due = world_.now() + 1s;
  } else if (attempt->exporter && !std::exchange(attempt->has_applied, true)) {
    world_.feed_stream(attempt->stream, enrolment.applicant.on_connected(*attempt->exporter));
  }
}

Operator::Index Operator::start_admitted(Invitation& invitation, const Enrolment& enrolment) {
  const auto& bundle = enrolment.applicant.bundle();
  QUORUMOR_ASSERT(bundle.has_value());
  InvitedNode node{{}, bundle->credential};
  const Secret<32> seed = enrolment.key.seed();
  std::ranges::copy(seed.bytes(), node.identity_seed.begin());
  const Index machine = add_machine(std::nullopt, node);
  invitation.admitted[machine] = node;
  return machine;
}

// All apply at once, and each starts as soon as it is admitted.
void Operator::enrol_all(Invitation& invitation, const std::vector<std::string>& names) {
  std::deque<Enrolment> enrolments;
  for (const std::string& name : names) enrolments.emplace_back(invitation.token, applicants_++, name);
  Machines newcomers;
  const auto have_started = [&] {
    const Machines introducers = dialable_members();
    for (Enrolment& enrolment : enrolments) {
      advance(enrolment, introducers);
      if (enrolment.applicant.bundle() && !std::exchange(enrolment.has_started, true)) {
        newcomers.push_back(start_admitted(invitation, enrolment));
      }
    }
    return newcomers.size() == names.size();
  };
  const Instant began = world_.now();
  if (!wait_until(have_started, kEnrolmentMax) && !run_.is_stopped()) {
    run_.mark(std::string(is_calm_since(began) ? kOverdue : "gave up on ") + "an admission");
  }
  wait_ready(newcomers);
}

void Operator::invite_some(const Action& action) {
  for (std::size_t done = 0; done < action.count; done += kApplicantsMax) {
    std::vector<std::string> names;
    while (names.size() < std::min(kApplicantsMax, action.count - done)) {
      names.push_back("invited-" + std::to_string(applicants_ + names.size()));
    }
    if (Invitation* const invitation = open_invitation(names.size())) enrol_all(*invitation, names);
  }
}

// The name of a member with a role is never given away.
// A host freezes with an invited machine and another member, and returns after the name was given to a new machine.
void Operator::reinstall_frozen(const Action& action) {
  Machines invited = members(), others = invited;
  std::erase_if(invited, [this](Index i) { return !world_.credential(i).credential.admitted || !can_lose(i); });
  const auto former = any_of(spare(invited));
  std::erase_if(others, [&](Index i) { return i == former || has_role(i, kKeymasterRole); });
  const auto witness = any_of(others);
  Invitation* const invitation = former && witness ? open_invitation(1) : nullptr;
  if (invitation == nullptr) return;
  on_fault(world_.now() + 2 * kEnrolmentMax);
  for (const Index i : {*former, *witness}) run_.set_pause(i, true);
  enrol_all(*invitation, {world_.credential(*former).credential.name});
  for (const Index i : {*former, *witness}) {
    if (cast_[i].paused) run_.set_pause(i, false);
  }
  sleep(action.lasts.value_or(Duration{}));
  decommission({*former});
}

void Operator::reinstall(const Action& action) {
  if (action.returns) return reinstall_frozen(action);
  Machines chosen = choose(action);
  const auto may_have_role = [this](Index i) {
    return !world_.ledger_entry(i).roles.empty() || (scenario_.has_rules && run_.issued_.contains(i));
  };
  std::erase_if(chosen, may_have_role);
  chosen = spare(chosen);
  chosen.resize(std::min(chosen.size(), kApplicantsMax));
  Invitation* const invitation = open_invitation(chosen.size());
  if (invitation == nullptr) return;
  if (!action.cuts_power) decommission(chosen);
  std::vector<std::string> names;
  for (const Index i : chosen) {
    if (action.cuts_power && can_lose(i)) {
      run_.stop_member(i, Fault::crash);
      discard(i);
    }
    if (cast_[i].is_discarded) names.push_back(world_.credential(i).credential.name);
  }
  sleep(action.lasts.value_or(Duration{}));
  enrol_all(*invitation, names);
}

// The authority's `--from`, with this member and, as the manual advises, with the invitation's keymasters. Returns
// false if the authority would report that it may not know every admission: a later number of the same keymaster shows
// a gap.
bool Operator::learn_admissions(const Invitation& invitation, Index from) {
  Machines asked{from};
  std::ranges::copy_if(invitation.keymasters, std::back_inserter(asked),
                       [this](Index i) { return cast_.is_reader(i); });
  std::string listed;
  for (const Index i : asked) {
    const auto answer = ListAdmissions{}.run(world_.peek(i).services());
    bring(world_, i, [&](NodeCore& core) { return core.call(world_.now_of(i), ListAdmissions{}); });
    if (answer) listed += answer.value().answer;
  }
  std::map<std::uint16_t, bool> is_known;  // by number
  for (const auto& [machine, node] : invitation.admitted) {
    const ByteVector record = join_record(node.credential.content, node.credential.signature);
    if (listed.find(to_hex(record)) != std::string::npos) learnt_.insert(machine);
    is_known[node.credential.credential.admitted.value_or(Admitted{}).number] = learnt_.contains(machine);
  }
  const auto shows_gap = [](const auto& first, const auto& next) {
    return !first.second && next.second && first.first / kUsesPerKeymaster == next.first / kUsesPerKeymaster;
  };
  return std::ranges::adjacent_find(is_known, shows_gap) == is_known.end();
}

// Returns false if an invitation is still open.
bool Operator::close_invitations() {
  const auto by = any_of(members());
  for (Invitation& invitation : invitations_) {
    if (invitation.is_closed || !by || !learn_admissions(invitation, *by)) continue;
    std::vector<InvitedNode> kept;
    for (const auto& [machine, node] : invitation.admitted) {
      if (learnt_.contains(machine)) kept.push_back(node);
    }
    run_.note("close-invitation", *by);
    invitation.is_closed = !close_invitation(world_, *by, invitation.token, kept);
  }
  return std::ranges::all_of(invitations_, &Invitation::is_closed);
}

// --- renewals and features ---

// Returns the renewed members that run.
Operator::Machines Operator::publish_renewals(Index by) {
  owes_renewal_ = false;
  for (const Invitation& invitation : invitations_) learn_admissions(invitation, by);
  std::vector<ByteVector> records;
  Machines running;
  for (Index i = 0; i < cast_.size(); ++i) {
    Credential next = world_.ledger_entry(i);
    if (cast_[i].revoked || cast_[i].is_twin || world_.is_left_out(i) || (next.admitted && !learnt_.contains(i)))
      continue;
    next.serial = run_.issued_[i] = Serial{run_.newest_serial_of(i).value + 1};
    next.admitted.reset();
    const SignedCredential issued = issue_credential(world_.authority(), world_.cluster(), next);
    records.push_back(join_record(issued.content, issued.signature));
    if (cast_.is_reader(i) && is_in_term(i)) running.push_back(i);
  }
  const std::vector<Bytes> credentials(records.begin(), records.end());
  run_.note("renew", by);
  world_.act(by, [&](NodeCore& core) { return core.call(world_.now_of(by), TakeRenewals{credentials}); });
  return running;
}

void Operator::renew_all() {
  const auto by = any_of(members());
  if (!by) return;
  expect("the renewal", publish_renewals(*by),
         [this](Index i) { return world_.credential(i).credential.serial >= run_.issued_[i]; });
}

// An order for views lists the live members, so the operator first waits until the list is right.
void Operator::enable(const Action& action) {
  const bool is_views = action.feature == Action::Feature::views;
  if (is_views) wait_until([this] { return is_agreed(); }, kAgreedWaitPeriods * period_);
  wait_until([this] { return !members().empty(); }, kAgreedWaitPeriods * period_);  // later orders depend on this one
  const auto has_it = [&](Index i) {
    if (!cast_.is_reader(i)) return true;
    const NodeParts& state = look_into(world_, i);
    const ViewPtr held = state.services.get<quorumor::Views>().view();
    return is_views ? held && held->number.era >= run_.era_ : has_all(cluster_features(state), kPostQuantum);
  };
  const Machines all = members();
  const auto by = any_of(all);
  if (!by) return;
  if (is_views) {
    run_.order_views({*by});
    // `apply` fails until the order is on disk, and a restart before that loses it.
    const auto disk_works = [&] { return world_.disk(*by).fault() != Disk::Fault::fail; };
    if (!disk_works() && wait_until(disk_works, kAgreedWaitPeriods * period_ + 1min)) {
      sleep(DurableFile::kRetry);
      if (!std::ranges::any_of(members(), has_it)) return enable(action);
    }
  } else {
    run_.note("enable", *by);
    run_.enable_features(*by, kPostQuantum);
  }
  if (!expect("the order", all, has_it) || is_views) return;
  is_post_quantum_ = true;
}

void Operator::restart_views() {
  Action restart;
  restart.feature = Action::Feature::views;
  enable(restart);
}

// --- backups ---

void Operator::back_up(const Action& action) {
  for (const Index i : choose(action)) backups_[i] = {world_.disk(i), world_.credential(i), world_.chain_of(i)};
}

// A restored voter has forgotten its later views, and gets them from the other voters.
bool Operator::may_restore(Index machine) const {
  if (!newest_view_ || newest_view_->voting != Voting::named || !is_named_voter(machine)) return true;
  std::size_t others = 0;
  for (const ViewVoter& voter : newest_view_->voters) {
    const auto other = world_.find(voter.id);
    if (!other || !cast_[*other].running) return false;
    others += *other != machine ? 1 : 0;
  }
  return others > 0;
}

// As docs/guide/recovery.md says, `votes` is not restored, unless `wipe` says so. Some operators close the
// invitations first.
void Operator::restore(const Action& action) {
  for (const Index i : choose(action)) {
    const auto backup = backups_.find(i);
    const bool is_keymaster = has_role(i, kKeymasterRole);
    const bool closes = is_keymaster && run_.rng_.below(3) == 0;
    if (backup == backups_.end() || (closes && !close_invitations())) continue;
    // Other members must hold what the backup lacks.
    if (!wait_until([this] { return is_agreed(); }, kAgreedWaitPeriods * period_) || spare({i}).empty()) continue;
    if (!may_restore(i)) continue;
    sleep(2 * period_);
    if (stop({i}).empty()) continue;
    const Persist::What votes = slot_of(*Votes::kDeclaration.file);
    world_.restore_disk(i, backup->second.disk, action.wipe ? std::nullopt : std::optional(votes));
    world_.set_bundle(i, backup->second.credential, backup->second.chain);
    run_.note("restore", i);
    const Duration isolation = action.lasts.value_or(Duration{});
    on_fault(world_.now() + isolation);
    if (action.lasts) run_.isolate({i}, isolation);
    run_.start_member(i);
    const ViewPtr restored = view_of(world_, i);
    const bool has_repeated = is_keymaster && apply_to_restored(i, isolation);
    wait_ready({i});
    if (has_repeated) renew_all();
    // A former only voter cannot tell that it is cut off, and may decide views of its own.
    const auto is_forked = [&] { return world_.is_running(i) && world_.peek(i).read(ReadViewStatus{}).is_forked; };
    if (!restored || restored->quorum() > 1 || !restored->voter_index(world_.id(i))) continue;
    wait_until([&] { return is_forked() || is_agreed(); }, isolation + kAgreedWaitPeriods * period_);
    if (is_forked()) restart_views();
  }
}

// A machine with an earlier invitation reaches a restored keymaster first. If its credential is void, or has the id of
// another machine, it only shows it: to that keymaster, and later to the other members. Returns true if the id is
// another machine's.
bool Operator::apply_to_restored(Index keymaster, Duration isolation) {
  const auto has_share = [&](const Invitation& held) { return std::ranges::count(held.keymasters, keymaster) > 0; };
  const auto invitation = std::ranges::find_if(invitations_, has_share);
  if (invitation == invitations_.end()) return false;
  const Instant end = world_.now() + isolation;
  Enrolment enrolment(invitation->token, applicants_, "invited-" + std::to_string(applicants_));
  ++applicants_;
  const auto is_answered = [&] {
    advance(enrolment, {keymaster});
    return enrolment.applicant.is_over();
  };
  wait_until(is_answered, isolation + kAttemptMax);
  const auto& bundle = enrolment.applicant.bundle();
  if (!bundle) return false;
  const auto first_holder = world_.find(bundle->credential.credential.id);
  if (!first_holder && !invitation->is_closed) {
    sleep(end - world_.now());
    wait_ready({start_admitted(*invitation, enrolment)});
    return false;
  }
  run_.note(first_holder ? "repeats an admission" : "admits with a closed invitation", keymaster);
  if (cast_.is_reader(keymaster)) hand_out(world_, keymaster, bundle->credential);
  sleep(end - world_.now());
  for (const Index i : members()) hand_out(world_, i, bundle->credential);
  invitation->applicants = kApplicantsMax;  // the alarm closes this keymaster's share
  if (first_holder) learnt_.insert(*first_holder);
  return first_holder.has_value();
}

}  // namespace quorumor::sim
