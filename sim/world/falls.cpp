// Processes that end in the middle of a call, and disks that fail: what becomes of outputs that do not all happen.
#include "membership/state/renewal_file.h"
#include "membership/table/member_log.h"
#include "node/core/reported_files.h"
#include "node/core/services.h"
#include "services/views/views.h"
#include "sim/world/world_parts.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr Duration kWriteRetry = 10s;  // as the daemon's (node/io/runtime/persister.h)

SignedCredential to_signed_credential(Bytes record) {
  return {to_vector(content_of(record)), signature_of(record), decode_credential(content_of(record)).value()};
}

}  // namespace

void World::set_fall(Index node, std::optional<Fall> fall) { nodes_[node]->fall = fall; }
void World::set_disk_fault(Index node, Disk::Fault fault) { nodes_[node]->disk.set_fault(fault); }
void World::restore_disk(Index node, const Disk& backup, std::optional<Disk::What> kept) {
  nodes_[node]->disk.restore(backup, kept);
}

const Disk& World::disk(Index node) const { return nodes_[node]->disk; }

// How many of these outputs happen before the process ends; nothing if it does not.
std::optional<std::size_t> World::falls_after(Node& node, std::span<const Output> outputs) {
  if (!node.fall || outputs.empty()) return std::nullopt;
  const Fall fall = *node.fall;
  if (fall.during == Fall::During::call) return fall.outputs % (outputs.size() + 1);
  const auto write = std::find_if(outputs.begin(), outputs.end(), [&](const Output& output) {
    const auto* persist = std::get_if<Persist>(&output);
    if (persist == nullptr) return false;
    if (fall.during == Fall::During::vote) return persist->what == slot_of(*Votes::kDeclaration.file);
    return persist->before_sending || fall.during == Fall::During::write;
  });
  if (write == outputs.end()) return std::nullopt;
  if (fall.where == Fall::Where::torn) {
    const Persist& torn = std::get<Persist>(*write);
    node.disk.tear(torn.what, torn.bytes);
  }
  return static_cast<std::size_t>(write - outputs.begin()) + (fall.where == Fall::Where::after ? 1 : 0);
}

// What was under way still runs; it is gone before anything else happens.
void World::fall(Index index) {
  nodes_[index]->fallen = true;
  nodes_[index]->fall.reset();
  fallen_.push_back(index);
}

void World::settle_falls() {
  for (const Index index : std::exchange(fallen_, {})) {
    if (!nodes_[index]->fallen) continue;  // something else has crashed it meanwhile
    if (on_fall_)
      on_fall_(index);
    else
      crash(index);
  }
}

bool World::persist(Index index, const Persist& p) {
  Node& node = *nodes_[index];
  if (p.what == Persist::What::members && !keep_snapshots_) return true;
  ByteVector& owed = node.owed[static_cast<std::size_t>(p.what)];
  // A change of the member list comes behind what is owed of it; everything else replaces that.
  ByteVector bytes = is_member_change(p.bytes) ? owed : ByteVector{};
  bytes.insert(bytes.end(), p.bytes.begin(), p.bytes.end());
  const bool done = node.disk.write(p.what, bytes, p.before_sending || is_reported_file(p.what));
  if (done) owed.clear();
  if (done && p.what == Persist::What::credential) {
    // As the daemon's state directory does: the newer credential takes the place of the bundle.
    const auto renewal = decode_renewal(p.bytes);
    QUORUMOR_ASSERT(renewal.has_value());
    const std::uint32_t term_before = node.term;
    set_bundle(index, to_signed_credential(renewal->credential), renewal->endorsements);
    if (node.term != term_before) node.term_since = now_;
  }
  if (done || p.before_sending) return done;  // the core tries that again by itself, if at all
  const bool waits = std::any_of(node.owed.begin(), node.owed.end(), [](const auto& kind) { return !kind.empty(); });
  owed = std::move(bytes);
  if (!waits) retry_writes_later(index);
  return false;
}

void World::retry_writes_later(Index index) {
  call_at(now_ + kWriteRetry, [this, index, boot = nodes_[index]->boot] {
    Node& node = *nodes_[index];
    if (!node.core || node.boot != boot) return;
    bool failed = false;
    for (std::size_t kind = 0; kind < node.owed.size(); ++kind) {
      ByteVector& owed = node.owed[kind];
      if (owed.empty()) continue;
      const auto what = static_cast<Persist::What>(kind);
      if (!node.disk.write(what, owed, false)) {
        failed = true;
        continue;
      }
      const ByteVector written = std::exchange(owed, {});
      const auto renewal = what == Persist::What::credential ? decode_renewal(written) : std::nullopt;
      if (!renewal) continue;
      // The operator may have installed a newer credential meanwhile.
      const SignedCredential stored = to_signed_credential(renewal->credential);
      if (stored.credential.serial > node.credential.credential.serial)
        set_bundle(index, stored, renewal->endorsements);
    }
    if (failed) retry_writes_later(index);
  });
}

// What is said although the disk refused what had to be there first: to the core, a network that failed.
void World::hold_back(Index index, const Output& output) {
  const auto* request = std::get_if<StreamRequest>(&output);
  if (request == nullptr) return;
  StreamRequest close;
  close.action = StreamRequest::Action::close;
  close.id = request->id;
  send(index, close);
  if (request->action == StreamRequest::Action::close) return;
  const Slot slot = new_slot(index);
  Happening& h = *slots_[slot];
  h.is_stream = true;
  h.stream = request->id;
  h.kind = StreamEvent::Kind::closed;
  h.data.clear();
  schedule(slot, now_);
}

}  // namespace quorumor::sim
