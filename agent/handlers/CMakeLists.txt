quorumor_room(agent/handlers COLD LINKS quorumor_node_io)
