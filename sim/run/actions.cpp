// What a scenario does to its cluster.
#include "services/keys/keymaster/commands.h"
#include "services/keys/keymaster/operations.h"
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"

#include <algorithm>
#include <array>

namespace quorumor::sim {

using What = Action::What;

namespace {

constexpr const char* kClockBack = "clock back";  // to the right time

// All but an application's data, and the commands that change no member's place.
bool ends_calm(What what) {
  constexpr std::array kHarmless{What::event,  What::message, What::state, What::rotate,
                                 What::retire, What::renew,   What::reach, What::mend};
  return std::ranges::count(kHarmless, what) == 0;
}

}  // namespace

void Run::note(const std::string& what, Index node) {
  audience_.tell_action(what, node);
  if (options_.trace != nullptr) options_.trace->action(world_.now(), what, node);
}

void Run::later(Duration after, std::function<void()> what) {
  world_.call_at(world_.now() + after, [alive = acting_, what = std::move(what)] {
    if (*alive) what();
  });
}

void Run::schedule(const Action& action) {
  later(action.at, [this, &action] { perform(action); });
}

void Run::perform(const Action& action) {
  if (ends_calm(action.what)) operator_.on_fault(action.lasts ? world_.now() + *action.lasts : Instant::max());
  switch (action.what) {
    case What::crash: on_crash(action); break;
    case What::restart: on_restart(action); break;
    case What::leave: on_leave(action); break;
    case What::pause: on_pause(action); break;
    case What::block: on_block(action); break;
    case What::starve: on_starve(action); break;
    case What::join: on_join(action); break;
    case What::churn: on_churn(action); break;
    case What::cut:
    case What::flip_flop:
    case What::degrade: on_links(action); break;
    case What::mend: on_mend(); break;
    case What::skew: on_skew(action); break;
    case What::event: on_event_sent(action); break;
    case What::rotate:
    case What::retire: on_epochs(action); break;
    case What::revoke: on_revoke(action); break;
    case What::renew: on_renew(action); break;
    case What::fall: on_fall(action); break;
    case What::disk: on_disk(action); break;
    case What::roam: on_roam(action); break;
    case What::renumber: on_renumber(action); break;
    case What::close: on_close(action); break;
    case What::reach: on_reach(action); break;
    case What::message: on_message_sent(action); break;
    case What::state: on_state_changed(action); break;
    case What::order_views: on_order_views(action); break;
    default: QUORUMOR_ASSERT(!is_operation(action.what));
  }
  // The end of the measured time is no part of it.
  const Duration next = world_.now() - stage_.began + action.every.value_or(scenario_.duration);
  const bool again = next < scenario_.duration && (!action.until || next <= *action.until);
  if (again) later(*action.every, [this, &action] { perform(action); });
}

void Run::on_crash(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    if (!world_.is_running(i)) continue;
    stop_member(i, Fault::crash);
    if (action.lasts)
      later(*action.lasts, [this, i] {
        if (!world_.is_running(i)) start_member(i);
      });
  }
}

void Run::on_restart(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::stopped, rng_)) {
    if (world_.is_running(i)) continue;
    if (action.wipe) {
      world_.wipe_disk(i);
      note("wipe", i);
    }
    start_member(i);
  }
}

void Run::on_leave(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    if (!world_.is_running(i) || cast_[i].paused) continue;
    leave_member(i);
  }
}

void Run::on_pause(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    if (!world_.is_running(i) || cast_[i].paused) continue;
    set_pause(i, true);
    later(*action.lasts, [this, i] {
      if (cast_[i].paused) set_pause(i, false);  // else it crashed meanwhile
    });
  }
}

void Run::on_block(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    if (!world_.is_running(i) || world_.is_blocked(i)) continue;
    set_block(i, true);
    later(*action.lasts, [this, i, boot = world_.boot(i)] {
      if (cast_[i].blocked && world_.boot(i) == boot) set_block(i, false);
    });
  }
}

void Run::on_starve(const Action& action) {
  const auto entry = starved_.emplace(&action, pick(action.who, world_, cast_, Eligible::any, rng_));
  share_host();
  if (!action.lasts) return;
  later(*action.lasts, [this, entry] {
    starved_.erase(entry);
    share_host();
  });
}

// To the checkers of deadlines, a starved member is a blocked one.
void Run::share_host() {
  Duration cpu = Duration::max();
  for (const auto& [action, who] : starved_) cpu = std::min(cpu, *action->cpu);
  world_.set_shared_host(cpu, [this](Index i) {
    return std::ranges::any_of(starved_, [i](const auto& entry) {
      return entry.first->who.kind == Picks::Kind::all || std::ranges::count(entry.second, i) != 0;
    });
  });
  for (Index i = 0; i < cast_.size(); ++i) {
    const bool is_held_up = world_.is_on_shared_host(i) || world_.is_blocked(i);
    if (cast_[i].running && cast_[i].blocked != is_held_up) cast_.note_blocked(i, is_held_up, world_.now());
  }
  mark(starved_.empty() ? "starvation ends" : "starve");
}

void Run::on_join(const Action& action) {
  for (std::size_t n = 0; n < action.count; ++n) {
    const Index i = add_member(false);
    cast_.add();
    if (action.peers.kind == Picks::Kind::none) {
      give_seeds(i);
    } else {
      world_.set_seeds(i, pick(action.peers, world_, cast_, Eligible::any, rng_));
    }
    start_member(i);
  }
}

void Run::on_churn(const Action& action) {
  const std::vector<Index> all = pick(action.who, world_, cast_, Eligible::running, rng_);
  if (all.empty()) return;
  const Index i = all[static_cast<std::size_t>(rng_.below(all.size()))];
  if (!world_.is_running(i)) return;
  stop_member(i, Fault::crash);
  later(*action.lasts, [this, i] {
    if (!world_.is_running(i)) start_member(i);
  });
}

NetworkModel::Links Run::links_of(const Action& action) {
  NetworkModel::Links out;
  out.both_ways = !action.one_way;
  out.from = pick(action.who, world_, cast_, Eligible::any, rng_);
  out.to = pick(action.peers, world_, cast_, Eligible::any, rng_);
  if (action.peers.kind != Picks::Kind::none) return out;
  for (Index i = 0; i < world_.size(); ++i) {
    if (!std::binary_search(out.from.begin(), out.from.end(), i)) out.to.push_back(i);
  }
  return out;
}

// One rule for all the links: what is said of them costs as much as there are machines.
void Run::on_links(const Action& action) {
  NetworkModel& network = world_.network();
  auto links = std::make_shared<const NetworkModel::Links>(links_of(action));
  // The few are whom it is about: a hundredth that loses what it is sent makes no suspect of all that send to it.
  const bool few_send = links->from.size() <= links->to.size(), few_hear = links->to.size() <= links->from.size();
  for (const Index i : few_send ? links->from : links->to) cast_.note_at_fault(i);
  for (const Index i : few_hear ? links->to : links->from) cast_.note_at_fault(i);
  for (const Index i : links->from) note(to_string(action.what), i);
  // Both ends are named, or what became of the other one would have no cause.
  for (const Index i : links->to) {
    const bool is_told = std::binary_search(links->from.begin(), links->from.end(), i);
    if (action.peers.kind != Picks::Kind::none && !is_told) note(to_string(action.what), i);
  }
  NetworkModel::RuleId rule = 0;
  if (action.what == What::cut) rule = network.cut(*links, action.rejects);
  if (action.what == What::flip_flop) rule = network.flip_flop(*links, world_.now(), action.open, action.shut);
  if (action.what == What::degrade) rule = network.set_links(*links, action.profile);
  disturb(action, *links);
  if (!action.lasts) return;
  later(*action.lasts, [this, &action, links, rule] {
    world_.network().undo(rule);
    disturb(action, *links);
    mark("mended");
  });
}

void Run::isolate(const std::vector<Index>& group, Duration lasts) {
  NetworkModel::Links links;
  links.both_ways = true;
  links.from = group;
  for (Index other = 0; other < world_.size(); ++other) {
    if (std::ranges::count(group, other) == 0) links.to.push_back(other);
  }
  for (const Index i : group) {
    cast_.note_at_fault(i);
    disturb(i);
    note("cut", i);
  }
  later(lasts, [this, rule = world_.network().cut(links)] {
    world_.network().undo(rule);
    mark("mended");
  });
}

void Run::on_mend() {
  world_.network().mend_all();
  world_.network().clear_exceptions();
  open_ports();
  for (const Index i : links_touched_) cast_.note_disturbed(i, world_.now());
  mark("mend");
}

void Run::on_skew(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    const Duration offset = action.offset.value_or(Duration::zero());
    world_.set_wall_offset_now(i, action.behind ? -offset : offset);
    disturb(i);
    note(offset == Duration::zero() ? kClockBack : "skew", i);
    if (!action.lasts) continue;
    later(*action.lasts, [this, i] {
      world_.set_wall_offset_now(i, Duration::zero());
      note(kClockBack, i);
    });
  }
}

// A keymaster that may not (the minimum interval; nothing to retire) does nothing, and the time line says why. It is
// told before what follows from it.
void Run::on_epochs(const Action& action) {
  std::vector<Index> who = pick(action.who, world_, cast_, Eligible::running, rng_);
  if (action.who.kind == Picks::Kind::none) who = {0};
  for (const Index i : who) {
    if (!world_.is_running(i) || cast_[i].paused) continue;
    world_.act(i, [&](NodeCore& core) -> std::span<const Output> {
      const auto* newest = core.ring().newest_with_key();
      const auto refused = [&](const Failure& why) {
        note(to_string(action.what) + std::string(" refused (") + why.message + ")", i);
        return std::span<const Output>();
      };
      if (newest == nullptr) return refused(to_failure(KeysError::no_ring));
      const auto done = action.what == What::rotate
                            ? core.call(world_.now_of(i), RotateKeys{})
                            : core.call(world_.now_of(i), RetireKeys::of(Epoch{newest->epoch().value - 1}));
      if (!done) return refused(done.error());
      note(to_string(action.what), i);
      return done.value();
    });
  }
}

// Any honest member that runs spreads the record. Where none does, nobody is revoked.
void Run::on_revoke(const Action& action) {
  Picks anybody;
  anybody.kind = Picks::Kind::all;
  for (const Index i : pick(action.who, world_, cast_, Eligible::any, rng_)) {
    std::vector<Index> by = pick(anybody, world_, cast_, Eligible::running, rng_);
    std::erase_if(by, [&](Index b) { return b == i || !cast_.is_reader(b); });
    if (by.empty() || cast_[i].revoked) continue;
    cast_.revoke(i);
    disturb(i);
    note("revoke", i);
    revoke(world_, i, by[static_cast<std::size_t>(rng_.below(by.size()))], {}, newest_serial_of(i));
  }
}

void Run::disturb(Index i) {
  cast_.note_disturbed(i, world_.now());
  links_touched_.insert(i);
}

// A link's fault is both ends'; but where nobody named the other ends, they are simply everybody else, and the fault is
// that of `who`.
void Run::disturb(const Action& action, const NetworkModel::Links& links) {
  if (links.from.empty() || links.to.empty()) return;
  for (const Index i : links.from) disturb(i);
  if (action.peers.kind == Picks::Kind::none) return;
  for (const Index i : links.to) disturb(i);
}

void Run::mark(const std::string& what) { note(what, World::kNobody); }

// --- renewals, by operators and by members that pass a bundle on earlier --------------------------------------------

void Run::on_renew(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::any, rng_)) {
    if (cast_[i].revoked) continue;
    const SignedCredential next = next_credential(world_, i, issued_[i]);
    issued_[i] = next.credential.serial;
    note("renew", i);
    if (action.peers.kind == Picks::Kind::none) {
      install_renewal(i, next);
      continue;
    }
    for (const Index by : pick(action.peers, world_, cast_, Eligible::running, rng_)) {
      if (by != i && world_.is_running(by) && !cast_[by].paused) hand_out(world_, by, next);
    }
    if (action.lasts) later(*action.lasts, [this, i, next] { install_renewal(i, next); });
  }
}

// By its operator. Whoever is revoked meanwhile gets no more of them.
void Run::install_renewal(Index i, const SignedCredential& next) {
  if (!cast_[i].revoked && !cast_[i].paused) install(world_, i, next);
}

// All that was ever issued to it.
Serial Run::newest_serial_of(Index i) const {
  const auto issued = issued_.find(i);
  Serial newest = (cast_[i].is_captive ? world_.ledger_entry(i) : world_.credential(i).credential).serial;
  for (const Hired& h : hired_) newest = std::max(newest, h.adversary->spare_serial(i));
  return issued == issued_.end() ? newest : std::max(issued->second, newest);
}

// --- crashes in the middle of a call, and disks that fail -----------------------------------------------------------

void Run::on_fall(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    if (!world_.is_running(i)) continue;
    Fall fall = action.fall;
    fall.outputs = static_cast<std::size_t>(rng_.below(64));
    note("is to fall", i);
    world_.set_fall(i, fall);
    if (action.lasts)
      falls_last_[i] = *action.lasts;
    else
      falls_last_.erase(i);
  }
}

void Run::on_fallen(Index i) {
  stop_member(i, Fault::crash);
  const auto lasts = falls_last_.find(i);
  if (lasts == falls_last_.end()) return;
  later(lasts->second, [this, i] {
    if (!world_.is_running(i)) start_member(i);
  });
}

void Run::on_disk(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::any, rng_)) {
    if (cast_[i].byzantine) continue;  // a liar starts again whenever it likes, whatever its disk does
    note(action.disk == Disk::Fault::fail ? "disk fails" : "disk loses", i);
    world_.set_disk_fault(i, action.disk);
    // A member that cannot write an order stays in its term, cut off from the others.
    if (action.disk == Disk::Fault::fail && scenario_.has_successions()) cast_.note_disturbed(i, world_.now());
    if (!action.lasts) continue;
    later(*action.lasts, [this, i] {
      note("disk works", i);
      world_.set_disk_fault(i, Disk::Fault::none);
    });
  }
}

void Run::mend_disks() {
  for (Index i = 0; i < world_.size(); ++i) {
    world_.set_fall(i, std::nullopt);
    world_.set_disk_fault(i, Disk::Fault::none);
  }
}

}  // namespace quorumor::sim
