# TOML as a list of what it sets: the agent's configuration and the simulator's scenarios are read with it.
quorumor_room(node/toml COLD SOURCES toml_document.cpp LINKS quorumor_base PRIVATE_LINKS Toml::headers)
