// The ground truth of a run: which members lie, and what was done to which member and when. Checkers and measures
// compare the members' views with it. Only the runner writes it, as it acts. Not thread-safe.
#pragma once

#include "base/time.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor::sim {

enum class Fault : std::uint8_t {
  none,
  crash,  // its process ended without a leave
  pause,  // its process is stopped
  leave,  // it left by itself
  cut,    // some link of its own is cut, flip-flops, or loses more than the bounds allow
  skew    // its wall clock is off
};

// Begins the runner's note that the operator has waited in vain for something that the manual promises.
inline constexpr std::string_view kOverdue = "overdue: ";

// The runner's notes that the operator gives a planned order of the root, and that a thief has got an order's list.
inline constexpr std::string_view kPlannedOrder = "planned succession", kListLeaked = "the thief gets the list";
// The note of a planned order names the node at which `apply` has accepted it, or no node if the operator forces it.
// This one says that a proposal lacks a voter of its node's view, although that voter stays.
inline constexpr std::string_view kVoterDropped = "proposes to drop a voter";

class Cast {
 public:
  using Index = std::size_t;

  struct Role {
    bool byzantine = false;  // from the beginning to the end of the run
    bool is_twin = false;    // a liar's second machine; its adversary starts and stops it, so `running` stays false
    bool is_thief = false;   // admitted with a stolen authority key; `running` stays false as well
    // In a term whose authority key has leaked. The thief can make such a member do and believe almost anything.
    bool is_captive = false;
    bool is_victim = false;              // a thief has revoked, stopped, force-left or renewed it
    std::set<std::string> forged_names;  // that a thief has signed for it
    bool running = false;
    bool paused = false;
    bool blocked = false;       // it handles no message, but its timers run; still a reader
    bool left = false;          // by its own leave, this boot
    bool revoked = false;       // by the authority, for ever
    bool is_discarded = false;  // the machine and its disk are gone for good
    bool is_gateway = false;    // its process is also a member of the far pool
    bool disturbed = false;     // some fault has touched it in this run: not "healthy" in Lifeguard's sense
    // Some fault was aimed at it: it crashed, paused, was blocked, or was a link's smaller side.
    bool at_fault = false;
    std::optional<Instant> started_at;    // of the present boot
    std::optional<Instant> stopped_at;    // crash or end of leave; empty while it runs
    std::optional<Instant> resumed_at;    // end of the last pause
    std::optional<Instant> unblocked_at;  // end of the last block
    std::optional<Instant> disturbed_at;  // when a fault last began or ended
    unsigned boots = 0;
  };

  explicit Cast(std::size_t n = 0) : roles_(n) {}

  std::size_t size() const noexcept { return roles_.size(); }
  const Role& operator[](Index i) const { return roles_[i]; }
  std::size_t byzantine() const noexcept { return byzantine_; }
  // Promises are made to and about such members.
  bool is_honest(Index i) const { return !roles_[i].byzantine && !roles_[i].is_captive; }
  // Running, not paused, honest, not revoked: only the views of such members count.
  bool is_reader(Index i) const {
    const Role& role = roles_[i];
    return role.running && !role.paused && is_honest(i) && !role.revoked;
  }
  std::uint32_t stolen_term() const noexcept { return stolen_term_; }  // the last one; 0: no key has leaked
  // As sim/run/operator.h defines it.
  bool is_calm_since(Instant since) const noexcept { return calm_since_ && *calm_since_ <= since; }
  // True if an attack beyond the defenses has aimed at this member at any time since then.
  bool is_attacked_since(Index i, Instant since) const;

  // --- for the runner ---
  Index add();        // the next machine
  Index add_twin();   // the next machine; its identity is a liar's, and is not counted again
  Index add_thief();  // the next machine; it does not count among the liars that a quorum must tolerate
  void corrupt(Index i);
  void steal(std::uint32_t term);  // requires: it is the newest
  void note_term(Index i, std::uint32_t term) { roles_[i].is_captive = term <= stolen_term_; }
  void make_victim(Index i, std::string forged_name) {
    roles_[i].is_victim = true;
    roles_[i].forged_names.insert(std::move(forged_name));
  }
  void set_calm_since(std::optional<Instant> since) { calm_since_ = since; }
  void revoke(Index i) { roles_[i].revoked = true; }
  void discard(Index i) { roles_[i].is_discarded = true; }
  void make_gateway(Index i) { roles_[i].is_gateway = true; }
  void note_started(Index i, Instant at);
  void note_stopped(Index i, Instant at, Fault why);
  void note_paused(Index i, bool paused, Instant at);
  void note_blocked(Index i, bool blocked, Instant at);
  void note_disturbed(Index i, Instant at);  // its links, its clock
  void note_at_fault(Index i) { roles_[i].at_fault = true; }
  // `attack` is the runner's number for it. No targets: all members.
  void begin_attack(std::size_t attack, std::vector<Index> targets) { attacks_[attack] = {std::move(targets), {}}; }
  void end_attack(std::size_t attack, Instant at);

 private:
  struct Attack {
    std::vector<Index> targets;
    std::optional<Instant> ended_at;
  };
  void note_held_up(Index i, bool& is, std::optional<Instant>& ended_at, bool will_be, Instant at);

  std::vector<Role> roles_;
  std::map<std::size_t, Attack> attacks_;
  std::size_t byzantine_ = 0;
  std::uint32_t stolen_term_ = 0;
  std::optional<Instant> calm_since_;
};

}  // namespace quorumor::sim
