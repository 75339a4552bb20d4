# A deterministic world around the core: virtual time, a network, disks, stories as text, traces.
quorumor_room(sim/world LINKS quorumor_node_core quorumor_sim_disk quorumor_sim_net)
