#include "pki/invitations/learning.h"

#include "crypto/identity/record.h"
#include "pki/invitations/invitations.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <tuple>
#include <utility>

namespace quorumor {
namespace {

// One admission under a number.
struct Contender {
  Credential credential;
  AdmissionDigest digest{};
  bool is_held = false;  // by the node, or by the ledger
};

struct Contest {
  Grant grant;
  std::uint16_t number = 0;
  std::vector<Contender> contenders;  // one for each identity key
};

std::string key_word(const Credential& credential) { return to_hex(Bytes(credential.identity).first(6)); }

std::string label_of(const Contender& one) { return one.credential.name + " (key " + key_word(one.credential) + ")"; }

// A node that lost an answer can have two admissions for one key. It uses the one that it has joined with.
void add_contender(std::vector<Contender>& contenders, Contender added) {
  const auto same = std::find_if(contenders.begin(), contenders.end(), [&](const Contender& one) {
    return one.credential.identity == added.credential.identity;
  });
  if (same == contenders.end()) {
    contenders.push_back(std::move(added));
  } else if (!same->is_held) {
    *same = std::move(added);
  }
}

// The word that names this contender and no other; nullptr if there is none.
const std::string* word_for(const Contender& one, const std::vector<Contender>& all,
                            const std::vector<std::string>& words) {
  const auto has_name = [&one](const Contender& other) { return other.credential.name == one.credential.name; };
  const bool is_name_unique = std::count_if(all.begin(), all.end(), has_name) == 1;
  const auto found = std::find_if(words.begin(), words.end(), [&](const std::string& word) {
    return word == key_word(one.credential) || (is_name_unique && word == one.credential.name);
  });
  return found == words.end() ? nullptr : &*found;
}

class Learner {
 public:
  Learner(Ledger& ledger, const NodeEvidence& evidence, const Authorities& signers, WallTime now)
      : ledger_(ledger), evidence_(evidence), signers_(signers), now_(now) {}

  Learned run() {
    ledger_.drop_expired_others(now_);
    learn_revocations();
    read_closures();
    for (const ByteVector& record : evidence_.credentials) read_credential(record, true);
    for (const ByteVector& record : evidence_.renewals) read_credential(record, false);
    for (const ByteVector& record : evidence_.issued) read_credential(record, false);
    for (auto& [id, contest] : contests_) learn_admission(id, contest);
    learn_book();
    for (const Closure& closure : closures_) learn_closure(closure);
    invited_ = ledger_.invited();
    out_.verified_credentials = credentials_.size();
    // Of a name that went from one machine to another, the newest credential has it: the former id is revoked by now.
    std::sort(credentials_.begin(), credentials_.end(), [](const Credential& a, const Credential& b) {
      return std::tie(b.serial, b.id) < std::tie(a.serial, a.id);
    });
    for (Credential& credential : credentials_) learn_entry(std::move(credential));
    for (auto& [id, credential] : accepted_) {
      if (is_excluded(credential)) out_.excluded.push_back(std::move(credential));
    }
    return std::move(out_);
  }

 private:
  void learn_revocations() {
    for (const ByteVector& order : evidence_.revocations) {
      if (!is_signed_record(order)) continue;
      const auto revocation = decode_revocation(content_of(order));
      if (!revocation || !signers_.verify(SignDomain::revocation, content_of(order), signature_of(order))) continue;
      ++out_.verified_revocations;
      Serial& revoked = revoked_at_node_[revocation.value().id];
      revoked = std::max(revoked, revocation.value().serial);
      const Revocation* const held = ledger_.find_revocation(revocation.value().id);
      if (held != nullptr && held->serial >= revocation.value().serial) continue;
      ledger_.put(revocation.value());
      ++out_.revocations;
    }
  }

  void read_closures() {
    for (const ByteVector& each : evidence_.closures) {
      if (!is_signed_record(each) || !signers_.verify(SignDomain::closure, content_of(each), signature_of(each)))
        continue;
      if (auto closure = decode_closure(content_of(each))) closures_.push_back(std::move(closure).value());
    }
  }

  bool is_voided(const Admitted& admitted) const {
    return std::any_of(closures_.begin(), closures_.end(), [&](const Closure& one) { return one.voids(admitted); });
  }

  void read_credential(const ByteVector& record, bool is_held) {
    if (!is_signed_record(record) || !read_.insert(record).second) return;
    auto verified = verify_credential(signers_, content_of(record), signature_of(record));
    if (!verified) return;
    Credential& credential = verified.value().credential;
    if (credential.admitted && is_voided(*credential.admitted)) return;
    Credential& newest = accepted_.try_emplace(credential.id, credential).first->second;
    if (newest.serial < credential.serial) newest = credential;
    const std::optional<Admitted> admitted = std::exchange(credential.admitted, std::nullopt);
    if (!admitted) return credentials_.push_back(std::move(credential));
    (is_held ? joined_ : only_issued_).insert(credential.id);
    Contest& contest = contests_[credential.id];
    contest.grant = grant_of(record);
    contest.number = admitted->number;
    add_contender(contest.contenders, {std::move(credential), admitted->digest, is_held});
  }

  // Asks nothing about the kind of order, so that no way of leaving a member out can be silent.
  bool is_excluded(const Credential& held) const {
    const auto revoked = revoked_at_node_.find(held.id);
    const auto seen = evidence_.presence.find(held.id);
    if (revoked != revoked_at_node_.end() && held.serial <= revoked->second) return false;
    if (seen != evidence_.presence.end() && seen->second.listing == NodeEvidence::Presence::Listing::evicted)
      return false;
    if (reported_.contains(held.id) || check_validity(held, now_) == Validity::expired) return false;
    const LedgerEntry* const entry = ledger_.find_name(held.name);
    return entry == nullptr || entry->identity != held.identity || ledger_.is_revoked(*entry);
  }

  // The ledger may lack the invitation or the grant after a restore. nullptr if it takes no admission of this number.
  LedgerInvitation* invitation_for(const Grant& grant, std::uint16_t number) {
    auto& all = ledger_.invitations();
    auto found = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.key == grant.invitation; });
    if (found == all.end()) {
      if (all.size() >= kLedgerInvitationsMax) return nullptr;
      found = all.insert(found, {grant.invitation, grant.expires, grant.lifetime, grant.pattern, grant.zone, {}, {}});
    }
    auto& ranges = found->ranges;
    const auto range =
        std::find_if(ranges.begin(), ranges.end(), [&](const auto& r) { return r.first == grant.first; });
    if (range == ranges.end()) {
      if (ranges.size() == kGrantsMax) return nullptr;
      ranges.push_back({grant.keymaster, grant.first, grant.end, false});
      return &*found;
    }
    // The admission is not void here, so a published closure that covers it lists it.
    const auto lists = [&](const Closure& one) { return one.covers(grant.invitation, number); };
    const bool is_open = !range->is_closed || evidence_.even_closed || found->admitted.contains(number);
    return is_open || std::any_of(closures_.begin(), closures_.end(), lists) ? &*found : nullptr;
  }

  // Adds the admission that the ledger has learned before. False if the authority has already decided on the number.
  bool add_own_contender(const NodeId& id, const LedgerInvitation::Use& use, Contest& contest) const {
    if (use.is_void()) return false;
    std::vector<Contender>& all = contest.contenders;
    const LedgerEntry* const entry = ledger_.find_id(id);
    const auto same = std::find_if(all.begin(), all.end(), [&](const Contender& c) { return c.digest == use.digest; });
    if (entry != nullptr && entry->serial != kInvitedSerial) {
      std::erase_if(all, [entry](const Contender& one) { return one.credential.identity != entry->identity; });
    } else if (same != all.end()) {
      same->is_held = true;
    } else if (!use.is_unknown() && !is_voided({contest.grant.invitation, {}, contest.number, use.digest})) {
      if (entry == nullptr) return false;  // it has lost its name
      add_contender(all, {*entry, use.digest, true});
    }
    return !all.empty();
  }

  // nullptr if the operator must choose. `standing`: the admission that stays if no other clearly wins.
  const Contender* choose(const NodeId& id, const std::vector<Contender>& all, const AdmissionDigest* standing) {
    if (all.size() == 1) return &all.front();
    const Contender* winner = nullptr;
    std::vector<const Contender*> left;
    for (const Contender& one : all) {
      const std::string* const preferred = word_for(one, all, evidence_.preferred);
      const std::string* const excepted = word_for(one, all, evidence_.excepted);
      if (preferred != nullptr) winner = &one;
      if (excepted == nullptr) left.push_back(&one);
      if (preferred != nullptr || excepted != nullptr) out_.choices[preferred != nullptr ? *preferred : *excepted] = id;
    }
    const auto date = [](const Contender* one) { return one->credential.not_before; };
    std::sort(left.begin(), left.end(), [&](const auto* a, const auto* b) { return date(a) < date(b); });
    const bool is_clear = left.size() == 1 || (left.size() > 1 && left[0]->is_held && date(left[0]) < date(left[1]));
    if (winner == nullptr && is_clear) winner = left.front();
    for (const Contender* const one : left) {
      if (winner == nullptr && standing != nullptr && one->digest == *standing) winner = one;
    }
    reported_.insert(id);
    Learned::Repeated& report = out_.repeats.emplace_back();
    for (const Contender& one : all) {
      (&one == winner ? report.winner : report.others.emplace_back()) = label_of(one);
    }
    return winner;
  }

  void learn_admission(const NodeId& id, Contest& contest) {
    LedgerInvitation* const invitation = invitation_for(contest.grant, contest.number);
    if (invitation == nullptr) return;
    const auto known = invitation->admitted.find(contest.number);
    if (known != invitation->admitted.end() && !add_own_contender(id, known->second, contest)) return;
    // The ledger may have its admission from this same keymaster, after a restore.
    const bool stands = known != invitation->admitted.end() && contest.grant.keymaster != evidence_.own_key;
    const Contender* const winner = choose(id, contest.contenders, stands ? &known->second.digest : nullptr);
    const LedgerEntry* const entry = ledger_.find_newest(id);
    const bool is_renewed = entry != nullptr && entry->serial != kInvitedSerial;
    if (entry != nullptr && !is_renewed && (winner == nullptr || winner->credential.identity != entry->identity)) {
      ledger_.forget(id);
    }
    LedgerInvitation::Use& use = invitation->admitted[contest.number];
    if (winner == nullptr) {
      use = LedgerInvitation::Use::unknown(std::min(this_second(), invitation->expires));
      return;
    }
    use = {winner->digest, winner->credential.not_before};
    credentials_.push_back(winner->credential);
    const bool is_excepted = word_for(*winner, contest.contenders, evidence_.excepted) != nullptr;
    if (!joined_.contains(id) && !is_renewed && !is_excepted && ledger_.find_revocation(id) == nullptr) {
      out_.unjoined.push_back(winner->credential.name);
    }
  }

  WallTime this_second() const { return wall_from_seconds(unix_seconds(now_)); }

  // Only a keymaster's book, or its announcements, tell how many numbers it has issued.
  void learn_book() {
    std::set<PublicKey> unasked;
    for (LedgerInvitation& invitation : ledger_.invitations()) {
      const auto counted = evidence_.next_numbers.find(invitation_id(invitation.key));
      const bool has_expired = invitation.expires + invitation.lifetime + kClockTolerance < now_;
      for (const LedgerInvitation::Range& range : invitation.ranges) {
        const std::uint16_t next = invitation.next_number(range);
        if (has_expired || next == range.end || (range.is_closed && !evidence_.even_closed)) continue;
        if (range.keymaster != evidence_.own_key) {
          const bool has_announced = evidence_.is_current && evidence_.answering_keymasters.contains(range.keymaster);
          if (!has_announced && !range.is_closed) unasked.insert(range.keymaster);
        } else if (counted != evidence_.next_numbers.end() && next < counted->second && counted->second <= range.end) {
          invitation.admitted[static_cast<std::uint16_t>(counted->second - 1)] =
              LedgerInvitation::Use::unknown(std::min(this_second(), invitation.expires));
        }
      }
    }
    for (const PublicKey& key : unasked) out_.unasked.push_back(keymaster_name(ledger_, key));
  }

  // Marks the ranges that the closure ends, and the admissions that it voids.
  void learn_closure(const Closure& closure) {
    auto& all = ledger_.invitations();
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.key == closure.invitation; });
    if (found == all.end()) return;
    std::size_t kept = 0;
    for (auto& [number, use] : found->admitted) {
      if (use.is_void() || use.is_unknown() || !closure.covers(found->key, number)) continue;
      if (!closure.voids({found->key, {}, number, use.digest})) {
        ++kept;
        continue;
      }
      const LedgerEntry* const entry = ledger_.find_newest(invited_id(found->key, number));
      if (entry != nullptr && entry->serial == kInvitedSerial) ledger_.forget(NodeId(entry->id));
      use.digest = {};
    }
    for (LedgerInvitation::Range& range : found->ranges) {
      if (closure.covers(found->key, static_cast<std::uint16_t>(range.end - 1))) range.is_closed = true;
      if (kept < closure.kept.size()) continue;  // an unknown number may be one that it lists
      const std::uint16_t end = std::min(found->next_number(range), closure.end);
      for (std::uint16_t number = std::max(range.first, closure.first); number < end; ++number) {
        const auto [use, is_new] = found->admitted.try_emplace(number, LedgerInvitation::Use{{}, this_second()});
        if (!is_new && use->second.is_unknown()) use->second.digest = {};
      }
    }
  }

  // The greater rank holds the name. Of members that answer, nodes prefer the one that the authority has signed, then
  // the present holder, then the newest admission (membership/parts/names.h).
  auto name_rank(const Credential& one, bool by_date) const {
    const auto invited = invited_.find(one.id);
    const bool was_invited = invited != invited_.end(), is_revoked = ledger_.is_revoked(one);
    const bool is_invited = was_invited && one.serial == kInvitedSerial;
    const auto seen = evidence_.presence.find(one.id);
    static const NodeEvidence::Presence kUnseen{};
    const NodeEvidence::Presence& presence = by_date || seen == evidence_.presence.end() ? kUnseen : seen->second;
    const bool answers = presence.answers && !is_revoked;
    const bool has_joined = joined_.contains(one.id) || !only_issued_.contains(one.id) || one.serial != kInvitedSerial;
    // The authority uses the time as the serial, so a renewal changes this date.
    const std::int64_t admitted =
        was_invited ? unix_seconds(invited->second.at)
                    : static_cast<std::int64_t>(std::min<std::uint64_t>(one.serial.value, UINT32_MAX));
    const std::int64_t date = !answers && presence.started ? unix_seconds(*presence.started) : admitted;
    return std::tuple(!one.roles.empty() && !is_revoked, answers, answers && presence.holds_name,
                      answers && !is_invited, has_joined, date, was_invited, one.id);
  }

  // True if the authority's own member has started since the invited one was admitted, and may still be running.
  bool may_have_returned(const Credential& former, const Credential& heir) const {
    const auto invited = invited_.find(heir.id);
    const auto seen = evidence_.presence.find(former.id);
    if (evidence_.is_running || invited == invited_.end() || seen == evidence_.presence.end()) return false;
    return heir.serial == kInvitedSerial && former.serial != kInvitedSerial && seen->second.started &&
           *seen->second.started > invited->second.at + std::chrono::seconds(1);
  }

  bool may_run(const NodeId& id) const {
    const auto seen = evidence_.presence.find(id);
    if (seen == evidence_.presence.end()) return false;
    return seen->second.answers || seen->second.listing == NodeEvidence::Presence::Listing::running;
  }

  // Settles a name that an invitation has given away. False if the credential's member does not get it.
  bool contest_name(const Credential& credential) {
    const LedgerEntry* const rival = ledger_.find_name(credential.name);
    if (rival == nullptr || rival->id == credential.id) return true;
    if (ledger_.is_revoked(credential)) return false;
    if (!invited_.contains(credential.id) && !invited_.contains(rival->id)) return true;
    // A node that has never heard of an invited rival may be out of date.
    const bool by_date = invited_.contains(rival->id) && !evidence_.presence.contains(rival->id);
    const bool wins = name_rank(*rival, by_date) < name_rank(credential, by_date);
    const Credential& loser = wins ? *rival : credential;
    const bool is_revoked = ledger_.is_revoked(loser);
    const bool may_hold = !loser.roles.empty() || may_have_returned(loser, wins ? credential : *rival);
    if (may_hold && !is_revoked) return true;  // a conflict
    const std::string named = loser.name + " (" + to_hex(loser.id) + ")";
    if (!is_revoked && rival->identity != credential.identity && displaced_.insert(named).second) {
      out_.displaced.push_back(named);
      if (may_run(loser.id) || (wins && !added_.contains(loser.id))) out_.contested.push_back(named);
    }
    if (!is_revoked) reported_.insert(loser.id);
    if (wins) ledger_.displace(NodeId(rival->id));
    return wins;
  }

  // Drops a revoked holder of the name. False if another member keeps the name.
  bool free_name_for(const Credential& credential) {
    const LedgerEntry* const holder = ledger_.find_name(credential.name);
    if (holder == nullptr || holder->id == credential.id) return true;
    if (!ledger_.is_revoked(*holder) || (holder->serial > credential.serial && !invited_.contains(credential.id)))
      return false;
    ledger_.forget(NodeId(holder->id));
    return true;
  }

  void remember_unless_revoked(Credential credential) {
    if (!ledger_.is_revoked(credential)) ledger_.remember(std::move(credential));
  }

  void learn_entry(Credential credential) {
    const bool is_new = ledger_.find_id(credential.id) == nullptr;
    if (const Credential* const held = ledger_.find_newest(credential.id)) {
      if (!credential.draws) credential.draws = held->draws;  // only a keymaster's names them
      if (held->serial >= credential.serial) {
        // A namesake competes for its name again, with its newest credential.
        remember_unless_revoked(std::exchange(credential, *held));
        if (!is_new) return;
      }
    }
    if (!contest_name(credential)) return remember_unless_revoked(std::move(credential));
    if (!free_name_for(credential) || (is_new && !ledger_.has_room(now_))) {
      out_.conflicts.push_back(credential.name);
      reported_.insert(credential.id);
      return remember_unless_revoked(std::move(credential));
    }
    if (is_new) {
      ledger_.make_room(now_);
      added_.insert(credential.id);
    }
    ledger_.advance(std::move(credential));
    ++out_.credentials;
  }

  Ledger& ledger_;
  const NodeEvidence& evidence_;
  const Authorities& signers_;
  WallTime now_;
  Learned out_;
  std::set<ByteVector> read_;
  std::vector<Closure> closures_;
  std::map<NodeId, Contest> contests_;
  std::set<NodeId> joined_, only_issued_;
  std::vector<Credential> credentials_;  // verified, and not void
  std::map<NodeId, Ledger::Invited> invited_;
  std::map<NodeId, Credential> accepted_;  // the newest of each id that no closure at the node voids
  std::map<NodeId, Serial> revoked_at_node_;
  std::set<std::string> displaced_;  // several files may have a member's credential
  std::set<NodeId> added_;           // to the ledger, in this run
  std::set<NodeId> reported_;        // as displaced, as a conflict or as a repeat
};

}  // namespace

Learned learn_evidence(Ledger& ledger, const NodeEvidence& evidence, const Authorities& signers, WallTime now) {
  return Learner(ledger, evidence, signers, now).run();
}

}  // namespace quorumor
