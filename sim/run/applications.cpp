#include "sim/run/applications.h"

#include "services/events/outbox.h"
#include "services/messages/operations.h"
#include "services/state/operations.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "wire/tags.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

std::span<const Output> outputs_or_none(const auto& result) {
  return result ? result.value() : std::span<const Output>();
}

}  // namespace

Applications::Applications(const Stage& stage, Audience& audience, std::uint64_t seed, FarPool* far_pool)
    : stage_(stage), world_(stage.world), audience_(audience), far_pool_(far_pool), draw_(seed, "workload") {}

void Applications::edit_options(Index machine, CoreOptions& options) const {
  options.service_options.emplace_back(OutboxObserver{[this, machine](const UnsentEvent& event, EventPosition at) {
    audience_.tell_event({machine, at.generation, at.sequence, event.ttl, quorumor::bytes_of(event.payload).size(),
                          event.zone, guard_of(event.name) != Guard::none ? event.name : ""});
  }});
  if (const auto tags = tags_.find(machine); tags != tags_.end()) options.metadata = tags->second;
  if (far_pool_ != nullptr) options.service_options.emplace_back(ForeignPools{far_pool_->as_foreign()});
}

void Applications::send_event(Index from, const TestData& data, std::chrono::milliseconds ttl,
                              const std::string& zone) {
  send_event(from, data.name(), data.bytes(), ttl, zone);
}

void Applications::send_event(Index from, const std::string& name, const std::string& payload,
                              std::chrono::milliseconds ttl, const std::string& zone) {
  const NodeParts& state = look_into(world_, from);
  const SentEvent event{from, state.generation, state.next_event, ttl, payload.size(), zone};
  world_.act(from, [&](NodeCore& core) {
    const auto sent = core.call(world_.now_of(from), SendUserEvent{name, ttl, false, zone, make_payload(payload)});
    if (sent && state.next_event != event.sequence) audience_.tell_event(event);  // otherwise it waits in the outbox
    return outputs_or_none(sent);
  });
}

void Applications::send_message(Index from, Index to, std::size_t size, std::optional<Duration> timeout) {
  const TestData data = new_data(size);
  DirectMessage message{to_hex(world_.id(to)), data.name(), make_payload(data.bytes())};
  if (timeout) {
    message.timeout_ms =
        std::min<std::chrono::milliseconds>(std::chrono::ceil<std::chrono::milliseconds>(*timeout), 1h);
  }
  world_.act(from, [&](NodeCore& core) {
    const auto sent = core.call(world_.now_of(from), message, data.serial);
    if (sent) audience_.tell_message({from, to, data.serial, message.timeout()});
    return outputs_or_none(sent);
  });
}

void Applications::change_state(Index owner, std::string key, std::optional<std::size_t> size) {
  StateChange change{std::move(key)};
  if (size) change.value = make_payload(new_data(*size).bytes());
  world_.act(owner,
             [&](NodeCore& core) { return outputs_or_none(core.call(world_.now_of(owner), ChangeState{{change}})); });
}

void Applications::ask(Index from, std::size_t answer_size, std::chrono::milliseconds timeout,
                       const std::string& zone) {
  if (askers_.insert(from).second) {
    world_.add_meddler(from, [this](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        if (const auto* const news = result_in<QueryNews>(output)) audience_.tell_answer(*news);
      }
      return outputs;
    });
  }
  Question question;
  question.ticket = ++serial_;
  question.name = TestQuery{question.ticket, answer_size}.name();
  question.timeout = timeout;
  question.of.zone = zone;
  question.wants_large_answers = true;
  world_.act(from, [&](NodeCore& core) {
    const auto asked = core.call(world_.now_of(from), SendQuery::of(question), question.ticket);
    if (asked) audience_.tell_query({from, question.ticket, timeout, answer_size, zone});
    return outputs_or_none(asked);
  });
}

void Applications::set_tags(Index member, std::size_t size) {
  const auto metadata = encode_tags({{"serial", std::to_string(++serial_)}, {"text", std::string(size, 'x')}});
  if (metadata && world_.core(member).set_metadata(world_.now_of(member), *metadata)) tags_[member] = *metadata;
}

// Like an agent, the member says `working` first. A core takes no call while its outputs are carried out.
void Applications::on_event(const Stage&, const Recorded& r) {
  const auto query = r.event.kind == Event::Kind::query ? TestQuery::parse(r.delivery.topic) : std::nullopt;
  if (!query) return;
  const auto answer = [&](Duration delay, AnswerStatus status) {
    world_.call_at(r.at + delay, [this, r, query, status, boot = world_.boot(r.node)] {
      if (world_.boot(r.node) != boot || world_.is_paused(r.node)) return;
      const std::string bytes = status == AnswerStatus::answered ? query->answer_of(r.node) : std::string();
      world_.act(r.node, [&](NodeCore& core) {
        return outputs_or_none(core.call(world_.now_of(r.node), SendAnswer{r.delivery, status, make_payload(bytes)}));
      });
    });
  };
  answer(Duration{}, AnswerStatus::working);
  answer(draw_.between(1ms, kAnswerDelayMax), AnswerStatus::answered);
}

}  // namespace quorumor::sim
