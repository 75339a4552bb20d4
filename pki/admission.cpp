#include "pki/admission.h"

#include "base/suggest.h"
#include "crypto/identity/request.h"
#include "pki/files/carried.h"
#include "pki/files/later_format.h"
#include "pki/pasted_request.h"
#include "pki/times.h"

#include <algorithm>

namespace quorumor {
namespace {

// The node's clock may be somewhat behind the authority's.
constexpr std::chrono::minutes kClockSlack{5};
constexpr std::chrono::hours kExpiredSpan{1};

// A node's clock may be behind the authority's: the chain begins a day before the admission.
constexpr std::uint64_t kDrawsBefore = 24;

constexpr const char* kNameRule = "1 to 64 characters of a-z, 0-9, '.', '_', '-'";

std::optional<Failure> check_words(const Admission& a) {
  if (!is_valid_member_name(a.name)) {
    return misuse("--name '" + a.name + "' is not a valid name; use 1 to 253 characters of a-z, 0-9, '.', '_', '-'");
  }
  if (a.zone && !a.zone->empty() && !is_valid_name(*a.zone)) {
    return misuse("--zone '" + *a.zone + "' is not a valid zone; use " + kNameRule);
  }
  if (!a.roles) return std::nullopt;
  if (a.roles->size() > kRolesMax) return misuse("a node has at most " + std::to_string(kRolesMax) + " roles");
  for (const std::string& role : *a.roles) {
    if (!is_valid_name(role)) return misuse("--role '" + role + "' is not a valid role; use " + kNameRule);
    if (std::count(a.roles->begin(), a.roles->end(), role) > 1) return misuse("--role " + role + " is given twice");
  }
  return std::nullopt;
}

NodeId new_id(const Ledger& ledger, Rng& rng) {
  NodeId id;
  do {
    rng.fill(id);
  } while (ledger.has_prefix_of(id));
  return id;
}

std::optional<Failure> check_binding(const LedgerEntry* by_name, const LedgerEntry* by_key, const Admission& a) {
  if (by_name != nullptr && by_name->identity != a.key) {
    return fail("the name '" + a.name + "' belongs to another key (id " + to_hex(by_name->id) +
                "); give this node another --name, or, if it replaces that machine, add --replace FILE: this revokes "
                "the old node and writes the order to FILE");
  }
  if (by_key != nullptr && by_key->name != a.name) {
    return fail("this node's key is admitted already, as '" + by_key->name + "'; renew it with --name " + by_key->name +
                ", or make a second node with `quorumor node init --dir NEWDIR`");
  }
  return std::nullopt;
}

std::optional<Failure> take_draws(const Admission& a, WallTime now, LedgerEntry& entry) {
  if (a.draw_tip && entry.draws && entry.draws->tip != *a.draw_tip) {
    return fail(
        "the request's chain of draws differs from the one in the ledger; use the request that `quorumor node show "
        "--json` prints on the node");
  }
  const std::uint64_t hour = draw_number(now).value;
  if (a.draw_tip && !entry.draws)
    entry.draws = DrawOrigin{DrawNumber{hour - std::min(hour, kDrawsBefore)}, *a.draw_tip};
  return std::nullopt;
}

}  // namespace

Credential credential_of(const LedgerEntry& entry) {
  Credential out = entry;
  if (!out.has_role(kKeymasterRole)) out.draws.reset();
  return out;
}

Fallible<void> take_request(const std::string& token, Admission& admission) {
  const auto request = find_request_token(as_bytes(token));
  if (request) {
    admission.key = request.value().key;
    admission.draw_tip = request.value().tip;
    return success();
  }
  if (const auto later = later_format("the request token", as_bytes(token))) return *later;
  switch (request.error()) {
    case RequestError::not_a_token:
      return explain_paste(
          misuse("--request takes the token that `quorumor node init` printed; copy the line that begins with qreq2-"),
          as_bytes(token), "the request token");
    case RequestError::damaged:
      return explain_paste(fail("the request token is damaged or incomplete; copy the whole line again"),
                           as_bytes(token), "the request token");
    case RequestError::bad_key:
    case RequestError::bad_signature: break;
  }
  return fail("the request token is not signed by the key in it, so it is forged; ask the node's owner for the token");
}

Fallible<void> check_label(const std::string& label) {
  if (is_valid_label(label)) return success();
  return misuse("--label '" + label + "' is not a valid label; use 1 to 64 characters of a-z, 0-9, '.', '_', '-', '/'");
}

Fallible<LedgerEntry> plan_admission(const Ledger& ledger, const Admission& a, WallTime now, Rng& rng) {
  if (const auto problem = check_words(a)) return *problem;
  const std::int64_t now_seconds = unix_seconds(now);
  const std::int64_t not_after = unix_seconds(a.not_after);
  if (now_seconds < 0) return fail("the clock is before 1970; set the clock");
  if (not_after < 1 || not_after > kLatestSecond) return misuse("the expiry is outside 1970 to 9999");

  const LedgerEntry* const by_name = ledger.find_name(a.name);
  const LedgerEntry* known = by_name != nullptr ? by_name : ledger.find_key(a.key);
  if (const auto problem = check_binding(by_name, known, a)) return *problem;
  if (known == nullptr && !ledger.has_room(now)) {
    return fail("the ledger is full (" + std::to_string(kLedgerEntriesMax) +
                " nodes) and no credential has expired; wait for the next expiry and admit with fewer --days from then "
                "on, or leave retired members behind in a new term; see `quorumor root --help`");
  }

  const Revocation* revoked = known == nullptr ? nullptr : ledger.find_revocation(known->id);
  if (known != nullptr && ledger.is_revoked(*known) && !a.pardon) {
    return fail("'" + a.name + "' was revoked at " + to_text(revoked->at) +
                (revoked->reason.empty() ? "" : " (" + revoked->reason + ")") + "; undo the revocation with --renew " +
                (ledger.namesakes(a.name).empty() ? a.name : to_hex(known->id)) +
                " --pardon, or give the machine a new identity with `quorumor node init --dir NEWDIR`");
  }

  LedgerEntry out = known != nullptr ? *known : LedgerEntry{};
  out.id = known != nullptr ? known->id : new_id(ledger, rng);
  out.identity = a.key;
  out.name = a.name;
  if (a.zone) out.zone = *a.zone;
  if (a.roles) out.roles = *a.roles;
  if (const auto problem = take_draws(a, now, out)) return *problem;
  const auto after_known = out.serial.next();  // a new entry's serial is 0
  if (!after_known) return fail("the serials of '" + a.name + "' are used up; admit it under another name and key");
  const std::int64_t dated = std::clamp<std::int64_t>(unix_seconds(a.known_until.value_or(now)), 0, now_seconds);
  out.serial = std::max(*after_known, Serial{static_cast<std::uint64_t>(dated)});
  if (revoked != nullptr) {
    const auto after_revoked = revoked->serial.next();
    if (!after_revoked) return fail("the serials of '" + a.name + "' are all revoked; use another name and key");
    out.serial = std::max(out.serial, *after_revoked);
  }
  const WallTime begin = not_after <= now_seconds ? wall_from_seconds(not_after) - kExpiredSpan
                                                  : wall_from_seconds(now_seconds) - kClockSlack;
  out.not_before = std::max(begin, WallTime{});
  out.not_after = std::max(a.not_after, ledger.narrowed_until(out));
  // With room for the role that a shared secret's authority adds.
  Credential longest = credential_of(out);
  if (longest.name.size() > kNameMax) longest.roles.emplace_back(kSharedSecretRole);
  if (!fits_credential(longest)) return misuse("the name, zone and roles are too long together; shorten one of them");
  return out;
}

std::vector<std::string> admission_warnings(const LedgerEntry& entry, WallTime now) {
  std::vector<std::string> out;
  if (entry.not_after <= now) {
    out.push_back("the credential expires in the past (" + to_text(entry.not_after) +
                  "): other nodes refuse it, with an hour's tolerance for their clocks");
  }
  const std::uint64_t hour = draw_number(now).value;
  const bool has_draw =
      !entry.draws || (hour >= entry.draws->first.value && hour - entry.draws->first.value < kDrawLinks);
  if (entry.has_role(kKeymasterRole) && !has_draw) {
    out.push_back(
        "'" + entry.name +
        "' can begin no epoch by this clock, because a clock was wrong at its first admission; if this clock is "
        "right, make the node a new identity with `quorumor node init --dir NEWDIR`, and admit that "
        "with --replace");
  }
  for (const std::string& role : entry.roles) {
    const bool is_nearly = suggest(role, {std::string(kKeymasterRole)}).has_value();
    if (role != kKeymasterRole && is_nearly) {
      out.push_back("the role '" + role + "' means nothing to quorumor; did you mean '" + std::string(kKeymasterRole) +
                    "'?");
    }
  }
  return out;
}

}  // namespace quorumor
