#include "agent/serf/commands.h"

#include "node/api/json/objects.h"
#include "node/api/operations.h"
#include "services/coordinates/operations.h"
#include "services/events/event_rules.h"
#include "services/events/operations.h"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <thread>

namespace quorumor::serf {
namespace {

constexpr std::string_view kPingQuery = "_serf_ping";  // of `serf reachability`
constexpr std::size_t kSerfDimensions = 8;
constexpr double kUnsettledError = 1.5;  // of a new coordinate in Serf

// In Go's words.
#if defined(__x86_64__)
constexpr const char* kArchitecture = "amd64";
#elif defined(__aarch64__)
constexpr const char* kArchitecture = "arm64";
#else
constexpr const char* kArchitecture = "unknown";
#endif

std::string error_of(const Fallible<void>& result) { return result ? "" : result.error().message; }

std::string error_of(const AdminAnswer& answer) {
  if (answer.status < 400) return {};
  boost::system::error_code ignored;
  return api::from_json<api::Error>(boost::json::parse(answer.body, ignored)).error.value_or("the request has failed");
}

Packed join_reply(std::size_t reached) { return pack_map({{"Num", pack_number(reached)}}); }

Payload query_record(const char* type, std::string_view from = {}, Bytes payload = {}) {
  PackedFields fields{{"Type", pack_text(type)}, {"From", pack_text(from)}};
  fields.emplace_back("Payload", payload.empty() ? pack_nil() : pack_bytes(as_text(payload)));
  return make_payload(pack_map(fields).bytes);
}

}  // namespace

Commands::Commands(const ServedNode& node)
    : admin_(node.admin),
      runtime_(node.admin.runtime()),
      handlers_(node.handlers),
      gossip_interval_(node.gossip_interval),
      streams_(runtime_, *node.admin.program().log) {}

void Commands::run(const Client& client, const Request& request) {
  std::visit([&](const auto& action) { run(client, request.seq, action); }, request.action);
}

MemberList Commands::members() const { return list_members(runtime_.core(), admin_.program().is_leaving()); }

void Commands::post_and_reply(const Client& client, const HttpRequest& request) {
  const auto reply = [client](const AdminAnswer& answer) { client->reply(error_of(answer)); };
  const AdminAnswer answer = admin_.call(request, reply);
  if (!answer.is_deferred) reply(answer);
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const Decided& decided) {
  client->reply(decided.error);
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const SendEvent& event) {
  post_and_reply(client, request_of(SendUserEvent{.name = event.name, .payload = make_payload(event.payload)}));
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const ChangeTags& tags) {
  post_and_reply(client, request_of(api::EditTags::of(tags.changes)));
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const Leave& /*leave*/) {
  const std::string error = error_of(admin_.call(request_of(api::LeaveCluster{})));
  if (!error.empty()) return client->reply(error);
  leaving_.push_back(client);
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const Join& join) {
  const WallTime began = runtime_.wall_now();
  if (join.addresses.empty()) return client->reply("", join_reply(0));
  for (auto first = join.addresses.begin(), last = first; first != join.addresses.end(); first = last) {
    std::ranges::advance(last, std::ptrdiff_t{kJoinEndpointsMax}, join.addresses.end());
    const std::string error = error_of(admin_.call(request_of(api::JoinSeeds{std::vector(first, last)})));
    if (!error.empty()) return client->reply(error, join_reply(0));
  }
  joining_.push_back({client, join.addresses, began, runtime_.now() + kJoinPatience});
}

bool Commands::reply_if_settled(const Joining& joining, const std::vector<SeedStatus>& seeds) const {
  std::size_t reached = 0;
  std::string failures;
  for (const std::string& address : joining.addresses) {
    const auto seed = std::find_if(seeds.begin(), seeds.end(), [&](const auto& s) { return s.address == address; });
    const bool is_listed = seed != seeds.end();
    if (is_listed && !seed->member.empty()) {
      ++reached;
    } else if (is_listed && !seed->failure.empty() && seed->failed_at >= joining.began && seed->pending == 0) {
      failures += "Failed to join " + address + ": " + seed->failure + "; ";
    } else if (runtime_.now() >= joining.until) {
      failures += "Failed to join " + address + ": no answer; ";
    } else {
      return false;
    }
  }
  joining.client->reply(reached > 0 ? "" : failures + "the agent keeps trying", join_reply(reached));
  return true;
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const ListMembers& list) {
  std::vector<Packed> out;
  for (const auto& [name, member] : members()) {
    if (list.patterns.matches(name, member)) out.push_back(pack_member(name, member));
  }
  client->reply("", pack_map({{"Members", pack_array(out)}}));
}

void Commands::run(const Client& client, std::uint64_t seq, const Subscribe& subscribe) {
  client->reply(error_of(streams_.subscribe(client, seq, subscribe.triggers)));
}

void Commands::run(const Client& client, std::uint64_t seq, const Monitor& monitor) {
  client->reply(error_of(streams_.monitor(client, seq, monitor.level)));
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const Stop& stop) {
  streams_.stop(client, stop.stream);
  client->reply("");
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const Respond& respond) {
  client->reply(error_of(streams_.respond(client, respond.id, respond.payload)));
}

// The route for queries streams only to the admin socket, so this begins the operation itself.
void Commands::run(const Client& client, std::uint64_t seq, const Ask& ask) {
  if (asking_.size() == kAskedMax) return client->reply("too many queries are under way; try again when one has ended");
  const MemberList all = members();
  // Serf's default: 16 gossip intervals for each digit of the number of members.
  const auto digits = static_cast<int>(std::to_string(all.size()).size());
  const auto usual = std::chrono::ceil<std::chrono::milliseconds>(gossip_interval_ * 16 * digits);
  // Every node answers the round trip query itself, so a ping runs no handler, as in Serf.
  const bool is_ping = ask.name == kPingQuery;
  const Question question{.name = is_ping ? std::string(kRoundTripQuery) : ask.name,
                          .payload = is_ping ? ByteVector{} : to_vector(as_bytes(ask.payload)),
                          .timeout = ask.timeout > 0ms ? ask.timeout : usual,
                          .of = select_members(all, ask.names, ask.tags),
                          .wants_large_answers = true};
  const auto asking = std::make_shared<Asking>(Asking{client, seq, ask.wants_acks, runtime_.now() + question.timeout});
  const auto sink = [asking](const OperationNews& news) {
    if (const auto* const result = std::any_cast<QueryNews>(&news.result)) on_query_news(*asking, *result);
  };
  const Fallible<void> asked = runtime_.begin(SendQuery::of(question), sink);
  if (!std::exchange(asking->has_replied, true)) client->reply(error_of(asked));
  if (asked) asking_.push_back(asking);
}

void Commands::on_query_news(Asking& asking, const QueryNews& news) {
  if (!std::exchange(asking.has_replied, true)) asking.client->reply("");  // this node answers within `begin`
  asking.is_over = news.is_over;
  if (news.is_over) return;
  const std::string from = news.pool.empty() ? news.member : news.pool + "/" + news.member;
  if (asking.wants_acks && asking.acked.insert(from).second) {
    asking.client->send_record(asking.seq, query_record("ack", from));
  }
  if (news.status == AnswerStatus::answered && !news.data().empty()) {
    asking.client->send_record(asking.seq, query_record("response", from, news.data()));
  }
}

void Commands::run(const Client& client, std::uint64_t /*seq*/, const GetStats& /*stats*/) {
  const StatusView status = admin_.view();
  const MemberList all = members();
  const auto count = [&all](std::string_view word) {
    return std::to_string(std::count_if(all.begin(), all.end(), [word](auto& m) { return m.second.status == word; }));
  };
  std::map<std::string, std::string> scripts;
  for (const Handler& handler : handlers_) {
    std::string command;
    for (const std::string& word : handler.command) command += (command.empty() ? "" : " ") + word;
    for (const Trigger& trigger : handler.on) scripts[trigger.text()] = command;
  }
  std::map<std::string, std::string> cluster{{"members", std::to_string(all.size())},
                                             {"failed", count("failed")},
                                             {"left", count("left")},
                                             {"health_score", std::to_string(status.stats.health)},
                                             {"encrypted", "true"}};
  // Typed clients require each of Serf's keys, also those that mean nothing here.
  for (const char* const key :
       {"member_time", "event_time", "query_time", "intent_queue", "event_queue", "query_queue", "coordinate_resets"}) {
    cluster[key] = "0";
  }
  const Packed program = pack_texts({{"os", "linux"},
                                     {"arch", kArchitecture},
                                     {"version", "quorumor " + std::string(status.version)},
                                     {"cpu_count", std::to_string(std::thread::hardware_concurrency())},
                                     {"max_procs", "0"},
                                     {"goroutines", "0"}});
  client->reply("", pack_map({{"agent", pack_texts({{"name", status.name}})},
                              {"runtime", program},
                              {"serf", pack_texts(cluster)},
                              {"tags", pack_texts(status.tags)},
                              {"event_handlers", pack_texts(scripts)}}));
}

// As in Serf, this node always has a coordinate. It is the origin until it has settled.
void Commands::run(const Client& client, std::uint64_t /*seq*/, const GetCoordinate& wanted) {
  const MemberList all = members();
  const auto member = all.find(wanted.name);
  const auto known = member == all.end() ? std::nullopt : runtime_.core().read(PositionOf{member->second.id});
  const Position position = known.value_or(Position{});
  static_assert(Position::kDimensions <= kSerfDimensions);
  std::vector<Packed> point(kSerfDimensions, pack_real(0));
  for (std::size_t i = 0; i < Position::kDimensions; ++i) point[i] = pack_real(position.point[i] / 1e6);
  const Packed coordinate = pack_map({{"Vec", pack_array(point)},
                                      {"Error", pack_real(known ? 0 : kUnsettledError)},
                                      {"Adjustment", pack_real(0)},
                                      {"Height", pack_real(position.height / 1e6)}});
  const bool is_self = wanted.name == runtime_.credential().name;
  client->reply("", pack_map({{"Coord", coordinate}, {"Ok", pack_flag(known || is_self)}}));
}

void Commands::on_tick() {
  streams_.on_tick();
  std::erase_if(leaving_, [](const Client& client) { return client->is_closed(); });
  std::erase_if(asking_, [this](const std::shared_ptr<Asking>& asking) {
    const bool is_done = asking->is_over && runtime_.now() >= asking->until;
    if (is_done) asking->client->send_record(asking->seq, query_record("done"));
    return is_done || asking->client->is_closed();
  });
  if (joining_.empty()) return;
  const std::vector<SeedStatus> seeds = admin_.view().seeds;
  std::erase_if(joining_, [&](const Joining& one) { return one.client->is_closed() || reply_if_settled(one, seeds); });
}

void Commands::finish() {
  streams_.send_member_events();
  on_tick();
  for (const Client& client : std::exchange(leaving_, {})) client->reply("");
}

}  // namespace quorumor::serf
