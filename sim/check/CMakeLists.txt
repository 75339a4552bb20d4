quorumor_room(sim/check LINKS quorumor_sim_cast)
