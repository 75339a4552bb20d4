#include "agent/handlers/occasion.h"

#include "node/core/services.h"
#include "node/io/runtime/event_name.h"
#include "node/io/runtime/reached_endpoint.h"

#include <algorithm>

namespace quorumor {
namespace {

std::string role_of(const Tags& tags) {
  const auto role = tags.find("role");
  return role == tags.end() ? "" : role->second;
}

std::string member_line(const HandlerMember& member) {
  std::string tags;
  for (const auto& [key, value] : member.tags) tags += (tags.empty() ? "" : ",") + key + "=" + value;
  return member.name + "\t" + member.address + "\t" + role_of(member.tags) + "\t" + tags + "\n";
}

char shell_letter(char c) {
  if (c >= 'a' && c <= 'z') return static_cast<char>(c - 'a' + 'A');
  return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ? c : '_';
}

}  // namespace

std::string handler_address(const Endpoint& endpoint) {
  std::string out = endpoint.to_string();
  out.resize(out.rfind(':'));
  return out.front() == '[' ? out.substr(1, out.size() - 2) : out;
}

HandlerMember handler_member(const MemberView& member) {
  return {std::string(member.name), handler_address(reached_endpoint(member)), decode_tags(member.metadata)};
}

std::vector<std::string> own_environment(const std::string& name, const Tags& tags) {
  std::vector<std::string> out{"SERF_SELF_NAME=" + name, "SERF_SELF_ROLE=" + role_of(tags)};
  for (const auto& [key, value] : tags) {
    std::string variable = key;
    std::transform(key.begin(), key.end(), variable.begin(), shell_letter);
    out.push_back("SERF_TAG_" + variable + "=" + value);
  }
  return out;
}

std::string Occasion::name() const {
  const std::string_view serf = serf_word(event);
  return std::string(serf.empty() ? event_name(event->kind) : serf);
}

std::string_view Occasion::standard_input() const { return event.large() ? *event.delivery().large : input; }

Occasion occasion_of(const Report& event, const std::optional<HandlerMember>& member) {
  Occasion out;
  out.event = event;
  out.environment.push_back("SERF_EVENT=" + out.name());
  out.environment.push_back("QUORUMOR_EVENT=" + std::string(event_name(event->kind)));
  out.environment.push_back("QUORUMOR_REASON=" + event_reason(event));
  const NoticeType* const notice = declared_notice(event->kind);
  const bool is_query = event->kind == Delivery::Kind::query || event->kind == kCallNotice;
  if (is_query || event->kind == Delivery::Kind::user_event) {
    const Delivery& delivery = event.delivery();
    const std::string sent_at = std::to_string(delivery.sent_at.time_since_epoch().count());
    out.environment.push_back((is_query ? "SERF_QUERY_NAME=" : "SERF_USER_EVENT=") + event.topic());
    out.environment.push_back((is_query ? "SERF_QUERY_LTIME=" : "SERF_USER_LTIME=") + sent_at);
    add_sender(event, {out.environment, out.input});
    std::string signers;
    for (const std::string& name : delivery.signers) signers += (signers.empty() ? "" : ",") + name;
    out.environment.push_back("QUORUMOR_SIGNERS=" + signers);
    out.environment.push_back("QUORUMOR_ORIGIN_POOL=" + delivery.origin_pool);
    out.environment.push_back("QUORUMOR_GATEWAY=" + delivery.gateway);
    out.environment.push_back("QUORUMOR_ZONE=" + delivery.zone);
    const std::string end = std::to_string(unix_millis(delivery.sent_at + delivery.ttl));
    if (event->kind == kCallNotice) out.environment.push_back("QUORUMOR_DEADLINE=" + end);
    if (!is_query) out.environment.push_back("QUORUMOR_EXPIRES=" + end);
    if (!out.input.empty() && out.input.back() != '\n') out.input += '\n';
  } else if (notice != nullptr && notice->fill_input != nullptr) {
    notice->fill_input(event, {out.environment, out.input});
  } else if (member) {
    out.is_about_member = true;
    out.input = member_line(*member);
  }
  return out;
}

std::string Occasion::description() const {
  std::string out = (event->kind == kCallNotice ? "call" : name()) + (event.topic().empty() ? "" : ":" + event.topic());
  if (!event.is_delivery()) return out;
  const Delivery& data = event.delivery();
  const std::string pool = data.origin_pool.empty() ? "" : data.origin_pool + "/";
  return out + " from " + pool + data.name;
}

std::string counted_runs_text(const RunCounts& counts) {
  constexpr std::size_t kLengthMax = 512;
  std::string out;
  for (const auto& [run, count] : counts) {
    if (out.size() >= kLengthMax) return out + " and others";
    out += (out.empty() ? "" : ", ") + run + (count > 1 ? " (" + std::to_string(count) + " times)" : "");
  }
  return out;
}

}  // namespace quorumor
