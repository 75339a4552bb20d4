quorumor_room(sim/disk LINKS quorumor_node_core)
