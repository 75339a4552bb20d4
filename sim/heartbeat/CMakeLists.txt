quorumor_room(sim/heartbeat LINKS quorumor_sim_net)
