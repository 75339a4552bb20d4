quorumor_test(node_driver
  SOURCES ../../bench/fixture.cpp binding_test.cpp boot_test.cpp event_name_test.cpp event_rules_test.cpp flood_watch_test.cpp handshake_budget_test.cpp helper_thread_test.cpp name_lookup_test.cpp own_tags_test.cpp
    persister_test.cpp resume_watch_test.cpp runtime_test.cpp seed_resolver_test.cpp streams_limits_test.cpp
    streams_test.cpp tls_test.cpp udp_socket_test.cpp udp_sockets_test.cpp
  LINKS quorumor_node_driver)
