#include "agent/serf/streams.h"

#include "base/text.h"
#include "node/api/json/objects.h"
#include "services/events/operations.h"

#include <boost/json/parse.hpp>

#include <algorithm>

namespace quorumor::serf {
namespace {

constexpr Duration kMembersInterval = 1s;  // not every change of the table has a notice
constexpr std::uint64_t kEarlierLines = 512;
constexpr std::pair<LogLevel, const char*> kLevelWords[] = {{LogLevel::debug, "DEBUG"},
                                                            {LogLevel::info, "INFO"},
                                                            {LogLevel::warning, "WARN"},
                                                            {LogLevel::error, "ERR"}};

bool is_same_query(const Delivery& a, const Delivery& b) {
  return a.id == b.id && a.generation == b.generation && a.sequence == b.sequence && a.origin_pool == b.origin_pool;
}

std::string_view status_after(Event::Kind change) {
  if (change == Event::Kind::member_failed) return "failed";
  if (change == Event::Kind::member_left) return "left";
  return change == Event::Kind::member_forgotten ? "none" : "alive";
}

}  // namespace

MemberList list_members(const NodeCore& core, bool is_node_leaving) {
  MemberList out;
  core.for_each_member([&](const MemberView& member) { add_member(out, member, is_node_leaving); });
  return out;
}

Fallible<void> ClientStreams::add(Stream stream) {
  std::size_t held = 0;
  for (const Stream& other : streams_) {
    if (other.client != stream.client) continue;
    if (other.triggers.empty() && stream.triggers.empty()) return fail("Monitor already exists");
    if (other.seq == stream.seq) return fail("Stream with given sequence exists");
    ++held;
  }
  if (held == kOfClientMax) return fail("a connection has at most " + std::to_string(held) + " streams; stop one");
  streams_.push_back(std::move(stream));
  return success();
}

Fallible<void> ClientStreams::subscribe(const Client& client, std::uint64_t seq, std::vector<Trigger> triggers) {
  send_member_events();  // earlier changes are not for this stream
  return add({client, seq, std::move(triggers)});
}

Fallible<void> ClientStreams::monitor(const Client& client, std::uint64_t seq, LogLevel level) {
  return add({.client = client, .seq = seq, .level = level, .last_line = log_.newest() - kEarlierLines});
}

void ClientStreams::stop(const Client& client, std::uint64_t seq) {
  std::erase_if(streams_, [&](const Stream& stream) { return stream.client == client && stream.seq == seq; });
}

std::vector<const ClientStreams::Stream*> ClientStreams::wanting(const Report& event) const {
  const auto matches = [&event](const Trigger& trigger) { return trigger.matches(event, Vocabulary::serf); };
  std::vector<const Stream*> out;
  for (const Stream& stream : streams_) {
    if (std::any_of(stream.triggers.begin(), stream.triggers.end(), matches)) out.push_back(&stream);
  }
  return out;
}

void ClientStreams::on_event(const Report& report) {
  if (!report.is_delivery()) {
    roster_.on_notice(report.notice());
    if (!serf_word(report).empty()) roster_due_ = {};
    return;
  }
  const Delivery& event = report.delivery();
  const bool is_query = event.kind == Delivery::Kind::query;
  if (!is_query && event.kind != Delivery::Kind::user_event) return;
  const std::uint64_t number = ++(is_query ? last_query_ : last_event_);
  const std::vector<const Stream*> streams = wanting(event);
  if (streams.empty()) return;
  PackedFields fields{{"Event", pack_text(serf_word(event))},
                      {"LTime", pack_number(number)},
                      {"Name", pack_text(event.topic)}};
  fields.emplace_back("Payload", pack_bytes(as_text(event.data())));
  fields.emplace_back(is_query ? "ID" : "Coalesce", is_query ? pack_number(number) : pack_flag(false));
  const Payload record = make_payload(pack_map(fields).bytes);
  for (const Stream* stream : streams) stream->client->send_record(stream->seq, record);
  if (!is_query) return;

  if (queries_.size() == kQueriesMax) release(queries_.begin());
  const auto left =
      std::clamp<std::chrono::milliseconds>(event.sent_at + event.ttl - runtime_.wall_now(), 0s, event.ttl);
  WaitingQuery& waiting = queries_[number];
  waiting = {.event = event, .until = runtime_.now() + left * 9 / 10 - kTick};
  for (const Stream* stream : streams) waiting.clients.push_back(stream->client);
}

void ClientStreams::on_handler_answer(const Delivery& query, AnswerStatus status, Bytes payload) {
  const auto is_this = [&query](const auto& entry) { return is_same_query(entry.second.event, query); };
  const auto waiting = std::find_if(queries_.begin(), queries_.end(), is_this);
  if (waiting == queries_.end() || status == AnswerStatus::working)
    return runtime_.begin_if_open(SendAnswer{query, status, make_payload(payload)});
  if (waiting->second.clients.empty()) return;  // a client has responded
  waiting->second.held.emplace(status, to_vector(payload));
  if (status == AnswerStatus::answered && !payload.empty()) {
    release(waiting);
  } else {
    runtime_.begin_if_open(SendAnswer{query, AnswerStatus::working});
  }
}

// The entry stays, so that a handler's later answer cannot replace this one on its way.
Fallible<void> ClientStreams::respond(const Client& client, std::uint64_t id, std::string_view payload) {
  const auto found = queries_.find(id);
  if (found == queries_.end() || std::count(found->second.clients.begin(), found->second.clients.end(), client) == 0) {
    return fail("No pending queries matching ID");
  }
  found->second.clients.clear();
  found->second.held.reset();
  runtime_.begin_if_open(SendAnswer{found->second.event, AnswerStatus::answered, make_payload(as_bytes(payload))});
  return success();
}

// The answer is posted, because it could cause events while a caller iterates.
ClientStreams::WaitingQueries::iterator ClientStreams::release(WaitingQueries::iterator query) {
  if (const auto& held = query->second.held) {
    runtime_.run_as_sink([&] {
      runtime_.begin_if_open(SendAnswer{query->second.event, held->first, make_payload(held->second)});
    });
  }
  return queries_.erase(query);
}

void ClientStreams::on_tick() {
  const auto is_closed = [](const Client& client) { return client->is_closed(); };
  std::erase_if(streams_, [&](const Stream& stream) { return is_closed(stream.client); });
  for (auto query = queries_.begin(); query != queries_.end();) {
    const std::vector<Client>& clients = query->second.clients;
    const bool is_abandoned = !clients.empty() && std::all_of(clients.begin(), clients.end(), is_closed);
    query = is_abandoned || runtime_.now() >= query->second.until ? release(query) : std::next(query);
  }
  bool has_subscriber = false;
  for (Stream& stream : streams_) {
    if (stream.triggers.empty()) send_lines(stream);
    has_subscriber = has_subscriber || !stream.triggers.empty();
  }
  if (has_subscriber && runtime_.now() >= roster_due_) send_member_events();
}

void ClientStreams::send_lines(Stream& monitor) {
  const std::uint64_t first = log_.next_after(monitor.last_line);
  monitor.last_line = log_.newest();
  for (std::uint64_t number = first; number <= monitor.last_line && !monitor.client->is_closed(); ++number) {
    boost::system::error_code ignored;
    const auto line = api::from_json<api::LogLine>(boost::json::parse(log_.line(number), ignored));
    for (const auto& [level, word] : kLevelWords) {
      if (level < monitor.level || line.level != to_string(level)) continue;
      const std::string text = line.time + " [" + word + "] agent: " + one_line(line.message);
      monitor.client->send_record(monitor.seq, make_payload(pack_map({{"Log", pack_text(text)}}).bytes));
    }
  }
}

void ClientStreams::send_member_events() {
  const auto changes = roster_.update([this](const MemberRoster::Visit& v) { runtime_.core().for_each_member(v); });
  roster_due_ = runtime_.now() + (roster_.expects_join() ? kTick : kMembersInterval);
  if (changes.empty()) return;
  MemberList present = list_members(runtime_.core(), false);
  std::vector<Packed> members;
  for (auto change = changes.begin(); change != changes.end(); ++change) {
    const std::string& name = change->member.name;
    const std::string_view status = status_after(change->kind);
    ListedMember& member = announced_[name];
    if (status == "alive") member = present[name];
    member.status = status;
    members.push_back(pack_member(name, member));
    if (change->kind == Event::Kind::member_forgotten) announced_.erase(name);
    if (change + 1 != changes.end() && (change + 1)->kind == change->kind) continue;  // one record has them all

    Event event;
    event.kind = change->kind;
    const Packed record = pack_map({{"Event", pack_text(serf_word(event))}, {"Members", pack_array(members)}});
    const Payload shared = make_payload(record.bytes);
    for (const Stream* stream : wanting(event)) stream->client->send_record(stream->seq, shared);
    members.clear();
  }
}

}  // namespace quorumor::serf
