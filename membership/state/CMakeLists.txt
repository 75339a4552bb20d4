# Who is in which state, this node included: the only place where that changes.
quorumor_room(membership/state
  SOURCES absences.cpp causes.cpp local_health.cpp own_renewal.cpp probe_schedule.cpp reaper.cpp renewal_file.cpp self_claim.cpp
    signed_by.cpp standing.cpp transitions.cpp way_back.cpp
  LINKS quorumor_membership_spread)
