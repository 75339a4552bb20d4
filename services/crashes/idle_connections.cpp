#include "services/crashes/idle_connections.h"

#include "membership/parts/routing/paths.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void IdleConnections::start(Connections& connections) {
  connections_ = &connections;
  connections.add_user(*this);
}

std::size_t IdleConnections::count(Role role) const noexcept {
  return static_cast<std::size_t>(std::ranges::count(entries_, role, &Entry::role));
}

bool IdleConnections::is_connected_to(const NodeId& peer) const noexcept {
  return std::ranges::any_of(entries_,
                             [&](const Entry& entry) { return entry.peer == peer && entry.connection->is_open(); });
}

bool IdleConnections::leads_to_process_of(const Member& member) const noexcept {
  return member.core && std::ranges::any_of(entries_, [&](const Entry& entry) {
           return entry.peer == member.id() && entry.generation == member.core->core.at.generation &&
                  entry.connection->is_open();
         });
}

// Closes the matching connections without notifying the listener: on_closed no longer finds their entries.
template <class Predicate>
void IdleConnections::close_if(const Predicate& predicate) {
  for (auto entry = std::ranges::find_if(entries_, predicate); entry != entries_.end();
       entry = std::ranges::find_if(entries_, predicate)) {
    Connection& connection = *entry->connection;
    entries_.erase(entry);
    connections_->close(connection);
  }
}

// --- choosing ---

bool IdleConnections::can_be_watched(const Member& member) const {
  return &member != s_.self && member.counts() && !member.is_failed() && member.core && member.body &&
         is_plainly_reached(s_, member) && endpoint_of(s_, member);
}

bool IdleConnections::comes_before(const NodeId& a, const NodeId& b) const {
  return std::pair(a < s_.id(), a) < std::pair(b < s_.id(), b);
}

// The delay lets a growing list settle, so a mass start causes few handshakes.
void IdleConnections::on_member(const Member& member) {
  const NodeId id = member.id();
  const bool may_be_successor = is_dialling_ && (!successor_ || !comes_before(*successor_, id));
  if (may_be_successor || is_connected_to(id)) keep_earlier(due_, s_.now + s_.config.probe_interval);
}

void IdleConnections::set_dialling(bool is_dialling) {
  if (std::exchange(is_dialling_, is_dialling) != is_dialling) keep_earlier(due_, s_.now + s_.config.probe_interval);
}

void IdleConnections::choose_successor() {
  const Member* best = nullptr;
  for (const Member* const member : s_.table.all()) {
    if ((best == nullptr || comes_before(member->id(), best->id())) && can_be_watched(*member)) best = member;
  }
  if (best == nullptr) return successor_.reset();
  if (successor_ == best->id() && successor_generation_ == best->core->core.at.generation) return;
  successor_ = best->id();
  successor_generation_ = best->core->core.at.generation;
  dial_backoff_.reset();
  dial_at_ = s_.now;
}

void IdleConnections::on_timer() {
  if (!due_ || s_.now < *due_) return;
  due_.reset();
  is_dialling_ ? choose_successor() : successor_.reset();
  close_if([this](const Entry& entry) {
    const Member* const peer = s_.table.find(entry.peer);
    if (peer == nullptr || !peer->is_live() || peer->is_failed()) return true;
    return peer->core->core.at.generation != entry.generation ||
           (entry.role == Role::dialled && entry.peer != successor_);
  });
  if (!successor_ || count(Role::dialled) > 0 || is_connected_to(*successor_)) return;
  if (s_.now < dial_at_) return keep_earlier(due_, dial_at_);
  const Member& successor = *s_.table.find(*successor_);
  if (const auto at = endpoint_of(s_, successor)) dial(successor, *at, Role::dialled);
  if (count(Role::dialled) == 0) back_off();
}

void IdleConnections::back_off() {
  dial_at_ = s_.now + dial_backoff_.next(Backoff::doubling(s_.config.probe_interval, kDoublingsMax));
  keep_earlier(due_, dial_at_);
}

// --- connecting ---

void IdleConnections::dial(const Member& member, const Endpoint& at, Role role) {
  Connection* const connection =
      connections_ != nullptr ? connections_->dial(at, *this, /*may_tunnel=*/false) : nullptr;
  if (connection != nullptr) entries_.push_back({connection, role, member.id(), member.core->core.at.generation});
}

// The server closes the previous connection when it admits the new one.
void IdleConnections::reopen() {
  const auto found = std::ranges::find(entries_, Role::dialled, &Entry::role);
  if (found == entries_.end() || !found->connection->is_open()) return;
  Connection* const next = connections_->dial(found->connection->endpoint, *this, /*may_tunnel=*/false);
  if (next == nullptr) return;
  const Entry successor{next, Role::dialled, found->peer, found->generation};
  found->role = Role::replaced;
  found->connection->deadline = next->deadline;
  entries_.push_back(successor);
}

void IdleConnections::test_dial(const Member& member, const Endpoint& at) {
  if (count(Role::test) < kTestsMax) dial(member, at, Role::test);
}

// The handshake's usual deadline stays in force until on_open lifts it.
void IdleConnections::send_hello(Connection& connection) {
  Hello hello;
  hello.watch = true;  // marks an idle connection
  // These exempt the connection from the limits on the lifetime and the number of streams.
  connection.is_lasting = connection.is_idle = true;
  connections_->append_hello(connection, hello);
  connections_->send(connection);
}

void IdleConnections::on_connected(Connection& connection) {
  const Entry entry = *std::ranges::find(entries_, &connection, &Entry::connection);
  if (entry.role != Role::test) return send_hello(connection);
  close_if([&](const Entry& other) { return other.connection == &connection; });
  listener_.on_test_connected(entry.peer);
}

// Whether there is room for a member that has dialled this node. Its new connection replaces its earlier one.
bool IdleConnections::admits(const Credential& peer, const Hello& /*hello*/) {
  close_if([&](const Entry& entry) { return entry.role == Role::accepted && entry.peer == peer.id; });
  const Member* const member = s_.table.find(peer.id);
  return member != nullptr && member->core && count(Role::accepted) < kAcceptedMax;
}

void IdleConnections::on_open(Connection& connection, const Hello& hello) {
  const Member* const peer = s_.table.find(connection.peer.id);
  if (peer == nullptr || !peer->core) return connections_->close(connection);
  if (connection.is_inbound()) {
    entries_.push_back({&connection, Role::accepted, peer->id(), peer->core->core.at.generation});
    send_hello(connection);
  } else if (!hello.watch || std::ranges::find(entries_, &connection, &Entry::connection)->peer != peer->id()) {
    return connections_->close(connection);
  }
  connection.deadline = Instant::max();
  on_member(*peer);
}

void IdleConnections::on_frame(Connection& connection, Bytes /*frame*/) {
  connections_->refuse(connection, Refusal::malformed);
}

void IdleConnections::on_closed(Connection& connection) {
  const auto found = std::ranges::find(entries_, &connection, &Entry::connection);
  if (found == entries_.end()) return;
  const Entry entry = *found;
  entries_.erase(found);
  if (entry.role == Role::replaced) return keep_earlier(due_, s_.now + s_.config.probe_interval);
  const bool was_open = connection.deadline == Instant::max();  // on_open has lifted the deadline
  if (entry.role != Role::test && entry.peer == successor_) {
    if (was_open && s_.now >= connection.began + kStablePeriods * s_.config.probe_interval) dial_backoff_.reset();
    back_off();
  }
  if (was_open) listener_.on_connection_lost(entry.peer);
  if (connection.was_refused) listener_.on_dial_refused(entry.peer, connection.endpoint);
}

}  // namespace quorumor
