# The agent's own health checks.
quorumor_room(agent/health COLD LINKS quorumor_agent_handlers)
