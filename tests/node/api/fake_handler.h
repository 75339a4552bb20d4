// A stand-in for the agent behind the admin API: remembers what it was asked.
#pragma once

#include "node/api/admin_api.h"
#include "node/api/json/answers.h"
#include "node/api/json/requests.h"

#include <functional>

namespace quorumor {

struct FakeHandler final : AdminHandler {
  std::string members() override { return members_json; }
  std::string status() override { return R"({"joined":true})"; }
  std::string metrics() override { return "quorumor_joined 1"; }
  const LogRing* log() override { return log_ring; }
  std::string peers() override { return R"({"peers":[]})"; }
  std::string syncs() override { return R"({"syncs":[]})"; }
  Fallible<std::string> sync(std::string_view member) override {
    if (refusal) return *refusal;
    asked = member;
    return std::string(R"({"stream":"1"})");
  }
  Fallible<std::string> why(std::string_view member) override {
    asked = member;
    if (member == "nobody") return fail("this node knows no member 'nobody'");
    return std::string(R"({"name":"n1"})");
  }
  Fallible<std::string> audit(std::string_view member) override {
    asked = member;
    return std::string(R"({"why":{}})");
  }
  void join(std::vector<std::string> endpoints) override { joined = std::move(endpoints); }
  void leave() override {
    ++leaves;
    if (on_leave) on_leave();
  }

  Fallible<void> broadcast(const EventOrder& order) override {
    if (refusal) return *refusal;
    events.push_back(order);
    return success();
  }

  Fallible<std::shared_ptr<const LineRing>> ask(Question question) override {
    if (refusal) return *refusal;
    questions.push_back(std::move(question));
    const auto lines = std::make_shared<AnswerLines>();
    QueryNews end;
    end.is_over = true;
    lines->add(end);
    return std::shared_ptr<const LineRing>(lines);
  }

  Fallible<void> revoke(Bytes record) override { return take(revoked, record); }
  Fallible<void> force_leave(Bytes record) override { return take(forced, record); }
  Fallible<void> enable(Bytes record) override { return take(enabled, record); }
  Fallible<void> check_members_support(Bytes) override { return too_old ? Fallible<void>(*too_old) : success(); }
  Fallible<void> endorse(const std::vector<ByteVector>& records) override {
    endorsed = records;
    return success();
  }
  std::string keys() override { return R"({"epochs":[]})"; }
  Fallible<Epoch> rotate(const RotateOptions& options) override {
    if (refusal) return *refusal;
    rotated = options;
    return Epoch{2};
  }
  Fallible<void> retire(Epoch through) override {
    if (refusal) return *refusal;
    retired = through;
    return success();
  }
  Fallible<void> adopt_chain(std::uint64_t name) override {
    if (refusal) return *refusal;
    adopted = name;
    return success();
  }
  Fallible<void> forget(std::string_view member) override {
    if (refusal) return *refusal;
    asked = member;
    return success();
  }
  void when_verdicts_stored(Done done) override {
    if (is_disk_slow) return waiting.push_back(std::move(done));
    done(success());
  }
  void change_tags(const TagChanges& changes, Done done) override {
    if (refusal) return done(*refusal);
    tag_changes = changes;
    when_verdicts_stored(std::move(done));
  }
  Fallible<std::string> renew() override {
    if (refusal) return *refusal;
    return std::string(R"({"serial":"7"})");
  }
  Fallible<void> take(ByteVector& into, Bytes record) {
    if (refusal) return *refusal;
    into = to_vector(record);
    return success();
  }

  std::string members_json = "[]";
  TagChanges tag_changes;
  bool is_disk_slow = false;
  std::vector<Done> waiting;  // for the slow disk
  const LogRing* log_ring = nullptr;
  ByteVector revoked, forced, enabled;
  std::optional<Failure> too_old;
  std::vector<ByteVector> endorsed;
  std::optional<RotateOptions> rotated;
  Epoch retired;
  std::uint64_t adopted = 0;
  std::vector<EventOrder> events;
  std::vector<Question> questions;
  std::optional<Failure> refusal;
  std::vector<std::string> joined;
  std::string asked;  // why, forget
  int leaves = 0;
  std::function<void()> on_leave;
};

inline Event some_event(std::string reason = {}) {
  Event out;
  out.kind = Event::Kind::member_alive;
  out.id.fill(std::byte{1});
  out.name = "n1";
  out.reason = std::move(reason);
  return out;
}

}  // namespace quorumor
