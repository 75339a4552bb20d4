quorumor_room(node/handlers COLD
  SOURCES child_process.cpp handler.cpp handler_runner.cpp handlers.cpp member_news.cpp member_roster.cpp occasion.cpp
  LINKS quorumor_node_driver)
