# Probes at others, and what follows from them.
quorumor_room(membership/detect
  SOURCES accuser.cpp address_conflicts.cpp failure_watch.cpp probes.cpp own_leave.cpp probe_cycle.cpp relay_budget.cpp relayer.cpp return_path.cpp
    silence.cpp watch.cpp
  LINKS quorumor_sync)
