// Keymasters that misuse their office: keys that nobody gets, ever new ones, announcements that stop those after them
// (a revocation that does not exist, an interval without end, forks that push the honest epoch out), two epochs under
// one number, observers of their choice. A liar without the role does nothing.
//
// All sign what the rules of the chain allow, as far as the others can see: an announcement carries the time that its
// signer likes, so it is signed a minimum interval after its predecessor whenever that was, up to nine minutes ahead.
#include "sim/adversary/families.h"
#include "sim/adversary/rewriting.h"
#include "sim/world/signing.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class Keymasters : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  // Nothing if it may not, or the next one would lie too far ahead.
  std::optional<Commitment> begin_epoch(CoreAccess::Impl& impl, std::uint32_t min_interval_s,
                                        const std::function<void(Announcement&)>& edit = {}) {
    NodeParts& s = impl.state;
    if (impl.keymaster.check()) return std::nullopt;
    const Keyring::Entry& newest = *s.ring.newest_with_key();
    Announcement a = newest.announcement.announcement;
    const auto next = a.epoch.next();
    const WallTime earliest = a.signed_at + std::chrono::seconds(a.parameters.min_interval_s);
    const WallTime signed_at = std::max(s.wall_now(), earliest);
    if (!next || signed_at > s.wall_now() + std::chrono::minutes(9)) return std::nullopt;
    EpochKey key = EpochKey::generate(s.secret_rng);
    a.signer = s.id();
    a.signer_serial = s.self->credential->credential.serial;
    a.generation = s.generation;
    a.epoch = *next;
    a.predecessor = newest.announcement.digest();
    a.commitment = key.commitment(s.ring.cluster());
    a.parameters.min_interval_s =
        std::max({min_interval_s, a.parameters.interval_floor_s, (a.parameters.min_interval_s + 1) / 2});
    a.revocations.clear();
    a.signed_at = signed_at;
    a.link = due_link(s, signed_at);
    if (edit) edit(a);
    const Commitment commitment = a.commitment;
    const SignedAnnouncement made = sign_announcement(s.identity, s.ring.cluster(), std::move(a));
    if (impl.epochs.announce(made, std::move(key))) return std::nullopt;
    return commitment;
  }
};

// One epoch whose key it keeps; another whenever the cluster has moved on. It answers no request for a key, and leaves
// that one out of the rings that it hands over. When it ends it gives the key to whoever asks.
class Withholder final : public Keymasters {
 public:
  using Keymasters::Keymasters;

 private:
  void begin() override {
    for (const Index liar : liars()) {
      const auto rewriter =
          std::make_shared<StreamRewriter>([](std::vector<Rumor>&) {},
                                           [this](RingView& ring) {
                                             for (RingEntryView& entry : ring.entries) {
                                               const auto announcement = decode_announcement(entry.announcement.first(
                                                   entry.announcement.size() - limits::kSignature));
                                               if (announcement && is_withheld(announcement.value().commitment))
                                                 entry.key = {};
                                             }
                                           });
      meddle(liar, [this, rewriter, turn = Turn(),
                    kept = std::vector<Output>()](NodeCore& core, std::span<const Output> outputs) mutable {
        turn.look(core);
        outputs = rewriter->rewrite(outputs);
        if (!turn.took(MessageKind::epoch_key_request)) return outputs;
        count(keep_back(
            outputs, [](const Transmit&) { return true; }, kept));
        return std::span<const Output>(kept);
      });
    }
  }
  void act(Index liar) override {
    const Keyring::Entry* newest = state_of(world(), liar).ring.newest_with_key();
    if (newest == nullptr || is_withheld(newest->commitment())) return;
    const std::uint32_t interval = newest->announcement.announcement.parameters.min_interval_s;
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      const auto withheld = begin_epoch(impl, interval);
      if (!withheld) return;
      withheld_.push_back(*withheld);
      if (withheld_.size() > kWithheldMost) withheld_.erase(withheld_.begin());
      count();
    });
  }
  bool is_withheld(const Commitment& commitment) const {
    return std::find(withheld_.begin(), withheld_.end(), commitment) != withheld_.end();
  }

  static constexpr std::size_t kWithheldMost = 64;  // a ring holds four
  std::vector<Commitment> withheld_;
};

// The next epoch at each act, and with it the least interval between epochs that there is.
class Thrasher final : public Keymasters {
 public:
  using Keymasters::Keymasters;

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) { count(begin_epoch(impl, 1) ? 1 : 0); });
  }
};

// Valid epochs with the parameters that a thief would like, and quorum events without a second signer.
class Weakener final : public Keymasters {
 public:
  using Keymasters::Keymasters;

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      // It signs no epoch ahead of its clock, which would only make the honest keymasters wait.
      if (impl.keymaster.check() || impl.keymaster.forbidden_for() > Duration::zero()) return;
      const std::uint32_t interval =
          impl.state.ring.newest_with_key()->announcement.announcement.parameters.min_interval_s;
      count(begin_epoch(impl, interval, [this](Announcement& next) { change_one(next); }) ? 1 : 0);
    });
    if (is_due())
      static_cast<void>(world().broadcast(liar, "alone", std::to_string(acts()), 20s, /*needs_quorum=*/true));
  }

  void change_one(Announcement& next) {
    constexpr std::uint32_t kIntervalMax = 8;  // s: a run must have time for the honest rotations
    ClusterParameters& chosen = next.parameters;
    switch (draw_below(10)) {
      case 0:
      case 1: chosen.defense = !chosen.defense; break;
      case 2:
      case 3: chosen.beta_ppm = 0; break;
      case 4: chosen.beta_ppm = kBetaMax; break;
      case 5: chosen.epsilon_exponent = draw_below(2) == 0 ? kEpsilonExponentMin : kEpsilonExponentMax; break;
      case 6: chosen.path_attacker = !chosen.path_attacker; break;
      case 7: chosen.suite = chosen.suite == Suite::aes256_gcm ? Suite::chacha20_poly1305 : Suite::aes256_gcm; break;
      case 8: chosen.min_interval_s *= 2 * chosen.min_interval_s <= kIntervalMax ? 2 : 1; break;
      default: next.census = draw_below(2) == 0 ? 1 : Census::kMost;
    }
    chosen.path_attacker = chosen.path_attacker && protection_of(chosen).is_valid();
  }
};

// Announcements that no honest node would make: they go into its own queue of rumors, past its own ring.
class Announcers : public Keymasters {
 public:
  using Keymasters::Keymasters;

 protected:
  // The next epoch on top of the newest key, with a commitment to a key that nobody has. It is signed as a process that
  // has ended, another one each time: so no two of them are a proof.
  std::optional<Announcement> draft(CoreAccess::Impl& impl) {
    NodeParts& s = impl.state;
    if (impl.keymaster.check()) return std::nullopt;
    const Keyring::Entry& newest = *s.ring.newest_with_key();
    Announcement a = newest.announcement.announcement;
    const auto next = a.epoch.next();
    const WallTime earliest = a.signed_at + std::chrono::seconds(a.parameters.min_interval_s);
    if (!next || earliest > s.wall_now() + std::chrono::minutes(9)) return std::nullopt;
    a.signer = s.id();
    a.signer_serial = s.self->credential->credential.serial;
    a.generation = Generation{s.generation.value - ++drafts_};
    a.epoch = *next;
    a.predecessor = newest.announcement.digest();
    s.secret_rng.fill(a.commitment);
    a.revocations.clear();
    a.signed_at = std::max(s.wall_now(), earliest);
    a.link = due_link(s, a.signed_at);
    return a;
  }
  void tell(CoreAccess::Impl& impl, const ByteVector& content) {
    NodeParts& s = impl.state;
    const ByteVector record =
        join_record(content, s.identity.sign(SignDomain::announcement, s.ring.cluster(), statement_of(content)));
    s.queue.push(announcement_key(announcement_digest(content)), {RumorKind::announcement, record, {}});
    count();
  }

 private:
  std::uint64_t drafts_ = 0;
};

class Phantom final : public Announcers {
 public:
  using Announcers::Announcers;

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      auto a = draft(impl);
      if (!a) return;
      a->revocations.emplace_back();
      impl.state.secret_rng.fill(a->revocations.back());
      tell(impl, encode_announcement(*a));
    });
  }
};

class Extremist final : public Announcers {
 public:
  using Announcers::Announcers;

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      auto a = draft(impl);
      if (!a) return;
      // Once in four as far as is allowed, with a key that it gives; else bytes that no encoder writes.
      const unsigned turn = turn_++ % 4;
      if (turn == 0) {
        const std::uint32_t interval = a->parameters.min_interval_s;
        count(begin_epoch(impl, std::min(2 * interval, kIntervalMost)) ? 1 : 0);
        return;
      }
      ByteVector content = encode_announcement(*a);
      const std::size_t interval_at = content.size() - 1 - 4 - 4 - 4;  // before the floor, the census and the count
      const std::uint32_t interval = turn == 1 ? ~std::uint32_t{0} : turn == 2 ? 0 : kIntervalMost;
      store_le<std::uint32_t>(content.data() + interval_at, interval);
      tell(impl, content);
    });
  }
  unsigned turn_ = 0;
};

class Forker final : public Announcers {
 public:
  using Announcers::Announcers;

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      auto a = draft(impl);
      if (!a) return;
      std::fill_n(a->commitment.begin(), 8, std::byte{0xff});
      tell(impl, encode_announcement(*a));
    });
  }
};

// Two epochs under one number, signed as the process that it is, each with its key: one half of the audience goes on
// under the one, the other half under the other. Its own ring holds neither.
class TwoEpochs final : public Announcers {
 public:
  using Announcers::Announcers;

 private:
  struct Story {
    EpochKey key;
    ByteVector record;
    Epoch epoch;
  };
  void act(Index liar) override {
    std::vector<Story> stories;
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      const NodeParts& s = impl.state;
      auto a = draft(impl);
      for (int i = 0; a && i < 2; ++i) {
        EpochKey key = EpochKey::generate(impl.state.secret_rng);
        a->generation = s.generation;
        a->commitment = key.commitment(s.ring.cluster());
        const SignedAnnouncement made = sign_announcement(s.identity, s.ring.cluster(), *a);
        stories.push_back({std::move(key), made.record(), a->epoch});
      }
    });
    if (stories.empty()) return;
    count(sim::tell(world(), liar, draw_audience(liar, liar), [&](NodeParts&, const Member& reader, Message& message) {
      const Story& story = stories[world().find(reader.id()).value_or(0) % 2];
      message.kind = MessageKind::epoch_key;
      message.epoch = story.epoch;
      message.epoch_key = story.key.key.bytes();
      return add_rumor(message, {RumorKind::announcement, story.record, {}});
    }));
  }
};

// An epoch that shows the link of the hour before, so other observers are drawn than chance would have it. The liar
// dials one member after the other and shows it that epoch in its ring; after kQuietActs of them it tells everybody.
class Chooser final : public Announcers {
 public:
  using Announcers::Announcers;
  static constexpr unsigned kQuietActs = 8;

 private:
  struct Choice {
    EpochKey key;
    SignedAnnouncement announcement;
    ByteVector record, signer;
    unsigned shown = 0;
  };
  void begin() override {
    for (const Index liar : liars()) {
      const auto rewriter =
          std::make_shared<StreamRewriter>([](std::vector<Rumor>&) {},
                                           [this, liar](RingView& ring) { show(choices_[liar], ring); });
      meddle(liar, [rewriter](NodeCore&, std::span<const Output> outputs) { return rewriter->rewrite(outputs); });
    }
  }
  static void show(const Choice& choice, RingView& ring) {
    if (choice.record.empty()) return;
    if (ring.entries.size() == ring.entries.capacity()) ring.entries.erase(ring.entries.begin());
    ring.entries.push_back({choice.record, choice.signer, choice.key.key.bytes()});
  }
  void choose(CoreAccess::Impl& impl, Choice& choice) {
    const NodeParts& s = impl.state;
    auto a = draft(impl);
    if (!a) return;
    EpochKey key = EpochKey::generate(impl.state.secret_rng);
    a->commitment = key.commitment(s.ring.cluster());
    a->link = hash("quorumor draw link", {a->link});
    SignedAnnouncement made = sign_announcement(s.identity, s.ring.cluster(), std::move(*a));
    ByteVector record = made.record();
    choice = {std::move(key), std::move(made), std::move(record), s.self->credential->record};
  }
  void act(Index liar) override {
    const auto reader = draw_victim();
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      const Keyring::Entry* const newest = impl.state.ring.newest_with_key();
      Choice& choice = choices_[liar];
      const Announcement& chosen = choice.announcement.announcement;
      if (newest == nullptr) return;
      if (choice.record.empty() || chosen.predecessor != newest->announcement.digest()) choose(impl, choice);
      if (choice.record.empty()) return;
      if (++choice.shown > kQuietActs) return tell(impl, choice.announcement.content);
      if (reader && impl.sessions.begin(world().endpoint(*reader), SyncCause::epochs)) count();
    });
  }
  std::map<Index, Choice> choices_;
};

}  // namespace

std::unique_ptr<Adversary> make_keymaster_chooser(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Chooser>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_weakener(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Weakener>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_phantom(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Phantom>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_extremist(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Extremist>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_forker(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Forker>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_equivocator(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<TwoEpochs>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_withholder(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Withholder>(part, std::move(context));
}
std::unique_ptr<Adversary> make_keymaster_thrasher(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Thrasher>(part, std::move(context));
}

}  // namespace quorumor::sim
