quorumor_room(sim/measure
  SOURCES convictions.cpp costs.cpp counter_names.cpp detection.cpp events.cpp failures.cpp informed.cpp joins.cpp load.cpp measures.cpp partners.cpp result.cpp
    states.cpp
  LINKS quorumor_sim_check quorumor_sim_scenario)
