quorumor_room(agent COLD LINKS quorumor_node_api quorumor_node_enrolment quorumor_agent_handlers quorumor_agent_health
  quorumor_agent_serf quorumor_agent_toml PRIVATE_LINKS spdlog::spdlog_header_only fmt::fmt-header-only)
if(MaxMindDB_FOUND)
  target_compile_definitions(quorumor_agent PRIVATE QUORUMOR_HAS_MAXMINDDB)
  target_link_libraries(quorumor_agent PRIVATE MaxMindDB::MaxMindDB)
endif()
