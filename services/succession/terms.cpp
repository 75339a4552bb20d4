#include "services/succession/terms.h"

#include "membership/spread/sender.h"
#include "membership/state/renewal_file.h"
#include "membership/state/signed_by.h"
#include "services/revocation/revocations.h"
#include "services/succession/bans.h"
#include "services/succession/operations.h"
#include "services/succession/order/pinned_root.h"
#include "services/succession/order/root_change.h"
#include "services/succession/root_endorsements.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr RumorKind kTermRumors[] = {kTermRumor};
constexpr Duration kRootSendPause = 2s;  // to one member
constexpr Duration kRootAlarmPause = 10min;
constexpr Duration kRefusalPause = 10s;  // between two checks of a refused order's signatures
constexpr Duration kRefusalShownFor = 1h;
constexpr Duration kOrderAwaitedFor = 30s;  // from the start of a pinned node that lacks its term's order

std::string short_key(Bytes key) { return to_hex(key.first(8)); }

std::string unsigned_term_text(const Term& term) {
  return "the root of this node's setting has not signed term " + std::to_string(term.number) + ", so its authority " +
         short_key(term.authority) + " may be a thief's; apply an order which that root has signed";
}

Fallible<void> check_keymaster_remains(const Succession& order, const std::vector<Ban>& bans) {
  const auto remains = [&bans](const Succession::Listed& listed) {
    return listed.is_keymaster && !std::ranges::binary_search(bans, listed.id, {}, &Ban::id);
  };
  if (std::ranges::any_of(order.members(), remains)) return success();
  return fail("all keymasters of the order have been evicted, so its term would have no key; propose a new order");
}

Fallible<void> check_not_banned(const NodeId& own, const std::vector<Ban>& bans) {
  if (!std::ranges::binary_search(bans, own, {}, &Ban::id)) return success();
  return fail(
      "this node is evicted, and a planned order does not readmit it; have the new authority admit it with a "
      "new directory");
}

}  // namespace

constexpr ServiceDeclaration Terms::kDeclaration{.name = "succession",
                                                 .make = make_service<Terms>,
                                                 .rumors = kTermRumors,
                                                 .counters = kCounters,
                                                 .file = kFile,
                                                 .interface = succession_interface};

// Requires: the authorities have the root that this node has stored.
Terms::Terms(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      self_claim_(host.self_claim),
      sender_(host.sender),
      slot_(host.own_slot),
      pin_(host.option<PinnedRoot>().fingerprint) {
  const SuccessionPtr stored = Succession::decode(host.own_file);
  if (stored && stored->term() == s_.authorities.term()) present_ = stored;
  apply_pin();
  claimed_root_ = s_.authorities.trusted_root();
  if (!stored || present_) return;
  const HeadVerdict verdict = verdict_on(stored->head());
  if (verdict != HeadVerdict::next) {
    if (verdict == HeadVerdict::older || verdict == HeadVerdict::foreign) return;
    left_out_reason_ =
        "the order in this node's directory is refused: " + refusal_text(verdict, stored->head(), s_.authorities);
  } else if (const auto fits = check_can_enter(*stored); !fits) {
    left_out_reason_ = fits.error().message;
  } else {
    next_ = stored;
  }
}

void Terms::on_start() {
  if (!left_out_reason_.empty()) raise_alarm(left_out_reason_);
  if (lacks_pinned_signature()) s_.event(kTermAlarm, *s_.self, unsigned_term_text(present_->term()));
}

// Applies the setting `root`, unless that root has signed in the present chain. From then on the term's own root
// counts, so an old setting cannot bring back a root that has handed over.
void Terms::apply_pin() {
  const bool has_handed_over = pin_ && present_ && has_signed_in(present_->head(), *pin_);
  s_.authorities.pin_root(has_handed_over ? std::nullopt : pin_);
}

// --- the root ---

Fallible<void> Terms::name_root(std::span<const ByteVector> chain) {
  const auto record = std::ranges::find_if(chain, is_term_record);
  const auto named = record != chain.end() ? decode_term_record(*record) : std::nullopt;
  if (!named) return misuse("this is not an order that names a root");
  if (s_.silent || s_.leaving)
    return fail(ErrorCode::closed, "this node is about to end; give the order to another member");
  const auto held = s_.authorities.trusted_root();
  if (held && *held != named->root.fingerprint()) {
    return fail("this node has the root " + to_hex(*held) + " already; only that root can name another, by `quorumor " +
                "root propose`");
  }
  if (!held && !takes_named_root()) {
    return fail("under a shared secret every member could sign this order; set root = \"" +
                to_hex(named->root.fingerprint()) + "\" in each node's configuration instead");
  }
  auto& revocations = s_.services.get<Revocations>();
  // `endorse` verifies and takes the records, including the one that names the root. It returns an error, or nothing.
  if (revocations.endorse(chain) || s_.authorities.term().root != named->root) {
    return fail("this cluster's authority has not signed this order");
  }
  revocations.persist(/*before_sending=*/true);
  return success();
}

// Takes the record by which the authority names the first root.
IntakeResult Terms::on_rumor(RumorOffer& offer) {
  if (!is_term_record(offer.rumor.record)) return IntakeResult::refused;
  if (!s_.authorities.term().root.empty() || !takes_named_root()) return IntakeResult::known;
  const auto named = decode_term_record(offer.rumor.record);
  const auto& pinned = s_.authorities.pinned_root();
  if (!named || (pinned && *pinned != named->root.fingerprint())) return IntakeResult::refused;
  const bool is_taken = s_.authorities.endorse(offer.rumor.record) == Authorities::Fit::news;
  // `note_check` counts the signature check, and returns `forged` for a failed one.
  if (const auto check = note_check(s_.counters, is_taken); !is_taken) return check;
  s_.services.get<Revocations>().note_change();  // the root is stored in the file of verdicts
  return IntakeResult::accepted;
}

Terms::StatedRoot Terms::root_stated_by(const Member& member) const {
  // A body without optional fields cannot state a root. One that does has the first bytes of the fingerprint.
  if (!member.body || member.body->fields_size == 0 || member.has_former_claim()) return StatedRoot::unknown;
  const Bytes stated = member.body->fields().root;
  if (stated.empty()) return StatedRoot::none;
  return claimed_root_ && equal(stated, Bytes(*claimed_root_).first(stated.size())) ? StatedRoot::same
                                                                                    : StatedRoot::other;
}

// Compares roots at each ping and ack. Raises an alarm for another root, and sends this node's to a member without one.
void Terms::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  if (!claimed_root_ || (message.kind != MessageKind::ping && message.kind != MessageKind::ack)) return;
  const StatedRoot stated = root_stated_by(sender);
  if (stated == StatedRoot::other && s_.now >= root_alarm_at_) {
    root_alarm_at_ = s_.now + kRootAlarmPause;
    s_.event(kTermAlarm, sender,
             std::string(sender.credential->credential.name) +
                 " obeys another root than this node; set `root` in the configuration of the one that is wrong");
  }
  // In a later term every member has the root from its credential's file.
  const bool can_send = s_.authorities.term().number == 1 && !s_.authorities.pinned_root();
  if (stated != StatedRoot::none || !can_send || s_.now < send_at_[sender]) return;
  send_at_.own(sender) = s_.now + kRootSendPause;
  // A `want` that asks for nothing only carries the records.
  Message& told = sender_.blank(MessageKind::want);
  for (const ByteVector& record : s_.authorities.endorsements()) {  // a standby may have named the root
    told.rumors.push_back({RumorKind::endorsement, record, {}});
  }
  told.rumors.push_back({kTermRumor, s_.authorities.term_record(), {}});
  sender_.send(sender, told, Sender::bare());
}

// Reports a root that this node has just learned, and puts it into its claim.
void Terms::on_call_end() {
  const Root& root = s_.authorities.term().root;
  if (claimed_root_ || root.empty() || s_.silent || s_.leaving) return;
  claimed_root_ = s_.authorities.trusted_root();
  s_.event(kTermNotice, *s_.self,
           "the authority has named a root of " + root.to_string() + " keys: " + to_hex(root.fingerprint()));
  self_claim_.on_root();
}

// --- orders ---

// True if this node is in a term in whose chain the pinned root has not signed. It has entered that term by a bundle,
// before it had the setting, or under release 0.5.
bool Terms::lacks_pinned_signature() const { return pin_ && present_ && !has_signed_in(present_->head(), *pin_); }

HeadVerdict Terms::verdict_on(const SuccessionHead& head) const {
  return judge_with_pin(head, s_.authorities, pin_, present_ ? &present_->head() : nullptr, takes_named_root());
}

// True if this node's term only names the pinned root, and that root has signed `head`.
bool Terms::is_outranked_by(const SuccessionHead& head) const {
  return lacks_pinned_signature() && !s_.authorities.pinned_root() && verdict_on(head) == HeadVerdict::next;
}

// Judges a head from a peer. Unlike the operator, a peer cannot move this node to a term of the same or a lower number,
// except in the case of is_outranked_by.
HeadVerdict Terms::judge(const SuccessionHead& head) {
  const Term& own = s_.authorities.term();
  if (head.newest().number <= own.number && head.newest() != own) {
    return is_outranked_by(head) ? HeadVerdict::next : HeadVerdict::older;
  }
  const HeadVerdict verdict = verdict_on(head);
  if (verdict != HeadVerdict::next && verdict != HeadVerdict::present && verdict != HeadVerdict::older)
    ++counters_["successions_refused"];
  return verdict;
}

Fallible<void> Terms::check_can_enter(const Succession& succession) const {
  const std::string term = "term " + std::to_string(succession.term().number);
  const Succession::Listed* const own = succession.find(s_.id(), s_.identity.public_key());
  if (own == nullptr)
    return fail("this node is not on the list of " + term + "; have the new authority admit it with a new directory");
  if (!verify_credential(succession.head().authorities(), content_of(own->record), signature_of(own->record))) {
    return fail("the new authority has not signed this node's credential for " + term + "; have it admit this node");
  }
  if (!has_all(s_.software.features(), succession.term().features)) {
    return fail(ErrorCode::unsupported, term + " needs a feature that this node lacks; upgrade this node");
  }
  return success();
}

Fallible<void> Terms::take(SuccessionPtr succession) {
  if (next_)
    return fail(ErrorCode::busy, "this node is entering term " + std::to_string(next_->term().number) + "; try again");
  const bool is_present = succession->term() == s_.authorities.term();
  if (is_present && present_) return success();
  if (!is_present) {
    BOOST_OUTCOME_TRYV(check_can_enter(*succession));
    const std::vector<Ban> bans = s_.services.get<Bans>().bans_for(*succession);
    BOOST_OUTCOME_TRYV(check_not_banned(s_.id(), bans));
    BOOST_OUTCOME_TRYV(check_keymaster_remains(*succession, bans));
    if (s_.leaving || (s_.silent && !is_waiting_))
      return fail(ErrorCode::closed, "this node is about to end; start it again");
  }
  s_.out.push(Persist{slot_, /*before_sending=*/true, to_vector(succession->file())});
  (is_present ? present_ : next_) = std::move(succession);
  apply_pin();
  if (is_present && lacks_pinned_signature()) s_.event(kTermAlarm, *s_.self, unsigned_term_text(present_->term()));
  if (is_present && claimed_root_ != s_.authorities.trusted_root()) {
    claimed_root_ = s_.authorities.trusted_root();
    self_claim_.advance();  // issues a new claim, which states that root
  }
  return success();
}

Fallible<void> Terms::take_order(Bytes file, Ticket ticket) {
  const SuccessionPtr succession = Succession::decode(file);
  if (!succession) return misuse("the body is not an order of the root");
  const HeadVerdict verdict = verdict_on(succession->head());
  if (verdict != HeadVerdict::next && verdict != HeadVerdict::present) {
    return fail(refusal_text(verdict, succession->head(), s_.authorities));
  }
  BOOST_OUTCOME_TRYV(take(succession));
  if (next_) {
    ticket_ = ticket;
    is_from_operator_ = true;
  } else if (ticket != kNoTicket) {
    s_.out.push(OperationNews{ticket, NoResult{}});
  }
  return success();
}

void Terms::on_left_out(const SuccessionHead& head, const std::string& why) {
  left_out_reason_ = "the root has begun term " + std::to_string(head.newest().number) + " without this node: " + why;
  raise_alarm(left_out_reason_);
}

// An order of an earlier term raises no alarm, because it only shows that the peer is behind. A *rival* order begins
// another term of the same number. The alarm shows no fingerprint, because the operator might pin it, and a thief may
// have made the order.
void Terms::on_refused_order(HeadVerdict verdict, const SuccessionHead& head, const std::string& peer) {
  const Term& own = s_.authorities.term();
  const bool is_rival = verdict == HeadVerdict::older && head.newest().number == own.number && head.newest() != own;
  if (!is_rival && verdict != HeadVerdict::no_root && verdict != HeadVerdict::other_root) return;
  if (head.cluster() != s_.authorities.cluster() || s_.now < refusal_check_at_) return;
  refusal_check_at_ = s_.now + kRefusalPause;
  if (first_unsigned_order(head) || !head.is_sound()) return;
  refused_ = peer + " has an order for term " + std::to_string(head.newest().number) + " that this node refuses: ";
  if (is_rival) {
    refused_ += "it names the authority " + short_key(head.newest().authority) + ", and this node's names " +
                short_key(own.authority) + "; join the halves by an order for the next term that lists both " +
                "(`quorumor root propose --help`)";
  } else if (pin_) {
    refused_ += "the root of this node's setting has not signed it; apply an order which that root has signed";
  } else {
    refused_ += verdict == HeadVerdict::no_root ? "this node has no root" : "another root has signed it";
    refused_ += "; if the order is yours, set `root` to the root that signed it, and restart this node";
  }
  refused_until_ = s_.now + kRefusalShownFor;
  raise_alarm(refused_);
}

void Terms::raise_alarm(const std::string& text) {
  if (s_.now < order_alarm_at_) return;
  order_alarm_at_ = s_.now + kRootAlarmPause;
  s_.event(kTermAlarm, *s_.self, text);
}

void Terms::on_written(bool on_disk) {
  // If the present order cannot be written back, the file is emptied, so that the next start does not obey the failed
  // order. A member sends the present one again.
  if (std::exchange(restores_order_, false) && !on_disk)
    return s_.out.push(Persist{slot_, /*before_sending=*/true, {}});
  if (!next_ || writes_credential_) return;
  if (on_disk) return write_credential();
  is_from_operator_ = false;  // the file is as it was
  abandon_next_term("the order is not on disk, so this node stays in its term");
}

void Terms::write_credential() {
  // An order from this node's directory was read before the verdicts, and so has not had this check.
  if (const auto fits = check_not_banned(s_.id(), s_.services.get<Bans>().bans_for(*next_)); !fits) {
    on_left_out(next_->head(), fits.error().message);
    return abandon_next_term(fits.error().message.c_str());
  }
  s_.services.get<RootEndorsements>().keep_own(next_->head());
  if (!s_.services.get<Bans>().prepare(*next_)) on_bans_written(/*on_disk=*/true);
}

void Terms::on_bans_written(bool on_disk) {
  if (!on_disk) return abandon_next_term("the bans are not on disk, so this node stays in its term");
  const Bytes own = next_->find(s_.id(), s_.identity.public_key())->record;
  // The credential is stored like a renewal, together with the record that names its authority.
  s_.out.push(
      Persist{Persist::What::credential, /*before_sending=*/true, encode_renewal(own, {next_->head().term_record()})});
  writes_credential_ = true;
}

SuccessionPtr Terms::on_credential_written(bool on_disk) {
  if (!std::exchange(writes_credential_, false)) return nullptr;
  if (!on_disk) abandon_next_term("the new credential is not on disk, so this node stays in its term");
  return next_;
}

// Abandons the change of term after a failed write. An order from a peer is fetched again by the courier. An order from
// the operator is taken off the disk, because the command reports a failure.
void Terms::abandon_next_term(const char* reason) {
  next_ = nullptr;
  if (std::exchange(is_from_operator_, false)) {
    restores_order_ = present_ != nullptr;
    s_.out.push(Persist{slot_, /*before_sending=*/true, present_ ? to_vector(present_->file()) : ByteVector{}});
  }
  const Ticket ticket = std::exchange(ticket_, kNoTicket);
  if (ticket != kNoTicket) s_.out.push(OperationNews{.ticket = ticket, .failure = fail(reason)});
}

void Terms::on_term(const Succession& succession) {
  present_ = std::exchange(next_, nullptr);
  apply_pin();
  claimed_root_ = s_.authorities.trusted_root();
  left_out_reason_.clear();
  refused_.clear();
  is_from_operator_ = false;
  ++counters_["successions"];
  s_.event(kTermNotice, *s_.self,
           "term " + std::to_string(succession.term().number) + " has begun" +
               (succession.order().is_planned ? " as planned" : " after a leak") + ", with the authority " +
               short_key(succession.term().authority) + " and " + std::to_string(succession.members().size()) +
               " members");
  const Ticket ticket = std::exchange(ticket_, kNoTicket);
  if (ticket != kNoTicket) s_.out.push(OperationNews{ticket, NoResult{}});
}

Terms::Status Terms::status() const {
  Status out{.trouble = left_out_reason_.empty() && s_.now < refused_until_ ? refused_ : left_out_reason_};
  // A thief's members could withhold the order, to hide who has signed it.
  const bool awaits_order = pin_ && !present_ && s_.authorities.term().number > 1;
  out.lacks_pinned_signature = awaits_order || lacks_pinned_signature();
  if (out.trouble.empty() && lacks_pinned_signature()) out.trouble = unsigned_term_text(present_->term());
  // A generation contains the time at which it began.
  if (out.trouble.empty() && awaits_order && s_.self->core &&
      s_.wall_now() >= began_at(s_.self->core->core.at.generation) + kOrderAwaitedFor) {
    out.trouble =
        "no member has shown that the root of this node's setting has signed its term; give this node the term's order "
        "with `quorumor apply FILE`";
  }
  for (const Member* const member : s_.table.all()) {
    if (member == s_.self || member->state == MemberState::left || member->state == MemberState::evicted) continue;
    const std::string_view name = member->credential->credential.name;
    const StatedRoot stated = root_stated_by(*member);
    if (s_.authorities.term().number > 1 && member->has_former_claim()) {
      out.awaited.emplace_back(name);
    } else if (claimed_root_ && stated != StatedRoot::same && member->core) {
      (stated == StatedRoot::other ? out.other_root : out.lacking).emplace_back(name);
    }
  }
  if (is_waiting_) {
    out.trouble = "this node cannot run in its term, and asks for an order of the root; see `quorumor apply --help`";
  } else if (out.trouble.empty() && present_ && s_.ring.newest() == nullptr) {
    out.trouble =
        "no keymaster has begun this term's first epoch; start one that is on the order's list (alone, it waits 30 s)";
  }
  if (out.trouble.empty()) out.trouble = s_.services.get<Bans>().trouble();
  return out;
}

}  // namespace quorumor
