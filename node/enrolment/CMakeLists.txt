quorumor_room(node/enrolment COLD LINKS quorumor_node_api)
