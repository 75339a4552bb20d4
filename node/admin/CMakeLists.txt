quorumor_room(node/admin COLD
  SOURCES address.cpp admin_api.cpp admin_json.cpp admin_server.cpp admin_session.cpp admin_socket.cpp
    cluster_options.cpp counters_json.cpp event_json.cpp event_log.cpp expiry_watch.cpp features_json.cpp keys_json.cpp log_ring.cpp metrics.cpp
    orders_json.cpp peers_json.cpp query_json.cpp runtime_admin.cpp seed_news.cpp syncs_json.cpp tags_json.cpp why_json.cpp
  LINKS quorumor_node_handlers quorumor_json)
target_include_directories(quorumor_node_admin PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
