// Voters that lie about the next view, and a network that splits the votes. A liar's core votes honestly. Its messages
// are then rewritten and signed again with its own key.
#include "sim/adversary/families.h"
#include "sim/adversary/output_editor.h"
#include "sim/cast/view_watch.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

using Proposal = ViewMessage::Proposal;
using Vote = ViewMessage::Vote;
using ViewRound = std::pair<ViewNumber, std::uint32_t>;  // the view held, and a round

class LyingVoter : public OutputEditor {
 public:
  using OutputEditor::OutputEditor;

 protected:
  enum class Edit : std::uint8_t { keep, drop, changed };
  // A changed message may view bytes that live until the next call.
  virtual Edit edit(Index liar, Index to, ViewMessage& message) = 0;

 private:
  bool edit_output(Index liar, const NodeCore&, Output& output, Buffers& buffers) override {
    auto* const datagram = std::get_if<Transmit>(&output);
    return datagram == nullptr || rewrite(liar, *datagram, buffers);
  }

  // Returns false if the datagram is not to be sent.
  bool rewrite(Index liar, Transmit& t, Buffers& bytes) {
    const Index to = world().destination(liar, t.to);
    const Message* const opened = frame_.open_message(world(), liar, to, t.datagram);
    std::optional<ViewMessage> message = view_message_in(opened);
    const Edit done = message ? edit(liar, to, *message) : Edit::keep;
    if (done == Edit::keep) return true;
    count();
    if (done == Edit::drop) return false;
    const ByteVector payload = encode_view_message(*message);
    Message replaced = *opened;
    replaced.payload = payload;
    replaced.rumors.clear();  // makes room
    t.datagram = bytes.emplace_back(frame_.replace(replaced));
    return t.datagram.size() <= limits::kDatagram;
  }

  OwnFrame frame_;
};

class SilentProposer final : public LyingVoter {
 public:
  using LyingVoter::LyingVoter;

 private:
  Edit edit(Index, Index, ViewMessage& message) override {
    return std::holds_alternative<Proposal>(message.body) ? Edit::drop : Edit::keep;
  }
};

// Each voter either gets all of a liar's votes in a round, or none. So some voters may see a quorum that others miss.
class VoteWithholder final : public LyingVoter {
 public:
  using LyingVoter::LyingVoter;

 private:
  Edit edit(Index, Index to, ViewMessage& message) override {
    const auto* const vote = std::get_if<Vote>(&message.body);
    if (vote == nullptr) return Edit::keep;
    const auto [shunned, is_new] = is_shunned_.try_emplace({{message.held, vote->round}, to});
    if (is_new) shunned->second = rng().below(kAllPpm) < part().share_ppm;
    return shunned->second ? Edit::drop : Edit::keep;
  }

  std::map<std::pair<ViewRound, Index>, bool> is_shunned_;
};

// Proposes another change than its core does, as a new value that claims no earlier quorum. All liars of the group vote
// for it. A proposal that is too large for a datagram, or from which nothing is left, is not sent.
class LyingProposer : public LyingVoter {
 public:
  using LyingVoter::LyingVoter;

 protected:
  virtual void alter(const AgreedView& view, ViewChange& change) = 0;
  virtual bool is_deceived(Index /*voter*/) const { return true; }

  // Removes a healthy member of the view, with any reason.
  void add_false_removal(const AgreedView& view, ViewChange& change) {
    std::vector<NodeId> candidates;
    for (const Index victim : victims()) {
      const NodeId& id = world().id(victim);
      const bool is_named = std::ranges::count(change.removed, id, &ViewRemoval::id) > 0 ||
                            std::ranges::count(change.added, id, &ViewMember::id) > 0;
      if (!is_named && view.find(id) != nullptr) candidates.push_back(id);
    }
    if (candidates.empty()) return;
    const NodeId id = candidates[draw_below(candidates.size())];
    change.removed.push_back({id, static_cast<RemovalReason>(1 + draw_below(4))});
    std::ranges::sort(change.removed, {}, &ViewRemoval::id);
  }

 private:
  struct Lie {
    ByteVector change;  // empty: propose nothing
    Digest value{};
  };

  Edit edit(Index liar, Index to, ViewMessage& message) override {
    const NodeParts& own = state_of(world(), liar);
    if (auto* const proposal = std::get_if<Proposal>(&message.body)) {
      const auto [lie, is_new] = lies_.try_emplace({message.held, proposal->round});
      if (is_new) lie->second = make_lie(view_of(world(), liar), message.held, proposal->change);
      if (!is_deceived(to)) return Edit::keep;
      if (lie->second.change.empty()) return Edit::drop;
      *proposal = {.round = proposal->round, .value = lie->second.value, .change = lie->second.change};
      proposal->signature = statement_of(message.held, *proposal).sign(own.identity, own.cluster);
      return Edit::changed;
    }
    auto* const vote = std::get_if<Vote>(&message.body);
    const auto lie = vote == nullptr ? lies_.end() : lies_.find({message.held, vote->round});
    if (lie == lies_.end() || !is_deceived(to)) return Edit::keep;
    vote->value = lie->second.value;
    vote->signature = statement_of(message.held, *vote).sign(own.identity, own.cluster);
    return Edit::changed;
  }

  Lie make_lie(const ViewPtr& view, const ViewNumber& held, Bytes honest) {
    std::optional<ViewChange> change = decode_view_change(honest);
    if (!view || view->number != held || !change) return {};
    alter(*view, *change);
    ByteVector encoded = encode_view_change(*change);
    if (encoded.size() > kViewInlineMax || !apply_change(*view, *change)) return {};
    const Digest value = change_value(*view, encoded);
    return {std::move(encoded), value};
  }

  std::map<ViewRound, Lie> lies_;
};

// Every second voter gets a change that lacks one item, so that both changes are justified if there are several.
class EquivocatingProposer final : public LyingProposer {
 public:
  using LyingProposer::LyingProposer;

 private:
  bool is_deceived(Index voter) const override { return voter % 2 == 1; }

  void alter(const AgreedView& view, ViewChange& change) override {
    const std::size_t items = change.added.size() + change.removed.size();
    if (items < 2) return add_false_removal(view, change);
    const auto item = static_cast<std::ptrdiff_t>(draw_below(items));
    if (item < std::ssize(change.added)) {
      change.added.erase(change.added.begin() + item);
    } else {
      change.removed.erase(change.removed.begin() + (item - std::ssize(change.added)));
    }
  }
};

class JoinCensor final : public LyingProposer {
 public:
  using LyingProposer::LyingProposer;

 private:
  void alter(const AgreedView&, ViewChange& change) override { change.added.clear(); }
};

class RemovalForger final : public LyingProposer {
 public:
  using LyingProposer::LyingProposer;

 private:
  void alter(const AgreedView& view, ViewChange& change) override { add_false_removal(view, change); }
};

// In `share` of the rounds, prevotes reach only a random half of the machines, and no voter passes on a quorum of them.
// So some voters lock a value that the next proposer may not know. It opens frames with their sender's keys; a real
// attacker on the path would have to guess from sizes and times.
class VoteSplitter final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void begin() override {
    const World::PathId path = world().set_path([this](Index from, Index to, Bytes datagram) {
      const bool drops = is_dropped(from, to, datagram);
      if (drops) count();
      return PathEffect{.drop = drops};
    });
    on_stop([&world = world(), path] { world.remove_path(path); });
  }

  bool is_dropped(Index from, Index to, Bytes datagram) {
    if (from == World::kNobody || !world().is_running(from)) return false;
    const auto message = view_message_in(frame_.open_message(world(), from, to, datagram));
    if (!message) return false;
    if (const auto* const backed = std::get_if<ViewMessage::Backed>(&message->body)) {
      return !starved({message->held, backed->round}).empty();
    }
    const auto* const vote = std::get_if<Vote>(&message->body);
    if (vote == nullptr || vote->kind != ViewStatement::Kind::prevote || vote->value == Digest{}) return false;
    return std::ranges::count(starved({message->held, vote->round}), to) > 0;
  }

  // The machines that get no prevote in this round.
  const std::vector<Index>& starved(const ViewRound& round) {
    const auto [found, is_new] = starved_.try_emplace(round);
    if (is_new && rng().below(kAllPpm) < part().share_ppm) {
      found->second = draw_audience(World::kNobody, World::kNobody);
      rng().shuffle(std::span<Index>(found->second));
      found->second.resize(found->second.size() / 2);
    }
    return found->second;
  }

  OwnFrame frame_;
  std::map<ViewRound, std::vector<Index>> starved_;
};

}  // namespace

std::unique_ptr<Adversary> make_silent_proposer(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<SilentProposer>(part, std::move(context));
}
std::unique_ptr<Adversary> make_vote_withholder(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<VoteWithholder>(part, std::move(context));
}
std::unique_ptr<Adversary> make_equivocating_proposer(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<EquivocatingProposer>(part, std::move(context));
}
std::unique_ptr<Adversary> make_join_censor(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<JoinCensor>(part, std::move(context));
}
std::unique_ptr<Adversary> make_removal_forger(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<RemovalForger>(part, std::move(context));
}
std::unique_ptr<Adversary> make_vote_splitter(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<VoteSplitter>(part, std::move(context));
}

}  // namespace quorumor::sim
