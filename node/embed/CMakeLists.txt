quorumor_room(node/embed COLD LINKS quorumor_node_api)
