# What applications tell each other.
quorumor_room(events
  SOURCES deliveries.cpp event_gaps.cpp event_sequencer.cpp event_store.cpp events.cpp queries.cpp quorum_events.cpp selection.cpp
  LINKS quorumor_membership_state)
