// What a node tells its operator about the protection: the JSON object, and the sentences that the log, `status`,
// `check` and `keys list` make of it.
#pragma once

#include "services/keys/protection/history.h"
#include "services/operations/fields.h"

namespace quorumor {
namespace api {

// The values are written as `quorumor keys rotate` takes them.
QUORUMOR_JSON_OBJECT(ProtectionValues, (bool, defense), (Text, beta), (Text, epsilon), (bool, path_attacker));
// A keymaster's change of one parameter. `lowers` is true if it lowered the protection. If `proven` is false, another
// keymaster may have made it, and `signer_revoked` says whether any keymaster is revoked. `undo` has the options of
// `quorumor keys rotate` that take it back; for `epoch_interval_min`, as far as one rotation can.
QUORUMOR_JSON_OBJECT(ChangedParameter, (Text, parameter), (Text, before), (Text, after), (U64, epoch), (Text, signer),
                     (bool, signer_revoked), (bool, lowers), (bool, proven), (Text, undo));
// `stated` is the protection of the newest epoch, and `in_force` what this node applies. `raise` has the options of
// `quorumor keys rotate` that meet the minimum, and is null unless the epoch is below it. `lowered` is true while a
// keymaster has lowered a value, the epoch still meets the minimum, and [minimum] does not state the new value.
// `accept` then has the settings that would state it. `storable` is false if the epoch's quorum needs more accusations
// than a node can store. `changes` are those that still have an effect.
QUORUMOR_JSON_OBJECT(ProtectionReport, (ProtectionValues, stated), (ProtectionValues, in_force),
                     (ProtectionValues, minimum), (optional<Text>, raise), (bool, lowered), (optional<Text>, accept),
                     (bool, storable), (vector<ChangedParameter>, changes));

}  // namespace api

// Requires: the history has an epoch.
api::ProtectionReport protection_report(const ParameterHistory& history, const Minimum& minimum, std::size_t members);
api::ChangedParameter changed_parameter(const ParameterChange& change, const ParameterValues& present);
// False for the census, for a raise that no longer holds, and for a setback that only undoes a revoked signer's raise.
bool is_in_effect(const ParameterChange& change, const ParameterHistory::Stored& history) noexcept;

// "k2 changed beta from 0.1 to 0.05 in epoch 7".
std::string change_text(const api::ChangedParameter& change);
// The same, and what happens next if its signer is revoked.
std::string change_advice(const api::ChangedParameter& change);
// What this node applies, and its minimum.
std::string protection_summary(const api::ProtectionReport& report);
// What is wrong, and what to do about it; empty if nothing is.
std::string protection_problem(const api::ProtectionReport& report);
// True if that problem fails `check`, and is no mere warning.
bool is_protection_fault(const api::ProtectionReport& report) noexcept;

}  // namespace quorumor
