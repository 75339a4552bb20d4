quorumor_test(node_handlers
  SOURCES event_journal_test.cpp handler_runner_test.cpp handler_test.cpp member_news_test.cpp member_queue_test.cpp
          member_roster_test.cpp occasion_test.cpp
  LINKS quorumor_node_handlers)
