# Whom this node dials to join the cluster, and to stay in one cluster.
quorumor_room(node/joining
  SOURCES anchors.cpp joiner.cpp own_clock.cpp roll_call.cpp second_look.cpp
  LINKS quorumor_membership_detect)
