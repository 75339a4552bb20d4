quorumor_room(sim/adversary LINKS quorumor_sim_cast)
