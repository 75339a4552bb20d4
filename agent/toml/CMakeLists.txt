# TOML as a list of what it sets: the agent's configuration and the simulator's scenarios are read with it.
quorumor_room(agent/toml COLD LINKS quorumor_base PRIVATE_LINKS Toml::headers)
