quorumor_room(sim/check
  SOURCES agreed.cpp announce.cpp checker.cpp convicted.cpp coordinates.cpp crash_is_failed.cpp delivered_once.cpp drawn.cpp
    evicted.cpp false_death.cpp heard_is_alive.cpp least_quorum.cpp liveness.cpp
    malformed.cpp memory_bound.cpp on_disk.cpp oversize.cpp reflection.cpp replay.cpp retirements.cpp signed_claims.cpp
    signed_records.cpp trace.cpp unheard.cpp witnesses.cpp wakings.cpp
  LINKS quorumor_sim_cast)
