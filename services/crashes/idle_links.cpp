#include "services/crashes/idle_links.h"

#include "membership/parts/paths.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void IdleLinks::start(Connections& connections) {
  connections_ = &connections;
  connections.add_user(*this);
}

std::size_t IdleLinks::count(Role role) const noexcept {
  return static_cast<std::size_t>(std::ranges::count(links_, role, &Link::role));
}

bool IdleLinks::is_linked(const NodeId& peer) const noexcept {
  return std::ranges::any_of(links_, [&](const Link& link) { return link.peer == peer && link.connection->is_open(); });
}

// The listener hears nothing of these.
template <class Predicate>
void IdleLinks::close_if(const Predicate& predicate) {
  for (auto link = std::ranges::find_if(links_, predicate); link != links_.end();
       link = std::ranges::find_if(links_, predicate)) {
    Connection& connection = *link->connection;
    links_.erase(link);
    connections_->close(connection);
  }
}

// --- choosing ---

// An older release would take the hello for the start of a sync.
bool IdleLinks::can_be_watched(const Member& member) const {
  return &member != s_.self && member.counts() && !member.is_failed() && member.core && member.body &&
         has_all(member.body->features, kProtocol3) && is_plainly_reached(s_, member) && endpoint_of(s_, member);
}

bool IdleLinks::comes_before(const NodeId& a, const NodeId& b) const {
  return std::pair(a < s_.id(), a) < std::pair(b < s_.id(), b);
}

// The delay lets a growing list settle, so a mass start causes few handshakes.
void IdleLinks::on_member(const Member& member) {
  const NodeId id = member.id();
  const bool may_be_successor = is_dialling_ && (!successor_ || !comes_before(*successor_, id));
  if (may_be_successor || is_linked(id)) keep_earlier(due_, s_.now + s_.config.probe_interval);
}

void IdleLinks::set_dialling(bool is_dialling) {
  if (std::exchange(is_dialling_, is_dialling) != is_dialling) keep_earlier(due_, s_.now + s_.config.probe_interval);
}

void IdleLinks::choose_successor() {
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

void IdleLinks::on_timer() {
  if (!due_ || s_.now < *due_) return;
  due_.reset();
  is_dialling_ ? choose_successor() : successor_.reset();
  close_if([this](const Link& link) {
    const Member* const peer = s_.table.find(link.peer);
    if (peer == nullptr || !peer->is_live() || peer->is_failed()) return true;
    return peer->core->core.at.generation != link.generation || (link.role == Role::dialled && link.peer != successor_);
  });
  if (!successor_ || count(Role::dialled) > 0 || is_linked(*successor_)) return;
  if (s_.now < dial_at_) return keep_earlier(due_, dial_at_);
  const Member& successor = *s_.table.find(*successor_);
  if (const auto at = endpoint_of(s_, successor)) dial(successor, *at, Role::dialled);
  if (count(Role::dialled) == 0) back_off();
}

void IdleLinks::back_off() {
  dial_at_ = s_.now + dial_backoff_.next(Backoff::doubling(s_.config.probe_interval, kDoublingsMax));
  keep_earlier(due_, dial_at_);
}

// --- connecting ---

void IdleLinks::dial(const Member& member, const Endpoint& at, Role role) {
  Connection* const connection = connections_ != nullptr ? connections_->dial(at, *this, false) : nullptr;
  if (connection != nullptr) links_.push_back({connection, role, member.id(), member.core->core.at.generation});
}

// The server closes the previous connection when it admits the new one.
void IdleLinks::reopen() {
  const auto found = std::ranges::find(links_, Role::dialled, &Link::role);
  if (found == links_.end() || !found->connection->is_open()) return;
  Connection* const next = connections_->dial(found->connection->endpoint, *this, false);
  if (next == nullptr) return;
  const Link successor{next, Role::dialled, found->peer, found->generation};
  found->role = Role::replaced;
  found->connection->deadline = next->deadline;
  links_.push_back(successor);
}

void IdleLinks::test(const Member& member, const Endpoint& at) {
  if (count(Role::test) < kTestsMax) dial(member, at, Role::test);
}

// Until the peer has authenticated, the core's deadline applies.
void IdleLinks::send_hello(Connection& connection) {
  Hello wishes;
  wishes.watch = true;
  connection.is_lasting = connection.is_idle = true;
  connections_->append_hello(connection, wishes);
  connections_->send(connection);
}

void IdleLinks::on_connected(Connection& connection) {
  const Link link = *std::ranges::find(links_, &connection, &Link::connection);
  if (link.role != Role::test) return send_hello(connection);
  close_if([&](const Link& other) { return other.connection == &connection; });
  listener_.on_test_connected(link.peer);
}

bool IdleLinks::admits(const Credential& peer, const Hello& /*hello*/) {
  close_if([&](const Link& link) { return link.role == Role::accepted && link.peer == peer.id; });
  const Member* const member = s_.table.find(peer.id);
  return member != nullptr && member->core && count(Role::accepted) < kAcceptedMax;
}

void IdleLinks::on_open(Connection& connection, const Hello& hello) {
  const Member* const peer = s_.table.find(connection.peer.id);
  if (peer == nullptr || !peer->core) return connections_->close(connection);
  if (connection.is_inbound()) {
    links_.push_back({&connection, Role::accepted, peer->id(), peer->core->core.at.generation});
    send_hello(connection);
  } else if (!hello.watch || std::ranges::find(links_, &connection, &Link::connection)->peer != peer->id()) {
    return connections_->close(connection);
  }
  connection.deadline = Instant::max();
  on_member(*peer);
}

void IdleLinks::on_frame(Connection& connection, Bytes /*frame*/) {
  connections_->refuse(connection, Refusal::malformed);
}

void IdleLinks::on_closed(Connection& connection) {
  const auto found = std::ranges::find(links_, &connection, &Link::connection);
  if (found == links_.end()) return;
  const Link link = *found;
  links_.erase(found);
  if (link.role == Role::replaced) return keep_earlier(due_, s_.now + s_.config.probe_interval);
  const bool was_open = connection.deadline == Instant::max();
  if (link.role != Role::test && link.peer == successor_) {
    if (was_open && s_.now >= connection.began + kStablePeriods * s_.config.probe_interval) dial_backoff_.reset();
    back_off();
  }
  if (was_open) listener_.on_link_lost(link.peer);
  if (connection.was_refused) listener_.on_dial_refused(link.peer, connection.endpoint);
}

}  // namespace quorumor
