quorumor_room(node/io LINKS quorumor_node_io_store Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  PRIVATE_LINKS Cares::cares)
target_include_directories(quorumor_node_io PRIVATE ${PROJECT_SOURCE_DIR}/include)
