#include "services/keys/protection/protection_watch.h"

#include "services/keys/protection/history_file.h"
#include "services/keys/protection/restoration.h"
#include "services/operations/described.h"
#include "services/operations/interface.h"

#include <bit>
#include <limits>

namespace quorumor {
namespace {

bool is_usable_history_file(const ClusterId& /*cluster*/, Bytes /*content*/) { return true; }

std::vector<Gauge> protection_gauges(const Services& services) {
  const auto report = services.get<ProtectionWatch>().report();
  const auto flag = [](bool is_set) { return is_set ? 1U : 0U; };
  return {{"protection_below_minimum", "1 if the newest epoch's protection is below this node's minimum.",
           flag(report && report->raise)},
          {"protection_lowered",
           "1 if a keymaster has lowered the protection, and [minimum] does not state the new value.",
           flag(report && report->lowered)},
          {"quorum_unstorable", "1 if the newest epoch's death quorum needs more accusations than a node can store.",
           flag(report && !report->storable)}};
}

boost::json::value protection_section(const Services& services) {
  return api::to_json(services.get<ProtectionWatch>().report());
}

std::string protection_line(const boost::json::value& section) {
  const auto report = api::from_json<api::ProtectionReport>(section);
  const std::string problem = protection_problem(report);
  return protection_summary(report) + (problem.empty() ? "" : "; WARNING: " + problem);
}

CheckResult check_protection(const boost::json::value& section) {
  const auto report = api::from_json<api::ProtectionReport>(section);
  std::string problem = protection_problem(report);
  if (problem.empty()) return {"protection", /*is_well=*/true, protection_summary(report)};
  if (is_protection_fault(report)) return {"protection", /*is_well=*/false, std::move(problem)};
  return CheckResult::warning("protection", std::move(problem));
}

const ServiceInterface& protection_interface() {
  static const ServiceInterface offered{
      .notices = {{.kind = kParametersChangedNotice,
                   .name = "parameters_changed",
                   .text = "A keymaster has changed one of the cluster's parameters. The reason names the keymaster "
                           "and both values."},
                  {.kind = kProtectionWarningNotice,
                   .name = "protection_warning",
                   .text = "The protection is lowered or below this node's minimum, its quorum cannot be stored, or a "
                           "revoked keymaster's change is still in effect."}},
      .gauges = protection_gauges,
      .status = {{"protection", protection_section, "protection", protection_line, check_protection}}};
  return offered;
}

}  // namespace

constexpr ServiceDeclaration ProtectionWatch::kDeclaration{.name = "protection",
                                                           .make = make_service<ProtectionWatch>,
                                                           .file = StoredFile{"parameters", kHistoryFileBytesMax,
                                                                              is_usable_history_file},
                                                           .interface = protection_interface};

ProtectionWatch::ProtectionWatch(const ServiceHost& host) : s_(host), slot_(host.own_slot) {
  if (auto stored = decode_history(host.cluster, host.own_file)) s_.history = ParameterHistory(std::move(*stored));
}

ClusterParameters ProtectionWatch::raise_first_epoch(const ClusterParameters& given) const {
  const Protection raised = protection_of(restored_parameters(given, {}, minimum()));
  if (raised != protection_of(given)) {
    s_.event(kProtectionWarningNotice, *s_.self,
             "the first epoch has " + protection_text(raised) + " in place of " +
                 protection_text(protection_of(given)) +
                 ", because a keymaster never signs below its setting [minimum]");
  }
  return with_protection(given, raised);
}

ProtectionWatch::NextEpoch ProtectionWatch::next_epoch(const ClusterParameters& present) {
  judge_signers();
  const auto& changes = s_.history.stored().changes;
  return {restored_parameters(present, changes, minimum()), is_census_tainted(changes)};
}

std::optional<api::ProtectionReport> ProtectionWatch::report() const {
  if (s_.ring.newest_with_key() == nullptr) return std::nullopt;
  return protection_report(s_.history, s_.minimum, s_.policy->quorum().basis);
}

void ProtectionWatch::name_signer(ParameterChange& change) const {
  const Member* const signer = change.name.empty() ? s_.table.find(change.signer) : nullptr;
  if (signer != nullptr) change.name = signer->credential->credential.name;
}

// An evicted keymaster may have made the unproven changes up to this epoch. A newcomer may lack its credential. But
// honest keymasters extend only verified epochs, so a forged link is followed by one under the thief's own name.
Epoch ProtectionWatch::last_doubtful_epoch() const {
  const auto is_evicted_keymaster = [this](const Member* member) {
    const HeldCredential::Parsed& held = member->credential->credential;
    return held.is_keymaster && s_.verdicts.is_evicted(member->id(), held.serial);
  };
  if (std::ranges::any_of(s_.table.all(), is_evicted_keymaster))
    return Epoch{std::numeric_limits<std::uint64_t>::max()};
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  const Announcement* link = newest != nullptr ? &newest->announcement.announcement : nullptr;
  while (link != nullptr && !s_.verdicts.is_evicted(link->signer, link->signer_serial)) {
    link = s_.ring.predecessor_of(*link);
  }
  return link != nullptr ? link->epoch : Epoch{};
}

// The flag is stored, because a new term drops the former revocations.
void ProtectionWatch::judge_signers() {
  std::optional<Epoch> doubtful;
  for (ParameterChange& change : s_.history.changes()) {
    const ParameterChange before = change;
    name_signer(change);
    change.is_revoked = change.is_revoked || s_.verdicts.is_evicted(change.signer, change.serial);
    if (!change.is_revoked && change.is_unproven && change.is_setback()) {
      if (!doubtful) doubtful = last_doubtful_epoch();
      change.is_revoked = change.epoch <= *doubtful;
    }
    if (change != before) s_.history.mark_changed();
    if (change.is_revoked && !before.is_revoked && is_in_effect(change, s_.history.stored())) {
      s_.event(kProtectionWarningNotice, *s_.self,
               change_advice(changed_parameter(change, s_.history.stored().values)));
    }
  }
}

void ProtectionWatch::tell_changes() {
  for (ParameterChange& change : s_.history.take_news()) {
    name_signer(change);
    const Member* const signer = s_.table.find(change.signer);
    s_.event(kParametersChangedNotice, signer != nullptr ? *signer : *s_.self,
             change_text(changed_parameter(change, s_.history.stored().values)));
  }
}

void ProtectionWatch::tell_problem() {
  const auto present = report();
  std::string problem = present ? protection_problem(*present) : std::string();
  if (problem == told_problem_) return;
  told_problem_ = std::move(problem);
  if (!told_problem_.empty()) s_.event(kProtectionWarningNotice, *s_.self, told_problem_);
}

void ProtectionWatch::review() {
  tell_changes();
  judge_signers();
  tell_problem();
}

void ProtectionWatch::on_effect(const Effect& effect) {
  if (std::holds_alternative<RevocationHeld>(effect)) judge_signers();
}

void ProtectionWatch::on_credential(Member& member, bool /*is_restored*/) {
  for (ParameterChange& change : s_.history.changes()) {
    if (change.signer != member.id() || !change.name.empty()) continue;
    change.name = member.credential->credential.name;
    s_.history.mark_changed();
  }
}

// The quorum changes at powers of two, so the cluster may have grown into one that cannot be stored.
void ProtectionWatch::on_timer() {
  const std::size_t size = std::bit_ceil(s_.policy->quorum().basis);
  if (std::exchange(reviewed_size_, size) != size) review();
}

void ProtectionWatch::on_call_end() {
  if (!s_.history.take_changed()) return;
  s_.out.push(Persist{slot_, /*before_sending=*/false, encode_history(s_.cluster, s_.history.stored())});
}

}  // namespace quorumor
