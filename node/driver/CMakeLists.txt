quorumor_room(node/driver
  SOURCES address_problem.cpp binding.cpp boot.cpp core_answers.cpp event_name.cpp event_rules.cpp helper_thread.cpp
    name_lookup.cpp own_queries.cpp own_tags.cpp persister.cpp runtime.cpp runtime_commands.cpp
    seed_resolver.cpp srv_reply.cpp streams.cpp tag_writer.cpp tags_file.cpp tls.cpp tls_stream.cpp udp_socket.cpp
    udp_sockets.cpp
  LINKS quorumor_node_disk Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  PRIVATE_LINKS Cares::cares)
target_include_directories(quorumor_node_driver PRIVATE ${PROJECT_SOURCE_DIR}/include)
