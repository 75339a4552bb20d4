// A query reaches each process at most once, and only in its zone. Its asker gets at most one answer of each member,
// with that member's bytes, and then one end. It gets the whole answer of each member that stays in touch (in_touch.h),
// whatever the size, unless the timeout is too short for the transfer.
#include "sim/cast/application.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class QueriesAnswered final : public Checker {
 public:
  explicit QueriesAnswered(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "queries-answered"; }

  void on_query(const Stage& stage, const SentQuery& query) override {
    if (!stage.cast.is_honest(query.from)) return;
    asked_.insert_or_assign(query.ticket, Asked{query, stage.world.boot(query.from), InTouch(stage, query.from)});
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != Event::Kind::query || !stage.cast.is_honest(r.node)) return;
    const auto found = asked_.find(TestQuery::parse(r.delivery.topic).value_or(TestQuery{}).serial);
    if (found == asked_.end()) return;
    Asked& asked = found->second;
    if (!is_in_zone(stage.world, r.node, asked.sent.zone)) report(stage, asked, r.node, "reaches another zone at");
    if (!asked.heard.emplace(r.node, stage.world.boot(r.node)).second) report(stage, asked, r.node, "is repeated at");
  }

  void on_answer(const Stage& stage, const QueryNews& news) override {
    const auto found = asked_.find(news.ticket);
    if (found == asked_.end()) return;
    Asked& asked = found->second;
    if (asked.has_ended) return report(stage, asked, asked.sent.from, "goes on after its end at");
    if (news.is_over) return end(stage, asked);
    const auto member = answerer_of(stage, asked, news);
    if (!member || news.status != AnswerStatus::answered) return;
    const std::string whole = TestQuery{asked.sent.ticket, asked.sent.answer_size}.answer_of(*member);
    const std::string_view got = as_text(news.data());
    if (news.is_truncated ? !whole.starts_with(got) : whole != got) report(stage, asked, *member, "has wrong bytes of");
    if (!asked.is_whole.emplace(*member, !news.is_truncated).second)
      report(stage, asked, *member, "has two answers of");
  }

  void on_second(const Stage& stage) override {
    for (auto& [ticket, asked] : asked_) {
      const Duration timeout = stage.world.clock(asked.sent.from).world_duration_of(asked.sent.timeout);
      if (!is_open(stage, asked) || stage.world.now() < asked.in_touch.since() + timeout + 1s) continue;
      if (stage.cast[asked.sent.from].resumed_at == stage.world.now()) continue;
      if (stage.world.awaits_cpu(asked.sent.from)) continue;
      asked.has_ended = true;
      report(stage, asked, asked.sent.from, "never ends at");
    }
  }

  bool is_waiting(const Stage& stage) const override {
    return std::ranges::any_of(asked_, [&](const auto& entry) { return is_open(stage, entry.second); });
  }

 private:
  struct Asked {
    SentQuery sent;
    std::uint64_t boot = 0;  // of the asker
    InTouch in_touch;
    std::set<std::pair<World::Index, std::uint64_t>> heard{};  // machines and their boots
    std::map<World::Index, bool> is_whole{};                   // by the member that has answered
    bool has_ended = false;
  };

  static bool is_open(const Stage& stage, const Asked& asked) {
    const World::Index asker = asked.sent.from;
    return !asked.has_ended && stage.cast.is_reader(asker) && stage.world.boot(asker) == asked.boot;
  }

  // An answer names a superseded member by its id. A thief of the authority's key can rename a member.
  static std::optional<World::Index> answerer_of(const Stage& stage, const Asked& asked, const QueryNews& news) {
    for (const auto& [node, boot] : asked.heard) {
      if (stage.world.id(node) != news.id) continue;
      const bool is_named =
          news.member == stage.world.credential(node).credential.name || news.member == to_hex(news.id);
      if (is_named || stage.cast[node].forged_names.contains(news.member)) return node;
    }
    return std::nullopt;
  }

  // An asker fetches 16 large answers at once, and the next 2 s later (docs/protocol/events.md).
  static bool lacks_time(const Stage& stage, const Asked& asked) {
    constexpr std::int64_t kAtOnce = 16;
    const auto whole = std::ranges::count_if(asked.is_whole, [](const auto& entry) { return entry.second; });
    const std::int64_t batches = (std::ssize(asked.is_whole) + kAtOnce - 1) / kAtOnce;
    const Duration needed = kAnswerDelayMax + batches * (2s + transfer_time(stage, asked.sent.answer_size));
    return whole >= kAtOnce && asked.sent.timeout < needed;
  }

  void end(const Stage& stage, Asked& asked) {
    asked.has_ended = true;
    const Duration needed = kAnswerDelayMax + kExchangeTime + transfer_time(stage, asked.sent.answer_size);
    const auto members = asked.in_touch.remaining(stage);
    if (!in_force(asked.sent.timeout >= needed && !members.empty())) return;
    const bool may_cut = lacks_time(stage, asked);
    for (const World::Index member : members) {
      if (!is_in_zone(stage.world, member, asked.sent.zone)) continue;
      const auto answer = asked.is_whole.find(member);
      if (answer == asked.is_whole.end()) {
        report(stage, asked, member, "gets no answer of");
      } else if (!answer->second && !may_cut) {
        report(stage, asked, member, "gets only a cut answer of");
      }
    }
  }

  void report(const Stage& stage, const Asked& asked, World::Index member, const std::string& what) {
    violated(stage,
             TestQuery{asked.sent.ticket, asked.sent.answer_size}.name() + " of " + name_of(stage, asked.sent.from) +
                 " " + what + " " + name_of(stage, member),
             shared_->trace.window(stage, asked.sent.from, member));
  }

  SharedPtr shared_;
  std::map<std::uint64_t, Asked> asked_;  // by ticket
};

}  // namespace

std::unique_ptr<Checker> queries_answered_checker(SharedPtr shared) {
  return std::make_unique<QueriesAnswered>(std::move(shared));
}

}  // namespace quorumor::sim
