#include "sim/embed/simulated_node.h"

#include "node/embed/library_words.h"
#include "node/embed/told.h"
#include "node/io/runtime/boot.h"
#include "node/io/runtime/driver.h"
#include "node/io/runtime/event_name.h"
#include "node/io/runtime/own_tags.h"
#include "sim/world/authority.h"

namespace quorumor::fuzz {
namespace {

void require(const Fallible<void>& checked) {
  if (!checked) throw Error(in_library_words(checked.error().message));
}

// A read past the payload's end is then a read past its memory.
UserEvent tight(UserEvent event) {
  event.payload.shrink_to_fit();
  return event;
}

}  // namespace

SimulatedNode::SimulatedNode(sim::World& world, sim::World::Index index, EventRules rules)
    : world_(world), index_(index), rules_(std::move(rules)) {
  require(check_event_rules(rules_));
  world_.add_meddler(index_, [this](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) take(output);
    return outputs;
  });
  world_.start(index_);
}

void SimulatedNode::take(const Output& output) {
  if (const auto* const event = std::get_if<Event>(&output)) {
    if (event->kind == Event::Kind::left) left_ = event->reason == "acknowledged";
    if (auto told = as_told(*event)) untold_.push_back(std::move(*told));
  } else if (const auto* const news = std::get_if<QueryNews>(&output)) {
    add_news(*news, answers_);
    has_all_answers_ = news->is_over;
  }
}

// Until there are callbacks, events wait for them.
void SimulatedNode::run_for(Duration limit, const std::function<bool()>& is_done) {
  const Instant end = world_.now() + limit;
  const auto has_news = [this] { return callbacks_ != nullptr && !untold_.empty() && !is_closed(); };
  while (world_.run_until([&] { return has_news() || is_done(); }, end - world_.now()) && has_news()) {
    const Event event = std::move(untold_.front());
    untold_.pop_front();
    in_callback_ = true;
    const std::unique_ptr<bool, void (*)(bool*)> until_return(&in_callback_, [](bool* flag) { *flag = false; });
    tell(event);
  }
}

void SimulatedNode::tell(const Event& event) {
  if (event.kind == Event::Kind::query) return answer(event, rules_.admits(event));
  if (event.kind != Event::Kind::user_event) {
    if (callbacks_->on_notice) callbacks_->on_notice(to_notice(event, world_.wall_of(index_)));
  } else if (callbacks_->on_event && rules_.admits(event)) {
    callbacks_->on_event(tight(to_user_event(event)));
  }
}

void SimulatedNode::answer(const Event& query, bool is_admitted) {
  const auto said =
      is_admitted && callbacks_->on_query ? callbacks_->on_query(tight(to_user_event(query))) : std::nullopt;
  if (is_closed()) return;
  const AnswerStatus status = said ? AnswerStatus::answered : AnswerStatus::received;
  world_.act(index_,
             [&](NodeCore& core) { return core.answer(world_.now(), query, status, as_bytes(said.value_or(""))); });
}

void SimulatedNode::join(const std::vector<std::string>& endpoints) {
  std::vector<Endpoint> numeric;
  std::vector<HostPort> named;  // no name resolves here
  require(sort_seeds(endpoints, numeric, named));
  if (!is_closed()) world_.join(index_, numeric);
}

bool SimulatedNode::leave(std::chrono::milliseconds timeout) {
  if (in_callback_) return false;
  if (!is_closed()) world_.leave(index_);
  run_for(to_wait(timeout), [this] { return left_.has_value() || is_closed(); });
  return left_.value_or(false);
}

void SimulatedNode::send(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl,
                         EventPolicy policy) {
  require(check_application_name(name));
  require(check_own_event(rules_, name, policy));
  const auto error =
      is_closed() ? BroadcastError::ending : world_.peek(index_).check_broadcast(name, payload.size(), ttl, policy);
  if (error) require(to_failure(*error, payload.size()));
  const auto send_now = [this, name, payload, ttl, policy] {
    if (!is_closed()) world_.broadcast(index_, name, payload, ttl, policy == EventPolicy::corroborated);
  };
  in_callback_ ? world_.call_at(world_.now(), send_now) : send_now();
}

void SimulatedNode::broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) {
  send(name, payload, ttl, EventPolicy::origin_signed);
}

void SimulatedNode::propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) {
  send(name, payload, ttl, EventPolicy::corroborated);
}

Answers SimulatedNode::query(const std::string& name, const std::string& payload, const QueryOptions& options) {
  if (in_callback_) throw Error("a callback cannot wait for a query's answers; ask from Program::work");
  require(check_application_name(name));
  answers_ = {};
  has_all_answers_ = false;
  const auto ask = [&](NodeCore& core) { return core.ask(world_.now(), to_question(name, payload, options)); };
  const auto error = is_closed() ? BroadcastError::ending : sim::bring(world_, index_, ask);
  if (error) require(to_failure(*error, payload.size()));
  run_for(options.timeout + 1s, [this] { return has_all_answers_ || is_closed(); });
  if (!has_all_answers_) throw Error("this node was closed before the query had ended");
  return answers_;
}

void SimulatedNode::set_tags(const std::map<std::string, std::string>& tags) {
  require(check_tags(tags));
  if (!is_closed()) world_.core(index_).set_metadata(world_.now(), *encode_tags(tags));
}

// As if the operator had just installed a newer credential.
void SimulatedNode::renew() {
  const auto error = is_closed() ? RenewError::ending : sim::renew(world_, index_);
  if (error && !in_callback_) throw Error(to_string(*error));
}

// The core stands still instead of ending: it has the last known values.
void SimulatedNode::close() {
  if (!is_closed()) world_.set_pause(index_, true);
}

std::vector<MemberInfo> SimulatedNode::members() const { return members_of(world_.peek(index_)); }
std::map<std::string, std::uint64_t> SimulatedNode::stats() const {
  return to_map(world_.peek(index_).stats(), {}, 0, 0);
}
std::vector<std::string> SimulatedNode::endpoints() const { return {world_.endpoint(index_).to_string()}; }

}  // namespace quorumor::fuzz
