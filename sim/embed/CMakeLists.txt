# What is behind quorumor/fuzz.h: an embedding program as a member of a simulated cluster. Installed as quorumor::fuzz.
quorumor_room(sim/embed COLD LINKS quorumor_node_embed quorumor_sim_world quorumor_sim_memo)
