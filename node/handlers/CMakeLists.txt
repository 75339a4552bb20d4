quorumor_room(node/handlers COLD
  SOURCES child_process.cpp event_journal.cpp handler.cpp handler_runner.cpp handlers.cpp lane.cpp member_news.cpp
    member_roster.cpp occasion.cpp pending_file.cpp
  LINKS quorumor_node_driver)
