// The checkers of this room, one per file; `safety_checkers` makes them. Data that several checkers need is shared.
#pragma once

#include "sim/check/checker.h"
#include "sim/check/signed_records.h"
#include "sim/check/trace.h"

namespace quorumor::sim {

struct Shared {
  Trace trace;
  SignedRecords records;
};
using SharedPtr = std::shared_ptr<Shared>;

std::unique_ptr<Checker> no_false_death_checker(SharedPtr shared);
std::unique_ptr<Checker> signed_claims_checker(SharedPtr shared);
std::unique_ptr<Checker> own_incarnations_checker(SharedPtr shared);
std::unique_ptr<Checker> no_replay_checker(SharedPtr shared);
std::unique_ptr<Checker> equal_incarnation_checker(SharedPtr shared);
std::unique_ptr<Checker> memory_bound_checker(SharedPtr shared);
std::unique_ptr<Checker> no_oversize_checker(SharedPtr shared);
std::unique_ptr<Checker> witnesses_checker(SharedPtr shared);
std::unique_ptr<Checker> retirements_checker(SharedPtr shared);
std::unique_ptr<Checker> evicted_checker(SharedPtr shared);
std::unique_ptr<Checker> convicted_checker(SharedPtr shared);
std::unique_ptr<Checker> drawn_checker(SharedPtr shared);
std::unique_ptr<Checker> agreed_checker(SharedPtr shared);
std::unique_ptr<Checker> minimum_holds_checker(SharedPtr shared);
std::unique_ptr<Checker> restoration_checker(SharedPtr shared);
std::unique_ptr<Checker> delivered_once_checker(SharedPtr shared);
std::unique_ptr<Checker> events_in_order_checker(SharedPtr shared);
std::unique_ptr<Checker> events_missed_checker(SharedPtr shared);
std::unique_ptr<Checker> queries_answered_checker(SharedPtr shared);
std::unique_ptr<Checker> within_limits_checker(SharedPtr shared);
std::unique_ptr<Checker> honest_unnamed_checker();
std::unique_ptr<Checker> data_intact_checker(SharedPtr shared);
std::unique_ptr<Checker> messages_once_checker(SharedPtr shared);
std::unique_ptr<Checker> states_signed_checker(SharedPtr shared);
std::unique_ptr<Checker> states_agree_checker(SharedPtr shared);
std::unique_ptr<Checker> rules_hold_checker(SharedPtr shared);
std::unique_ptr<Checker> rights_end_checker();
std::unique_ptr<Checker> announce_checker(SharedPtr shared);
std::unique_ptr<Checker> epoch_age_checker(SharedPtr shared);
std::unique_ptr<Checker> malformed_checker(SharedPtr shared);
std::unique_ptr<Checker> heard_is_alive_checker(SharedPtr shared);
std::unique_ptr<Checker> unheard_checker(SharedPtr shared);
std::unique_ptr<Checker> crash_is_failed_checker(SharedPtr shared);
std::unique_ptr<Checker> early_failure_checker(SharedPtr shared);
std::unique_ptr<Checker> overload_ends_checker(SharedPtr shared);
std::unique_ptr<Checker> on_disk_checker(SharedPtr shared);
std::unique_ptr<Checker> no_reflection_checker(SharedPtr shared);
std::unique_ptr<Checker> views_go_on_checker(SharedPtr shared);
std::unique_ptr<Checker> nobody_stranded_checker(SharedPtr shared);
std::unique_ptr<Checker> honest_votes_checker(SharedPtr shared);
std::vector<std::unique_ptr<Checker>> time_checkers(const SharedPtr& shared);
std::vector<std::unique_ptr<Checker>> term_checkers(const SharedPtr& shared);
std::vector<std::unique_ptr<Checker>> view_checkers(const SharedPtr& shared);  // with honest_votes_checker

// The member that an event is about, if it is one of those that tell a member's state or claim.
std::optional<World::Index> subject_of(const Stage& stage, const Event& event);
// The machine that an event of an eviction is about. Empty for other events, and for a second holder of a machine's id,
// which a restored keymaster has admitted under another name.
std::optional<World::Index> evicted_by(const Stage& stage, const Event& event);
// True for an eviction that the change of term causes: the order does not list the machine, or a thief has harmed it.
bool is_dropped_with_term(const Stage& stage, const Recorded& r, World::Index subject);
// True for 30 periods after the reader has entered a term, if the member has no claim of that term yet. The reader then
// ignores its failed probes.
bool is_awaited(const Stage& stage, World::Index reader, const Member& member);
// Changes with each start of the machine, and with each term that it enters. Never 0 for a machine that has started.
unsigned stint_of(const Stage& stage, World::Index node);
// "n3", "n3 of n5": for sentences.
std::string name_of(const Stage& stage, World::Index node);

// Names the sender or the reader of an event.
inline std::string party_name(const Stage& stage, World::Index node) {
  return node == kFarPool ? "the far pool" : name_of(stage, node);
}

}  // namespace quorumor::sim
