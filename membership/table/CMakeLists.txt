# What is known of each member, and what is asked of a defense.
quorumor_room(membership/table
  SOURCES event_snapshot.cpp evidence.cpp floors.cpp held.cpp member_log.cpp member_table.cpp muting.cpp precedence.cpp renewal.cpp
    round_trips.cpp snapshot.cpp suspicion.cpp verdicts.cpp
  LINKS quorumor_wire)
