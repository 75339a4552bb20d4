quorumor_room(node/agent COLD
  SOURCES agent.cpp config_file.cpp config_text.cpp handler_settings.cpp harden.cpp log.cpp rate_limiter.cpp reload.cpp
    runtime_settings.cpp service_notify.cpp settings.cpp system_database.cpp
  LINKS quorumor_node_admin quorumor_node_toml
  PRIVATE_LINKS spdlog::spdlog_header_only fmt::fmt-header-only)
if(MaxMindDB_FOUND)
  target_compile_definitions(quorumor_node_agent PRIVATE QUORUMOR_HAS_MAXMINDDB)
  target_link_libraries(quorumor_node_agent PRIVATE MaxMindDB::MaxMindDB)
endif()
