quorumor_room(agent/serf COLD LINKS quorumor_node_api quorumor_agent_handlers
  PRIVATE_LINKS Msgpuck::headers Re2::re2 Sodium::sodium)
